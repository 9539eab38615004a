/*
 * listeners, advertised.listeners, listener.security.protocol.map and rollway.http.listen, parsed
 * into struct rw_endpoint.
 *
 * Every listener gets an advertised address: its own entry of advertised.listeners, else itself.
 * What clients are told instead of an address that binds everything is advertised_address.c's
 * business.
 *
 * Names of listeners are the same in upper and lower case, as in Kafka. Those of
 * controller.listener.names are opened only on a node that process.roles makes a controller.
 */
#include <strings.h>
#include "base/text.h"
#include "base/units.h"
#include "config/config_private.h"
#include "config/neighbors.h"

static bool copy_text(char *into, size_t size, const char *p, size_t n)
{
    if (n >= size)
        return false;
    memcpy(into, p, n);
    into[n] = 0;
    return true;
}

bool rw_config_parse_address(const char *host, const char *end, struct rw_endpoint *ret)
{
    const char *host_end, *colon = memrchr(host, ':', (size_t)(end - host));
    int64_t port;
    if (!colon ||
        !rw_units_parse_int((struct rw_str){colon + 1, (int32_t)(end - colon - 1)}, &port) ||
        port < 0 || port > 65535)
        return false;
    host_end = colon;
    if (host < host_end && *host == '[') {
        if (host_end[-1] != ']')
            return false;
        host++, host_end--;
    }
    ret->port = (int32_t)port;
    return copy_text(ret->host, sizeof(ret->host), host, (size_t)(host_end - host));
}

/* "NAME://host:port", "NAME://[::1]:9092", "NAME://:9092". */
static bool parse_one(struct rw_str text, struct rw_endpoint *ret)
{
    const char *sep = memmem(text.p, (size_t)text.n, "://", 3);
    return sep && sep != text.p &&
           copy_text(ret->name, sizeof(ret->name), text.p, (size_t)(sep - text.p)) &&
           rw_config_parse_address(sep + 3, text.p + text.n, ret);
}

bool rw_config_advertises_beyond_loopback(struct rw_str list)
{
    struct rw_endpoint e;
    while (list.n > 0)
        if (parse_one(rw_text_cut(&list, ','), &e) && !rw_host_is_loopback(e.host))
            return true;
    return false;
}

/* One entry, given those before it. */
static int parse_next(const char *key, struct rw_str text, struct rw_endpoint *into, size_t n,
                      struct rw_err *ret_err)
{
    if (n == RW_LISTENERS_MAX)
        return rw_err_set(ret_err, RW_E_TOO_BIG, "%s: more than %d listeners", key,
                          RW_LISTENERS_MAX);
    into[n] = (struct rw_endpoint){0};
    if (!parse_one(text, &into[n]))
        return rw_err_set(ret_err, RW_E_INVAL, "%s: '%.*s' is not NAME://host:port", key,
                          (int)text.n, text.p);
    for (size_t i = 0; i < n; i++)
        if (strcasecmp(into[i].name, into[n].name) == 0)
            return rw_err_set(ret_err, RW_E_INVAL, "%s: two listeners are called %s", key,
                              into[n].name);
    return RW_OK;
}

/* Where mistakes are collected: those entries that are none. */
static int parse_list(struct rw_config *c, const char *key, const char *text,
                      struct rw_endpoint *into, size_t *ret_n, struct rw_err *ret_err)
{
    size_t n = 0, mistakes = c->mistakes.n;
    for (const char *p = text; *p;) {
        const char *comma = strchr(p, ',');
        size_t length = comma ? (size_t)(comma - p) : strlen(p);
        int code = parse_next(key, (struct rw_str){p, (int32_t)length}, into, n, ret_err);
        if (code == RW_OK)
            n++;
        else if (rw_config_mistaken(c, code, ret_err))
            return code;
        p += length + (comma ? 1 : 0);
    }
    *ret_n = n;
    if (n == 0 && c->mistakes.n == mistakes)
        return rw_config_mistaken(c, rw_err_set(ret_err, RW_E_INVAL, "%s is empty", key), ret_err);
    return RW_OK;
}

static bool is_for_controllers(const struct rw_config *c, const char *name)
{
    const char *names = rw_config_text(c, "controller.listener.names");
    const size_t n = strlen(name);
    for (const char *p = names; p && *p; p += *p == ',') {
        if (strncasecmp(p, name, n) == 0 && (!p[n] || p[n] == ','))
            return true;
        p += strcspn(p, ",");
    }
    return false;
}

/* The controller's go to the end, or away where none is wanted. Returns how many are left. */
static size_t controllers_last(const struct rw_config *c, struct rw_endpoint *list, size_t n)
{
    struct rw_endpoint last[RW_LISTENERS_MAX];
    size_t kept = 0, n_last = 0;
    for (size_t i = 0; i < n; i++) {
        if (is_for_controllers(c, list[i].name))
            list[i].kind = RW_LISTENER_CONTROLLER;
        *(list[i].kind == RW_LISTENER_CONTROLLER ? &last[n_last++] : &list[kept++]) = list[i];
    }
    if (!c->broker.is_controller || !rw_config_has_roles(c))
        return kept;
    memcpy(list + kept, last, n_last * sizeof(*last));
    return n;
}

static int parse_listeners(struct rw_config *c, struct rw_err *ret_err)
{
    struct rw_broker_config *b = &c->broker;
    size_t n = 0;
    int rc = parse_list(c, "listeners", rw_config_text(c, "listeners"), b->listeners, &n, ret_err);
    if (rc || n == 0)
        return rc;
    b->n_listeners = controllers_last(c, b->listeners, n);
    bool for_clients = b->n_listeners > 0 && b->listeners[0].kind != RW_LISTENER_CONTROLLER;
    if (b->is_broker && !for_clients)
        rc = rw_err_set(ret_err, RW_E_INVAL,
                        "listeners has none for clients: all are in controller.listener.names");
    else if (!b->is_broker && for_clients)
        rc = rw_err_set(ret_err, RW_E_INVAL,
                        "process.roles=controller serves no clients, but listener %s is not in "
                        "controller.listener.names",
                        b->listeners[0].name);
    else if (b->n_listeners < n)
        return rw_config_note(c, "the listeners of controller.listener.names are not opened: "
                                 "process.roles does not name controller");
    return rw_config_mistaken(c, rc, ret_err);
}

/* The protocol that listener.security.protocol.map gives a name; false when it is not in it. */
static bool protocol_of(const char *map, const char *name, enum rw_security *ret_security)
{
    static const char *const protocols[] = {
        [RW_SECURITY_PLAINTEXT] = "PLAINTEXT",
        [RW_SECURITY_SSL] = "SSL",
        [RW_SECURITY_SASL_PLAINTEXT] = "SASL_PLAINTEXT",
        [RW_SECURITY_SASL_SSL] = "SASL_SSL",
    };
    const size_t n = strlen(name);
    for (const char *p = map; p && *p; p += strcspn(p, ","), p += *p == ',') {
        if (strncasecmp(p, name, n) != 0 || p[n + strspn(p + n, " \t")] != ':')
            continue;
        const char *protocol = p + n + strspn(p + n, " \t:");
        const size_t length = strcspn(protocol, ",");
        for (size_t i = 0; i < sizeof(protocols) / sizeof(protocols[0]); i++)
            if (strlen(protocols[i]) == length &&
                strncasecmp(protocol, protocols[i], length) == 0) {
                *ret_security = (enum rw_security)i;
                return true;
            }
    }
    return false;
}

bool rw_endpoint_is_any(const struct rw_endpoint *e)
{
    return !e->host[0] || strcmp(e->host, "0.0.0.0") == 0 || strcmp(e->host, "::") == 0;
}

/* What another broker listens on, or clients can not connect to, is not to be told to them. */
static int check_advertised(const struct rw_config *c, const struct rw_endpoint *given,
                            size_t listener, bool listeners_are_right, struct rw_err *ret_err)
{
    if (listener == c->broker.n_listeners && listeners_are_right)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "advertised.listeners names %s, which is not in listeners: add %s://:%d "
                          "there",
                          given->name, given->name, given->port);
    /* No host means the default, as in Kafka. These characters are left by templates and URLs. */
    if (*given->host && (rw_endpoint_is_any(given) || strpbrk(given->host, " \t/$<>{}\"'`;*")))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "advertised.listeners: clients can not connect to '%s'; name a host "
                          "that they can resolve",
                          given->host);
    return RW_OK;
}

static int advertise(struct rw_config *c, bool listeners_are_right, struct rw_err *ret_err)
{
    struct rw_broker_config *b = &c->broker;
    struct rw_endpoint given[RW_LISTENERS_MAX];
    size_t n_given = 0;
    const char *text = rw_config_text(c, "advertised.listeners");
    if (text && *text) {
        int rc = parse_list(c, "advertised.listeners", text, given, &n_given, ret_err);
        if (rc)
            return rc;
        n_given = controllers_last(c, given, n_given);
    }
    for (size_t i = 0; i < b->n_listeners; i++) {
        b->advertised[i] = b->listeners[i];
        b->is_advertised[i] = false;
    }
    for (size_t g = 0; g < n_given; g++) {
        size_t i = 0;
        while (i < b->n_listeners && strcasecmp(b->listeners[i].name, given[g].name) != 0)
            i++;
        int rc = rw_config_mistaken(
            c, check_advertised(c, &given[g], i, listeners_are_right, ret_err), ret_err);
        if (rc)
            return rc;
        if (i == b->n_listeners)
            continue;
        given[g].security = b->listeners[i].security;
        b->advertised[i] = given[g];
        b->is_advertised[i] = true;
    }
    return RW_OK;
}

bool rw_config_has_secured_listener(const struct rw_broker_config *b)
{
    bool has = false;
    for (size_t i = 0; i < b->n_listeners; i++)
        has |= b->listeners[i].security != RW_SECURITY_PLAINTEXT;
    return has;
}

/* As in Kafka, a controller's listener that the map leaves out is PLAINTEXT where all others are.
 * Those come before it. */
static int check_protocol(const struct rw_broker_config *b, const char *map, struct rw_endpoint *l,
                          struct rw_err *ret_err)
{
    if (protocol_of(map, l->name, &l->security) ||
        (l->kind == RW_LISTENER_CONTROLLER && !rw_config_has_secured_listener(b)))
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "listener %s has no entry in listener.security.protocol.map", l->name);
}

/* A node speaks to controllers as the first of their listeners' names says. */
static int check_protocol_of_controllers(struct rw_config *c, const char *map,
                                         struct rw_err *ret_err)
{
    const char *names = rw_config_text(c, "controller.listener.names");
    struct rw_endpoint *first = &c->broker.to_controllers;
    *first = (struct rw_endpoint){.kind = RW_LISTENER_CONTROLLER};
    if (!rw_config_has_roles(c) || !names || !*names ||
        !copy_text(first->name, sizeof(first->name), names, strcspn(names, ",")))
        return RW_OK;
    /* A controller has been told about its own listener. */
    const int rc = check_protocol(&c->broker, map, first, ret_err);
    return c->broker.is_controller ? RW_OK : rc;
}

/* host:port, or "off". */
static int optional_address(struct rw_config *c, const char *key, const char *text, bool *ret_on,
                            struct rw_endpoint *ret_endpoint, struct rw_err *ret_err)
{
    *ret_on = text && *text && strcmp(text, "off") != 0;
    if (!*ret_on || rw_config_parse_address(text, text + strlen(text), ret_endpoint))
        return RW_OK;
    return rw_config_mistaken(c,
                              rw_err_set(ret_err, RW_E_INVAL,
                                         "%s: '%s' is not host:port, for example localhost:9644",
                                         key, text),
                              ret_err);
}

int rw_config_listeners(struct rw_config *c, struct rw_err *ret_err)
{
    struct rw_broker_config *b = &c->broker;
    size_t mistakes = c->mistakes.n;
    int rc = parse_listeners(c, ret_err);
    bool right = c->mistakes.n == mistakes;
    const char *map = rw_config_text(c, "listener.security.protocol.map");
    for (size_t i = 0; rc == RW_OK && i < b->n_listeners; i++)
        rc = rw_config_mistaken(c, check_protocol(b, map, &b->listeners[i], ret_err), ret_err);
    if (rc == RW_OK)
        rc = rw_config_mistaken(c, check_protocol_of_controllers(c, map, ret_err), ret_err);
    if (rc == RW_OK)
        rc = advertise(c, right, ret_err);
    if (rc == RW_OK)
        rc = rw_config_mistaken(c, rw_neighbors_check(rw_config_text(c, RW_NEIGHBORS_KEY), ret_err),
                                ret_err);
    if (rc == RW_OK)
        rc = optional_address(c, "rollway.http.listen", b->http_listen, &b->has_http, &b->http,
                              ret_err);
    if (rc == RW_OK)
        rc = optional_address(c, "rollway.syslog.listen", b->syslog_listen, &b->has_syslog,
                              &b->syslog, ret_err);
    return rc;
}
