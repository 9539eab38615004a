/* Writes answers into a connection's output: whole, in chunks, or as WebSocket messages. */
#include <stdio.h>
#include <strings.h>
#include "base/assert.h"
#include "base/calendar.h"
#include "base/json.h"
#include "base/varint.h"
#include "broker/http/cookies.h"
#include "broker/http/grpc_status.h"
#include "broker/http/http_private.h"
#include "broker/http/subrequest.h"
#include "broker/http/warnings.h"

#define STREAM_FULL_BYTES    (256u << 10)
#define WEBSOCKET_KEY_LENGTH 24

static const char *reason(int status)
{
    static const struct {
        int status;
        const char *text;
    } reasons[] = {{200, "OK"},
                   {201, "Created"},
                   {202, "Accepted"},
                   {204, "No Content"},
                   {400, "Bad Request"},
                   {401, "Unauthorized"},
                   {403, "Forbidden"},
                   {404, "Not Found"},
                   {405, "Method Not Allowed"},
                   {409, "Conflict"},
                   {413, "Content Too Large"},
                   {414, "URI Too Long"},
                   {415, "Unsupported Media Type"},
                   {422, "Unprocessable Content"},
                   {426, "Upgrade Required"},
                   {429, "Too Many Requests"},
                   {431, "Request Header Fields Too Large"},
                   {500, "Internal Server Error"},
                   {501, "Not Implemented"},
                   {502, "Bad Gateway"},
                   {504, "Gateway Timeout"}};
    for (size_t i = 0; i < RW_COUNT(reasons); i++)
        if (reasons[i].status == status)
            return reasons[i].text;
    return "Service Unavailable";
}

/* "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, 5.6.7) */
static void put_date(struct rw_buf *out, int64_t ms)
{
    const int64_t seconds = ms < 0 ? 0 : ms / 1000;
    const struct rw_date d = rw_date_of(seconds / 86400);
    const int t = (int)(seconds % 86400);
    rw_buf_printf(out, "Date: %.3s, %02d %.3s %04d %02d:%02d:%02d GMT\r\n",
                  rw_weekday_names[d.weekday], d.day, rw_month_names[d.month - 1], d.year, t / 3600,
                  t / 60 % 60, t % 60);
}

static void put_head(struct rw_http_conn *c, int status, const char *type)
{
    const struct rw_http_request *r = &c->parse.req;
    rw_buf_printf(&c->out, "HTTP/1.1 %d %s\r\n", status, reason(status));
    put_date(&c->out, rw_shard_wall_ms(c->call.shard));
    c->out.failed |= c->call.headers.failed;
    rw_buf_printf(&c->out,
                  "Content-Type: %s\r\n%s"
                  "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n%s\r\n",
                  type, rw_buf_cstr(&c->call.headers),
                  !r->keep_alive ? "Connection: close\r\n"
                  : r->old       ? "Connection: keep-alive\r\n"
                                 : "");
}

void rw_http_answer(struct rw_http_call *call, int status, const char *type, const void *body,
                    size_t n)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    if (c->subrequest) {
        rw_http_end_subrequest(c, status, type, rw_slice(body, n));
        return;
    }
    if (status != 204)
        rw_buf_printf(&call->headers, "Content-Length: %zu\r\n", n);
    put_head(c, status, type);
    if (!call->req->head)
        rw_buf_add(&c->out, body, n);
    rw_http_end_call(c);
}

void rw_http_answer_text(struct rw_http_call *call, int status, const char *type, const char *text)
{
    rw_http_answer(call, status, type, text, strlen(text));
}

/* The head moves in front of a large body, so that the body is not in memory twice. */
static void answer_in_place(struct rw_http_call *call, int status, struct rw_buf *json)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    const size_t n = json->n;
    rw_buf_printf(&call->headers, "Content-Length: %zu\r\n", n);
    put_head(c, status, RW_HTTP_JSON);
    c->out.failed |= !rw_buf_extend(json, c->out.n);
    if (!c->out.failed) {
        const struct rw_buf head = c->out;
        memmove(json->p + head.n, json->p, n);
        memcpy(json->p, head.p, head.n);
        c->out = *json;
        *json = head;
    }
    rw_http_end_call(c);
}

void rw_http_answer_json(struct rw_http_call *call, int status, struct rw_buf *take_json)
{
    rw_buf_add_u8(take_json, '\n');
    if (take_json->failed)
        rw_http_answer_text(call, 503, RW_HTTP_TEXT, "out of memory\n");
    else if (take_json->n > STREAM_FULL_BYTES && !call->req->head)
        answer_in_place(call, status, take_json);
    else
        rw_http_answer(call, status, RW_HTTP_JSON, take_json->p, take_json->n);
    rw_buf_deinit(take_json);
}

int rw_http_status_of(int code)
{
    if (code == RW_E_AGAIN || code == RW_E_NOMEM || code == RW_E_CANCELED || code == RW_E_LIMIT)
        return 503;
    if (code == RW_E_AUTH)
        return 403;
    return code == RW_E_IO || code == RW_E_OFFLINE ? 500 : 400;
}

/* Basic makes a browser show its own prompt, and the console has a page for that. */
void rw_http_ask_for_login(struct rw_http_call *call)
{
    rw_buf_printf(&call->headers, "WWW-Authenticate: %s realm=\"rollway\"\r\n",
                  rw_http_is_from_console(call->req) ? "Bearer" : "Basic");
}

void rw_http_fail_for_quota(struct rw_http_call *call, int32_t wait_ms, const char *quota)
{
    const int32_t seconds = wait_ms / 1000 + 1;
    rw_buf_printf(&call->headers, "Retry-After: %d\r\n", seconds);
    rw_http_fail(call, 429, "user %.100s has used up %s; try again in %d s",
                 rw_principal_name(&call->principal), quota, seconds);
}

/* OTLP's clients show the reason only if it comes in the encoding of their request. */
static bool wants_rpc_status(const struct rw_http_request *r)
{
    return strstr(r->path, "/v1/logs") && strcasestr(r->content_type, "protobuf");
}

void rw_http_put_rpc_status(struct rw_buf *out, const char *text)
{
    uint8_t head[11] = {2 << 3 | 2}; /* google.rpc.Status: the message is field 2, with a length */
    rw_buf_add(out, head, 1 + rw_uvarint_put(head + 1, strlen(text)));
    rw_buf_add_str(out, text);
}

static void answer_rpc_status(struct rw_http_call *call, int status, const char *text)
{
    struct rw_buf out = {0};
    rw_http_put_rpc_status(&out, text);
    rw_http_answer(call, status, "application/x-protobuf", out.p, out.failed ? 0 : out.n);
    rw_buf_deinit(&out);
}

void rw_http_fail(struct rw_http_call *call, int status, const char *format, ...)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    char text[600];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    if (c->subrequest) {
        rw_http_answer_text(call, status, RW_HTTP_TEXT, text);
        return;
    }
    if (status == 403 && c->is_routed && c->http->args.policy.has_authorizer &&
        !call->principal.name)
        status = 401; /* so that a browser asks for a login */
    if (status == 429 && c->route && c->route->methods & RW_HTTP_BUSY_IS_503)
        status = 503;
    if (c->route && c->route->guard == RW_HTTP_INGEST)
        rw_http_warn_rejected(call, NULL, status, text);
    if (status == 401)
        rw_http_ask_for_login(call);
    if ((status == 429 || status == 503) && !strstr(rw_buf_cstr(&call->headers), "Retry-After:"))
        rw_buf_add_str(&call->headers, "Retry-After: 1\r\n");
    if (call->req->is_grpc) /* OpenTelemetry's exporters retry only by this header */
        rw_http_put_grpc_status(&call->headers, rw_http_grpc_status_of(status), text);
    if (wants_rpc_status(call->req)) {
        answer_rpc_status(call, status, text);
        return;
    }
    struct rw_buf out = {0};
    struct rw_json j;
    rw_json_init(&j, &out, 0);
    rw_json_object(&j, NULL);
    if (c->route && c->route->guard == RW_HTTP_SCHEMAS) /* its clients know no other member */
        rw_json_int(&j, "error_code", status);
    else
        rw_json_cstr(&j, "error", text);
    rw_json_cstr(&j, "message", text);
    rw_json_end(&j);
    rw_http_answer_json(call, status, &out);
}

void rw_http_stream_begin(struct rw_http_call *call, const char *type)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    c->framing = call->req->old || call->req->head ? RW_HTTP_UNTIL_CLOSE : RW_HTTP_CHUNKS;
    if (c->framing == RW_HTTP_CHUNKS)
        rw_buf_add_str(&call->headers, "Transfer-Encoding: chunked\r\n");
    else
        c->parse.req.keep_alive = false;
    rw_buf_add_str(&call->headers, "X-Accel-Buffering: no\r\n"); /* nginx would hold lines back */
    put_head(c, 200, type);
    rw_http_flush(c);
}

bool rw_http_websocket_begin(struct rw_http_call *call)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    const struct rw_http_request *r = call->req;
    if (strcasecmp(r->upgrade, "websocket") != 0 || strcmp(r->websocket_version, "13") != 0 ||
        strlen(r->websocket_key) != WEBSOCKET_KEY_LENGTH) {
        rw_buf_add_str(&call->headers, "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n");
        rw_http_fail(call, 426, "this route needs a WebSocket handshake, version 13");
        return false;
    }
    c->framing = RW_HTTP_WEBSOCKET;
    c->parse.req.keep_alive = false;
    c->in_at = c->in_n; /* a client may send nothing before it has our answer */
    rw_buf_add_str(&c->out, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                            "Connection: Upgrade\r\nSec-WebSocket-Accept: ");
    rw_websocket_put_accept(&c->out, r->websocket_key);
    rw_buf_add_str(&c->out, "\r\n\r\n");
    rw_http_flush(c);
    return true;
}

void rw_http_stream_write(struct rw_http_call *call, const void *p, size_t n)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    if (!n || !c->sock || c->websocket.closed || call->req->head)
        return;
    if (c->framing == RW_HTTP_WEBSOCKET) {
        rw_websocket_put_frame(&c->out, RW_WEBSOCKET_TEXT, p, n);
    } else if (c->framing == RW_HTTP_CHUNKS) {
        rw_buf_printf(&c->out, "%zx\r\n", n);
        rw_buf_add(&c->out, p, n);
        rw_buf_add_str(&c->out, "\r\n");
    } else {
        rw_buf_add(&c->out, p, n);
    }
    rw_http_flush(c);
}

bool rw_http_stream_is_full(const struct rw_http_call *call)
{
    return ((const struct rw_http_conn *)(const void *)call)->out.n >= STREAM_FULL_BYTES;
}

void rw_http_stream_end(struct rw_http_call *call, const char *failure)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    if (c->framing == RW_HTTP_WEBSOCKET && !c->websocket.closed)
        rw_websocket_put_close(&c->out, failure ? RW_WEBSOCKET_FAILED : RW_WEBSOCKET_GOING_AWAY,
                               failure ? failure : "");
    else if (failure)
        c->parse.req.keep_alive = false;
    else if (c->framing == RW_HTTP_CHUNKS)
        rw_buf_add_str(&c->out, "0\r\n\r\n");
    rw_http_end_call(c);
}

void rw_http_stream_end_with_trailers(struct rw_http_call *call, struct rw_buf *take_lines)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    if (c->framing == RW_HTTP_CHUNKS)
        rw_buf_printf(&c->out, "0\r\n%s\r\n", rw_buf_cstr(take_lines));
    c->out.failed |= take_lines->failed;
    rw_buf_deinit(take_lines);
    rw_http_end_call(c);
}
