/*
 * See relay.h. A tunnel carries one request. The rest of a body that the server has rejected is
 * read and dropped, because some clients look at the response only when they have sent all.
 */
#include "broker/grpc/relay.h"

#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <strings.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "broker/http/response.h"
#include "broker/http/tunnel.h"

enum { HEADERS_MAX = 32 };

struct rw_grpc_relay {
    struct rw_grpc_session *session;
    int32_t id;
    struct rw_http_tunnel *tunnel; /* NULL: the stream has been reset */
    size_t owed;                   /* of both windows */
    bool is_chunked;

    struct rw_http_response *response;
    size_t sent; /* of the body */
    bool has_answered, is_deferred, is_finished;
};

static void reset_stream(struct rw_grpc_relay *r, uint32_t code)
{
    nghttp2_submit_rst_stream(r->session->h2, 0, r->id, code);
    rw_http_tunnel_close(r->tunnel);
    r->tunnel = NULL;
}

/* ---- the response ---- */

static ssize_t offer_body(nghttp2_session *h2, int32_t id, uint8_t *buf, size_t room,
                          uint32_t *flags, nghttp2_data_source *source, void *arg)
{
    struct rw_grpc_relay *r = source->ptr;
    const size_t left = r->response->body.n - r->sent, n = left < room ? left : room;
    (void)h2, (void)id, (void)arg;
    r->is_deferred = !r->tunnel || (!left && !r->response->is_complete);
    if (r->is_deferred)
        return NGHTTP2_ERR_DEFERRED;
    if (n)
        memcpy(buf, r->response->body.p + r->sent, n);
    r->sent += n;
    r->session->sent += n;
    if (n == left) {
        r->sent = r->response->body.n = 0;
        r->is_finished = r->response->is_complete;
        rw_http_tunnel_confirm(r->tunnel);
    }
    *flags = r->is_finished ? NGHTTP2_DATA_FLAG_EOF : 0;
    return (ssize_t)n;
}

static nghttp2_nv header_of(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name),
                        strlen(value), 0};
}

/* RFC 9113, 8.2.2. */
static bool is_of_connection(const char *name)
{
    return !strcasecmp(name, "connection") || !strcasecmp(name, "transfer-encoding") ||
           !strcasecmp(name, "upgrade");
}

/* Passes on what has come of it. False: the stream must be reset. */
static bool submit_head(struct rw_grpc_relay *r)
{
    struct rw_http_response *response = r->response;
    const nghttp2_data_provider data = {.source.ptr = r, .read_callback = offer_body};
    char status[12];
    (void)snprintf(status, sizeof(status), "%d", response->status ? response->status : 100);
    nghttp2_nv all[HEADERS_MAX] = {header_of(":status", status)};
    size_t n = 1;
    if (!response->status) {
        const bool is_due = response->may_continue;
        response->may_continue = false;
        return !is_due || !nghttp2_submit_headers(r->session->h2, 0, r->id, NULL, all, n, NULL);
    }
    for (size_t at = 0; at < response->headers.n;) {
        const char *name = (const char *)response->headers.p + at, *value = name + strlen(name) + 1;
        at += strlen(name) + strlen(value) + 2;
        if (n == RW_COUNT(all))
            return false;
        if (!is_of_connection(name))
            all[n++] = header_of(name, value); /* nghttp2 copies the name in lower case */
    }
    r->has_answered = true;
    return !nghttp2_submit_response(r->session->h2, r->id, all, n, &data);
}

/* The request may have had its effect, so REFUSED_STREAM would promise too much. */
static void answer_closed(struct rw_grpc_relay *r)
{
    const nghttp2_nv all[] = {header_of(":status", "503"), header_of("retry-after", "1")};
    if (r->has_answered || nghttp2_submit_response(r->session->h2, r->id, all, RW_COUNT(all), NULL))
        reset_stream(r, r->is_finished ? NGHTTP2_NO_ERROR : NGHTTP2_INTERNAL_ERROR);
    rw_http_tunnel_close(r->tunnel);
    r->tunnel = NULL;
}

static void give_windows_back(struct rw_grpc_relay *r)
{
    if (r->owed && nghttp2_session_consume(r->session->h2, r->id, r->owed))
        reset_stream(r, NGHTTP2_INTERNAL_ERROR);
    r->owed = 0;
}

static void follow_tunnel(void *arg)
{
    struct rw_grpc_relay *r = arg;
    struct rw_buf piece = {0};
    const struct rw_http_tunnel_state state = rw_http_tunnel_read(r->tunnel, &piece);
    if (piece.failed || rw_http_response_read(r->response, rw_slice(piece.p, piece.n)) ||
        (!r->has_answered && !submit_head(r))) {
        reset_stream(r, NGHTTP2_INTERNAL_ERROR);
    } else if (state.is_closed) {
        answer_closed(r);
    } else if (!r->response->body.n && !r->response->is_complete) {
        rw_http_tunnel_confirm(r->tunnel);
    } else if (r->is_deferred) {
        r->is_deferred = false;
        if (nghttp2_session_resume_data(r->session->h2, r->id))
            reset_stream(r, NGHTTP2_INTERNAL_ERROR);
    }
    rw_buf_deinit(&piece);
    if (state.has_read_all || !r->tunnel)
        give_windows_back(r);
    rw_rpc_flush_later(r->session->hub, &r->session->flush);
}

/* ---- the request ---- */

/* Every gRPC call comes by here too, so it does not use printf. */
static void add_line(struct rw_grpc_relay_head *head, struct rw_str name, struct rw_str value)
{
    rw_buf_add(&head->lines, name.p, (size_t)name.n);
    rw_buf_add_u8(&head->lines, ':');
    rw_buf_add(&head->lines, value.p, (size_t)value.n);
    rw_buf_add(&head->lines, "\r\n", 2);
}

void rw_grpc_relay_note_header(struct rw_grpc_relay_head *head, struct rw_str name,
                               struct rw_str value)
{
    if (rw_str_is(name, ":method")) {
        rw_buf_add(&head->method, value.p, (size_t)value.n);
    } else if (rw_str_is(name, ":path")) {
        rw_buf_add(&head->path, value.p, (size_t)value.n);
    } else if (rw_str_is(name, "cookie")) { /* RFC 9113, 8.2.3 */
        rw_buf_printf(&head->cookies, "%s%.*s", head->cookies.n ? "; " : "cookie: ", value.n,
                      value.p);
    } else if (rw_str_is(name, ":authority")) {
        head->has_authority = true;
        add_line(head, RW_STR_LIT("host"), value);
    } else if (!rw_text_begins(name, ":") && !(head->has_authority && rw_str_is(name, "host"))) {
        head->has_length |= rw_str_is(name, "content-length");
        add_line(head, name, value);
    }
}

void rw_grpc_relay_clear_head(struct rw_grpc_relay_head *head)
{
    rw_buf_clear(&head->method);
    rw_buf_clear(&head->path);
    rw_buf_clear(&head->lines);
    rw_buf_clear(&head->cookies);
    head->has_authority = head->has_length = false;
}

void rw_grpc_relay_deinit_head(struct rw_grpc_relay_head *head)
{
    rw_buf_deinit(&head->method);
    rw_buf_deinit(&head->path);
    rw_buf_deinit(&head->lines);
    rw_buf_deinit(&head->cookies);
}

static void write_request(struct rw_grpc_relay *r, const struct rw_iov *iov, size_t n_iov)
{
    if (r->tunnel && rw_http_tunnel_write(r->tunnel, iov, n_iov))
        reset_stream(r, NGHTTP2_INTERNAL_ERROR);
}

struct rw_grpc_relay *rw_grpc_relay_new(struct rw_grpc_session *s, int32_t id, bool has_body)
{
    struct rw_grpc_relay_head *head = &s->relay_head;
    const bool is_chunked = has_body && !head->has_length;
    struct rw_buf text = {0};
    rw_buf_printf(&text, "%s %s HTTP/1.1\r\nconnection: close\r\n%s%s%s%s\r\n",
                  rw_buf_cstr(&head->method), rw_buf_cstr(&head->path),
                  is_chunked ? "transfer-encoding: chunked\r\n" : "", rw_buf_cstr(&head->lines),
                  rw_buf_cstr(&head->cookies), head->cookies.n ? "\r\n" : "");
    const bool has_failed = text.failed || head->method.failed || head->path.failed ||
                            head->lines.failed || head->cookies.failed;
    struct rw_grpc_relay *r = has_failed ? NULL : rw_zalloc(sizeof(*r));
    if (r && (r->response = rw_http_response_new(!strcmp(rw_buf_cstr(&head->method), "HEAD"))) &&
        (r->tunnel = s->open_tunnel(s, follow_tunnel, r))) {
        r->session = s;
        r->id = id;
        r->is_chunked = is_chunked;
        write_request(r, &(struct rw_iov){text.p, text.n}, 1);
    } else {
        rw_grpc_relay_free(r);
        r = NULL;
    }
    rw_buf_deinit(&text);
    return r;
}

static void write_chunk(struct rw_grpc_relay *r, struct rw_slice data)
{
    char size[24];
    const struct rw_iov all[] = {{size, (size_t)snprintf(size, sizeof(size), "%zx\r\n", data.n)},
                                 {data.p, data.n},
                                 {"\r\n", 2}};
    write_request(r, all, RW_COUNT(all));
}

void rw_grpc_relay_take_data(struct rw_grpc_relay *r, struct rw_slice data)
{
    r->owed += data.n;
    if (!r->is_chunked)
        write_request(r, &(struct rw_iov){data.p, data.n}, 1);
    else if (data.n)
        write_chunk(r, data);
}

void rw_grpc_relay_end_request(struct rw_grpc_relay *r)
{
    if (r->is_chunked)
        write_chunk(r, rw_slice("", 0));
}

void rw_grpc_relay_free(struct rw_grpc_relay *r)
{
    if (!r)
        return;
    if (r->owed && r->session->h2 && nghttp2_session_consume_connection(r->session->h2, r->owed))
        r->session->out.failed = true;
    rw_http_tunnel_close(r->tunnel);
    rw_http_response_free(r->response);
    rw_free(r);
}
