/*
 * Decide, append, apply, and answer after the commit. Decisions do not wait for each other: each
 * sees the records of those before it, and all that come during a sync share the next one.
 *
 * Invariant: no answer rests on a record that is not durable. When the log fails, changes are
 * refused from then on; what was committed can still be fetched.
 */
#include "broker/controller/controller_private.h"
#include "broker/metadata/view.h"
#include "broker/partition/partitions.h"
#include "meta/decide_security.h"
#include "meta/replay.h"
#include "wire/api.h"

/* ---- answers ---- */

static void answer_arrives(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_controller_ask *a = RW_CONTAINER(m, struct rw_controller_ask, msg);
    (void)self;
    a->done(a);
}

void rw_controller_answer(struct rw_controller_ask *a, int code)
{
    a->code = code;
    a->msg.run = answer_arrives;
    rw_shard_send(a->origin, &a->msg);
}

void rw_controller_answer_committed(struct rw_controller *c, struct rw_controller_ask *a)
{
    if (a->until <= c->quorum.committed)
        rw_controller_answer(a, RW_OK);
    else if (c->failure)
        rw_controller_answer(a, c->failure);
    else
        rw_list_push(&c->waiting, &a->link);
}

static void review_waiting(struct rw_controller *c)
{
    struct rw_link all, *it;
    rw_list_init(&all);
    rw_list_push_all(&all, &c->waiting);
    while ((it = rw_list_pop(&all)))
        rw_controller_answer_committed(c, RW_CONTAINER(it, struct rw_controller_ask, link));
}

/* ---- the log ---- */

static void log_failed(struct rw_controller *c, int code)
{
    if (!c->failure)
        rw_diag(c->broker->env->diag, RW_ERROR, "metadata",
                "the metadata log failed; changes are refused from now on",
                rw_kv_code("error", code));
    c->failure = code;
    review_waiting(c);
}

static void log_flushed(struct rw_flusher *f, int code, int64_t durable)
{
    struct rw_controller *c = RW_CONTAINER(f, struct rw_controller, flusher);
    if (code) {
        log_failed(c, code);
    } else {
        c->quorum.committed = durable;
        rw_polls_review(c);
        review_waiting(c);
        rw_upkeep_go_on(c);
    }
    rw_controller_settle(c);
}

static void not_stored(struct rw_controller *c, int code)
{
    rw_diag(c->broker->env->diag, RW_WARN, "metadata", "a change could not be stored",
            rw_kv_code("error", code));
    if (rw_log_state(c->quorum.store.log))
        log_failed(c, code);
    else if (code == RW_E_FULL && c->shard->partitions)
        rw_partitions_found_full(c->shard);
}

int rw_controller_write(struct rw_controller *c, const struct rw_meta_records *list)
{
    if (list->n == 0)
        return RW_OK;
    if (c->failure)
        return c->failure;
    int rc = rw_metalog_append(&c->quorum.store, list, rw_shard_wall_ms(c->shard));
    if (rc) {
        not_stored(c, rc);
        return rc;
    }
    rw_flusher_request(&c->flusher);
    if (rw_meta_replay_batches(&c->image, c->quorum.store.batch, NULL) == RW_OK)
        return RW_OK;
    log_failed(c, RW_E_OFFLINE); /* for want of memory the image is no longer the log's */
    return c->failure;
}

/* ---- requests ---- */

static int decide(const struct rw_controller *c, struct rw_controller_ask *a,
                  struct rw_meta_records *list)
{
    const struct rw_meta *meta = &c->image;
    const struct rw_meta_policy *policy = &c->policy;
    switch (a->api_key) {
    case RW_API_CREATE_TOPICS:
        return rw_decide_create_topics(meta, policy, a->request, a->response, list);
    case RW_API_DELETE_TOPICS:
        return rw_decide_delete_topics(meta, policy, a->request, a->response, list);
    case RW_API_CREATE_PARTITIONS:
        return rw_decide_create_partitions(meta, policy, a->request, a->response, list);
    case RW_API_ALTER_CONFIGS:
        return rw_decide_alter_configs(meta, policy, a->request, a->response, list);
    case RW_API_INCREMENTAL_ALTER_CONFIGS:
        return rw_decide_incremental_alter_configs(meta, policy, a->request, a->response, list);
    case RW_API_ELECT_LEADERS:
        return rw_decide_elect_leaders(meta, policy, a->request, a->response, list);
    case RW_API_ALTER_PARTITION_REASSIGNMENTS:
        return rw_decide_reassign(meta, policy, a->request, a->response, list);
    case RW_API_LIST_PARTITION_REASSIGNMENTS:
        return rw_decide_list_reassignments(meta, policy, a->request, a->response, list);
    case RW_API_ALTER_PARTITION:
        return rw_decide_alter_partition(meta, policy, a->request, a->response, list);
    case RW_API_ASSIGN_REPLICAS_TO_DIRS:
        return rw_decide_assign_directories(meta, policy, a->request, a->response, list);
    case RW_API_ALLOCATE_PRODUCER_IDS:
        return rw_decide_allocate_producer_ids(meta, policy, a->request, a->response, list);
    case RW_API_UNREGISTER_BROKER:
        return rw_decide_unregister_broker(meta, policy, a->request, a->response, list);
    case RW_API_CREATE_ACLS:
        return rw_decide_create_acls(meta, policy, a->request, a->response, list);
    case RW_API_DELETE_ACLS:
        return rw_decide_delete_acls(meta, policy, a->request, a->response, list);
    case RW_API_ALTER_USER_SCRAM_CREDENTIALS:
        return rw_decide_alter_users(meta, a->request, a->response, list);
    case RW_API_ALTER_CLIENT_QUOTAS:
        return rw_decide_alter_quotas(meta, a->request, a->response, list);
    case RW_API_UPDATE_FEATURES:
        return rw_decide_update_features(meta, policy, a->request, a->response, list);
    default:
        return RW_E_UNSUPPORTED;
    }
}

static int change(struct rw_controller *c, struct rw_controller_ask *a)
{
    struct rw_meta_records list = {.arena = a->arena};
    int rc = c->failure ? c->failure : decide(c, a, &list);
    if (rc == RW_OK)
        rc = rw_controller_write(c, &list);
    a->until = rw_controller_log_end(c);
    if (rc || list.n == 0 ||
        (a->api_key != RW_API_ALTER_CONFIGS && a->api_key != RW_API_INCREMENTAL_ALTER_CONFIGS))
        return rc;
    if (rw_controller_configure(c))
        log_failed(c, RW_E_OFFLINE);
    rw_members_elect_missing(c);
    return RW_OK;
}

static int serve(struct rw_controller *c, struct rw_controller_ask *a)
{
    switch (a->api_key) {
    case RW_API_FETCH_SNAPSHOT:
        return rw_quorum_fetch_snapshot(&c->quorum, a->request, a->arena, a->response);
    case RW_API_DESCRIBE_QUORUM:
        return rw_quorum_describe(&c->quorum, a->request, rw_shard_wall_ms(c->shard), a->arena,
                                  a->response);
    case RW_API_BROKER_REGISTRATION:
        return rw_members_register(c, a);
    case RW_API_BROKER_HEARTBEAT:
        return rw_members_heartbeat(c, a);
    default:
        return change(c, a);
    }
}

static void ask_arrives(struct rw_shard *zero, struct rw_msg *m)
{
    struct rw_controller_ask *a = RW_CONTAINER(m, struct rw_controller_ask, msg);
    struct rw_controller *c = zero->broker->controller;
    const struct rw_api *api = rw_api_find(a->api_key);
    if (!api || !c || !c->shard || c->is_stopping) {
        rw_controller_answer(a, api ? RW_E_CLOSED : RW_E_UNSUPPORTED);
        return;
    }
    if (!a->response)
        a->response = rw_arena_alloc(a->arena, api->response_size);
    if (!a->response) {
        rw_controller_answer(a, RW_E_NOMEM);
        return;
    }
    api->response_init(a->response);
    a->until = 0;
    if (a->api_key == RW_API_FETCH) {
        rw_polls_take(c, a);
        return;
    }
    int rc = serve(c, a);
    if (rc)
        rw_controller_answer(a, rc);
    else
        rw_controller_answer_committed(c, a);
}

void rw_controller_ask(struct rw_shard *s, struct rw_controller_ask *a)
{
    a->origin = s;
    a->msg.run = ask_arrives;
    rw_shard_send(s->broker->shards[0], &a->msg);
}

/* ---- start and stop ---- */

void rw_controller_start(struct rw_shard *zero)
{
    struct rw_controller *c = zero->broker->controller;
    c->shard = zero;
    zero->view->controller_image = &c->image;
    c->poll_timer.fire = rw_polls_timer;
    rw_flusher_init(&c->flusher, zero, c->quorum.store.log, log_flushed);
    if (c->quorum.committed < rw_controller_log_end(c)) /* the epoch's first records */
        rw_flusher_request(&c->flusher);
    rw_members_start(c);
}

int rw_controller_failure(const struct rw_shard *zero)
{
    return zero->broker->controller ? zero->broker->controller->failure : RW_OK;
}

void rw_controller_end_waits(struct rw_shard *zero)
{
    struct rw_controller *c = zero->broker->controller;
    c->ends_waits = true;
    if (c->shard)
        rw_polls_review(c);
}

void rw_controller_settle(struct rw_controller *c)
{
    void (*stopped)(struct rw_shard *) = c->stopped;
    if (!stopped || !rw_flusher_idle(&c->flusher) || c->upkeep.is_running)
        return;
    c->stopped = NULL;
    for (struct rw_link *it; (it = rw_list_pop(&c->waiting));)
        rw_controller_answer(RW_CONTAINER(it, struct rw_controller_ask, link), RW_E_CLOSED);
    stopped(c->shard);
}

void rw_controller_stop(struct rw_shard *zero, void (*stopped)(struct rw_shard *zero))
{
    struct rw_controller *c = zero->broker->controller;
    if (!c->shard) {
        stopped(zero);
        return;
    }
    rw_members_stop(c);
    c->is_stopping = true;
    c->stopped = stopped;
    rw_controller_end_waits(zero);
    rw_controller_settle(c);
}
