/*
 * See token.h. A token is renewed after half of its lifetime, so the provider may be down for the
 * other half. One thread asks the provider at a time, and not under the lock. After a failure the
 * next request waits for a backoff that doubles, however many connections want a token.
 */
#include "tls/token.h"

#include <ctype.h>
#include <pthread.h>
#include "base/mem.h"
#include "base/text.h"
#include "sasl/jwt.h"

#define POLL_US             20000
#define REQUEST_MAX_US      6000000 /* more than rw_web_fetch() takes */
#define UNKNOWN_LIFETIME_MS 300000
#define RENEWAL_MIN_US      100000

/* All times are monotonic. */
struct rw_token_cache {
    pthread_mutex_t lock; /* for all below */
    struct rw_buf token;
    int64_t expires_us;
    int64_t asked_us;       /* when the latest request began */
    int64_t busy_until_us;  /* a request is under way; a time, because a fork loses its thread */
    int64_t due_us;         /* of the next request */
    struct rw_err failure;  /* of the latest request */
    int64_t backoff_us;     /* after that failure */
    int64_t retry_until_us; /* a client waits no longer after the first failure of a series */
};

int rw_token_cache_new(struct rw_sasl_login *login)
{
    if (!login->token_url || rw_web_path(login->token_url))
        return RW_OK;
    if (!(login->tokens = rw_alloc(sizeof(*login->tokens))))
        return RW_E_NOMEM;
    *login->tokens = (struct rw_token_cache){.lock = PTHREAD_MUTEX_INITIALIZER,
                                             .expires_us = INT64_MIN,
                                             .busy_until_us = INT64_MIN,
                                             .due_us = INT64_MIN};
    return RW_OK;
}

void rw_token_cache_free(struct rw_token_cache *cache)
{
    if (!cache)
        return;
    pthread_mutex_destroy(&cache->lock);
    rw_buf_deinit(&cache->token);
    rw_free(cache);
}

static bool is_same_text(const char *a, const char *b)
{
    return rw_str_is(rw_str(a), b);
}

bool rw_token_is_shared(const struct rw_sasl_login *a, const struct rw_sasl_login *b)
{
    return is_same_text(a->token_url, b->token_url) && is_same_text(a->user, b->user) &&
           is_same_text(a->password, b->password) && is_same_text(a->scope, b->scope);
}

/* ---- getting one ---- */

/* Without the blanks around it. False: it could not stand in a header. */
static bool add_token(const char *text, struct rw_buf *out)
{
    static const char blanks[] = " \t\r\n";
    text += strspn(text, blanks);
    size_t n = 0;
    while (isgraph((uint8_t)text[n]))
        n++;
    rw_buf_add(out, text, n);
    return n > 0 && !text[n + strspn(text + n, blanks)];
}

static int take_token(const char *text, struct rw_buf *out, struct rw_err *ret_err)
{
    if (!text || !add_token(text, out))
        return rw_err_set(ret_err, RW_E_AUTH, "what it gives is no token");
    return out->failed ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory") : RW_OK;
}

static int read_token_file(const struct rw_env *env, const char *path, struct rw_buf *out,
                           struct rw_err *ret_err)
{
    struct rw_buf text = {0};
    int rc = rw_small_file_read(env->vfs, path, &text, ret_err);
    if (rc == RW_OK)
        rc = take_token(rw_buf_cstr(&text), out, ret_err);
    rw_buf_deinit(&text);
    return rc;
}

/* The shorter of what the response and the token say. A token that seems to have expired already
 * tells only that the clocks differ. */
static int64_t lifetime_ms_of(struct rw_str response, struct rw_str token, int64_t now_ms,
                              struct rw_arena *arena)
{
    struct rw_json_value v;
    struct rw_jwt jwt;
    int64_t told_ms = 0, ends_ms = 0;
    if (rw_jwt_member(response, "expires_in", &v))
        (void)rw_jwt_seconds(&v, arena, &told_ms);
    if (!rw_jwt_parse(token, arena, &jwt) && rw_jwt_member(jwt.claims, "exp", &v))
        (void)rw_jwt_seconds(&v, arena, &ends_ms);
    if (ends_ms > now_ms && (told_ms == 0 || ends_ms - now_ms < told_ms))
        return ends_ms - now_ms;
    return told_ms > 0 ? told_ms : UNKNOWN_LIFETIME_MS;
}

static int ask_provider(const struct rw_env *env, struct rw_dialer *dialer,
                        const struct rw_sasl_login *login, struct rw_buf *out,
                        int64_t *ret_lifetime_ms, struct rw_err *ret_err)
{
    struct rw_buf headers = {0}, form = {0}, body = {0};
    const struct rw_web_request request = {login->token_url, login->jaas, &headers, &form};
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    if (login->encodes_header)
        rw_web_add_client_secret(&headers, login->user, login->password);
    else
        rw_web_add_password(&headers, login->user, login->password);
    rw_web_add_field(&form, "grant_type", "client_credentials");
    rw_web_add_field(&form, "scope", login->scope);
    int rc = rw_web_fetch(env, dialer, &request, &body, ret_err);
    const struct rw_str response = rw_str(rw_buf_cstr(&body));
    if (rc == RW_OK)
        rc = take_token(rw_jwt_string(response, "access_token", &arena), out, ret_err);
    if (rc == RW_OK)
        *ret_lifetime_ms =
            lifetime_ms_of(response, rw_str(rw_buf_cstr(out)), rw_wall_ms(env->clock), &arena);
    rw_arena_deinit(&arena);
    rw_buf_deinit(&headers);
    rw_buf_deinit(&form);
    rw_buf_deinit(&body);
    return rc;
}

/* ---- renewal ---- */

static bool is_due(const struct rw_token_cache *c, int64_t now_us)
{
    return now_us >= c->due_us && now_us >= c->busy_until_us;
}

bool rw_token_is_due(const struct rw_env *env, const struct rw_sasl_login *login)
{
    struct rw_token_cache *c = login->tokens;
    pthread_mutex_lock(&c->lock);
    const bool is = is_due(c, rw_mono_us(env->clock));
    pthread_mutex_unlock(&c->lock);
    return is;
}

static void note_failure(const struct rw_sasl_login *login, const struct rw_err *failure,
                         int64_t now_us)
{
    struct rw_token_cache *c = login->tokens;
    if (!c->failure.code)
        c->retry_until_us = now_us + login->backoff_max_us;
    c->backoff_us = c->failure.code ? 2 * c->backoff_us : login->backoff_us;
    if (c->backoff_us > login->backoff_max_us)
        c->backoff_us = login->backoff_max_us;
    c->due_us = now_us + c->backoff_us;
    if (now_us < c->retry_until_us && c->due_us > c->retry_until_us)
        c->due_us = c->retry_until_us; /* the last chance of a client that waits */
    c->failure = *failure;
}

/* *token becomes the old one. */
static void note_token(struct rw_token_cache *c, struct rw_buf *token, int64_t lifetime_us)
{
    const struct rw_buf old = c->token;
    c->token = *token;
    *token = old;
    c->expires_us = c->asked_us + lifetime_us;
    c->due_us = c->asked_us + (lifetime_us / 2 > RENEWAL_MIN_US ? lifetime_us / 2 : RENEWAL_MIN_US);
    c->failure.code = RW_OK;
}

int rw_token_renew(const struct rw_env *env, struct rw_dialer *dialer,
                   const struct rw_sasl_login *login, struct rw_err *ret_err)
{
    struct rw_token_cache *c = login->tokens;
    const int64_t now_us = rw_mono_us(env->clock);
    pthread_mutex_lock(&c->lock);
    const bool is_ours = is_due(c, now_us);
    if (is_ours) {
        c->asked_us = now_us;
        c->busy_until_us = now_us + REQUEST_MAX_US;
    }
    pthread_mutex_unlock(&c->lock);
    if (!is_ours)
        return RW_OK;
    struct rw_buf token = {0};
    int64_t lifetime_ms = 0;
    const int rc = ask_provider(env, dialer, login, &token, &lifetime_ms, ret_err);
    pthread_mutex_lock(&c->lock);
    c->busy_until_us = INT64_MIN;
    if (rc == RW_OK)
        note_token(c, &token, lifetime_ms * 1000);
    else if (rc != RW_E_CANCELED)
        note_failure(login, ret_err, rw_mono_us(env->clock));
    pthread_mutex_unlock(&c->lock);
    rw_buf_deinit(&token);
    return rc;
}

void rw_token_note_rejection(const struct rw_sasl_login *login)
{
    struct rw_token_cache *c = login->tokens;
    if (!c)
        return;
    pthread_mutex_lock(&c->lock);
    if (c->due_us > c->asked_us + login->backoff_max_us)
        c->due_us = c->asked_us + login->backoff_max_us;
    pthread_mutex_unlock(&c->lock);
}

/* ---- using it ---- */

/* RW_E_AGAIN: a request is under way, or is worth waiting for. */
static int copy_cached(struct rw_token_cache *c, enum rw_token_user user, int64_t now_us,
                       struct rw_buf *out, struct rw_err *ret_err)
{
    int rc = RW_E_AGAIN;
    pthread_mutex_lock(&c->lock);
    const bool is_retried = user == RW_TOKEN_FOR_CLIENT && c->failure.code != RW_E_AUTH &&
                            c->due_us <= c->retry_until_us;
    if (now_us < c->expires_us) {
        rw_buf_add(out, c->token.p, c->token.n);
        rc = RW_OK;
    } else if (c->failure.code && !is_retried && !is_due(c, now_us)) {
        rc = rw_err_set(ret_err, c->failure.code, "%s", c->failure.text);
    } else if (!c->failure.code && c->token.n > 0 && now_us < c->due_us) {
        rc = rw_err_set(ret_err, RW_E_AUTH, "its token has expired on arrival");
    }
    pthread_mutex_unlock(&c->lock);
    return rc;
}

static int await_token(const struct rw_env *env, struct rw_dialer *dialer,
                       const struct rw_sasl_login *login, enum rw_token_user user,
                       struct rw_buf *out, struct rw_err *ret_err)
{
    int rc = user == RW_TOKEN_FOR_NODE
                 ? copy_cached(login->tokens, user, rw_mono_us(env->clock), out, ret_err)
                 : RW_E_AGAIN;
    while (rc == RW_E_AGAIN) {
        size_t none;
        /* The cache remembers any other failure. */
        if (rw_token_renew(env, dialer, login, ret_err) == RW_E_CANCELED)
            return RW_E_CANCELED;
        rc = copy_cached(login->tokens, user, rw_mono_us(env->clock), out, ret_err);
        if (rc == RW_E_AGAIN && rw_dial_wait(dialer, NULL, 0, POLL_US, &none) == RW_E_CANCELED)
            return rw_err_set(ret_err, RW_E_CANCELED, "interrupted");
    }
    return rc;
}

int rw_token_fetch(const struct rw_env *env, struct rw_dialer *dialer,
                   const struct rw_sasl_login *login, enum rw_token_user user, struct rw_buf *out,
                   struct rw_err *ret_err)
{
    struct rw_err why;
    const int rc = login->tokens ? await_token(env, dialer, login, user, out, &why)
                                 : read_token_file(env, rw_web_path(login->token_url), out, &why);
    return rc ? rw_err_set(ret_err, rc, "sasl.oauthbearer.token.endpoint.url: %s", why.text)
              : RW_OK;
}
