/* See warnings.h. There is no lock: a race between shards only adds or delays a warning. */
#include "broker/http/warnings.h"

#include "base/map.h"
#include "broker/http/http_private.h"

enum { INTERVAL_US = 10000000 };
/* One retry is normal after a lost response, and a heartbeat may send one short line for ever. */
enum { RESENT_TIMES_MIN = 3, RESENT_BYTES_MIN = 512 };

static bool is_due(const struct rw_http_call *call, _Atomic int64_t *next_us)
{
    const int64_t now_us = rw_shard_now_us(call->shard);
    if (now_us < *next_us)
        return false;
    *next_us = now_us + INTERVAL_US;
    return true;
}

void rw_http_warn_rejected(struct rw_http_call *call, const char *route, int status,
                           const char *why)
{
    const struct rw_http_conn *c = rw_http_conn_of(call);
    const bool is_retriable = status == 429 || status >= 503;
    if (is_due(call, is_retriable ? &c->http->next_retry_us : &c->http->next_rejection_us))
        rw_diag(call->shard->env->diag, RW_WARN, "http", "refused logs",
                rw_kv_str("peer", call->peer.text),
                rw_kv_str("route", route ? route : c->route->path), rw_kv_int("status", status),
                rw_kv_str("reason", why));
}

/* A slot holds the hash of the last body that mapped to it, plus how often that body came. */
static uint64_t count_body(struct rw_http *h, uint64_t hash)
{
    _Atomic uint64_t *slot = &h->recent_bodies[hash % RW_HTTP_RECENT_BODIES];
    const uint64_t before = *slot - hash, times = before < UINT16_MAX ? before + 1 : 1;
    *slot = hash + times;
    return times;
}

void rw_http_warn_if_resent(struct rw_http_call *call, struct rw_str topic, uint32_t body_crc)
{
    const struct rw_http_conn *c = rw_http_conn_of(call);
    if (call->body.n < RESENT_BYTES_MIN)
        return;
    const uint64_t key[] = {rw_hash(call->peer.ip, sizeof(call->peer.ip)), rw_hash_str(topic),
                            call->body.n, body_crc};
    const uint64_t times = count_body(c->http, rw_hash(key, sizeof(key)));
    if (times >= RESENT_TIMES_MIN && is_due(call, &c->http->next_duplicate_us))
        rw_diag(call->shard->env->diag, RW_WARN, "http",
                "a client keeps resending the same body, and its lines are stored each time; raise "
                "its timeout or its response buffer (Fluent Bit: Buffer_Size False)",
                rw_kv_str("peer", call->peer.text), rw_kv_str("route", c->route->path),
                rw_kv_int("times", (int64_t)times));
}
