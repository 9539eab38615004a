/*
 * See session.h; nghttp2 does HTTP/2 and has the limits against floods of pings and settings. Its
 * limit on resets is off, because it counts every cancelled call; one that is cancelled before it
 * has begun costs only its headers. A stream's window is given back while its call wants input, so
 * a client that writes faster than the log is slowed down, and the other streams are not.
 */
#include "broker/grpc/session.h"

#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "broker/grpc/export.h"
#include "broker/grpc/framing.h"
#include "broker/grpc/relay.h"
#include "broker/http/grpc_status.h"
#include "broker/http/tenant.h"

enum { STREAM_WINDOW = 1 << 20, CONNECTION_WINDOW = 16 << 20, FRAME_BYTES = 1 << 20 };
enum { FRAME_HEAD = 9, QUEUED_FRAMES_MAX = 4 * RW_GRPC_STREAMS_MAX };
/* A proxy takes megabytes into its socket at once. Pings among them say how far it has read. */
enum { PING_BYTES = 1 << 20 };

struct stream {
    struct rw_link link;
    struct rw_grpc_session *session;
    int32_t id;
    struct rw_rpc_call *call; /* NULL: it was refused, or is relayed */
    struct rw_grpc_relay *relay;
    void *login;
    struct rw_grpc_framer framer;
    size_t held, owed; /* owed: of the window */
    bool is_gzip, has_answered, is_deferred, is_finished;

    /* Of OTLP. */
    const char *route; /* NULL: the stream is of another method */
    struct rw_rpc_export *request;
    bool is_plain, is_protobuf; /* plain: OTLP/HTTP, without gRPC's prefixes and trailers */
    struct rw_buf plain_reply;
};

static nghttp2_nv header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name),
                        strlen(value), NGHTTP2_NV_FLAG_NO_COPY_NAME};
}

static nghttp2_nv constant_header(const char *name, const char *value)
{
    nghttp2_nv nv = header(name, value);
    nv.flags |= NGHTTP2_NV_FLAG_NO_COPY_VALUE;
    return nv;
}

static struct stream *stream_of(nghttp2_session *h2, int32_t id)
{
    return nghttp2_session_get_stream_user_data(h2, id);
}

/* ---- answers ---- */

/* Without memory for an answer, the stream at least ends. */
static void check_submitted(struct stream *st, int code)
{
    if (code)
        nghttp2_submit_rst_stream(st->session->h2, 0, st->id, NGHTTP2_INTERNAL_ERROR);
}

static ssize_t offer_plain_reply(nghttp2_session *h2, int32_t id, uint8_t *buf, size_t room,
                                 uint32_t *flags, nghttp2_data_source *source, void *arg)
{
    struct rw_buf *reply = source->ptr;
    const size_t n = reply->n < room ? reply->n : room;
    (void)h2, (void)id, (void)arg;
    memcpy(buf, reply->p, n);
    rw_buf_consume(reply, n);
    *flags = reply->n ? 0 : NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)n;
}

static void submit_plain_reply(struct stream *st, enum rw_rpc_status status, const char *why)
{
    struct rw_buf *reply = &st->plain_reply;
    char http[12];
    (void)snprintf(http, sizeof(http), "%d", rw_grpc_export_http_status(status));
    const char *type =
        status ? rw_grpc_export_error(reply, st->is_protobuf, why) : st->request->reply_type;
    const struct rw_slice out = status ? (struct rw_slice){0} : rw_rpc_output(st->call);
    if (out.n > RW_RPC_PREFIX)
        rw_buf_add(reply, out.p + RW_RPC_PREFIX, out.n - RW_RPC_PREFIX);
    const nghttp2_nv all[] = {header(":status", http), header("content-type", type),
                              header("retry-after", "1")};
    const nghttp2_data_provider data = {.source.ptr = reply, .read_callback = offer_plain_reply};
    st->is_finished = true;
    check_submitted(st, nghttp2_submit_response(st->session->h2, st->id, all,
                                                RW_COUNT(all) - (status != RW_RPC_UNAVAILABLE),
                                                reply->n ? &data : NULL));
}

/* As trailers, or as all that there is of an answer. */
static void submit_status(struct stream *st, const char *http, enum rw_rpc_status status,
                          const char *why)
{
    if (status && st->route)
        st->session->warn_rejected(st->session, st->route, rw_grpc_export_http_status(status), why);
    if (st->is_plain) {
        submit_plain_reply(st, status, why);
        return;
    }
    struct rw_buf message = {0};
    const char number[] = {(char)('0' + status / 10), (char)('0' + status % 10), 0};
    if (status)
        rw_grpc_put_message(&message, why);
    const nghttp2_nv all[] = {header(":status", http), header("content-type", "application/grpc"),
                              header("grpc-accept-encoding", "gzip"),
                              header("grpc-status", number + (status < 10)),
                              header("grpc-message", status ? rw_buf_cstr(&message) : "")};
    const size_t n = RW_COUNT(all) - !status;
    st->is_finished = true;
    check_submitted(st, st->has_answered
                            ? nghttp2_submit_trailer(st->session->h2, st->id, all + 3, n - 3)
                            : nghttp2_submit_response(st->session->h2, st->id, all, n, NULL));
    rw_buf_deinit(&message);
}

static ssize_t offer_data(nghttp2_session *h2, int32_t id, uint8_t *buf, size_t room,
                          uint32_t *flags, nghttp2_data_source *source, void *arg)
{
    struct stream *st = source->ptr;
    const struct rw_rpc_call *call = st->call;
    const size_t ready = rw_rpc_output(call).n;
    (void)h2, (void)id, (void)buf, (void)arg;
    if (st->is_finished || call->is_cut || (!ready && !call->has_ended)) {
        st->is_deferred = true;
        return NGHTTP2_ERR_DEFERRED;
    }
    *flags = ready ? NGHTTP2_DATA_FLAG_NO_COPY : 0;
    if (ready <= room && call->has_ended) {
        *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
        submit_status(st, "200", call->status, call->why);
    }
    return (ssize_t)(ready < room ? ready : room);
}

static int send_data(nghttp2_session *h2, nghttp2_frame *frame, const uint8_t *head, size_t n,
                     nghttp2_data_source *source, void *arg)
{
    struct rw_grpc_session *s = arg;
    struct stream *st = source->ptr;
    (void)h2, (void)frame;
    rw_buf_add(&s->out, head, FRAME_HEAD);
    rw_buf_add(&s->out, rw_rpc_output(st->call).p, n);
    rw_rpc_took(st->call, n);
    s->sent += n;
    return s->out.n >= s->out_max || s->out.failed ? NGHTTP2_ERR_PAUSE : 0;
}

static void begin_answer(struct stream *st)
{
    const nghttp2_nv all[] = {
        constant_header(":status", "200"), constant_header("content-type", "application/grpc"),
        constant_header("grpc-accept-encoding", "gzip"), constant_header("grpc-encoding", "gzip")};
    const nghttp2_data_provider data = {.source.ptr = st, .read_callback = offer_data};
    st->has_answered = true;
    check_submitted(st, nghttp2_submit_response(st->session->h2, st->id, all,
                                                RW_COUNT(all) - !st->is_gzip, &data));
}

/* No status can follow half a message. These are the codes from which clients make one. */
static uint32_t reset_code_of(enum rw_rpc_status status)
{
    return status == RW_RPC_RESOURCE_EXHAUSTED ? NGHTTP2_ENHANCE_YOUR_CALM
           : status == RW_RPC_UNAVAILABLE      ? NGHTTP2_REFUSED_STREAM
                                               : NGHTTP2_CANCEL;
}

static void give_window_back(struct stream *st)
{
    /* Some HTTP clients read the response only when they have sent the whole body. */
    const bool is_discarding = st->is_plain && st->call && st->call->has_ended;
    if (!st->owed || (!is_discarding && st->call && !rw_rpc_wants_input(st->call)))
        return;
    check_submitted(st, nghttp2_session_consume_stream(st->session->h2, st->id, st->owed));
    st->owed = 0;
}

static void pass_news_on(struct rw_rpc_call *call)
{
    struct stream *st = call->door;
    struct rw_grpc_session *s = st->session;
    const bool has_output = rw_rpc_output(call).n > 0;
    rw_rpc_flush_later(s->hub, &s->flush);
    give_window_back(st);
    if (call->has_ended) {
        rw_buf_deinit(&st->framer.body);
        rw_rpc_hold(call, &st->held, 0);
    }
    if (st->is_finished)
        return;
    if (call->is_cut && st->has_answered) {
        st->is_finished = true;
        nghttp2_submit_rst_stream(s->h2, 0, st->id, reset_code_of(call->status));
    } else if (!st->has_answered && has_output && !st->is_plain) {
        begin_answer(st);
    } else if (!st->has_answered && call->has_ended) {
        submit_status(st, "200", call->status, call->why);
    } else if (st->is_deferred && (has_output || call->has_ended)) {
        st->is_deferred = false;
        check_submitted(st, nghttp2_session_resume_data(s->h2, st->id));
    }
}

/* A client that has its status need not finish its request (RFC 9113, 8.1). */
static int frame_was_sent(nghttp2_session *h2, const nghttp2_frame *frame, void *arg)
{
    (void)arg;
    if (frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) &&
        nghttp2_session_get_stream_remote_close(h2, frame->hd.stream_id) == 0)
        nghttp2_submit_rst_stream(h2, 0, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    return 0;
}

/* ---- requests. The headers of two never mix, so the session has room for one's. ---- */

static bool is_request(const nghttp2_frame *frame)
{
    return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

static int begin_headers(nghttp2_session *h2, const nghttp2_frame *frame, void *arg)
{
    struct rw_grpc_session *s = arg;
    (void)h2, (void)frame;
    s->grpc = (struct rw_grpc_head){0};
    s->head.authorization[0] = s->head.forwarded_for[0] = s->head.origin[0] = 0;
    s->head.topic[0] = 0;
    rw_buf_clear(&s->export_head);
    rw_grpc_relay_clear_head(&s->relay_head);
    rw_http_forget_tenant(&s->head);
    return 0;
}

/* Several lines are one list. */
static void keep_header(struct rw_grpc_session *s, char *to, size_t size, struct rw_str value)
{
    const size_t at = strlen(to);
    s->grpc.is_too_long |= (size_t)snprintf(to + at, size - at, "%s%.*s", at ? "," : "", value.n,
                                            value.p) >= size - at;
}

static bool is_export(const struct rw_grpc_head *g)
{
    return g->method && g->method->guard == RW_HTTP_INGEST;
}

static int take_header(nghttp2_session *h2, const nghttp2_frame *frame, const uint8_t *name_bytes,
                       size_t n_name, const uint8_t *value_bytes, size_t n_value, uint8_t flags,
                       void *arg)
{
    struct rw_grpc_session *s = arg;
    struct rw_grpc_head *g = &s->grpc;
    struct rw_http_request *r = &s->head;
    const struct rw_str name = {(const char *)name_bytes, (int32_t)n_name};
    const struct rw_str value = {(const char *)value_bytes, (int32_t)n_value};
    (void)h2, (void)frame, (void)flags;
    g->bytes += n_name + n_value + 32;
    if (g->bytes <= RW_HTTP_HEADER_BYTES)
        rw_grpc_relay_note_header(&s->relay_head, name, value);
    if (g->bytes > RW_HTTP_HEADER_BYTES) {
        g->is_too_long = true;
    } else if (rw_str_is(name, ":path")) {
        g->method = rw_rpc_find_method(s->hub->all->methods, value);
        if (!g->method && rw_grpc_is_otlp_path(value))
            g->method = s->otlp_http;
    } else if (rw_str_is(name, ":method")) {
        g->is_post = rw_str_is(value, "POST");
    } else if ((name.n > 0 && name.p[0] == ':') || rw_str_is(name, "te")) {
        return 0; /* every call has them, and they say nothing here */
    } else if (rw_str_is(name, "content-type")) {
        g->is_grpc = rw_http_is_grpc_type(value);
        g->is_protobuf = memmem(value.p, n_value, "protobuf", strlen("protobuf"));
    } else if (rw_str_is(name, "grpc-timeout")) {
        g->timeout_us = rw_grpc_timeout_us(value);
        g->timeout_us -= !g->timeout_us;
    } else if (rw_str_is(name, "grpc-encoding")) {
        g->is_gzip = rw_str_is(value, "gzip");
        g->is_packed = !rw_str_is(value, "identity");
        (void)snprintf(g->encoding, sizeof(g->encoding), "%.*s", value.n, value.p);
    } else if (rw_str_is(name, "authorization")) {
        keep_header(s, r->authorization, sizeof(r->authorization), value);
    } else if (rw_str_is(name, "x-forwarded-for") || rw_str_is(name, "x-real-ip") ||
               rw_str_is(name, "forwarded")) {
        keep_header(s, r->forwarded_for, sizeof(r->forwarded_for), value);
    } else if (rw_str_is(name, "origin")) {
        keep_header(s, r->origin, sizeof(r->origin), value);
    } else if (rw_str_is(name, "x-rollway-topic")) {
        keep_header(s, r->topic, sizeof(r->topic), value);
    } else if (rw_str_is(name, "x-scope-orgid")) {
        keep_header(s, r->tenant, sizeof(r->tenant), value);
    } else if (rw_str_is(name, "accountid")) {
        keep_header(s, r->account_id, sizeof(r->account_id), value);
    } else if (rw_str_is(name, "projectid")) {
        keep_header(s, r->project_id, sizeof(r->project_id), value);
    } else {
        rw_http_note_header(r, name);
    }
    if (is_export(g) && !g->is_too_long)
        rw_grpc_export_header(&s->export_head, g->method != s->otlp_http, name, value);
    return 0;
}

static enum rw_rpc_status check_head(const struct rw_grpc_head *g, const char **ret_why)
{
    *ret_why = g->is_too_long      ? "the headers are too large"
               : g->timeout_us < 0 ? "grpc-timeout is malformed"
               : !g->method        ? "there is no such method"
               : g->is_packed && !g->is_gzip && !is_export(g)
                   ? "of the compressions, only gzip is known"
                   : NULL;
    return g->is_too_long      ? RW_RPC_RESOURCE_EXHAUSTED
           : g->timeout_us < 0 ? RW_RPC_INVALID_ARGUMENT
           : *ret_why          ? RW_RPC_UNIMPLEMENTED
                               : RW_RPC_OK;
}

static void prepare_export(struct stream *st)
{
    struct rw_grpc_session *s = st->session;
    struct rw_rpc_call *call = st->call;
    const char *head = rw_arena_cstr(&call->arena, rw_str(rw_buf_cstr(&s->export_head)));
    const char *encoding = rw_arena_cstr(&call->arena, rw_str(s->grpc.encoding));
    st->framer.keeps_compressed = s->grpc.is_packed;
    call->state = st->request = rw_rpc_array(call, 1, sizeof(*st->request));
    if (st->request && head && encoding && !s->export_head.failed)
        *st->request = (struct rw_rpc_export){s->server, head, .encoding = encoding};
    else
        rw_rpc_no_memory(call);
}

static void open_call(struct stream *st)
{
    struct rw_grpc_session *s = st->session;
    const struct rw_grpc_head *g = &s->grpc;
    const struct rw_rpc_caller caller = {s->peer, .topic = s->head.topic, s->head.tenant};
    const char *why;
    st->route = is_export(g) ? g->method->path : NULL;
    st->is_plain = is_export(g) && g->method == s->otlp_http;
    st->is_protobuf = g->is_protobuf;
    enum rw_rpc_status status = check_head(g, &why);
    rw_http_settle_tenant(&s->head);
    if (!status && g->method->guard != RW_HTTP_PUBLIC && (why = s->head.tenant_problem))
        status = RW_RPC_INVALID_ARGUMENT;
    if (status || !(st->call = rw_rpc_open(s->hub, g->method, &caller, g->timeout_us, &why))) {
        submit_status(st, "200", status ? status : rw_rpc_busy_status(g->method), why);
        return;
    }
    st->call->door = st;
    st->call->tell_door = pass_news_on;
    st->call->compresses = st->is_gzip = g->is_gzip && !st->is_plain;
    if (is_export(g))
        prepare_export(st);
    st->login = s->log_in(s, st->call);
}

static bool is_call(const struct rw_grpc_session *s)
{
    const struct rw_grpc_head *g = &s->grpc;
    if (g->bytes > RW_HTTP_HEADER_BYTES) /* the type may be among what was dropped */
        return g->method || g->is_grpc;
    return g->is_post && g->is_grpc != (g->method && g->method == s->otlp_http);
}

/* HTTP/1.1 takes much longer URLs. CONNECT has no path. */
static void open_relay(struct stream *st, bool has_body)
{
    struct rw_grpc_session *s = st->session;
    if (s->grpc.bytes > RW_HTTP_HEADER_BYTES || !s->relay_head.path.n)
        nghttp2_submit_rst_stream(s->h2, 0, st->id, NGHTTP2_HTTP_1_1_REQUIRED);
    else if (!(st->relay = rw_grpc_relay_new(s, st->id, has_body)))
        nghttp2_submit_rst_stream(s->h2, 0, st->id, NGHTTP2_REFUSED_STREAM);
}

static struct stream *open_stream(struct rw_grpc_session *s, int32_t id, bool has_body)
{
    struct stream *st = rw_alloc(sizeof(*st));
    if (!st || nghttp2_session_set_stream_user_data(s->h2, id, st)) {
        rw_free(st);
        nghttp2_submit_rst_stream(s->h2, 0, id, NGHTTP2_REFUSED_STREAM);
        return NULL;
    }
    *st = (struct stream){.session = s, .id = id};
    rw_list_push(&s->streams, &st->link);
    s->n_streams++;
    if (is_call(s))
        open_call(st);
    else
        open_relay(st, has_body);
    return st;
}

static void put_message(struct stream *st)
{
    if (st->request && !st->framer.prefix[0])
        st->request->encoding = NULL;
    rw_rpc_put(st->call, &st->framer.body);
    rw_rpc_hold(st->call, &st->held, 0);
    rw_rpc_note_partial(st->call, false);
}

static int take_frame(nghttp2_session *h2, const nghttp2_frame *frame, void *arg)
{
    struct rw_grpc_session *s = arg;
    const int32_t id = frame->hd.stream_id;
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK))
        s->taken = rw_load_be64(frame->ping.opaque_data);
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
        return 0;
    const bool is_last = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    struct stream *st = is_request(frame) ? open_stream(s, id, !is_last) : stream_of(h2, id);
    if (st && st->relay && is_last)
        rw_grpc_relay_end_request(st->relay);
    if (!st || !st->call || !is_last)
        return 0;
    if (st->is_plain)
        put_message(st);
    if (st->framer.n_prefix)
        rw_rpc_fail(st->call, RW_RPC_INVALID_ARGUMENT, RW_GRPC_CUT_MESSAGE);
    rw_rpc_end_input(st->call);
    return 0;
}

/* As rw_grpc_unframe(), for a message that ends with its stream. */
static int take_plain_body(struct rw_buf *body, struct rw_slice *rest, size_t bytes_max)
{
    if (body->n + rest->n > bytes_max)
        return RW_E_TOO_BIG;
    rw_buf_add(body, rest->p, rest->n);
    rest->n = 0;
    return body->failed ? RW_E_NOMEM : RW_E_SHORT;
}

static void take_messages(struct stream *st, struct rw_slice rest)
{
    struct rw_rpc_call *call = st->call;
    const size_t bytes_max = rw_rpc_message_bytes_max(call), before = st->framer.body.n;
    while (rest.n && rw_rpc_check_memory(call)) {
        const int code = st->is_plain ? take_plain_body(&st->framer.body, &rest, bytes_max)
                                      : rw_grpc_unframe(&st->framer, &rest, bytes_max, st->is_gzip);
        if (code == RW_OK)
            put_message(st);
        else if (code == RW_E_TOO_BIG)
            rw_rpc_fail_too_large(call);
        else if (code == RW_E_NOMEM)
            rw_rpc_no_memory(call);
        else if (code != RW_E_SHORT)
            rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, RW_GRPC_BAD_MESSAGE);
        rw_rpc_hold(call, &st->held, st->framer.body.cap);
    }
    if (st->framer.body.n / STREAM_WINDOW > before / STREAM_WINDOW)
        rw_rpc_note_partial(call, false); /* a large message that makes progress has not stalled */
    rw_rpc_note_partial(call, st->is_plain || st->framer.n_prefix > 0);
}

static int take_data(nghttp2_session *h2, uint8_t flags, int32_t id, const uint8_t *p, size_t n,
                     void *arg)
{
    struct stream *st = stream_of(h2, id);
    (void)flags, (void)arg;
    if (st && st->relay) {
        rw_grpc_relay_take_data(st->relay, rw_slice(p, n));
        return 0;
    }
    if (st && st->call) {
        take_messages(st, rw_slice(p, n));
        st->owed += n;
        give_window_back(st);
    }
    return nghttp2_session_consume_connection(h2, n) ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static void free_stream(struct stream *st)
{
    if (st->call) {
        st->session->log_out(st->login);
        rw_rpc_hold(st->call, &st->held, 0);
        rw_rpc_close_now(st->call);
    }
    rw_grpc_relay_free(st->relay);
    st->session->n_streams--;
    rw_list_remove(&st->link);
    rw_buf_deinit(&st->framer.body);
    rw_buf_deinit(&st->plain_reply);
    rw_free(st);
}

static int stream_was_closed(nghttp2_session *h2, int32_t id, uint32_t code, void *arg)
{
    struct stream *st = stream_of(h2, id);
    (void)code, (void)arg;
    if (st)
        free_stream(st);
    return 0;
}

/* ---- the session ---- */

int rw_grpc_session_init(struct rw_grpc_session *s)
{
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, RW_GRPC_STREAMS_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW},
        {NGHTTP2_SETTINGS_MAX_FRAME_SIZE, FRAME_BYTES},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, RW_HTTP_HEADER_BYTES}};
    nghttp2_session_callbacks *on = NULL;
    nghttp2_option *option = NULL;
    rw_list_init(&s->streams);
    rw_list_init(&s->flush.link);
    bool has_failed = nghttp2_session_callbacks_new(&on) || nghttp2_option_new(&option);
    if (!has_failed) {
        nghttp2_session_callbacks_set_on_begin_headers_callback(on, begin_headers);
        nghttp2_session_callbacks_set_on_header_callback(on, take_header);
        nghttp2_session_callbacks_set_on_frame_recv_callback(on, take_frame);
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, take_data);
        nghttp2_session_callbacks_set_send_data_callback(on, send_data);
        nghttp2_session_callbacks_set_on_frame_send_callback(on, frame_was_sent);
        nghttp2_session_callbacks_set_on_stream_close_callback(on, stream_was_closed);
        nghttp2_option_set_no_auto_window_update(option, 1);
        nghttp2_option_set_no_closed_streams(option, 1);
        nghttp2_option_set_stream_reset_rate_limit(option, UINT32_MAX, UINT32_MAX);
        has_failed = nghttp2_session_server_new2(&s->h2, on, s, option) ||
                     nghttp2_submit_settings(s->h2, 0, settings, RW_COUNT(settings)) ||
                     nghttp2_session_set_local_window_size(s->h2, 0, 0, CONNECTION_WINDOW);
    }
    nghttp2_session_callbacks_del(on);
    nghttp2_option_del(option);
    return has_failed ? RW_E_NOMEM : RW_OK;
}

void rw_grpc_session_deinit(struct rw_grpc_session *s)
{
    nghttp2_session_del(s->h2);
    s->h2 = NULL;
    for (struct rw_link *it; (it = rw_list_pop(&s->streams));)
        free_stream(RW_CONTAINER(it, struct stream, link));
    rw_list_remove(&s->flush.link);
    rw_buf_deinit(&s->export_head);
    rw_grpc_relay_deinit_head(&s->relay_head);
    rw_buf_deinit(&s->out);
}

int rw_grpc_session_receive(struct rw_grpc_session *s, struct rw_slice bytes)
{
    rw_rpc_flush_later(s->hub, &s->flush);
    return nghttp2_session_mem_recv(s->h2, bytes.p, bytes.n) < 0 ? RW_E_CORRUPT : RW_OK;
}

int rw_grpc_session_send(struct rw_grpc_session *s, size_t bytes)
{
    const uint8_t *p;
    ssize_t n = 0;
    s->out_max = bytes;
    if (s->sent - s->pinged >= PING_BYTES)
        rw_grpc_session_ping(s);
    while (s->out.n < bytes && !s->out.failed && (n = nghttp2_session_mem_send(s->h2, &p)) > 0)
        rw_buf_add(&s->out, p, (size_t)n);
    return n < 0 || s->out.failed ? RW_E_NOMEM : RW_OK;
}

bool rw_grpc_session_wants_input(const struct rw_grpc_session *s)
{
    return nghttp2_session_get_outbound_queue_size(s->h2) < QUEUED_FRAMES_MAX;
}

bool rw_grpc_session_is_over(const struct rw_grpc_session *s)
{
    return !nghttp2_session_want_read(s->h2) && !nghttp2_session_want_write(s->h2);
}

void rw_grpc_session_go_away(struct rw_grpc_session *s)
{
    nghttp2_submit_goaway(s->h2, 0, nghttp2_session_get_last_proc_stream_id(s->h2),
                          NGHTTP2_NO_ERROR, NULL, 0);
    rw_rpc_flush_later(s->hub, &s->flush);
}

void rw_grpc_session_ping(struct rw_grpc_session *s)
{
    uint8_t place[8];
    rw_store_be64(place, s->pinged = s->sent);
    nghttp2_submit_ping(s->h2, 0, place);
    rw_rpc_flush_later(s->hub, &s->flush);
}
