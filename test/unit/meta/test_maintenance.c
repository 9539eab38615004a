/* Who leads while a broker is in maintenance: by our controller, and by a broker's orders. */
#include "meta/demotion.h"
#include "orders.h"

static void begin_maintenance(struct cluster *c, int32_t id)
{
    mark_maintenance(c, id, true);
    hold_elections(c, false);
}

static void it_hands_over_and_stays_in_sync(void **test_state)
{
    struct cluster *c = *test_state;
    begin_maintenance(c, 1);
    hold_elections(c, true);
    assert_int_equal(elect(c, PREFERRED), RW_KERR_PREFERRED_LEADER_NOT_AVAILABLE);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 123");
    crash(c, 2);
    assert_string_equal(state(c), "leader 3 epoch 2 replicas 123 isr 13");
    mark_maintenance(c, 1, false);
    commit(c, rw_decide_return(&c->rig.meta, &c->rig.policy, 1, &c->rig.list));
    assert_string_equal(state(c), "leader 1 epoch 3 replicas 123 isr 13");
}

static void it_leads_while_no_other_can(void **test_state)
{
    struct cluster *c = *test_state;
    begin_maintenance(c, 1);
    crash(c, 2);
    crash(c, 3);
    assert_string_equal(state(c), "leader 1 epoch 3 replicas 123 isr 1");
    start(c, 3);
    assert_int_equal(alter_isr(c, "13"), RW_KERR_NEW_LEADER_ELECTED);
    assert_string_equal(state(c), "leader 3 epoch 4 replicas 123 isr 13");
}

static void with_all_in_maintenance_the_leader_stays(void **test_state)
{
    struct cluster *c = *test_state;
    for (int32_t id = 1; id <= 3; id++)
        begin_maintenance(c, id);
    hold_elections(c, true);
    assert_string_equal(state(c), "leader 3 epoch 2 replicas 123 isr 123");
    assert_int_equal(holds(create(c, "u", 3, 3), 1), 3);
}

static void new_partitions_avoid_it_and_a_full_disk(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.policy.sessions = &c->sessions;
    begin_maintenance(c, 1);
    assert_int_equal(holds(create(c, "u", 6, 2), 1), 0);
    assert_int_equal(leads(create(c, "v", 6, 3), 1), 0);
    rw_session_of(&c->sessions, 2)->disk = (struct rw_disk){1000, 0};
    assert_int_equal(holds(create(c, "w", 6, 2), 2), 0);
}

/* Until there is nothing to order. */
static void follow_orders(struct cluster *c)
{
    struct rw_orders o;
    for (int step = 0;; step++) {
        assert_in_range(step, 0, 2);
        rw_orders_init(&o, &c->rig.arena);
        rw_demotion_decide(&c->rig.meta, false, &o);
        if (rw_orders_are_empty(&o))
            return;
        obey(c, &o);
    }
}

static void under_another_controller_it_goes_to_the_end_and_comes_back(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_meta_topic *u = create(c, "u", 9, 3), *single = create(c, "single", 3, 1);
    assert_false(rw_demotion_is_at_work(&c->rig.meta, false));
    mark_maintenance(c, 1, true);
    assert_false(rw_demotion_is_at_work(&c->rig.meta, true));
    follow_orders(c);
    assert_true(rw_meta_is_demoted(&c->rig.meta, 1));
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 231 isr 123");
    assert_int_equal(leads(u, 1), 0);
    assert_int_equal(leads(single, 1), 1);

    mark_maintenance(c, 1, false);
    follow_orders(c);
    for (int32_t id = 1; id <= 3; id++)
        assert_int_equal(leads(u, id), 3);
    assert_false(rw_demotion_is_at_work(&c->rig.meta, false));
}

static void a_move_is_not_disturbed_and_no_leader_is_taken_without_an_heir(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    assert_int_equal(alter_isr(c, "1"), 0);
    assert_int_equal(reassign(c, "124"), 0);
    mark_maintenance(c, 1, true);
    follow_orders(c);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 1243 isr 1 adding 4 removing 3");
    assert_int_equal(alter_isr(c, "12"), RW_KERR_NEW_LEADER_ELECTED);
    follow_orders(c);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 1243 isr 12 adding 4 removing 3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(three_brokers, it_hands_over_and_stays_in_sync),
        WITH(three_brokers, it_leads_while_no_other_can),
        WITH(three_brokers, with_all_in_maintenance_the_leader_stays),
        WITH(three_brokers, new_partitions_avoid_it_and_a_full_disk),
        WITH(three_brokers, under_another_controller_it_goes_to_the_end_and_comes_back),
        WITH(three_brokers, a_move_is_not_disturbed_and_no_leader_is_taken_without_an_heir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
