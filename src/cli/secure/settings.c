/*
 * See settings.h. Clients log in by SCRAM over TLS. Nodes know each other by their certificates,
 * which work before there is a metadata log with users in it.
 */
#include "cli/secure/settings.h"

#include <stdarg.h>
#include "base/properties.h"
#include "config/config.h"

static int controllers_of(const struct rw_secure_plan *p)
{
    return p->n < 3 ? 1 : 3;
}

/* Nodes that share a host have ports in a row. */
static int rank_on_host(const struct rw_secure_plan *p, int node)
{
    int rank = 0;
    for (int i = 0; i < node; i++)
        rank += strcmp(p->hosts[i], p->hosts[node]) == 0;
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
    if (p->n > 1 && node < controllers_of(p)) {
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
                  node < controllers_of(p) ? ",controller" : "");
    for (int i = 0; i < controllers_of(p); i++) {
        rw_buf_printf(out, "%s%d@", i ? "," : "", i + 1);
        rw_secure_address(p, i, p->port + RW_SECURE_CONTROLLER_PORTS, out);
    }
    rw_buf_add_str(out, "\ncontroller.listener.names=CONTROLLER\n"
                        "inter.broker.listener.name=BROKERS\n"
                        "listener.name.brokers.ssl.client.auth=required\n"
                        "listener.name.controller.ssl.client.auth=required\n");
    /* The first of each is left unset in a small cluster, so that it rises when brokers join. */
    const int skipped = p->n < 3;
    for (const char *const *key = factors + skipped; *key; key++)
        rw_buf_printf(out, "%s.replication.factor=%d\n", *key, p->n < 3 ? p->n : 3);
    for (const char *const *key = minimums + skipped; *key; key++)
        rw_buf_printf(out, "%s=%d\n", *key, p->n < 3 ? 1 : 2);
}

void rw_secure_node_settings(const struct rw_secure_plan *p, int node, struct rw_buf *out)
{
    struct rw_buf folder = {0};
    if (p->node_dir)
        rw_buf_add_str(&folder, p->node_dir);
    else
        rw_buf_printf(&folder, "%s/node-%d", p->dir, node + 1);
    const char *home = rw_buf_cstr(&folder);
    rw_buf_printf(out,
                  "# Written by `rollway secure`; yours to change.\nnode.id=%d\ncluster.id=%s\n",
                  node + 1, p->cluster_id);
    put_setting(out, "log.dirs", "%s%s", p->data_dir ? p->data_dir : home,
                p->data_dir ? "" : "/data");
    put_listeners(p, node, "listeners", put_bound, out);
    put_listeners(p, node, "advertised.listeners", rw_secure_address, out);
    rw_buf_printf(out,
                  "listener.security.protocol.map=CLIENTS:SASL_SSL%s\n\n"
                  "# Authentication\n",
                  p->n > 1 ? ",BROKERS:SSL,CONTROLLER:SSL" : "");
    put_setting(out, "ssl.keystore.location", "%s/node.pem", home);
    put_setting(out, "ssl.truststore.location", "%s/ca.crt", home);
    rw_buf_add_str(out, "sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256\n");
    if (node < controllers_of(p))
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
