/* See dispatch.h. */
#include "broker/balancing/dispatch.h"

#include "wire/error.h"

enum { ANSWER_US = 15000000 };

static struct rw_dispatch *dispatch_of(struct rw_node_request *a)
{
    return RW_CONTAINER(a, struct rw_dispatch, ask.base);
}

static void send_request(struct rw_dispatch *d, int16_t api_key, int16_t version, const void *body,
                         void (*done)(struct rw_node_request *a))
{
    d->ask = (struct rw_link_request){
        .base = {api_key, version, body, d->orders.arena, ANSWER_US, .done = done},
        .catches_up = true};
    rw_link_ask(d->zero, &d->ask);
}

/* The first that is not what comes of deciding by an image of a moment ago. */
static void note_error(int16_t *first, int16_t error)
{
    if (!*first && error != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION &&
        error != RW_KERR_NO_REASSIGNMENT_IN_PROGRESS && error != RW_KERR_ELECTION_NOT_NEEDED)
        *first = error;
}

/* False: the request has no answer, and done() was called. */
static bool judge_answer(struct rw_dispatch *d, const char *request, int16_t error)
{
    const int code = d->ask.base.code;
    d->has_failed |= code || error;
    if (code || error)
        rw_diag(d->zero->env->diag, RW_WARN, "balancer",
                "the controller has not done all it was asked", rw_kv_str("for", d->purpose),
                rw_kv_str("request", request),
                rw_kv_str("error", code ? rw_code_text(code) : rw_kerr_name(error)));
    if (code)
        d->done(d);
    return !code;
}

/* ---- from the last request to the first ---- */

static void leaders_elected(struct rw_node_request *a)
{
    const struct rw_elect_leaders_response *m = a->code ? NULL : a->response;
    int16_t error = 0;
    if (m)
        note_error(&error, m->error_code);
    for (int32_t t = 0; m && t < m->n_replica_election_results; t++)
        for (int32_t i = 0; i < m->replica_election_results[t].n_partition_result; i++)
            note_error(&error, m->replica_election_results[t].partition_result[i].error_code);
    struct rw_dispatch *d = dispatch_of(a);
    if (judge_answer(d, "ElectLeaders", error))
        d->done(d);
}

static void elect_leaders(struct rw_dispatch *d)
{
    if (d->orders.n_elections > 0)
        send_request(d, RW_API_ELECT_LEADERS, 2, &d->orders.elections, leaders_elected);
    else
        d->done(d);
}

static void partitions_reassigned(struct rw_node_request *a)
{
    const struct rw_alter_partition_reassignments_response *m = a->code ? NULL : a->response;
    int16_t error = 0;
    if (m)
        note_error(&error, m->error_code);
    for (int32_t t = 0; m && t < m->n_responses; t++)
        for (int32_t i = 0; i < m->responses[t].n_partitions; i++)
            note_error(&error, m->responses[t].partitions[i].error_code);
    if (judge_answer(dispatch_of(a), "AlterPartitionReassignments", error))
        elect_leaders(dispatch_of(a));
}

/* Somebody may just have changed the number of replicas. Our controller is told to refuse the order
 * then (KIP-860); Kafka 4.0 does not know that version. */
static void reassign_partitions(struct rw_dispatch *d)
{
    const bool is_ours = rw_link_knows_maintenance(d->zero);
    d->orders.moves.allow_replication_factor_change = !is_ours;
    if (d->orders.n_moves > 0)
        send_request(d, RW_API_ALTER_PARTITION_REASSIGNMENTS, is_ours, &d->orders.moves,
                     partitions_reassigned);
    else
        elect_leaders(d);
}

static void settings_changed(struct rw_node_request *a)
{
    const struct rw_incremental_alter_configs_response *m = a->code ? NULL : a->response;
    int16_t error = 0;
    for (int32_t i = 0; m && i < m->n_responses; i++)
        note_error(&error, m->responses[i].error_code);
    if (judge_answer(dispatch_of(a), "IncrementalAlterConfigs", error))
        reassign_partitions(dispatch_of(a));
}

void rw_dispatch_orders(struct rw_dispatch *d)
{
    const struct rw_orders *o = &d->orders;
    d->has_failed = o->has_failed;
    if (o->has_failed) {
        d->done(d);
        return;
    }
    if (o->n_moves + o->n_elections > 0)
        rw_diag(d->zero->env->diag, RW_INFO, "balancer", "the controller is asked for changes",
                rw_kv_str("for", d->purpose), rw_kv_int("reassignments", o->n_moves),
                rw_kv_int("elections", o->n_elections));
    if (o->settings.n_resources > 0)
        send_request(d, RW_API_INCREMENTAL_ALTER_CONFIGS, 1, &o->settings, settings_changed);
    else
        reassign_partitions(d);
}
