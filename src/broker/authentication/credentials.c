/*
 * See credentials.h. A password of SCRAM costs milliseconds, and HTTP sends it with every request:
 * one that was right is remembered as a keyed hash that covers the stored key, so that it is
 * forgotten when the user changes. A name that nobody has is hashed all the same.
 */
#include "broker/authentication/credentials.h"

#include <strings.h>
#include "base/base64.h"
#include "base/text.h"
#include "broker/service.h"
#include "sasl/groups.h"
#include "sasl/plain.h"

#define KEYS_WAIT_US    100000
#define KEYS_GIVE_UP_US 10000000
enum { HASHING_MAX = 16, PASSWORD_MAX = 4096, SCRAMS = 2 };

/* A copy of what the job needs: the image may change meanwhile. */
struct rw_password_trial {
    struct rw_str password;
    struct {
        int mechanism;
        struct rw_slice salt;
        int32_t iterations;
        uint8_t stored_key[RW_SCRAM_KEY_MAX];
    } secrets[SCRAMS];
    size_t n;
    uint8_t mark[RW_SCRAM_KEY_MAX];
    bool is_right;
};

static bool end_with(struct rw_credentials *c, int code)
{
    c->code = code;
    return true;
}

static void delay_passed(struct rw_timer *t)
{
    struct rw_credentials *c = RW_CONTAINER(t, struct rw_credentials, timer);
    c->done(c);
}

bool rw_credentials_refuse(struct rw_credentials *c, const char *user, const char *why)
{
    c->tell_failure(c->shard, &c->peer, "a login has failed", user, why);
    c->code = RW_E_AUTH;
    c->user = NULL;
    c->timer.fire = delay_passed;
    rw_timer_start_in(c->shard->loop, &c->timer, c->gate->failure_delay_us);
    return false;
}

void rw_credentials_deinit(struct rw_credentials *c)
{
    rw_arena_deinit(&c->arena);
}

/* ---- tokens ---- */

static bool judge_token(struct rw_credentials *c);

static void fetch_keys(struct rw_job *job)
{
    const struct rw_credentials *c = RW_CONTAINER(job, struct rw_credentials, job);
    const struct rw_broker *b = c->shard->broker;
    struct rw_err why;
    if (rw_jwks_fetch(c->gate->keys, b->dialer, &why))
        rw_diag(b->env->diag, RW_WARN, "login", "the keys for tokens can not be fetched",
                rw_kv_str("listener", c->gate->name), rw_kv_str("reason", why.text));
}

static void keys_fetched(struct rw_job *job)
{
    struct rw_credentials *c = RW_CONTAINER(job, struct rw_credentials, job);
    if (judge_token(c))
        c->done(c);
}

static void keys_awaited(struct rw_timer *t)
{
    keys_fetched(&RW_CONTAINER(t, struct rw_credentials, timer)->job);
}

static bool judge_token(struct rw_credentials *c)
{
    const char *why = NULL;
    switch (rw_jwks_verify(c->gate->keys, &c->jwt, c->asked_us)) {
    case RW_JWKS_GOOD:
        why = rw_jwt_check(&c->jwt, &c->gate->token_rules, rw_shard_wall_ms(c->shard), &c->arena,
                           &c->user, &c->ends_ms);
        if (!why)
            c->groups = rw_groups_read(c->jwt.claims, c->gate->token_rules.groups_claim, &c->arena);
        break;
    case RW_JWKS_BAD_SIGNATURE:
        why = "the token's signature is wrong";
        break;
    case RW_JWKS_UNKNOWN_KEY:
        why = "the token's key is not at sasl.oauthbearer.jwks.endpoint.url";
        break;
    case RW_JWKS_UNREACHABLE:
        return end_with(c, RW_E_AGAIN);
    case RW_JWKS_FETCH:
        c->job = (struct rw_job){.work = fetch_keys, .done = keys_fetched};
        rw_shard_submit(c->shard, RW_JOB_BACKGROUND, &c->job);
        return false;
    case RW_JWKS_WAIT:
        if (rw_shard_now_us(c->shard) - c->asked_us > KEYS_GIVE_UP_US)
            return end_with(c, RW_E_AGAIN);
        c->timer.fire = keys_awaited;
        rw_timer_start_in(c->shard->loop, &c->timer, KEYS_WAIT_US);
        return false;
    }
    return why ? rw_credentials_refuse(c, NULL, why) : end_with(c, RW_OK);
}

bool rw_credentials_check_token(struct rw_credentials *c, struct rw_str token)
{
    if (!c->gate->keys)
        return rw_credentials_refuse(c, NULL, "tokens are not taken: OAUTHBEARER is not enabled");
    const char *copy = token.n > RW_JWT_MAX ? token.p : rw_arena_cstr(&c->arena, token);
    if (!copy)
        return end_with(c, RW_E_AGAIN);
    const char *why = rw_jwt_parse((struct rw_str){copy, token.n}, &c->arena, &c->jwt);
    c->asked_us = rw_mono_us(c->shard->env->clock);
    return why ? rw_credentials_refuse(c, NULL, why) : judge_token(c);
}

/* ---- passwords ---- */

/* It needs no lock: bytes of two marks are the mark of no password. */
static _Atomic uint8_t *place_of(const struct rw_credentials *c)
{
    return c->shard->broker->gates->known_passwords[c->trial->mark[0] % RW_KNOWN_PASSWORDS];
}

static void remember_password(const struct rw_credentials *c)
{
    for (size_t i = 0; i < RW_MARK_BYTES; i++)
        place_of(c)[i] = c->trial->mark[i];
}

static bool is_remembered(const struct rw_credentials *c)
{
    uint8_t known[RW_MARK_BYTES];
    for (size_t i = 0; i < RW_MARK_BYTES; i++)
        known[i] = place_of(c)[i];
    return rw_scram_same(RW_SASL_SCRAM_256, known, c->trial->mark);
}

static void hash_password(struct rw_job *job)
{
    struct rw_password_trial *t = RW_CONTAINER(job, struct rw_credentials, job)->trial;
    uint8_t salted[RW_SCRAM_KEY_MAX], stored_key[RW_SCRAM_KEY_MAX], server_key[RW_SCRAM_KEY_MAX];
    if (t->n == 0)
        rw_scram_salt_password(RW_SASL_SCRAM_512, t->password, rw_slice(t->mark, RW_MARK_BYTES),
                               RW_SCRAM_ITERATIONS_LEAST, salted);
    for (size_t i = 0; i < t->n && !t->is_right; i++) {
        const int mechanism = t->secrets[i].mechanism;
        rw_scram_salt_password(mechanism, t->password, t->secrets[i].salt, t->secrets[i].iterations,
                               salted);
        rw_scram_keys(mechanism, rw_slice(salted, rw_scram_size(mechanism)), stored_key,
                      server_key);
        t->is_right = rw_scram_same(mechanism, stored_key, t->secrets[i].stored_key);
    }
}

static void password_hashed(struct rw_job *job)
{
    struct rw_credentials *c = RW_CONTAINER(job, struct rw_credentials, job);
    c->shard->broker->gates->passwords_hashing--;
    if (!c->trial->is_right) {
        (void)rw_credentials_refuse(c, c->user, "wrong password or unknown user");
        return;
    }
    remember_password(c);
    c->code = RW_OK;
    c->done(c);
}

static void mix(struct rw_password_trial *t, const void *p, size_t n)
{
    rw_scram_hmac(RW_SASL_SCRAM_256, rw_slice(t->mark, RW_MARK_BYTES), rw_slice(p, n), t->mark);
}

/* False: try again, because the users are not loaded or memory is short. */
static bool add_secret(struct rw_credentials *c, int mechanism)
{
    const struct rw_service *service = c->shard->broker->service;
    struct rw_password_trial *t = c->trial;
    struct rw_scram_secret secret;
    if (!rw_gate_offers(c->gate, mechanism) || !service->scram_secret)
        return true;
    const int rc = service->scram_secret(c->shard, rw_str(c->user), mechanism, &secret);
    if (rc || secret.stored_key.n != rw_scram_size(mechanism))
        return rc == RW_OK || rc == RW_E_NOT_FOUND;
    void *salt = rw_arena_alloc(&c->arena, secret.salt.n + 1);
    if (!salt)
        return false;
    t->secrets[t->n].mechanism = mechanism;
    t->secrets[t->n].salt = rw_slice(memcpy(salt, secret.salt.p, secret.salt.n), secret.salt.n);
    t->secrets[t->n].iterations = secret.iterations;
    memcpy(t->secrets[t->n++].stored_key, secret.stored_key.p, secret.stored_key.n);
    mix(t, secret.stored_key.p, secret.stored_key.n);
    return true;
}

bool rw_credentials_check_password(struct rw_credentials *c, struct rw_str user,
                                   struct rw_str password)
{
    struct rw_gates *gates = c->shard->broker->gates;
    if (!rw_user_name_is_valid(user) || password.n <= 0 || password.n > PASSWORD_MAX)
        return rw_credentials_refuse(c, NULL, "the user name or the password is malformed");
    c->user = rw_arena_cstr(&c->arena, user);
    c->ends_ms = INT64_MAX;
    struct rw_password_trial *t = c->trial = rw_arena_zalloc(&c->arena, sizeof(*t));
    const char *copy = rw_arena_cstr(&c->arena, password);
    if (!c->user || !t || !copy)
        return end_with(c, RW_E_AGAIN);
    if (rw_plain_check(c->gate->plain_users, user, password))
        return end_with(c, RW_OK);
    t->password = (struct rw_str){copy, password.n};
    memcpy(t->mark, gates->secret, RW_MARK_BYTES);
    mix(t, user.p, (size_t)user.n);
    mix(t, password.p, (size_t)password.n);
    if (!add_secret(c, RW_SASL_SCRAM_512) || !add_secret(c, RW_SASL_SCRAM_256))
        return end_with(c, RW_E_AGAIN);
    if (is_remembered(c))
        return end_with(c, RW_OK);
    if (gates->passwords_hashing++ >= HASHING_MAX) {
        gates->passwords_hashing--;
        return end_with(c, RW_E_AGAIN);
    }
    c->job = (struct rw_job){.work = hash_password, .done = password_hashed};
    rw_shard_submit(c->shard, RW_JOB_COMPUTE, &c->job);
    return false;
}

static bool is_scheme(struct rw_str word, const char *scheme)
{
    return word.n == (int32_t)strlen(scheme) && strncasecmp(word.p, scheme, (size_t)word.n) == 0;
}

bool rw_credentials_check_header(struct rw_credentials *c, struct rw_str header)
{
    const struct rw_str scheme = rw_text_cut(&header, ' ');
    struct rw_buf pair = {0};
    while (rw_text_skip(&header, " "))
        continue;
    if (header.n > 0 && is_scheme(scheme, "Bearer"))
        return rw_credentials_check_token(c, header);
    if (header.n <= 0 || !is_scheme(scheme, "Basic"))
        return rw_credentials_refuse(c, NULL, "Authorization is neither Basic nor Bearer");
    const bool is_decoded = rw_base64_decode(RW_BASE64_RAW, header, &pair) == RW_OK;
    struct rw_str password = {(const char *)pair.p, is_decoded ? (int32_t)pair.n : 0};
    const struct rw_str user = rw_text_cut(&password, ':');
    const bool is_done = rw_credentials_check_password(c, user, password);
    rw_buf_deinit(&pair);
    return is_done;
}
