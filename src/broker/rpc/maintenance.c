/*
 * MayStop and SetMaintenance. MayStop gathers the facts for health/may_stop.h: it asks the quorum
 * twice, with time for every living node to fetch in between.
 */
#include "admin.pb-c.h"
#include "admin/nodes.h"
#include "admin/settings.h"
#include "broker/rpc/cluster_health.h"
#include "broker/rpc/methods.h"
#include "health/may_stop.h"
#include "meta/maintenance.h"

/* An idle node fetches twice a second. */
enum { BETWEEN_US = 1800000, QUORUM_US = 5000000 };

struct inquiry {
    struct rw_rpc_request *quorum;
    struct rw_rpc_round troubles;
    int32_t epoch; /* of the first answer */
    int64_t since_us, second_at_us;
    struct rw_stop_facts facts;
};

/* ---- facts ---- */

static struct rw_rpc_request *ask_quorum(struct rw_rpc_call *call)
{
    return rw_rpc_ask_admin(call, rw_rpc_here(call), rw_build_describe_quorum(&call->arena, false),
                            QUORUM_US);
}

/* False: it has not told its state. */
static bool read_quorum(struct rw_rpc_call *call, struct inquiry *q)
{
    const int rc = rw_described_quorum_read(q->quorum->response, &call->arena, &q->facts.quorum);
    if (rc == RW_E_NOMEM)
        rw_rpc_no_memory(call);
    return !rc && q->facts.quorum.committed > 0;
}

static void gather_brokers(struct rw_rpc_call *call, const struct rw_rpc_round *troubles,
                           struct rw_health_facts *f)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    f->brokers = rw_rpc_array(call, meta->n_brokers, sizeof(*f->brokers));
    for (size_t i = 0; f->brokers && i < meta->n_brokers; i++) {
        struct rw_health_broker *b = &f->brokers[f->n_brokers++];
        *b = (struct rw_health_broker){meta->brokers[i].id, .is_fenced = meta->brokers[i].fenced};
        for (size_t k = 0; k < troubles->n; k++)
            if (troubles->asks[k]->node == b->id)
                b->told = troubles->asks[k]->response;
    }
}

static void gather_minimums(struct rw_rpc_call *call, struct rw_health_facts *f)
{
    struct rw_meta_topic **all = rw_rpc_gather_topics(call, f);
    for (int32_t i = 0; all && i < f->n_topics; i++) {
        struct rw_topic_config config;
        if (rw_topic_config_of(call->shard->config, all[i], &config))
            rw_rpc_no_memory(call);
        else
            f->topics[i].in_sync_min = config.min_insync_replicas;
    }
}

/* ---- MayStop ---- */

static void tell_verdict(struct rw_rpc_call *call, const struct rw_stop_verdict *v,
                         Pb__MayStopResponse *out)
{
    out->may_stop = rw_stop_is_allowed(v, false);
    out->unavoidable = !out->may_stop && rw_stop_is_allowed(v, true);
    if (v->voters_left < v->voters_needed)
        RW_RPC_FINDING(call, out, reasons, "the quorum would stop: voters left %d, needed %d",
                       v->voters_left, v->voters_needed);
    for (int32_t i = 0; i < v->n_partitions; i++) {
        const struct rw_stopped_partition *p = &v->partitions[i];
        if (p->topic)
            RW_RPC_FINDING(call, out, reasons,
                           "%s-%d would take no writes: replicas left %d, needed %d", p->topic,
                           p->index, p->left, p->needed);
        else
            RW_RPC_FINDING(call, out, reasons,
                           "a topic that this user may not see would take no writes");
    }
}

static void judge(struct rw_rpc_call *call)
{
    struct inquiry *q = call->state;
    struct rw_stop_facts *f = &q->facts;
    struct rw_stop_verdict v = {0};
    Pb__MayStopResponse out = PB__MAY_STOP_RESPONSE__INIT;
    gather_brokers(call, &q->troubles, &f->cluster);
    gather_minimums(call, &f->cluster);
    if (!f->committed || !read_quorum(call, q) || f->quorum.epoch != q->epoch)
        RW_RPC_FINDING(call, &out, reasons,
                       "the quorum does not tell its state, or is electing a leader");
    else if (rw_stop_judge(f, &call->arena, &v))
        rw_rpc_no_memory(call);
    else if (!v.is_member)
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "the cluster has no node %d", f->node);
    else if (call->shard->view->offset < f->committed)
        RW_RPC_FINDING(call, &out, reasons, "broker %d has old metadata: ask another",
                       rw_rpc_here(call));
    else
        tell_verdict(call, &v, &out);
    rw_rpc_reply(call, &out);
}

static void ask_again(struct rw_rpc_call *call)
{
    struct inquiry *q = call->state;
    if (!rw_rpc_is_time(call, q->second_at_us))
        return;
    q->facts.waited_us = rw_rpc_now_us(call) - q->since_us;
    q->quorum = ask_quorum(call);
    rw_rpc_ask_all(call, &q->troubles, rw_build_describe_cluster(&call->arena, RW_WITH_FAULTS));
    rw_rpc_then(call, judge);
}

static void wait_for_fetches(struct rw_rpc_call *call)
{
    struct inquiry *q = call->state;
    const bool has_others = rw_config_broker(call->shard->config)->is_clustered;
    q->facts.committed = read_quorum(call, q) ? q->facts.quorum.committed : 0;
    q->epoch = q->facts.quorum.epoch;
    q->since_us = rw_rpc_now_us(call);
    q->second_at_us = q->since_us + (has_others && q->facts.committed ? BETWEEN_US : 0);
    rw_rpc_repeat(call, ask_again);
}

void rw_rpc_may_stop(struct rw_rpc_call *call)
{
    struct inquiry *q = call->state = rw_rpc_array(call, 1, sizeof(*q));
    if (!q)
        return;
    q->facts.node = ((const Pb__MayStopRequest *)call->in)->node;
    q->quorum = ask_quorum(call);
    rw_rpc_then(call, wait_for_fetches);
}

/* ---- SetMaintenance ---- */

void rw_rpc_set_maintenance(struct rw_rpc_call *call)
{
    const Pb__SetMaintenanceRequest *in = call->in;
    const struct rw_setting_change mark =
        rw_setting_marks_broker(&call->arena, in->node, RW_MAINTENANCE_KEY, in->enabled);
    if (rw_rpc_has_broker(call, in->node))
        call->state = rw_rpc_ask_controller(
            call, rw_build_alter_settings(&call->arena, &mark, 1, false), rw_rpc_reply_if_accepted);
}
