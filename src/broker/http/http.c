/*
 * Sockets and time of the HTTP server. One request of a connection at a time; the next one is
 * parsed when the answer has left. Each state has a deadline: a peer that sends or reads a byte now
 * and then does not keep a connection.
 */
#include "broker/http/http.h"

#include "base/assert.h"
#include "base/mem.h"
#include "broker/connection/login.h"
#include "broker/http/http_private.h"
#include "broker/http/login.h"
#include "broker/metrics/metrics.h"
#include "broker/service.h"

enum { BACKLOG = 512, FILES_SHARE = 16, CONNECTIONS_LEAST = 128, CONNECTIONS_MOST = 1024 };

#define IDLE_US          (150 * INT64_C(1000000)) /* scrapes are a minute apart, or less */
#define REQUEST_US       (10 * INT64_C(1000000))
#define ANSWER_US        (30 * INT64_C(1000000))
#define STREAM_US        (600 * INT64_C(1000000)) /* a person may be reading in a pager */
#define PING_US          (25 * INT64_C(1000000))  /* proxies close silent WebSockets */
#define BODY_US_PER_BYTE 100 /* a body may take as long as it needs at 10 kB/s */
#define BODIES_MAX       4   /* all bodies together, in units of the largest */

static struct rw_loop *loop_of(const struct rw_http *h)
{
    return h->args.broker->front->loop;
}

static void within(struct rw_http_conn *c, int64_t us)
{
    rw_timer_start_in(loop_of(c->http), &c->deadline, us);
}

/* While a handler that can be canceled works, reading is how we learn that the peer has left. */
static bool wants_input(const struct rw_http_conn *c)
{
    if (c->phase == RW_HTTP_HANDLING)
        return c->call.cancel && c->in_at == c->in_n && !rw_http_stream_is_full(&c->call);
    if (c->login && c->login->is_pending) /* a stranger's body takes no memory */
        return false;
    return c->phase != RW_HTTP_FINISHING;
}

static void watch(struct rw_http_conn *c)
{
    bool writes = c->out.n || c->out.failed || c->phase == RW_HTTP_FINISHING;
    rw_sock_want(c->sock, (wants_input(c) ? RW_NET_READ : 0u) | (writes ? RW_NET_WRITE : 0u));
}

/* ---- the end of calls and connections ---- */

void rw_http_report_if_idle(struct rw_http *h)
{
    int left = h->closing ? h->count + h->is_sampling
                          : h->calls[RW_HTTP_SEARCH] + h->calls[RW_HTTP_INGEST] +
                                h->calls[RW_HTTP_RPC] + h->calls[RW_HTTP_SCHEMAS];
    if (left || h->logins || !h->idle)
        return;
    void (*idle)(void *) = h->idle;
    h->idle = NULL;
    idle(h->idle_arg);
}

static void clear_call(struct rw_http_conn *c)
{
    if (c->counted != RW_HTTP_PUBLIC)
        c->http->calls[c->counted]--;
    c->counted = RW_HTTP_PUBLIC;
    c->http->body_bytes -= c->body_counted;
    if (c->body_counted)
        rw_metric_add(c->call.shard->metrics, RW_METRIC_USED_BY_HTTP, -(int64_t)c->body_counted);
    c->body_counted = 0;
    c->route = NULL;
    rw_http_login_free(c->login);
    c->login = NULL;
    c->is_routed = false;
    rw_buf_deinit(&c->parse.body);
    rw_buf_deinit(&c->parse.long_query);
    c->parse.req.query = "";
    rw_buf_deinit(&c->call.headers);
    rw_arena_deinit(&c->call.arena);
    c->call =
        (struct rw_http_call){.shard = c->call.shard, .req = c->call.req, .peer = c->call.peer};
}

static void free_conn(struct rw_http_conn *c)
{
    struct rw_http *h = c->http;
    clear_call(c);
    rw_buf_deinit(&c->out);
    rw_free(c);
    h->count--;
    rw_http_report_if_idle(h);
}

static void cancel_call(struct rw_http_conn *c)
{
    void (*cancel)(struct rw_http_call *) = c->call.cancel;
    c->call.cancel = c->call.drained = NULL;
    c->call.why_canceled = c->login && c->login->status ? c->login->why : "the broker is stopping";
    if (cancel)
        cancel(&c->call);
}

static void drop(struct rw_http_conn *c)
{
    rw_sock_close(c->sock);
    c->sock = NULL;
    rw_timer_stop(loop_of(c->http), &c->deadline);
    rw_list_remove(&c->link);
    if (c->phase == RW_HTTP_HANDLING)
        cancel_call(c);
    else
        free_conn(c);
}

static void deadline(struct rw_timer *t)
{
    struct rw_http_conn *c = RW_CONTAINER(t, struct rw_http_conn, deadline);
    if (c->framing != RW_HTTP_WEBSOCKET || !c->call.cancel || c->out.n) {
        drop(c);
        return;
    }
    rw_websocket_put_frame(&c->out, RW_WEBSOCKET_PING, "", 0);
    rw_http_flush(c);
}

void rw_http_end_call(struct rw_http_conn *c)
{
    if (!c->sock) {
        free_conn(c);
        return;
    }
    clear_call(c);
    c->phase = RW_HTTP_FINISHING;
    within(c, c->framing == RW_HTTP_WHOLE ? ANSWER_US : STREAM_US);
    watch(c);
    rw_http_report_if_idle(c->http);
}

/* ---- HTTP/2 ---- */

struct rw_sock *rw_http_socket(struct rw_http_call *call)
{
    return rw_http_conn_of(call)->sock;
}

void rw_http_hang_up(struct rw_http_call *call)
{
    struct rw_http_conn *c = rw_http_conn_of(call);
    c->phase = RW_HTTP_FINISHING;
    drop(c);
}

static void begin_http2(struct rw_http_conn *c, size_t n)
{
    c->phase = RW_HTTP_HANDLING;
    c->call.body = rw_slice(c->in, n);
    rw_timer_stop(loop_of(c->http), &c->deadline);
    if (!rw_http_hand_over(c))
        rw_http_hang_up(&c->call);
}

/* ---- reading ---- */

/* False: all bodies together take too much memory. */
static bool count_body(struct rw_http_conn *c)
{
    struct rw_http *h = c->http;
    size_t more = c->parse.body.n + c->parse.long_query.n - c->body_counted;
    if (!more)
        return true;
    c->body_counted += more;
    h->body_bytes += more;
    rw_metric_add(c->call.shard->metrics, RW_METRIC_USED_BY_HTTP, (int64_t)more);
    int64_t earned =
        c->deadline.at_us - rw_loop_now_us(loop_of(h)) + (int64_t)more * BODY_US_PER_BYTE;
    within(c, earned < ANSWER_US ? earned : ANSWER_US);
    const size_t others_max = h->args.policy.other_bodies_bytes;
    return c->body_counted <= RW_HTTP_BODY_BYTES ||
           (h->body_bytes <= BODIES_MAX * h->args.policy.body_bytes_max &&
            (!others_max || h->body_bytes - c->body_counted <= others_max));
}

static void begin_call(struct rw_http_conn *c)
{
    c->phase = RW_HTTP_HANDLING;
    c->call.body =
        rw_slice(c->parse.body.n ? c->parse.body.p : (const uint8_t *)"", c->parse.body.n);
    rw_timer_stop(loop_of(c->http), &c->deadline);
    if (!c->login || !c->login->is_pending)
        rw_http_route(c);
}

void rw_http_login_changed(void *conn)
{
    struct rw_http_conn *c = conn;
    if (c->is_routed) {
        cancel_call(c);
    } else if (!c->sock) {
        rw_http_end_call(c);
    } else if (c->phase == RW_HTTP_HANDLING) {
        rw_http_route(c);
    } else if (c->login->status) {
        c->parse.req.keep_alive = false; /* the rest of the body is not read */
        begin_call(c);
    } else {
        watch(c);
    }
}

/* Parses what has arrived, up to one request. */
static void parse_input(struct rw_http_conn *c)
{
    while (c->in_at < c->in_n && c->phase == RW_HTTP_READING) {
        size_t used;
        if (!c->parse.begun) /* from the first byte on, not from the last */
            within(c, REQUEST_US);
        enum rw_http_parse got =
            rw_http_parse(&c->parse, c->in + c->in_at, c->in_n - c->in_at, &used);
        c->in_at += used;
        if (!count_body(c) && got == RW_HTTP_MORE)
            c->parse.req.refuse = 429;
        if (got != RW_HTTP_MORE || c->parse.req.refuse)
            begin_call(c);
        else if (c->parse.continue_due)
            rw_buf_add_str(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
        c->parse.continue_due = false;
    }
    watch(c);
}

static void read_some(struct rw_http_conn *c)
{
    size_t n;
    int code = rw_sock_recv(c->sock, c->in, sizeof(c->in), &n);
    if (code == RW_E_AGAIN || code == RW_E_NOMEM)
        return;
    if (code || n == 0) {
        drop(c);
        return;
    }
    if (c->phase == RW_HTTP_LINGERING)
        return;
    if (c->framing == RW_HTTP_WEBSOCKET) {
        rw_websocket_read(&c->websocket, rw_slice(c->in, n), &c->out);
        if (c->websocket.closed)
            cancel_call(c);
        watch(c);
        return;
    }
    if (c->phase == RW_HTTP_READING && !c->parse.begun && n >= 4 && !memcmp(c->in, "PRI ", 4) &&
        c->http->args.broker->service->http2) {
        begin_http2(c, n);
        return;
    }
    c->in_at = 0;
    c->in_n = n;
    rw_list_remove(&c->link);
    rw_list_push(&c->http->conns, &c->link);
    parse_input(c);
}

/* ---- sending ---- */

void rw_http_flush(struct rw_http_conn *c)
{
    if (!c->sock)
        return;
    within(c, STREAM_US);
    watch(c);
}

static void stream_drained(struct rw_http_conn *c)
{
    if (c->framing == RW_HTTP_WEBSOCKET)
        within(c, PING_US);
    else
        rw_timer_stop(loop_of(c->http), &c->deadline);
    if (c->call.drained)
        c->call.drained(&c->call);
}

static void answer_sent(struct rw_http_conn *c)
{
    rw_buf_deinit(&c->out);
    c->framing = RW_HTTP_WHOLE;
    if (!c->parse.req.keep_alive) {
        /* The peer may still send; closing now could reset what it has not read yet. */
        rw_sock_shutdown_write(c->sock);
        c->phase = RW_HTTP_LINGERING;
        c->in_at = c->in_n;
        within(c, ANSWER_US);
        return;
    }
    c->phase = RW_HTTP_READING;
    rw_http_parser_next(&c->parse);
    within(c, IDLE_US);
    parse_input(c);
}

/* False: the connection is lost. */
static bool send_some(struct rw_http_conn *c)
{
    if (c->out.failed)
        return false;
    if (c->sent < c->out.n) {
        struct rw_iov iov = {c->out.p + c->sent, c->out.n - c->sent};
        size_t n;
        int code = rw_sock_send(c->sock, &iov, 1, false, &n);
        if (code)
            return code == RW_E_AGAIN || code == RW_E_NOMEM;
        c->sent += n;
    }
    if (c->sent < c->out.n)
        return true;
    c->sent = c->out.n = 0;
    if (c->phase == RW_HTTP_HANDLING)
        stream_drained(c);
    else if (c->phase == RW_HTTP_FINISHING)
        answer_sent(c);
    watch(c);
    return true;
}

static void on_ready(void *arg, unsigned events)
{
    struct rw_http_conn *c = arg;
    if (c->call.ready)
        c->call.ready(&c->call, events);
    else if ((events & RW_NET_HANGUP) || ((events & RW_NET_WRITE) && !send_some(c)))
        drop(c);
    else if ((events & RW_NET_READ) && wants_input(c))
        read_some(c);
}

/* ---- the server ---- */

/* The least recently used connection makes room, best one that is owed no answer: a probe must come
 * through although somebody keeps all the others busy doing nothing. */
static void evict(struct rw_http *h)
{
    struct rw_http_conn *unread = NULL;
    RW_LIST_EACH (it, &h->conns) {
        struct rw_http_conn *c = RW_CONTAINER(it, struct rw_http_conn, link);
        if (c->phase == RW_HTTP_READING || c->phase == RW_HTTP_LINGERING) {
            drop(c);
            return;
        }
        if (c->phase == RW_HTTP_FINISHING && !unread)
            unread = c;
    }
    if (unread)
        drop(unread);
}

static void accepted(void *arg, struct rw_sock *take_sock)
{
    struct rw_http *h = arg;
    if (h->count >= h->count_max)
        evict(h);
    struct rw_http_conn *c = h->count < h->count_max ? rw_zalloc(sizeof(*c)) : NULL;
    if (!c) {
        rw_sock_close(take_sock);
        return;
    }
    c->http = h;
    c->sock = take_sock;
    c->deadline.fire = deadline;
    rw_buf_init(&c->out);
    rw_http_parser_init(&c->parse);
    c->parse.admit = rw_http_admit;
    c->call = (struct rw_http_call){
        .shard = h->args.broker->front, .req = &c->parse.req, .peer = take_sock->peer};
    rw_list_push(&h->conns, &c->link);
    h->count++;
    if (!rw_gate_accept(c->call.shard, rw_gate_of(h->args.broker, RW_GATE_HTTP), &c->sock) ||
        rw_sock_attach(c->sock, loop_of(h), on_ready, c) != RW_OK) {
        drop(c);
        return;
    }
    within(c, IDLE_US);
    rw_sock_want(c->sock, RW_NET_READ);
}

struct rw_http *rw_http_new(const struct rw_http_args *args)
{
    struct rw_http *h = rw_zalloc(sizeof(*h));
    if (!h)
        return NULL;
    h->args = *args;
    int64_t share = args->files_max / FILES_SHARE;
    h->count_max = share < CONNECTIONS_LEAST  ? CONNECTIONS_LEAST
                   : share > CONNECTIONS_MOST ? CONNECTIONS_MOST
                                              : (int)share;
    rw_list_init(&h->conns);
    return h;
}

int rw_http_bind(struct rw_http *h, const char *host, uint16_t port, struct rw_err *ret_err)
{
    return rw_net_bind(h->args.broker->net, host, port, &h->listener, ret_err);
}

uint16_t rw_http_port(const struct rw_http *h)
{
    return rw_listener_port(h->listener);
}

int rw_http_open(struct rw_http *h)
{
    return rw_listener_open(h->listener, loop_of(h), BACKLOG, accepted, h);
}

void rw_http_serve(struct rw_http *h)
{
    h->serving = true;
    rw_http_start_sampler(h);
}

void rw_http_drain(struct rw_http *h, void (*drained)(void *arg), void *arg)
{
    h->serving = false;
    rw_http_stop_sampler(h);
    RW_LIST_EACH (it, &h->conns)
        cancel_call(RW_CONTAINER(it, struct rw_http_conn, link));
    h->idle = drained;
    h->idle_arg = arg;
    rw_http_report_if_idle(h);
}

void rw_http_close(struct rw_http *h, void (*closed)(void *arg), void *arg)
{
    h->closing = true;
    rw_http_stop_sampler(h);
    h->idle = closed;
    h->idle_arg = arg;
    rw_listener_close(h->listener);
    h->listener = NULL;
    /* Those with a scrape under way are dropped too, and freed when it is back. */
    while (!rw_list_empty(&h->conns))
        drop(RW_CONTAINER(h->conns.next, struct rw_http_conn, link));
    rw_http_report_if_idle(h);
}

void rw_http_free(struct rw_http *h)
{
    if (!h)
        return;
    rw_listener_close(h->listener);
    rw_free(h->ingest_cuts);
    rw_free(h);
}

struct rw_ingest_cuts **rw_http_ingest_cuts(struct rw_http_call *call)
{
    return &rw_http_conn_of(call)->http->ingest_cuts;
}
