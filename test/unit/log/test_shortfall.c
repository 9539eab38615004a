/* How much is deleted early, also where the file system is slow to show it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "log/datadir/shortfall.h"

static int64_t step(struct rw_disk_shortfall *s, int64_t second, int64_t shortfall, int64_t logs,
                    int64_t deleted)
{
    const struct rw_disk_shortfall_facts facts = {second * 1000000, shortfall, logs, deleted};
    return rw_disk_shortfall_step(s, &facts);
}

static void it_begins_five_percent_before_producers_are_slowed(void **state)
{
    (void)state;
    assert_int_equal(rw_disk_shortfall_of(1000, 60), 0);
    assert_int_equal(rw_disk_shortfall_of(1000, 49), 1);
    assert_int_equal(rw_disk_shortfall_of(1000, -20), 70);
    assert_int_equal(rw_disk_shortfall_of(0, -20), 0);
}

static void a_flood_costs_what_it_writes_however_late_the_space_shows(void **state)
{
    (void)state;
    for (int64_t commit_every = 1; commit_every <= 30; commit_every++) {
        struct rw_disk_shortfall s = {0};
        int64_t hidden = 0;
        for (int64_t second = 0; second < 200; second++, hidden += 7) {
            if (second % commit_every == 0)
                hidden = 0;
            assert_int_equal(step(&s, second, 7 + hidden, 1000, second ? 7 : 0), 7);
        }
    }
}

static void space_that_never_shows_is_not_awaited_for_ever(void **state)
{
    struct rw_disk_shortfall s = {0};
    (void)state;
    assert_int_equal(step(&s, 0, 10, 100, 0), 10);
    assert_int_equal(step(&s, 1, 10, 90, 10), 0);
    assert_int_equal(step(&s, 31, 10, 90, 0), 0);
    assert_int_equal(step(&s, 37, 10, 90, 0), 10);
}

static void other_deletions_count_until_the_shortfall_ends(void **state)
{
    struct rw_disk_shortfall s = {0};
    (void)state;
    assert_int_equal(step(&s, 0, 10, 100, 6), 4);
    assert_int_equal(step(&s, 1, 0, 96, 4), 0);
    assert_int_equal(step(&s, 2, 10, 96, 0), 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_begins_five_percent_before_producers_are_slowed),
        cmocka_unit_test(a_flood_costs_what_it_writes_however_late_the_space_shows),
        cmocka_unit_test(space_that_never_shows_is_not_awaited_for_ever),
        cmocka_unit_test(other_deletions_count_until_the_shortfall_ends)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
