/*
 * Decide, append, apply, and answer after the commit. Decisions do not wait for each other: each
 * sees the records of those before it, and all that come during a sync share the next one.
 *
 * Invariant: no answer rests on a record that is not committed. When the log fails, changes are
 * refused from then on.
 */
#include "base/order.h"
#include "broker/controller/controller_private.h"
#include "meta/rollback.h"
#include "metalog/producer_floor.h"
#include "broker/partition/partitions.h"
#include "meta/decide_security.h"
#include "meta/levels.h"
#include "meta/maintenance.h"
#include "meta/replay.h"
#include "meta/trash.h"
#include "wire/api.h"

enum { DEFERRED = 1 }; /* in place of an error code: the request is decided again later */

/* ---- answers ---- */

/* A broker lists the reassignments of no topics to make sure that its metadata is current. */
static bool is_read_barrier(const struct rw_controller_request *a)
{
    const struct rw_list_partition_reassignments_request *in = a->base.body;
    return a->base.api_key == RW_API_LIST_PARTITION_REASSIGNMENTS && in->n_topics == 0;
}

static void answer_committed(struct rw_controller *c, struct rw_controller_request *a)
{
    if (a->until <= c->quorum.raft.committed && is_read_barrier(a))
        rw_quorum_respond_if_leader(&c->quorum, a);
    else if (a->until <= c->quorum.raft.committed)
        rw_controller_answer(a, RW_OK);
    else if (rw_controller_failed(c))
        rw_controller_answer(a, rw_controller_failed(c));
    else
        rw_list_push(&c->waiting, &a->link);
}

void rw_controller_review_waiting(struct rw_controller *c)
{
    struct rw_link all, *it;
    rw_list_init(&all);
    rw_list_push_all(&all, &c->waiting);
    while ((it = rw_list_pop(&all)))
        answer_committed(c, RW_CONTAINER(it, struct rw_controller_request, link));
}

/* ---- the log ---- */

static void not_stored(struct rw_controller *c, int code)
{
    rw_diag(c->broker->env->diag, RW_WARN, "metadata", "a change could not be stored",
            rw_kv_code("error", code));
    if (code == RW_E_FULL && c->shard && c->shard->partitions)
        rw_partitions_found_full(c->shard);
    if (code == RW_E_FULL) /* another voter may have room */
        rw_quorum_resign(&c->quorum);
}

int rw_controller_write(struct rw_controller *c, const struct rw_meta_records *list)
{
    if (list->n == 0 || rw_controller_failed(c))
        return list->n == 0 ? RW_OK : rw_controller_failed(c);
    int rc = rw_quorum_append(&c->quorum, list);
    if (rc) {
        not_stored(c, rc);
        return rc;
    }
    if (rw_meta_replay_batches(&c->image, c->quorum.store.batch, NULL))
        rw_quorum_fail(&c->quorum, RW_E_OFFLINE, "no memory is left for the metadata");
    return rw_controller_failed(c);
}

/* After a failure the next request tries again. */
static void review_level(struct rw_controller *c)
{
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    if (c->active_epoch < 0 || rw_meta_level(&c->image) >= RW_LEVEL_LATEST ||
        !rw_config_broker(c->broker->config)->auto_upgrade)
        return;
    rw_arena_init(&arena, 0);
    rw_controller_note_voters(c);
    if (rw_decide_level(&c->image, &c->policy, &list) == RW_OK && list.n > 0 &&
        rw_controller_write(c, &list) == RW_OK)
        rw_diag(c->broker->env->diag, RW_INFO, "controller",
                "all nodes have a new feature level, and the cluster uses it from now on",
                rw_kv_int(RW_OWN_FEATURE, rw_meta_level(&c->image)));
    rw_arena_deinit(&arena);
}

/* ---- requests ---- */

static int allocate_producer_ids(const struct rw_controller *c, struct rw_controller_request *a,
                                 struct rw_meta_records *list)
{
    const int rc = rw_decide_allocate_producer_ids(&c->image, &c->policy, a->base.body,
                                                   a->base.response, list);
    const int64_t first =
        c->image.next_producer_id ? 0 : rw_first_producer_id(rw_shard_wall_ms(c->shard));
    if (!rc)
        rw_producer_floor_apply(rw_max(c->producer_floor, first), a->base.response, list);
    return rc;
}

static int decide(const struct rw_controller *c, struct rw_controller_request *a,
                  struct rw_meta_records *list)
{
    const struct rw_meta *meta = &c->image;
    const struct rw_meta_policy *policy = &c->policy;
    switch (a->base.api_key) {
    case RW_API_CREATE_TOPICS:
        return rw_decide_create_topics(meta, policy, a->base.body, a->base.response, list);
    case RW_API_DELETE_TOPICS:
        return rw_decide_delete_topics(meta, policy, a->base.body, a->base.response, list);
    case RW_API_UNDELETE_TOPIC:
        return rw_decide_undelete(meta, policy, a->base.body, a->base.response, list);
    case RW_API_CREATE_PARTITIONS:
        return rw_decide_create_partitions(meta, policy, a->base.body, a->base.response, list);
    case RW_API_ALTER_CONFIGS:
        return rw_decide_alter_configs(meta, policy, a->base.body, a->base.response, list);
    case RW_API_INCREMENTAL_ALTER_CONFIGS:
        return rw_decide_incremental_alter_configs(meta, policy, a->base.body, a->base.response,
                                                   list);
    case RW_API_ELECT_LEADERS:
        return rw_decide_elect_leaders(meta, policy, a->base.body, a->base.response, list);
    case RW_API_ALTER_PARTITION_REASSIGNMENTS:
        return rw_decide_reassign(meta, policy, a->base.body, a->base.response, list);
    case RW_API_LIST_PARTITION_REASSIGNMENTS:
        return rw_decide_list_reassignments(meta, policy, a->base.body, a->base.response, list);
    case RW_API_ALTER_PARTITION:
        return rw_decide_alter_partition(meta, policy, a->base.body, a->base.response, list);
    case RW_API_ASSIGN_REPLICAS_TO_DIRS:
        return rw_decide_assign_directories(meta, policy, a->base.body, a->base.response, list);
    case RW_API_ALLOCATE_PRODUCER_IDS:
        return allocate_producer_ids(c, a, list);
    case RW_API_UNREGISTER_BROKER:
        return rw_decide_unregister_broker(meta, policy, a->base.body, a->base.response, list);
    case RW_API_CREATE_ACLS:
        return rw_decide_create_acls(meta, policy, a->base.body, a->base.response, list);
    case RW_API_DELETE_ACLS:
        return rw_decide_delete_acls(meta, policy, a->base.body, a->base.response, list);
    case RW_API_ALTER_USER_SCRAM_CREDENTIALS:
        return rw_decide_alter_users(meta, a->base.body, a->base.response, list);
    case RW_API_ALTER_CLIENT_QUOTAS:
        return rw_decide_alter_quotas(meta, a->base.body, a->base.response, list);
    case RW_API_UPDATE_FEATURES:
        return rw_decide_update_features(meta, policy, a->base.body, a->base.response, list);
    case RW_API_CONTROLLER_REGISTRATION:
        return rw_registry_register(c, a->base.body, a->base.response, list);
    default:
        return RW_E_UNSUPPORTED;
    }
}

static int change(struct rw_controller *c, struct rw_controller_request *a)
{
    struct rw_meta_records list = {.arena = a->base.arena};
    const bool is_of_settings = a->base.api_key == RW_API_ALTER_CONFIGS ||
                                a->base.api_key == RW_API_INCREMENTAL_ALTER_CONFIGS;
    int32_t n_resting = 0;
    const int32_t *resting =
        is_of_settings ? rw_meta_list_maintenance(&c->image, list.arena, &n_resting) : NULL;
    rw_controller_note_voters(c);
    c->policy.wall_ms = rw_controller_times(c).agreed_ms;
    c->reports.now_us = rw_shard_now_us(c->shard);
    rw_reports_sweep(&c->reports);
    int rc = rw_controller_failed(c) ? rw_controller_failed(c) : decide(c, a, &list);
    /* That request reports a failed replica, which cannot be waited for. */
    const bool is_planned = a->base.api_key != RW_API_ASSIGN_REPLICAS_TO_DIRS;
    if (rc == RW_OK && is_planned && rw_planned_moves_defer(c, &list))
        return DEFERRED;
    if (rc == RW_OK)
        rc = rw_controller_write(c, &list);
    a->until = rw_controller_log_end(c);
    if (a->base.api_key == RW_API_DELETE_TOPICS)
        rw_controller_review_trash(c);
    if (rc || list.n == 0 || !is_of_settings)
        return rc;
    if (rw_controller_configure(c))
        rw_quorum_fail(&c->quorum, RW_E_OFFLINE, "no memory is left for the settings");
    for (int32_t i = 0; i < n_resting; i++)
        if (!rw_meta_in_maintenance(&c->image, resting[i]))
            rw_members_return_leaders(c, resting[i]);
    rw_members_elect_missing(c);
    return RW_OK;
}

static int serve(struct rw_controller *c, struct rw_controller_request *a)
{
    if (a->base.api_key == RW_API_DESCRIBE_CLUSTER)
        return rw_registry_describe(c, a);
    if (c->active_epoch < 0)
        return rw_controller_failed(c) ? rw_controller_failed(c) : RW_E_AGAIN;
    switch (a->base.api_key) {
    case RW_API_BROKER_REGISTRATION:
        return rw_members_register(c, a);
    case RW_API_BROKER_HEARTBEAT:
        return rw_members_heartbeat(c, a);
    default:
        return change(c, a);
    }
}

void rw_controller_serve(struct rw_controller *c, struct rw_controller_request *a)
{
    rw_api_find(a->base.api_key)->response_init(a->base.response);
    a->until = 0;
    if (rw_quorum_serves(a->base.api_key)) {
        rw_seekers_notice(c, a);
        rw_quorum_take(&c->quorum, a);
        return;
    }
    int rc = serve(c, a);
    if (rc == DEFERRED)
        rw_list_push(&c->moves.requests, &a->link);
    else if (rc)
        rw_controller_answer(a, rc);
    else
        answer_committed(c, a);
    review_level(c);
}

static void ask_arrives(struct rw_shard *zero, struct rw_msg *m)
{
    struct rw_controller_request *a = RW_CONTAINER(m, struct rw_controller_request, msg);
    struct rw_controller *c = zero->broker->controller;
    const struct rw_api *api = rw_api_find(a->base.api_key);
    if (!api || !c || !c->shard || c->is_stopping) {
        rw_controller_answer(a, api ? RW_E_CLOSED : RW_E_UNSUPPORTED);
        return;
    }
    if (!a->base.response)
        a->base.response = rw_arena_alloc(a->base.arena, api->response_size);
    if (!a->base.response) {
        rw_controller_answer(a, RW_E_NOMEM);
        return;
    }
    rw_controller_serve(c, a);
}

void rw_controller_ask(struct rw_shard *s, struct rw_controller_request *a)
{
    a->origin = s;
    a->msg.run = ask_arrives;
    rw_shard_send(s->broker->shards[0], &a->msg);
}
