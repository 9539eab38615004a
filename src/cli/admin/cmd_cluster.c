/* rollway cluster info, config get, config set. */
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>
#include "cli/admin/alter_configs.h"
#include "cli/admin/describe_configs.h"
#include "base/json.h"
#include "cli/move/maintenance.h"
#include "cli/table.h"
#include "meta/image.h"

/* ---- info ---- */

struct share {
    int leads, replicas, behind;
};

/* What one broker has of all partitions. */
static struct share share_of(const struct rw_cluster *c, int32_t id)
{
    struct share s = {0, 0, 0};
    for (int i = 0; i < c->n_topics; i++)
        for (int32_t k = 0; k < c->topics[i]->n_partitions; k++) {
            const struct rw_topic_partition *p = &c->topics[i]->partitions[k];
            const bool has = rw_meta_has_id(p->replicas, p->n_replicas, id);
            s.leads += p->leader == id;
            s.replicas += has;
            s.behind += has && !rw_meta_has_id(p->isr, p->n_isr, id);
        }
    return s;
}

static void info_json(struct rw_cli_client *c, const struct rw_describe_cluster_response *told)
{
    int partitions = 0;
    struct rw_json j = rw_json_begin_object(rw_cli_out(c->cli), 2);
    rw_json_cstr(&j, "cluster_id", c->cluster->cluster_id[0] ? c->cluster->cluster_id : NULL);
    rw_json_int(&j, "controller", c->cluster->controller);
    rw_json_array(&j, "brokers");
    for (int i = 0; i < c->cluster->n_nodes; i++) {
        const struct rw_node *n = &c->cluster->nodes[i];
        rw_json_object(&j, NULL);
        rw_json_int(&j, "id", n->id);
        rw_json_cstr(&j, "host", n->host);
        rw_json_int(&j, "port", n->port);
        rw_json_cstr(&j, "rack", n->rack[0] ? n->rack : NULL);
        rw_json_bool(&j, "controller", n->id == c->cluster->controller);
        struct share s = share_of(c->cluster, n->id);
        rw_json_int(&j, "leads", s.leads);
        rw_json_int(&j, "replicas", s.replicas);
        rw_json_int(&j, "out_of_sync", s.behind);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    if (told)
        rw_json_ids(&j, "in_maintenance", told->in_maintenance, told->n_in_maintenance);
    for (int i = 0; i < c->cluster->n_topics; i++)
        partitions += c->cluster->topics[i]->n_partitions;
    rw_json_int(&j, "topics", c->cluster->n_topics);
    rw_json_int(&j, "partitions", partitions);
    rw_json_finish(&j);
}

static void info_text(struct rw_cli_client *c, const struct rw_describe_cluster_response *told,
                      bool wide)
{
    static const char *const names[] = {">ID", "HOST", ">PORT", "RACK", "CONTROLLER", NULL};
    static const char *const all[] = {">ID",    "HOST",      ">PORT",        "RACK", "CONTROLLER",
                                      ">LEADS", ">REPLICAS", ">OUT-OF-SYNC", NULL};
    struct rw_table t;
    struct rw_buf *out = rw_cli_out(c->cli);
    int partitions = 0;
    for (int i = 0; i < c->cluster->n_topics; i++)
        partitions += c->cluster->topics[i]->n_partitions;
    if (!rw_cli_plain(c->cli))
        rw_buf_printf(out, "cluster     %s\ntopics      %d\npartitions  %d\n\n",
                      c->cluster->cluster_id[0] ? c->cluster->cluster_id : "-",
                      c->cluster->n_topics, partitions);
    rw_table_init(&t, wide ? all : names);
    for (int i = 0; i < c->cluster->n_nodes; i++) {
        const struct rw_node *n = &c->cluster->nodes[i];
        rw_table_cell(&t, "%d", n->id);
        rw_table_cell(&t, "%s", n->host);
        rw_table_cell(&t, "%d", n->port);
        rw_table_cell(&t, "%s", n->rack[0] ? n->rack : "-");
        rw_table_cell(&t, "%s", n->id == c->cluster->controller ? "yes" : "-");
        if (!wide)
            continue;
        struct share s = share_of(c->cluster, n->id);
        rw_table_cell(&t, "%d", s.leads);
        rw_table_cell(&t, "%d", s.replicas);
        rw_table_cell(&t, "%d", s.behind);
    }
    rw_cli_print_table(c->cli, &t);
    rw_table_deinit(&t);
    for (int32_t i = 0; told && i < told->n_in_maintenance && !rw_cli_plain(c->cli); i++)
        rw_buf_printf(out, "%sbroker %d is in maintenance\n", i ? "" : "\n",
                      told->in_maintenance[i]);
}

static int show_info(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    bool wide;
    const int refused = rw_cli_wide(cli, &wide);
    if (refused)
        return refused;
    const int rc = rw_cluster_refresh(c->cluster, NULL, -1, false, &c->err);
    if (rc != RW_OK)
        return rw_cli_client_fail(c, rc);
    const struct rw_describe_cluster_response *told = rw_cli_ask_maintenance(c, false, arena);
    if (rw_cli_json(cli))
        info_json(c, told);
    else
        info_text(c, told, wide);
    return RW_EXIT_OK;
}

/* ---- config get ---- */

static int show_config(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    struct rw_json j;
    char name[16];
    const char *key = rw_cli_operand_count(cli) ? rw_cli_operand(cli, 0) : NULL;
    bool json = rw_cli_json(cli), wide;
    (void)arena;
    const int refused = rw_cli_wide(cli, &wide);
    if (refused)
        return refused;
    int rc = rw_cluster_connect(c->cluster, &c->err);
    if (rc == RW_OK && c->cluster->n_nodes == 0)
        rc = rw_client_fail(&c->err, RW_E_NOT_FOUND, "the cluster has no brokers yet");
    if (rc != RW_OK)
        return rw_cli_client_fail(c, rc);
    const int64_t broker = rw_cli_int(cli, "broker", c->cluster->nodes[0].id);
    snprintf(name, sizeof(name), "%d", (int)broker);
    if (json) {
        j = rw_json_begin_object(rw_cli_out(cli), 2);
        rw_json_int(&j, "broker", broker);
    }
    rc = rw_cli_configs(c, RW_RESOURCE_BROKER, name, key, wide, json ? &j : NULL);
    if (rc != RW_OK) {
        rw_buf_clear(rw_cli_out(cli));
        return rw_cli_client_fail(c, rc);
    }
    if (json)
        rw_json_finish(&j);
    return RW_EXIT_OK;
}

/* ---- config set ---- */

static int change(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    char id[16] = "";
    if (rw_cli_has(cli, "broker"))
        snprintf(id, sizeof(id), "%d", (int)rw_cli_int(cli, "broker", 0));
    const struct rw_str name = rw_str(id);
    struct rw_alter what = {.type = RW_RESOURCE_BROKER,
                            .names = &name,
                            .n_names = 1,
                            .noun = "broker",
                            .n_sets = rw_cli_operand_count(cli)};
    return rw_cli_alter(client, arena, &what);
}

static const struct rw_option info_options[] = {RW_OPTION_OUTPUT,
                                                {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_cluster_info = {
    .name = "cluster info",
    .aliases = "cluster status",
    .summary = "show brokers, controller and counts",
    .options = info_options,
    .run_with_client = show_info,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

static const struct rw_option config_options[] = {
    {"broker", 0, RW_OPT_INT, "ID", "which broker (default: the first one)", NULL},
    RW_OPTION_OUTPUT,
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_cluster_config_get = {
    .name = "cluster config get",
    .operands = "KEY",
    .operands_max = 1,
    .summary = "show a broker's configuration",
    .options = config_options,
    .run_with_client = show_config,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

static const struct rw_option set_options[] = {
    {"broker", 0, RW_OPT_INT, "ID",
     "only this broker (default: all, including brokers added later)", NULL},
    {"set", 's', RW_OPT_LIST, "KEY=VALUE", "set a key, like a KEY=VALUE operand; may be repeated",
     NULL},
    {"delete", 'd', RW_OPT_LIST, "KEY",
     "revert to the value in the configuration file; may be repeated", NULL},
    {"append", 0, RW_OPT_LIST, "KEY=VALUE", "add to a list, e.g. log.cleanup.policy=compact", NULL},
    {"subtract", 0, RW_OPT_LIST, "KEY=VALUE", "remove from a list", NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "validate the request without changing anything", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example set_examples[] = {
    {"rollway cluster config set log.retention.ms=3d message.max.bytes=4MiB",
     "change the default for topics that do not override it"},
    {"rollway cluster config set --delete log.retention.ms",
     "revert to the value in the configuration file"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_config_set = {
    .name = "cluster config set",
    .operands = "KEY=VALUE...",
    .operands_max = -1,
    .summary = "change the brokers' configuration while they run",
    .text = "Only dynamic settings can be changed: `rollway cluster config get --json` shows them "
            "with read_only false. The values are stored in the cluster, survive restarts and "
            "override configuration files. A per-broker value overrides a cluster-wide value.",
    .options = set_options,
    .examples = set_examples,
    .run_with_client = change,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
