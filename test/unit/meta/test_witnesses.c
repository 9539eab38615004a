/* Whose reports an election after crashes needs, and who stays a candidate for it. */
#include "reporting.h"

static void change_controller(struct cluster *c)
{
    for (size_t i = 0; i < c->sessions.n; i++)
        c->sessions.items[i] = (struct rw_session){
            .id = c->sessions.items[i].id, .ends_us = c->now_us + SESSION_US, .has_offset = -1};
}

static void one_witness_waits_for_a_second_without_a_time_limit(void **test_state)
{
    struct cluster *c = *test_state;
    stop_in_turn(c);
    restart(c, 1, true);
    restart(c, 3, false);
    (void)report(c, 3, "00", 2);
    pass(100);
    assert_int_equal(report(c, 1, "0", 1), -1); /* no candidate, so no witness */
    assert_int_equal(report(c, 3, "00", 2), -1);
    restart(c, 2, false);
    send_report(c, 2, (rw_log_report){.log_state = RW_LOG_PENDING});
    pass(100);
    assert_int_equal(report(c, 3, "00", 2), -1);
    assert_int_equal(report(c, 2, "000", 2), 2);
}

static void two_witnesses_wait_briefly_for_the_third_replica(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 2, "0", 0);
    (void)report(c, 3, "00", 0);
    pass(WAIT_S - 1);
    assert_int_equal(report(c, 3, "00", 0), -1);
    pass(1);
    assert_int_equal(report(c, 3, "00", 0), 3);
    assert_int_equal(topic(c)->partitions[0].unheard_epoch, 0);
}

static void one_witness_is_enough_if_the_other_disk_was_replaced(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    c->disks[2]++;
    restart(c, 2, false);
    (void)report(c, 3, "00", 0);
    pass(WAIT_S);
    assert_int_equal(report(c, 3, "00", 0), 3);
}

static void one_witness_is_enough_if_the_other_log_has_failed(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    send_report(c, 2, (rw_log_report){.log_state = RW_LOG_FAILED});
    (void)report(c, 1, "0", 0);
    assert_int_equal(report(c, 3, "00", 0), 3);
}

static void a_fenced_broker_is_no_witness(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    crash(c, 2);
    (void)report(c, 1, "0", 0);
    (void)report(c, 3, "0", 0);
    pass(100);
    (void)report(c, 2, "000", 0);
    assert_int_equal(report(c, 3, "0", 0), -1);
    assert_false(heartbeat(c, 2, false).is_fenced);
    assert_int_equal(topic(c)->partitions[0].leader, 2);
}

static void the_operator_can_do_without_a_second_witness(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    crash(c, 1);
    crash(c, 2);
    (void)report(c, 3, "00", 0);
    pass(100);
    assert_int_equal(report(c, 3, "00", 0), -1);
    assert_int_equal(elect(c, UNCLEAN), 0);
    assert_string_equal(state(c), "leader 3 epoch 4 replicas 123 isr 3 recovering");
}

static void a_power_failure_leaves_two_witnesses_if_one_node_never_returns(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.policy.in_sync_min = 1;
    change_controller(c);
    restart(c, 2, false);
    restart(c, 3, false);
    crash(c, 1);
    assert_string_equal(state(c), "leader -1 epoch 1 replicas 123 isr 1 last known 23");
    (void)report(c, 2, "00", 0);
    (void)report(c, 3, "0", 0);
    pass(WAIT_S);
    assert_int_equal(report(c, 2, "00", 0), 2);
}

static void a_failed_log_is_no_witness(void **test_state)
{
    struct cluster *c = *test_state;
    change_controller(c);
    restart(c, 2, false);
    restart(c, 3, false);
    crash(c, 1);
    send_report(c, 2, (rw_log_report){.log_state = RW_LOG_FAILED});
    (void)report(c, 3, "0", 0);
    pass(100);
    assert_int_equal(report(c, 3, "0", 0), -1);
}

static void a_fenced_broker_does_not_vouch_for_two_short_logs(void **test_state)
{
    struct cluster *c = *test_state;
    change_controller(c);
    for (int32_t id = 3; id >= 1; id--)
        restart(c, id, false);
    crash(c, 1);
    report_short(c, 2, 0);
    report_short(c, 3, 0);
    pass(100);
    assert_int_equal(report(c, 1, "000", 0), -1);
    assert_false(heartbeat(c, 1, false).is_fenced);
    assert_int_equal(topic(c)->partitions[0].leader, 1);
}

static void the_first_heartbeat_of_the_leader_releases_the_candidates(void **test_state)
{
    struct cluster *c = *test_state;
    change_controller(c);
    crash(c, 1);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23 eligible 1");
    (void)heartbeat(c, 3, false);
    assert_int_equal(c->written, 0);
    (void)heartbeat(c, 2, false);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23");
}

static void a_leader_that_was_heard_keeps_no_spare_candidates(void **test_state)
{
    struct cluster *c = *test_state;
    change_controller(c);
    (void)heartbeat(c, 2, false);
    crash(c, 1);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23");
}

static void report_unreached(struct cluster *c, int32_t id, int64_t end)
{
    struct rw_assign_replicas_to_dirs_request_epoch_end last = {0, end};
    send_report(
        c, id,
        (rw_log_report){
            .log_state = RW_LOG_UNREACHED, .log_end = end, .n_epoch_ends = 1, .epoch_ends = &last});
}

static void an_unreached_leader_gives_way_to_no_single_shorter_log(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_unreached(c, 3, 3);
    (void)report(c, 1, "0", 0);
    assert_int_equal(report(c, 2, "00", 0), 3);
}

static void an_unreached_leader_gives_way_to_an_equal_log(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_unreached(c, 2, 2);
    (void)report(c, 1, "0", 0);
    assert_int_equal(report(c, 3, "00", 0), 3);
}

static void an_unreached_leader_gives_way_to_two_witnesses(void **test_state)
{
    struct cluster *c = *test_state;
    change_controller(c);
    for (int32_t id = 3; id >= 1; id--)
        restart(c, id, false);
    report_unreached(c, 1, 3);
    (void)report(c, 2, "0", 0);
    assert_int_equal(report(c, 3, "00", 0), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(one_witness_waits_for_a_second_without_a_time_limit),
        CASE(two_witnesses_wait_briefly_for_the_third_replica),
        CASE(one_witness_is_enough_if_the_other_disk_was_replaced),
        CASE(one_witness_is_enough_if_the_other_log_has_failed),
        CASE(a_fenced_broker_is_no_witness),
        CASE(the_operator_can_do_without_a_second_witness),
        CASE(a_power_failure_leaves_two_witnesses_if_one_node_never_returns),
        CASE(a_failed_log_is_no_witness),
        CASE(a_fenced_broker_does_not_vouch_for_two_short_logs),
        CASE(the_first_heartbeat_of_the_leader_releases_the_candidates),
        CASE(a_leader_that_was_heard_keeps_no_spare_candidates),
        CASE(an_unreached_leader_gives_way_to_no_single_shorter_log),
        CASE(an_unreached_leader_gives_way_to_an_equal_log),
        CASE(an_unreached_leader_gives_way_to_two_witnesses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
