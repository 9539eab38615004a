/* rollway cluster adopt --check: what keeps Rollway's nodes out of a running Apache Kafka cluster.
 * It only reads. */
#include "cli/commands.h"

#include <stdarg.h>
#include "admin/groups.h"
#include "admin/nodes.h"
#include "base/assert.h"
#include "base/json.h"
#include "meta/known_features.h"
#include "cli/cluster/health.h"
#include "client/admin/moves.h"
#include "client/admin/configure.h"

typedef struct rw_describe_configs_response_resource settings_out;

struct check {
    struct rw_cli_client *client;
    struct rw_arena *arena;
    struct rw_buf obstacles; /* each ends with NUL */
    int n;
};

__attribute__((format(printf, 2, 3))) static void obstacle(struct check *x, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    rw_buf_vprintf(&x->obstacles, format, args);
    va_end(args);
    rw_buf_add_u8(&x->obstacles, 0);
    x->n++;
}

/* ---- the cluster ---- */

static void check_level(struct check *x, struct rw_str name, int16_t level)
{
    const struct rw_feature *ours = rw_feature_find(name);
    if (!ours && level > 0)
        obstacle(x,
                 "Rollway does not have the feature %.*s: stop using it, then run `kafka-features "
                 "disable --feature %.*s`",
                 name.n, name.p, name.n, name.p);
    else if (ours && level > ours->max && !rw_str_is(name, "metadata.version"))
        obstacle(x, "%.*s is %d: run `kafka-features downgrade --feature %.*s=%d`", name.n, name.p,
                 level, name.n, name.p, ours->max);
    else if (ours && (level < ours->min || level > ours->max))
        obstacle(x, "%.*s is %d, and Rollway supports %d to %d", name.n, name.p, level, ours->min,
                 ours->max);
}

static int check_features(struct check *x)
{
    void *response;
    bool voters_can_change = false;
    const int rc =
        rw_admin_ask(&x->client->admin, RW_ANY_NODE, rw_build_list_features(x->arena), &response);
    if (rc)
        return rc;
    const struct rw_api_versions_response *m = response;
    for (int32_t i = 0; i < m->n_finalized_features; i++) {
        const struct rw_api_versions_response_finalized_feature *f = &m->finalized_features[i];
        check_level(x, f->name, f->max_version_level);
        voters_can_change |= rw_str_is(f->name, "kraft.version") && f->max_version_level > 0;
    }
    if (m->n_finalized_features == 0)
        obstacle(x,
                 "the cluster reports no features: if it has ZooKeeper, migrate it to KRaft first");
    else if (!voters_can_change)
        obstacle(
            x, "the quorum is static: run `kafka-features upgrade --feature kraft.version=1`, and "
               "put controller.quorum.bootstrap.servers in place of controller.quorum.voters");
    return RW_OK;
}

static int check_health(struct check *x)
{
    struct rw_health h;
    const int rc = rw_health_examine(x->client, x->arena, false, &h);
    for (int i = 0; rc == RW_OK && i < h.problems.n; i++)
        obstacle(x, "%s", h.problems.of[i].text);
    if (rc == RW_OK && h.is_denied)
        obstacle(x, "its health is not known: that needs permission to describe the cluster");
    if (rc == RW_OK && h.moving > 0)
        obstacle(x, "partitions are being reassigned: wait until that has finished");
    return rc;
}

static int check_topics(struct check *x)
{
    struct rw_str tiered = RW_STR_LIT("remote.storage.enable");
    const struct rw_describe_configs_response *m;
    const int rc = rw_admin_settings_of_topics(&x->client->admin, &tiered, 1, x->arena, &m);
    for (int32_t i = 0; rc == RW_OK && i < m->n_results; i++) {
        const settings_out *t = &m->results[i];
        if (t->n_configs == 1 && rw_str_is(t->configs[0].value, "true"))
            obstacle(x, "topic %.*s has tiered storage, whose records Rollway cannot serve",
                     t->resource_name.n, t->resource_name.p);
    }
    return rc;
}

/* ---- each broker ---- */

/* Java classes that decide something, and the ones whose work Rollway does. */
static const struct {
    const char *key, *built_in;
} plugins[] = {
    {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
    {"principal.builder.class",
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
    {"client.quota.callback.class", ""},
    {"create.topic.policy.class.name", ""},
    {"alter.config.policy.class.name", ""},
};

static int check_settings(struct check *x, int32_t broker)
{
    const settings_out *settings;
    const int rc = rw_admin_settings_of_broker(&x->client->admin, broker, x->arena, &settings);
    if (rc)
        return rc;
    for (size_t i = 0; i < RW_COUNT(plugins); i++) {
        const struct rw_describe_configs_response_config *c =
            rw_settings_find(settings, plugins[i].key);
        if (c && c->value.n > 0 && !rw_str_is(c->value, plugins[i].built_in))
            obstacle(x, "broker %d has %s=%.*s, and Rollway runs no Java plug-ins", broker,
                     plugins[i].key, c->value.n, c->value.p);
    }
    const struct rw_describe_configs_response_config *tokens =
        rw_settings_find(settings, "delegation.token.secret.key");
    if (tokens && tokens->config_source != RW_SOURCE_DEFAULT)
        obstacle(x, "broker %d has delegation tokens, which Rollway does not support", broker);
    const struct rw_describe_configs_response_config *kerberos =
        rw_settings_find(settings, "sasl.kerberos.service.name");
    if (kerberos && kerberos->value.n > 0)
        obstacle(x, "broker %d has Kerberos, which Rollway does not support", broker);
    return RW_OK;
}

static int check_groups(struct check *x, int32_t broker)
{
    void *response;
    const int rc =
        rw_admin_ask(&x->client->admin, broker, rw_build_list_groups(x->arena, NULL), &response);
    if (rc)
        return rc;
    const struct rw_list_groups_response *m = response;
    for (const struct rw_list_groups_response_group *g = m->groups;
         g && g < m->groups + m->n_groups; g++)
        if (rw_str_is(g->group_type, "streams"))
            obstacle(
                x,
                "group %.*s uses group.protocol=streams: run its application with classic, and "
                "delete what is left of it",
                g->group_id.n, g->group_id.p);
        else if (rw_str_is(g->group_type, "share"))
            obstacle(x,
                     "share group %.*s cannot be migrated: let it read to the end, and delete it "
                     "until the migration is over",
                     g->group_id.n, g->group_id.p);
    return RW_OK; /* an error in the answer is among the problems of health */
}

static int check_broker(struct check *x, int32_t broker)
{
    struct rw_client_conn *conn;
    int rc = rw_cluster_conn(x->client->cluster, broker, &conn, &x->client->err);
    if (rc)
        return rw_code_is_connection(rc) ? RW_OK : rc; /* a problem of health */
    if (!rw_admin_can_be_followed(conn))
        obstacle(
            x, "broker %d is too old for Rollway brokers to replicate from: upgrade it to Kafka 4",
            broker);
    rc = check_settings(x, broker);
    return rc ? rc : check_groups(x, broker);
}

/* ---- the answer ---- */

static void tell_obstacles(const struct check *x, struct rw_cli *cli)
{
    const struct rw_cluster *c = x->client->cluster;
    struct rw_buf *out = rw_cli_out(cli);
    const char *text = (const char *)x->obstacles.p;
    if (!rw_cli_json(cli)) {
        rw_buf_printf(out, "%s: cluster.id=%s, brokers %d, topics %d\n",
                      x->n ? "not ready" : "ready", c->cluster_id, c->n_nodes, c->n_topics);
        for (int i = 0; i < x->n; i++, text += strlen(text) + 1)
            rw_buf_printf(out, "  %s\n", text);
        return;
    }
    struct rw_json j = rw_json_begin_object(out, 0);
    rw_json_bool(&j, "ready", x->n == 0);
    rw_json_cstr(&j, "cluster_id", c->cluster_id);
    rw_json_array(&j, "obstacles");
    for (int i = 0; i < x->n; i++, text += strlen(text) + 1)
        rw_json_cstr(&j, NULL, text);
    rw_json_end(&j);
    rw_json_finish(&j);
}

static int check_all(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct check x = {client, arena, .n = 0};
    rw_buf_init(&x.obstacles);
    int rc = check_features(&x);
    rc = rc ? rc : check_health(&x);
    rc = rc ? rc : check_topics(&x);
    for (int i = 0; rc == RW_OK && i < client->cluster->n_nodes; i++) {
        rw_arena_reset(arena);
        rc = check_broker(&x, client->cluster->nodes[i].id);
    }
    if (rc == RW_OK)
        tell_obstacles(&x, cli);
    rw_buf_deinit(&x.obstacles);
    return rc ? rw_cli_client_fail(client, rc) : x.n ? RW_EXIT_UNHEALTHY : RW_EXIT_OK;
}

static int run_adopt(struct rw_cli *cli)
{
    if (!rw_cli_has(cli, "check"))
        return rw_cli_usage(cli, "give --check: the migration itself is done step by step, by "
                                 "starting nodes and draining the old ones");
    return rw_cli_with_client(cli, 120000, check_all);
}

static const struct rw_option options[] = {
    {"check", 0, RW_OPT_FLAG, NULL, "list obstacles to the migration; change nothing", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway -b kafka1:9092 cluster adopt --check", "before the first Rollway node joins"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_adopt = {
    .name = "cluster adopt",
    .summary = "check whether Rollway can take over an Apache Kafka cluster",
    .text = "Checks features, health, tiered topics, plug-ins, and group types that cannot be "
            "migrated. Exit code 0: ready, 8: not ready, with one line per obstacle.\n\n"
            "To migrate, start Rollway brokers in the Kafka cluster. Run `rollway cluster drain` "
            "for the Kafka brokers, stop them, and run `rollway cluster remove`. Then replace the "
            "voters one by one with `rollway cluster quorum add` and `remove`. The same steps "
            "migrate back to Kafka.",
    .options = options,
    .examples = examples,
    .run = run_adopt,
};
