/*
 * See tunnel.h. The server's end moves between the front shards as any socket does, so the two ends
 * share their state under a lock and wake each other with messages. The tunnel is freed when both
 * have closed and no message is on its way.
 */
#include "broker/http/tunnel.h"

#include "base/mem.h"
#include "broker/http/http_private.h"

enum { PIECE_BYTES = 256 << 10 };

struct end {
    struct rw_msg wake;
    struct rw_shard *shard; /* NULL: it is not attached */
    bool is_waking, is_closed;
};

struct rw_http_tunnel {
    struct rw_sock sock; /* the server's end */
    struct rw_http *http;
    struct rw_sync *sync;
    struct rw_mutex *mutex;
    struct end client, server;
    void (*changed)(void *arg);
    void *changed_arg;
    void (*ready)(void *arg, unsigned events);
    void *ready_arg;
    unsigned wanted;

    struct rw_buf request;
    size_t received; /* of the request */
    struct rw_buf piece;
    size_t offered; /* the size of the piece, until send() has reported it */
    bool is_confirmed;
    char user[];
};

static struct rw_http_tunnel *lock_tunnel(struct rw_http_tunnel *t)
{
    t->sync->lock(t->sync, t->mutex);
    return t;
}

static struct rw_http_tunnel *lock_socket(struct rw_sock *s)
{
    return lock_tunnel(RW_CONTAINER(s, struct rw_http_tunnel, sock));
}

static unsigned server_events(const struct rw_http_tunnel *t)
{
    if (t->client.is_closed)
        return RW_NET_HANGUP;
    return t->wanted & ((t->request.n ? RW_NET_READ : 0u) |
                        (!t->offered || t->is_confirmed ? RW_NET_WRITE : 0u));
}

static void wake_end(struct end *e)
{
    if (e->is_waking || e->is_closed || !e->shard)
        return;
    e->is_waking = true;
    rw_shard_send(e->shard, &e->wake);
}

/* The server's events are level-triggered, so they are looked at after every change. */
static void unlock_tunnel(struct rw_http_tunnel *t)
{
    if (server_events(t))
        wake_end(&t->server);
    const bool is_over =
        t->client.is_closed && t->server.is_closed && !t->client.is_waking && !t->server.is_waking;
    t->sync->unlock(t->sync, t->mutex);
    if (!is_over)
        return;
    t->sync->mutex_free(t->sync, t->mutex);
    rw_buf_deinit(&t->request);
    rw_buf_deinit(&t->piece);
    rw_free(t);
}

/* ---- the server's end ---- */

/* is_waking keeps the tunnel while ready() runs, which may close it. */
static void wake_server(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_http_tunnel *t = lock_tunnel(RW_CONTAINER(m, struct rw_http_tunnel, server.wake));
    const unsigned events = t->server.shard == s && !t->server.is_closed ? server_events(t) : 0;
    if (events) {
        t->sync->unlock(t->sync, t->mutex);
        t->ready(t->ready_arg, events);
        lock_tunnel(t);
    }
    t->server.is_waking = false;
    unlock_tunnel(t);
}

static int attach_server(struct rw_sock *s, struct rw_loop *loop,
                         void (*ready)(void *arg, unsigned events), void *arg)
{
    struct rw_http_tunnel *t = lock_socket(s);
    const struct rw_http_front *f = t->http->fronts;
    while (f->shard->loop != loop)
        f++;
    t->server.shard = f->shard;
    t->ready = ready;
    t->ready_arg = arg;
    t->wanted = 0;
    unlock_tunnel(t);
    return RW_OK;
}

static int detach_server(struct rw_sock **s)
{
    struct rw_http_tunnel *t = lock_socket(*s);
    t->server.shard = NULL;
    unlock_tunnel(t);
    return RW_OK;
}

static void want_events(struct rw_sock *s, unsigned events)
{
    struct rw_http_tunnel *t = lock_socket(s);
    t->wanted = events;
    unlock_tunnel(t);
}

static int receive_request(struct rw_sock *s, void *p, size_t room, size_t *ret_n)
{
    struct rw_http_tunnel *t = lock_socket(s);
    const size_t left = t->request.n - t->received, n = left < room ? left : room;
    if (n) {
        memcpy(p, t->request.p + t->received, n);
        t->received += n;
        *ret_n = n;
    }
    if (n && n == left) {
        rw_buf_deinit(&t->request);
        t->received = 0;
        wake_end(&t->client);
    }
    unlock_tunnel(t);
    return n ? RW_OK : RW_E_AGAIN;
}

/* As with TLS, the caller comes again with the same bytes after RW_E_AGAIN. */
static int send_response(struct rw_sock *s, const struct rw_iov *iov, size_t n_iov, bool more,
                         size_t *ret_n)
{
    struct rw_http_tunnel *t = lock_socket(s);
    int code = RW_E_AGAIN;
    (void)n_iov, (void)more;
    if (t->is_confirmed) {
        *ret_n = t->offered;
        t->offered = 0;
        t->is_confirmed = false;
        code = RW_OK;
    } else if (!t->offered) {
        t->offered = iov->n < PIECE_BYTES ? iov->n : PIECE_BYTES;
        rw_buf_add(&t->piece, iov->p, t->offered);
        wake_end(&t->client);
    }
    unlock_tunnel(t);
    return code;
}

/* Every response says where it ends. */
static void ignore_shutdown(struct rw_sock *s)
{
    (void)s;
}

static void close_server(struct rw_sock *s)
{
    struct rw_http_tunnel *t = lock_socket(s);
    t->server.is_closed = true;
    wake_end(&t->client);
    unlock_tunnel(t);
}

static const struct rw_net_ops server_ops = {.attach = attach_server,
                                             .detach = detach_server,
                                             .want = want_events,
                                             .recv = receive_request,
                                             .send = send_response,
                                             .shutdown_write = ignore_shutdown,
                                             .close = close_server};

bool rw_http_is_tunnel(const struct rw_sock *s)
{
    return s->ops == &server_ops;
}

/* ---- the client's end ---- */

static void wake_client(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_http_tunnel *t = lock_tunnel(RW_CONTAINER(m, struct rw_http_tunnel, client.wake));
    void (*changed)(void *arg) = t->client.is_closed ? NULL : t->changed;
    void *arg = t->changed_arg;
    (void)s;
    t->client.is_waking = false;
    unlock_tunnel(t);
    if (changed)
        changed(arg);
}

struct rw_http_tunnel *rw_http_tunnel_open(struct rw_http_call *outer, void (*changed)(void *arg),
                                           void *arg)
{
    const struct rw_http_conn *c = rw_http_conn_of(outer);
    const char *user = c->sock ? c->sock->user : NULL;
    const size_t user_bytes = user ? strlen(user) + 1 : 0;
    struct rw_sync *sync = outer->shard->env->sync;
    struct rw_http_tunnel *t = rw_zalloc(sizeof(*t) + user_bytes);
    if (!t || sync->mutex_new(sync, &t->mutex)) {
        rw_free(t);
        return NULL;
    }
    t->sock = (struct rw_sock){&server_ops, outer->peer,
                               .user = user ? memcpy(t->user, user, user_bytes) : NULL};
    t->http = c->http;
    t->sync = sync;
    t->client = (struct end){.wake.run = wake_client, .shard = outer->shard};
    t->server.wake.run = wake_server;
    t->changed = changed;
    t->changed_arg = arg;
    rw_http_welcome(c->front, c->front, &t->sock);
    return t;
}

int rw_http_tunnel_write(struct rw_http_tunnel *t, const struct rw_iov *iov, size_t n_iov)
{
    lock_tunnel(t);
    for (size_t i = 0; i < n_iov && !t->server.is_closed; i++)
        rw_buf_add(&t->request, iov[i].p, iov[i].n);
    const bool has_failed = t->request.failed;
    unlock_tunnel(t);
    return has_failed ? RW_E_NOMEM : RW_OK;
}

struct rw_http_tunnel_state rw_http_tunnel_read(struct rw_http_tunnel *t, struct rw_buf *out)
{
    lock_tunnel(t);
    const struct rw_http_tunnel_state state = {!t->request.n, t->server.is_closed};
    if (t->piece.n)
        rw_buf_add(out, t->piece.p, t->piece.n);
    out->failed |= t->piece.failed;
    rw_buf_deinit(&t->piece);
    unlock_tunnel(t);
    return state;
}

void rw_http_tunnel_confirm(struct rw_http_tunnel *t)
{
    lock_tunnel(t);
    t->is_confirmed = t->offered && !t->piece.n && !t->piece.failed;
    unlock_tunnel(t);
}

void rw_http_tunnel_close(struct rw_http_tunnel *t)
{
    if (!t)
        return;
    lock_tunnel(t);
    t->client.is_closed = true;
    unlock_tunnel(t);
}
