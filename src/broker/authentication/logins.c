/* The sasl.* settings: whom a gate lets in, and who this node is on a way out. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/text.h"
#include "broker/authentication/private.h"

#define YEAR_MS (366 * INT64_C(86400000))

/* As it stands in a key. */
static const char *lower(const struct rw_gate_maker *m, const char *name)
{
    char *copy = rw_arena_cstr(m->arena, rw_str(name));
    for (char *p = copy; p && *p; p++)
        *p = (char)tolower((uint8_t)*p);
    return copy ? copy : name;
}

static int64_t number_of(const struct rw_gate_settings *s, const char *key, int64_t most)
{
    const int64_t n = strtoll(s->base.get(&s->base, key), NULL, 10);
    return n < 0 ? 0 : n > most ? most : n;
}

static int read_jaas_file(const struct rw_gate_maker *m, const char *path, const char *listener,
                          struct rw_jaas **ret_jaas)
{
    struct rw_buf file = {0};
    struct rw_err why;
    char section[128];
    snprintf(section, sizeof(section), "%s.KafkaServer", lower(m, listener));
    int rc = rw_small_file_read(m->env->vfs, path, &file, &why);
    if (rc == RW_OK) {
        const struct rw_str text = {(const char *)file.p, (int32_t)file.n};
        rc = rw_jaas_parse_section(text, section, m->arena, ret_jaas, &why);
        if (rc == RW_E_NOT_FOUND)
            rc = rw_jaas_parse_section(text, "KafkaServer", m->arena, ret_jaas, &why);
        rc = rc == RW_E_NOT_FOUND ? RW_OK : rc;
    }
    rw_buf_deinit(&file);
    return rc ? rw_err_set(m->err, RW_E_INVAL, "the JAAS file %s: %s", path, why.text) : RW_OK;
}

/* A line counts only with listener and mechanism before it, as in Kafka. There may be none. */
static int read_jaas(const struct rw_gate_maker *m, const char *listener, int mechanism,
                     struct rw_jaas **ret_jaas)
{
    const char *name = rw_sasl_name(mechanism);
    const char *line = rw_config_prefixed(m->config, listener, name, "sasl.jaas.config");
    const char *path =
        rw_config_for_listener(m->config, listener, NULL, "java.security.auth.login.config");
    struct rw_err why;
    *ret_jaas = NULL;
    if (!line || !*line)
        return path && *path ? read_jaas_file(m, path, listener, ret_jaas) : RW_OK;
    return rw_jaas_parse(rw_str(line), m->arena, ret_jaas, &why)
               ? rw_err_set(m->err, RW_E_INVAL, "listener.name.%s.%s.sasl.jaas.config: %s",
                            lower(m, listener), lower(m, name), why.text)
               : RW_OK;
}

/* Without these, a token that was issued for any other service would open this one. */
static int demand_claim(const struct rw_gate_maker *m, const struct rw_settings *s,
                        const char *claim, const char *expected)
{
    char key[64];
    snprintf(key, sizeof(key), "sasl.oauthbearer.allow.unverified.%s", claim);
    return expected || strcmp(s->get(s, key), "true") == 0
               ? RW_OK
               : rw_err_set(m->err, RW_E_INVAL,
                            "OAUTHBEARER needs sasl.oauthbearer.expected.%s, or %s=true", claim,
                            key);
}

struct rw_jwt_rules rw_gate_token_rules(const struct rw_gate_settings *s)
{
    return (struct rw_jwt_rules){
        .issuer = rw_setting(&s->base, "sasl.oauthbearer.expected.issuer"),
        .audiences = rw_setting(&s->base, "sasl.oauthbearer.expected.audience"),
        .user_claim = s->base.get(&s->base, "sasl.oauthbearer.sub.claim.name"),
        .skew_ms = number_of(s, "sasl.oauthbearer.clock.skew.seconds", INT32_MAX) * 1000,
        .groups_claim = rw_setting(&s->base, "rollway.sasl.oauthbearer.groups.claim.name")};
}

static int read_token_settings(const struct rw_gate_maker *m, const struct rw_gate_settings *s,
                               const struct rw_jaas *jaas, struct rw_gate *gate)
{
    static const char url_key[] = "sasl.oauthbearer.jwks.endpoint.url";
    const struct rw_web_request source = {.url = rw_setting(&s->base, url_key), .jaas = jaas};
    const int64_t refresh_ms = number_of(s, "sasl.oauthbearer.jwks.endpoint.refresh.ms", YEAR_MS);
    struct rw_err why;
    gate->token_rules = rw_gate_token_rules(s);
    if (!source.url)
        return rw_err_set(m->err, RW_E_INVAL,
                          "OAUTHBEARER needs %s: tokens without a signature are never taken",
                          url_key);
    if (rw_jaas_option(jaas, RW_SASL_OAUTHBEARER, "unsecuredValidatorRequiredScope"))
        return rw_err_set(
            m->err, RW_E_INVAL,
            "unsecuredValidatorRequiredScope would have no effect: a token's scope "
            "is not checked, so every token of the issuer and audience gets in. Restrict "
            "their users by ACLs before you go without this option");
    if (demand_claim(m, &s->base, "issuer", gate->token_rules.issuer) ||
        demand_claim(m, &s->base, "audience", gate->token_rules.audiences))
        return RW_E_INVAL;
    return rw_jwks_new(m->env, &source, refresh_ms * 1000, &gate->keys, &why)
               ? rw_err_set(m->err, RW_E_INVAL, "%s: %s", url_key, why.text)
               : RW_OK;
}

/* A login module of one's own brings its own check of passwords. */
static int check_login_module(const struct rw_gate_maker *m, const char *listener, int mechanism)
{
    const char *line =
        rw_config_prefixed(m->config, listener, rw_sasl_name(mechanism), "sasl.jaas.config");
    char class[200] = "";
    if (line)
        snprintf(class, sizeof(class), "%.*s", (int)strcspn(line, " \t\r\n=;"), line);
    return strchr(class, '.') && isalpha((uint8_t) * class)
               ? rw_gate_check_class(m, "the module of sasl.jaas.config", class,
                                     " PlainLoginModule ScramLoginModule OAuthBearerLoginModule ")
               : RW_OK;
}

static int offer(const struct rw_gate_maker *m, const char *listener, int mechanism,
                 struct rw_gate *gate)
{
    static const char class_key[] = "sasl.server.callback.handler.class";
    const char *name = rw_sasl_name(mechanism);
    const struct rw_gate_settings s = rw_gate_settings(m->config, listener, name);
    struct rw_jaas *jaas = NULL;
    gate->mechanisms |= 1u << mechanism;
    gate->session_ms[mechanism] = number_of(&s, "connections.max.reauth.ms", YEAR_MS);
    if (rw_gate_check_class(m, class_key, rw_config_prefixed(m->config, listener, name, class_key),
                            " PlainServerCallbackHandler ScramServerCallbackHandler "
                            "OAuthBearerValidatorCallbackHandler ") ||
        read_jaas(m, listener, mechanism, &jaas) || check_login_module(m, listener, mechanism))
        return RW_E_INVAL;
    if (mechanism == RW_SASL_OAUTHBEARER)
        return read_token_settings(m, &s, jaas, gate);
    if (mechanism != RW_SASL_PLAIN)
        return RW_OK;
    gate->plain_users = jaas;
    return jaas ? RW_OK
                : rw_err_set(m->err, RW_E_INVAL,
                             "PLAIN has no users: set listener.name.%s.plain.sasl.jaas.config="
                             "org.apache.kafka.common.security.plain.PlainLoginModule required "
                             "user_NAME=\"PASSWORD\";",
                             lower(m, listener));
}

int rw_gate_read_logins(const struct rw_gate_maker *m, const char *listener, struct rw_gate *gate)
{
    const struct rw_gate_settings s = rw_gate_settings(m->config, listener, NULL);
    const char *names = s.base.get(&s.base, "sasl.enabled.mechanisms");
    gate->frame_bytes_max = (size_t)number_of(&s, "sasl.server.max.receive.size", INT32_MAX);
    for (struct rw_str rest = rw_str(names); rest.n > 0;) {
        const int mechanism = rw_sasl_find(rw_text_cut(&rest, ','));
        if (mechanism >= 0 && !rw_gate_offers(gate, mechanism) &&
            offer(m, listener, mechanism, gate))
            return RW_E_INVAL;
    }
    return gate->mechanisms ? RW_OK
                            : rw_err_set(m->err, RW_E_INVAL,
                                         "sasl.enabled.mechanisms is '%s', and Rollway has none of "
                                         "that: name " RW_SASL_NAMES,
                                         names);
}

int rw_way_read_login(const struct rw_gate_maker *m, const char *mechanism_key,
                      struct rw_way_out *way)
{
    const char *name = rw_config_for_listener(m->config, way->name, NULL, mechanism_key);
    const int mechanism = rw_sasl_find(rw_str(name));
    const struct rw_gate_settings s = rw_gate_settings(m->config, way->name, name);
    struct rw_jaas *jaas;
    struct rw_err why;
    way->logs_in = true;
    if (mechanism < 0)
        return rw_err_set(m->err, RW_E_INVAL, "%s is %s: set it to " RW_SASL_NAMES, mechanism_key,
                          name);
    if (read_jaas(m, way->name, mechanism, &jaas))
        return RW_E_INVAL;
    return rw_sasl_login_read(mechanism, jaas, &s.base, &way->login, &why)
               ? rw_err_set(m->err, RW_E_INVAL, "%s (with the prefix listener.name.%s.%s.)",
                            why.text, lower(m, way->name), lower(m, name))
               : RW_OK;
}
