/*
 * The socket and the time of a gRPC connection. The HTTP server has accepted it and counts it as
 * one call that lasts. A silent client is pinged, because a group's member and a worker's locks
 * live as long as their connection.
 *
 * A ping waits behind the answers, and a proxy reads those only as fast as its client does. So
 * bytes that the peer takes are a sign of life too, and it gets longer while it has some to read.
 */
#include "base/mem.h"
#include "broker/grpc/grpc.h"
#include "broker/grpc/session.h"
#include "broker/http/login.h"
#include "broker/http/subrequest.h"
#include "broker/http/tunnel.h"
#include "broker/http/warnings.h"
#include "broker/rpc/otlp.h"

enum { READ_BYTES = 256 << 10, SEND_BYTES = 256 << 10, KEPT_BYTES = 4096 };
enum { FIRST_WINDOW_BYTES = 65535 }; /* every client takes so much, even if it does not read */
enum {
    TICK_US = 10000000,
    PING_US = 20000000,
    SILENT_US = 40000000,
    BEHIND_US = 600000000,
    IDLE_US = 150000000, /* without a call; one tick for a connection that never had one */
    STOP_US = 6000000,   /* longer than the calls' grace */
    LINGER_US = 500000
};

struct connection {
    struct rw_grpc_session session;
    struct rw_http_call *http;
    struct rw_sock *sock;
    size_t sent; /* of session.out */
    struct rw_timer tick;
    int64_t heard_us, busy_us;
    bool has_served, is_blocked, is_ending, lingers;
};

static struct connection *connection_of(struct rw_grpc_session *s)
{
    return RW_CONTAINER(s, struct connection, session);
}

static void close_connection(struct connection *c)
{
    struct rw_http_call *http = c->http;
    rw_timer_stop(http->shard->loop, &c->tick);
    rw_grpc_session_deinit(&c->session);
    rw_free(c);
    rw_http_hang_up(http);
}

/* ---- logins ---- */

/* In its call's arena. */
struct visitor {
    struct connection *connection;
    struct rw_rpc_call *call;
    struct rw_http_login *login;
};

static void obey_login(void *arg)
{
    struct visitor *v = arg;
    const struct rw_http_login *l = v->login;
    if (l->status) {
        rw_rpc_fail(v->call,
                    l->status == 401   ? RW_RPC_UNAUTHENTICATED
                    : l->status == 403 ? RW_RPC_PERMISSION_DENIED
                                       : RW_RPC_UNAVAILABLE,
                    "%s", l->why);
        return;
    }
    v->connection->busy_us = rw_rpc_now_us(v->call);
    v->connection->has_served = true;
    rw_rpc_admit(v->call, &l->who);
}

static void *log_in(struct rw_grpc_session *s, struct rw_rpc_call *call)
{
    struct connection *c = connection_of(s);
    struct visitor *v = rw_rpc_array(call, 1, sizeof(*v));
    if (!v)
        return NULL;
    *v = (struct visitor){c, call,
                          rw_http_login_new(c->http, call->method->guard, &s->head, obey_login, v)};
    if (!v->login) {
        rw_rpc_no_memory(call);
        return NULL;
    }
    /* The next call overwrites the head. A pending login ends with a user, or ends the call. */
    call->caller.limits =
        rw_http_limits_of(c->http, &s->head, v->login->is_pending || v->login->who.name);
    if (!v->login->is_pending)
        obey_login(v);
    return v->login;
}

static void log_out(void *login)
{
    rw_http_login_free(login);
}

/* The server has its own deadlines for the request, and checks its sender. */
static struct rw_http_tunnel *open_tunnel(struct rw_grpc_session *s, void (*changed)(void *arg),
                                          void *arg)
{
    struct connection *c = connection_of(s);
    c->busy_us = rw_shard_now_us(c->http->shard);
    c->has_served = true;
    return rw_http_tunnel_open(c->http, changed, arg);
}

/* ---- out ---- */

static void warn_rejected(struct rw_grpc_session *s, const char *route, int status, const char *why)
{
    rw_http_warn_rejected(connection_of(s)->http, route, status, why);
}

/* False: the connection is lost. */
static bool send_output(struct connection *c)
{
    struct rw_buf *out = &c->session.out;
    size_t n = 0;
    if (!out->n && rw_grpc_session_send(&c->session, SEND_BYTES))
        return false;
    if (!out->n)
        return true;
    const bool is_all = out->n < SEND_BYTES && !c->sent;
    const int code =
        rw_sock_send(c->sock, &(struct rw_iov){out->p + c->sent, out->n - c->sent}, 1, false, &n);
    c->sent += code ? 0 : n;
    c->is_blocked = c->sent < out->n;
    if (!c->is_blocked)
        c->sent = out->n = 0;
    /* The other connections have their turn before the rest is sent. */
    c->is_blocked |= !is_all;
    return code == RW_OK || code == RW_E_AGAIN || code == RW_E_NOMEM;
}

static void flush_connection(struct rw_rpc_flush *f)
{
    struct connection *c = connection_of(RW_CONTAINER(f, struct rw_grpc_session, flush));
    if (!c->is_blocked && !c->lingers && !send_output(c)) {
        close_connection(c);
        return;
    }
    if (!c->is_blocked && !c->lingers && rw_grpc_session_is_over(&c->session)) {
        /* The peer may still send; closing now could reset what it has not read yet. */
        rw_sock_shutdown_write(c->sock);
        c->is_ending = c->lingers = true;
        rw_timer_start_in(c->http->shard->loop, &c->tick, LINGER_US);
    }
    const bool reads = c->lingers || rw_grpc_session_wants_input(&c->session);
    rw_sock_want(c->sock, (reads ? RW_NET_READ : 0u) | (c->is_blocked ? RW_NET_WRITE : 0u));
}

/* ---- in ---- */

/* False: the connection is lost. */
static bool receive_input(struct connection *c)
{
    struct rw_buf *room = &c->session.hub->input;
    size_t n = 0;
    rw_buf_clear(room);
    const int code = rw_buf_reserve(room, READ_BYTES)
                         ? rw_sock_recv(c->sock, room->p, READ_BYTES, &n)
                         : RW_E_LIMIT;
    if (code || n == 0)
        return code == RW_E_AGAIN || code == RW_E_NOMEM;
    c->heard_us = rw_shard_now_us(c->http->shard);
    return c->lingers || rw_grpc_session_receive(&c->session, rw_slice(room->p, n)) == RW_OK;
}

static void socket_is_ready(struct rw_http_call *http, unsigned events)
{
    struct connection *c = http->state;
    /* What came before a hang-up may be the last commit. */
    if (((events & (RW_NET_READ | RW_NET_HANGUP)) && !receive_input(c)) ||
        (events & RW_NET_HANGUP)) {
        close_connection(c);
    } else if (events & RW_NET_WRITE) {
        c->is_blocked = false;
        c->heard_us = rw_shard_now_us(c->http->shard);
        rw_rpc_flush_later(c->session.hub, &c->session.flush);
    }
}

/* ---- time ---- */

static void begin_ending(struct rw_http_call *http)
{
    struct connection *c = http->state;
    if (c->is_ending)
        return;
    c->is_ending = true;
    rw_grpc_session_go_away(&c->session);
    rw_timer_start_in(http->shard->loop, &c->tick, STOP_US);
}

static void watch_time(struct rw_timer *t)
{
    struct connection *c = RW_CONTAINER(t, struct connection, tick);
    struct rw_grpc_session *s = &c->session;
    const int64_t now_us = rw_shard_now_us(c->http->shard);
    const bool is_behind = s->sent > FIRST_WINDOW_BYTES && s->taken < s->sent;
    if (c->is_ending || now_us - c->heard_us >= (is_behind ? BEHIND_US : SILENT_US)) {
        close_connection(c);
        return;
    }
    rw_timer_start_in(c->http->shard->loop, t, TICK_US);
    if (!s->out.n && s->out.cap > KEPT_BYTES)
        rw_buf_deinit(&s->out);
    if (s->n_streams || is_behind)
        c->busy_us = now_us;
    if (!c->has_served || now_us - c->busy_us >= IDLE_US)
        begin_ending(c->http);
    else if (is_behind ? s->pinged < s->sent : now_us - c->heard_us >= PING_US)
        rw_grpc_session_ping(s);
}

void rw_grpc_connection(struct rw_http_call *http)
{
    struct connection *c = rw_zalloc(sizeof(*c));
    if (!c) {
        rw_http_hang_up(http);
        return;
    }
    c->session.hub = rw_rpc_hub_of(http->shard);
    c->session.flush.run = flush_connection;
    c->session.log_in = log_in;
    c->session.log_out = log_out;
    c->session.peer = http->peer;
    c->session.server = rw_http_server_of(http);
    c->session.otlp_http = &rw_rpc_otlp_http;
    c->session.warn_rejected = warn_rejected;
    c->session.open_tunnel = open_tunnel;
    /* The check of the host's name is against web pages. No browser speaks cleartext HTTP/2, and
     * over TLS the broker picks HTTP/1.1 if the client offers it. */
    memcpy(c->session.head.host, "localhost", sizeof("localhost"));
    c->http = http;
    c->sock = rw_http_socket(http);
    c->tick.fire = watch_time;
    c->heard_us = c->busy_us = rw_shard_now_us(http->shard);
    http->state = c;
    http->ready = socket_is_ready;
    http->cancel = begin_ending;
    rw_timer_start_in(http->shard->loop, &c->tick, TICK_US);
    if (rw_grpc_session_init(&c->session) || rw_grpc_session_receive(&c->session, http->body))
        close_connection(c);
}
