/*
 * The methods as JSON over HTTP/1.1: POST /package.Service/Method. The body is the request, or for
 * a stream several, one after the other. A streamed answer has a line for each message; its head
 * waits for the first, so that a call which fails early has a status.
 */
#include <strings.h>
#include "base/bytes.h"
#include "broker/grpc/grpc.h"
#include "broker/grpc/json.h"
#include "broker/rpc/door.h"

/* In the HTTP call's arena. */
struct exchange {
    struct rw_http_call *http;
    struct rw_rpc_call *call;
    bool has_begun;
};

static void put_failure(struct rw_json *j, const char *key, enum rw_rpc_status status,
                        const char *why)
{
    rw_json_object(j, key);
    rw_json_cstr(j, "code", rw_rpc_status_name(status));
    rw_json_cstr(j, "message", why);
    rw_json_end(j);
}

static void answer_failure(struct rw_http_call *http, enum rw_rpc_status status, const char *why)
{
    struct rw_buf text = {0};
    struct rw_json j;
    rw_json_init(&j, &text, 0);
    put_failure(&j, NULL, status, why);
    if (status == RW_RPC_UNAUTHENTICATED)
        rw_http_ask_for_login(http);
    rw_http_answer_json(http, rw_rpc_http_status(status), &text);
}

/* ---- out ---- */

/* Takes the call's next message. */
static void put_message(struct rw_rpc_call *call, struct rw_json *j, const char *key)
{
    const uint8_t *prefix = rw_rpc_output(call).p;
    const struct rw_slice bytes = rw_slice(prefix + RW_RPC_PREFIX, rw_load_be32(prefix + 1));
    struct rw_arena arena = {0};
    const ProtobufCMessage *message = rw_pb_unpack(call->method->response, bytes, &arena);
    const size_t likely_bytes = bytes.n + bytes.n / 2; /* saves growing the buffer in steps */
    if (message && rw_buf_reserve(j->out, likely_bytes))
        rw_grpc_to_json(j, key, message);
    j->out->failed |= !message;
    rw_arena_deinit(&arena);
    rw_rpc_took(call, RW_RPC_PREFIX + bytes.n);
}

/* With `why` a failure, else the next message. False: no memory. */
static bool write_line(struct exchange *x, enum rw_rpc_status status, const char *why)
{
    struct rw_buf text = {0};
    struct rw_json j;
    rw_json_init(&j, &text, 0);
    rw_json_object(&j, NULL);
    if (why)
        put_failure(&j, "error", status, why);
    else
        put_message(x->call, &j, "result");
    rw_json_end(&j);
    rw_buf_add_u8(&text, '\n');
    const bool is_whole = !text.failed;
    if (is_whole)
        rw_http_stream_write(x->http, text.p, text.n);
    rw_buf_deinit(&text);
    return is_whole;
}

static void end_exchange(struct exchange *x, enum rw_rpc_status status, const char *why)
{
    struct rw_rpc_call *call = x->call;
    if (!x->has_begun)
        answer_failure(x->http, status, why);
    else
        rw_http_stream_end(x->http, status && !write_line(x, status, why) ? why : NULL);
    rw_rpc_close(call);
}

static void pass_stream_on(struct rw_rpc_call *call)
{
    struct exchange *x = call->door;
    if (!x->has_begun && (rw_rpc_output(call).n || (call->has_ended && !call->status))) {
        rw_http_stream_begin(x->http, "application/x-ndjson");
        x->has_begun = true;
    }
    while (rw_rpc_output(call).n && !rw_http_stream_is_full(x->http))
        if (!write_line(x, RW_RPC_OK, NULL)) {
            end_exchange(x, RW_RPC_RESOURCE_EXHAUSTED, "the broker is out of memory");
            return;
        }
    if (call->has_ended && !rw_rpc_output(call).n)
        end_exchange(x, call->status, call->why);
}

static void pass_answer_on(struct rw_rpc_call *call)
{
    struct exchange *x = call->door;
    struct rw_buf text = {0};
    struct rw_json j;
    if (call->has_ended && call->status) {
        end_exchange(x, call->status, call->why);
    } else if (call->has_ended) {
        rw_json_init(&j, &text, 0);
        put_message(call, &j, NULL);
        rw_http_answer_json(x->http, 200, &text);
        rw_rpc_close(call);
    }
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

static void put_requests(struct rw_rpc_call *call, struct rw_slice body)
{
    struct rw_str rest =
        body.n ? (struct rw_str){(const char *)body.p, (int32_t)body.n} : RW_STR_LIT("{}");
    struct rw_err err = {0};
    for (bool is_last = false; !is_last && rw_rpc_check_memory(call);) {
        struct rw_json_scan s = rw_json_scan(rest, &err);
        struct rw_json_value value;
        struct rw_buf bytes = {0};
        if (rw_json_next(&s, &value) ||
            rw_grpc_from_json(call->method->request, &s, &value, &bytes))
            rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "the body: %s", err.text);
        else if (bytes.n > rw_rpc_message_bytes_max(call))
            rw_rpc_fail_too_large(call);
        rw_rpc_put(call, &bytes);
        rest = (struct rw_str){s.at, (int32_t)(s.end - s.at)};
        is_last = rw_json_end_of_text(&s) == RW_OK;
    }
    rw_rpc_end_input(call);
}

void rw_grpc_call_by_json(struct rw_http_call *http)
{
    struct rw_rpc_hub *hub = rw_rpc_hub_of(http->shard);
    const struct rw_rpc_method *method =
        rw_rpc_find_method(hub->all->methods, rw_str(http->req->path));
    const struct rw_rpc_caller caller = {
        http->peer, .limits = rw_http_limits_of(http, http->req, http->principal.name), "",
        http->req->tenant};
    struct exchange *x = rw_arena_zalloc(&http->arena, sizeof(*x));
    const char *why = "the broker is out of memory";
    /* A form on another site's page cannot send this type, whatever else its browser hides. */
    if (strncasecmp(http->req->content_type, RW_HTTP_JSON, strlen(RW_HTTP_JSON)) != 0 ||
        http->req->content_encoding[0]) {
        rw_http_fail(http, 415, "send Content-Type: " RW_HTTP_JSON ", uncompressed (curl --json)");
    } else if (!method) {
        answer_failure(http, RW_RPC_UNIMPLEMENTED, "there is no such method");
    } else if (!x || !(x->call = rw_rpc_open(hub, method, &caller, 0, &why))) {
        answer_failure(http, RW_RPC_RESOURCE_EXHAUSTED, why);
    } else {
        const bool streams = method->flags & RW_RPC_STREAMS_OUT;
        x->http = http;
        x->call->door = http->state = x;
        x->call->tell_door = streams ? pass_stream_on : pass_answer_on;
        http->cancel = streams ? cancel_exchange : NULL;
        http->drained = resume_exchange;
        rw_rpc_admit(x->call, &http->principal);
        put_requests(x->call, http->body);
    }
}
