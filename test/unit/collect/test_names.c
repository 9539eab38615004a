/* The names that rotation gives, and their order. */
#include "collect/names.h"
#include "../line/unit.h"

static void rotated_names_lead_back_to_their_log(void **state)
{
    static const char *const cases[][2] = {{"app.log.1", "app.log"},
                                           {"app.log-20261123.gz", "app.log"},
                                           {"app.log.2026-11-23_06", "app.log"},
                                           {"0.log.20261123-063230.gz", "0.log"},
                                           {"app.2.log.zst", "app.log"},
                                           {"app-2026-11-23T06-32-30.000.log", "app.log"},
                                           {"app.log.old", "app.log"},
                                           {"app.log-2026112306.backup", "app.log"},
                                           {"syslog.12", "syslog"},
                                           {"worker-1.log", NULL},
                                           {"0.log", NULL},
                                           {"app.log.gz", NULL},
                                           {"log4", NULL}};
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        const int n = rw_collect_origins(rw_str(cases[i][0]), origins);
        assert_string_equal(n > 0 ? origins[0] : "none", cases[i][1] ? cases[i][1] : "none");
    }
}

static void counters_count_back_and_dates_forth(void **state)
{
    static const char *const older_first[][2] = {
        {"a.log.2", "a.log.1"},
        {"a.log.10", "a.log.9"},
        {"a.log.10", "a.log.1"},
        {"a.11.log", "a.2.log"},
        {"a.log-20261123", "a.log-20261124"},
        {"a.log.2026-09-30", "a.log.2026-10-01"},
        {"0.log.20261123-063230", "0.log.20261123-063231"}};
    (void)state;
    for (size_t i = 0; i < sizeof(older_first) / sizeof(*older_first); i++) {
        const struct rw_str a = rw_str(older_first[i][0]), b = rw_str(older_first[i][1]);
        assert_true(rw_collect_compare_age(a, b) < 0 && rw_collect_compare_age(b, a) > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rotated_names_lead_back_to_their_log),
                                       cmocka_unit_test(counters_count_back_and_dates_forth)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
