/*
 * MayStop and SetMaintenance.
 *
 * MayStop goes by the rules of `rollway cluster may-stop`. The quorum and the in-sync sets name a
 * dead node for some seconds more, so the quorum is asked twice, and only a node that has fetched
 * from it in between is counted.
 */
#include "admin.pb-c.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/to_brokers.h"
#include "meta/maintenance.h"
#include "meta/orders.h"

/* An idle node fetches twice a second. The leader also notes a fetch when it answers one that it
 * has held, whose sender may be gone. */
enum { BETWEEN_US = 1800000, HELD_MS = 600, QUORUM_US = 5000000, QUORUM_VERSION = 1 };

typedef struct rw_describe_quorum_response_partition quorum;
typedef struct rw_describe_quorum_response_replica_state member;

struct inquiry {
    struct rw_rpc_request *first, *second;
    struct rw_rpc_round troubles;
    int64_t second_at_us;
    int32_t *writers; /* the other brokers that are heard from and can write */
    int32_t n_writers;
    Pb__MayStopResponse out;
};

/* ---- the quorum ---- */

static struct rw_rpc_request *ask_quorum(struct rw_rpc_call *call)
{
    struct rw_describe_quorum_request_partition log = {0};
    struct rw_describe_quorum_request_topic topic = {RW_STR_LIT("__cluster_metadata"), 1, &log};
    return rw_rpc_ask(call, rw_rpc_here(call), RW_API_DESCRIBE_QUORUM, QUORUM_VERSION,
                      &(struct rw_describe_quorum_request){.n_topics = 1, .topics = &topic},
                      QUORUM_US);
}

/* NULL: it has not told its state. */
static const quorum *quorum_in(const struct rw_rpc_request *ask)
{
    const struct rw_describe_quorum_response *m = ask->response;
    const quorum *q = m && !m->error_code && m->n_topics == 1 && m->topics->n_partitions == 1
                          ? m->topics->partitions
                          : NULL;
    return q && !q->error_code && q->high_watermark > 0 ? q : NULL;
}

/* NULL: it is neither voter nor observer. */
static const member *member_of(const quorum *q, int32_t id)
{
    for (int32_t i = 0; i < q->n_current_voters; i++)
        if (q->current_voters[i].replica_id == id)
            return &q->current_voters[i];
    for (int32_t i = 0; i < q->n_observers; i++)
        if (q->observers[i].replica_id == id)
            return &q->observers[i];
    return NULL;
}

/* The leader's own time of last fetch is its clock. m may be NULL. */
static bool has_fetched_again(const quorum *first, const member *m)
{
    const member *leader = member_of(first, first->leader_id);
    return m && leader && m->last_fetch_timestamp >= leader->last_fetch_timestamp + HELD_MS &&
           m->log_end_offset >= first->high_watermark;
}

#define REFUSE(call, is_unavoidable, ...)                                                          \
    do {                                                                                           \
        Pb__MayStopResponse *out_ = &((struct inquiry *)(call)->state)->out;                       \
        out_->unavoidable = (out_->may_stop || out_->unavoidable) && (is_unavoidable);             \
        out_->may_stop = false;                                                                    \
        RW_RPC_FINDING(call, out_, reasons, __VA_ARGS__);                                          \
    } while (0)

static void judge_quorum(struct rw_rpc_call *call, const quorum *first, const quorum *second)
{
    const int32_t node = ((const Pb__MayStopRequest *)call->in)->node;
    const int32_t needed = second->n_current_voters / 2 + 1;
    int32_t others = 0, left = 0;
    for (int32_t i = 0; i < second->n_current_voters; i++) {
        const member *m = &second->current_voters[i];
        others += m->replica_id != node;
        left += m->replica_id != node && has_fetched_again(first, m);
    }
    if (left < needed)
        REFUSE(call, left == others, "the quorum would stop: voters left %d, needed %d", left,
               needed);
}

/* ---- partitions ---- */

static bool can_write(const struct rw_describe_cluster_response *m)
{
    for (int32_t i = 0; m && i < m->n_troubles; i++)
        if (rw_str_is(m->troubles[i].cause, "disk_full") ||
            rw_str_is(m->troubles[i].cause, "sync_overdue") ||
            rw_str_is(m->troubles[i].cause, "shard_hangs"))
            return false;
    return m;
}

static void find_writers(struct rw_rpc_call *call, const quorum *first, const quorum *second)
{
    struct inquiry *q = call->state;
    q->writers = rw_rpc_array(call, q->troubles.n, sizeof(*q->writers));
    for (size_t i = 0; q->writers && i < q->troubles.n; i++) {
        const int32_t id = q->troubles.asks[i]->node;
        if (id != ((const Pb__MayStopRequest *)call->in)->node &&
            can_write(q->troubles.asks[i]->response) &&
            has_fetched_again(first, member_of(second, id)))
            q->writers[q->n_writers++] = id;
    }
}

static void judge_topic(struct rw_rpc_call *call, const struct rw_meta_topic *t)
{
    const struct inquiry *q = call->state;
    const int32_t node = ((const Pb__MayStopRequest *)call->in)->node;
    struct rw_topic_config config;
    if (rw_topic_config_resolve(call->shard->config, t->configs, t->n_configs, &config)) {
        rw_rpc_no_memory(call);
        return;
    }
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_meta_partition *p = &t->partitions[i];
        const int32_t replicas = p->n_replicas - p->n_adding;
        const int32_t needed =
            config.min_insync_replicas < replicas ? config.min_insync_replicas : replicas;
        int32_t left = 0;
        for (int32_t k = 0; k < p->n_isr; k++)
            left += rw_meta_has_id(q->writers, q->n_writers, p->isr[k]);
        if (left >= needed || !rw_meta_has_id(p->replicas, p->n_replicas, node))
            continue;
        if (rw_rpc_may(call, RW_API_METADATA, RW_ON_TOPIC, t->name))
            REFUSE(call, left == p->n_replicas - 1,
                   "%s-%d would take no writes: replicas left %d, needed %d", t->name, i, left,
                   needed);
        else
            REFUSE(call, left == p->n_replicas - 1,
                   "a topic that this user may not see would take no writes");
    }
}

/* ---- MayStop ---- */

static void judge(struct rw_rpc_call *call)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    const int32_t node = ((const Pb__MayStopRequest *)call->in)->node;
    struct inquiry *q = call->state;
    const quorum *first = quorum_in(q->first), *second = quorum_in(q->second);
    const struct rw_meta_topic *t;
    pb__may_stop_response__init(&q->out);
    q->out.may_stop = true;
    if (!first || !second || first->leader_epoch != second->leader_epoch) {
        REFUSE(call, false, "the quorum does not tell its state, or is electing a leader");
    } else if (!member_of(second, node) && !rw_meta_broker(meta, node)) {
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "the cluster has no node %d", node);
    } else if (call->shard->view->offset < first->high_watermark) {
        REFUSE(call, false, "broker %d has old metadata: ask another", rw_rpc_here(call));
    } else {
        judge_quorum(call, first, second);
        find_writers(call, first, second);
        for (size_t at = 0; !call->has_ended && (t = rw_map_next(&meta->by_name, &at));)
            judge_topic(call, t);
    }
    rw_rpc_reply(call, &q->out);
}

static void ask_again(struct rw_rpc_call *call)
{
    const struct rw_describe_cluster_request troubles = {.endpoint_type = 1,
                                                         .include_troubles = true};
    struct inquiry *q = call->state;
    if (!rw_rpc_is_time(call, q->second_at_us))
        return;
    q->second = ask_quorum(call);
    rw_rpc_ask_all(call, &q->troubles, RW_API_DESCRIBE_CLUSTER, 0, &troubles);
    rw_rpc_then(call, judge);
}

static void wait_for_fetches(struct rw_rpc_call *call)
{
    struct inquiry *q = call->state;
    const bool has_others = rw_config_broker(call->shard->config)->is_clustered;
    q->second_at_us = rw_rpc_now_us(call) + (has_others && quorum_in(q->first) ? BETWEEN_US : 0);
    rw_rpc_repeat(call, ask_again);
}

void rw_rpc_may_stop(struct rw_rpc_call *call)
{
    struct inquiry *q = call->state = rw_rpc_array(call, 1, sizeof(*q));
    if (!q)
        return;
    q->first = ask_quorum(call);
    rw_rpc_then(call, wait_for_fetches);
}

/* ---- SetMaintenance ---- */

static void maintenance_was_set(struct rw_rpc_call *call)
{
    const struct rw_incremental_alter_configs_response *m = rw_rpc_answer_of(call, call->state);
    if (m && rw_rpc_is_accepted(call, m->responses->error_code, m->responses->error_message))
        rw_rpc_reply(call, NULL);
}

void rw_rpc_set_maintenance(struct rw_rpc_call *call)
{
    const Pb__SetMaintenanceRequest *in = call->in;
    struct rw_orders o;
    if (!rw_rpc_has_broker(call, in->node))
        return;
    rw_orders_init(&o, &call->arena);
    rw_orders_mark(&o, in->node, RW_MAINTENANCE_KEY, in->enabled);
    if (o.has_failed)
        rw_rpc_no_memory(call);
    else
        call->state = rw_rpc_ask_controller(call, RW_API_INCREMENTAL_ALTER_CONFIGS, 1, &o.settings,
                                            maintenance_was_set);
}
