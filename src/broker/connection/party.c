/*
 * Who is at the other end of a connection. The listener tells it, except for the brokers' listener,
 * which serves clients too: there the client id of the first request does. Those few bytes are
 * received outside of any budget, so that a follower is recognised when clients have used up
 * theirs.
 *
 * While a cluster moves to another listener, brokers call at one that this node has for clients.
 * There a client id proves nothing: they count as clients until a request has shown their rights.
 */
#include "broker/connection/party.h"

#include <string.h>
#include "base/bytes.h"
#include "config/config.h"
#include "broker/connection/listener.h"
#include "broker/metrics/metrics.h"

#define API_PRODUCE 0
/* In a frame. */
#define AT_API_KEY        4
#define AT_CLIENT_ID_SIZE 12
#define AT_CLIENT_ID      14

static void join(struct rw_conn *c, enum rw_party party)
{
    struct rw_conns *conns = c->shard->conns;
    c->party = party;
    c->memory = party == RW_PARTY_CLIENTS ? c->shard->memory : conns->peers_memory;
    conns->count[party]++;
}

void rw_party_presume(struct rw_conn *c)
{
    c->opening.is_awaited = c->kind == RW_LISTENER_BROKERS;
    join(c, c->kind == RW_LISTENER_CONTROLLER ? RW_PARTY_CONTROLLERS
            : c->kind == RW_LISTENER_BROKERS  ? RW_PARTY_BROKERS
                                              : RW_PARTY_CLIENTS);
}

static bool has_heard_enough(const struct rw_conn *c)
{
    const size_t n = c->opening.n;
    return n == RW_OPENING_BYTES || (n >= 4 && n - 4 >= rw_load_be32(c->opening.bytes));
}

/* A broker that produces waits for followers like any producer, and counts as one. */
static bool is_broker(const struct rw_conn *c)
{
    const uint8_t *p = c->opening.bytes;
    const size_t n = RW_OPENING_BYTES - AT_CLIENT_ID;
    return c->opening.n == RW_OPENING_BYTES && rw_load_be16(p + AT_API_KEY) != API_PRODUCE &&
           (int16_t)rw_load_be16(p + AT_CLIENT_ID_SIZE) >= (int16_t)n &&
           memcmp(p + AT_CLIENT_ID, RW_PEER_CLIENT_ID, n) == 0;
}

/* False: it was closed. */
static bool admit_client(struct rw_conn *c)
{
    struct rw_conns *conns = c->shard->conns;
    conns->count[c->party]--;
    join(c, RW_PARTY_CLIENTS);
    if (c->is_over_limit) {
        rw_metric_add(c->shard->metrics, RW_METRIC_CONNECTIONS_REJECTED, 1);
        rw_conn_refused(
            c, &(struct rw_refusal){"closed: too many connections",
                                    "see max.connections, max.connections.per.ip and ulimit -n", -1,
                                    -1});
    }
    if (c->is_over_limit || conns->stopping)
        rw_conn_abort(c, NULL);
    return c->sock != NULL;
}

bool rw_party_hear(struct rw_conn *c)
{
    size_t got = 0;
    int code = rw_sock_recv(c->sock, c->opening.bytes + c->opening.n,
                            RW_OPENING_BYTES - c->opening.n, &got);
    if (code == RW_E_AGAIN || code == RW_E_NOMEM)
        return false;
    if (code || got == 0) {
        rw_conn_abort(c, NULL);
        return false;
    }
    c->opening.n = (uint8_t)(c->opening.n + got);
    if (!has_heard_enough(c))
        return false;
    c->opening.is_awaited = false;
    if (!is_broker(c))
        return admit_client(c);
    rw_acceptor_note_node(c);
    return true;
}

bool rw_party_is_claimed(const struct rw_request *req)
{
    const struct rw_str id = req->header.client_id;
    const struct rw_config *config = req->shard->broker->config;
    const size_t n = strlen(RW_PEER_CLIENT_ID);
    return req->conn->kind == RW_LISTENER_CLIENTS && id.n >= (int32_t)n &&
           memcmp(id.p, RW_PEER_CLIENT_ID, n) == 0 && req->conn->sock && config &&
           rw_config_broker(config)->is_clustered;
}

static void move_charge(struct rw_memory *from, struct rw_memory *to, size_t *charged)
{
    const size_t n = *charged;
    rw_memory_charge(from, charged, 0);
    rw_memory_charge(to, charged, n);
}

void rw_party_grant(struct rw_request *req)
{
    struct rw_conn *c = req->conn;
    struct rw_conns *conns = c->shard->conns;
    c->kind = RW_LISTENER_BROKERS;
    rw_conn_end_usage(c);
    if (req->header.api_key == API_PRODUCE || c->in_flight > 1 || conns->stopping)
        return;
    move_charge(c->memory, conns->peers_memory, &rw_call_of(req)->charged);
    move_charge(c->memory, conns->peers_memory, &c->out_charged);
    conns->count[c->party]--;
    join(c, RW_PARTY_BROKERS);
}
