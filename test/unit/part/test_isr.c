/* A leader (broker 1) with the followers 2 and 3: what is committed, and who is in sync. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/part.h"

enum { LAG_MS = 30000, EPOCH_OF_BROKERS = 7 };

static struct rw_part p;
static struct rw_part_follower rooms[2][2];
static int64_t now_ms;
static bool is_three_doubted;

static void step(struct rw_part_event e)
{
    struct rw_part_out out;
    e.now_ms = now_ms;
    rw_part_step(&p, &e, &out);
}

static void assign(int32_t leader_epoch, int32_t partition_epoch, bool two, bool three)
{
    struct rw_part_follower *room = rooms[p.isr.followers == rooms[0]];
    room[0] = (struct rw_part_follower){.id = 2, .in_sync = two, .live_epoch = EPOCH_OF_BROKERS};
    room[1] = (struct rw_part_follower){.id = 3,
                                        .in_sync = three,
                                        .is_doubted = is_three_doubted && !three,
                                        .live_epoch = EPOCH_OF_BROKERS};
    const struct rw_isr isr = {
        .followers = room, .n_followers = 2, .partition_epoch = partition_epoch};
    step((struct rw_part_event){RW_PART_ASSIGNED, .role = RW_PART_LEADER, .leader = 1,
                                .leader_epoch = leader_epoch, .isr = &isr});
}

static void begin(bool two, bool three)
{
    is_three_doubted = false;
    rw_part_init(&p);
    step((struct rw_part_event){RW_PART_POLICY, .durable_policy = true, .in_sync_min = 2});
    step((struct rw_part_event){RW_PART_RECOVERED, .first_unstable = INT64_MAX});
    assign(0, 0, two, three);
}

static void store(int64_t end)
{
    step((struct rw_part_event){RW_PART_APPENDED, .end = end, .first_unstable = INT64_MAX});
    step((struct rw_part_event){RW_PART_FLUSHED, .durable = end});
}

static void fetch(int32_t id, int64_t end)
{
    step((struct rw_part_event){RW_PART_FETCHED, .follower = id, .broker_epoch = EPOCH_OF_BROKERS,
                                .end = end});
}

static void check_lag_after(int64_t ms)
{
    now_ms += ms;
    step((struct rw_part_event){RW_PART_LAG_CHECKED, .lag_max_ms = LAG_MS});
}

static void test_a_commit_needs_every_disk_the_leaders_too(void **state)
{
    (void)state;
    begin(true, true);
    step((struct rw_part_event){RW_PART_APPENDED, .end = 10, .first_unstable = INT64_MAX});
    fetch(2, 10);
    fetch(3, 8);
    assert_int_equal(p.high_watermark, 0);
    step((struct rw_part_event){RW_PART_FLUSHED, .durable = 10});
    assert_int_equal(p.high_watermark, 8);
}

static void test_nothing_is_committed_with_too_few_in_sync(void **state)
{
    (void)state;
    begin(false, false);
    store(10);
    assert_true(rw_part_too_few_in_sync(&p));
    fetch(2, 10);
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_DUE);
    assert_int_equal(p.high_watermark, 0);
    assign(0, 1, true, false);
    assert_int_equal(p.high_watermark, 10);
    assert_int_equal(p.everywhere, 0);
}

static void test_a_follower_is_waited_for_until_the_controller_has_let_it_go(void **state)
{
    (void)state;
    begin(true, true);
    fetch(3, 0);
    check_lag_after(INT64_C(10) * LAG_MS); /* silent, but it lacks nothing */
    assert_false(rw_isr_follower(&p.isr, 2)->proposed);
    assert_true(rw_isr_follower(&p.isr, 3)->proposed);
    step((struct rw_part_event){.kind = RW_PART_PROPOSAL_REFUSED});
    store(10);
    fetch(2, 10);
    check_lag_after(LAG_MS);
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_NONE);
    check_lag_after(1);
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_DUE);
    assert_int_equal(p.high_watermark, 0);
    assign(0, 1, true, false);
    assert_int_equal(p.high_watermark, 10);
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_NONE);
}

static void test_a_proposed_follower_is_waited_for_whatever_becomes_of_the_request(void **state)
{
    (void)state;
    begin(true, false);
    fetch(3, 0);
    step((struct rw_part_event){.kind = RW_PART_PROPOSAL_SENT});
    step((struct rw_part_event){.kind = RW_PART_PROPOSAL_LOST});
    store(10);
    fetch(2, 10);
    check_lag_after(INT64_C(2) * LAG_MS);
    assert_int_equal(p.high_watermark, 0);
    step((struct rw_part_event){.kind = RW_PART_PROPOSAL_REFUSED});
    assert_int_equal(p.high_watermark, 10);
}

static void test_a_failed_follower_is_not_added_twice_for_one_fetch(void **state)
{
    (void)state;
    for (int has_fetched_again = 0; has_fetched_again < 2; has_fetched_again++) {
        begin(false, false);
        is_three_doubted = true;
        fetch(3, 0);
        assign(0, 1, false, true);
        if (has_fetched_again) /* it has seen its removal before the leader has */
            fetch(3, 0);
        assign(0, 2, false, false);
        assert_int_equal(p.isr.proposal, has_fetched_again ? RW_PROPOSAL_DUE : RW_PROPOSAL_NONE);
        fetch(3, 0);
        assert_int_equal(p.isr.proposal, RW_PROPOSAL_DUE);
    }
}

static void test_who_may_not_join(void **state)
{
    (void)state;
    begin(true, false);
    store(10);
    assign(1, 1, true, false);
    assert_false(rw_part_knows_high_watermark(&p));
    fetch(3, 5); /* above the high watermark, below the start of the epoch */
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_NONE);
    step((struct rw_part_event){RW_PART_FETCHED, .follower = 3,
                                .broker_epoch = EPOCH_OF_BROKERS + 1, .end = 10});
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_NONE); /* the image knows another process */
    fetch(3, 10);
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_DUE);
}

static void test_a_follower_joins_only_without_what_was_deleted(void **state)
{
    (void)state;
    struct rw_part_event fetched = {RW_PART_FETCHED, .follower = 2,
                                    .broker_epoch = EPOCH_OF_BROKERS, .start = 4, .end = 10};
    begin(true, false);
    store(10);
    fetch(2, 10);
    step((struct rw_part_event){RW_PART_TRIMMED, .start = 4});
    step(fetched);
    fetch(3, 10);
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_NONE);
    step((struct rw_part_event){RW_PART_TRIMMED, .start = 8}); /* which waits for it */
    fetched.follower = 3;
    step(fetched);
    assert_int_equal(p.isr.proposal, RW_PROPOSAL_DUE);
}

static void test_a_late_fetch_does_not_take_a_followers_start_back(void **state)
{
    (void)state;
    struct rw_part_event fetched = {RW_PART_FETCHED, .follower = 2,
                                    .broker_epoch = EPOCH_OF_BROKERS, .start = 4, .end = 10};
    begin(true, false);
    store(10);
    fetch(2, 10);
    step((struct rw_part_event){RW_PART_TRIMMED, .start = 4});
    step(fetched);
    fetch(2, 10);
    assert_int_equal(rw_part_mark(&p, RW_MARK_TRIMMED), 4);
    fetched.start = 0;
    fetched.copy_number = 1; /* it has begun anew */
    step(fetched);
    assert_int_equal(rw_part_mark(&p, RW_MARK_TRIMMED), 0);
}

static void test_a_new_epoch_forgets_what_followers_had(void **state)
{
    (void)state;
    begin(true, true);
    step((struct rw_part_event){RW_PART_APPENDED, .end = 10, .first_unstable = INT64_MAX});
    fetch(2, 10);
    fetch(3, 10);
    assign(2, 2, true, true);
    step((struct rw_part_event){RW_PART_FLUSHED, .durable = 10});
    assert_int_equal(p.high_watermark, 0);
}

static void test_a_transaction_is_stable_when_its_marker_is_committed(void **state)
{
    (void)state;
    begin(true, false);
    step((struct rw_part_event){RW_PART_APPENDED, .end = 10, .first_unstable = 4});
    step((struct rw_part_event){RW_PART_APPENDED, .end = 11, .first_unstable = INT64_MAX,
                                .has_markers = true});
    step((struct rw_part_event){RW_PART_FLUSHED, .durable = 11});
    fetch(2, 10);
    assert_int_equal(rw_part_last_stable(&p), 4);
    fetch(2, 11);
    assert_int_equal(rw_part_last_stable(&p), 11);
}

static void test_a_restart_does_not_make_a_marker_committed(void **state)
{
    (void)state;
    begin(true, false);
    step((struct rw_part_event){RW_PART_APPENDED, .end = 10, .first_unstable = 4});
    step((struct rw_part_event){RW_PART_FLUSHED, .durable = 10});
    fetch(2, 10);
    const int64_t checkpoint = rw_part_checkpoint(&p);
    rw_part_init(&p);
    step((struct rw_part_event){RW_PART_RECOVERED, .end = 11, .durable = 11,
                                .first_unstable = INT64_MAX, .high_watermark = checkpoint});
    assign(1, 1, true, false);
    fetch(2, 10);
    assert_int_equal(p.high_watermark, 10);
    assert_int_equal(rw_part_last_stable(&p), 4);
    fetch(2, 11);
    assert_int_equal(rw_part_last_stable(&p), 11);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_commit_needs_every_disk_the_leaders_too),
        cmocka_unit_test(test_nothing_is_committed_with_too_few_in_sync),
        cmocka_unit_test(test_a_follower_is_waited_for_until_the_controller_has_let_it_go),
        cmocka_unit_test(test_a_proposed_follower_is_waited_for_whatever_becomes_of_the_request),
        cmocka_unit_test(test_a_failed_follower_is_not_added_twice_for_one_fetch),
        cmocka_unit_test(test_who_may_not_join),
        cmocka_unit_test(test_a_follower_joins_only_without_what_was_deleted),
        cmocka_unit_test(test_a_late_fetch_does_not_take_a_followers_start_back),
        cmocka_unit_test(test_a_new_epoch_forgets_what_followers_had),
        cmocka_unit_test(test_a_transaction_is_stable_when_its_marker_is_committed),
        cmocka_unit_test(test_a_restart_does_not_make_a_marker_committed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
