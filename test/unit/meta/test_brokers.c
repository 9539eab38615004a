/* Registration, sessions, fencing and controlled shutdown. */
#include "cluster.h"

static void registrations_that_are_refused(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_broker_registration_request in = registration(c, 4);
    in.cluster_id = RW_STR_LIT("theirs");
    assert_int_equal(register_with(c, in), RW_KERR_INCONSISTENT_CLUSTER_ID);
    in = registration(c, 4);
    in.features[0].max_supported_version--;
    assert_int_equal(register_with(c, in), RW_KERR_UNSUPPORTED_VERSION);
    in = registration(c, 4);
    in.log_dirs[0] = disk_of(c, 1);
    assert_int_equal(register_with(c, in), RW_KERR_INVALID_REGISTRATION);
    in = registration(c, 4);
    in.broker_id = CONTROLLER;
    assert_int_equal(register_with(c, in), RW_KERR_DUPLICATE_BROKER_REGISTRATION);
    assert_int_equal(register_with(c, registration(c, 1)), RW_KERR_DUPLICATE_BROKER_REGISTRATION);
    assert_int_equal(c->rig.meta.n_brokers, 3);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 123");
}

static void a_broker_serves_when_it_has_seen_its_registration(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_broker_registration_request in = registration(c, 1);
    assert_int_equal(register_with(c, in), 0);
    assert_int_equal(register_with(c, in), 0); /* the answer was lost */
    assert_int_equal(c->written, 0);
    assert_int_equal(rw_meta_endpoint(broker(c, 1), "INSIDE")->port, 9001);
    assert_int_equal(rig_create(&c->rig, "t", 1, 1), RW_KERR_INVALID_REPLICATION_FACTOR);
    assert_true(heartbeat_at(c, 1, broker(c, 1)->epoch - 1, false).is_fenced);
    assert_false(heartbeat_at(c, 1, broker(c, 1)->epoch, false).is_fenced);
    assert_int_equal(c->rig.delta.changes[0].kind, RW_META_BROKER_CHANGED);
    assert_false(heartbeat(c, 1, false).is_fenced);
    assert_int_equal(c->written, 0);
}

static void the_silent_one_expires_first(void **test_state)
{
    struct cluster *c = *test_state;
    c->now_us = SESSION_US / 2;
    (void)heartbeat(c, 1, false);
    (void)heartbeat(c, 3, false);
    const struct rw_roster r = roster(c);
    assert_int_equal(rw_next_to_expire(&r)->id, 2);
    assert_int_equal(rw_next_to_expire(&r)->ends_us, SESSION_US);
    crash(c, 2);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 13");
    assert_int_equal(rw_next_to_expire(&r)->ends_us, c->now_us + SESSION_US);
}

static void the_controllers_own_broker_expires_unless_it_is_the_last(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.policy.node_id = 1;
    c->rig.policy.is_broker = true;
    c->now_us = SESSION_US / 2;
    (void)heartbeat(c, 2, false);
    (void)heartbeat(c, 3, false);
    const struct rw_roster r = roster(c);
    assert_int_equal(rw_next_to_expire(&r)->id, 1);
    crash(c, 2);
    crash(c, 3);
    assert_null(rw_next_to_expire(&r));
}

static void the_last_in_sync_leads_again_in_a_new_epoch(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 1);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23");
    assert_int_equal(c->rig.delta.changes[0].kind, RW_META_PARTITION_CHANGED);
    crash(c, 3);
    crash(c, 2);
    assert_string_equal(state(c), "leader -1 epoch 2 replicas 123 isr 2");
    start(c, 1);
    assert_string_equal(state(c), "leader -1 epoch 2 replicas 123 isr 2");
    start(c, 2);
    assert_string_equal(state(c), "leader 2 epoch 3 replicas 123 isr 2");
}

static void an_empty_disk_does_not_lead_but_the_old_one_does(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(alter_isr(c, "1"), 0);
    crash(c, 1);
    c->disks[1]++;
    start(c, 1);
    assert_string_equal(state(c), "leader -1 epoch 1 replicas 123 isr 1");
    assert_int_equal(assign(c, 1, disk_of(c, 1)), RW_KERR_ELIGIBLE_LEADERS_NOT_AVAILABLE);
    crash(c, 1);
    c->disks[1]--;
    start(c, 1);
    assert_string_equal(state(c), "leader 1 epoch 2 replicas 123 isr 1");
}

static void an_unclean_election_prefers_a_disk_with_records(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(alter_isr(c, "1"), 0);
    crash(c, 1);
    c->disks[1]++;
    start(c, 1);
    assert_int_equal(elect(c, UNCLEAN), 0);
    assert_string_equal(state(c), "leader 2 epoch 2 replicas 123 isr 2 recovering");
    assert_int_equal(alter_isr(c, "2"), 0);
    assert_int_equal(alter_isr(c, "21"), 0);
}

static void a_new_process_is_taken_where_the_old_one_has_surely_ended(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_broker_registration_request in = registration(c, 1);
    in.previous_broker_epoch = broker(c, 1)->epoch;
    assert_int_equal(register_with(c, in), 0);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23");
    rw_session_of(&c->sessions, 2)->is_heard = false; /* the controller has just started */
    c->disks[2]++;
    assert_int_equal(register_with(c, registration(c, 2)), RW_KERR_DUPLICATE_BROKER_REGISTRATION);
    c->disks[2]--;
    assert_int_equal(register_with(c, registration(c, 2)), 0);
    assert_string_equal(state(c), "leader 3 epoch 2 replicas 123 isr 3");
}

static void a_late_registration_does_not_displace_a_process_that_starts(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_broker_registration_request dead = registration(c, 1);
    assert_int_equal(register_with(c, dead), RW_KERR_DUPLICATE_BROKER_REGISTRATION);
    crash(c, 1);
    assert_int_equal(register_with(c, registration(c, 1)), 0);
    assert_int_equal(register_with(c, dead), RW_KERR_DUPLICATE_BROKER_REGISTRATION);
    /* It is killed in its start, and the next one does not wait for the session's end. */
    const struct rw_broker_registration_request next = registration(c, 1);
    assert_int_equal(register_with(c, next), RW_KERR_DUPLICATE_BROKER_REGISTRATION);
    assert_int_equal(register_with(c, next), 0);
}

static void nor_do_several_late_ones_that_name_an_older_epoch(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_broker_registration_request dead = registration(c, 1), live = registration(c, 1);
    struct rw_broker_registration_response refusal = {0};
    crash(c, 1);
    const struct rw_roster r = roster(c);
    live.replaced_epoch = -1;
    commit(c, rw_decide_registration(&r, false, &live, &refusal, &c->rig.list));
    assert_int_equal(refusal.error_code, RW_KERR_DUPLICATE_BROKER_REGISTRATION);
    dead.replaced_epoch = live.replaced_epoch = refusal.broker_epoch;
    assert_int_equal(register_with(c, live), 0);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(register_with(c, dead), RW_KERR_DUPLICATE_BROKER_REGISTRATION);
        c->now_us += SESSION_US / 2;
    }
    assert_int_equal(register_with(c, live), 0); /* the response was lost */
}

static void a_leader_stops_when_all_know_its_successor(void **test_state)
{
    struct cluster *c = *test_state;
    assert_false(heartbeat(c, 1, true).should_shut_down);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23");
    assert_int_equal(alter_isr(c, "123"), RW_KERR_INELIGIBLE_REPLICA);
    (void)heartbeat(c, 2, false);
    assert_false(heartbeat(c, 1, true).should_shut_down);
    (void)heartbeat(c, 3, false);
    assert_true(heartbeat(c, 1, true).should_shut_down);
    assert_true(broker(c, 1)->fenced);
    assert_true(heartbeat(c, 1, false).is_fenced); /* a late one */
    assert_true(heartbeat(c, 3, true).should_shut_down);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 2");
    start(c, 1);
}

static void a_node_alone_gets_a_new_epoch_only_after_a_crash(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.policy.node_id = 1;
    c->rig.policy.is_broker = true;
    start(c, 1);
    assert_int_equal(rig_create(&c->rig, "t", 1, 1), 0);
    const struct rw_roster r = roster(c);
    assert_null(rw_next_to_expire(&r));
    assert_true(heartbeat(c, 1, true).should_shut_down);
    struct rw_broker_registration_request in = registration(c, 1);
    in.previous_broker_epoch = broker(c, 1)->epoch;
    assert_int_equal(register_with(c, in), 0);
    assert_int_equal(c->written, 1);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 1 isr 1");
    c->disks[1]++; /* restored from a backup */
    start(c, 1);
    assert_string_equal(state(c), "leader 1 epoch 1 replicas 1 isr 1");
}

static void an_unregistered_broker_leads_nothing(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_unregister_broker_request in = {1};
    struct rw_unregister_broker_response out = {0};
    commit(c, rw_decide_unregister_broker(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    assert_null(broker(c, 1));
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23");
    commit(c, rw_decide_unregister_broker(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    assert_int_equal(out.error_code, RW_KERR_BROKER_ID_NOT_REGISTERED);
}

static void producer_ids_are_given_once_and_to_current_brokers(void **test_state)
{
    struct cluster *c = *test_state;
    for (int32_t id = 1; id <= 3; id++) {
        const struct rw_allocate_producer_ids_request in = {id, broker(c, id)->epoch - (id == 3)};
        struct rw_allocate_producer_ids_response out = {0};
        commit(c, rw_decide_allocate_producer_ids(&c->rig.meta, &c->rig.policy, &in, &out,
                                                  &c->rig.list));
        assert_int_equal(out.error_code, id == 3 ? RW_KERR_STALE_BROKER_EPOCH : 0);
        assert_int_equal(out.producer_id_start, id == 2 ? 1000 : 0);
    }
    assert_int_equal(c->rig.meta.next_producer_id, 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(three_brokers, registrations_that_are_refused),
        WITH(no_brokers, a_broker_serves_when_it_has_seen_its_registration),
        WITH(three_brokers, the_silent_one_expires_first),
        WITH(three_brokers, the_controllers_own_broker_expires_unless_it_is_the_last),
        WITH(three_brokers, the_last_in_sync_leads_again_in_a_new_epoch),
        WITH(three_brokers, an_empty_disk_does_not_lead_but_the_old_one_does),
        WITH(three_brokers, an_unclean_election_prefers_a_disk_with_records),
        WITH(three_brokers, a_new_process_is_taken_where_the_old_one_has_surely_ended),
        WITH(three_brokers, a_late_registration_does_not_displace_a_process_that_starts),
        WITH(three_brokers, nor_do_several_late_ones_that_name_an_older_epoch),
        WITH(three_brokers, a_leader_stops_when_all_know_its_successor),
        WITH(no_brokers, a_node_alone_gets_a_new_epoch_only_after_a_crash),
        WITH(three_brokers, an_unregistered_broker_leads_nothing),
        WITH(three_brokers, producer_ids_are_given_once_and_to_current_brokers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
