/*
 * Accepts Kafka connections and counts them, all on shard 0, so that max.connections and
 * max.connections.per.ip hold without a lock. Closed connections come back here to be freed.
 *
 * At max.connections accepting pauses and new connections wait in the kernel, as in Kafka; above
 * max.connections.per.ip they are closed at once. The cluster must not fall apart over that: the
 * listeners that peers use go on a little longer, and party.c closes the clients among those
 * guests. One client always gets in, however many places nodes have taken, so that a limit that is
 * too low can be taken back.
 */
#include "broker/connection/listener.h"

#include <stdatomic.h>
#include <string.h>
#include "base/loopback.h"
#include "base/mem.h"
#include "broker/metrics/metrics.h"
#include "config/config.h"

#define IP_CHAINS  256
#define PEERS_ROOM 64 /* connections beyond max.connections */

struct ip_count {
    struct rw_link link;
    uint8_t ip[16];
    int32_t count;
};

struct door {
    struct rw_acceptor *acceptor;
    struct rw_listener *listener; /* NULL: closed */
    int index;
    enum rw_listener_kind kind;
    bool is_open, is_paused;
};

struct rw_acceptor {
    struct rw_broker *broker;
    const struct rw_limits *limits;
    int32_t connections_max, connections_per_ip_max; /* of limits, or set meanwhile */
    struct door doors[RW_DOORS_MAX];
    int n_doors;
    int next_shard;
    int32_t count;
    int32_t at_client_doors; /* of these */
    _Atomic int32_t nodes;   /* of these; their shards add them */
    struct rw_link ips[IP_CHAINS];
    bool has_loopback_by_name;
};

/* What a connection is while it is counted here. */
struct guest {
    struct rw_conn conn;
    struct rw_acceptor *acceptor;
    struct ip_count *from;
    bool is_at_client_door, is_node;
};

/* Kafka exempts the brokers' listener, where a stored limit of 0 can be taken back. Here one
 * connection is left for that. */
static void set_limits(struct rw_acceptor *a, int32_t connections, int32_t per_ip)
{
    a->connections_max = connections > 0 ? connections : 1;
    a->connections_per_ip_max = per_ip;
    rw_metric_set(a->broker->shards[0]->metrics, RW_METRIC_CONNECTIONS_LIMIT, a->connections_max);
}

struct rw_acceptor *rw_acceptor_new(struct rw_broker *b, const struct rw_limits *limits)
{
    struct rw_acceptor *a = rw_zalloc(sizeof(*a));
    if (!a)
        return NULL;
    a->broker = b;
    a->limits = limits;
    set_limits(a, limits->connections_max, limits->connections_per_ip_max);
    for (int i = 0; i < IP_CHAINS; i++)
        rw_list_init(&a->ips[i]);
    return a;
}

static struct ip_count *ip_of(struct rw_acceptor *a, const uint8_t ip[16])
{
    uint32_t h = 2166136261u;
    for (int i = 0; i < 16; i++)
        h = (h ^ ip[i]) * 16777619u;
    struct rw_link *chain = &a->ips[h % IP_CHAINS];
    RW_LIST_EACH (it, chain) {
        struct ip_count *c = RW_CONTAINER(it, struct ip_count, link);
        if (!memcmp(c->ip, ip, 16))
            return c;
    }
    struct ip_count *c = rw_zalloc(sizeof(*c));
    if (!c)
        return NULL;
    memcpy(c->ip, ip, 16);
    rw_list_push(chain, &c->link);
    return c;
}

static void pause_full_doors(struct rw_acceptor *a)
{
    for (int i = 0; i < a->n_doors; i++) {
        struct door *d = &a->doors[i];
        int32_t extra = d->kind == RW_LISTENER_CLIENTS ? 0 : PEERS_ROOM;
        bool is_full = a->count - extra >= a->connections_max &&
                       (d->kind != RW_LISTENER_CLIENTS || a->at_client_doors > 0);
        if (!d->is_open || is_full == d->is_paused)
            continue;
        d->is_paused = is_full;
        rw_listener_pause(d->listener, is_full);
    }
}

static void uncount(struct rw_acceptor *a, struct ip_count *from)
{
    a->count--;
    if (--from->count == 0) {
        rw_list_remove(&from->link);
        rw_free(from);
    }
    pause_full_doors(a);
}

void rw_acceptor_limit(struct rw_acceptor *a, int64_t connections, int64_t per_ip)
{
    const int32_t room = a->limits->connections_room;
    set_limits(a, (int32_t)(connections < room ? connections : room), (int32_t)per_ip);
    pause_full_doors(a);
}

static void gone(struct rw_conn *c)
{
    struct guest *g = RW_CONTAINER(c, struct guest, conn);
    g->acceptor->at_client_doors -= g->is_at_client_door;
    atomic_fetch_sub(&g->acceptor->nodes, g->is_node);
    uncount(g->acceptor, g->from);
    rw_free(g);
}

void rw_acceptor_note_node(struct rw_conn *c)
{
    struct guest *g = RW_CONTAINER(c, struct guest, conn);
    g->is_node = true;
    atomic_fetch_add(&g->acceptor->nodes, 1);
}

/* In Kafka a limit of 0 shuts out all addresses that are not listed, so it stays for other
 * machines. */
static bool gets_last_place(struct rw_acceptor *a, const struct rw_sock *sock)
{
    return a->count - atomic_load(&a->nodes) == 1 &&
           (a->connections_per_ip_max > 0 || rw_ip_is_loopback(sock->peer.ip));
}

static void adopt(struct rw_shard *s, struct rw_msg *m)
{
    rw_conns_adopt(s, RW_CONTAINER(m, struct rw_conn, msg));
}

static bool refused(struct rw_acceptor *a, struct ip_count *from, const struct rw_sock *sock)
{
    if (from->count <= a->connections_per_ip_max)
        return false;
    rw_metric_add(a->broker->shards[0]->metrics, RW_METRIC_CONNECTIONS_REJECTED, 1);
    rw_diag(a->broker->env->diag, RW_WARN, "listener",
            "refused a connection: max.connections.per.ip reached",
            rw_kv_str("peer", sock->peer.text),
            rw_kv_int("max.connections.per.ip", a->connections_per_ip_max));
    return true;
}

static void accepted(void *arg, struct rw_sock *take_sock)
{
    struct door *d = arg;
    struct rw_acceptor *a = d->acceptor;
    struct ip_count *from = ip_of(a, take_sock->peer.ip);
    if (!from) {
        rw_sock_close(take_sock);
        return;
    }
    a->count++;
    from->count++;
    const bool is_limited = !gets_last_place(a, take_sock);
    if (d->kind == RW_LISTENER_CLIENTS && is_limited && refused(a, from, take_sock)) {
        rw_sock_close(take_sock);
        uncount(a, from);
        return;
    }
    struct guest *g = rw_zalloc(sizeof(*g));
    if (!g) {
        rw_sock_close(take_sock);
        uncount(a, from);
        return;
    }
    g->acceptor = a;
    g->from = from;
    g->conn.sock = take_sock;
    g->conn.listener = d->index;
    g->conn.kind = d->kind;
    g->conn.is_over_limit =
        is_limited && (a->count > a->connections_max || from->count > a->connections_per_ip_max);
    g->is_at_client_door = d->kind == RW_LISTENER_CLIENTS;
    a->at_client_doors += g->is_at_client_door;
    if (d->kind == RW_LISTENER_CONTROLLER)
        rw_acceptor_note_node(&g->conn);
    g->conn.gone = gone;
    memcpy(g->conn.principal.ip, take_sock->peer.ip, sizeof(g->conn.principal.ip));
    g->conn.msg.run = adopt;
    /* The controller works on shard 0, and only there are its ACLs and users known. */
    const int shard = d->kind == RW_LISTENER_CONTROLLER ? 0 : a->next_shard;
    rw_shard_send(a->broker->shards[shard], &g->conn.msg);
    a->next_shard = (a->next_shard + 1) % a->broker->n_owners;
    if (a->count == a->connections_max)
        rw_diag(a->broker->env->diag, RW_WARN, "listener",
                "max.connections or the limit of open files reached: new connections wait",
                rw_kv_int("max.connections", a->connections_max));
    pause_full_doors(a);
}

/* Debian's /etc/hosts gives a machine's own name the address 127.0.1.1. Listening on other
 * addresses instead would expose ports that the operator may believe to be local. */
#define LOOPBACK_ADVICE                                                                            \
    "a listener's host name resolves to a loopback address, so other machines cannot connect: "    \
    "correct /etc/hosts, or listen on all addresses (:PORT) and set advertised.listeners"

static bool is_loopback_by_name(const struct rw_listener *listener, const char *host)
{
    return listener->is_loopback && !rw_host_is_loopback(host);
}

int rw_broker_bind(const struct rw_broker *b, const char *host, uint16_t port,
                   struct rw_listener **ret_listener, struct rw_err *ret_err)
{
    const int code = rw_net_bind(b->net, host, port, ret_listener, ret_err);
    if (code == RW_OK && is_loopback_by_name(*ret_listener, host))
        rw_diag(b->env->diag, RW_WARN, "listener", LOOPBACK_ADVICE, rw_kv_str("host", host),
                rw_kv_int("port", port));
    return code;
}

void rw_acceptor_explain_loopback(const struct rw_acceptor *a, struct rw_buf *reasons)
{
    if (a->has_loopback_by_name)
        rw_buf_add_str(reasons, LOOPBACK_ADVICE "\n");
}

int rw_acceptor_bind(struct rw_acceptor *a, const char *host, uint16_t port,
                     enum rw_listener_kind kind, struct rw_err *ret_err)
{
    if (a->n_doors == RW_DOORS_MAX)
        return rw_err_set(ret_err, RW_E_TOO_BIG, "more than %d listeners", RW_DOORS_MAX);
    struct door *d = &a->doors[a->n_doors];
    int code = rw_broker_bind(a->broker, host, port, &d->listener, ret_err);
    if (code)
        return code;
    a->has_loopback_by_name |= is_loopback_by_name(d->listener, host);
    rw_listener_buffers(d->listener, a->limits->socket_send_bytes, a->limits->socket_receive_bytes);
    d->acceptor = a;
    d->index = a->n_doors++;
    d->kind = kind;
    return RW_OK;
}

uint16_t rw_acceptor_port(const struct rw_acceptor *a, int index)
{
    return rw_listener_port(a->doors[index].listener);
}

static int open_door(struct door *d, struct rw_err *ret_err)
{
    struct rw_acceptor *a = d->acceptor;
    if (d->is_open || !d->listener)
        return RW_OK;
    int code = rw_listener_open(d->listener, a->broker->shards[0]->loop, a->limits->listen_backlog,
                                accepted, d);
    if (code)
        return rw_err_set(ret_err, code, "cannot listen on port %u: %s",
                          rw_listener_port(d->listener), rw_code_text(code));
    d->is_open = true;
    return RW_OK;
}

int rw_acceptor_open_kind(struct rw_acceptor *a, enum rw_listener_kind kind, struct rw_err *ret_err)
{
    int code = RW_OK;
    for (int i = 0; code == RW_OK && i < a->n_doors; i++)
        if (a->doors[i].kind == kind)
            code = open_door(&a->doors[i], ret_err);
    return code;
}

int rw_acceptor_open(struct rw_acceptor *a, struct rw_err *ret_err)
{
    int code = RW_OK;
    for (int i = 0; code == RW_OK && i < a->n_doors; i++)
        code = open_door(&a->doors[i], ret_err);
    return code;
}

static void close_door(struct door *d)
{
    if (d->listener)
        rw_listener_close(d->listener);
    d->listener = NULL;
    d->is_open = false;
}

void rw_acceptor_close_kind(struct rw_acceptor *a, enum rw_listener_kind kind)
{
    for (int i = 0; i < a->n_doors; i++)
        if (a->doors[i].kind == kind)
            close_door(&a->doors[i]);
}

void rw_acceptor_close(struct rw_acceptor *a)
{
    for (int i = 0; i < a->n_doors; i++)
        close_door(&a->doors[i]);
}

void rw_acceptor_free(struct rw_acceptor *a)
{
    if (!a)
        return;
    rw_acceptor_close(a);
    rw_free(a);
}
