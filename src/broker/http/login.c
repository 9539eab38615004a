/* See login.h. A check of credentials cannot be canceled, so a login may outlive its request. */
#include "broker/http/login.h"

#include <stdio.h>
#include "base/mem.h"
#include "broker/authorization/needs.h"
#include "broker/audit/audit.h"
#include "broker/authentication/open_ports.h"
#include "broker/connection/login.h"
#include "broker/http/cookies.h"
#include "broker/http/http_private.h"
#include "broker/metrics/metrics.h"
#include "meta/security.h"

#define REVIEW_US 250000
#define LOG_IN    "log in: send a user and password, or a bearer token"

static void refuse_login(struct rw_http_login *l, int status, const char *why)
{
    l->status = status;
    l->why = why;
}

/* ---- while it lasts ---- */

static uint64_t mark_of_passwords(const struct rw_shard *s, const char *user)
{
    const struct rw_meta *image = rw_access_image(s);
    uint64_t mark = 0;
    for (int m = RW_META_SCRAM_SHA_256; image && m <= RW_META_SCRAM_SHA_512; m++) {
        const struct rw_meta_scram *scram = rw_meta_scram(image, rw_str(user), (int8_t)m);
        mark += scram ? rw_hash(scram->stored_key.p, scram->stored_key.n) : 0;
    }
    return mark;
}

static bool has_new_password(const struct rw_shard *s, const char *user, uint64_t mark)
{
    return mark && rw_access_image(s) && mark != mark_of_passwords(s, user);
}

static void review_login(struct rw_timer *t)
{
    struct rw_http_login *l = RW_CONTAINER(t, struct rw_http_login, review);
    const struct rw_shard *s = l->credentials.shard;
    if (rw_shard_wall_ms(s) >= l->credentials.ends_ms)
        refuse_login(l, 401, "the token has expired: log in again");
    else if (l->has_session && !rw_sessions_have(s->broker->gates->sessions, &l->session))
        refuse_login(l, 401, "the session has ended: sign in again");
    else if (has_new_password(s, l->who.name, l->passwords))
        refuse_login(l, 401, "the user's password was changed or deleted: log in again");
    if (l->status)
        l->changed(l->arg);
    else
        rw_timer_start_in(s->loop, t, REVIEW_US);
}

void rw_http_login_pause(struct rw_http_login *l)
{
    l->was_reviewed = l->review.armed;
    rw_timer_stop(l->credentials.shard->loop, &l->review);
}

void rw_http_login_resume(struct rw_http_login *l, struct rw_shard *s)
{
    l->credentials.shard = s;
    if (l->was_reviewed)
        rw_timer_start_in(s->loop, &l->review, REVIEW_US);
}

/* ---- passwords and tokens ---- */

static void take_verdict(struct rw_http_login *l)
{
    const struct rw_credentials *c = &l->credentials;
    if (c->code == RW_E_AUTH) {
        refuse_login(l, 401, "the user, password or token is wrong");
    } else if (c->code) {
        refuse_login(l, 503, "the login cannot be checked now; try again");
    } else {
        l->who.name = c->user;
        l->who.groups = c->groups;
        l->passwords = c->ends_ms == INT64_MAX ? mark_of_passwords(c->shard, c->user) : 0;
        rw_timer_start_in(c->shard->loop, &l->review, REVIEW_US);
    }
}

static void credentials_checked(struct rw_credentials *c)
{
    struct rw_http_login *l = RW_CONTAINER(c, struct rw_http_login, credentials);
    struct rw_http_front *f = rw_http_front_at(l->http, l->credentials.shard);
    l->is_pending = false;
    if (l->changed) {
        take_verdict(l);
        l->changed(l->arg);
    } else {
        rw_http_login_free(l);
    }
    f->logins--;
    rw_http_report_if_idle(f);
}

static void check_header(struct rw_http_login *l, const char *authorization)
{
    l->is_pending = !rw_credentials_check_header(&l->credentials, rw_str(authorization));
    rw_http_front_at(l->http, l->credentials.shard)->logins += l->is_pending;
    if (!l->is_pending)
        take_verdict(l);
}

/* ---- sessions ---- */

int rw_http_find_session(const struct rw_shard *s, const struct rw_http_request *r,
                         struct rw_arena *arena, struct rw_session_id *ret_id,
                         struct rw_session *ret_session)
{
    struct rw_sessions *all = s->broker->gates ? s->broker->gates->sessions : NULL;
    if (!all || !rw_session_id_read(rw_http_cookie(r, RW_COOKIE_SESSION), ret_id))
        return RW_E_NOT_FOUND;
    const int rc = rw_sessions_find(all, ret_id, arena, ret_session);
    return rc == RW_OK && has_new_password(s, ret_session->who.name, ret_session->passwords)
               ? RW_E_NOT_FOUND
               : rc;
}

void rw_http_restore_token(struct rw_http_call *call, enum rw_http_guard guard,
                           struct rw_http_request *r)
{
    const struct rw_http *h = rw_http_conn_of(call)->http;
    struct rw_session_id id;
    struct rw_session session;
    if (r->authorization[0] || guard == RW_HTTP_METRICS ||
        rw_http_find_session(call->shard, r, &call->arena, &id, &session) || !session.token)
        return;
    (void)snprintf(r->authorization, sizeof(r->authorization), "Bearer %s", session.token);
    /* Another guard's token would count as a failed login. */
    if (rw_http_identifies(h) && !rw_http_has_token(rw_http_access_of(&h->args.policy, guard), r))
        r->authorization[0] = 0;
}

/* False: the request has no session of a user. A token's user counts only at the token's guard. */
static bool take_session(struct rw_http_login *l, const struct rw_http_request *r)
{
    struct rw_credentials *c = &l->credentials;
    struct rw_session session;
    const int rc = rw_http_find_session(c->shard, r, &c->arena, &l->session, &session);
    if (rc == RW_OK && session.token)
        return false;
    if (rc == RW_E_NOMEM) {
        refuse_login(l, 503, "out of memory");
    } else if (rc == RW_OK) {
        l->has_session = true;
        l->who.name = session.who.name;
        l->who.groups = session.who.groups;
        l->passwords = session.passwords;
        c->ends_ms = INT64_MAX;
        rw_timer_start_in(c->shard->loop, &l->review, REVIEW_US);
    }
    return rc != RW_E_NOT_FOUND;
}

/* ---- who it is ---- */

/* Where nobody could do anything without a login, a browser must ask for one at once. */
static bool is_of_use_to_nobody(const struct rw_http_login *l, enum rw_http_guard guard)
{
    const struct rw_shard *s = l->credentials.shard;
    if (guard == RW_HTTP_SEARCH)
        return !rw_may_on_any(s, &l->who, rw_needs[RW_API_FETCH].topic, RW_ON_TOPIC);
    if (guard == RW_HTTP_INGEST)
        return !rw_may_on_any(s, &l->who, rw_needs[RW_API_PRODUCE].topic, RW_ON_TOPIC);
    return !rw_may_on_any(s, &l->who, rw_needs[RW_API_METADATA].topic, RW_ON_TOPIC) &&
           !rw_may_on_any(s, &l->who, rw_needs[RW_API_DESCRIBE_CLUSTER].cluster, RW_ON_CLUSTER);
}

bool rw_http_identifies(const struct rw_http *h)
{
    return h->args.policy.has_authorizer || rw_gates_demand_login(h->args.broker->gates);
}

static bool admits_anonymous(const struct rw_http_login *l, enum rw_http_guard guard,
                             const struct rw_http_request *r)
{
    static const enum rw_routes_kind routes[] = {[RW_HTTP_SEARCH] = RW_ROUTES_SEARCH,
                                                 [RW_HTTP_INGEST] = RW_ROUTES_INGEST,
                                                 [RW_HTTP_RPC] = RW_ROUTES_RPC,
                                                 [RW_HTTP_SCHEMAS] = RW_ROUTES_SCHEMAS,
                                                 [RW_HTTP_METRICS] = RW_ROUTES_METRICS};
    const struct rw_broker *b = l->http->args.broker;
    const struct rw_net_peer *peer = &l->credentials.peer;
    return rw_gates_admit_anonymous(b->gates, b->config, routes[guard],
                                    rw_http_is_local(r, peer)) &&
           (guard == RW_HTTP_METRICS ||
            !rw_http_check_access(&l->http->args.policy, guard, r, peer).status) &&
           !is_of_use_to_nobody(l, guard);
}

/* Where no password or token was checked, which logs its own refusals. */
static void turn_away(struct rw_http_login *l, int status, const char *why)
{
    refuse_login(l, status, why);
    rw_metric_add(l->credentials.shard->metrics, RW_METRIC_LOGINS_FAILED, status == 401);
    rw_audit_refused_login(l->credentials.shard, &l->credentials.peer, NULL, "http", why);
}

static void identify_by_connection(struct rw_http_login *l, enum rw_http_guard guard,
                                   const struct rw_http_request *r, const struct rw_sock *sock)
{
    if (sock && sock->user) {
        if (!(l->who.name = rw_arena_cstr(&l->credentials.arena, rw_str(sock->user))))
            refuse_login(l, 503, "out of memory");
    } else if (!admits_anonymous(l, guard, r)) {
        turn_away(l, 401, LOG_IN);
    }
}

static void identify(struct rw_http_login *l, enum rw_http_guard guard,
                     const struct rw_http_request *r, const struct rw_sock *sock)
{
    const struct rw_http_policy *policy = &l->http->args.policy;
    const struct rw_net_peer *peer = &l->credentials.peer;
    const bool is_guarded = guard != RW_HTTP_METRICS; /* by settings of its own */
    const bool identifies = rw_http_identifies(l->http);
    struct rw_http_refusal refusal = {0};
    if (is_guarded)
        refusal = identifies ? rw_http_check_place(policy, guard, r, peer)
                             : rw_http_check_access(policy, guard, r, peer);
    if (refusal.status) {
        turn_away(l, refusal.status, refusal.why);
    } else if (is_guarded && rw_http_has_token(rw_http_access_of(policy, guard), r)) {
        l->who.name = rw_http_access_of(policy, guard)->user;
    } else if (!identifies) {
        return;
    } else if (is_guarded && !l->http->serving) {
        /* Users and ACLs may be missing or stale, and shippers drop their batch after 401. */
        refuse_login(l, 503, RW_HTTP_NOT_SERVING);
    } else if (r->authorization[0]) {
        check_header(l, r->authorization);
    } else if (!take_session(l, r)) {
        identify_by_connection(l, guard, r, sock);
    }
}

struct rw_http_login *rw_http_login_new(struct rw_http_call *call, enum rw_http_guard guard,
                                        const struct rw_http_request *r, void (*changed)(void *arg),
                                        void *arg)
{
    const struct rw_http_conn *c = rw_http_conn_of(call);
    struct rw_http_login *l = rw_alloc(sizeof(*l));
    if (!l)
        return NULL;
    *l = (struct rw_http_login){
        .http = c->http,
        .changed = changed,
        .arg = arg,
        .credentials = {.shard = call->shard,
                        .gate = rw_gate_of(call->shard->broker, RW_GATE_HTTP),
                        .peer = call->peer,
                        .done = credentials_checked,
                        .tell_failure = rw_login_tell_failure},
        .review.fire = review_login};
    memcpy(l->who.ip, call->peer.ip, sizeof(l->who.ip));
    if (guard != RW_HTTP_PUBLIC)
        identify(l, guard, r, c->sock);
    return l;
}

void rw_http_login_free(struct rw_http_login *l)
{
    if (!l)
        return;
    l->changed = NULL;
    if (l->is_pending)
        return;
    rw_timer_stop(l->credentials.shard->loop, &l->review);
    rw_credentials_deinit(&l->credentials);
    rw_free(l);
}
