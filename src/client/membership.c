/* JoinGroup, SyncGroup, Heartbeat and LeaveGroup, and the leader's part of a rebalance. */
#include "client/membership.h"

#include <stdlib.h>
#include "base/mem.h"
#include "base/text.h"
#include "client/balance.h"
#include "wire/error.h"

#define REBALANCE_TIMEOUT_MS 300000 /* as max.poll.interval.ms of Kafka's clients */
#define WATCH_US             3000000

void rw_membership_init(struct rw_membership *m, struct rw_cluster *cluster,
                        const struct rw_membership_options *options)
{
    *m = (struct rw_membership){
        .must_join = true, .options = *options, .group = rw_remote_group(cluster, options->group)};
    m->group.patient = true;
    /* Without limits, because the leader lists every partition of the group several times. */
    rw_arena_init(&m->arena, 0);
    rw_arena_init(&m->scratch, 0);
}

void rw_membership_deinit(struct rw_membership *m)
{
    rw_free(m->id);
    rw_arena_deinit(&m->arena);
    rw_arena_deinit(&m->scratch);
}

static struct rw_str member_id(const struct rw_membership *m)
{
    return rw_str(m->id ? m->id : "");
}

/* Whether a call failed in a way that joining again mends; if so, prepares for that. */
static bool note_rebalance(struct rw_membership *m, int rc, const struct rw_client_err *err)
{
    int error = rc == RW_E_BROKER || rc == RW_E_NOT_FOUND ? err->kafka : 0;
    if (error == RW_KERR_UNKNOWN_MEMBER_ID || error == RW_KERR_GROUP_ID_NOT_FOUND) {
        rw_free(m->id);
        m->id = NULL;
    } else if (error != RW_KERR_REBALANCE_IN_PROGRESS && error != RW_KERR_ILLEGAL_GENERATION &&
               error != RW_KERR_MEMBER_ID_REQUIRED) {
        return false;
    }
    m->must_join = true;
    return true;
}

/* For requests that the coordinator holds until the other members are ready. */
static int call_parked(struct rw_membership *m, const struct rw_remote_group_api *api,
                       const void *request, void **ret_response, struct rw_client_err *err)
{
    int64_t *timeout_us = &m->group.cluster->options.request_timeout_us, usual = *timeout_us;
    *timeout_us += (int64_t)REBALANCE_TIMEOUT_MS * 1000;
    int rc = rw_remote_group_call(&m->group, api, request, &m->arena, ret_response, err);
    *timeout_us = usual;
    return rc;
}

/* ---- join ---- */

static int16_t join_error(const void *response)
{
    return ((const struct rw_join_group_response *)response)->error_code;
}

static int send_join(struct rw_membership *m, void **ret_response, struct rw_client_err *err)
{
    static const struct rw_remote_group_api api = {RW_API_JOIN_GROUP, 9, join_error};
    const struct rw_membership_options *o = &m->options;
    struct rw_join_group_request_protocol protocols[RW_BALANCE_STRATEGIES];
    struct rw_slice subscription;
    if (rw_balance_write_subscription(o->topics, o->n_topics, &m->arena, &subscription) != RW_OK)
        return rw_client_no_memory(err);
    for (int i = 0; i < RW_BALANCE_STRATEGIES; i++)
        protocols[i] = (struct rw_join_group_request_protocol){
            .name = rw_str(rw_balance_strategies[i]), .metadata = subscription};
    struct rw_join_group_request request = {.group_id = rw_str(o->group),
                                            .session_timeout_ms = o->session_timeout_ms,
                                            .rebalance_timeout_ms = REBALANCE_TIMEOUT_MS,
                                            .member_id = member_id(m),
                                            .group_instance_id = rw_str(o->instance_id),
                                            .protocol_type = rw_str("consumer"),
                                            .protocols = protocols,
                                            .n_protocols = RW_BALANCE_STRATEGIES,
                                            .reason = RW_STR_NULL};
    int rc = call_parked(m, &api, &request, ret_response, err);
    const struct rw_join_group_response *joined = *ret_response;
    if (rc != RW_OK && !(joined && joined->error_code == RW_KERR_MEMBER_ID_REQUIRED))
        return rc;
    const char *id = rw_arena_cstr(&m->arena, joined->member_id);
    rw_free(m->id);
    m->id = id ? rw_strdup(id) : NULL;
    m->generation = joined->generation_id;
    return m->id ? rc : rw_client_no_memory(err);
}

/* ---- the leader assigns ---- */

/* Static members by their instance id, so that they get the same partitions after a restart. */
static int by_identity(const void *left, const void *right)
{
    const struct rw_join_group_response_member *l = left, *r = right;
    struct rw_str a = l->group_instance_id.n > 0 ? l->group_instance_id : l->member_id;
    struct rw_str b = r->group_instance_id.n > 0 ? r->group_instance_id : r->member_id;
    return rw_text_compare(a, b);
}

static int read_subscriptions(struct rw_membership *m, const struct rw_join_group_response *joined,
                              struct rw_consumer_protocol_subscription *ret)
{
    struct rw_positions topics = {0};
    for (int32_t i = 0; i < joined->n_members; i++) {
        int rc = rw_balance_read_subscription(joined->members[i].metadata, &m->arena, &ret[i]);
        if (rc != RW_OK)
            return rc;
        for (int32_t k = 0; k < ret[i].n_topics; k++)
            if (!rw_positions_add(&topics, &m->arena, ret[i].topics[k], 0))
                return RW_E_NOMEM;
    }
    rw_positions_sort(&topics);
    m->led_topics = rw_arena_array(&m->arena, (size_t)topics.n + 1, sizeof(*m->led_topics));
    for (int i = 0; m->led_topics && i < topics.n; i++)
        m->led_topics[m->n_led_topics++] = topics.v[i].topic;
    return m->led_topics ? RW_OK : RW_E_NOMEM;
}

static int list_led_partitions(struct rw_membership *m, struct rw_arena *arena,
                               struct rw_positions *list, struct rw_client_err *err)
{
    struct rw_cluster *c = m->group.cluster;
    m->watch_at_us = rw_cluster_now(c) + WATCH_US;
    int rc = rw_cluster_refresh(c, m->led_topics, m->n_led_topics, false, err);
    for (int i = 0; rc == RW_OK && i < m->n_led_topics; i++) {
        const struct rw_topic *t = rw_cluster_topic(c, m->led_topics[i]);
        for (int32_t k = 0; t && t->error == 0 && k < t->n_partitions; k++)
            if (!rw_positions_add(list, arena, rw_str(t->name), k))
                return rw_client_no_memory(err);
    }
    return rc;
}

static int assign_as_leader(struct rw_membership *m, struct rw_join_group_response *joined,
                            struct rw_sync_group_request *sync, struct rw_client_err *err)
{
    size_t n = (size_t)joined->n_members;
    struct rw_positions all = {0};
    struct rw_consumer_protocol_subscription *s = rw_arena_array(&m->arena, n, sizeof(*s));
    sync->assignments = rw_arena_array(&m->arena, n, sizeof(*sync->assignments));
    qsort(joined->members, n, sizeof(*joined->members), by_identity);
    int rc = s && sync->assignments ? read_subscriptions(m, joined, s) : RW_E_NOMEM;
    if (rc != RW_OK)
        return rw_client_fail(err, rc, "group %s: the subscription of a member: %s", m->group.name,
                              rw_code_text(rc));
    rc = list_led_partitions(m, &m->arena, &all, err);
    if (rw_code_is_connection(rc)) /* start over: the join waits for the broker */
        return rw_client_fail_kafka(err, RW_KERR_REBALANCE_IN_PROGRESS, NULL, 0, m->group.name);
    m->n_led_partitions = all.n;
    if (rc != RW_OK || joined->skip_assignment)
        return rc;
    rc = rw_balance(joined->protocol_name, s, joined->n_members, &m->arena, &all);
    for (int32_t i = 0; rc == RW_OK && i < joined->n_members; i++) {
        sync->assignments[sync->n_assignments++].member_id = joined->members[i].member_id;
        rc = rw_balance_write_assignment(&all, i, &m->arena, &sync->assignments[i].assignment);
    }
    return rc == RW_OK ? rc : rw_client_no_memory(err);
}

/* ---- sync ---- */

static int16_t sync_error(const void *response)
{
    return ((const struct rw_sync_group_response *)response)->error_code;
}

static int send_sync(struct rw_membership *m, struct rw_join_group_response *joined,
                     struct rw_client_err *err)
{
    static const struct rw_remote_group_api api = {RW_API_SYNC_GROUP, 5, sync_error};
    struct rw_sync_group_request request = {.group_id = rw_str(m->group.name),
                                            .generation_id = m->generation,
                                            .member_id = member_id(m),
                                            .group_instance_id = rw_str(m->options.instance_id),
                                            .protocol_type = rw_str("consumer"),
                                            .protocol_name = joined->protocol_name};
    void *response;
    int rc = joined->n_members > 0 ? assign_as_leader(m, joined, &request, err) : RW_OK;
    if (rc == RW_OK)
        rc = call_parked(m, &api, &request, &response, err);
    if (rc != RW_OK)
        return rc;
    const struct rw_sync_group_response *synced = response;
    rc = rw_balance_read_assignment(synced->assignment, 0, &m->arena, &m->assigned);
    if (rc != RW_OK)
        return rw_client_fail(err, rc, "group %s: the assignment from its leader: %s",
                              m->group.name, rw_code_text(rc));
    rw_positions_sort(&m->assigned);
    return RW_OK;
}

int rw_membership_join(struct rw_membership *m, struct rw_client_err *err)
{
    for (int attempt = 0;; attempt++) {
        void *joined = NULL;
        rw_arena_reset(&m->arena);
        m->assigned = (struct rw_positions){0};
        m->n_led_topics = 0;
        int rc = send_join(m, &joined, err);
        if (rc == RW_OK)
            rc = send_sync(m, joined, err);
        if (rc == RW_OK)
            break;
        if (err->kafka == RW_KERR_GROUP_ID_NOT_FOUND || !note_rebalance(m, rc, err))
            return rc;
        /* The first failure is usually the one that hands out the member id. */
        rc = attempt > 0 ? rw_cluster_backoff(m->group.cluster, 0) : RW_OK;
        if (rc != RW_OK)
            return rc;
    }
    m->must_join = false;
    return rw_committed_fetch(&m->group, true, &m->arena, &m->assigned, err);
}

/* ---- between rebalances ---- */

static int watch_partitions(struct rw_membership *m, struct rw_client_err *err)
{
    struct rw_positions all = {0};
    int rc = list_led_partitions(m, &m->scratch, &all, err);
    if (rc == RW_OK && all.n != m->n_led_partitions)
        m->must_join = true;
    return rw_code_is_connection(rc) ? RW_OK : rc; /* the next heartbeat waits for the broker */
}

static int16_t heartbeat_error(const void *response)
{
    return ((const struct rw_heartbeat_response *)response)->error_code;
}

int rw_membership_heartbeat(struct rw_membership *m, struct rw_client_err *err)
{
    static const struct rw_remote_group_api api = {RW_API_HEARTBEAT, 4, heartbeat_error};
    int64_t now = rw_cluster_now(m->group.cluster);
    if (now < m->heartbeat_at_us || !m->id)
        return RW_OK;
    struct rw_heartbeat_request request = {.group_id = rw_str(m->group.name),
                                           .generation_id = m->generation,
                                           .member_id = member_id(m),
                                           .group_instance_id = rw_str(m->options.instance_id)};
    void *response;
    m->heartbeat_at_us = now + m->options.heartbeat_us;
    rw_arena_reset(&m->scratch);
    int rc = rw_remote_group_call(&m->group, &api, &request, &m->scratch, &response, err);
    if (rc == RW_OK && m->n_led_topics > 0 && now >= m->watch_at_us)
        return watch_partitions(m, err);
    return note_rebalance(m, rc, err) ? RW_OK : rc;
}

int rw_membership_commit(struct rw_membership *m, struct rw_client_err *err)
{
    struct rw_committer who = {member_id(m), rw_str(m->options.instance_id),
                               .generation = m->generation};
    if (!m->id)
        return rw_client_fail(err, RW_E_FENCED, "group %s: the session has expired", m->group.name);
    rw_arena_reset(&m->scratch);
    int rc = rw_committed_store(&m->group, &who, &m->assigned, &m->scratch, err);
    return note_rebalance(m, rc, err) ? RW_E_FENCED : rc;
}

/* ---- leave ---- */

static int16_t leave_error(const void *response)
{
    return ((const struct rw_leave_group_response *)response)->error_code;
}

int rw_membership_leave(struct rw_membership *m, struct rw_client_err *err)
{
    static const struct rw_remote_group_api api = {RW_API_LEAVE_GROUP, 2, leave_error};
    struct rw_leave_group_request request = {.group_id = rw_str(m->group.name),
                                             .member_id = member_id(m)};
    void *response;
    if (!m->id || m->options.instance_id)
        return RW_OK;
    int rc = rw_remote_group_call(&m->group, &api, &request, &m->scratch, &response, err);
    return note_rebalance(m, rc, err) ? RW_OK : rc;
}
