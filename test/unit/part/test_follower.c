/* One follower: every state and event, and each reason to truncate. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/follower.h"

static struct rw_following f;
static struct rw_part part;
static struct rw_follower_facts facts;
static struct rw_follower_event event;
static struct rw_follower_out out;

/* It has the offsets 0 to 9, durably, and 0 to 4 are committed. */
static void begin_in(enum rw_follower_state state)
{
    rw_follower_init(&f);
    f.state = state;
    part = (struct rw_part){.role = RW_PART_FOLLOWER,
                            .leader = 1,
                            .recovered = true,
                            .durable_policy = true,
                            .end = 10,
                            .durable = 10,
                            .high_watermark = 5};
    facts = (struct rw_follower_facts){.part = &part, .pause_max_us = 1000000, .is_open = true};
    event = (struct rw_follower_event){
        .told.high_watermark = 5, .offset = 7, .common_end = 7, .has_records = true};
}

static enum rw_follower_action step(enum rw_follower_event_kind kind)
{
    event.kind = kind;
    rw_follower_step(&f, &event, &facts, &out);
    return out.action;
}

static enum rw_cut_reason reason_after(enum rw_follower_event_kind kind)
{
    f.state = kind == RW_FOLLOWER_POSITIONS_TAKEN ? RW_FOLLOWER_TAKING : RW_FOLLOWER_FETCHING;
    return step(kind) == RW_FOLLOWER_TRUNCATE ? out.cut.reason : RW_CUT_NONE;
}

static void test_every_state_and_event(void **state)
{
    (void)state;
    /* Fetching, tAking, Opening, Writing, Syncing, Truncating, Refilling, refUsing, Paused. A row
     * has the next state for each of them, or a dot where the event cannot come. */
    static const char letters[] = "FAOWSTRUP";
    static const char *const next[RW_FOLLOWER_EVENTS] = {
        [RW_FOLLOWER_LOOK] = "FAOWSTRUP",        [RW_FOLLOWER_ASSIGNED] = "FAOWSTRUP",
        [RW_FOLLOWER_RESET] = "FFFFFFFFF",       [RW_FOLLOWER_START_TOLD] = "FAOWSTRUP",
        [RW_FOLLOWER_PAUSE_ENDED] = "FAOWSFFFF", [RW_FOLLOWER_CONTINUED] = "A........",
        [RW_FOLLOWER_DIVERGED] = "T........",    [RW_FOLLOWER_OUT_OF_RANGE] = "R........",
        [RW_FOLLOWER_FAILED] = "PP.P.....",      [RW_FOLLOWER_WAIT_ENDED] = "..FFF....",
        [RW_FOLLOWER_SEEDED] = "R........",      [RW_FOLLOWER_POSITIONS_TAKEN] = ".A.......",
        [RW_FOLLOWER_WRITE_BEGUN] = ".W.......", [RW_FOLLOWER_APPENDED] = ".A.W.....",
        [RW_FOLLOWER_FINISHED] = ".F.F.....",    [RW_FOLLOWER_SENT_ON] = "FAOWSTRUP",
        [RW_FOLLOWER_SYNCED] = "FAOWSTRUP",
    };
    for (enum rw_follower_event_kind kind = 0; kind < RW_FOLLOWER_EVENTS; kind++) {
        char got[] = ".........";
        for (enum rw_follower_state from = 0; from < RW_FOLLOWER_STATES; from++) {
            if (!rw_follower_expects(from, kind))
                continue;
            begin_in(from);
            assert_int_equal(step(kind) == RW_FOLLOWER_FETCH,
                             from == RW_FOLLOWER_FETCHING && kind == RW_FOLLOWER_LOOK);
            got[from] = letters[f.state];
        }
        assert_string_equal(got, next[kind]);
    }
}

static void test_what_is_received_is_named_only_when_it_is_durable(void **state)
{
    (void)state;
    for (int is_direct = 0; is_direct < 2; is_direct++) {
        begin_in(RW_FOLLOWER_FETCHING);
        assert_int_equal(step(RW_FOLLOWER_CONTINUED), RW_FOLLOWER_TAKE_POSITIONS);
        assert_int_equal(step(RW_FOLLOWER_POSITIONS_TAKEN), RW_FOLLOWER_APPEND);
        if (is_direct)
            assert_true(step(RW_FOLLOWER_WRITE_BEGUN) == RW_FOLLOWER_AWAIT_WRITE &&
                        out.holds_round);
        part.end = 12;
        assert_int_equal(step(RW_FOLLOWER_APPENDED), RW_FOLLOWER_FINISH);
        assert_int_equal(step(RW_FOLLOWER_FINISHED), RW_FOLLOWER_AWAIT_SYNC);
        assert_int_equal(out.holds_round, !is_direct);
        step(RW_FOLLOWER_RESET);
        assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_AWAIT_SYNC);
        part.durable = 12;
        step(RW_FOLLOWER_WAIT_ENDED);
        assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH);
    }
}

static void test_a_stream_goes_on_during_a_sync(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_FETCHING);
    facts.is_streamed = true;
    for (part.end = 12; part.end < 20; part.end += 2) {
        assert_int_equal(step(RW_FOLLOWER_SENT_ON), RW_FOLLOWER_TAKE);
        assert_int_equal(step(RW_FOLLOWER_CONTINUED), RW_FOLLOWER_TAKE_POSITIONS);
        assert_true(step(RW_FOLLOWER_POSITIONS_TAKEN) == RW_FOLLOWER_APPEND && !out.has_news);
        assert_int_equal(step(RW_FOLLOWER_APPENDED), RW_FOLLOWER_FINISH);
        assert_true(step(RW_FOLLOWER_FINISHED) == RW_FOLLOWER_WATCH_SYNC && !out.holds_round);
    }
    assert_int_equal(step(RW_FOLLOWER_SYNCED), RW_FOLLOWER_ACKNOWLEDGE);
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_AWAIT_SYNC);
    assert_int_equal(step(RW_FOLLOWER_SENT_ON), RW_FOLLOWER_NOTHING);
}

static void test_who_may_not_acknowledge_has_to_fetch(void **state)
{
    (void)state;
    for (int reason = 0; reason < 6; reason++) {
        begin_in(reason == 0 ? RW_FOLLOWER_TRUNCATING : RW_FOLLOWER_FETCHING);
        facts.is_streamed = reason != 1;
        facts.is_recovering = reason == 2;
        part.must_agree = reason == 3;
        part.offline = reason == 4;
        part.leader_epoch = reason == 5;
        assert_true(step(RW_FOLLOWER_SYNCED) == RW_FOLLOWER_NOTHING && out.has_news);
    }
}

static void test_what_keeps_it_waiting(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_FETCHING);
    facts.needs_seed = true;
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_TAKE_SEED);
    facts.is_held = facts.is_recovering = true;
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_NOTHING);
    facts.is_held = false;
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_AWAIT_LOG);
    facts.is_disk_full = true;
    for (int i = 1; i < 20; i++) {
        f.state = RW_FOLLOWER_TAKING;
        assert_int_equal(step(RW_FOLLOWER_POSITIONS_TAKEN), RW_FOLLOWER_REPORT_FULL);
        assert_int_equal(out.keeps_failing, i == 12);
    }
    assert_true(f.lacks_room && out.pause_us == facts.pause_max_us);
}

static void test_committed_records_go_only_if_they_were_given_up(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_FETCHING);
    event.common_end = 5;
    assert_int_equal(reason_after(RW_FOLLOWER_DIVERGED), RW_CUT_UNCOMMITTED);
    facts.missed_election_with_unheard = true;
    assert_int_equal(reason_after(RW_FOLLOWER_DIVERGED), RW_CUT_IN_DOUBT);
    facts.missed_unclean_election = true;
    assert_int_equal(reason_after(RW_FOLLOWER_DIVERGED), RW_CUT_GIVEN_UP);
    for (enum rw_follower_event_kind k = RW_FOLLOWER_DIVERGED; k <= RW_FOLLOWER_OUT_OF_RANGE; k++) {
        begin_in(RW_FOLLOWER_FETCHING);
        event.common_end = event.told.high_watermark = 4;
        assert_int_equal(step(k), RW_FOLLOWER_REFUSE);
        assert_true(f.state == RW_FOLLOWER_REFUSING && out.pauses);
        part.durable_policy = false;
        assert_int_equal(reason_after(k), RW_CUT_GIVEN_UP);
    }
}

static void test_it_begins_at_the_leaders_start(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_FETCHING);
    event.told = (struct rw_told){-1, -1, -1};
    event.offset = 20;
    step(RW_FOLLOWER_START_TOLD); /* it has not asked */
    assert_int_equal(step(RW_FOLLOWER_OUT_OF_RANGE), RW_FOLLOWER_ASK_START);
    step(RW_FOLLOWER_START_TOLD);
    assert_int_equal(reason_after(RW_FOLLOWER_OUT_OF_RANGE), RW_CUT_OUT_OF_RANGE);
    assert_int_equal(out.cut.offset, 20);
    part.start = part.end = 20;
    event.overlaps = true;
    event.offset = 18;
    assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN), RW_CUT_EMPTY);
    assert_true(out.cut.offset == 18 && f.fetch_from == 20);
}

static void test_a_member_of_the_isr_never_discards_its_log(void **state)
{
    (void)state;
    for (int64_t high_watermark = 0; high_watermark <= 5; high_watermark += 5) {
        begin_in(RW_FOLLOWER_FETCHING);
        part.high_watermark = high_watermark;
        facts.is_in_sync = true;
        assert_int_equal(reason_after(RW_FOLLOWER_OUT_OF_RANGE), RW_CUT_NONE);
        assert_true(out.pauses);
        facts.is_in_sync = false;
        assert_int_equal(reason_after(RW_FOLLOWER_OUT_OF_RANGE), RW_CUT_ANEW);
    }
}

static void test_a_candidate_keeps_a_log_that_may_miss_tombstones(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_TAKING);
    facts.compacts = event.is_compacted = true;
    assert_int_equal(step(RW_FOLLOWER_POSITIONS_TAKEN), RW_FOLLOWER_NOTE_HOLE);
    part.has_hole = true;
    assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN), RW_CUT_NONE);
    part.is_outside = true;
    assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN), RW_CUT_TOMBSTONES);
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_NONE);
    facts.must_not_fetch = true;
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_ANEW);
}

static void test_a_corrupt_log_is_kept_until_the_new_leader_serves(void **state)
{
    (void)state;
    const enum rw_follower_event_kind responses[] = {RW_FOLLOWER_CONTINUED, RW_FOLLOWER_DIVERGED,
                                                     RW_FOLLOWER_OUT_OF_RANGE};
    for (size_t i = 0; i < sizeof(responses) / sizeof(*responses); i++) {
        begin_in(RW_FOLLOWER_FETCHING);
        step(RW_FOLLOWER_CONTINUED);
        part.leader_epoch++;
        step(RW_FOLLOWER_RESET);
        part.has_hole = part.is_outside = facts.has_stepped_back = true;
        assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH);
        step(RW_FOLLOWER_FAILED);
        assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_NONE);
        step(responses[i]);
        assert_true(out.has_news);
        assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_ANEW);
    }
}

static void test_a_compacted_log_is_filled_by_one_leader(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_FETCHING);
    facts.compacts = part.is_filling = part.is_outside = event.is_adding = true;
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_NONE); /* as after a restart */
    step(RW_FOLLOWER_ASSIGNED);
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_ANEW);
    part.end = 0;
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_NONE);
    part.end = 10;
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_NONE);
    part.leader = 2;
    part.leader_epoch++;
    /* RW_CUT_ANEW counts as a loss, for which it would leave the ISR right after joining. */
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_TOMBSTONES);
}

static void test_an_added_replica_makes_its_directory_before_it_can_join_the_isr(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_FETCHING);
    part.end = part.durable = part.high_watermark = 0;
    facts.lacks_directory = true;
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH); /* of a new topic */
    event.is_adding = true;
    step(RW_FOLLOWER_ASSIGNED);
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_AWAIT_LOG);
    facts.lacks_directory = false;
    step(RW_FOLLOWER_WAIT_ENDED);
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH);
}

/* The second leader may have dropped the tombstones of keys that the first has sent. */
static void test_an_emptied_candidate_doubts_the_gaps_of_a_second_leader(void **state)
{
    (void)state;
    for (int was_in_sync = 0; was_in_sync < 2; was_in_sync++) {
        begin_in(RW_FOLLOWER_FETCHING);
        facts.compacts = event.is_compacted = true;
        event.told.high_watermark = 20;
        part.end = part.durable = part.high_watermark = 0;
        assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH);
        part.end = part.durable = part.high_watermark = 10;
        facts.is_in_sync = was_in_sync;
        assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH);
        assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN), RW_CUT_NONE);
        facts.is_in_sync = false;
        part.leader = 2;
        step(RW_FOLLOWER_RESET);
        assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH);
        assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN),
                         was_in_sync ? RW_CUT_NONE : RW_CUT_TOMBSTONES);
    }
}

/* The leader may have dropped the tombstones that this replica had reported as durable. */
static void test_a_failed_log_that_lost_its_end_doubts_the_gaps_there(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_FETCHING);
    facts.compacts = facts.is_in_sync = true;
    event.told.high_watermark = 20;
    assert_int_equal(step(RW_FOLLOWER_LOOK), RW_FOLLOWER_FETCH);
    facts.is_in_sync = false;
    part.lost_below = 11;
    assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN), RW_CUT_NONE);
    event.is_compacted = true;
    assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN), RW_CUT_TOMBSTONES);
    part.end = part.durable = 11;
    assert_int_equal(reason_after(RW_FOLLOWER_POSITIONS_TAKEN), RW_CUT_NONE);
}

static void test_a_log_that_ends_inside_a_batch_of_the_leader_is_copied_again(void **state)
{
    (void)state;
    begin_in(RW_FOLLOWER_TAKING);
    event.overlaps = event.straddles = facts.is_in_sync = true;
    assert_int_equal(step(RW_FOLLOWER_POSITIONS_TAKEN), RW_FOLLOWER_APPEND);
    facts.is_in_sync = false;
    assert_int_equal(step(RW_FOLLOWER_POSITIONS_TAKEN), RW_FOLLOWER_NOTE_HOLE);
    part.has_hole = part.is_outside = facts.must_not_fetch = true;
    assert_int_equal(reason_after(RW_FOLLOWER_LOOK), RW_CUT_ANEW);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_state_and_event),
        cmocka_unit_test(test_what_is_received_is_named_only_when_it_is_durable),
        cmocka_unit_test(test_a_stream_goes_on_during_a_sync),
        cmocka_unit_test(test_who_may_not_acknowledge_has_to_fetch),
        cmocka_unit_test(test_what_keeps_it_waiting),
        cmocka_unit_test(test_committed_records_go_only_if_they_were_given_up),
        cmocka_unit_test(test_it_begins_at_the_leaders_start),
        cmocka_unit_test(test_a_member_of_the_isr_never_discards_its_log),
        cmocka_unit_test(test_a_candidate_keeps_a_log_that_may_miss_tombstones),
        cmocka_unit_test(test_a_corrupt_log_is_kept_until_the_new_leader_serves),
        cmocka_unit_test(test_a_compacted_log_is_filled_by_one_leader),
        cmocka_unit_test(test_an_added_replica_makes_its_directory_before_it_can_join_the_isr),
        cmocka_unit_test(test_an_emptied_candidate_doubts_the_gaps_of_a_second_leader),
        cmocka_unit_test(test_a_failed_log_that_lost_its_end_doubts_the_gaps_there),
        cmocka_unit_test(test_a_log_that_ends_inside_a_batch_of_the_leader_is_copied_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
