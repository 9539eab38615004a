/* Who is avoided as a leader when links are broken, and when brokers count as seekers. */
#include "cluster.h"
#include "meta/links.h"

/* A heartbeat that names these brokers. Returns whether its sender is told that it is avoided. */
static bool cannot_reach(struct cluster *c, int32_t id, const char *others)
{
    const struct rw_roster r = roster(c);
    const struct rw_broker_heartbeat_request in = {.broker_id = id,
                                                   .broker_epoch = broker(c, id)->epoch,
                                                   .current_metadata_offset = c->log_end - 1,
                                                   .unreached = ids_of(c, others),
                                                   .n_unreached = (int32_t)strlen(others)};
    struct rw_broker_heartbeat_response out = {0};
    commit(c, rw_decide_heartbeat(&r, &in, &out, &c->rig.list));
    return out.is_avoided;
}

/* What the controller does each second. Returns who is avoided. */
static const char *review(struct cluster *c)
{
    c->rig.policy.sessions = &c->sessions;
    (void)rw_links_review(&c->sessions, &c->rig.meta);
    hold_elections(c, false);
    char *text = rw_arena_zalloc(&c->rig.arena, BROKERS_MAX), *at = text;
    for (int32_t id = 1; id < BROKERS_MAX; id++)
        if (rw_links_avoid(&c->sessions, id))
            *at++ = (char)('0' + id);
    return text;
}

static void one_that_nobody_reaches_does_not_get_its_leaders_back(void **test_state)
{
    struct cluster *c = *test_state;
    cannot_reach(c, 2, "1");
    cannot_reach(c, 3, "1");
    assert_string_equal(review(c), "1");
    assert_true(cannot_reach(c, 1, ""));
    hold_elections(c, true);
    assert_int_equal(elect(c, PREFERRED), RW_KERR_PREFERRED_LEADER_NOT_AVAILABLE);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 123");
    cannot_reach(c, 2, "");
    cannot_reach(c, 3, "");
    assert_string_equal(review(c), "");
    assert_false(rw_links_review(&c->sessions, &c->rig.meta));
    assert_int_equal(elect(c, PREFERRED), 0);
}

static void it_leads_while_no_other_can(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(alter_isr(c, "1"), 0);
    cannot_reach(c, 1, "23");
    assert_string_equal(review(c), "1");
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 1");
    assert_int_equal(alter_isr(c, "13"), RW_KERR_NEW_LEADER_ELECTED);
    assert_string_equal(state(c), "leader 3 epoch 1 replicas 123 isr 13");
    crash(c, 3);
    assert_string_equal(state(c), "leader 1 epoch 2 replicas 123 isr 1");
}

static void of_one_link_the_end_that_is_not_reached_is_avoided(void **test_state)
{
    struct cluster *c = *test_state;
    cannot_reach(c, 3, "1");
    assert_string_equal(review(c), "1");
    cannot_reach(c, 1, "3");
    assert_string_equal(review(c), "1");
    cannot_reach(c, 3, "");
    assert_string_equal(review(c), "3");
}

static void only_brokers_that_serve_count(void **test_state)
{
    struct cluster *c = *test_state;
    cannot_reach(c, 1, "1236666666666");
    assert_string_equal(review(c), "1");
    crash(c, 3);
    assert_string_equal(review(c), "2");
    crash(c, 1);
    assert_string_equal(review(c), "");
}

static void more_than_half_are_never_avoided(void **test_state)
{
    struct cluster *c = *test_state;
    cannot_reach(c, 1, "23");
    cannot_reach(c, 2, "13");
    cannot_reach(c, 3, "12");
    assert_string_equal(review(c), "");
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 123");
    start(c, 4);
    assert_string_equal(review(c), "23");
}

static int32_t all_seek(struct cluster *c, int seconds_later)
{
    c->now_us += seconds_later * INT64_C(1000000);
    for (int32_t id = 1; id <= 4; id++)
        assert_int_equal(rw_links_take_seeker(&c->sessions, &c->rig.meta, id, c->now_us), RW_OK);
    return rw_links_count_seekers(&c->sessions, c->now_us);
}

static void a_seeker_is_fenced_and_keeps_asking(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 1);
    crash(c, 2);
    rw_sessions_deinit(&c->sessions); /* as at a new controller */
    assert_int_equal(all_seek(c, 0), 0);
    assert_int_equal(all_seek(c, 3), 2);
    assert_int_equal(all_seek(c, 60), 0);
    assert_int_equal(all_seek(c, 3), 2);
    start(c, 1);
    assert_int_equal(all_seek(c, 1), 1);
}

static bool is_missed(struct cluster *c, int seconds_later)
{
    (void)all_seek(c, seconds_later);
    return rw_links_is_seeker_missed(&c->sessions, &c->rig.meta, &c->rig.policy, c->now_us);
}

static void one_seeker_counts_when_a_partition_waits_for_it(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 3);
    for (int i = 0; i < 3; i++)
        assert_false(is_missed(c, 6));
    start(c, 3);
    assert_int_equal(alter_isr(c, "1"), 0);
    crash(c, 1);
    assert_false(is_missed(c, 60));
    assert_false(is_missed(c, 6));
    assert_true(is_missed(c, 6));
}

static void also_one_that_has_fallen_behind(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.policy.in_sync_min = 2;
    crash(c, 3);
    for (int i = 0; i < 3; i++)
        assert_false(is_missed(c, 6));
    assert_int_equal(alter_isr(c, "1"), 0);
    assert_true(is_missed(c, 6));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(three_brokers, one_that_nobody_reaches_does_not_get_its_leaders_back),
        WITH(three_brokers, it_leads_while_no_other_can),
        WITH(three_brokers, of_one_link_the_end_that_is_not_reached_is_avoided),
        WITH(three_brokers, only_brokers_that_serve_count),
        WITH(three_brokers, more_than_half_are_never_avoided),
        WITH(three_brokers, a_seeker_is_fenced_and_keeps_asking),
        WITH(three_brokers, one_seeker_counts_when_a_partition_waits_for_it),
        WITH(three_brokers, also_one_that_has_fallen_behind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
