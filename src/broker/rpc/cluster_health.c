/* See cluster_health.h. Requests go out with the broker's rights, so the caller's are applied here.
 */
#include "broker/rpc/cluster_health.h"

#include "admin/nodes.h"
#include "admin/quorum.h"
#include "broker/metadata/weak_settings.h"
#include "broker/rpc/methods.h"
#include "health/judge.h"
#include "health/questions.h"
#include "meta/levels.h"
#include "meta/restoring.h"

struct rw_meta_topic **rw_rpc_gather_topics(struct rw_rpc_call *call, struct rw_health_facts *f)
{
    size_t n = 0;
    struct rw_meta_topic **all = rw_meta_topics(rw_rpc_meta(call), &call->arena, &n);
    f->topics = rw_rpc_array(call, n, sizeof(*f->topics));
    if (!all && n > 0)
        rw_rpc_no_memory(call);
    for (size_t i = 0; all && f->topics && i < n; i++) {
        const struct rw_meta_topic *t = all[i];
        f->topics[f->n_topics++] = (struct rw_health_topic){
            .name = rw_rpc_may(call, RW_API_METADATA, RW_ON_TOPIC, t->name) ? t->name : NULL,
            .n_partitions = t->n_partitions,
            .partitions = t->partitions};
    }
    return all;
}

/* ---- questions ---- */

static void ask_in_round(struct rw_rpc_call *call, struct rw_rpc_round *round, int32_t node,
                         struct rw_admin_request request)
{
    if (!round->asks)
        round->asks = (struct rw_rpc_request **)rw_rpc_array(call, rw_rpc_meta(call)->n_brokers,
                                                             sizeof(struct rw_rpc_request *));
    if (round->asks)
        round->asks[round->n++] = rw_rpc_ask_admin(call, node, request, rw_rpc_look_us(call, node));
}

static void ask_broker(struct rw_rpc_call *call, struct rw_rpc_examination *x,
                       const struct rw_health_facts *f, const struct rw_meta_broker *b)
{
    const unsigned with =
        RW_WITH_FAULTS | (b->id == rw_rpc_here(call) ? RW_WITH_CONTROLLERS_FAULTS : 0);
    /* A sick one is often fenced. */
    ask_in_round(call, &x->troubles, b->id, rw_build_describe_cluster(&call->arena, with));
    if (b->fenced)
        return;
    const struct rw_health_questions q = rw_health_questions(f, b->id, &call->arena);
    ask_in_round(call, &x->offsets, b->id, q.offsets);
    ask_in_round(call, &x->groups, b->id, q.groups);
    ask_in_round(call, &x->transactions, b->id, q.transactions);
}

void rw_rpc_examine(struct rw_rpc_call *call, struct rw_rpc_examination *x)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    struct rw_health_facts f = {0};
    rw_rpc_gather_topics(call, &f);
    rw_rpc_ask_all(call, &x->disks, rw_build_describe_disks(&call->arena, true));
    for (size_t i = 0; i < meta->n_brokers; i++)
        ask_broker(call, x, &f, &meta->brokers[i]);
    /* A node alone is its own controller, and alive however slow. */
    x->quorum = rw_rpc_ask_admin(
        call, rw_rpc_here(call), rw_build_describe_quorum(&call->arena, false),
        rw_config_broker(call->shard->config)->is_clustered ? RW_RPC_LOOK_US : RW_RPC_WRITE_US);
}

/* ---- answers ---- */

/* One that was not asked has neither a response nor an error. */
static const struct rw_rpc_request *asked(const struct rw_rpc_round *round, int32_t node)
{
    static const struct rw_rpc_request nothing;
    for (size_t i = 0; i < round->n; i++)
        if (round->asks[i]->node == node)
            return round->asks[i];
    return &nothing;
}

static const char *failure_of(const struct rw_rpc_request *r)
{
    return !r->response && r->error ? rw_kerr_name(r->error) : NULL;
}

static void gather_brokers(struct rw_rpc_call *call, const struct rw_rpc_examination *x,
                           const Pb__GetClusterResponse *out, struct rw_health_facts *f)
{
    const char *silence =
        rw_arena_printf(&call->arena, "it does not answer broker %d", rw_rpc_here(call));
    if (!silence)
        rw_rpc_no_memory(call);
    f->brokers = rw_rpc_array(call, out->n_nodes, sizeof(*f->brokers));
    for (size_t i = 0; f->brokers && i < out->n_nodes; i++) {
        const Pb__Node *node = out->nodes[i];
        const struct rw_describe_cluster_response *told = asked(&x->troubles, node->id)->response;
        f->brokers[f->n_brokers++] = (struct rw_health_broker){
            .id = node->id,
            .rack = rw_str(node->rack),
            .is_fenced = node->fenced,
            .is_in_maintenance = node->maintenance,
            .told = told,
            .is_stranger = told && !told->error_code && *out->cluster_id &&
                           !rw_str_is(told->cluster_id, out->cluster_id),
            .why_unreachable = node->up ? NULL : silence,
            .disks = asked(&x->disks, node->id)->response,
            .offsets = asked(&x->offsets, node->id)->response,
            .why_no_offsets = failure_of(asked(&x->offsets, node->id)),
            .groups = asked(&x->groups, node->id)->response,
            .transactions = asked(&x->transactions, node->id)->response};
    }
}

static void gather_settings(struct rw_rpc_call *call, const struct rw_meta_topic *t,
                            struct rw_health_topic *to)
{
    struct rw_topic_config config;
    to->hides_settings = !rw_rpc_may(call, RW_API_DESCRIBE_CONFIGS, RW_ON_TOPIC, t->name);
    if (to->hides_settings)
        return;
    const int rc = rw_topic_config_of(call->shard->config, t, &config);
    if (rc == RW_OK)
        to->in_sync_min = config.min_insync_replicas;
    to->is_being_restored =
        rw_topic_is_being_restored(t) && !rw_is_mirrored(t->configs, t->n_configs);
    const int weakenings = rw_weak_topic(call->shard->config, t);
    if (rc == RW_E_NOMEM || weakenings < 0)
        rw_rpc_no_memory(call);
    else
        to->weakenings = (unsigned)weakenings;
}

static void show(struct rw_rpc_call *call, const struct rw_health_findings *found,
                 const char ***list, size_t *n)
{
    for (int i = 0; i < found->n; i++)
        rw_rpc_add_finding(call, list, n, "%s", found->of[i].text);
    if (found->more > 0)
        rw_rpc_add_finding(call, list, n, "and %d more", found->more);
}

/* The findings differ from each other, so show() has kept them all, in their order. */
static void show_causes(struct rw_rpc_call *call, const struct rw_health_findings *found,
                        Pb__GetClusterResponse *out)
{
    out->causes = (const char **)rw_rpc_array(call, out->n_problems, sizeof(*out->causes));
    for (size_t i = 0; out->causes && i < out->n_problems; i++)
        out->causes[out->n_causes++] =
            i < (size_t)found->n ? rw_rpc_text(call, rw_str(found->of[i].cause)) : "more";
}

void rw_rpc_judge(struct rw_rpc_call *call, const struct rw_rpc_examination *x,
                  Pb__GetClusterResponse *out)
{
    struct rw_health h;
    struct rw_health_facts f = {
        .quorum = x->quorum->response,
        .why_no_controller = failure_of(x->quorum),
        .of_controllers = asked(&x->troubles, rw_rpc_here(call))->response,
        .level = rw_meta_level(rw_rpc_meta(call)),
        .possible_level =
            rw_config_broker(call->shard->config)->is_clustered ? RW_LEVEL_LATEST : 0};
    struct rw_meta_topic **topics = rw_rpc_gather_topics(call, &f);
    for (int32_t i = 0; topics && i < f.n_topics; i++) {
        const struct rw_meta_topic *t = topics[i];
        gather_settings(call, t, &f.topics[i]);
        for (int32_t k = 0; k < t->n_partitions; k++)
            f.moving += t->partitions[k].n_adding || t->partitions[k].n_removing;
    }
    gather_brokers(call, x, out, &f);
    if (rw_health_judge(&f, &call->arena, &h)) {
        rw_rpc_no_memory(call);
        return;
    }
    const struct rw_describe_quorum_response_partition *quorum = rw_health_quorum(f.quorum);
    if (quorum)
        RW_PB_SET(out, controller_id, quorum->leader_id);
    show(call, &h.problems, &out->problems, &out->n_problems);
    show_causes(call, &h.problems, out);
    show(call, &h.warnings, &out->warnings, &out->n_warnings);
    show(call, &h.notes, &out->notes, &out->n_notes);
}
