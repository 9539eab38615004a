/* Makes a node's gates and ways out. Nothing of TLS is loaded where no setting asks for it. */
#include <stdio.h>
#include <stdlib.h>
#include "base/mem.h"
#include "broker/authentication/mapping.h"
#include "broker/authentication/open_ports.h"
#include "broker/authentication/private.h"
#include "broker/authentication/sessions.h"
#include "broker/authentication/sources.h"

#define DAY_MS INT64_C(86400000)

/* What tls/ asks for and Kafka does not have is a key of our own here. */
static const char *get_setting(const struct rw_settings *base, const char *key)
{
    const struct rw_gate_settings *s = (const void *)base;
    char own[128];
    snprintf(own, sizeof(own), "rollway.%s", key);
    key = rw_config_find(RW_SCOPE_BROKER, rw_str(key)) ? key : own;
    return rw_source_is_overruled(s->config, s->listener, key)
               ? NULL
               : rw_config_for_listener(s->config, s->listener, s->mechanism, key);
}

struct rw_gate_settings rw_gate_settings(const struct rw_config *config, const char *listener,
                                         const char *mechanism)
{
    return (struct rw_gate_settings){{get_setting}, config, listener, mechanism};
}

int rw_gate_check_class(const struct rw_gate_maker *m, const char *key, const char *class,
                        const char *known)
{
    char word[128];
    if (!class || !*class)
        return RW_OK;
    snprintf(word, sizeof(word), " %s ", strrchr(class, '.') ? strrchr(class, '.') + 1 : class);
    if (strncmp(class, "org.apache.kafka.", 17) == 0 && strstr(known, word))
        return RW_OK;
    return rw_err_set(m->err, RW_E_INVAL,
                      "%s is %s, which would decide who gets in, and Rollway runs no Java. Kafka's "
                      "default in its place lets in "
                      "whoever this class alone keeps out: first restrict them by users, "
                      "certificates and ACLs",
                      key, class);
}

static int check_class_of(const struct rw_gate_maker *m, const char *listener, const char *key,
                          const char *known)
{
    return rw_gate_check_class(m, key, rw_config_for_listener(m->config, listener, NULL, key),
                               known);
}

/* ---- gates ---- */

static int read_tls(const struct rw_gate_maker *m, const char *client_auth, bool names_users,
                    struct rw_gate *gate)
{
    static const char rules_key[] = "ssl.principal.mapping.rules";
    const struct rw_gate_settings s = rw_gate_settings(m->config, gate->name, NULL);
    const bool asks = client_auth && strcmp(client_auth, "none") != 0;
    struct rw_err why;
    gate->demands_certificate = asks && strcmp(client_auth, "required") == 0;
    if (check_class_of(m, gate->name, "ssl.engine.factory.class", " DefaultSslEngineFactory ") ||
        rw_sources_check(m->config, gate->name, m->err))
        return RW_E_INVAL;
    if (asks && names_users &&
        rw_mapping_new(get_setting(&s.base, rules_key), &gate->mapping, &why))
        return rw_err_set(m->err, RW_E_INVAL, "%s: %s", rules_key, why.text);
    return rw_tls_new(&s.base,
                      gate->demands_certificate ? RW_TLS_SERVER_DEMANDING
                      : asks                    ? RW_TLS_SERVER_ASKING
                                                : RW_TLS_SERVER,
                      m->env->vfs, &gate->tls, m->err);
}

static int read_gate(const struct rw_gate_maker *m, const char *name, enum rw_security security,
                     struct rw_gate *gate)
{
    const bool has_sasl = rw_security_has_sasl(security);
    const char *client_auth = (has_sasl ? rw_config_prefixed : rw_config_for_listener)(
        m->config, name, NULL, "ssl.client.auth");
    gate->name = name;
    /* Also without a login such a class names the user, by the address for example. */
    if (security == RW_SECURITY_PLAINTEXT && !rw_config_broker(m->config)->access.has_authorizer)
        return RW_OK;
    int rc = check_class_of(m, name, "principal.builder.class", " DefaultKafkaPrincipalBuilder ");
    if (rc == RW_OK && has_sasl)
        rc = rw_gate_read_logins(m, name, gate);
    if (rc == RW_OK && rw_security_has_tls(security))
        rc = read_tls(m, client_auth, !has_sasl, gate);
    return rc;
}

/* Whose users and tokens HTTP takes: its own, else those of a listener for clients. NULL: none. */
static const char *lender_of_logins(const struct rw_config *config)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    const char *name = NULL;
    if (rw_config_prefixed(config, "http", NULL, "sasl.enabled.mechanisms"))
        return "http";
    for (size_t i = 0; i < b->n_listeners; i++) {
        const struct rw_endpoint *l = &b->listeners[i];
        if (!rw_security_has_sasl(l->security) || l->kind == RW_LISTENER_CONTROLLER)
            continue;
        if (l->kind == RW_LISTENER_CLIENTS)
            return l->name;
        name = l->name;
    }
    return name;
}

/* Probes have no certificate, so one is demanded only where that is said of this very port. */
static int read_http_gate(const struct rw_gate_maker *m, struct rw_gate *gate)
{
    const char *lender = lender_of_logins(m->config);
    const char *client_auth = rw_config_prefixed(m->config, "http", NULL, "ssl.client.auth");
    if (!client_auth &&
        strcmp(rw_config_for_listener(m->config, "http", NULL, "ssl.client.auth"), "none") != 0)
        client_auth = "requested";
    gate->name = "http";
    int rc = lender ? rw_gate_read_logins(m, lender, gate) : RW_OK;
    if (!lender || strcmp(lender, "http") != 0)
        gate->mechanisms |= 1u << RW_SASL_SCRAM_256 | 1u << RW_SASL_SCRAM_512;
    if (rc == RW_OK && rw_config_broker(m->config)->http_ssl)
        rc = read_tls(m, client_auth, true, gate);
    return rc;
}

static int read_gate_at(const struct rw_gate_maker *m, size_t i, struct rw_gate *gate)
{
    const struct rw_broker_config *b = rw_config_broker(m->config);
    if (i < b->n_listeners)
        return read_gate(m, b->listeners[i].name, b->listeners[i].security, gate);
    if (i == RW_GATE_HTTP && b->has_http)
        return read_http_gate(m, gate);
    if (i == RW_GATE_SYSLOG && b->has_syslog && b->syslog_ssl)
        return read_gate(m, "syslog", RW_SECURITY_SSL, gate);
    return RW_OK;
}

static int read_gates(const struct rw_gate_maker *m, struct rw_gates *g, struct rw_err *ret_err)
{
    for (size_t i = 0; i < RW_GATES; i++) {
        struct rw_gate *gate = &g->gates[i];
        if (read_gate_at(m, i, gate))
            return rw_err_set(ret_err, RW_E_INVAL, "listener %s: %s", gate->name, m->err->text);
        const char *delay_ms = rw_config_for_listener(m->config, gate->name ? gate->name : "", NULL,
                                                      "connection.failed.authentication.delay.ms");
        gate->failure_delay_us = strtoll(delay_ms, NULL, 10) * 1000;
    }
    return RW_OK;
}

static int read_console(const struct rw_gate_maker *m, struct rw_gates *g, struct rw_err *ret_err)
{
    const char *lender = lender_of_logins(m->config);
    if (!rw_config_broker(m->config)->has_http)
        return RW_OK;
    if (rw_gates_read_provider(m, lender ? lender : "http", g))
        return rw_err_set(ret_err, m->err->code, "%s", m->err->text);
    g->http_has_own_logins |= g->provider != NULL;
    const char *lifetime_ms =
        rw_config_for_listener(m->config, "http", NULL, "rollway.console.session.ms");
    return rw_sessions_new(m->env, strtoll(lifetime_ms, NULL, 10), &g->sessions)
               ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory")
               : RW_OK;
}

/* ---- ways out ---- */

static int read_way(const struct rw_gate_maker *m, const struct rw_endpoint *like,
                    const char *mechanism_key, struct rw_way_out *way)
{
    const struct rw_gate_settings s = rw_gate_settings(m->config, like->name, NULL);
    way->name = like->name;
    int rc =
        rw_security_has_sasl(like->security) ? rw_way_read_login(m, mechanism_key, way) : RW_OK;
    if (rc == RW_OK && rw_security_has_tls(like->security))
        rc = rw_sources_check(m->config, like->name, m->err);
    if (rc == RW_OK && rw_security_has_tls(like->security))
        rc = rw_tls_new(&s.base, RW_TLS_CLIENT, m->env->vfs, &way->tls, m->err);
    return rc;
}

static int read_ways(const struct rw_gate_maker *m, struct rw_gates *g, struct rw_err *ret_err)
{
    const struct rw_broker_config *b = rw_config_broker(m->config);
    struct rw_way_out *up = &g->ways[RW_TO_CONTROLLERS];
    if (!b->is_clustered)
        return RW_OK;
    if (b->is_broker && read_way(m, &b->listeners[b->peer_listener],
                                 "sasl.mechanism.inter.broker.protocol", &g->ways[RW_TO_BROKERS]))
        return rw_err_set(ret_err, RW_E_INVAL, "towards other brokers: %s", m->err->text);
    if (read_way(m, &b->to_controllers, "sasl.mechanism.controller.protocol", up) == RW_OK)
        return RW_OK;
    /* The only controller calls nobody, unless others are added. */
    if (b->founds_cluster)
        up->problem = rw_arena_cstr(m->arena, rw_str(m->err->text));
    return up->problem ? RW_OK
                       : rw_err_set(ret_err, RW_E_INVAL, "towards controllers: %s", m->err->text);
}

/* ---- all of them ---- */

int rw_gates_new(const struct rw_env *env, const struct rw_config *config,
                 struct rw_gates **ret_gates, struct rw_err *ret_err)
{
    struct rw_err why = {0};
    struct rw_gates *g = rw_zalloc(sizeof(*g));
    if (!g)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    rw_arena_init(&g->arena, 0);
    g->timeout_us = rw_config_broker(config)->login_timeout_ms * 1000;
    g->http_has_own_logins = rw_config_prefixed(config, "http", NULL, "sasl.enabled.mechanisms");
    const struct rw_gate_maker m = {env, config, &g->arena, &why};
    int rc = read_gates(&m, g, ret_err);
    if (rc == RW_OK)
        rc = read_console(&m, g, ret_err);
    if (rc == RW_OK)
        rc = read_ways(&m, g, ret_err);
    if (rc == RW_OK && rw_ways_make_token_caches(g))
        rc = rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (rc) {
        rw_gates_free(g);
        return rc;
    }
    bool has_logins = false;
    for (size_t i = 0; i < RW_GATES; i++)
        has_logins |= g->gates[i].mechanisms != 0;
    if (has_logins)
        env->rand->fill(env->rand, g->secret, sizeof(g->secret));
    *ret_gates = g;
    return RW_OK;
}

void rw_gates_free(struct rw_gates *g)
{
    if (!g)
        return;
    for (size_t i = 0; i < RW_GATES; i++) {
        rw_tls_free(g->gates[i].tls);
        rw_mapping_free(g->gates[i].mapping);
        rw_jwks_free(g->gates[i].keys);
    }
    for (size_t i = 0; i < RW_WAYS; i++)
        rw_tls_free(g->ways[i].tls);
    rw_ways_free_token_caches(g);
    rw_sessions_free(g->sessions);
    rw_arena_deinit(&g->arena);
    rw_free(g->renewal);
    rw_free(g);
}

void rw_gate_tell_certificate(const struct rw_env *env, const char *listener, struct rw_tls *tls)
{
    struct rw_buf subject = {0};
    const int64_t left_ms = rw_tls_certificate(tls, &subject) - rw_wall_ms(env->clock);
    rw_diag(env->diag, left_ms > 0 ? RW_INFO : RW_ERROR, "tls",
            left_ms > 0 ? "certificate in use" : "the certificate has expired: replace it",
            rw_kv_str("listener", listener), rw_kv_str("subject", rw_buf_cstr(&subject)),
            rw_kv_int("days_left", left_ms / DAY_MS));
    rw_buf_deinit(&subject);
}

void rw_gates_tell(const struct rw_gates *g, const struct rw_config *config,
                   const struct rw_env *env)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    for (size_t i = 0; i < RW_GATES; i++)
        if (g->gates[i].tls)
            rw_gate_tell_certificate(env, g->gates[i].name, g->gates[i].tls);
    rw_gates_tell_open(g, config, env);
    for (size_t i = 0; i < b->n_listeners; i++) {
        const struct rw_endpoint *l = &b->listeners[i];
        const struct rw_gate *gate = &g->gates[i];
        if (!rw_host_is_loopback(l->host) && !gate->tls &&
            (rw_gate_offers(gate, RW_SASL_PLAIN) || gate->keys))
            rw_diag(env->diag, RW_WARN, "listener",
                    "passwords or tokens cross the network in clear",
                    rw_kv_str("listener", l->name), rw_kv_str("hint", "use SASL_SSL"));
    }
}
