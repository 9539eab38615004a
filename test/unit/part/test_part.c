/* The replica's state machine: each event, and a random walk against the invariants. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/part.h"

static struct rw_part_out step(struct rw_part *p, struct rw_part_event e)
{
    struct rw_part_out out;
    rw_part_step(p, &e, &out);
    return out;
}

static void lead_alone(struct rw_part *p, int32_t epoch)
{
    step(p, (struct rw_part_event){RW_PART_ASSIGNED, .role = RW_PART_LEADER, .leader = 1,
                                   .leader_epoch = epoch, .isr = &(struct rw_isr){0}});
}

static struct rw_part opened(bool durable_policy, int64_t start, int64_t durable, int64_t end,
                             int64_t checkpoint)
{
    struct rw_part p;
    rw_part_init(&p);
    step(&p, (struct rw_part_event){RW_PART_POLICY, .durable_policy = durable_policy});
    step(&p,
         (struct rw_part_event){RW_PART_RECOVERED, .start = start, .end = end, .durable = durable,
                                .high_watermark = checkpoint, .first_unstable = INT64_MAX});
    lead_alone(&p, 3);
    return p;
}

static void test_durable_policy_waits_for_the_disk(void **state)
{
    (void)state;
    struct rw_part p = opened(true, 0, 0, 0, -1);
    struct rw_part_out out = step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10});
    assert_true(out.flush_wanted);
    assert_false(out.mark_moved[RW_MARK_DURABLE] || out.readable_moved);
    assert_int_equal(rw_part_readable(&p, false), 0);
    out = step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 7});
    assert_true(out.mark_moved[RW_MARK_DURABLE] && out.readable_moved && out.flush_wanted);
    assert_int_equal(rw_part_mark(&p, RW_MARK_DURABLE), 7);
    assert_int_equal(rw_part_readable(&p, false), 7);
    out = step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 10});
    assert_false(out.flush_wanted);
    assert_int_equal(p.high_watermark, 10);
}

static void test_lazy_policy_shows_at_once(void **state)
{
    (void)state;
    struct rw_part p = opened(false, 0, 0, 0, -1);
    struct rw_part_out out = step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10});
    assert_true(out.mark_moved[RW_MARK_DURABLE] && out.readable_moved);
    assert_false(out.flush_wanted);
    out = step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 10});
    assert_false(out.mark_moved[RW_MARK_DURABLE] || out.readable_moved);
}

/* It has 10 records, of which 7 are durable and none is committed, fails, and comes back. */
static struct rw_part after_failure(enum rw_part_role role, int64_t end)
{
    struct rw_part p = opened(true, 0, 0, 0, -1);
    struct rw_part_follower other = {.id = 2, .in_sync = true};
    const struct rw_isr isr = {.followers = &other, .n_followers = role == RW_PART_LEADER};
    step(&p,
         (struct rw_part_event){RW_PART_ASSIGNED, .role = role, .leader_epoch = 4, .isr = &isr});
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10});
    step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 7});
    assert_true(step(&p, (struct rw_part_event){.kind = RW_PART_FAILED}).failed);
    const struct rw_part_out out =
        step(&p, (struct rw_part_event){RW_PART_RECOVERED, .end = end, .durable = end});
    assert_true(out.returned && out.readable_moved);
    assert_false(p.offline);
    return p;
}

static void test_a_failed_log_that_comes_back_shorter(void **state)
{
    (void)state;
    assert_false(after_failure(RW_PART_LEADER, 10).needs_new_epoch);
    assert_true(after_failure(RW_PART_LEADER, 9).needs_new_epoch);
    assert_false(after_failure(RW_PART_FOLLOWER, 9).needs_new_epoch);
    for (enum rw_part_role role = RW_PART_NONE; role <= RW_PART_FOLLOWER; role++) {
        assert_false(after_failure(role, 7).has_lost);
        assert_true(after_failure(role, 6).has_lost);
    }
}

static void test_lost_records_are_remembered_until_the_log_is_emptied(void **state)
{
    (void)state;
    for (enum rw_part_role role = RW_PART_LEADER; role <= RW_PART_FOLLOWER; role++) {
        assert_int_equal(after_failure(role, 7).lost_below, 0);
        struct rw_part p = after_failure(role, 6);
        assert_int_equal(p.lost_below, 7);
        step(&p, (struct rw_part_event){RW_PART_CUT, .end = 5, .durable = 5});
        assert_int_equal(p.lost_below, 7);
        step(&p, (struct rw_part_event){RW_PART_CUT, .has_lost = true});
        assert_int_equal(p.lost_below, 0);
    }
}

static void test_policy_change(void **state)
{
    (void)state;
    struct rw_part p = opened(false, 0, 0, 0, -1);
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10});
    struct rw_part_out out =
        step(&p, (struct rw_part_event){RW_PART_POLICY, .durable_policy = true});
    /* What was shown stays shown; what comes next waits. */
    assert_true(out.flush_wanted);
    assert_int_equal(p.high_watermark, 10);
    assert_int_equal(rw_part_mark(&p, RW_MARK_DURABLE), 0);
    out = step(&p, (struct rw_part_event){RW_PART_POLICY, .durable_policy = false});
    assert_true(out.mark_moved[RW_MARK_DURABLE]);
    assert_int_equal(rw_part_mark(&p, RW_MARK_DURABLE), 10);
}

static void test_open_after_crash(void **state)
{
    (void)state;
    /* The checkpoint promises more than recovery found. */
    struct rw_part p = opened(true, 5, 20, 20, 50);
    assert_int_equal(p.high_watermark, 20);
    /* An old checkpoint: what is on disk counts. */
    p = opened(true, 5, 20, 20, 6);
    assert_int_equal(p.high_watermark, 20);
    /* Promised before, not known to be durable now. */
    p = opened(true, 5, 10, 20, 15);
    assert_int_equal(p.high_watermark, 15);
    p = opened(true, 5, 5, 20, -1);
    assert_int_equal(p.high_watermark, 5);
}

static void test_trim_and_truncate(void **state)
{
    (void)state;
    struct rw_part p = opened(true, 0, 100, 100, 100);
    struct rw_part_out out = step(&p, (struct rw_part_event){RW_PART_TRIMMED, .start = 40});
    assert_true(out.mark_moved[RW_MARK_TRIMMED]);
    assert_int_equal(p.start, 40);
    out = step(&p, (struct rw_part_event){RW_PART_TRIMMED, .start = 30});
    assert_false(out.mark_moved[RW_MARK_TRIMMED]);
    step(&p, (struct rw_part_event){RW_PART_CUT, .start = 40, .end = 60, .durable = 60});
    assert_int_equal(p.end, 60);
    assert_int_equal(p.high_watermark, 60);
    step(&p, (struct rw_part_event){RW_PART_TRIMMED, .start = 80});
    assert_int_equal(p.end, 80);
}

static void test_failure(void **state)
{
    (void)state;
    struct rw_part p = opened(true, 0, 0, 0, -1);
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10});
    struct rw_part_out out = step(&p, (struct rw_part_event){.kind = RW_PART_FAILED});
    assert_true(out.failed);
    assert_false(out.flush_wanted || out.mark_moved[RW_MARK_DURABLE]);
    out = step(&p, (struct rw_part_event){.kind = RW_PART_FAILED});
    assert_false(out.failed);
    /* A late report of success does not make anything readable. */
    step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 10});
    assert_int_equal(p.high_watermark, 0);
}

static void test_epochs(void **state)
{
    (void)state;
    struct rw_part p = opened(true, 0, 0, 0, -1);
    assert_int_equal(rw_part_check_epoch(&p, -1), RW_EPOCH_FINE);
    assert_int_equal(rw_part_check_epoch(&p, 3), RW_EPOCH_FINE);
    assert_int_equal(rw_part_check_epoch(&p, 2), RW_EPOCH_FENCED);
    assert_int_equal(rw_part_check_epoch(&p, 4), RW_EPOCH_UNKNOWN);
}

static void test_open_transaction_bounds_committed_readers(void **state)
{
    (void)state;
    struct rw_part p = opened(false, 0, 0, 0, -1);
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10, .first_unstable = 4});
    assert_int_equal(rw_part_readable(&p, true), 4);
    assert_int_equal(rw_part_readable(&p, false), 10);
}

/* Random events; the machine's own assertions watch, and the high watermark never goes back but by
 * a truncation. */
static void test_random_walk(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        uint64_t x = seed * 0x9e3779b97f4a7c15u;
        struct rw_part p = opened(seed & 1, 0, 0, 0, -1);
        for (int i = 0; i < 300; i++) {
            x = x * 6364136223846793005u + 1442695040888963407u;
            int64_t r = (int64_t)(x >> 40) % 20, before = p.high_watermark;
            struct rw_part_event e = {RW_PART_APPENDED, .end = p.end + r};
            switch ((x >> 33) % 6) {
            case 1:
                e = (struct rw_part_event){RW_PART_FLUSHED, .durable = p.durable + r};
                break;
            case 2:
                e = (struct rw_part_event){RW_PART_TRIMMED, .start = p.start + r / 3};
                break;
            case 3:
                e = (struct rw_part_event){RW_PART_POLICY, .durable_policy = r & 1};
                break;
            case 4:
                if (r == 0 && p.end - 3 >= p.start)
                    e = (struct rw_part_event){RW_PART_CUT, .start = p.start, .end = p.end - 3,
                                               .durable = p.end - 3};
                break;
            default:
                break;
            }
            struct rw_part_out out = step(&p, e);
            assert_true(p.high_watermark >= before || e.kind == RW_PART_CUT);
            assert_true(out.readable_moved || p.high_watermark == before);
        }
    }
}

/* A replica of two, whose log has the offsets below 20. */
static struct rw_part restarted(struct rw_part_event found)
{
    struct rw_part p;
    rw_part_init(&p);
    step(&p, (struct rw_part_event){RW_PART_POLICY, .durable_policy = true, .in_sync_min = 1});
    found.kind = RW_PART_RECOVERED;
    found.end = found.durable = 20;
    found.first_unstable = INT64_MAX;
    step(&p, found);
    return p;
}

static void assign(struct rw_part *p, struct rw_part_event e)
{
    static struct rw_part_follower other;
    other = (struct rw_part_follower){.id = 2, .live_epoch = -1};
    e.kind = RW_PART_ASSIGNED;
    e.leader_epoch = p->leader_epoch + 1;
    e.isr = &(struct rw_isr){.followers = &other, .n_followers = e.role == RW_PART_LEADER};
    step(p, e);
}

static void test_a_short_log_stays_so_until_nobody_counts_on_it(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){.high_watermark = 50});
    assign(&p, (struct rw_part_event){.role = RW_PART_LEADER});
    assert_true(rw_part_is_short(&p));
    assign(&p, (struct rw_part_event){.role = RW_PART_NONE, .is_doubted = true});
    assert_true(rw_part_is_short(&p));
    assert_int_equal(rw_part_checkpoint(&p), 50);
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_outside = true});
    assert_false(rw_part_is_short(&p));
    /* What it has lost may not have been committed: the reports decide. */
    p = restarted((struct rw_part_event){.high_watermark = 10, .has_lost = true});
    assign(&p, (struct rw_part_event){.role = RW_PART_LEADER});
    assert_true(rw_part_is_short(&p));
    assert_int_equal(p.high_watermark, 10);
    assign(&p, (struct rw_part_event){.role = RW_PART_NONE, .is_doubted = true});
    assert_false(rw_part_is_short(&p));
}

static void test_a_loss_is_remembered_until_the_replica_is_trusted_or_no_candidate(void **state)
{
    (void)state;
    const struct rw_part_event ends[] = {{.role = RW_PART_FOLLOWER},
                                         {.role = RW_PART_LEADER},
                                         {.role = RW_PART_FOLLOWER, .is_outside = true}};
    for (int i = 0; i < 6; i++) {
        struct rw_part p =
            restarted((struct rw_part_event){.has_lost = i < 3, .was_short = i >= 3});
        assign(&p, (struct rw_part_event){.role = RW_PART_NONE, .is_doubted = true});
        assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_doubted = true});
        step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 10});
        assert_true(p.was_short);
        assign(&p, ends[i % 3]);
        assert_false(p.was_short);
    }
}

static void test_a_replica_that_is_added_for_records_that_it_has_lost_is_short(void **state)
{
    (void)state;
    enum { NOTHING, PARTLY_COPIED, CAUGHT_UP, NEW_LEADER };
    const struct rw_part_event outside = {.role = RW_PART_FOLLOWER, .is_outside = true};
    for (int since = NOTHING; since <= NEW_LEADER; since++) {
        struct rw_part p = restarted((struct rw_part_event){.high_watermark = 10});
        assign(&p, outside);
        step(&p, (struct rw_part_event){RW_PART_CUT, .end = 5, .has_lost = true});
        assert_false(rw_part_is_short(&p));
        if (since == PARTLY_COPIED || since == CAUGHT_UP) {
            step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = since == CAUGHT_UP ? 20 : 19});
            step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 20});
        }
        if (since == NEW_LEADER)
            assign(&p, outside);
        assign(&p, (struct rw_part_event){.role = RW_PART_LEADER});
        assert_int_equal(rw_part_is_short(&p), since < CAUGHT_UP);
    }
}

static void test_a_doubted_replica_that_is_added_for_records_that_it_has_lost_is_short(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){.high_watermark = 10});
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_doubted = true});
    step(&p, (struct rw_part_event){RW_PART_CUT, .end = 15, .has_lost = true});
    assert_false(rw_part_is_short(&p));
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER});
    assert_true(rw_part_is_short(&p));
}

static void test_a_log_is_being_filled_across_a_restart(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){.high_watermark = 0});
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_outside = true});
    step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 90});
    p = restarted((struct rw_part_event){.high_watermark = rw_part_checkpoint(&p)});
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_outside = true});
    assert_true(p.is_filling);
    step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 20});
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER});
    p = restarted((struct rw_part_event){.high_watermark = rw_part_checkpoint(&p)});
    assert_false(p.is_filling);
}

static void test_a_candidate_is_short_while_it_is_copied_again(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){.high_watermark = 10});
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_doubted = true});
    step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 20});
    step(&p, (struct rw_part_event){RW_PART_CUT, .first_unstable = INT64_MAX, .has_lost = true});
    for (int64_t end = 19; end <= 20; end++) {
        step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = end, .first_unstable = INT64_MAX});
        assert_int_equal(rw_part_is_short(&p), end < 20);
    }
}

static void test_a_follower_checkpoints_only_what_it_has_synced(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){.high_watermark = 10});
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_outside = true});
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 90, .first_unstable = INT64_MAX});
    step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 90});
    step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 80});
    assert_int_equal(rw_part_checkpoint(&p), 80);
}

static void test_one_that_was_catching_up_leads_with_what_it_has_synced(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){0});
    const int64_t synced = p.durable;
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER, .is_outside = true});
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 90, .first_unstable = INT64_MAX});
    step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 90});
    assign(&p, (struct rw_part_event){.role = RW_PART_LEADER});
    assert_int_equal(p.high_watermark, synced);
}

static void test_nothing_is_committed_or_deleted_without_an_eligible_replica(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){.high_watermark = 10});
    assign(&p, (struct rw_part_event){.role = RW_PART_LEADER, .awaits_others = true});
    step(&p, (struct rw_part_event){RW_PART_TRIMMED, .start = 5});
    assert_int_equal(p.high_watermark, 10);
    assert_int_equal(rw_part_mark(&p, RW_MARK_TRIMMED), 0);
    assign(&p, (struct rw_part_event){.role = RW_PART_LEADER});
    assert_int_equal(p.high_watermark, 20);
    assert_int_equal(rw_part_mark(&p, RW_MARK_TRIMMED), 5);
}

static void test_a_leader_agrees_before_it_commits_what_is_two_epochs_old(void **state)
{
    (void)state;
    for (int32_t latest = 1; latest <= 2; latest++) {
        struct rw_part p =
            restarted((struct rw_part_event){.high_watermark = 10, .agree_from = latest + 2});
        p.leader_epoch = 2;
        assign(&p, (struct rw_part_event){.role = RW_PART_LEADER});
        assert_int_equal(p.high_watermark, latest == 2 ? 20 : 10);
        step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 21, .agree_from = 5});
        assert_int_equal(rw_part_can_agree(&p), latest == 1);
        step(&p, (struct rw_part_event){RW_PART_AGREED, .agree_from = 5});
        assert_int_equal(p.high_watermark, 20);
    }
}

static void test_a_follower_agrees_when_this_epochs_leader_has_answered(void **state)
{
    (void)state;
    struct rw_part p = restarted((struct rw_part_event){.high_watermark = 20, .agree_from = 3});
    p.leader_epoch = 2;
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER});
    assert_false(p.must_agree);
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 21, .agree_from = 3});
    assert_true(p.must_agree && !rw_part_can_agree(&p));
    step(&p, (struct rw_part_event){RW_PART_TOLD, .high_watermark = 21});
    assert_true(rw_part_can_agree(&p));
    assign(&p, (struct rw_part_event){.role = RW_PART_FOLLOWER});
    assert_true(p.must_agree && !rw_part_can_agree(&p));
}

static void test_a_single_replica_shows_a_transaction_only_with_its_marker(void **state)
{
    (void)state;
    struct rw_part p = opened(true, 0, 0, 0, -1);
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 5, .first_unstable = 0});
    step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 5});
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 6, .first_unstable = INT64_MAX,
                                    .has_markers = true});
    assert_int_equal(rw_part_readable(&p, true), 0);
    step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 6});
    assert_int_equal(rw_part_readable(&p, true), 6);
}

static void test_a_leader_is_drained_when_its_isr_has_what_it_acknowledged(void **state)
{
    (void)state;
    struct rw_part p = opened(false, 0, 0, 0, -1);
    struct rw_part_follower others[] = {{.id = 2, .in_sync = true}, {.id = 3}};
    step(&p, (struct rw_part_event){RW_PART_POLICY, .in_sync_min = 3});
    step(&p,
         (struct rw_part_event){RW_PART_ASSIGNED, .role = RW_PART_LEADER, .leader_epoch = 4,
                                .isr = &(struct rw_isr){.followers = others, .n_followers = 2}});
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10});
    assert_true(rw_part_is_drained(&p));
    rw_part_acknowledge(&p, 7);
    step(&p, (struct rw_part_event){RW_PART_FETCHED, .follower = 2, .end = 6});
    assert_false(rw_part_is_drained(&p));
    step(&p, (struct rw_part_event){RW_PART_FETCHED, .follower = 2, .end = 7});
    assert_true(rw_part_is_drained(&p));
    assert_int_equal(p.high_watermark, 0); /* too few are in sync to commit */
}

static void copied_gaps_wait_for_a_flush_under_a_lazy_policy(void **state)
{
    (void)state;
    const struct {
        struct rw_part_event event;
        int64_t reported;
    } steps[] = {{{RW_PART_APPENDED, .end = 5}, 5},
                 {{RW_PART_GAPS_COPIED, .end = 20}, 5},
                 {{RW_PART_APPENDED, .end = 20}, 5},
                 {{RW_PART_APPENDED, .end = 25}, 5},
                 {{RW_PART_FLUSHED, .durable = 20}, 25},
                 {{RW_PART_GAPS_COPIED, .end = 40}, 25},
                 {{RW_PART_APPENDED, .end = 40}, 25},
                 {{.kind = RW_PART_CUTTING}, 25},
                 {{RW_PART_CUT, .end = 22, .durable = 20}, 22},
                 {{RW_PART_APPENDED, .end = 30}, 30}};
    struct rw_part follower = {.role = RW_PART_FOLLOWER, .recovered = true};
    for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
        struct rw_part_out result;
        rw_part_step(&follower, &steps[i].event, &result);
        assert_int_equal(rw_part_mark(&follower, RW_MARK_DURABLE), steps[i].reported);
        assert_int_equal(result.flush_wanted, steps[i].reported < follower.end);
    }
}

static void test_after_a_repair_an_uncommitted_marker_may_end_any_earlier_record(void **state)
{
    (void)state;
    struct rw_part p = opened(true, 0, 0, 0, -1);
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 5, .first_unstable = 3});
    step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 5});
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 6, .first_unstable = INT64_MAX,
                                    .has_markers = true});
    assert_int_equal(rw_part_last_stable(&p), 3);
    step(&p, (struct rw_part_event){RW_PART_CUT, .end = 6, .durable = 5,
                                    .first_unstable = INT64_MAX, .has_markers = true});
    assert_int_equal(rw_part_last_stable(&p), 0);
    step(&p, (struct rw_part_event){RW_PART_FLUSHED, .durable = 6});
    assert_int_equal(rw_part_last_stable(&p), 6);
}

static void test_only_a_new_copy_lowers_the_start_of_a_follower(void **state)
{
    (void)state;
    struct rw_part p = opened(false, 0, 0, 0, -1);
    struct rw_part_follower other = {.id = 2, .in_sync = true};
    step(&p,
         (struct rw_part_event){RW_PART_ASSIGNED, .role = RW_PART_LEADER, .leader_epoch = 4,
                                .isr = &(struct rw_isr){.followers = &other, .n_followers = 1}});
    step(&p, (struct rw_part_event){RW_PART_APPENDED, .end = 10});
    step(&p, (struct rw_part_event){RW_PART_FETCHED, .follower = 2, .start = 5, .end = 10});
    step(&p, (struct rw_part_event){RW_PART_FETCHED, .follower = 2, .end = 6}); /* delayed */
    assert_int_equal(rw_isr_least_start(&p.isr), 5);
    step(&p, (struct rw_part_event){RW_PART_FETCHED, .follower = 2, .copy_number = 1});
    assert_int_equal(rw_isr_least_start(&p.isr), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_durable_policy_waits_for_the_disk),
        cmocka_unit_test(test_lazy_policy_shows_at_once),
        cmocka_unit_test(test_a_failed_log_that_comes_back_shorter),
        cmocka_unit_test(test_lost_records_are_remembered_until_the_log_is_emptied),
        cmocka_unit_test(test_policy_change),
        cmocka_unit_test(test_open_after_crash),
        cmocka_unit_test(test_trim_and_truncate),
        cmocka_unit_test(test_failure),
        cmocka_unit_test(test_epochs),
        cmocka_unit_test(test_open_transaction_bounds_committed_readers),
        cmocka_unit_test(test_random_walk),
        cmocka_unit_test(test_a_short_log_stays_so_until_nobody_counts_on_it),
        cmocka_unit_test(test_a_loss_is_remembered_until_the_replica_is_trusted_or_no_candidate),
        cmocka_unit_test(test_a_replica_that_is_added_for_records_that_it_has_lost_is_short),
        cmocka_unit_test(
            test_a_doubted_replica_that_is_added_for_records_that_it_has_lost_is_short),
        cmocka_unit_test(test_a_log_is_being_filled_across_a_restart),
        cmocka_unit_test(test_a_candidate_is_short_while_it_is_copied_again),
        cmocka_unit_test(test_a_follower_checkpoints_only_what_it_has_synced),
        cmocka_unit_test(test_one_that_was_catching_up_leads_with_what_it_has_synced),
        cmocka_unit_test(test_nothing_is_committed_or_deleted_without_an_eligible_replica),
        cmocka_unit_test(test_a_leader_agrees_before_it_commits_what_is_two_epochs_old),
        cmocka_unit_test(test_a_follower_agrees_when_this_epochs_leader_has_answered),
        cmocka_unit_test(test_a_single_replica_shows_a_transaction_only_with_its_marker),
        cmocka_unit_test(test_a_leader_is_drained_when_its_isr_has_what_it_acknowledged),
        cmocka_unit_test(copied_gaps_wait_for_a_flush_under_a_lazy_policy),
        cmocka_unit_test(test_after_a_repair_an_uncommitted_marker_may_end_any_earlier_record),
        cmocka_unit_test(test_only_a_new_copy_lowers_the_start_of_a_follower),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
