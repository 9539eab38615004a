/*
 * See settings.h. Clients log in by SCRAM over TLS. Nodes know each other by their certificates,
 * which work before there is a metadata log with users in it.
 */
#include "cli/secure/settings.h"

#include <stdarg.h>
#include <strings.h>
#include "base/properties.h"
#include "base/trim.h"
#include "base/units.h"
#include "config/config.h"

#define CLUSTER_PROTOCOLS ",BROKERS:SSL,CONTROLLER:SSL"
#define CLUSTER_LISTENERS                                                                          \
    "controller.listener.names=CONTROLLER\n"                                                       \
    "inter.broker.listener.name=BROKERS\n"                                                         \
    "listener.name.brokers.ssl.client.auth=required\n"                                             \
    "listener.name.controller.ssl.client.auth=required\n"

static int controllers_of(const struct rw_secure_plan *p)
{
    return p->n < 3 ? 1 : 3;
}

/* Nodes that share a host have ports in a row. */
static int rank_on_host(const struct rw_secure_plan *p, int node)
{
    int rank = 0;
    for (int i = 0; i < node; i++)
        rank += strcasecmp(p->hosts[i], p->hosts[node]) == 0;
    return rank;
}

static void put_address(const char *host, int port, struct rw_buf *out)
{
    rw_buf_printf(out, strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
}

void rw_secure_address(const struct rw_secure_plan *p, int node, int base, struct rw_buf *out)
{
    put_address(p->hosts[node], base + rank_on_host(p, node), out);
}

static bool is_controller(const struct rw_secure_plan *p, int node)
{
    struct rw_buf own = {0};
    bool is_listed = false;
    if (!p->quorum)
        return node < controllers_of(p);
    rw_secure_address(p, node, p->port + RW_SECURE_CONTROLLER_PORTS, &own);
    for (struct rw_str rest = rw_str(p->quorum); rest.n > 0 && !is_listed;) {
        struct rw_str address = rw_trim(rw_text_cut(&rest, ','), " ");
        const struct rw_str id = rw_text_cut(&address, '@');
        is_listed = rw_str_is(address.n < 0 ? id : address, rw_buf_cstr(&own));
    }
    rw_buf_deinit(&own);
    return is_listed;
}

/* A public name is often none of the machine's own addresses. */
static void put_bound(const struct rw_secure_plan *p, int node, int base, struct rw_buf *out)
{
    const char *host = p->hosts[node];
    put_address(rw_host_is_loopback(host) ? host : "", base + rank_on_host(p, node), out);
}

/* With the escapes that the value needs. */
__attribute__((format(printf, 3, 4))) static void put_setting(struct rw_buf *out, const char *key,
                                                              const char *format, ...)
{
    struct rw_buf value = {0};
    va_list args;
    va_start(args, format);
    rw_buf_vprintf(&value, format, args);
    va_end(args);
    rw_properties_write(out, rw_str(key), rw_str(rw_buf_cstr(&value)));
    rw_buf_deinit(&value);
}

static void put_listeners(const struct rw_secure_plan *p, int node, const char *key,
                          void (*put_one)(const struct rw_secure_plan *, int, int, struct rw_buf *),
                          struct rw_buf *out)
{
    rw_buf_printf(out, "%s=CLIENTS://", key);
    put_one(p, node, p->port, out);
    if (p->n > 1) {
        rw_buf_add_str(out, ",BROKERS://");
        put_one(p, node, p->port + RW_SECURE_BROKERS_PORTS, out);
    }
    if (p->n > 1 && is_controller(p, node)) {
        rw_buf_add_str(out, ",CONTROLLER://");
        put_one(p, node, p->port + RW_SECURE_CONTROLLER_PORTS, out);
    }
    rw_buf_add_u8(out, '\n');
}

static void put_cluster(const struct rw_secure_plan *p, int node, struct rw_buf *out)
{
    static const char *const factors[] = {"default", "offsets.topic", "transaction.state.log",
                                          "share.coordinator.state.topic", NULL};
    static const char *const minimums[] = {"min.insync.replicas", "transaction.state.log.min.isr",
                                           "share.coordinator.state.topic.min.isr", NULL};
    rw_buf_printf(out, "\n# The cluster\nprocess.roles=broker%s\ncontroller.quorum.voters=",
                  is_controller(p, node) ? ",controller" : "");
    for (int i = 0; i < controllers_of(p); i++) {
        rw_buf_printf(out, "%s%d@", i ? "," : "", i + 1);
        rw_secure_address(p, i, p->port + RW_SECURE_CONTROLLER_PORTS, out);
    }
    rw_buf_add_str(out, "\n" CLUSTER_LISTENERS);
    /* The first of each is left unset in a small cluster, so that it rises when brokers join. */
    const int skipped = p->n < 3;
    for (const char *const *key = factors + skipped; *key; key++)
        rw_buf_printf(out, "%s.replication.factor=%d\n", *key, p->n < 3 ? p->n : 3);
    for (const char *const *key = minimums + skipped; *key; key++)
        rw_buf_printf(out, "%s=%d\n", *key, p->n < 3 ? 1 : 2);
}

/* The directory of the node's files on its host. */
static const char *home_of(const struct rw_secure_plan *p, int node, struct rw_buf *text)
{
    if (p->node_dir)
        rw_buf_add_str(text, p->node_dir);
    else
        rw_buf_printf(text, "%s/node-%d", p->dir, node + 1);
    return rw_buf_cstr(text);
}

static void put_places(const struct rw_secure_plan *p, int node, const char *home,
                       struct rw_buf *out)
{
    put_setting(out, "log.dirs", "%s%s", p->data_dir ? p->data_dir : home,
                p->data_dir ? "" : "/data");
    put_listeners(p, node, "listeners", put_bound, out);
    put_listeners(p, node, "advertised.listeners", rw_secure_address, out);
}

static void put_stores(const char *home, struct rw_buf *out)
{
    put_setting(out, "ssl.keystore.location", "%s/node.pem", home);
    put_setting(out, "ssl.truststore.location", "%s/ca.crt", home);
}

void rw_secure_node_settings(const struct rw_secure_plan *p, int node, struct rw_buf *out)
{
    struct rw_buf folder = {0};
    const char *home = home_of(p, node, &folder);
    rw_buf_printf(out,
                  "# Written by `rollway secure`; yours to change.\nnode.id=%d\ncluster.id=%s\n",
                  node + 1, p->cluster_id);
    put_places(p, node, home, out);
    rw_buf_printf(out,
                  "listener.security.protocol.map=CLIENTS:SASL_SSL%s\n\n"
                  "# Authentication\n",
                  p->n > 1 ? CLUSTER_PROTOCOLS : "");
    put_stores(home, out);
    rw_buf_add_str(out, "sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256\n");
    if (is_controller(p, node))
        rw_buf_printf(out, "rollway.initial.users=SCRAM-SHA-512=[name=%s,%s]\n", p->admin,
                      p->admin_secret);
    rw_buf_printf(out,
                  "\n"
                  "# Authorization: everything is denied until `rollway acl` allows it\n"
                  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
                  "super.users=User:%s;User:CN=" RW_SECURE_NODE_NAME "\n\n"
                  "# Metrics, search, ingestion, gRPC and the console, for the same users\n"
                  "rollway.http.ssl=true\n"
                  "rollway.http.search=on\n"
                  "rollway.http.ingest=on\n"
                  "rollway.http.schemas=on\n"
                  "rollway.http.rpc=on\n"
                  "rollway.http.listen=",
                  p->admin);
    put_bound(p, node, p->http_port, out);
    rw_buf_add_u8(out, '\n');
    if (p->n > 1)
        put_cluster(p, node, out);
    if (p->racks[node])
        put_setting(out, "broker.rack", "%s", p->racks[node]);
    if (p->is_production)
        rw_buf_add_str(out, "\n# The rest of the production checklist\n"
                            "auto.create.topics.enable=false\n"
                            "rollway.audit.topic=audit\n");
    rw_buf_deinit(&folder);
}

void rw_secure_client_settings(const struct rw_secure_plan *p, struct rw_buf *out)
{
    rw_buf_add_str(out, "# For --command-config, of rollway and of Kafka's tools.\n"
                        "bootstrap.servers=");
    for (int i = 0; i < p->n; i++) {
        rw_secure_address(p, i, p->port, out);
        rw_buf_add_u8(out, i + 1 < p->n ? ',' : '\n');
    }
    rw_buf_add_str(out, "security.protocol=SASL_SSL\nssl.truststore.type=PEM\n");
    put_setting(out, "ssl.truststore.location", "%s/ca.crt", p->dir);
    rw_buf_printf(out,
                  "sasl.mechanism=SCRAM-SHA-512\n"
                  "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule "
                  "required username=\"%s\" password=\"%s\";\n",
                  p->admin, p->password);
}

/* ---- further nodes ---- */

struct rw_secure_setting {
    struct rw_secure_setting *next;
    const char *key, *value;
};

struct reading {
    struct rw_arena *arena;
    struct rw_secure_setting **end;
};

static int keep_setting(void *arg, const struct rw_property *property)
{
    struct reading *r = arg;
    struct rw_secure_setting *kept = *r->end = rw_arena_alloc(r->arena, sizeof(*kept));
    *kept =
        (struct rw_secure_setting){NULL, rw_arena_cstr(r->arena, property->key),
                                   rw_arena_cstr(r->arena, rw_trim_end(property->value, " \t"))};
    r->end = &kept->next;
    return RW_OK;
}

/* The last one counts. "": it is not set. */
static const char *value_in(const struct rw_secure_model *m, const char *key)
{
    const char *value = "";
    for (const struct rw_secure_setting *it = m->first; it; it = it->next)
        if (strcmp(it->key, key) == 0)
            value = it->value;
    return value;
}

/* Of the first address after `marker`. 0: there is none. */
static int port_after(const char *text, const char *marker)
{
    struct rw_str rest = rw_str(strstr(text, marker));
    const struct rw_str address = rw_trim(rw_text_cut(&rest, ','), " ");
    const char *colon = address.n > 0 ? memrchr(address.p, ':', (size_t)address.n) : NULL;
    int64_t port = 0;
    if (!colon ||
        !rw_units_parse_int(
            (struct rw_str){colon + 1, (int32_t)(address.p + address.n - colon - 1)}, &port))
        return 0;
    return port > 0 && port <= UINT16_MAX ? (int)port : 0;
}

int rw_secure_model_read(struct rw_slice text, int node, struct rw_arena *arena,
                         struct rw_secure_model *ret_model, struct rw_err *ret_err)
{
    struct rw_secure_model m = {.node = node};
    const int rc =
        rw_properties_parse(text, keep_setting, &(struct reading){arena, &m.first}, ret_err);
    if (rc)
        return rc;
    if (!*value_in(&m, "cluster.id"))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "it has no cluster.id; add the one that `rollway cluster info` shows");
    if (!port_after(value_in(&m, "listeners"), "CLIENTS://"))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "its listeners lack CLIENTS; restore that name, or add the host to the "
                          "file \"hosts\" and use --renew to get only a certificate");
    const char *servers = value_in(&m, "controller.quorum.bootstrap.servers"),
               *voters = value_in(&m, "controller.quorum.voters");
    m.quorum = *servers ? servers : *voters ? voters : NULL;
    m.has_rack = *value_in(&m, "broker.rack");
    *ret_model = m;
    return RW_OK;
}

void rw_secure_plan_like(const struct rw_secure_model *m, struct rw_arena *arena,
                         struct rw_secure_plan *p)
{
    const char *store = value_in(m, "ssl.keystore.location"), *data = value_in(m, "log.dirs");
    const char *slash = strrchr(store, '/'), *own = rw_arena_printf(arena, "/node-%d", m->node + 1);
    const char *home = rw_arena_printf(arena, "%.*s", slash ? (int)(slash - store) : 0, store);
    const char *last = strrchr(home, '/');
    const int rank = rank_on_host(p, m->node);
    const int http_port = port_after(value_in(m, "rollway.http.listen"), "");
    p->port = port_after(value_in(m, "listeners"), "CLIENTS://") - rank;
    p->http_port = http_port ? http_port - rank : 0;
    p->node_dir = *home && !(last && strcmp(last, own) == 0) ? home : NULL;
    p->data_dir = *data && strcmp(data, rw_arena_printf(arena, "%s/data", home)) != 0 ? data : NULL;
    p->quorum = m->quorum;
    if (m->has_rack)
        p->racks[m->node] = value_in(m, "broker.rack");
}

static bool is_copied(const struct rw_secure_plan *p, int node, const char *key)
{
    static const char *const own[] = {"node.id",
                                      "broker.id",
                                      "broker.rack",
                                      "process.roles",
                                      "log.dirs",
                                      "log.dir",
                                      "listeners",
                                      "advertised.listeners",
                                      "ssl.keystore.location",
                                      "ssl.truststore.location",
                                      "rollway.http.listen",
                                      "rollway.http.advertised.url",
                                      NULL};
    for (const char *const *it = own; *it; it++)
        if (strcmp(*it, key) == 0)
            return false;
    if (strcmp(key, "listener.security.protocol.map") == 0)
        return p->quorum;
    return strcmp(key, "rollway.initial.users") != 0 || is_controller(p, node);
}

/* A list of addresses in place of controller.quorum.voters: the new controllers join the single
 * node's quorum, and cannot bootstrap one of their own. */
static void put_growth(const struct rw_secure_model *m, const struct rw_secure_plan *p,
                       struct rw_buf *out)
{
    put_setting(out, "listener.security.protocol.map", "%s" CLUSTER_PROTOCOLS,
                value_in(m, "listener.security.protocol.map"));
    rw_buf_add_str(out, CLUSTER_LISTENERS "controller.quorum.bootstrap.servers=");
    for (int i = 0; i < controllers_of(p); i++) {
        rw_secure_address(p, i, p->port + RW_SECURE_CONTROLLER_PORTS, out);
        rw_buf_add_u8(out, i + 1 < controllers_of(p) ? ',' : '\n');
    }
}

void rw_secure_settings_like(const struct rw_secure_model *m, const struct rw_secure_plan *p,
                             int node, struct rw_buf *out)
{
    struct rw_buf folder = {0};
    const char *home = home_of(p, node, &folder);
    rw_buf_printf(out,
                  "# Written by `rollway secure`; yours to change.\nnode.id=%d\n"
                  "process.roles=broker%s\n",
                  node + 1, is_controller(p, node) ? ",controller" : "");
    put_places(p, node, home, out);
    put_stores(home, out);
    rw_buf_add_str(out, "rollway.http.listen=");
    if (strcmp(value_in(m, "rollway.http.listen"), "off") == 0)
        rw_buf_add_str(out, "off");
    else
        put_bound(p, node, p->http_port, out);
    rw_buf_add_u8(out, '\n');
    if (p->racks[node])
        put_setting(out, "broker.rack", "%s", p->racks[node]);
    if (!p->quorum)
        put_growth(m, p, out);
    rw_buf_printf(out, "\n# Copied from node %d\n", m->node + 1);
    for (const struct rw_secure_setting *it = m->first; it; it = it->next)
        if (is_copied(p, node, it->key))
            put_setting(out, it->key, "%s", it->value);
    rw_buf_deinit(&folder);
}
