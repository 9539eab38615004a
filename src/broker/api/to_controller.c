/*
 * Requests for the controller. The broker sends them on as they are, and hands the answer back when
 * its own image has what was changed: a client that asks it next reads its own writes.
 *
 * This file has those of which the broker need not understand anything.
 */
#include "broker/api/api.h"
#include "broker/api/voters.h"
#include "broker/authorization/rights.h"
#include "broker/controller_link/limits.h"

struct forwarding {
    struct rw_link_request ask;
    struct rw_request *req;
    void (*then)(struct rw_request *req, int code);
};

static void forwarded(struct rw_node_request *a)
{
    struct forwarding *f = RW_CONTAINER(a, struct forwarding, ask.base);
    if (a->code == RW_OK)
        memcpy(f->req->out, a->response, f->req->api->response_size);
    f->then(f->req, a->code);
}

void rw_api_forward_as(struct rw_request *req, int16_t version, int32_t timeout_ms,
                       void (*then)(struct rw_request *req, int code))
{
    struct forwarding *f = rw_arena_alloc(&req->arena, sizeof(*f));
    if (!f) {
        then(req, RW_E_NOMEM);
        return;
    }
    *f = (struct forwarding){
        .ask = {.base = {req->api->key, version, req->in, &req->arena,
                         rw_link_patience_us(timeout_ms), .done = forwarded},
                .client = req->principal->is_broker || rw_is_from_node(req) ? NULL : req->principal,
                .catches_up = req->api->key != RW_API_DESCRIBE_QUORUM},
        .req = req,
        .then = then};
    rw_request_parks(req);
    rw_link_ask(req->shard, &f->ask);
}

/* Version 0 has no error for the whole, and would pass for "nothing to do". */
static void elected(struct rw_request *req, int code)
{
    req->close_after = code && req->header.api_version == 0;
    rw_api_end_whole(req, code);
}

void rw_handle_elect_leaders(struct rw_request *req)
{
    const struct rw_elect_leaders_request *in = req->in;
    rw_api_forward(req, in->timeout_ms, elected);
}

void rw_handle_alter_partition_reassignments(struct rw_request *req)
{
    const struct rw_alter_partition_reassignments_request *in = req->in;
    const struct rw_str why = rw_link_reassignment_problem(req->shard, in, &req->arena);
    if (why.p) {
        rw_answer_with_error(req, RW_KERR_POLICY_VIOLATION, why);
        rw_request_done(req);
        return;
    }
    /* Kafka 4.0 knows only version 0, which can say all but this. */
    rw_api_forward_as(req, in->allow_replication_factor_change ? 0 : 1, in->timeout_ms,
                      rw_api_end_whole);
}

void rw_handle_list_partition_reassignments(struct rw_request *req)
{
    const struct rw_list_partition_reassignments_request *in = req->in;
    rw_api_forward(req, in->timeout_ms, rw_api_end_whole);
}

void rw_handle_unregister_broker(struct rw_request *req)
{
    rw_api_forward(req, RW_API_NO_TIMEOUT_MS, rw_api_end_whole);
}

void rw_handle_update_features(struct rw_request *req)
{
    const struct rw_update_features_request *in = req->in;
    rw_api_forward(req, in->timeout_ms, rw_api_end_whole);
}

/* A node alone has no controller listener: it names the one that the request came by. */
static bool name_own_listener(struct rw_request *req, struct rw_describe_quorum_response *out)
{
    const struct rw_broker_config *config = rw_api_config(req);
    struct rw_describe_quorum_response_listener *l = rw_api_array(req, 1, sizeof(*l));
    int32_t port;
    out->nodes = rw_api_array(req, 1, sizeof(*out->nodes));
    if (!l || !out->nodes || !rw_api_advertised(req, config->node_id, &l->host, &port))
        return false;
    l->name = rw_arena_str(&req->arena, config->listeners[rw_conn_listener(req->conn)].name);
    l->port = (uint16_t)port;
    out->n_nodes = 1;
    out->nodes[0] = (struct rw_describe_quorum_response_node){
        .node_id = config->node_id, .n_listeners = 1, .listeners = l};
    return l->name.n >= 0;
}

static void quorum_described(struct rw_request *req, int code)
{
    struct rw_describe_quorum_response *out = req->out;
    if (code == RW_OK && !rw_api_config(req)->is_clustered && !name_own_listener(req, out))
        code = RW_E_NOMEM;
    rw_api_end_whole(req, code);
}

void rw_handle_describe_quorum(struct rw_request *req)
{
    const struct rw_describe_quorum_request *in = req->in;
    if (in->own_view)
        rw_api_tell_own_view(req);
    else
        rw_api_forward(req, RW_API_NO_TIMEOUT_MS, quorum_described);
}
