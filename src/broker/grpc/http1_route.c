/*
 * gRPC over HTTP/1.1. A TLS client that offers both versions of HTTP gets this one, and OkHttp,
 * which OpenTelemetry's Java SDK uses, always offers both. The messages have their usual prefixes.
 * The status is in the trailers, or in the headers if there is no message.
 *
 * HTTP/1.1 is half-duplex: a call begins when all of its requests have arrived.
 */
#include "broker/grpc/export.h"
#include "broker/grpc/framing.h"
#include "broker/grpc/grpc.h"
#include "broker/http/grpc_status.h"
#include "broker/http/subrequest.h"
#include "broker/http/warnings.h"
#include "broker/rpc/door.h"

#define GRPC_TYPE "application/grpc"

/* In the HTTP call's arena. */
struct exchange {
    struct rw_http_call *http;
    struct rw_rpc_call *call;
    bool has_begun;
};

/* ---- out ---- */

static void answer_status(struct rw_http_call *http, const struct rw_rpc_method *method,
                          enum rw_rpc_status status, const char *why)
{
    if (status && method && method->guard == RW_HTTP_INGEST)
        rw_http_warn_rejected(http, method->path, rw_grpc_export_http_status(status), why);
    rw_buf_add_str(&http->headers, "grpc-accept-encoding: gzip\r\n");
    rw_http_put_grpc_status(&http->headers, (int)status, why);
    rw_http_answer_text(http, 200, GRPC_TYPE, "");
}

static void end_exchange(struct exchange *x, enum rw_rpc_status status, const char *why)
{
    struct rw_rpc_call *call = x->call;
    struct rw_buf trailers = {0};
    if (x->has_begun) {
        rw_http_put_grpc_status(&trailers, (int)status, why);
        rw_http_stream_end_with_trailers(x->http, &trailers);
    } else {
        answer_status(x->http, call->method, status, why);
    }
    rw_rpc_close(call);
}

/* All of the output at once, so that the status never follows half a message. */
static void pass_output_on(struct rw_rpc_call *call)
{
    struct exchange *x = call->door;
    const struct rw_slice out = rw_rpc_output(call);
    if (out.n && !rw_http_stream_is_full(x->http)) {
        if (!x->has_begun)
            rw_http_stream_begin(x->http, GRPC_TYPE);
        x->has_begun = true;
        rw_http_stream_write(x->http, out.p, out.n);
        rw_rpc_took(call, out.n);
    }
    if (call->has_ended && !rw_rpc_output(call).n)
        end_exchange(x, call->status, call->why);
}

static void cancel_exchange(struct rw_http_call *http)
{
    end_exchange(http->state, RW_RPC_UNAVAILABLE, http->why_canceled);
}

static void resume_exchange(struct rw_http_call *http)
{
    rw_rpc_wake(((struct exchange *)http->state)->call);
}

/* ---- in ---- */

/* NULL: no memory, and the call has ended. */
static struct rw_rpc_export *prepare_export(struct rw_rpc_call *call, struct rw_http_call *http)
{
    const struct rw_http_request *r = http->req;
    struct rw_rpc_export *e = call->state = rw_rpc_array(call, 1, sizeof(*e));
    const char *head = rw_arena_printf(&call->arena,
                                       "POST /v1/logs HTTP/1.0\r\ncontent-type: " GRPC_TYPE
                                       "\r\nx-rollway-topic: %s\r\nx-scope-orgid: %s\r\n",
                                       r->topic, r->tenant);
    const char *encoding = rw_arena_cstr(&call->arena, rw_str(r->grpc_encoding));
    if (!e || !head || !encoding) {
        rw_rpc_no_memory(call);
        return NULL;
    }
    *e = (struct rw_rpc_export){rw_http_server_of(http), head, .encoding = encoding};
    return e;
}

static bool is_packed(const struct rw_http_request *r)
{
    return r->grpc_encoding[0] && strcmp(r->grpc_encoding, "identity") != 0;
}

static void put_requests(struct rw_rpc_call *call, struct rw_http_call *http)
{
    struct rw_rpc_export *export =
        call->method->guard == RW_HTTP_INGEST ? prepare_export(call, http) : NULL;
    struct rw_grpc_framer framer = {.keeps_compressed = export && is_packed(http->req)};
    for (struct rw_slice rest = http->body; rest.n && rw_rpc_check_memory(call);) {
        const int code =
            rw_grpc_unframe(&framer, &rest, rw_rpc_message_bytes_max(call), is_packed(http->req));
        if (export && !framer.prefix[0])
            export->encoding = NULL;
        if (code == RW_OK)
            rw_rpc_put(call, &framer.body);
        else if (code == RW_E_TOO_BIG)
            rw_rpc_fail_too_large(call);
        else if (code == RW_E_NOMEM)
            rw_rpc_no_memory(call);
        else
            rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%s",
                        code == RW_E_SHORT ? RW_GRPC_CUT_MESSAGE : RW_GRPC_BAD_MESSAGE);
    }
    rw_buf_deinit(&framer.body);
    rw_rpc_end_input(call);
}

static void begin_exchange(struct rw_http_call *http, const struct rw_rpc_method *method,
                           int64_t timeout_us)
{
    const struct rw_http_request *r = http->req;
    const struct rw_rpc_caller caller = {http->peer,
                                         .limits = rw_http_limits_of(http, r, http->principal.name),
                                         r->topic, r->tenant};
    struct exchange *x = rw_arena_zalloc(&http->arena, sizeof(*x));
    const char *why = "the broker is out of memory";
    if (!x ||
        !(x->call = rw_rpc_open(rw_rpc_hub_of(http->shard), method, &caller, timeout_us, &why))) {
        answer_status(http, method, rw_rpc_busy_status(method), why);
        return;
    }
    x->http = http;
    x->call->door = http->state = x;
    x->call->tell_door = pass_output_on;
    http->cancel = method->flags & RW_RPC_STREAMS_OUT ? cancel_exchange : NULL;
    http->drained = resume_exchange;
    rw_rpc_admit(x->call, &http->principal);
    put_requests(x->call, http);
}

static void call_by_grpc(struct rw_http_call *http)
{
    const struct rw_http_request *r = http->req;
    const struct rw_rpc_method *method =
        rw_rpc_find_method(rw_rpc_hub_of(http->shard)->all->methods, rw_str(r->path));
    const int64_t timeout_us = rw_grpc_timeout_us(rw_str(r->grpc_timeout));
    if (!method)
        answer_status(http, NULL, RW_RPC_UNIMPLEMENTED, "there is no such method");
    else if (r->grpc_timeout[0] && !timeout_us)
        answer_status(http, method, RW_RPC_INVALID_ARGUMENT, "grpc-timeout is malformed");
    else if (is_packed(r) && strcmp(r->grpc_encoding, "gzip") != 0 &&
             method->guard != RW_HTTP_INGEST)
        answer_status(http, method, RW_RPC_UNIMPLEMENTED,
                      "of the compressions, only gzip is known");
    else
        begin_exchange(http, method, timeout_us);
}

static void call_by_grpc_only(struct rw_http_call *http)
{
    if (http->req->is_grpc)
        call_by_grpc(http);
    else
        rw_http_fail(http, 415, "this route needs Content-Type: " GRPC_TYPE);
}

static void call_by_grpc_or_json(struct rw_http_call *http)
{
    (http->req->is_grpc ? call_by_grpc : rw_grpc_call_by_json)(http);
}

/* A route's guard is that of all methods that its path fits (rpc/methods.c). */
const struct rw_http_route rw_grpc_routes[] = {
    {"/rollway.v1.BrokerService/*", RW_HTTP_POST, RW_HTTP_RPC, call_by_grpc_or_json},
    {"/rollway.v1.AdminService/*", RW_HTTP_POST, RW_HTTP_RPC, call_by_grpc_or_json},
    {"/rollway.v1.SearchService/*", RW_HTTP_POST, RW_HTTP_RPC, call_by_grpc_or_json},
    {"/opentelemetry.proto.collector.logs.v1.LogsService/Export", RW_HTTP_POST, RW_HTTP_INGEST,
     call_by_grpc_only},
    {"/grpc.health.v1.Health/*", RW_HTTP_POST, RW_HTTP_PUBLIC, call_by_grpc_only},
    {"/grpc.reflection.v1.ServerReflection/*", RW_HTTP_POST, RW_HTTP_RPC, call_by_grpc_only},
    {"/grpc.reflection.v1alpha.ServerReflection/*", RW_HTTP_POST, RW_HTTP_RPC, call_by_grpc_only},
    {0}};
