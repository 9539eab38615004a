/* See maintenance.h. */
#include "cli/move/maintenance.h"

#include "base/text.h"
#include "meta/maintenance.h"
#include "meta/orders.h"

typedef struct rw_describe_cluster_response answer;

static const answer *ask_broker(struct rw_cli_client *c, int32_t node, struct rw_arena *arena)
{
    const struct rw_describe_cluster_request request = {
        .endpoint_type = 1, .include_fenced_brokers = true, .include_maintenance = true};
    void *response = NULL;
    const int rc = rw_cluster_call(c->cluster, node, RW_API_DESCRIBE_CLUSTER, INT16_MAX, &request,
                                   true, arena, &response, &c->err);
    const answer *m = response;
    return rc || m->error_code || m->n_in_maintenance < 0 ? NULL : m;
}

const answer *rw_cli_ask_maintenance(struct rw_cli_client *c, bool asks_all, struct rw_arena *arena)
{
    const answer *m = ask_broker(c, RW_ANY_NODE, arena);
    for (int i = 0; asks_all && !m && i < c->cluster->n_nodes; i++)
        m = ask_broker(c, c->cluster->nodes[i].id, arena);
    return m;
}

bool rw_cli_in_maintenance(const answer *told, int32_t broker)
{
    return told && rw_meta_has_id(told->in_maintenance, told->n_in_maintenance, broker);
}

int rw_cli_set_maintenance(struct rw_cli_client *c, const answer *told, int32_t broker, bool is_on,
                           struct rw_arena *arena)
{
    struct rw_orders o;
    void *response = NULL;
    rw_orders_init(&o, arena);
    rw_orders_mark(&o, broker, RW_MAINTENANCE_KEY, is_on);
    const int32_t node =
        rw_cluster_node(c->cluster, told->controller_id) ? told->controller_id : RW_ANY_NODE;
    const int rc = o.has_failed ? rw_client_no_memory(&c->err)
                                : rw_cli_client_call(c, node, RW_API_INCREMENTAL_ALTER_CONFIGS,
                                                     INT16_MAX, &o.settings, arena, &response);
    const struct rw_incremental_alter_configs_response *m = response;
    if (rc || m->n_responses != 1 || !m->responses->error_code)
        return rc;
    const struct rw_str why = m->responses->error_message;
    if (rw_text_begins(why, "Unknown broker config name"))
        return rw_client_fail(&c->err, RW_E_UNSUPPORTED,
                              "the active controller runs a Rollway without maintenance mode: "
                              "upgrade that node first");
    return rw_client_fail_kafka(&c->err, m->responses->error_code, why.p, why.n,
                                "change the mode of the broker");
}
