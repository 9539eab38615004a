/*
 * Settings with which an operator restricts who gets in or what they may do, and which would have
 * no effect here. To pass over them would leave a broker open that is believed to be closed, so
 * they are refused. Every key of ignored_keys.inc that can restrict access has a row below; those
 * of TLS and SASL that have an effect are judged by broker/authentication.
 */
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include "base/assert.h"
#include "base/trim.h"
#include "config/config_private.h"
#include "sasl/mechanism.h"

#define OAUTH_CLASS(name) "org.apache.kafka.common.security.oauthbearer." name

/* A setting that has no slot, kept until all sources are read. */
struct rw_config_stray {
    struct rw_config_stray *next;
    const char *name, *value, *origin;
    const char *without; /* NULL: the table decides */
};

/* ---- when a value asks for something ---- */

static bool is_secured(const struct rw_config *c, const char *value)
{
    (void)value;
    return rw_config_has_secured_listener(&c->broker) || c->broker.http_ssl ||
           c->broker.syslog_ssl || rw_config_prefixed(c, "http", NULL, "sasl.enabled.mechanisms");
}

/* "host:0,10.0.0.1:500": an entry that allows more than the general limit restricts nobody. */
static bool lowers_a_limit(const struct rw_config *c, const char *value)
{
    for (struct rw_str rest = rw_str(value); rest.n > 0;) {
        const struct rw_str entry = rw_text_cut(&rest, ',');
        const char *colon = entry.n > 0 ? memrchr(entry.p, ':', (size_t)entry.n) : NULL;
        if (colon && strtoll(colon + 1, NULL, 10) < c->broker.connections_max_per_ip)
            return true;
    }
    return false;
}

static bool closes_a_listener(const struct rw_config *c, const char *value)
{
    (void)c;
    return strcmp(value, "0") == 0;
}

static bool binds_the_listener(const struct rw_config *c, const char *value)
{
    (void)value;
    return !rw_config_is_set(c, "listeners") && c->profile == RW_PROFILE_SERVER;
}

static const struct protection {
    const char *key;
    const char *harmless; /* values that ask for nothing that is lacking, with commas */
    bool (*asks)(const struct rw_config *c, const char *value); /* NULL: any other does */
    const char *without;
} protections[] = {
    {"authorizer.class.name", RW_STANDARD_AUTHORIZER, NULL, "every client could do everything"},
    {"create.topic.policy.class.name", "", NULL, "every topic could be created"},
    {"alter.config.policy.class.name", "", NULL, "every setting could be changed"},
    {"client.quota.callback.class", "", NULL, "only the quotas of `rollway quota` would hold"},
    {"sasl.oauthbearer.jwt.validator.class",
     OAUTH_CLASS("DefaultJwtValidator,") OAUTH_CLASS("BrokerJwtValidator"), is_secured,
     "every token with the provider's signature, issuer and audience would get in"},
    {"ssl.trustmanager.algorithm", "PKIX,SunPKIX,SunX509,X509,X.509", is_secured,
     "every certificate of a trusted authority would get in"},
    {"security.providers", "", is_secured, "their checks of certificates and logins would not run"},
    {"max.connections.per.ip.overrides", "", lowers_a_limit,
     "these addresses would have max.connections.per.ip; an ACL can deny an address"},
    {"max.connections", "", closes_a_listener, "the listener would take connections"},
    {"host.name", "0.0.0.0,::", binds_the_listener,
     "it would not choose the address to listen on; name the host in listeners"},
};

static const struct protection *protection_of(const char *key)
{
    for (size_t i = 0; i < RW_COUNT(protections); i++)
        if (strcmp(protections[i].key, key) == 0)
            return &protections[i];
    return NULL;
}

bool rw_config_is_protection(const char *key)
{
    return protection_of(key);
}

/* What would happen without it; NULL: nothing that matters here. It may be a listener's. */
static const char *lack_of(const struct rw_config *c, struct rw_str name, const char *value)
{
    const struct rw_config_key *key = rw_config_find(RW_SCOPE_BROKER, name);
    key = key ? key : rw_config_of_listener(name);
    const struct protection *p = key ? protection_of(key->name) : NULL;
    if (!p || !value || !*value)
        return NULL;
    for (struct rw_str rest = rw_str(p->harmless); rest.n > 0;)
        if (rw_str_is(rw_text_cut(&rest, ','), value))
            return NULL;
    return !p->asks || p->asks(c, value) ? p->without : NULL;
}

/* ---- keys that nobody knows ---- */

int rw_config_keep_stray(struct rw_config *c, struct rw_str name, struct rw_str value,
                         const char *origin, const char *without)
{
    if (!without && !rw_config_of_listener(name))
        return RW_OK;
    struct rw_config_stray *s = rw_arena_alloc(&c->arena, sizeof(*s));
    if (!s)
        return RW_E_NOMEM;
    *s = (struct rw_config_stray){c->strays, rw_arena_cstr(&c->arena, name),
                                  rw_arena_cstr(&c->arena, value),
                                  rw_arena_cstr(&c->arena, rw_str(origin)), without};
    if (!s->name || !s->value || !s->origin)
        return RW_E_NOMEM;
    c->strays = s;
    return RW_OK;
}

/* ---- client certificates that no port would ask for ---- */

static bool is_demand_of(const struct rw_listener_setting *s, struct rw_str listener)
{
    char name[128];
    snprintf(name, sizeof(name), "listener.name.%.*s.ssl.client.auth", listener.n, listener.p);
    return strcasecmp(s->name, name) == 0;
}

/* The map also has the listeners of other nodes that share this file. */
static const char *lack_of_demand(const struct rw_config *c, const struct rw_listener_setting *s)
{
    if (strcmp(s->key->name, "ssl.client.auth") != 0 || strcmp(s->text, "required") != 0)
        return NULL;
    for (struct rw_str map = rw_str(rw_config_text(c, "listener.security.protocol.map"));
         map.n > 0;) {
        struct rw_str entry = rw_text_cut(&map, ',');
        if (is_demand_of(s, rw_trim_end(rw_text_cut(&entry, ':'), " ")))
            return NULL;
    }
    if (is_demand_of(s, RW_STR_LIT("http")))
        return c->broker.has_http && !c->broker.http_ssl ? "it needs rollway.http.ssl=true" : NULL;
    if (is_demand_of(s, RW_STR_LIT("syslog")))
        return c->broker.has_syslog && !c->broker.syslog_ssl ? "it needs rollway.syslog.ssl=true"
                                                             : NULL;
    return "listener.security.protocol.map has no listener of that name";
}

/* ---- the checks ---- */

/* Where the protection can be had, the advice must not lead to a broker without it. */
static const char *advice_for(const char *name)
{
    if (strcmp(name, "authorizer.class.name") == 0)
        return "Set it to " RW_STANDARD_AUTHORIZER
               ", and add the ACLs anew with `rollway acl`: those in ZooKeeper are not read";
    return "Only if it is safe to do without that protection, set rollway.takeover.anyway=true";
}

static int refuse(struct rw_config *c, const char *origin, const char *name, const char *without,
                  struct rw_err *ret_err)
{
    if (!without)
        return RW_OK;
    if (c->broker.takeover_anyway)
        return rw_config_note(c, rw_arena_printf(&c->arena,
                                                 "%s: %s protects nothing, which "
                                                 "rollway.takeover.anyway=true accepts: %s",
                                                 origin, name, without));
    return rw_config_mistaken(
        c,
        rw_err_set(ret_err, RW_E_INVAL,
                   "%s: %s asks for a protection that would have no effect: %s. %s", origin, name,
                   without, advice_for(name)),
        ret_err);
}

int rw_config_check_protections(struct rw_config *c, struct rw_err *ret_err)
{
    int rc = RW_OK;
    for (size_t i = 0; i < RW_COUNT(protections) && rc == RW_OK; i++) {
        const char *key = protections[i].key;
        rc = refuse(c, rw_config_origin(c, rw_config_find(RW_SCOPE_BROKER, rw_str(key))), key,
                    lack_of(c, rw_str(key), rw_config_text(c, key)), ret_err);
    }
    for (const struct rw_config_stray *s = c->strays; s && rc == RW_OK; s = s->next)
        rc = refuse(c, s->origin, s->name,
                    s->without ? s->without : lack_of(c, rw_str(s->name), s->value), ret_err);
    for (const struct rw_listener_setting *s = NULL;
         rc == RW_OK && (s = rw_config_next_of_listeners(c, s));)
        rc = refuse(c, s->origin, s->name, lack_of_demand(c, s), ret_err);
    return rc;
}

int rw_config_check_dynamic_protections(struct rw_config *c, const struct rw_pair *own,
                                        size_t n_own, struct rw_err *ret_err)
{
    for (size_t i = 0; i < n_own && !c->broker.takeover_anyway; i++) {
        const char *without = lack_of(c, own[i].name, rw_arena_cstr(&c->arena, own[i].value));
        if (without)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "%.*s asks for a protection that would have no effect: %s",
                              own[i].name.n, own[i].name.p, without);
    }
    return RW_OK;
}
