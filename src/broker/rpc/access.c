/* GetAccess and ListConsoles: what a page needs to know before it offers anything. */
#include <stdio.h>
#include "admin.pb-c.h"
#include "base/assert.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/settings.h"

/* ---- GetAccess ---- */

/* Without a name: on any. */
static const char **list_operations(struct rw_rpc_call *call, enum rw_acl_resource resource,
                                    struct rw_str name, size_t *ret_n)
{
    const struct rw_principal *who = &call->caller.who;
    const uint32_t bits = rw_acl_operations_of(resource);
    const char **all =
        (const char **)rw_rpc_array(call, (size_t)__builtin_popcount(bits), sizeof(*all));
    for (enum rw_acl_operation op = RW_OP_READ; all && bits >> op; op++)
        if (bits >> op & 1 && (name.n > 0 ? rw_may_quietly(call->shard, who, op, resource, name)
                                          : rw_may_on_any(call->shard, who, op, resource)))
            all[(*ret_n)++] = rw_acl_operation_name((int)op);
    return all;
}

void rw_rpc_get_access(struct rw_rpc_call *call)
{
    const Pb__GetAccessRequest *in = call->in;
    Pb__GetAccessResponse out = PB__GET_ACCESS_RESPONSE__INIT;
    if (in->needs_login && !call->caller.who.name)
        rw_rpc_fail(call, RW_RPC_UNAUTHENTICATED, "log in as a user");
    out.node_id = rw_rpc_here(call);
    out.user = rw_rpc_text(call, rw_str(call->caller.who.name));
    out.why_no_changes = rw_rpc_text(call, rw_str(call->caller.limits.why_no_changes));
    out.ingests = strcmp(rw_config_broker(call->shard->config)->http_ingest, "off") != 0;
    out.enforced = rw_config_broker(call->shard->config)->access.has_authorizer;
    out.tiers = rw_config_broker(call->shard->config)->cold.is_enabled;
    out.cluster = list_operations(call, RW_ON_CLUSTER, RW_CLUSTER_NAME, &out.n_cluster);
    out.topic = list_operations(call, RW_ON_TOPIC, rw_str(in->topic), &out.n_topic);
    out.group = list_operations(call, RW_ON_GROUP, rw_str(in->group), &out.n_group);
    rw_rpc_reply(call, &out);
}

/* ---- ListConsoles ---- */

enum { LISTEN, SSL, RPC, ADVERTISED, CONSOLE_KEYS, URL_BYTES = RW_HOST_MAX + 32 };

static const char *const console_keys[CONSOLE_KEYS] = {
    "rollway.http.listen", "rollway.http.ssl", "rollway.http.rpc", "rollway.http.advertised.url"};

/* "": it has no value, as at Apache Kafka. */
static const char *value_in(struct rw_rpc_call *call, const struct rw_rpc_request *ask, int key)
{
    const struct rw_describe_configs_response *m = ask->response;
    for (int32_t i = 0; m && m->n_results > 0 && i < m->results->n_configs; i++)
        if (rw_str_is(m->results->configs[i].name, console_keys[key]))
            return rw_rpc_text(call, m->results->configs[i].value);
    return "";
}

/* A port that only a broker's own machine reaches is told if the whole cluster seems to be on one
 * machine: elsewhere, "localhost" would lead to this broker again. */
static const char *url_of(struct rw_rpc_call *call, const struct rw_rpc_request *ask,
                          const char *broker_host)
{
    const char *listen = value_in(call, ask, LISTEN), *rpc = value_in(call, ask, RPC);
    const char *advertised = value_in(call, ask, ADVERTISED), *port = strrchr(listen, ':');
    if (!port || !strcmp(rpc, "off"))
        return "";
    if (*advertised)
        return advertised;
    const int32_t brackets = *listen == '[';
    const char *host = rw_rpc_text(
        call, (struct rw_str){listen + brackets, (int32_t)(port - listen) - 2 * brackets});
    if (!host[strspn(host, "0.:")])
        host = broker_host;
    const bool is_local = rw_host_is_loopback(host) || !strcmp(rpc, "local");
    if (!strcmp(port, ":0") || (is_local && !rw_host_is_loopback(broker_host)))
        return "";
    char url[URL_BYTES];
    const bool is_ipv6 = strchr(host, ':');
    (void)snprintf(url, sizeof(url), "http%s://%s%s%s%s/",
                   strcmp(value_in(call, ask, SSL), "true") ? "" : "s", is_ipv6 ? "[" : "", host,
                   is_ipv6 ? "]" : "", port);
    return rw_rpc_text(call, rw_str(url));
}

static void answer_consoles(struct rw_rpc_call *call)
{
    const struct rw_rpc_round *round = call->state;
    Pb__ListConsolesResponse out = PB__LIST_CONSOLES_RESPONSE__INIT;
    out.consoles = rw_rpc_list(call, &pb__console__descriptor, round->n);
    for (size_t i = 0; out.consoles && i < round->n; i++) {
        const struct rw_meta_broker *b = rw_meta_broker(rw_rpc_meta(call), round->asks[i]->node);
        if (!b || !round->asks[i]->response)
            continue;
        Pb__Console *console = out.consoles[out.n_consoles++];
        console->node = b->id;
        console->host = b->host;
        console->url = url_of(call, round->asks[i], b->host);
    }
    rw_rpc_reply(call, &out);
}

void rw_rpc_list_consoles(struct rw_rpc_call *call)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    struct rw_rpc_round *round = call->state = rw_rpc_array(call, 1, sizeof(*round));
    struct rw_str keys[CONSOLE_KEYS];
    if (!round)
        return;
    for (size_t i = 0; i < RW_COUNT(keys); i++)
        keys[i] = rw_str(console_keys[i]);
    round->asks = rw_rpc_array(call, meta->n_brokers, sizeof(struct rw_rpc_request *));
    for (size_t b = 0; round->asks && b < meta->n_brokers; b++)
        if (!meta->brokers[b].fenced)
            round->asks[round->n++] =
                rw_rpc_ask_node_settings(call, meta->brokers[b].id, keys, CONSOLE_KEYS);
    rw_rpc_then(call, answer_consoles);
}
