/*
 * SaslHandshake and SaslAuthenticate: the dialogue of a login (KIP-43, KIP-152), and of the next
 * one on the same connection (KIP-368). connection/login.c keeps other requests out meanwhile.
 *
 * The client is never told which of name and password was wrong. Java's clients do not try again
 * after SASL_AUTHENTICATION_FAILED, so a fault that will pass closes the connection instead.
 */
#include "broker/api/api.h"
#include "broker/authentication/credentials.h"
#include "broker/connection/login.h"
#include "sasl/bearer.h"
#include "sasl/plain.h"

/* A SaslAuthenticate that may have to wait. Lies in the request's arena. */
struct attempt {
    struct rw_credentials check;
    struct rw_request *req;
    struct rw_login *login;
    struct rw_str acts_as; /* of OAUTHBEARER */
};

/* NULL: the listener has no SASL. A client that got no answer would try for ever. */
static struct rw_login *login_of(const struct rw_request *req)
{
    struct rw_login *l = req->conn->login;
    if (l && l->gate->mechanisms)
        return l;
    rw_conn_refused(
        req->conn,
        &(struct rw_refusal){
            "a client wants to authenticate, this listener has no authentication",
            l ? "set security.protocol=SSL in the client, and take its sasl.* settings out"
              : "set security.protocol=PLAINTEXT in the client, and take its sasl.* settings out",
            req->api->key, req->header.api_version});
    return NULL;
}

void rw_handle_sasl_handshake(struct rw_request *req)
{
    const struct rw_sasl_handshake_request *in = req->in;
    struct rw_sasl_handshake_response *out = req->out;
    struct rw_login *l = login_of(req);
    out->error_code = RW_KERR_ILLEGAL_SASL_STATE;
    if (!l || l->stage == RW_LOGIN_EXCHANGE || (l->user && l->ends_us == INT64_MAX)) {
        rw_login_answer(req, l && l->stage == RW_LOGIN_EXCHANGE);
        return;
    }
    out->mechanisms = rw_api_array(req, RW_SASL_MECHANISMS, sizeof(*out->mechanisms));
    for (int i = 0; out->mechanisms && i < RW_SASL_MECHANISMS; i++)
        if (rw_gate_offers(l->gate, i))
            out->mechanisms[out->n_mechanisms++] = rw_str(rw_sasl_name(i));
    const int mechanism = rw_sasl_find(in->mechanism);
    if (!rw_gate_offers(l->gate, mechanism)) {
        rw_login_tell_failure(req->shard, rw_conn_peer(req->conn), "a login has failed", NULL,
                              "the client's mechanism is not in sasl.enabled.mechanisms");
        out->error_code = RW_KERR_UNSUPPORTED_SASL_MECHANISM;
        rw_login_answer(req, true);
        return;
    }
    l->refusal =
        l->user && mechanism != l->mechanism ? "it logs in again by another mechanism" : NULL;
    l->stage = RW_LOGIN_EXCHANGE;
    l->mechanism = mechanism;
    l->steps = 0;
    l->is_bare = req->header.api_version == 0;
    out->error_code = 0;
    rw_login_answer(req, false);
}

/* ---- how a step ends ---- */

static void end_step(struct attempt *a, bool is_last)
{
    rw_credentials_deinit(&a->check);
    rw_login_answer(a->req, is_last);
}

static void hang_up(struct attempt *a)
{
    a->req->close_after = true;
    end_step(a, true);
}

static void answer_failure(struct rw_credentials *c)
{
    struct attempt *a = RW_CONTAINER(c, struct attempt, check);
    struct rw_sasl_authenticate_response *out = a->req->out;
    out->error_code = RW_KERR_SASL_AUTHENTICATION_FAILED;
    out->auth_bytes = rw_slice("", 0);
    out->error_message = a->login->mechanism == RW_SASL_OAUTHBEARER
                             ? RW_STR_LIT(RW_BEARER_REFUSAL)
                             : RW_STR_LIT("Authentication failed: Invalid username or password");
    end_step(a, true);
}

static void fail_login(struct attempt *a, const char *user, const char *why)
{
    a->check.done = answer_failure;
    (void)rw_credentials_refuse(&a->check, user, why);
}

/* ends_ms: the Unix time at which the credential ends. */
static void succeed(struct attempt *a, const char *user, int64_t ends_ms)
{
    struct rw_sasl_authenticate_response *out = a->req->out;
    struct rw_login *l = a->login;
    const struct rw_shard *s = a->req->shard;
    int64_t lifetime_ms = l->gate->session_ms[l->mechanism];
    if (l->user && strcmp(l->user, user) != 0) {
        fail_login(a, l->user, "it logs in again as another user");
        return;
    }
    if (ends_ms != INT64_MAX) {
        const int64_t left_ms = ends_ms - rw_shard_wall_ms(s);
        if (lifetime_ms == 0 || left_ms < lifetime_ms)
            lifetime_ms = left_ms > 0 ? left_ms : 1;
    }
    out->session_lifetime_ms = lifetime_ms;
    if (rw_login_succeed(l, user, a->check.groups,
                         lifetime_ms ? rw_shard_now_us(s) + lifetime_ms * 1000 : INT64_MAX))
        end_step(a, false);
    else
        hang_up(a);
}

/* ---- the mechanisms ---- */

static void step_plain(struct attempt *a, struct rw_str message)
{
    struct rw_str user = RW_STR_NULL, password;
    const char *why = rw_plain_read(message, &user, &password);
    /* In the message a NUL follows the name. */
    if (why || !rw_plain_check(a->login->gate->plain_users, user, password))
        fail_login(a, user.p, why ? why : "wrong password or unknown user");
    else
        succeed(a, user.p, INT64_MAX);
}

/* RW_E_AGAIN: the users are not known yet. */
static int challenge(struct attempt *a, struct rw_buf *reply)
{
    struct rw_shard *s = a->req->shard;
    struct rw_scram *scram = &a->login->scram;
    const struct rw_gates *gates = s->broker->gates;
    struct rw_scram_secret secret;
    uint8_t random[RW_SCRAM_RANDOM];
    const int rc = s->broker->service->scram_secret(s, rw_str(rw_buf_cstr(&scram->user)),
                                                    scram->mechanism, &secret);
    s->env->rand->fill(s->env->rand, random, sizeof(random));
    rw_scram_challenge(scram, rc ? NULL : &secret, rw_slice(gates->secret, sizeof(gates->secret)),
                       random, reply);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

static void step_scram(struct attempt *a, struct rw_str message)
{
    struct rw_sasl_authenticate_response *out = a->req->out;
    struct rw_scram *scram = &a->login->scram;
    const bool is_first = a->login->steps == 1;
    struct rw_buf reply = {0};
    scram->mechanism = a->login->mechanism;
    const char *why = is_first ? rw_scram_read_hello(scram, message)
                               : rw_scram_check_proof(scram, message, &reply);
    const int rc = is_first && !why ? challenge(a, &reply) : RW_OK;
    const struct rw_str kept = rw_arena_str(&a->req->arena, rw_buf_cstr(&reply));
    const bool is_lost = rc || reply.failed || kept.n < 0;
    rw_buf_deinit(&reply);
    if (!is_lost)
        out->auth_bytes = rw_slice(kept.p, (size_t)kept.n);
    if (why)
        fail_login(a, is_first ? NULL : rw_buf_cstr(&scram->user), why);
    else if (is_lost)
        hang_up(a);
    else if (is_first)
        end_step(a, false);
    else
        succeed(a, rw_buf_cstr(&scram->user), INT64_MAX);
}

/* RFC 7628 tells a refusal in a step that succeeds; the error comes with the next. */
static void token_checked(struct rw_credentials *c)
{
    struct attempt *a = RW_CONTAINER(c, struct attempt, check);
    struct rw_sasl_authenticate_response *out = a->req->out;
    if (c->code == RW_E_AUTH) {
        out->auth_bytes = rw_slice(RW_BEARER_REFUSAL, strlen(RW_BEARER_REFUSAL));
        end_step(a, false);
    } else if (c->code) {
        hang_up(a);
    } else if (a->acts_as.n > 0 && !rw_str_is(a->acts_as, c->user)) {
        fail_login(a, c->user, "the authorization id is not the token's user");
    } else {
        succeed(a, c->user, c->ends_ms);
    }
}

static void step_bearer(struct attempt *a, struct rw_str message)
{
    struct rw_str token;
    const char *why = rw_bearer_read(message, &token, &a->acts_as);
    a->check.done = token_checked;
    if (a->login->steps > 1)
        answer_failure(&a->check);
    else if (why)
        fail_login(a, NULL, why);
    else if (rw_credentials_check_token(&a->check, token))
        token_checked(&a->check);
}

void rw_handle_sasl_authenticate(struct rw_request *req)
{
    const struct rw_sasl_authenticate_request *in = req->in;
    struct rw_sasl_authenticate_response *out = req->out;
    const struct rw_str message = {(const char *)in->auth_bytes.p, (int32_t)in->auth_bytes.n};
    struct rw_login *l = login_of(req);
    out->auth_bytes = rw_slice("", 0);
    if (!l || l->stage != RW_LOGIN_EXCHANGE) {
        out->error_code = RW_KERR_ILLEGAL_SASL_STATE;
        out->error_message =
            l ? RW_STR_LIT("SaslHandshake comes first")
              : RW_STR_LIT("This listener has no authentication: use it without SASL");
        rw_login_answer(req, l && !l->user);
        return;
    }
    struct attempt *a = rw_arena_alloc(&req->arena, sizeof(*a));
    if (!a) {
        rw_api_no_memory(req);
        return;
    }
    *a = (struct attempt){.check = {.shard = req->shard,
                                    .gate = l->gate,
                                    .peer = req->conn->peer,
                                    .tell_failure = rw_login_tell_failure},
                          .req = req,
                          .login = l};
    out->error_message = RW_STR_NULL;
    rw_login_pause(req);
    l->steps++;
    if (l->refusal)
        fail_login(a, l->user, l->refusal);
    else if (l->mechanism == RW_SASL_PLAIN)
        step_plain(a, message);
    else if (l->mechanism == RW_SASL_OAUTHBEARER)
        step_bearer(a, message);
    else
        step_scram(a, message);
}
