/* Everything in a group that depends on time: sessions, rebalance phases, expiry of offsets. */
#include "../base/unit.h"
#include "group/consumer.h"
#include "rig.h"

#define NEW RW_STR_LIT("")

static struct rig rig, *const r = &rig;

static int set_up(void **state)
{
    (void)state;
    rig_init(r);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    rig_deinit(r);
    return r->failures;
}

static const struct rw_group *group(void)
{
    return rw_group_find(&r->m, RW_STR_LIT("g"));
}

static bool has_offset(const char *topic)
{
    return group() && rw_offset_find(&r->m, group(), rw_str(topic), 0);
}

static const struct rw_join_group_response *joined(const struct rw_ask *a)
{
    assert_null(a->slot);
    return a->out;
}

/* The only member of a stable group, in generation 1. */
static struct rw_str settle(int16_t version, const char *instance)
{
    struct rw_str id = joined(rig_join(r, version, NEW, instance))->member_id;
    assert_int_equal(rig_sync(r, id, 1), 0);
    return id;
}

static void keep_alive(struct rw_str id, int64_t ms, int16_t answer)
{
    for (; ms > 0; ms -= 1000) {
        assert_int_equal(rig_heartbeat(r, id, 1), answer);
        rig_pass(r, 1000);
    }
}

static void the_initial_delay_counts_from_the_last_newcomer(void **state)
{
    (void)state;
    r->config.initial_delay_ms = 3000;
    rig_restart(r);
    const struct rw_ask *first = rig_join(r, 3, NEW, NULL);
    rig_pass(r, 2000);
    rig_join(r, 3, NEW, NULL);
    rig_pass(r, 2999);
    assert_non_null(first->slot);
    rig_pass(r, 1);
    assert_int_equal(joined(first)->n_members, 2);
}

static void a_slow_member_has_its_rebalance_timeout_and_nothing_expires(void **state)
{
    (void)state;
    struct rw_str slow = settle(3, NULL);
    rig_commit(r, "b", 0, 1, -1);
    const struct rw_ask *other = rig_join(r, 3, NEW, NULL);
    keep_alive(slow, RIG_REBALANCE_MS, RW_KERR_REBALANCE_IN_PROGRESS);
    assert_int_equal(joined(other)->n_members, 1);
    assert_true(has_offset("b"));
}

static void version_0_has_its_session_timeout_to_rejoin(void **state)
{
    (void)state;
    struct rw_str slow = settle(0, NULL);
    const struct rw_ask *other = rig_join(r, 0, NEW, NULL);
    keep_alive(slow, RIG_SESSION_MS, RW_KERR_REBALANCE_IN_PROGRESS);
    assert_int_equal(joined(other)->n_members, 1);
}

static void a_static_member_stays_when_it_misses_a_rebalance(void **state)
{
    (void)state;
    struct rw_str slow = settle(5, "one");
    const struct rw_ask *other = rig_join(r, 3, NEW, NULL);
    keep_alive(slow, RIG_REBALANCE_MS, RW_KERR_REBALANCE_IN_PROGRESS);
    assert_int_equal(joined(other)->n_members, 2);
}

static void a_static_member_replaced_in_a_rebalance_is_not_fenced_after_a_restart(void **state)
{
    (void)state;
    settle(5, "one");
    rig_join(r, 3, NEW, NULL);
    struct rw_str id = joined(rig_join(r, 5, NEW, "one"))->member_id;
    rig_restart(r);
    assert_int_equal(joined(rig_join(r, 5, id, "one"))->error_code, 0);
}

static void an_unused_id_and_a_dead_connection_delay_by_one_session(void **state)
{
    (void)state;
    struct rw_str id = settle(3, NULL);
    assert_int_equal(joined(rig_join(r, 5, NEW, NULL))->error_code, RW_KERR_MEMBER_ID_REQUIRED);
    assert_true(rw_ask_withdraw(rig_join(r, 3, NEW, NULL)));
    const struct rw_ask *given_up = rig_join(r, 3, id, NULL), *again = rig_join(r, 3, id, NULL);
    assert_int_equal(joined(given_up)->error_code, RW_KERR_REBALANCE_IN_PROGRESS);
    assert_non_null(again->slot);
    rig_pass(r, RIG_SESSION_MS);
    assert_int_equal(joined(again)->generation_id, 2);
    assert_int_equal(rw_group_size(group()), 1);
}

static void a_leader_that_never_assigns_is_removed(void **state)
{
    (void)state;
    keep_alive(joined(rig_join(r, 3, NEW, NULL))->member_id, RIG_REBALANCE_MS, 0);
    assert_true(!group() || rw_group_size(group()) == 0);
}

static void subscribed_offsets_stay_until_the_group_was_empty_for_the_retention(void **state)
{
    (void)state;
    struct rw_str id = settle(3, NULL);
    rig_commit(r, "a", 0, 1, -1);
    rig_commit(r, "b", 0, 1, -1);
    keep_alive(id, 2 * RIG_RETENTION_MS, 0);
    assert_false(has_offset("b"));
    rig_pass(r, RIG_SESSION_MS);
    rig_pass(r, RIG_RETENTION_MS - 1000);
    rig_restart(r);
    assert_true(has_offset("a"));
    rig_pass(r, 1000);
    assert_null(group());
    rig_restart(r);
    assert_null(group());
}

static void a_member_that_never_revokes_is_removed_and_retention_starts_then(void **state)
{
    (void)state;
    int32_t epoch = rig_consumer_heartbeat(r, rig_heartbeat_of("x", 0))->member_epoch;
    rig_commit(r, "a", 0, 1, -1);
    assert_int_equal(rig_consumer_heartbeat(r, rig_heartbeat_of("y", 0))->heartbeat_interval_ms,
                     250);
    for (int ms = 0; ms < RIG_REBALANCE_MS; ms += 1000) {
        assert_int_equal(rig_consumer_heartbeat(r, rig_heartbeat_of("x", epoch))->error_code, 0);
        rig_pass(r, 1000);
    }
    assert_int_equal(rw_group_size(group()), 0);
    rig_restart(r);
    rig_pass(r, RIG_RETENTION_MS - 1000);
    assert_true(has_offset("a"));
    rig_pass(r, 1000);
    assert_null(group());
    assert_int_equal(rig_consumer_heartbeat(r, rig_heartbeat_of("x", epoch))->error_code,
                     RW_KERR_UNKNOWN_MEMBER_ID);
}

static void a_pending_commit_stops_expiry_and_its_marker_ignores_a_rebalance(void **state)
{
    (void)state;
    rig_commit(r, "a", 0, 1, -1);
    rig_commit(r, "a", 0, 2, 7);
    rig_pass(r, 2 * RIG_RETENTION_MS);
    rig_join(r, 3, NEW, NULL);
    rig_end_txn(r, 7, true);
    assert_true(has_offset("a"));
    assert_int_equal(rw_offset_find(&r->m, group(), RW_STR_LIT("a"), 0)->committed->offset, 2);
}

static void members_of_a_large_group_share_a_target(void **state)
{
    enum { MEMBERS = 200 };
    (void)state;
    r->config.consumer_size_max = MEMBERS;
    rw_group_configure(&r->m, &r->config);
    rig_set_topic(r, 'a', MEMBERS);
    const struct rw_consumer_group_heartbeat_response *last = NULL;
    char *id = NULL;
    for (int i = 0; i < MEMBERS; i++) {
        id = rw_arena_printf(&r->arena, "m%d", i);
        last = rig_consumer_heartbeat(r, rig_heartbeat_of(id, 0));
    }
    const struct rw_consumer_group *c = group()->consumer;
    assert_int_equal(last->error_code, 0);
    assert_in_range(c->target_epoch, 2, MEMBERS / 2);
    assert_int_equal(last->member_epoch, c->target_epoch);
    assert_in_range(last->heartbeat_interval_ms, 1, 250);
    rig_pass(r, last->heartbeat_interval_ms);
    rig_consumer_heartbeat(r, rig_heartbeat_of(id, last->member_epoch));
    assert_int_equal(c->target_epoch, c->epoch);
    const struct rw_member *member;
    for (size_t at = 0; (member = rw_map_next(&c->members, &at));)
        assert_int_equal(member->target.n, 1);
}

/* Returns how many partitions the only member is meant to have after a heartbeat. */
static size_t target_of_only_member(void)
{
    size_t at = 0;
    const struct rw_member *member = rw_map_next(&group()->consumer->members, &at);
    rig_consumer_heartbeat(r, rig_heartbeat_of("m", member->current.epoch));
    return member->target.n;
}

static void a_pattern_follows_topics_also_among_many_changes(void **state)
{
    (void)state;
    struct rw_consumer_group_heartbeat_request join = rig_heartbeat_of("m", 0);
    join.subscribed_topic_regex = RW_STR_LIT("[ac]");
    join.rebalance_timeout_ms = -1;
    assert_int_equal(rig_consumer_heartbeat(r, join)->error_code, 0);
    const int32_t epoch = group()->consumer->epoch;
    rig_set_topic(r, 'd', 1);
    assert_int_equal(target_of_only_member(), RIG_PARTITIONS);
    assert_int_equal(group()->consumer->epoch, epoch);
    rig_set_topic(r, 'c', 1);
    assert_int_equal(target_of_only_member(), RIG_PARTITIONS + 1);
    rig_set_topic(r, 'c', 2);
    for (int32_t i = 0; i < RW_CHANGES_KEPT; i++)
        rig_set_topic(r, 'd', 2 + i);
    assert_int_equal(target_of_only_member(), RIG_PARTITIONS + 2);
    rig_set_topic(r, 'a', 0);
    assert_int_equal(target_of_only_member(), 2);
}

#define WITH_RIG(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_RIG(the_initial_delay_counts_from_the_last_newcomer),
        WITH_RIG(a_slow_member_has_its_rebalance_timeout_and_nothing_expires),
        WITH_RIG(version_0_has_its_session_timeout_to_rejoin),
        WITH_RIG(a_static_member_stays_when_it_misses_a_rebalance),
        WITH_RIG(a_static_member_replaced_in_a_rebalance_is_not_fenced_after_a_restart),
        WITH_RIG(an_unused_id_and_a_dead_connection_delay_by_one_session),
        WITH_RIG(a_leader_that_never_assigns_is_removed),
        WITH_RIG(subscribed_offsets_stay_until_the_group_was_empty_for_the_retention),
        WITH_RIG(a_member_that_never_revokes_is_removed_and_retention_starts_then),
        WITH_RIG(a_pending_commit_stops_expiry_and_its_marker_ignores_a_rebalance),
        WITH_RIG(members_of_a_large_group_share_a_target),
        WITH_RIG(a_pattern_follows_topics_also_among_many_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
