/*
 * The console's two requests of a sign-in through OpenID Connect; see sign_in.h and tls/oidc.h.
 *
 * Anybody can send them, and the provider may hang. They therefore wait in one short queue, and
 * occupy one worker thread at most.
 */
#include "base/base64.h"
#include "base/json.h"
#include "broker/authentication/gate.h"
#include "broker/connection/login.h"
#include "broker/http/cookies.h"
#include "broker/http/http_private.h"
#include "broker/http/sign_in.h"
#include "broker/metrics/metrics.h"
#include "tls/oidc.h"

#define QUEUE_WAIT_US 10000000
enum { QUEUE_MAX = 16, SECRET_BYTES = 32, SECRET_LENGTH = 43, SIGN_IN_SECONDS = 600 };

/* In its call's arena. */
struct rw_oidc_step {
    struct rw_oidc_step *next;
    struct rw_job job;
    struct rw_http_call *call;
    int64_t queued_us;
    struct rw_arena arena; /* the job's */
    struct rw_oidc_flow flow;
    const char *code; /* NULL: it is the first step */

    struct rw_err err;
    const char *url;
    struct rw_session session;
};

/* ---- the response ---- */

static void answer_with_url(const struct rw_oidc_step *s)
{
    struct rw_buf out = {0};
    struct rw_json j;
    rw_json_init(&j, &out, 0);
    rw_json_object(&j, NULL);
    rw_json_cstr(&j, "url", s->url);
    rw_json_end(&j);
    rw_http_set_cookie(s->call, RW_COOKIE_SIGN_IN, s->flow.secret, SIGN_IN_SECONDS);
    rw_http_answer_json(s->call, 200, &out);
}

static void answer_with_failure(const struct rw_oidc_step *s)
{
    struct rw_http_call *call = s->call;
    const int code = s->err.code;
    rw_metric_add(call->shard->metrics, RW_METRIC_OIDC_SIGN_INS_FAILED, 1);
    rw_login_tell_failure(call->shard, &call->peer, "a sign-in through OpenID Connect has failed",
                          NULL, s->err.text);
    rw_http_fail(call,
                 code == RW_E_AUTH                          ? 401
                 : code == RW_E_AGAIN || code == RW_E_NOMEM ? 503
                                                            : 502,
                 "%s", s->err.text);
}

static void end_step(struct rw_oidc_step *s)
{
    struct rw_arena results = s->arena; /* the step ends with the call */
    struct rw_shard *shard = s->call->shard;
    if (s->err.code)
        answer_with_failure(s);
    else if (!s->code)
        answer_with_url(s);
    else if (rw_sign_in_succeed(s->call, &s->session, "oidc"))
        rw_metric_add(shard->metrics, RW_METRIC_OIDC_SIGN_INS, 1);
    rw_arena_deinit(&results);
}

/* ---- the queue: the job of its first step runs ---- */

static void ask_provider(struct rw_job *job)
{
    struct rw_oidc_step *s = RW_CONTAINER(job, struct rw_oidc_step, job);
    if (rw_mono_us(s->flow.env->clock) - s->queued_us > QUEUE_WAIT_US)
        rw_err_set(&s->err, RW_E_AGAIN, "the identity provider is slow: try again");
    else if (s->code)
        s->err.code = rw_oidc_finish(&s->flow, s->code, &s->session.who, &s->err);
    else
        s->err.code = rw_oidc_begin(&s->flow, &s->url, &s->err);
}

static void provider_asked(struct rw_job *job)
{
    struct rw_oidc_step *s = RW_CONTAINER(job, struct rw_oidc_step, job);
    rw_http_conn_of(s->call)->http->oidc_steps = s->next;
    if (s->next)
        rw_shard_submit(s->call->shard, RW_JOB_BACKGROUND, &s->next->job);
    end_step(s);
}

static void enqueue_step(struct rw_oidc_step *s)
{
    struct rw_oidc_step **end = &rw_http_conn_of(s->call)->http->oidc_steps;
    int n = 0;
    for (; *end; end = &(*end)->next)
        n++;
    if (n >= QUEUE_MAX) {
        rw_err_set(&s->err, RW_E_AGAIN, "too many sign-ins at a time: try again");
        end_step(s);
        return;
    }
    *end = s;
    s->job = (struct rw_job){.work = ask_provider, .done = provider_asked};
    if (n == 0)
        rw_shard_submit(s->call->shard, RW_JOB_BACKGROUND, &s->job);
}

/* ---- the requests ---- */

/* Only the browser knows the console's address behind a proxy. The provider accepts only those that
 * are registered for the client. NULL: the call has ended. */
static struct rw_oidc_step *new_step(struct rw_http_call *call)
{
    if (rw_sign_in_admit(call) == RW_HTTP_PUBLIC)
        return NULL;
    const struct rw_broker *b = call->shard->broker;
    const char *redirect_uri = rw_http_param(call, "redirect_uri").p;
    struct rw_oidc_step *s = rw_arena_alloc(&call->arena, sizeof(*s));
    if (!b->gates->provider || !b->dialer) {
        rw_http_fail(call, 404, "single sign-on is off: set rollway.console.oidc.issuer");
    } else if (!rw_oidc_is_safe_url(redirect_uri)) {
        rw_http_fail(call, 400,
                     "single sign-on needs the console at an https:// address, or at localhost");
    } else if (!s) {
        rw_http_fail(call, 503, "out of memory");
    } else {
        *s = (struct rw_oidc_step){
            .call = call,
            .queued_us = rw_shard_now_us(call->shard),
            .flow = {b->env, b->dialer, b->gates->provider, NULL, redirect_uri, &s->arena},
            .session.ends_ms = INT64_MAX};
        rw_arena_init(&s->arena, 0);
        return s;
    }
    return NULL;
}

void rw_sign_in_begin_oidc(struct rw_http_call *call)
{
    struct rw_oidc_step *s = new_step(call);
    uint8_t random[SECRET_BYTES];
    struct rw_buf secret = {0};
    if (!s)
        return;
    s->flow.env->rand->fill(s->flow.env->rand, random, sizeof(random));
    rw_base64_encode(RW_BASE64_URL, rw_slice(random, sizeof(random)), &secret);
    const struct rw_str text = rw_str(rw_buf_cstr(&secret));
    s->flow.secret = secret.failed ? NULL : rw_arena_cstr(&call->arena, text);
    rw_buf_deinit(&secret);
    if (s->flow.secret)
        enqueue_step(s);
    else
        rw_http_fail(call, 503, "out of memory");
}

static int read_return(struct rw_oidc_step *s)
{
    struct rw_http_call *call = s->call;
    const struct rw_str secret = rw_http_cookie(call->req, RW_COOKIE_SIGN_IN);
    if (secret.n != SECRET_LENGTH || !(s->flow.secret = rw_arena_cstr(&call->arena, secret)))
        return rw_err_set(
            &s->err, RW_E_AUTH,
            "this browser has begun no sign-in in the last ten minutes: sign in again");
    const int rc = rw_oidc_check_return(&s->flow, rw_http_param(call, "state").p,
                                        rw_http_param(call, "iss").p, &s->err);
    if (rc)
        return rc;
    rw_http_set_cookie(call, RW_COOKIE_SIGN_IN, "", 0);
    const char *error = rw_http_param(call, "error").p;
    const char *description = rw_http_param(call, "error_description").p;
    s->code = rw_http_param(call, "code").p;
    if (error || !s->code)
        return rw_err_set(&s->err, RW_E_AUTH, "the identity provider says: %.60s%s%.200s",
                          error ? error : "no code", description ? ": " : "",
                          description ? description : "");
    return RW_OK;
}

void rw_sign_in_finish_oidc(struct rw_http_call *call)
{
    struct rw_oidc_step *s = new_step(call);
    if (s && read_return(s))
        end_step(s);
    else if (s)
        enqueue_step(s);
}
