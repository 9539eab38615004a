/* See inner.h. The requests are in no queue of their connection, so the pipeline never sees them.
 */
#include "broker/connection/inner.h"

#include "base/assert.h"
#include "broker/metrics/metrics.h"

void rw_inner_open(struct rw_conn *c, struct rw_shard *s, const struct rw_net_peer *peer)
{
    const struct rw_broker_config *config = rw_config_broker(s->config);
    *c = (struct rw_conn){.shard = s,
                          .kind = RW_LISTENER_CLIENTS,
                          .party = RW_PARTY_CLIENTS,
                          .memory = s->memory,
                          .peer = *peer,
                          .principal = {.is_broker = true}};
    while ((size_t)c->listener + 1 < config->n_listeners &&
           config->listeners[c->listener].kind == RW_LISTENER_CONTROLLER)
        c->listener++;
    rw_list_init(&c->dirty);
    rw_list_init(&c->calls);
}

void rw_inner_close(struct rw_conn *c)
{
    RW_ASSERT(c->in_flight == 0);
    rw_list_remove(&c->dirty);
    for (struct rw_conn_watch *w; (w = c->watches);) {
        c->watches = w->next;
        w->closed(c->shard, w);
    }
}

struct rw_request *rw_inner_new(struct rw_conn *c, int16_t api_key, int16_t version,
                                struct rw_str client_id)
{
    struct rw_call *call = rw_call_new(c->shard->conns);
    if (!call)
        return NULL;
    struct rw_request *req = &call->req;
    req->shard = c->shard;
    req->conn = c;
    req->principal = &c->principal;
    req->api = rw_api_find(api_key);
    req->header = (struct rw_request_header){api_key, version, .client_id = client_id};
    req->arrived_us = rw_shard_now_us(c->shard);
    call->handler = rw_pipeline_handler(c->shard, RW_LISTENER_BROKERS, api_key);
    RW_ASSERT(call->handler && version >= req->api->min && version <= req->api->max);
    rw_list_init(&req->link);
    c->in_flight++;
    rw_metric_add(c->shard->metrics, RW_METRIC_REQUESTS_IN_FLIGHT, 1);
    req->out = rw_arena_alloc(&req->arena, req->api->response_size);
    if (!req->out) {
        rw_call_free(c, call);
        return NULL;
    }
    req->api->response_init(req->out);
    return req;
}

int rw_inner_copy_in(struct rw_request *req, const void *in)
{
    struct rw_writer w;
    struct rw_reader r;
    rw_writer_init(&w);
    req->api->request_write(&w, req->header.api_version, in);
    void *frame = rw_arena_alloc(&req->arena, w.buf.n + 1);
    req->in = rw_arena_alloc(&req->arena, req->api->request_size);
    int code = frame && req->in ? rw_writer_code(&w) : RW_E_NOMEM;
    if (code == RW_OK) {
        rw_reader_init(&r, w.buf.n ? memcpy(frame, w.buf.p, w.buf.n) : frame, w.buf.n, &req->arena);
        code = req->api->request_read(&r, req->header.api_version, req->in);
    }
    rw_writer_deinit(&w);
    return code;
}

void rw_inner_run(struct rw_request *req, void (*answered)(void *arg), void *arg)
{
    struct rw_call *call = rw_call_of(req);
    call->answered = answered;
    call->answered_arg = arg;
    call->handler->handle(req);
}

void rw_inner_cancel(struct rw_request *req)
{
    struct rw_call *call = rw_call_of(req);
    if (call->done || call->canceled || !req->cancel)
        return;
    call->canceled = true;
    req->cancel(req);
}

void rw_inner_free(struct rw_request *req)
{
    rw_call_free(req->conn, rw_call_of(req));
}
