/* Eligible replicas, and who leads by the reports of the logs. */
#include "meta/deleted.h"
#include "reporting.h"

static void an_eligible_replica_leads_when_the_last_one_stays_away(void **test_state)
{
    struct cluster *c = *test_state;
    stop_in_turn(c);
    restart(c, 1, true);
    assert_int_equal(report(c, 1, "000", 3), -1);
    restart(c, 2, true);
    assert_string_equal(state(c), "leader 2 epoch 4 replicas 123 isr 2 eligible 3");
    assert_int_equal(alter_isr(c, "12"), 0);
    assert_string_equal(state(c), "leader 2 epoch 4 replicas 123 isr 12");
}

static void below_the_level_there_are_none(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.meta.level = 0;
    for (int32_t id = 1; id <= 3; id++)
        crash(c, id);
    restart(c, 2, true);
    assert_string_equal(state(c), "leader -1 epoch 3 replicas 123 isr 3");
    restart(c, 3, false);
    assert_string_equal(state(c), "leader 3 epoch 4 replicas 123 isr 3");
}

static void a_new_disk_is_no_candidate(void **test_state)
{
    struct cluster *c = *test_state;
    stop_in_turn(c);
    c->disks[2]++;
    restart(c, 2, false);
    pass(10 * WAIT_S);
    assert_int_equal(report(c, 2, "", 0), -1);
    assert_string_equal(state(c), "leader -1 epoch 3 replicas 123 isr 3");
}

static void a_move_keeps_a_candidate_until_enough_are_in_sync(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 3);
    crash(c, 2);
    assert_int_equal(reassign(c, "13"), 0);
    assert_int_equal(topic(c)->partitions[0].n_removing, 1);
    assert_true(rw_meta_is_candidate(&topic(c)->partitions[0], 2));
    restart(c, 3, true);
    assert_int_equal(alter_isr(c, "13"), RW_KERR_FENCED_LEADER_EPOCH); /* the move has ended */
    assert_int_equal(topic(c)->partitions[0].n_replicas, 2);
}

static void a_move_is_not_canceled_while_a_new_replica_has_the_second_copy(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    start(c, 5);
    restart(c, 4, true);
    restart(c, 5, true);
    assert_int_equal(reassign(c, "145"), 0);
    assert_int_equal(alter_isr(c, "14"), 0);
    assert_int_equal(reassign(c, NULL), RW_KERR_INVALID_REPLICA_ASSIGNMENT);
    crash(c, 4); /* it stays eligible */
    assert_int_equal(reassign(c, NULL), RW_KERR_INVALID_REPLICA_ASSIGNMENT);
    assert_int_equal(alter_isr(c, "12"), 0);
    assert_int_equal(reassign(c, NULL), 0);
    assert_int_equal(topic(c)->partitions[0].n_replicas, 3);
}

static void a_lower_minimum_ends_the_wait_for_others(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 2);
    crash(c, 3);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 1 eligible 3");
    c->rig.policy.in_sync_min = 1;
    commit(c, rw_decide_elections(&c->rig.meta, &c->rig.policy, false, SIZE_MAX, &c->rig.list));
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 1");
}

/* Makes t anew. in_sync_min: its own; NULL: none. */
static void create_again(struct cluster *c, const char *in_sync_min)
{
    struct rw_remove_topic_record *removal = rw_meta_add(&c->rig.list, RW_REMOVE_TOPIC_RECORD);
    removal->topic_id = topic(c)->id;
    commit(c, RW_OK);
    c->rig.meta.deleted[0].first_epoch = 0; /* so that every case counts from 0 */
    struct rw_create_topics_request_assignment in_order = {.broker_ids = ids_of(c, "123"),
                                                           .n_broker_ids = 3};
    struct rw_create_topics_request_config own = {RW_STR_LIT("min.insync.replicas"),
                                                  rw_str(in_sync_min)};
    struct rw_create_topics_request_topic t = {.name = RW_STR_LIT("t"),
                                               .num_partitions = -1,
                                               .replication_factor = -1,
                                               .assignments = &in_order,
                                               .n_assignments = 1,
                                               .configs = &own,
                                               .n_configs = in_sync_min != NULL};
    const struct rw_create_topics_request in = {.topics = &t, .n_topics = 1};
    struct rw_create_topics_response out = {0};
    commit(c, rw_decide_create_topics(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    assert_int_equal(out.topics[0].error_code, 0);
}

static void replicas_that_are_away_at_the_creation_are_eligible(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 2);
    create_again(c, NULL);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 13");
    create_again(c, "3");
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 13 eligible 2");
    crash(c, 3);
    create_again(c, "1");
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 1");
    c->rig.meta.level = 0;
    create_again(c, NULL);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 1");
    c->rig.meta.level = RW_LEVEL_TRUST;
    create_again(c, NULL);
    crash(c, 1);
    restart(c, 3, true);
    assert_string_equal(state(c), "leader 3 epoch 2 replicas 123 isr 3 eligible 12");
}

static void set_in_sync_min(struct cluster *c, const char *brokers, const char *value)
{
    const struct rw_meta_resource of = {.type = RW_RESOURCE_BROKER, .name = rw_str(brokers)};
    commit(c,
           rw_meta_add_config(&c->rig.list, &of, RW_STR_LIT("min.insync.replicas"), rw_str(value)));
}

static int32_t eligible_at_creation(struct cluster *c)
{
    create_again(c, NULL);
    return topic(c)->partitions[0].n_eligible;
}

static void the_minimum_is_the_leaders_and_not_the_controllers(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 2);
    crash(c, 3);
    restart_with(c, 1, true, 1);
    assert_int_equal(eligible_at_creation(c), 0);
    c->rig.policy.in_sync_min = 1;
    restart_with(c, 1, true, 2);
    assert_int_equal(eligible_at_creation(c), 2);
    crash(c, 1);
    assert_string_equal(state(c), "leader -1 epoch 1 replicas 123 isr 1 eligible 23");
    restart_with(c, 1, true, 2);
    set_in_sync_min(c, "", "1");
    assert_int_equal(eligible_at_creation(c), 0);
    set_in_sync_min(c, "1", "2");
    assert_int_equal(eligible_at_creation(c), 2);
}

static void a_log_that_was_cut_does_not_win(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    assert_int_equal(report(c, 2, "0", 0), -1);
    assert_int_equal(report(c, 1, "00", 0), -1);
    assert_int_equal(report(c, 3, "000", 0), 3);
    assert_string_equal(state(c), "leader 3 epoch 4 replicas 123 isr 3 last known 2");
}

static void report_unfit(struct cluster *c, int32_t id, int64_t end)
{
    send_report(c, id,
                (rw_log_report){
                    .log_state = RW_LOG_UNFIT,
                    .log_end = end,
                    .n_epoch_ends = 1,
                    .epoch_ends = &(struct rw_assign_replicas_to_dirs_request_epoch_end){0, end}});
}

static void an_unfit_leader_with_one_follower_stays_a_candidate(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 3);
    report_unfit(c, 1, 3);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 2 last known 1");
}

static void step_back_as_spare(struct cluster *c, int32_t id)
{
    rw_log_report row = {.leader_epoch = -1, .log_state = RW_LOG_UNFIT};
    struct rw_assign_replicas_to_dirs_request_topic t = {topic(c)->id, 1, &row};
    struct rw_assign_replicas_to_dirs_request_directory d = {rw_lost_directory(), 1, &t};
    const struct rw_assign_replicas_to_dirs_request in = {id, broker(c, id)->epoch, 1, &d};
    struct rw_assign_replicas_to_dirs_response out = {0};
    commit(c, rw_decide_assign_directories(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
}

static void an_intact_replica_steps_back_only_while_enough_are_in_sync(void **test_state)
{
    struct cluster *c = *test_state;
    step_back_as_spare(c, 3);
    step_back_as_spare(c, 2);
    assert_int_equal(topic(c)->partitions[0].n_isr, 2);
}

static void an_intact_replica_that_steps_back_late_stays_eligible(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 3);
    crash(c, 2);
    step_back_as_spare(c, 2);
    assert_int_equal(topic(c)->partitions[0].n_eligible, 1);
}

static void a_failed_log_that_is_called_lost_after_its_report_can_lead_again(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 1);
    crash(c, 2);
    send_report(c, 3, (rw_log_report){.log_state = RW_LOG_FAILED});
    assert_int_equal(assign(c, 3, rw_lost_directory()), 0);
    assert_int_equal(assign(c, 3, disk_of(c, 3)), 0);
    assert_true(rw_meta_is_candidate(&topic(c)->partitions[0], 3));
    assert_int_equal(report(c, 3, "000", 3), -1);
    restart(c, 2, false);
    assert_int_equal(report(c, 2, "00", 2), -1);
    pass(WAIT_S);
    assert_int_equal(report(c, 3, "000", 3), 3);
}

/* Broker 3 says "lost" before either report, between them, or after both. */
static void an_unfit_log_beats_an_empty_one_whenever_it_is_called_lost(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 1);
    crash(c, 2);
    restart(c, 1, true);
    restart(c, 2, true);
    for (int when = 0; when < 3; when++) {
        if (when == 0)
            assert_int_equal(assign(c, 3, rw_lost_directory()), 0);
        report_unfit(c, 3, 3);
        if (when == 1)
            assert_int_equal(assign(c, 3, rw_lost_directory()), 0);
        assert_int_equal(report(c, 2, "", 3), -1);
        if (when == 2)
            assert_int_equal(assign(c, 3, rw_lost_directory()), 0);
        assert_int_equal(assign(c, 3, disk_of(c, 3)), 0);
        report_unfit(c, 3, 3);
        assert_int_equal(report(c, 2, "", 3), -1);
        assert_int_equal(report(c, 1, "", 3), 3);
        assert_int_equal(alter_isr(c, "23"), 0);
        assert_int_equal(alter_isr(c, "3"), 0);
    }
}

static void an_unfit_leader_gives_way_to_a_shorter_log(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 2, "00", 0);
    (void)report(c, 1, "0", 0);
    assert_int_equal(report(c, 3, "000", 0), 3);
    report_unfit(c, 3, 3);
    assert_int_equal(topic(c)->partitions[0].leader, -1);
    report_unfit(c, 3, 3);
    (void)report(c, 1, "0", 0);
    assert_int_equal(report(c, 2, "00", 0), 2);
}

static void an_unfit_log_beats_one_that_lacks_committed_records(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_unfit(c, 3, 3);
    (void)report(c, 1, "0", 0);
    assert_int_equal(report(c, 2, "00", 3), 3);
}

static void any_replica_wins_that_continues_the_best(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 2, "0", 0);
    (void)report(c, 3, "00", 0);
    assert_int_equal(report(c, 1, "0011", 0), 1);
}

/* Its report omits the epochs below its high watermark, so the reports have none in common. */
static void a_replica_whose_committed_records_exceed_the_best_log_wins(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "0011", 3);
    (void)report(c, 2, "00", 1);
    assert_int_equal(report(c, 3, "00", 1), 1);
}

static void report_trimmed(struct cluster *c, int32_t id, int64_t start, int64_t end)
{
    struct rw_assign_replicas_to_dirs_request_epoch_end ends[] = {{0, end}};
    send_report(c, id,
                (rw_log_report){.log_state = RW_LOG_KNOWN,
                                .log_start = start,
                                .log_end = end,
                                .high_watermark = end,
                                .n_epoch_ends = 1,
                                .epoch_ends = ends});
}

static void unless_it_has_missed_a_deletion(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_trimmed(c, 2, 1, 2);
    report_trimmed(c, 3, 1, 2);
    assert_int_equal(report(c, 1, "000", 2), 2);
}

static void also_one_that_has_the_deleted_records_in_a_bucket(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_assign_replicas_to_dirs_request_epoch_end ends[] = {{0, 3}};
    all_crash(c);
    report_trimmed(c, 2, 1, 2);
    report_trimmed(c, 3, 1, 2);
    send_report(c, 1,
                (rw_log_report){.log_start = 1,
                                .cold_offsets = 1,
                                .log_end = 3,
                                .high_watermark = 2,
                                .n_epoch_ends = 1,
                                .epoch_ends = ends});
    assert_int_equal(topic(c)->partitions[0].leader, 2);
}

static void but_one_candidate_alone_may_have_lost_records(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 2, "0", 0);
    report_trimmed(c, 3, 1, 2);
    assert_int_equal(report(c, 1, "000", 2), 1);
}

/* Broker 1 was deposed with records that nobody has copied. */
static void no_log_continues_another_only_because_that_is_deleted(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 2, "0", 0);
    send_report(c, 3, (rw_log_report){.log_start = 2, .log_end = 2, .high_watermark = 2});
    assert_int_equal(report(c, 1, "000", 0), 3);
}

static void nor_one_that_an_unclean_election_has_given_up(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.policy.in_sync_min = 1;
    for (int32_t id = 1; id <= 3; id++)
        crash(c, id);
    restart(c, 2, true);
    (void)report(c, 2, "0", 1);
    assert_int_equal(elect(c, UNCLEAN), 0);
    restart(c, 1, true);
    restart(c, 2, false);
    (void)report(c, 1, "000", 3);
    (void)report(c, 2, "04", 2);
    pass(WAIT_S);
    assert_int_equal(report(c, 2, "04", 2), 2);
}

static void a_later_epoch_outside_of_the_candidates_does_not(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "011", 0);
    (void)report(c, 2, "00", 0);
    assert_int_equal(report(c, 3, "00", 0), 2);
}

static void a_high_watermark_refutes_an_old_snapshot_with_a_later_epoch(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "0", 0);
    (void)report(c, 2, "011", 1);
    assert_int_equal(report(c, 3, "00", 2), 3);
}

static void so_does_an_agreement_with_a_later_leader(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "0", 0);
    (void)report(c, 2, "011", 0);
    assert_int_equal(report_agreed(c, 3, "00", 0, 2), 3);
}

static void but_not_against_a_release_that_stores_none(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "0", 0);
    (void)report_agreed(c, 2, "011", 0, -1);
    assert_int_equal(report_agreed(c, 3, "00", 0, 2), 2);
}

/* Broker 1 would continue it with a record that was never committed. */
static void nor_for_a_log_that_was_cut_short(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "01", 0);
    (void)report_agreed(c, 2, "0", 0, 2);
    assert_int_equal(report(c, 3, "00", 0), 3);
}

/* A wrong offset has stretched the first epoch of broker 1 over the second. */
static void a_damaged_log_refutes_no_sound_one(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_assign_replicas_to_dirs_request_epoch_end ends[] = {{0, 5}};
    all_crash(c);
    send_report(c, 1,
                (rw_log_report){.log_state = RW_LOG_SHORT,
                                .log_end = 5,
                                .high_watermark = 4,
                                .n_epoch_ends = 1,
                                .epoch_ends = ends});
    (void)report(c, 2, "00011", 0);
    assert_int_equal(report(c, 3, "00011", 3), 2);
}

/* Retention may have been ahead of the checkpoint, and the other disk rolled back. */
static void a_later_start_does_not_count_against_the_longest_log(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_assign_replicas_to_dirs_request_epoch_end ends[] = {{0, 4}};
    all_crash(c);
    send_report(c, 3,
                (rw_log_report){.log_start = 2,
                                .log_end = 4,
                                .high_watermark = 2,
                                .n_epoch_ends = 1,
                                .epoch_ends = ends});
    (void)report(c, 1, "0", 1);
    assert_int_equal(report(c, 2, "00", 2), 3);
}

static void an_election_is_not_marked_if_all_have_reported(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "0", 0);
    (void)report(c, 2, "00", 0);
    assert_int_equal(report(c, 3, "0", 0), 2);
    assert_int_equal(topic(c)->partitions[0].unheard_epoch, 0);
}

static void an_election_in_doubt_is_marked_in_snapshots_too(void **test_state)
{
    struct cluster *c = *test_state;
    struct rig copy;
    all_crash(c);
    (void)report(c, 2, "", 1);
    (void)report(c, 3, "0", 0);
    pass(WAIT_S);
    assert_int_equal(report(c, 3, "0", 0), 3);
    rig_init(&copy);
    assert_int_equal(rw_meta_snapshot(&c->rig.meta, &copy.list), RW_OK);
    assert_int_equal(rig_commit(&copy), RW_OK);
    assert_int_equal(rw_meta_partition(&copy.meta, topic(c)->id, 0)->unheard_epoch, 4);
    rig_deinit(&copy);
}

/* Broker 3 is elected while 1 is silent, and 2 joins it, which ends the list of candidates. */
static void lead_without_the_first(struct cluster *c)
{
    all_crash(c);
    (void)report(c, 2, "", 0);
    (void)report(c, 3, "00", 1);
    pass(WAIT_S);
    assert_int_equal(report(c, 3, "00", 1), 3);
    assert_int_equal(alter_isr(c, "32"), 0);
}

static void a_short_leader_is_doubted_alone(void **test_state)
{
    struct cluster *c = *test_state;
    lead_without_the_first(c);
    report_short(c, 3, 0);
    assert_int_equal(topic(c)->partitions[0].leader, 2);
}

/* It ends at its high watermark of 3. Epoch -1: it names none. */
static void report_corrupt(struct cluster *c, int32_t id, int8_t log_state, int32_t epoch)
{
    struct rw_assign_replicas_to_dirs_request_epoch_end last = {epoch, 3};
    send_report(c, id,
                (rw_log_report){.log_state = log_state,
                                .log_end = 3,
                                .high_watermark = 3,
                                .n_epoch_ends = epoch >= 0,
                                .epoch_ends = &last});
}

static void a_log_without_epochs_refutes_no_other(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_corrupt(c, 2, RW_LOG_KNOWN, -1);
    (void)report(c, 1, "00022", 0);
    assert_int_equal(report(c, 3, "00022", 0), 3);
    assert_int_equal(topic(c)->partitions[0].unheard_epoch, 0);
}

static void unproven_epochs_do_not_even_refute_an_unfit_log(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_corrupt(c, 1, RW_LOG_UNPROVEN, 1);
    report_unfit(c, 3, 5);
    assert_int_equal(report(c, 2, "0", 0), 3);
}

static void followers_of_an_unproven_log_keep_what_they_truncate(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_corrupt(c, 2, RW_LOG_UNPROVEN, -1);
    (void)report(c, 3, "", 0);
    assert_int_equal(report(c, 1, "00022", 0), 2);
    assert_int_equal(topic(c)->partitions[0].unheard_epoch, 4);
}

static void a_short_log_is_not_elected_while_a_candidate_is_silent(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_short(c, 3, 0);
    pass(2 * WAIT_S);
    report_short(c, 3, 0);
    assert_int_equal(report(c, 1, "000", 0), -1);
    assert_int_equal(report(c, 2, "0000", 0), 2);
}

static void an_unclean_election_ends_that_wait(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_short(c, 3, 0);
    pass(2 * WAIT_S);
    report_short(c, 3, 0);
    assert_int_equal(elect(c, UNCLEAN), 0);
    assert_int_equal(topic(c)->partitions[0].leader, 3);
}

static void so_does_the_timeout_if_unclean_elections_are_enabled(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    c->rig.policy.unclean_by_default = true;
    report_short(c, 3, 0);
    assert_int_equal(topic(c)->partitions[0].leader, -1);
    pass(2 * WAIT_S);
    report_short(c, 3, 0);
    assert_int_equal(topic(c)->partitions[0].leader, 3);
}

static void a_report_ends_with_the_process_that_made_it(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 2, "000", 0);
    restart(c, 2, false);
    (void)report(c, 1, "", 0);
    assert_int_equal(report(c, 3, "00", 0), -1);
    assert_int_equal(report(c, 2, "0", 0), 3);
}

static void a_short_log_leads_only_by_an_unclean_election(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 2);
    crash(c, 3);
    assert_int_equal(report(c, 1, "0", 3), -1);
    assert_string_equal(state(c), "leader -1 epoch 1 replicas 123 eligible 3 last known 1");
    (void)report(c, 1, "0", 3);
    pass(10 * WAIT_S);
    assert_int_equal(report(c, 1, "0", 3), -1);
    assert_int_equal(elect(c, UNCLEAN), 0);
    assert_string_equal(state(c), "leader 1 epoch 2 replicas 123 isr 1 recovering");
    assert_int_equal(topic(c)->partitions[0].unclean_epoch, 2);
}

static void an_unclean_election_takes_the_best_replica(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.policy.in_sync_min = 1;
    for (int32_t id = 1; id <= 3; id++)
        crash(c, id);
    restart(c, 1, true);
    restart(c, 2, true);
    (void)report(c, 1, "0", 1);
    assert_int_equal(elect(c, UNCLEAN), RW_KERR_LEADER_NOT_AVAILABLE);
    (void)report(c, 2, "00", 2);
    assert_int_equal(elect(c, UNCLEAN), 0);
    assert_string_equal(state(c), "leader 2 epoch 4 replicas 123 isr 2 recovering");
}

static void reports_that_are_not_renewed_are_forgotten(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    (void)report(c, 1, "0", 0);
    pass(1000);
    send_report(c, 2, (rw_log_report){.log_state = RW_LOG_PENDING});
    rw_reports_sweep(&reports);
    assert_int_equal(reports.partitions.n, 1);
}

static void an_unfit_replica_that_continues_two_short_candidates_wins(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_short(c, 2, 0);
    report_short(c, 3, 0);
    report_unfit(c, 1, 3);
    assert_int_equal(topic(c)->partitions[0].leader, 1);
}

/* Otherwise a replica that no follower can reach is elected again each time it resigns. */
static void an_unfit_replica_loses_if_a_sound_candidate_confirms_the_short_one(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_unfit(c, 1, 3);
    report_short(c, 2, 0);
    assert_int_equal(report(c, 3, "00", 0), 2);
}

static void an_election_that_passes_over_a_longer_unfit_log_is_in_doubt(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    report_unfit(c, 2, 3);
    report(c, 1, "0", 0);
    assert_int_equal(report(c, 3, "00", 0), 3);
    assert_int_equal(topic(c)->partitions[0].unheard_epoch, topic(c)->partitions[0].leader_epoch);
}

static void an_intact_replica_that_confirms_a_suspect_epoch_leads(void **test_state)
{
    struct cluster *c = *test_state;
    rw_log_report suspect = {.log_state = RW_LOG_SHORT, .log_end = 3, .high_watermark = 2};
    const int32_t unconfirmed[] = {-1, 0, 2, 9};
    all_crash(c);
    (void)report(c, 1, "0012", 1);
    send_report(c, 2,
                (rw_log_report){.log_state = RW_LOG_SHORT,
                                .log_start = 1,
                                .log_end = 1,
                                .high_watermark = 4,
                                .last_epoch = -1});
    for (size_t i = 0; i < RW_COUNT(unconfirmed); i++) {
        suspect.last_epoch = unconfirmed[i];
        send_report(c, 3, suspect);
        assert_int_equal(topic(c)->partitions[0].leader, -1);
    }
    suspect.last_epoch = 1;
    send_report(c, 3, suspect);
    assert_int_equal(topic(c)->partitions[0].leader, 1);
}

static void a_short_log_waits_for_a_silent_candidate_even_if_it_is_unfit_too(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_assign_replicas_to_dirs_request_epoch_end last = {0, 2};
    const rw_log_report corrupt = {.log_state = RW_LOG_UNFIT,
                                   .was_short = true,
                                   .log_end = 2,
                                   .n_epoch_ends = 1,
                                   .epoch_ends = &last};
    all_crash(c);
    send_report(c, 3, corrupt);
    pass(10 * WAIT_S);
    send_report(c, 3, corrupt);
    assert_int_equal(report(c, 1, "0", 0), -1);
    assert_int_equal(report(c, 2, "0000", 0), 2);
}

static void a_rolled_back_log_loses_to_one_whose_later_records_were_deleted(void **test_state)
{
    struct cluster *c = *test_state;
    all_crash(c);
    send_report(
        c, 2, (rw_log_report){.log_start = 2, .log_end = 2, .high_watermark = 2, .last_epoch = 1});
    (void)report(c, 1, "", 0);
    assert_int_equal(report(c, 3, "00000", 0), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(an_eligible_replica_leads_when_the_last_one_stays_away),
        CASE(below_the_level_there_are_none),
        CASE(a_new_disk_is_no_candidate),
        CASE(a_move_keeps_a_candidate_until_enough_are_in_sync),
        CASE(a_move_is_not_canceled_while_a_new_replica_has_the_second_copy),
        CASE(a_lower_minimum_ends_the_wait_for_others),
        CASE(replicas_that_are_away_at_the_creation_are_eligible),
        CASE(the_minimum_is_the_leaders_and_not_the_controllers),
        CASE(a_log_that_was_cut_does_not_win),
        CASE(an_unfit_leader_with_one_follower_stays_a_candidate),
        CASE(an_intact_replica_steps_back_only_while_enough_are_in_sync),
        CASE(an_intact_replica_that_steps_back_late_stays_eligible),
        CASE(a_failed_log_that_is_called_lost_after_its_report_can_lead_again),
        CASE(an_unfit_log_beats_an_empty_one_whenever_it_is_called_lost),
        CASE(an_unfit_leader_gives_way_to_a_shorter_log),
        CASE(an_unfit_log_beats_one_that_lacks_committed_records),
        CASE(any_replica_wins_that_continues_the_best),
        CASE(a_replica_whose_committed_records_exceed_the_best_log_wins),
        CASE(unless_it_has_missed_a_deletion),
        CASE(also_one_that_has_the_deleted_records_in_a_bucket),
        CASE(but_one_candidate_alone_may_have_lost_records),
        CASE(no_log_continues_another_only_because_that_is_deleted),
        CASE(nor_one_that_an_unclean_election_has_given_up),
        CASE(a_later_epoch_outside_of_the_candidates_does_not),
        CASE(a_high_watermark_refutes_an_old_snapshot_with_a_later_epoch),
        CASE(so_does_an_agreement_with_a_later_leader),
        CASE(but_not_against_a_release_that_stores_none),
        CASE(nor_for_a_log_that_was_cut_short),
        CASE(a_damaged_log_refutes_no_sound_one),
        CASE(a_later_start_does_not_count_against_the_longest_log),
        CASE(an_election_is_not_marked_if_all_have_reported),
        CASE(an_election_in_doubt_is_marked_in_snapshots_too),
        CASE(a_short_leader_is_doubted_alone),
        CASE(a_log_without_epochs_refutes_no_other),
        CASE(unproven_epochs_do_not_even_refute_an_unfit_log),
        CASE(followers_of_an_unproven_log_keep_what_they_truncate),
        CASE(a_short_log_is_not_elected_while_a_candidate_is_silent),
        CASE(an_unclean_election_ends_that_wait),
        CASE(so_does_the_timeout_if_unclean_elections_are_enabled),
        CASE(a_report_ends_with_the_process_that_made_it),
        CASE(a_short_log_leads_only_by_an_unclean_election),
        CASE(an_unclean_election_takes_the_best_replica),
        CASE(reports_that_are_not_renewed_are_forgotten),
        CASE(an_unfit_replica_that_continues_two_short_candidates_wins),
        CASE(an_unfit_replica_loses_if_a_sound_candidate_confirms_the_short_one),
        CASE(an_election_that_passes_over_a_longer_unfit_log_is_in_doubt),
        CASE(an_intact_replica_that_confirms_a_suspect_epoch_leads),
        CASE(a_short_log_waits_for_a_silent_candidate_even_if_it_is_unfit_too),
        CASE(a_rolled_back_log_loses_to_one_whose_later_records_were_deleted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
