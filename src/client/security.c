/* See security.h. */
#include "client/security.h"

#include <strings.h>
#include "base/mem.h"
#include "base/properties.h"
#include "base/trim.h"
#include "sasl/providers.h"
#include "tls/token.h"

/* The last of the file first. */
struct rw_client_setting {
    struct rw_client_setting *next;
    const char *key, *value;
};

static const char *get_setting(const struct rw_settings *settings, const char *key)
{
    const struct rw_client_security *s = (const void *)settings;
    for (const struct rw_client_setting *it = s->first; it; it = it->next)
        if (strcmp(it->key, key) == 0)
            return it->value;
    /* Nobody depends on the names in a client's certificate staying the same. */
    return strncmp(key, "ssl.allow.", 10) == 0 ? "true" : NULL;
}

static int keep_setting(void *arg, const struct rw_property *p)
{
    struct rw_client_security *s = arg;
    struct rw_client_setting *it = rw_arena_alloc(&s->arena, sizeof(*it));
    const struct rw_str value = rw_trim_end(p->value, " \t");
    if (!it)
        return RW_E_NOMEM;
    *it = (struct rw_client_setting){s->first, rw_arena_cstr(&s->arena, p->key),
                                     rw_arena_cstr(&s->arena, value)};
    s->first = it;
    return it->key && it->value ? RW_OK : RW_E_NOMEM;
}

static int read_for_provider(void *vfs, const char *path, struct rw_buf *out,
                             struct rw_err *ret_err)
{
    return rw_small_file_read(vfs, path, out, ret_err);
}

static int replace_placeholders(struct rw_client_security *s, const struct rw_providers *providers,
                                struct rw_err *ret_err)
{
    for (struct rw_client_setting *it = s->first; it; it = it->next) {
        struct rw_buf text = {0};
        int rc = rw_providers_expand(providers, it->value, &text, ret_err);
        if (rc == RW_OK && !(it->value = rw_arena_cstr(&s->arena, rw_str(rw_buf_cstr(&text)))))
            rc = RW_E_NOMEM;
        rw_buf_deinit(&text);
        if (rc && rc != RW_E_NOT_FOUND)
            return rc;
    }
    return RW_OK;
}

/* The shared logging library loads libmd only now, and hashes nothing where it is missing. */
static bool can_hash(void)
{
    uint8_t of_nothing[RW_SCRAM_KEY_MAX] = {0};
    rw_scram_hash(RW_SASL_SCRAM_256, rw_slice("", 0), of_nothing);
    return of_nothing[0] == 0xe3;
}

static int read_login(struct rw_client_security *s, struct rw_err *ret_err)
{
    const char *name = rw_setting(&s->settings, "sasl.mechanism");
    const char *line = rw_setting(&s->settings, "sasl.jaas.config");
    struct rw_jaas *jaas = NULL;
    struct rw_err why;
    const int mechanism =
        rw_sasl_find(rw_str(name ? name : rw_setting(&s->settings, "sasl.mechanisms")));
    if (mechanism < 0)
        return rw_err_set(ret_err, RW_E_INVAL, "sasl.mechanism must be " RW_SASL_NAMES);
    if (line && rw_jaas_parse(rw_str(line), &s->arena, &jaas, &why))
        return rw_err_set(ret_err, why.code, "sasl.jaas.config: %s", why.text);
    s->logs_in = true;
    const int rc = rw_sasl_login_read(mechanism, jaas, &s->settings, &s->login, ret_err);
    return rc ? rc : rw_token_cache_new(&s->login);
}

static int read_protocol(struct rw_client_security *s, struct rw_vfs *vfs, struct rw_err *ret_err)
{
    const char *protocol = rw_setting(&s->settings, "security.protocol");
    if (!protocol || strcasecmp(protocol, "PLAINTEXT") == 0)
        return RW_OK;
    const bool has_sasl = strncasecmp(protocol, "SASL_", 5) == 0;
    const char *transport = protocol + (has_sasl ? 5 : 0);
    const bool has_tls = strcasecmp(transport, "SSL") == 0;
    if (!has_tls && strcasecmp(transport, "PLAINTEXT") != 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
    if (!can_hash())
        return rw_err_set(ret_err, RW_E_UNSUPPORTED, "libmd is needed (the package libmd0)");
    int rc = has_sasl ? read_login(s, ret_err) : RW_OK;
    if (rc || !has_tls)
        return rc;
    s->stores = rw_tls_stores_of(&s->settings, &s->arena);
    return s->stores ? rw_tls_new(&s->settings, RW_TLS_CLIENT, vfs, &s->tls, ret_err) : RW_E_NOMEM;
}

int rw_client_security_load(struct rw_vfs *vfs, const char *path, char *const *environment,
                            struct rw_client_security **ret_security, struct rw_err *ret_err)
{
    struct rw_err why = {.text = "out of memory"};
    struct rw_buf text = {0};
    struct rw_client_security *s = rw_zalloc(sizeof(*s));
    if (!s)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    s->settings.get = get_setting;
    rw_arena_init(&s->arena, 0);
    const struct rw_providers providers = {&s->settings, environment, read_for_provider, vfs};
    int rc = rw_small_file_read(vfs, path, &text, ret_err);
    if (rc == RW_OK &&
        ((rc = rw_properties_parse(rw_slice(text.p, text.n), keep_setting, s, &why)) ||
         (rc = replace_placeholders(s, &providers, &why)) || (rc = read_protocol(s, vfs, &why))))
        rw_err_set(ret_err, rc, "%s: %s", path, why.text);
    rw_buf_deinit(&text);
    if (rc)
        rw_client_security_free(s);
    else
        *ret_security = s;
    return rc;
}

void rw_client_security_free(struct rw_client_security *s)
{
    if (!s)
        return;
    rw_tls_free(s->tls);
    rw_token_cache_free(s->login.tokens);
    rw_arena_deinit(&s->arena);
    rw_free(s);
}

int rw_client_dial(const struct rw_env *env, struct rw_dialer *d, const char *host, uint16_t port,
                   int64_t timeout_us, struct rw_stream **ret_stream, struct rw_err *ret_err)
{
    struct rw_tls *tls = d->security ? d->security->tls : NULL;
    /* A store that is bad now may be half written: the one before still does. */
    if (tls && rw_tls_renew(tls, d->security->stores, NULL) == RW_E_NOMEM)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    return rw_tls_dial(tls, d, env->clock, host, port, timeout_us, ret_stream, ret_err);
}
