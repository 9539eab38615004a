/* See sign_in.h. A password is checked by login.c, as that of any other request. */
#include "broker/http/sign_in.h"

#include "base/assert.h"
#include "base/json.h"
#include "broker/audit/audit.h"
#include "broker/http/cookies.h"
#include "broker/http/http_private.h"
#include "broker/http/login.h"
#include "broker/metrics/metrics.h"

static struct rw_gates *gates_of(const struct rw_http_call *call)
{
    return call->shard->broker->gates;
}

static const struct rw_http_policy *policy_of(struct rw_http_call *call)
{
    return &rw_http_conn_of(call)->http->args.policy;
}

static bool admit_console(struct rw_http_call *call)
{
    const bool is_console = rw_http_is_from_console(call->req);
    if (!is_console)
        rw_http_fail(call, 403, "only the console signs in: send credentials with each request");
    return is_console;
}

/* Where the console is off or local, nobody may try passwords through these routes either. */
enum rw_http_guard rw_sign_in_admit(struct rw_http_call *call)
{
    static const enum rw_http_guard guards[] = {RW_HTTP_RPC, RW_HTTP_SEARCH, RW_HTTP_SCHEMAS};
    enum rw_http_guard chosen = RW_HTTP_PUBLIC;
    const char *why = NULL;
    if (!admit_console(call))
        return RW_HTTP_PUBLIC;
    for (size_t i = 0; i < RW_COUNT(guards); i++) {
        const struct rw_http_refusal refusal =
            rw_http_check_place(policy_of(call), guards[i], call->req, &call->peer);
        if (refusal.status)
            why = why ? why : refusal.why;
        else if (rw_http_has_token(rw_http_access_of(policy_of(call), guards[i]), call->req))
            return guards[i];
        else if (chosen == RW_HTTP_PUBLIC)
            chosen = guards[i];
    }
    if (chosen == RW_HTTP_PUBLIC)
        rw_http_fail(call, 403, "%s", why);
    return chosen;
}

/* session may be NULL. */
static void answer_with_session(struct rw_http_call *call, const struct rw_session *session)
{
    struct rw_buf out = {0}, groups = {0};
    struct rw_json j;
    if (session)
        rw_principal_print_groups(&session->who, &groups);
    rw_json_init(&j, &out, 0);
    rw_json_object(&j, NULL);
    rw_json_bool(&j, "signedIn", session != NULL);
    rw_json_cstr(&j, "groups", rw_buf_cstr(&groups));
    rw_json_bool(&j, "hasProvider", gates_of(call) && gates_of(call)->provider);
    rw_json_end(&j);
    rw_buf_deinit(&groups);
    rw_http_answer_json(call, 200, &out);
}

static void audit(struct rw_http_call *call, enum rw_audit_outcome outcome,
                  const struct rw_session *session, const char *method)
{
    struct rw_principal who = session->who;
    struct rw_buf groups = {0};
    memcpy(who.ip, call->peer.ip, sizeof(who.ip));
    rw_buf_add_str(&groups, who.groups ? "groups: " : "");
    rw_principal_print_groups(&who, &groups);
    rw_audit(call->shard,
             &(struct rw_audit_event){outcome, &who, method, .detail = rw_str(rw_buf_cstr(&groups)),
                                      .client = RW_STR_LIT("console")});
    rw_buf_deinit(&groups);
}

static void end_session(struct rw_http_call *call)
{
    struct rw_session_id id;
    struct rw_session session;
    if (!rw_session_id_read(rw_http_cookie(call->req, RW_COOKIE_SESSION), &id))
        return;
    if (rw_sessions_find(gates_of(call)->sessions, &id, &call->arena, &session) == RW_OK)
        audit(call, RW_AUDIT_SIGNED_OUT, &session, NULL);
    rw_sessions_end(gates_of(call)->sessions, &id);
}

bool rw_sign_in_succeed(struct rw_http_call *call, const struct rw_session *session,
                        const char *method)
{
    struct rw_buf cookie = {0};
    end_session(call);
    const bool is_added = rw_sessions_add(gates_of(call)->sessions, session, &cookie) == RW_OK;
    if (is_added) {
        audit(call, RW_AUDIT_SIGNED_IN, session, method);
        rw_http_set_cookie(call, RW_COOKIE_SESSION, rw_buf_cstr(&cookie), -1);
        call->headers.failed |= cookie.failed;
        answer_with_session(call, session);
    } else {
        rw_http_fail(call, 503, "out of memory");
    }
    rw_buf_deinit(&cookie);
    return is_added;
}

/* ---- with a password ---- */

struct password_attempt {
    struct rw_http_call *call;
    struct rw_http_login *login;
    const char *token; /* of the guard, if that is the password */
};

static void password_checked(void *arg)
{
    const struct password_attempt a = *(struct password_attempt *)arg; /* it ends with the call */
    const struct rw_http_login *l = a.login;
    struct rw_shard *s = a.call->shard;
    const struct rw_session session = {l->who, a.token, l->passwords,
                                       a.token ? INT64_MAX : l->credentials.ends_ms};
    if (l->status && l->status != 401)
        rw_http_fail(a.call, l->status, "%s", l->why);
    else if (l->status || (!a.token && !l->who.name))
        rw_http_fail(a.call, 401, "the user or the password is wrong");
    else if (rw_sign_in_succeed(a.call, &session, a.token ? "token" : "password"))
        rw_metric_add(s->metrics, RW_METRIC_PASSWORD_SIGN_INS, 1);
    rw_http_login_free(a.login);
}

static void sign_in_with_password(struct rw_http_call *call)
{
    const enum rw_http_guard guard = rw_sign_in_admit(call);
    if (guard == RW_HTTP_PUBLIC)
        return;
    /* login.c would take the cookie, and the session would never end. */
    if (!call->req->authorization[0]) {
        rw_http_fail(call, 400, "send the user and the password in Authorization");
        return;
    }
    const struct rw_http_access *access = rw_http_access_of(policy_of(call), guard);
    struct password_attempt *a = rw_arena_alloc(&call->arena, sizeof(*a));
    if (a)
        *a = (struct password_attempt){
            call, rw_http_login_new(call, guard, call->req, password_checked, a),
            rw_http_has_token(access, call->req) ? access->token : NULL};
    if (!a || !a->login)
        rw_http_fail(call, 503, "out of memory");
    else if (!a->login->is_pending)
        password_checked(a);
}

/* ---- afterwards ---- */

static void tell_session(struct rw_http_call *call)
{
    struct rw_session_id id;
    struct rw_session session;
    const int rc = rw_http_find_session(call->shard, call->req, &call->arena, &id, &session);
    if (rc == RW_E_NOMEM)
        rw_http_fail(call, 503, "out of memory");
    else
        answer_with_session(call, rc ? NULL : &session);
}

static void sign_out(struct rw_http_call *call)
{
    if (!admit_console(call))
        return;
    end_session(call);
    rw_http_set_cookie(call, RW_COOKIE_SESSION, "", 0);
    answer_with_session(call, NULL);
}

const struct rw_http_route rw_http_sign_in_routes[] = {
    {"/session", RW_HTTP_GET, RW_HTTP_PUBLIC, tell_session},
    {"/sign-in", RW_HTTP_POST, RW_HTTP_PUBLIC, sign_in_with_password},
    {"/oidc-begin", RW_HTTP_POST, RW_HTTP_PUBLIC, rw_sign_in_begin_oidc},
    {"/oidc-finish", RW_HTTP_POST, RW_HTTP_PUBLIC, rw_sign_in_finish_oidc},
    {"/sign-out", RW_HTTP_POST, RW_HTTP_PUBLIC, sign_out},
    {0}};
