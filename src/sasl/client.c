/* See client.h. */
#include "sasl/client.h"

#include <stdlib.h>
#include <strings.h>
#include "sasl/bearer.h"

enum { BACKOFF_MS = 100, BACKOFF_MAX_MS = 10000, HOUR_MS = 3600000 };

static const char *either(const struct rw_jaas *jaas, int mechanism, const char *option,
                          const struct rw_settings *settings, const char *key)
{
    const char *value = rw_jaas_option(jaas, mechanism, option);
    return value && *value ? value : rw_setting(settings, key);
}

static int64_t backoff_us_of(const struct rw_settings *s, const char *key, int64_t default_ms)
{
    const char *text = rw_setting(s, key);
    const int64_t ms = text ? strtoll(text, NULL, 10) : 0;
    return 1000 * (ms <= 0 ? default_ms : ms > HOUR_MS ? HOUR_MS : ms);
}

static int read_for_tokens(const struct rw_jaas *jaas, const struct rw_settings *s,
                           struct rw_sasl_login *ret_login, struct rw_err *ret_err)
{
    const int m = RW_SASL_OAUTHBEARER;
    const char *encodes = rw_setting(s, "sasl.oauthbearer.header.urlencode");
    const struct rw_sasl_login login = {
        .mechanism = m,
        .user = either(jaas, m, "clientId", s, "sasl.oauthbearer.client.credentials.client.id"),
        .password =
            either(jaas, m, "clientSecret", s, "sasl.oauthbearer.client.credentials.client.secret"),
        .scope = either(jaas, m, "scope", s, "sasl.oauthbearer.scope"),
        .token_url = rw_setting(s, "sasl.oauthbearer.token.endpoint.url"),
        .extensions = rw_setting(s, "sasl.oauthbearer.extensions"),
        .jaas = jaas,
        .encodes_header = encodes && strcasecmp(encodes, "true") == 0,
        .backoff_us = backoff_us_of(s, "sasl.login.retry.backoff.ms", BACKOFF_MS),
        .backoff_max_us = backoff_us_of(s, "sasl.login.retry.backoff.max.ms", BACKOFF_MAX_MS)};
    if (encodes && !login.encodes_header && strcasecmp(encodes, "false") != 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "sasl.oauthbearer.header.urlencode must be true or false");
    if (!login.token_url)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url: https://... or "
                          "file:/PATH of a token");
    if (strncmp(login.token_url, "file:", 5) != 0 && (!login.user || !login.password))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "the token endpoint needs clientId and clientSecret in sasl.jaas.config");
    *ret_login = login;
    return RW_OK;
}

int rw_sasl_login_read(int mechanism, const struct rw_jaas *jaas,
                       const struct rw_settings *settings, struct rw_sasl_login *ret_login,
                       struct rw_err *ret_err)
{
    if (mechanism == RW_SASL_OAUTHBEARER)
        return read_for_tokens(jaas, settings, ret_login, ret_err);
    const struct rw_sasl_login login = {
        .mechanism = mechanism,
        .user = either(jaas, mechanism, "username", settings, "sasl.username"),
        .password = either(jaas, mechanism, "password", settings, "sasl.password")};
    if (!login.user || !login.password)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "%s needs username=\"...\" and password=\"...\" in sasl.jaas.config",
                          rw_sasl_name(mechanism));
    *ret_login = login;
    return RW_OK;
}

static const char *step_scram(struct rw_sasl_client *c, struct rw_str answer, struct rw_buf *out)
{
    if (c->step == 1)
        return rw_scram_prove(&c->scram, c->login->password, answer, out);
    if (c->step > 1)
        return rw_scram_check_server(&c->scram, answer);
    c->scram.mechanism = c->login->mechanism;
    rw_scram_hello(&c->scram, c->login->user, c->random, out);
    return NULL;
}

int rw_sasl_client_step(struct rw_sasl_client *c, struct rw_slice answer, struct rw_buf *out,
                        struct rw_err *ret_err)
{
    const struct rw_sasl_login *l = c->login;
    const char *why = NULL;
    rw_buf_clear(out);
    if (l->mechanism == RW_SASL_PLAIN) {
        if (c->step == 0)
            rw_buf_printf(out, "%c%s%c%s", 0, l->user, 0, l->password);
    } else if (l->mechanism != RW_SASL_OAUTHBEARER) {
        why = step_scram(c, (struct rw_str){(const char *)answer.p, (int32_t)answer.n}, out);
    } else if (c->step == 0) {
        rw_bearer_write(rw_buf_cstr(&c->token), l->jaas, l->extensions, out);
    } else if (answer.n > 0) {
        why = "the broker does not take the token; its log says why";
    }
    c->step++;
    if (out->failed)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    return why ? rw_err_set(ret_err, RW_E_AUTH, "%s", why) : RW_OK;
}

void rw_sasl_client_deinit(struct rw_sasl_client *c)
{
    rw_buf_deinit(&c->token);
    rw_scram_deinit(&c->scram);
}

int64_t rw_sasl_renewal_us(int64_t began_us, int64_t lifetime_ms)
{
    const int64_t us_per_ms = 800; /* the rest is for requests that are on their way */
    return lifetime_ms <= 0 || lifetime_ms > INT64_MAX / 2 / us_per_ms
               ? INT64_MAX
               : began_us + lifetime_ms * us_per_ms;
}
