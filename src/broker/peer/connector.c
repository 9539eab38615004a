/* See connector.h. */
#include "broker/peer/connector.h"

#include <string.h>
#include "broker/peer/names.h"

enum {
    LOOKUP_POLL_US = 2000,
    LOOKUP_PATIENCE_US = 50000, /* a remembered address may be another node's by now */
    LOOKUP_AGAIN_US = 1000000,
    ATTEMPT_EVERY_US = 250000,
    LATER_ATTEMPT_EVERY_US = 1000000
};

static void end_attempt(struct rw_connector_attempt *a)
{
    rw_sock_close(a->sock);
    a->sock = NULL;
}

static void end_attempts(struct rw_connector *c)
{
    for (size_t i = 0; i < RW_CONNECTOR_ATTEMPTS; i++)
        end_attempt(&c->attempts[i]);
    rw_timer_stop(c->shard->loop, &c->timer);
}

void rw_connector_close(struct rw_connector *c)
{
    end_attempts(c);
    rw_sock_close(c->sock);
    c->sock = NULL;
    c->is_connecting = false;
}

/* ---- addresses ---- */

static bool are_equal(const struct rw_net_lookup *a, const struct rw_net_lookup *b)
{
    return a->n == b->n && memcmp(a->ip, b->ip, a->n * sizeof(a->ip[0])) == 0;
}

/* RW_E_AGAIN: the resolver is waited for. */
static int find_addresses(struct rw_connector *c)
{
    struct rw_net_lookup last;
    if (c->is_confirmed)
        return RW_OK;
    const int code = rw_names_find(c->shard->broker->names, c->host, c->since_us, &last);
    const bool is_early = rw_shard_now_us(c->shard) - c->since_us < LOOKUP_PATIENCE_US;
    if (code && (last.n == 0 || (code == RW_E_AGAIN && is_early)))
        return code;
    c->is_confirmed = code == RW_OK;
    if (!are_equal(&c->addresses, &last)) {
        end_attempts(c);
        c->addresses = last;
        c->failures = 0;
    }
    return RW_OK;
}

bool rw_connector_is_astray(struct rw_connector *c)
{
    struct rw_net_lookup last;
    const int64_t now_us = rw_shard_now_us(c->shard);
    if (c->is_confirmed)
        return false;
    const int code = rw_names_find(c->shard->broker->names, c->host, c->since_us, &last);
    if (code == RW_E_DNS && now_us - c->since_us >= LOOKUP_AGAIN_US)
        c->since_us = now_us;
    for (size_t i = 0; code == RW_OK && i < last.n; i++)
        c->is_confirmed |= memcmp(last.ip[i], c->sock->peer.ip, sizeof(last.ip[i])) == 0;
    return code == RW_OK && !c->is_confirmed;
}

/* ---- attempts ---- */

static void go_on(struct rw_connector *c);

static bool is_any_address_left(const struct rw_connector *c)
{
    return c->failures != (UINT32_C(1) << c->addresses.n) - 1;
}

static void fail_attempt(struct rw_connector_attempt *a, int code)
{
    end_attempt(a);
    a->connector->failures |= UINT32_C(1) << a->address;
    a->connector->code = code;
}

static void socket_ready(void *arg, unsigned events)
{
    struct rw_connector_attempt *a = arg;
    struct rw_connector *c = a->connector;
    const int code = c->sock ? RW_OK : rw_sock_connect_result(a->sock);
    if (code) {
        fail_attempt(a, code);
        go_on(c);
        return;
    }
    if (!c->sock) {
        c->sock = a->sock;
        a->sock = NULL;
        c->is_connecting = false;
        end_attempts(c);
    }
    c->ready(c, events);
}

/* It takes the place of the oldest. False: it has failed already. */
static bool begin_attempt(struct rw_connector *c)
{
    struct rw_connector_attempt *a = &c->attempts[c->n_begun++ % RW_CONNECTOR_ATTEMPTS];
    end_attempt(a);
    a->connector = c;
    do
        a->address = c->next_address++ % c->addresses.n;
    while (c->failures >> a->address & 1U);
    int code =
        rw_net_connect(c->shard->broker->net, c->addresses.ip[a->address], c->port, &a->sock);
    if (code == RW_OK)
        code = c->wrap(c, &a->sock);
    if (code == RW_OK)
        code = rw_sock_attach(a->sock, c->shard->loop, socket_ready, a);
    if (code)
        fail_attempt(a, code);
    else
        rw_sock_want(a->sock, RW_NET_WRITE);
    return code == RW_OK;
}

/* A machine has answered, and TLS is under way. */
static bool is_any_attempt_answered(const struct rw_connector *c)
{
    for (size_t i = 0; i < RW_CONNECTOR_ATTEMPTS; i++)
        if (c->attempts[i].sock && rw_sock_silence_us(c->attempts[i].sock) == 0)
            return true;
    return false;
}

static void go_on(struct rw_connector *c)
{
    int code = find_addresses(c);
    if (code == RW_E_AGAIN) {
        rw_timer_start_in(c->shard->loop, &c->timer, LOOKUP_POLL_US);
        return;
    }
    for (bool runs = is_any_attempt_answered(c); !code && !runs;)
        if (is_any_address_left(c))
            runs = begin_attempt(c);
        else
            code = c->code;
    if (code) {
        rw_connector_close(c);
        c->failed(c, code);
        return;
    }
    const bool is_early = c->n_begun < RW_CONNECTOR_ATTEMPTS;
    rw_timer_start_in(c->shard->loop, &c->timer,
                      is_early ? ATTEMPT_EVERY_US : LATER_ATTEMPT_EVERY_US);
}

static void timer_fired(struct rw_timer *t)
{
    go_on(RW_CONTAINER(t, struct rw_connector, timer));
}

void rw_connector_open(struct rw_connector *c)
{
    c->is_connecting = true;
    c->is_confirmed = false;
    c->since_us = rw_shard_now_us(c->shard);
    c->addresses.n = c->n_begun = c->next_address = 0;
    c->failures = 0;
    c->code = RW_E_DNS;
    c->timer.fire = timer_fired;
    go_on(c);
}
