/* ListClients: asks every broker, and sums the responses as `rollway client list` does. */
#include "admin.pb-c.h"
#include "admin/clients.h"
#include "auth/quotas.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/to_brokers.h"

struct listing {
    struct rw_client_query query;
    struct rw_rpc_round brokers;
};

static const void *response_of(const struct rw_rpc_round *round, int32_t node)
{
    for (size_t i = 0; i < round->n; i++)
        if (round->asks[i]->node == node)
            return round->asks[i]->response;
    return NULL;
}

static void describe_row(struct rw_rpc_call *call, Pb__ClientUsage *out, const rw_client_row *row)
{
    out->user = rw_rpc_text(call, row->user);
    out->client_id = rw_rpc_text(call, row->client_id);
    out->software = rw_rpc_text(call, row->software);
    out->topic = rw_rpc_text(call, row->topic);
    out->connections = row->connections;
    out->bytes_in = row->bytes_in;
    out->bytes_out = row->bytes_out;
    out->bytes_in_per_second = rw_client_rate(row->rate_in);
    out->bytes_out_per_second = rw_client_rate(row->rate_out);
    out->throttles = row->throttles;
    out->idle_ms = row->idle_ms;
    out->throttled_by = (const char **)rw_rpc_array(call, RW_QUOTA_KEYS, sizeof(char *));
    for (int key = 0; out->throttled_by && key < RW_QUOTA_KEYS; key++)
        if (row->throttled_by & 1 << key)
            out->throttled_by[out->n_throttled_by++] = rw_quota_key_names[key];
}

static void answer_clients(struct rw_rpc_call *call)
{
    const struct listing *l = call->state;
    const struct rw_meta *meta = rw_rpc_meta(call);
    struct rw_client_summary summary = {.arena = &call->arena, .query = l->query};
    Pb__ListClientsResponse out = PB__LIST_CLIENTS_RESPONSE__INIT;
    out.missing = rw_rpc_list(call, &pb__missing_broker__descriptor, meta->n_brokers);
    for (size_t i = 0; out.missing && i < meta->n_brokers; i++) {
        const struct rw_meta_broker *b = &meta->brokers[i];
        const char *why =
            rw_client_summary_add_response(&summary, b->fenced, response_of(&l->brokers, b->id));
        if (why) {
            out.missing[out.n_missing]->node = b->id;
            out.missing[out.n_missing++]->reason = why;
        }
    }
    int32_t n = 0;
    const rw_client_row *rows = rw_client_summary_finish(&summary, &n);
    if (!rows) {
        rw_rpc_no_memory(call);
        return;
    }
    out.clients = rw_rpc_list(call, &pb__client_usage__descriptor, (size_t)n);
    for (; out.clients && out.n_clients < (size_t)n; out.n_clients++)
        describe_row(call, out.clients[out.n_clients], &rows[out.n_clients]);
    rw_rpc_reply(call, &out);
}

void rw_rpc_list_clients(struct rw_rpc_call *call)
{
    const Pb__ListClientsRequest *in = call->in;
    struct listing *l = call->state = rw_rpc_array(call, 1, sizeof(*l));
    struct rw_err err;
    if (!l)
        return;
    l->query = (struct rw_client_query){
        .only = {rw_str(in->user), rw_str(in->client_id), rw_str(in->software), rw_str(in->topic)},
        .only_throttled = in->throttled,
        .with_idle = in->all};
    if (rw_client_query_complete(&l->query, rw_str(in->by), &err)) {
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%s", err.text);
        return;
    }
    rw_rpc_ask_all(call, &l->brokers, rw_build_describe_clients(&call->arena, &l->query));
    rw_rpc_then(call, answer_clients);
}
