/* Three brokers whose replicas report their logs to the controller. */
#pragma once

#include "cluster.h"
#include "meta/image_private.h"
#include "meta/plan.h"
#include "meta/reports.h"

enum { WAIT_S = 3 };

static struct rw_reports reports;

static inline int two_must_be_in_sync(void **test_state)
{
    const int rc = three_brokers(test_state);
    struct cluster *c = *test_state;
    reports = (struct rw_reports){0};
    c->rig.policy.reports = &reports;
    c->rig.policy.sessions = &c->sessions;
    c->rig.policy.in_sync_min = 2;
    commit(c, rw_meta_add_level(&c->rig.list, RW_LEVEL_TRUST));
    return rc;
}

static inline int end_reports(void **test_state)
{
    rw_reports_deinit(&reports);
    return end_cluster(test_state);
}

/* As a broker of Rollway, which names a session. */
static inline void restart_with(struct cluster *c, int32_t id, bool cleanly, int16_t in_sync_min)
{
    struct rw_broker_registration_request in = registration(c, id);
    struct rw_broker_registration_request_feature features[16] = {
        {RW_STR_LIT(RW_SESSION_FEATURE), 0, 1500},
        {RW_STR_LIT(RW_OWN_FEATURE), 0, RW_LEVEL_TRUST},
        {RW_STR_LIT(RW_IN_SYNC_MIN_FEATURE), 0, in_sync_min}};
    const int32_t n = in_sync_min ? 3 : 2;
    memcpy(features + n, in.features, (size_t)in.n_features * sizeof(*features));
    in.features = features;
    in.n_features += n;
    in.previous_broker_epoch = cleanly ? broker(c, id)->epoch : -1;
    rw_session_of(&c->sessions, id)->ends_us = c->now_us;
    in.replaced_epoch = broker(c, id)->epoch;
    assert_int_equal(register_with(c, in), 0);
    assert_false(heartbeat(c, id, false).is_fenced);
}

static inline void restart(struct cluster *c, int32_t id, bool cleanly)
{
    restart_with(c, id, cleanly, 0);
}

static inline void send_report(struct cluster *c, int32_t id, rw_log_report row)
{
    struct rw_assign_replicas_to_dirs_request_topic t = {topic(c)->id, 1, &row};
    struct rw_assign_replicas_to_dirs_request_directory d = {disk_of(c, id), 1, &t};
    const struct rw_assign_replicas_to_dirs_request in = {id, broker(c, id)->epoch, 1, &d};
    struct rw_assign_replicas_to_dirs_response out = {0};
    row.leader_epoch = topic(c)->partitions[0].leader_epoch;
    commit(c, rw_decide_assign_directories(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
}

/* "0012" is a log of four records, with their epochs. Returns the leader after the report. */
static inline int32_t report_agreed(struct cluster *c, int32_t id, const char *log,
                                    int64_t high_watermark, int32_t agreed_epoch)
{
    struct rw_assign_replicas_to_dirs_request_epoch_end ends[8];
    rw_log_report row = {.log_end = (int64_t)strlen(log),
                         .high_watermark = high_watermark,
                         .epoch_ends = ends,
                         .agreed_epoch = agreed_epoch};
    row.log_state = high_watermark > row.log_end ? RW_LOG_SHORT : RW_LOG_KNOWN;
    for (int64_t end = row.log_end; end > 0; end--)
        if (log[end - 1] != log[end] && (end >= high_watermark || end == row.log_end))
            ends[row.n_epoch_ends++] =
                (struct rw_assign_replicas_to_dirs_request_epoch_end){log[end - 1] - '0', end};
    send_report(c, id, row);
    return topic(c)->partitions[0].leader;
}

static inline int32_t report(struct cluster *c, int32_t id, const char *log, int64_t high_watermark)
{
    return report_agreed(c, id, log, high_watermark, 0);
}

static inline void pass(int seconds)
{
    reports.now_us += seconds * INT64_C(1000000);
}

static inline void all_crash(struct cluster *c)
{
    for (int32_t id = 1; id <= 3; id++)
        restart(c, id, false);
    assert_string_equal(state(c), "leader -1 epoch 3 replicas 123 last known 23");
}

static inline void stop_in_turn(struct cluster *c)
{
    for (int32_t id = 1; id <= 3; id++)
        crash(c, id);
    assert_string_equal(state(c), "leader -1 epoch 3 replicas 123 isr 3 eligible 2");
}

static inline void report_short(struct cluster *c, int32_t id, int32_t latest_epoch)
{
    struct rw_assign_replicas_to_dirs_request_epoch_end last = {latest_epoch, 2};
    send_report(
        c, id,
        (rw_log_report){
            .log_state = RW_LOG_SHORT, .log_end = 2, .n_epoch_ends = 1, .epoch_ends = &last});
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, two_must_be_in_sync, end_reports)
