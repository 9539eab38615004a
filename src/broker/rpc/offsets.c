/* See offsets.h. Our brokers answer in the order of the request. */
#include "broker/rpc/offsets.h"

#include "broker/route/leader.h"

enum { LIST_OFFSETS_VERSION = 7 };

int rw_rpc_compare_places(const void *a, const void *b)
{
    const struct rw_rpc_place *x = a, *y = b;
    const int order = strcmp(x->topic, y->topic);
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static void find_leaders(struct rw_rpc_call *call, struct rw_rpc_offsets *o,
                         const struct rw_rpc_place *places)
{
    const struct rw_meta_topic *t = NULL;
    for (size_t i = 0; i < o->n; i++) {
        if (!t || strcmp(t->name, places[i].topic) != 0)
            t = rw_meta_topic(rw_rpc_meta(call), rw_str(places[i].topic));
        o->at[i] = -1;
        o->leaders[i] = rw_leader_of(call->shard, t, places[i].partition).broker;
        if (!rw_meta_broker(rw_rpc_meta(call), o->leaders[i]))
            o->error = RW_KERR_LEADER_NOT_AVAILABLE;
    }
}

static void list_places(struct rw_list_offsets_request *request,
                        struct rw_list_offsets_request_partition *rows,
                        const struct rw_rpc_offsets *o, const struct rw_rpc_place *places,
                        int32_t node, int64_t when)
{
    struct rw_list_offsets_request_topic *t = NULL;
    request->n_topics = 0;
    for (size_t i = 0; i < o->n; i++) {
        if (o->leaders[i] != node)
            continue;
        if (!t || !rw_str_is(t->name, places[i].topic)) {
            t = &request->topics[request->n_topics++];
            *t =
                (struct rw_list_offsets_request_topic){rw_str(places[i].topic), .partitions = rows};
        }
        rw_list_offsets_request_partition_init(rows);
        rows->partition_index = places[i].partition;
        rows++->timestamp = when;
        t->n_partitions++;
    }
}

void rw_rpc_offsets_ask(struct rw_rpc_call *call, struct rw_arena *arena, struct rw_rpc_offsets *o,
                        const struct rw_rpc_place *places, size_t n, int64_t when,
                        bool committed_only, bool only_looks)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    struct rw_list_offsets_request request = {.replica_id = -1,
                                              .isolation_level = (int8_t)committed_only};
    struct rw_list_offsets_request_partition *rows = rw_arena_array(arena, n + 1, sizeof(*rows));
    request.topics = rw_arena_array(arena, n + 1, sizeof(*request.topics));
    *o = (struct rw_rpc_offsets){
        .n = n,
        .at = rw_arena_array(arena, n + 1, sizeof(*o->at)),
        .leaders = rw_arena_array(arena, n + 1, sizeof(*o->leaders)),
        .asks = rw_arena_array(arena, meta->n_brokers + 1, sizeof(struct rw_rpc_ask *))};
    if (!rows || !request.topics || !o->at || !o->leaders || !o->asks) {
        rw_rpc_no_memory(call);
        return;
    }
    find_leaders(call, o, places);
    for (size_t b = 0; b < meta->n_brokers; b++) {
        const int32_t node = meta->brokers[b].id;
        list_places(&request, rows, o, places, node, when);
        if (request.n_topics &&
            (o->asks[o->n_asks] =
                 rw_rpc_ask(call, node, RW_API_LIST_OFFSETS, LIST_OFFSETS_VERSION, &request,
                            only_looks ? rw_rpc_look_us(call, node) : RW_RPC_WRITE_US)))
            o->n_asks++;
    }
}

static void take_offsets(struct rw_rpc_offsets *o, const struct rw_rpc_ask *ask)
{
    const struct rw_list_offsets_response *m = ask->response;
    size_t at = 0;
    if (!m)
        o->error = ask->error;
    for (int32_t i = 0; m && i < m->n_topics; i++)
        for (int32_t k = 0; k < m->topics[i].n_partitions; k++, at++) {
            const struct rw_list_offsets_response_partition *row = &m->topics[i].partitions[k];
            while (at < o->n && o->leaders[at] != ask->node)
                at++;
            if (row->error_code)
                o->error = row->error_code;
            else if (at < o->n)
                o->at[at] = row->offset;
        }
}

bool rw_rpc_offsets_collect(struct rw_rpc_offsets *o)
{
    while (o->n_asks && o->asks[o->n_asks - 1]->is_done) {
        take_offsets(o, o->asks[--o->n_asks]);
        rw_rpc_drop(&o->asks[o->n_asks]);
    }
    return o->n_asks == 0;
}

void rw_rpc_ask_all(struct rw_rpc_call *call, struct rw_rpc_round *round, int16_t api_key,
                    int16_t version, const void *request)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    *round = (struct rw_rpc_round){
        .asks = rw_rpc_array(call, meta->n_brokers, sizeof(struct rw_rpc_ask *))};
    for (size_t b = 0; round->asks && b < meta->n_brokers; b++) {
        const int32_t node = meta->brokers[b].id;
        if (!meta->brokers[b].fenced || node == rw_rpc_here(call))
            round->asks[round->n++] =
                rw_rpc_ask(call, node, api_key, version, request, rw_rpc_look_us(call, node));
    }
}
