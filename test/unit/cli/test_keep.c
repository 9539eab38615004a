/* Which generations a rule keeps. */
#include "test_support.h"
#include "base/datetime.h"
#include "cli/backup/keep.h"

static const char *const times[] = {
    "2026-10-31T23:59", "2026-11-01T00:00", "2026-11-22T01:00", /* a Sunday */
    "2026-11-23T01:00", "2026-11-23T13:00", "2026-11-30T01:00"};

enum { N = sizeof(times) / sizeof(*times) };

/* wanted: 'k' for each that stays. */
static void check_kept(struct rw_keep_rule rule, int reports_loss, const char *wanted)
{
    struct rw_keep_item items[N] = {0};
    char got[N + 1] = "";
    for (int i = 0; i < N; i++) {
        assert_true(rw_time_parse(rw_str(times[i]), &items[i].made_ms));
        items[i].reports_loss = i == reports_loss;
    }
    rw_keep_decide(&rule, items, N);
    for (int i = 0; i < N; i++)
        got[i] = items[i].why ? 'k' : '-';
    assert_string_equal(got, wanted);
}

static void each_part_keeps_its_own(void **state)
{
    (void)state;
    check_kept((struct rw_keep_rule){0}, -1, "-----k");
    check_kept((struct rw_keep_rule){.last = 2}, -1, "----kk");
    check_kept((struct rw_keep_rule){.within_ms = INT64_C(7) * 86400000 + 1}, -1, "---kkk");
    check_kept((struct rw_keep_rule){.daily = 3}, -1, "--k-kk");
    check_kept((struct rw_keep_rule){.weekly = 9}, -1, "-kk-kk");
    check_kept((struct rw_keep_rule){.monthly = 2}, -1, "k----k");
    check_kept((struct rw_keep_rule){.last = 2, .monthly = 2}, -1, "k---kk");
}

static void both_sides_of_a_loss_stay(void **state)
{
    (void)state;
    check_kept((struct rw_keep_rule){.last = 1}, 2, "-kk--k");
    check_kept((struct rw_keep_rule){.last = 1}, 0, "-----k");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_part_keeps_its_own),
                                       cmocka_unit_test(both_sides_of_a_loss_stay)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
