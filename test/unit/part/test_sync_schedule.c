#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/sync_schedule.h"

enum { MOST = 56, ROUND_US = 5000 };

struct rig {
    struct rw_sync_schedule schedule;
    struct rw_sync_policy policy;
    int64_t now_us, due_us, took_us;
};

static int start(struct rig *r, int queued)
{
    return rw_sync_schedule_start(&r->schedule, &r->policy, queued, MOST, r->now_us, &r->due_us);
}

static void end(struct rig *r, int syncs, int64_t bytes_each)
{
    for (int i = 0; i < syncs; i++)
        rw_sync_schedule_end(&r->schedule, &r->policy, r->schedule.number,
                             (struct rw_sync_round){bytes_each, r->took_us}, r->now_us);
}

/* The last of many such rounds has just ended. */
static struct rig after_rounds(int syncs, int64_t bytes_each, int64_t took_us)
{
    struct rig r = {.policy = rw_sync_policy_new(), .took_us = took_us};
    for (int i = 0; i < 50; i++) {
        r.now_us += took_us;
        assert_int_equal(start(&r, syncs), syncs);
        r.now_us += took_us;
        end(&r, syncs, bytes_each);
    }
    return r;
}

static void syncs_join_a_young_round_and_wait_for_an_older_one(void **state)
{
    (void)state;
    struct rig r = after_rounds(1, 100, ROUND_US);
    assert_int_equal(start(&r, 1), 1);
    r.now_us += ROUND_US / 20;
    assert_int_equal(start(&r, 100), MOST - 1);
    r.now_us += ROUND_US / 2;
    end(&r, MOST - 1, 100);
    assert_int_equal(start(&r, 5), 0);
    end(&r, 1, 100);
    assert_int_equal(start(&r, 5), 5);
}

static void a_hanging_sync_holds_up_one_round_only(void **state)
{
    (void)state;
    struct rig r = after_rounds(1, 100, ROUND_US);
    assert_int_equal(start(&r, 2), 2);
    const uint64_t hanging = r.schedule.number;
    r.now_us += ROUND_US;
    end(&r, 1, 100);
    assert_int_equal(start(&r, 1), 0);
    assert_in_range(r.due_us - r.now_us, 1, 3 * ROUND_US);
    r.now_us = r.due_us;
    assert_int_equal(start(&r, 1), 1);
    r.now_us += ROUND_US;
    end(&r, 1, 100);
    assert_int_equal(start(&r, 1), 1);
    /* Its late end is not mistaken for that of the current round. */
    r.now_us += ROUND_US;
    rw_sync_schedule_end(&r.schedule, &r.policy, hanging, (struct rw_sync_round){100, ROUND_US},
                         r.now_us);
    assert_int_equal(start(&r, 1), 0);
}

static void the_wait_is_bounded_on_a_very_slow_disk(void **state)
{
    (void)state;
    struct rig r = after_rounds(1, 100, 10000000);
    assert_int_equal(start(&r, MOST + 1), MOST);
    assert_int_equal(r.due_us - r.now_us, RW_SYNC_ROUND_TIMEOUT_MAX_US);
    r.now_us = r.due_us;
    assert_int_equal(start(&r, MOST), 1); /* the other workers are still busy */
}

static void the_pause_ends_by_appends_by_time_or_by_a_full_round(void **state)
{
    (void)state;
    struct rig paused = after_rounds(12, 40000, ROUND_US);
    assert_int_equal(start(&paused, 12), 0);
    assert_in_range(paused.due_us - paused.now_us, 1, ROUND_US);
    struct rig r = paused;
    r.schedule.appended_bytes += 480000;
    assert_int_equal(start(&r, 12), 12);
    r = paused;
    r.now_us = r.due_us;
    assert_int_equal(start(&r, 12), 12);
    r = paused;
    assert_int_equal(start(&r, MOST), MOST);
}

static void lone_small_large_and_fast_syncs_have_no_pause(void **state)
{
    (void)state;
    struct rig rigs[] = {after_rounds(1, 100000, ROUND_US), after_rounds(12, 1000, ROUND_US),
                         after_rounds(12, 1000000, ROUND_US), after_rounds(12, 40000, 500)};
    for (size_t i = 0; i < sizeof(rigs) / sizeof(rigs[0]); i++)
        assert_int_equal(start(&rigs[i], 1), 1);
}

static void fast_and_large_syncs_do_not_wait_for_each_other(void **state)
{
    (void)state;
    struct rig rigs[] = {after_rounds(12, 40000, 500), after_rounds(12, 1000000, ROUND_US)};
    for (size_t i = 0; i < sizeof(rigs) / sizeof(rigs[0]); i++) {
        assert_int_equal(start(&rigs[i], 1), 1);
        rigs[i].now_us += rigs[i].took_us / 2;
        assert_int_equal(start(&rigs[i], 5), 5);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(syncs_join_a_young_round_and_wait_for_an_older_one),
        cmocka_unit_test(a_hanging_sync_holds_up_one_round_only),
        cmocka_unit_test(the_wait_is_bounded_on_a_very_slow_disk),
        cmocka_unit_test(the_pause_ends_by_appends_by_time_or_by_a_full_round),
        cmocka_unit_test(lone_small_large_and_fast_syncs_have_no_pause),
        cmocka_unit_test(fast_and_large_syncs_do_not_wait_for_each_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
