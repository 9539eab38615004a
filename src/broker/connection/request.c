/*
 * The lifetime of a request, and what handlers do with it (request.h). A struct rw_call is a
 * request plus the connection's bookkeeping. It lives from rw_pipeline_frame() until its answer is
 * encoded, or until it is done on a dead connection, and is never freed while its handler is
 * running.
 */
#include "broker/connection/request.h"

#include "base/assert.h"
#include "base/mem.h"
#include "broker/connection/conn.h"
#include "broker/metrics/metrics.h"
#include "log/log.h"

#define FREE_CALLS_MAX 256

struct rw_call *rw_call_new(struct rw_conns *conns)
{
    struct rw_call *call = conns->free_calls;
    if (call) {
        conns->free_calls = call->next_free;
        conns->n_free_calls--;
        struct rw_arena arena = call->req.arena;
        arena.limit = conns->limits->arena_bytes_max; /* admission raises it */
        *call = (struct rw_call){.req.arena = arena};
        rw_list_init(&call->patient);
        return call;
    }
    call = rw_zalloc(sizeof(*call));
    if (call) {
        rw_arena_init(&call->req.arena, conns->limits->arena_bytes_max);
        rw_list_init(&call->patient);
    }
    return call;
}

void rw_call_free(struct rw_conn *c, struct rw_call *call)
{
    struct rw_conns *conns = c->shard->conns;
    for (struct rw_request_range *r = call->req.ranges; r; r = r->next)
        if (r->range.file) /* else the output has it */
            rw_log_range_release(&r->range);
    rw_list_remove(&call->req.link);
    c->in_flight--;
    c->in_flight_bytes -= call->frame_bytes;
    rw_metric_add(c->shard->metrics, RW_METRIC_REQUESTS_IN_FLIGHT, -1);
    rw_chunk_unref(call->chunk);
    rw_memory_charge(c->memory, &call->charged, 0);
    if (call->over)
        rw_memory_over_ended(c->memory);
    rw_list_remove(&call->patient);
    conns->hurried -= call->hurried;
    if (conns->n_free_calls == FREE_CALLS_MAX) {
        rw_arena_deinit(&call->req.arena);
        rw_free(call);
        return;
    }
    rw_arena_reset(&call->req.arena);
    call->next_free = conns->free_calls;
    conns->free_calls = call;
    conns->n_free_calls++;
}

void rw_calls_free(struct rw_conns *conns)
{
    while (conns->free_calls) {
        struct rw_call *call = conns->free_calls;
        conns->free_calls = call->next_free;
        rw_arena_deinit(&call->req.arena);
        rw_free(call);
    }
    conns->n_free_calls = 0;
}

void rw_request_done(struct rw_request *req)
{
    struct rw_call *call = rw_call_of(req);
    struct rw_conn *c = req->conn;
    RW_ASSERT(!call->done);
    if (req->review)
        req->review(req);
    call->done = true;
    rw_list_remove(&call->patient);
    rw_memory_charge(c->memory, &call->charged, req->arena.used);
    if (call->answered) {
        call->answered(call->answered_arg);
        return;
    }
    if (c->sock) {
        /* Inside the handler, rw_pipeline_frame() encodes right after it. */
        if (!c->dispatching)
            rw_conn_dirty(c);
        return;
    }
    if (call->parked) {
        rw_call_free(c, call);
        rw_conn_release(c);
    }
}

void rw_request_answer_in_turn(struct rw_request *req, rw_handler *answer)
{
    const struct rw_conn *c = req->conn;
    if (!c->sock || c->calls.next == &req->link)
        answer(req);
    else
        req->cancel = rw_call_of(req)->answer_in_turn = answer;
}

void rw_request_parks(struct rw_request *req)
{
    struct rw_call *call = rw_call_of(req);
    rw_memory_charge(req->conn->memory, &call->charged, req->arena.used);
}

void rw_request_drop_frame(struct rw_request *req)
{
    struct rw_call *call = rw_call_of(req);
    struct rw_conn *c = req->conn;
    rw_chunk_unref(call->chunk);
    call->chunk = NULL;
    c->in_flight_bytes -= call->frame_bytes;
    call->frame_bytes = 0;
    req->in = NULL;
    req->header.client_id = (struct rw_str){.n = -1};
    if (c->sock)
        rw_pipeline_check_in_flight(c);
}

void *rw_request_add_range(struct rw_request *req, const struct rw_log_range *take_range, bool warm)
{
    struct rw_request_range *r = rw_arena_zalloc(&req->arena, sizeof(*r));
    struct rw_log_range range = *take_range;
    if (!r) {
        rw_log_range_release(&range);
        return NULL;
    }
    r->range = range;
    r->warm = warm;
    r->next = req->ranges;
    req->ranges = r;
    return r;
}
