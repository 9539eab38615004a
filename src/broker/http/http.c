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
#include "broker/connection/listener.h"

enum { BACKLOG = 512, FILES_SHARE = 16, CONNECTIONS_LEAST = 128, CONNECTIONS_MOST = 1024 };

#define IDLE_US          (150 * INT64_C(1000000)) /* scrapes are a minute apart, or less */
#define REQUEST_US       (10 * INT64_C(1000000))
#define ANSWER_US        (30 * INT64_C(1000000))
#define STREAM_US        (600 * INT64_C(1000000)) /* a person may be reading in a pager */
#define PING_US          (25 * INT64_C(1000000))  /* proxies close silent WebSockets */
#define BODY_US_PER_BYTE 100 /* a body may take as long as it needs at 10 kB/s */
#define BODIES_MAX       4   /* all bodies together, in units of the largest */

static struct rw_loop *loop_of(const struct rw_http_conn *c)
{
    return c->call.shard->loop;
}

static void within(struct rw_http_conn *c, int64_t us)
{
    rw_timer_start_in(loop_of(c), &c->deadline, us);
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

void rw_http_report_if_idle(struct rw_http_front *f)
{
    int left = f->closing ? f->count + f->is_sampling : f->calls;
    if (left || f->logins || !f->idle)
        return;
    void (*idle)(void *) = f->idle;
    f->idle = NULL;
    idle(f->idle_arg);
}

static void clear_call(struct rw_http_conn *c)
{
    if (c->counted != RW_HTTP_PUBLIC) {
        c->http->calls[c->counted]--;
        c->front->calls--;
    }
    c->counted = RW_HTTP_PUBLIC;
    if (c->body_counted) {
        c->http->body_bytes -= c->body_counted;
        rw_metric_add(c->call.shard->metrics, RW_METRIC_USED_BY_HTTP, -(int64_t)c->body_counted);
    }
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
    struct rw_http_front *f = c->front;
    clear_call(c);
    rw_buf_deinit(&c->out);
    rw_free(c);
    f->http->count--;
    f->count--;
    rw_http_report_if_idle(f);
}

static void cancel_call(struct rw_http_conn *c)
{
    void (*cancel)(struct rw_http_call *) = c->call.cancel;
    c->call.cancel = c->call.drained = NULL;
    c->call.why_canceled = c->login && c->login->status ? c->login->why : "the broker is stopping";
    if (cancel)
        cancel(&c->call);
}

void rw_http_drop(struct rw_http_conn *c)
{
    rw_sock_close(c->sock);
    c->sock = NULL;
    rw_timer_stop(loop_of(c), &c->deadline);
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
        rw_http_drop(c);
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
    rw_http_report_if_idle(c->front);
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
    rw_http_drop(c);
}

static void begin_http2(struct rw_http_conn *c, size_t n)
{
    c->phase = RW_HTTP_HANDLING;
    c->call.body = rw_slice(c->in, n);
    rw_timer_stop(loop_of(c), &c->deadline);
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
    const size_t all = h->body_bytes;
    rw_metric_add(c->call.shard->metrics, RW_METRIC_USED_BY_HTTP, (int64_t)more);
    int64_t earned =
        c->deadline.at_us - rw_loop_now_us(loop_of(c)) + (int64_t)more * BODY_US_PER_BYTE;
    within(c, earned < ANSWER_US ? earned : ANSWER_US);
    const size_t others_max = h->args.policy.other_bodies_bytes;
    return c->body_counted <= RW_HTTP_BODY_BYTES ||
           (all <= BODIES_MAX * h->args.policy.body_bytes_max &&
            (!others_max || all - c->body_counted <= others_max));
}

static void begin_call(struct rw_http_conn *c)
{
    c->phase = RW_HTTP_HANDLING;
    c->call.body =
        rw_slice(c->parse.body.n ? c->parse.body.p : (const uint8_t *)"", c->parse.body.n);
    rw_timer_stop(loop_of(c), &c->deadline);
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

static void note_use(struct rw_http_conn *c)
{
    c->used_us = rw_shard_now_us(c->call.shard);
    rw_list_remove(&c->link);
    rw_list_push(&c->front->conns, &c->link);
}

static void read_some(struct rw_http_conn *c)
{
    size_t n;
    int code = rw_sock_recv(c->sock, c->in, sizeof(c->in), &n);
    if (code == RW_E_AGAIN || code == RW_E_NOMEM)
        return;
    if (code || n == 0) {
        rw_http_drop(c);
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
        c->http->args.broker->service->http2 && !rw_http_is_tunnel(c->sock)) {
        begin_http2(c, n);
        return;
    }
    c->in_at = 0;
    c->in_n = n;
    note_use(c);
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
        rw_timer_stop(loop_of(c), &c->deadline);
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
        rw_http_drop(c);
    else if ((events & RW_NET_READ) && wants_input(c))
        read_some(c);
}

/* ---- coming to a front shard ---- */

static void join_front(struct rw_http_conn *c, struct rw_http_front *f)
{
    c->front = f;
    c->call.shard = f->shard;
    f->count++;
    rw_list_init(&c->link);
    note_use(c);
}

void rw_http_take_socket(struct rw_http_front *f, struct rw_http_front *home,
                         struct rw_sock *take_sock)
{
    struct rw_http_conn *c = rw_zalloc(sizeof(*c));
    if (!c) {
        rw_sock_close(take_sock);
        f->http->count--;
        return;
    }
    c->http = f->http;
    c->home = home;
    c->sock = take_sock;
    c->deadline.fire = deadline;
    rw_buf_init(&c->out);
    rw_http_parser_init(&c->parse);
    c->parse.admit = rw_http_admit;
    c->call = (struct rw_http_call){.req = &c->parse.req, .peer = take_sock->peer};
    join_front(c, f);
    if ((!rw_http_is_tunnel(c->sock) &&
         !rw_gate_accept(f->shard, rw_gate_of(f->shard->broker, RW_GATE_HTTP), &c->sock)) ||
        rw_sock_attach(c->sock, loop_of(c), on_ready, c) != RW_OK) {
        rw_http_drop(c);
        return;
    }
    within(c, IDLE_US);
    rw_sock_want(c->sock, RW_NET_READ);
}

static void move_arrived(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_http_conn *c = RW_CONTAINER(m, struct rw_http_conn, move);
    join_front(c, rw_http_front_for(c));
    rw_metric_add(s->metrics, RW_METRIC_USED_BY_HTTP, (int64_t)c->body_counted);
    if (c->login)
        rw_http_login_resume(c->login, s);
    if (rw_sock_attach(c->sock, s->loop, on_ready, c) != RW_OK || c->front->closing) {
        rw_http_hang_up(&c->call);
        return;
    }
    rw_http_route(c);
    watch(c);
}

/* It is sent before this shard reports its close, and so arrives before any loop ends. */
static void move_departs(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_http_conn *c = RW_CONTAINER(m, struct rw_http_conn, move);
    if (!c->sock) {
        free_conn(c);
    } else if (rw_sock_detach(&c->sock) != RW_OK) {
        rw_http_hang_up(&c->call);
    } else {
        rw_metric_add(s->metrics, RW_METRIC_USED_BY_HTTP, -(int64_t)c->body_counted);
        rw_list_remove(&c->link);
        c->front->count--;
        m->run = move_arrived;
        rw_shard_send(rw_http_front_for(c)->shard, m);
    }
}

/* It departs a turn later: the callers still use it, and TLS may have an event on its way. */
void rw_http_move(struct rw_http_conn *c)
{
    if (c->login)
        rw_http_login_pause(c->login);
    watch(c);
    c->move.run = move_departs;
    rw_shard_send(c->call.shard, &c->move);
}

/* ---- the server ---- */

struct rw_http *rw_http_new(const struct rw_http_args *args)
{
    const struct rw_broker *b = args->broker;
    struct rw_http *h = rw_zalloc(sizeof(*h) + (size_t)b->n_fronts * sizeof(*h->fronts));
    if (!h || b->env->sync->mutex_new(b->env->sync, &h->arrival_mutex)) {
        rw_free(h);
        return NULL;
    }
    h->args = *args;
    int64_t share = args->files_max / FILES_SHARE;
    h->count_max = share < CONNECTIONS_LEAST  ? CONNECTIONS_LEAST
                   : share > CONNECTIONS_MOST ? CONNECTIONS_MOST
                                              : (int)share;
    for (int i = 0; i < b->n_fronts; i++) {
        h->fronts[i] = (struct rw_http_front){.http = h, .shard = rw_front_shard(b, i)};
        rw_list_init(&h->fronts[i].conns);
    }
    return h;
}

int rw_http_bind(struct rw_http *h, const char *host, uint16_t port, struct rw_err *ret_err)
{
    return rw_broker_bind(h->args.broker, host, port, &h->listener, ret_err);
}

uint16_t rw_http_port(const struct rw_http *h)
{
    return rw_listener_port(h->listener);
}

int rw_http_open(struct rw_http *h)
{
    return rw_listener_open(h->listener, h->fronts->shard->loop, BACKLOG, rw_http_accepted, h);
}

void rw_http_serve(struct rw_http *h)
{
    h->serving = true;
    rw_http_start_sampler(h);
}

void rw_http_drain(struct rw_http *h, struct rw_shard *front, void (*drained)(void *arg), void *arg)
{
    struct rw_http_front *f = rw_http_front_at(h, front);
    h->serving = false;
    if (f == h->fronts)
        rw_http_stop_sampler(h);
    RW_LIST_EACH (it, &f->conns)
        cancel_call(RW_CONTAINER(it, struct rw_http_conn, link));
    f->idle = drained;
    f->idle_arg = arg;
    rw_http_report_if_idle(f);
}

void rw_http_close(struct rw_http *h, struct rw_shard *front, void (*closed)(void *arg), void *arg)
{
    struct rw_http_front *f = rw_http_front_at(h, front);
    f->closing = true;
    f->idle = closed;
    f->idle_arg = arg;
    if (f == h->fronts) {
        rw_http_stop_sampler(h);
        rw_listener_close(h->listener);
        h->listener = NULL;
    }
    /* Those with a scrape under way are dropped too, and freed when it is back. */
    while (!rw_list_empty(&f->conns))
        rw_http_drop(RW_CONTAINER(f->conns.next, struct rw_http_conn, link));
    rw_http_report_if_idle(f);
}

void rw_http_free(struct rw_http *h)
{
    if (!h)
        return;
    struct rw_sync *sync = h->args.broker->env->sync;
    rw_listener_close(h->listener);
    sync->mutex_free(sync, h->arrival_mutex);
    rw_free(h);
}
