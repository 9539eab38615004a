/*
 * Holds a connection at its gate. Before a login nothing is decoded but the three requests that
 * lead to one, in frames of a small size and within rollway.login.timeout.ms.
 *
 * A session that has ended is closed by its next request, not by a timer, as in Kafka: a client
 * that was quiet for long may still log in again.
 */
#include "broker/connection/login.h"

#include "base/bytes.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/text.h"
#include "broker/audit/audit.h"
#include "broker/connection/conn.h"
#include "broker/authentication/mapping.h"
#include "broker/metrics/metrics.h"
#include "wire/messages.h"

#define USER_DELETED "its user was deleted"

void rw_login_tell_failure(struct rw_shard *s, const struct rw_net_peer *peer, const char *what,
                           const char *user, const char *why)
{
    const uint64_t identity = rw_hash(why, strlen(why)) ^ rw_hash(peer->ip, sizeof(peer->ip)) * 31;
    uint64_t untold;
    rw_metric_add(s->metrics, RW_METRIC_LOGINS_FAILED, 1);
    rw_audit_refused_login(s, peer, user, NULL, what);
    if (rw_refusals_due(&s->conns->refusals, identity | 1, rw_shard_now_us(s), &untold))
        rw_diag(s->env->diag, RW_WARN, "login", what, rw_kv_str("reason", why),
                rw_kv_str("peer", peer->text), rw_kv_str("user", user),
                rw_kv_uint("others_since_last", untold));
}

/* ---- TLS ---- */

static void handshake_failed(void *shard, const struct rw_net_peer *peer, const char *why)
{
    rw_login_tell_failure(shard, peer, "a TLS handshake has failed", NULL, why);
}

static bool name_user(const void *mapping, const char *subject, struct rw_buf *user)
{
    return rw_mapping_apply(mapping, subject, user);
}

bool rw_gate_accept(struct rw_shard *s, const struct rw_gate *gate, struct rw_sock **sock)
{
    if (!gate || !gate->tls)
        return true;
    const struct rw_tls_hooks hooks = {
        gate->mapping ? name_user : NULL, gate->mapping, handshake_failed, NULL, s,
        s->broker->gates->timeout_us};
    return rw_tls_wrap(gate->tls, sock, NULL, &hooks) == RW_OK;
}

/* ---- a connection's login ---- */

static bool turn_away(struct rw_conn *c, const char *why)
{
    rw_login_tell_failure(c->shard, &c->peer, "closed a connection", c->login->user, why);
    rw_conn_abort(c, NULL);
    return false;
}

static void deadline_passed(struct rw_timer *t)
{
    struct rw_conn *c = RW_CONTAINER(t, struct rw_login, deadline)->conn;
    if (c->sock)
        (void)turn_away(c, "no login within rollway.login.timeout.ms");
}

bool rw_login_begin(struct rw_conn *c)
{
    const struct rw_gate *gate = rw_gate_of(c->shard->broker, c->listener);
    if (!gate || (!gate->tls && !gate->mechanisms))
        return true;
    c->login = rw_alloc(sizeof(*c->login));
    if (!c->login)
        return false;
    *c->login = (struct rw_login){.conn = c,
                                  .gate = gate,
                                  .stage = gate->mechanisms ? RW_LOGIN_HANDSHAKE : RW_LOGIN_DONE,
                                  .ends_us = INT64_MAX,
                                  .deadline.fire = deadline_passed};
    if (gate->mechanisms)
        rw_timer_start_in(c->shard->loop, &c->login->deadline, c->shard->broker->gates->timeout_us);
    return rw_gate_accept(c->shard, gate, &c->sock);
}

void rw_login_free(struct rw_conn *c)
{
    if (!c->login)
        return;
    rw_timer_stop(c->shard->loop, &c->login->deadline);
    rw_scram_deinit(&c->login->scram);
    rw_free(c->login->user);
    rw_free(c->login->groups);
    rw_free(c->login);
}

bool rw_login_succeed(struct rw_login *l, const char *user, const char *groups, int64_t ends_us)
{
    if (!l->user && groups)
        l->conn->principal.groups = l->groups = rw_strdup(groups);
    if (!rw_str_is(rw_str(l->groups), groups))
        return false;
    if (!l->user)
        l->conn->principal.name = l->user = rw_strdup(user);
    if (!l->user)
        return false;
    l->stage = RW_LOGIN_DONE;
    l->is_bare = false;
    l->ends_us = ends_us;
    rw_timer_stop(l->conn->shard->loop, &l->deadline);
    rw_scram_deinit(&l->scram);
    return true;
}

void rw_login_pause(struct rw_request *req)
{
    rw_conn_mute(req->conn, RW_MUTE_LOGIN, true);
}

void rw_login_answer(struct rw_request *req, bool is_last)
{
    struct rw_call *call = rw_call_of(req);
    call->is_last = is_last;
    req->close_after |= is_last && call->is_bare; /* a bare frame has no place for an error */
    if (req->conn->sock)
        rw_conn_mute(req->conn, RW_MUTE_LOGIN, is_last);
    rw_request_done(req);
}

/* A new password leaves connections open, as in Kafka, so that it can be rotated under load. */
static bool has_deleted_user(const struct rw_conn *c)
{
    const struct rw_login *l = c->login;
    const struct rw_service *service = c->shard->broker->service;
    struct rw_scram_secret secret;
    if (!l || !l->user || (l->mechanism != RW_SASL_SCRAM_256 && l->mechanism != RW_SASL_SCRAM_512))
        return false;
    for (int m = RW_SASL_SCRAM_512; m >= RW_SASL_SCRAM_256; m--)
        if (service->scram_secret(c->shard, rw_str(l->user), m, &secret) != RW_E_NOT_FOUND)
            return false;
    return true;
}

void rw_logins_end_deleted(struct rw_shard *s)
{
    RW_LIST_EACH_SAFE (it, next, &s->conns->all) {
        struct rw_conn *c = RW_CONTAINER(it, struct rw_conn, link);
        if (c->sock && has_deleted_user(c))
            (void)turn_away(c, USER_DELETED);
    }
}

bool rw_login_admits_size(struct rw_conn *c, size_t n)
{
    return c->login->stage == RW_LOGIN_DONE || n <= c->login->gate->frame_bytes_max ||
           turn_away(c, "a request before the login is larger than sasl.server.max.receive.size");
}

static bool admits_versions(struct rw_conn *c, const uint8_t *frame)
{
    /* One in a version that we do not know is answered with an error, and may be sent again. */
    const bool counts = rw_load_be16(frame + 2) <= rw_api_find(RW_API_API_VERSIONS)->max;
    if (c->login->has_asked_versions)
        return turn_away(c, "ApiVersions twice before the login");
    c->login->has_asked_versions = counts;
    return true;
}

bool rw_login_admits(struct rw_conn *c, const uint8_t *frame, size_t n)
{
    struct rw_login *l = c->login;
    const int key = n >= 4 ? rw_load_be16(frame) : -1;
    if (c->sock->user && !l->user && !rw_login_succeed(l, c->sock->user, NULL, INT64_MAX))
        return turn_away(c, "out of memory");
    /* The user may have been deleted during the exchange, or while the connection moved. */
    if (has_deleted_user(c))
        return turn_away(c, USER_DELETED);
    if (l->is_bare || key == RW_API_SASL_HANDSHAKE || key == RW_API_SASL_AUTHENTICATE)
        return true;
    if (l->stage == RW_LOGIN_DONE)
        return rw_shard_now_us(c->shard) < l->ends_us ||
               turn_away(c, "its session has ended and the client has not logged in again: see "
                            "connections.max.reauth.ms, or the token's lifetime");
    if (l->stage == RW_LOGIN_EXCHANGE)
        return turn_away(c, "another request in the middle of the login");
    if (key == RW_API_API_VERSIONS)
        return admits_versions(c, frame);
    return turn_away(c, "a request before the login: set security.protocol=SASL_SSL or "
                        "SASL_PLAINTEXT in the client");
}
