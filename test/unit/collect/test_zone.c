/* The time zone of a log, from its newest timestamp and its modification time. */
#include "collect/zone.h"
#include "../line/unit.h"

enum { MODIFIED_S = 1790000000, HOUR_S = 3600, TOKYO_S = 9 * HOUR_S, LIMA_S = -5 * HOUR_S };

static void only_a_close_fit_selects_utc(void **state)
{
    static const struct {
        int ahead_s, host_offset_s;
        enum rw_collect_zone zone;
    } cases[] = {{TOKYO_S - 5, TOKYO_S, RW_COLLECT_ZONE_HOST},
                 {0, 0, RW_COLLECT_ZONE_HOST},
                 {-5, TOKYO_S, RW_COLLECT_ZONE_UTC},
                 {-5, LIMA_S, RW_COLLECT_ZONE_UTC},
                 {-600, TOKYO_S, RW_COLLECT_ZONE_OTHER},
                 {-2400, TOKYO_S, RW_COLLECT_ZONE_UNKNOWN}, /* copied later */
                 {-2400, LIMA_S, RW_COLLECT_ZONE_OTHER},    /* written after its modification */
                 {HOUR_S - 5, TOKYO_S, RW_COLLECT_ZONE_OTHER},
                 {-48 * HOUR_S, TOKYO_S, RW_COLLECT_ZONE_UNKNOWN}};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
        assert_int_equal(rw_collect_judge_zone(MODIFIED_S + cases[i].ahead_s, MODIFIED_S,
                                               cases[i].host_offset_s),
                         cases[i].zone);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_close_fit_selects_utc)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
