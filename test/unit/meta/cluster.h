/* A controller and its brokers for tests, without a log: requests go in, the image changes. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>
#include "base/assert.h"
#include "meta/brokers.h"
#include "meta/levels.h"
#include "rig.h"

enum { CONTROLLER = 100, SESSION_US = 9000000, BROKERS_MAX = 7 };

struct cluster {
    struct rig rig;
    struct rw_sessions sessions;
    int64_t now_us, log_end;
    uint32_t starts;
    size_t written;             /* records of the last decision */
    uint8_t disks[BROKERS_MAX]; /* how often each was replaced */
    const char *racks[BROKERS_MAX];
};

static inline struct rw_roster roster(struct cluster *c)
{
    return (struct rw_roster){&c->rig.meta, &c->rig.policy, &c->sessions, c->now_us, c->log_end};
}

static inline void commit(struct cluster *c, int code)
{
    assert_int_equal(code, RW_OK);
    c->written = c->rig.list.n;
    c->log_end += (int64_t)c->written;
    assert_int_equal(rig_commit(&c->rig), RW_OK);
}

static inline void cluster_init(struct cluster *c)
{
    *c = (struct cluster){0};
    rig_init(&c->rig);
    c->rig.policy.node_id = CONTROLLER;
    c->rig.policy.cluster_id = "ours";
    c->rig.policy.session_us = SESSION_US;
    commit(c, rw_decide_first_features(&c->rig.meta, &c->rig.list));
}

static inline void cluster_deinit(struct cluster *c)
{
    rw_sessions_deinit(&c->sessions);
    rig_deinit(&c->rig);
}

static inline struct rw_uuid disk_of(const struct cluster *c, int32_t id)
{
    return (struct rw_uuid){{1, (uint8_t)id, c->disks[id]}};
}

static inline const struct rw_meta_broker *broker(const struct cluster *c, int32_t id)
{
    return rw_meta_broker(&c->rig.meta, id);
}

/* That of a new process after a crash. */
static inline struct rw_broker_registration_request registration(struct cluster *c, int32_t id)
{
    const struct rw_meta *meta = &c->rig.meta;
    struct rw_arena *arena = &c->rig.arena;
    struct rw_broker_registration_request in;
    rw_broker_registration_request_init(&in);
    in.broker_id = id;
    in.cluster_id = RW_STR_LIT("ours");
    in.rack = rw_str(c->racks[id]);
    c->starts++;
    memcpy(in.incarnation_id.b, &c->starts, sizeof(c->starts));
    in.n_listeners = in.n_log_dirs = 1;
    in.listeners = rw_arena_alloc(arena, sizeof(*in.listeners));
    *in.listeners = (struct rw_broker_registration_request_listener){
        .name = RW_STR_LIT("INSIDE"), .host = RW_STR_LIT("host"), .port = (uint16_t)(9000 + id)};
    in.log_dirs = rw_arena_alloc(arena, sizeof(*in.log_dirs));
    *in.log_dirs = disk_of(c, id);
    in.features = rw_arena_array(arena, meta->n_features, sizeof(*in.features));
    for (size_t i = 0; i < meta->n_features; i++)
        in.features[in.n_features++] = (struct rw_broker_registration_request_feature){
            rw_str(meta->features[i].name), 0, meta->features[i].level};
    return in;
}

static inline int16_t register_with(struct cluster *c, struct rw_broker_registration_request in)
{
    const struct rw_roster r = roster(c);
    const bool is_own = r.policy->is_broker && in.broker_id == r.policy->node_id;
    struct rw_broker_registration_response out = {0};
    commit(c, rw_decide_registration(&r, is_own, &in, &out, &c->rig.list));
    if (!out.error_code)
        assert_int_equal(out.broker_epoch, broker(c, in.broker_id)->epoch);
    if (c->written > 0)
        assert_int_equal(out.broker_epoch, c->log_end - 1);
    return out.error_code;
}

static inline struct rw_broker_heartbeat_response heartbeat_at(struct cluster *c, int32_t id,
                                                               int64_t offset, bool stops)
{
    const struct rw_roster r = roster(c);
    const struct rw_broker_heartbeat_request in = {.broker_id = id,
                                                   .broker_epoch = broker(c, id)->epoch,
                                                   .current_metadata_offset = offset,
                                                   .want_shut_down = stops};
    struct rw_broker_heartbeat_response out = {0};
    commit(c, rw_decide_heartbeat(&r, &in, &out, &c->rig.list));
    if (c->written > 0)
        rw_session_of(&c->sessions, id)->changed_at = c->log_end;
    return out;
}

static inline struct rw_broker_heartbeat_response heartbeat(struct cluster *c, int32_t id,
                                                            bool stops)
{
    return heartbeat_at(c, id, c->log_end - 1, stops);
}

static inline void start(struct cluster *c, int32_t id)
{
    assert_int_equal(register_with(c, registration(c, id)), 0);
    assert_false(heartbeat(c, id, false).is_fenced);
}

/* Its session ends. */
static inline void crash(struct cluster *c, int32_t id)
{
    const struct rw_roster r = roster(c);
    rw_session_of(&c->sessions, id)->ends_us = c->now_us;
    commit(c, rw_decide_fence(&r, id, &c->rig.list));
}

static inline const struct rw_meta_topic *topic(const struct cluster *c)
{
    return rw_meta_topic(&c->rig.meta, RW_STR_LIT("t"));
}

/* "312" is brokers 3, 1, 2. */
static inline int32_t *ids_of(struct cluster *c, const char *digits)
{
    int32_t *ids = rw_arena_array(&c->rig.arena, strlen(digits) + 1, sizeof(*ids));
    for (size_t i = 0; digits[i]; i++)
        ids[i] = digits[i] - '0';
    return ids;
}

static inline void add_digits(char **at, const char *label, const int32_t *ids, int32_t n)
{
    if (n > 0)
        *at += sprintf(*at, "%s", label);
    for (int32_t i = 0; i < n; i++)
        *(*at)++ = (char)('0' + ids[i]);
    **at = 0;
}

/* Of t-0: "leader 1 epoch 0 replicas 123 isr 12", then what it adds and removes. */
static inline const char *state(struct cluster *c)
{
    const struct rw_meta_partition *p = &topic(c)->partitions[0];
    char *text = rw_arena_alloc(&c->rig.arena, 200);
    char *at = text + sprintf(text, "leader %d epoch %d", p->leader, p->leader_epoch);
    add_digits(&at, " replicas ", p->replicas, p->n_replicas);
    add_digits(&at, " isr ", p->isr, p->n_isr);
    add_digits(&at, " adding ", p->adding, p->n_adding);
    add_digits(&at, " removing ", p->removing, p->n_removing);
    add_digits(&at, " eligible ", p->eligible, p->n_eligible);
    add_digits(&at, " last known ", p->last_known, p->n_last_known);
    (void)sprintf(at, "%s", p->recovery_state ? " recovering" : "");
    return text;
}

/* What the leader of t-0 would send. */
static inline struct rw_alter_partition_request isr_request(struct cluster *c, const char *isr)
{
    const struct rw_meta_partition *p = &topic(c)->partitions[0];
    struct rw_alter_partition_request_topic *t = rw_arena_zalloc(&c->rig.arena, sizeof(*t));
    struct rw_alter_partition_request_partition *a = rw_arena_array(&c->rig.arena, 2, sizeof(*a));
    *t = (struct rw_alter_partition_request_topic){topic(c)->id, 1, a};
    a->leader_epoch = p->leader_epoch;
    a->partition_epoch = p->partition_epoch;
    a->new_isr_with_epochs =
        rw_arena_array(&c->rig.arena, BROKERS_MAX, sizeof(*a->new_isr_with_epochs));
    for (; *isr; isr++)
        a->new_isr_with_epochs[a->n_new_isr_with_epochs++] =
            (struct rw_alter_partition_request_new_isr_with_epoch){*isr - '0',
                                                                   broker(c, *isr - '0')->epoch};
    return (struct rw_alter_partition_request){p->leader, broker(c, p->leader)->epoch, 1, t};
}

/* The error of the request, or of its last partition. */
static inline int16_t alter_with(struct cluster *c, struct rw_alter_partition_request in)
{
    struct rw_alter_partition_response out = {0};
    commit(c, rw_decide_alter_partition(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    if (out.error_code)
        return out.error_code;
    const struct rw_alter_partition_response_partition *p =
        &out.topics->partitions[out.topics->n_partitions - 1];
    if (!p->error_code) {
        assert_int_equal(p->partition_epoch, topic(c)->partitions[0].partition_epoch);
        assert_int_equal(p->leader_epoch, topic(c)->partitions[0].leader_epoch);
        assert_int_equal(p->n_isr, topic(c)->partitions[0].n_isr);
    }
    return p->error_code;
}

static inline int16_t alter_isr(struct cluster *c, const char *isr)
{
    return alter_with(c, isr_request(c, isr));
}

/* NULL cancels. */
static inline int16_t reassign(struct cluster *c, const char *replicas)
{
    struct rw_alter_partition_reassignments_request_partition p = {.n_replicas = -1};
    struct rw_alter_partition_reassignments_request_topic t = {RW_STR_LIT("t"), 1, &p};
    const struct rw_alter_partition_reassignments_request in = {
        .allow_replication_factor_change = true, .n_topics = 1, .topics = &t};
    struct rw_alter_partition_reassignments_response out = {0};
    if (replicas) {
        p.n_replicas = (int32_t)strlen(replicas);
        p.replicas = ids_of(c, replicas);
    }
    commit(c, rw_decide_reassign(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    return out.responses->partitions->error_code;
}

enum { PREFERRED, UNCLEAN };

static inline int16_t elect(struct cluster *c, int8_t type)
{
    int32_t index = 0;
    struct rw_elect_leaders_request_topic_partition t = {RW_STR_LIT("t"), 1, &index};
    const struct rw_elect_leaders_request in = {
        .election_type = type, .n_topic_partitions = 1, .topic_partitions = &t};
    struct rw_elect_leaders_response out = {0};
    commit(c, rw_decide_elect_leaders(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    return out.replica_election_results->partition_result->error_code;
}

static inline void hold_elections(struct cluster *c, bool preferred)
{
    commit(c, rw_decide_elections(&c->rig.meta, &c->rig.policy, preferred, SIZE_MAX, &c->rig.list));
}

static inline int16_t assign(struct cluster *c, int32_t id, struct rw_uuid directory)
{
    struct rw_assign_replicas_to_dirs_request_partition p = {.leader_epoch = -1};
    struct rw_assign_replicas_to_dirs_request_topic t = {topic(c)->id, 1, &p};
    struct rw_assign_replicas_to_dirs_request_directory d = {directory, 1, &t};
    const struct rw_assign_replicas_to_dirs_request in = {id, broker(c, id)->epoch, 1, &d};
    struct rw_assign_replicas_to_dirs_response out = {0};
    commit(c, rw_decide_assign_directories(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    return out.directories->topics->partitions->error_code;
}

/* Brokers 1 to 3, and t-0 on them in this order. */
static inline int three_brokers(void **test_state)
{
    struct cluster *c = *test_state = malloc(sizeof(*c));
    cluster_init(c);
    for (int32_t id = 1; id <= 3; id++)
        start(c, id);
    struct rw_create_topics_request_assignment in_order = {.broker_ids = (int32_t[]){1, 2, 3},
                                                           .n_broker_ids = 3};
    struct rw_create_topics_request_topic t = {.name = RW_STR_LIT("t"),
                                               .num_partitions = -1,
                                               .replication_factor = -1,
                                               .assignments = &in_order,
                                               .n_assignments = 1};
    const struct rw_create_topics_request in = {.topics = &t, .n_topics = 1};
    struct rw_create_topics_response out = {0};
    return rw_decide_create_topics(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list) ||
           rig_commit(&c->rig) || out.topics[0].error_code;
}

static inline int no_brokers(void **test_state)
{
    cluster_init(*test_state = malloc(sizeof(struct cluster)));
    return 0;
}

static inline int end_cluster(void **test_state)
{
    cluster_deinit(*test_state);
    free(*test_state);
    return 0;
}

#define WITH(setup, test) cmocka_unit_test_setup_teardown(test, setup, end_cluster)
