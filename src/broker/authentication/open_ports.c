/* See open_ports.h. */
#include "broker/authentication/open_ports.h"

#include "base/assert.h"
#include "base/text.h"
#include "sasl/mechanism.h"

static const char *const names[] = {[RW_ROUTES_SEARCH] = "search",
                                    [RW_ROUTES_INGEST] = "ingest",
                                    [RW_ROUTES_RPC] = "rpc",
                                    [RW_ROUTES_SCHEMAS] = "schemas",
                                    [RW_ROUTES_METRICS] = "metrics"};

static bool is_closed(const struct rw_gate *gate)
{
    return gate->mechanisms || gate->demands_certificate;
}

/* The gate of HTTP always knows the SCRAM users, so its mechanisms tell nothing. */
bool rw_gates_demand_login(const struct rw_gates *g)
{
    bool demands = g && (g->http_has_own_logins || g->gates[RW_GATE_HTTP].demands_certificate);
    for (size_t i = 0; g && i < RW_LISTENERS_MAX; i++)
        demands |= is_closed(&g->gates[i]);
    return demands;
}

/* ---- HTTP and gRPC ---- */

struct guard {
    const char *mode, *token;
};

/* Metrics have no such settings. */
static struct guard guard_of(const struct rw_broker_config *b, enum rw_routes_kind routes)
{
    const struct guard all[] = {[RW_ROUTES_SEARCH] = {b->http_search, b->http_search_token},
                                [RW_ROUTES_INGEST] = {b->http_ingest, b->http_ingest_token},
                                [RW_ROUTES_RPC] = {b->http_rpc, b->http_rpc_token},
                                [RW_ROUTES_SCHEMAS] = {b->http_schemas, b->http_schemas_token},
                                [RW_ROUTES_METRICS] = {"on", NULL}};
    return all[routes];
}

bool rw_routes_are_opened(const struct rw_config *config, enum rw_routes_kind routes)
{
    if (routes == RW_ROUTES_METRICS)
        return rw_config_broker(config)->access.are_metrics_open;
    const char *list = rw_config_for_listener(config, "http", NULL, "rollway.http.anonymous");
    for (struct rw_str rest = rw_str(list); rest.n > 0;)
        if (rw_str_is(rw_text_cut(&rest, ','), names[routes]))
            return true;
    return false;
}

static bool has_open_listener(const struct rw_gates *g, const struct rw_broker_config *b)
{
    for (size_t i = 0; i < b->n_listeners; i++)
        if (b->listeners[i].kind == RW_LISTENER_CLIENTS && !is_closed(&g->gates[i]))
            return true;
    return false;
}

/* A program on this machine reaches every listener. Where one for clients is open, it is ANONYMOUS
 * there anyway, and a login at routes that are meant for it would protect nothing. */
bool rw_gates_admit_anonymous(const struct rw_gates *g, const struct rw_config *config,
                              enum rw_routes_kind routes, bool is_local)
{
    if (!rw_gates_demand_login(g) || rw_routes_are_opened(config, routes))
        return true;
    const struct rw_broker_config *b = rw_config_broker(config);
    return is_local && has_open_listener(g, b) &&
           (routes == RW_ROUTES_METRICS || strcmp(guard_of(b, routes).mode, "local") == 0);
}

/* ---- syslog ---- */

bool rw_gates_admit_syslog(const struct rw_gates *g, const struct rw_config *config)
{
    const char *user = rw_config_broker(config)->access.syslog_user;
    return (user && *user) || !rw_gates_demand_login(g);
}

bool rw_gates_shut_syslog(const struct rw_gates *g, const struct rw_config *config)
{
    return rw_config_broker(config)->has_syslog && !rw_gates_admit_syslog(g, config) &&
           !g->gates[RW_GATE_SYSLOG].mapping;
}

/* ---- in words ---- */

static void print_port(const char *scheme, const struct rw_endpoint *at, struct rw_buf *out)
{
    rw_buf_printf(out, strchr(at->host, ':') ? "%s%s://[%s]:%d" : "%s%s://%s:%d",
                  out->n ? ", " : "", scheme, at->host, at->port);
}

static void print_open_routes(const struct rw_gates *g, const struct rw_config *config,
                              struct rw_buf *out)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    int n = 0;
    for (size_t i = 0; i < RW_COUNT(names); i++) {
        const struct guard guard = guard_of(b, (enum rw_routes_kind)i);
        if (strcmp(guard.mode, "on") != 0 || (guard.token && *guard.token) ||
            !rw_gates_admit_anonymous(g, config, (enum rw_routes_kind)i, false))
            continue;
        if (n == 0)
            print_port(b->http_ssl ? "https" : "http", &b->http, out);
        rw_buf_printf(out, "%s%s", n++ ? ", " : " (", names[i]);
    }
    rw_buf_add_str(out, n ? ")" : "");
}

void rw_gates_print_open(const struct rw_gates *g, const struct rw_config *config,
                         struct rw_buf *out)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    for (size_t i = 0; i < b->n_listeners; i++)
        if (!rw_host_is_loopback(b->listeners[i].host) && !is_closed(&g->gates[i]))
            print_port(b->listeners[i].name, &b->listeners[i], out);
    if (b->has_http && !rw_host_is_loopback(b->http.host) &&
        !g->gates[RW_GATE_HTTP].demands_certificate)
        print_open_routes(g, config, out);
    if (b->has_syslog && !rw_host_is_loopback(b->syslog.host) &&
        !g->gates[RW_GATE_SYSLOG].demands_certificate && rw_gates_admit_syslog(g, config))
        print_port("syslog", &b->syslog, out);
}

void rw_gates_tell_open(const struct rw_gates *g, const struct rw_config *config,
                        const struct rw_env *env)
{
    struct rw_buf ports = {0};
    rw_gates_print_open(g, config, &ports);
    if (ports.n > 0)
        rw_diag(env->diag, RW_WARN, "listener",
                "whoever reaches these ports gets in without a login",
                rw_kv_str("ports", rw_buf_cstr(&ports)),
                rw_kv_str("hint", "bind them to localhost, or see `rollway secure --help`"));
    rw_buf_deinit(&ports);
    if (rw_config_broker(config)->has_syslog && !rw_gates_admit_syslog(g, config) &&
        !g->gates[RW_GATE_SYSLOG].demands_certificate)
        rw_diag(env->diag, RW_ERROR, "syslog",
                "this node asks for logins, so messages without a client certificate are dropped",
                rw_kv_str("hint", "set rollway.syslog.user to take them"));
}
