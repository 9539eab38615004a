/*
 * The socket and the time of a gRPC connection. The HTTP server has accepted it and counts it as
 * one call that lasts. A silent client is pinged, because a group's member and a worker's locks
 * live as long as their connection.
 */
#include "base/mem.h"
#include "broker/grpc/grpc.h"
#include "broker/grpc/session.h"

enum { READ_BYTES = 256 << 10, SEND_BYTES = 256 << 10, KEPT_BYTES = 4096 };
enum {
    TICK_US = 10000000,
    PING_US = 20000000,
    SILENT_US = 40000000,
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
    bool is_blocked, is_ending, lingers;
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

static enum rw_rpc_status admit_call(struct rw_grpc_session *s, enum rw_http_guard guard,
                                     struct rw_rpc_caller *ret_caller, const char **ret_why)
{
    struct connection *c = connection_of(s);
    const int status = rw_http_check_guard(c->http, guard, &s->head, ret_why);
    *ret_caller = (struct rw_rpc_caller){c->http->peer, c->http->principal,
                                         rw_http_why_no_changes(c->http, &s->head), s->head.topic,
                                         s->head.tenant};
    memcpy(ret_caller->who.ip, c->http->peer.ip, sizeof(ret_caller->who.ip));
    if (!status)
        c->busy_us = rw_shard_now_us(c->http->shard);
    return status == 401 ? RW_RPC_UNAUTHENTICATED : status ? RW_RPC_PERMISSION_DENIED : RW_RPC_OK;
}

/* ---- out ---- */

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
    if ((events & RW_NET_HANGUP) || ((events & RW_NET_READ) && !receive_input(c))) {
        close_connection(c);
    } else if (events & RW_NET_WRITE) {
        c->is_blocked = false;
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
    if (c->is_ending || now_us - c->heard_us >= SILENT_US) {
        close_connection(c);
        return;
    }
    rw_timer_start_in(c->http->shard->loop, t, TICK_US);
    if (!s->out.n && s->out.cap > KEPT_BYTES)
        rw_buf_deinit(&s->out);
    if (s->n_streams)
        c->busy_us = now_us;
    if (!s->has_served || now_us - c->busy_us >= IDLE_US)
        begin_ending(c->http);
    else if (now_us - c->heard_us >= PING_US)
        rw_grpc_session_ping(s);
}

void rw_grpc_connection(struct rw_http_call *http)
{
    struct connection *c = rw_zalloc(sizeof(*c));
    if (!c) {
        rw_http_hang_up(http);
        return;
    }
    c->session.hub = http->shard->broker->rpc;
    c->session.flush.run = flush_connection;
    c->session.admit = admit_call;
    /* The check of the host's name is against web pages, and no browser speaks gRPC. */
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
