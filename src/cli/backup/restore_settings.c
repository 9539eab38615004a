/* A restored topic must behave as it did, whatever the defaults of its new cluster are. So what it
 * inherited becomes its own setting where this cluster would give it another value. */
#include "cli/backup/cluster_restore.h"

#include "base/text.h"
#include "broker/config/config.h"
#include "cli/admin/describe_configs.h"
#include "cli/backup/cluster.h"
#include "cli/move/settings.h"
#include "meta/schemas.h"
#include "wire/backup.h"
#include "wire/error.h"

#define SOURCE_KEY "rollway.cold.source"

enum { SET = 0, DELETE = 1, ANSWER_MS = 25000, OPENING_TRIES_MAX = 20 };

struct settings {
    struct rw_pair *at;
    size_t n;
};

int rw_cluster_restore_alter(struct rw_cluster_restore *r, struct rw_meta_resource of,
                             const struct rw_pair *settings, size_t n)
{
    struct rw_incremental_alter_configs_request_resource resource = {
        .resource_type = of.type,
        .resource_name = of.name,
        .configs = rw_arena_array(r->arena, n + 1, sizeof(*resource.configs))};
    const struct rw_incremental_alter_configs_request request = {.n_resources = 1,
                                                                 .resources = &resource};
    const char *what =
        rw_arena_printf(r->arena, "the settings of %.*s", of.name.n ? of.name.n : INT16_MAX,
                        of.name.n ? of.name.p : "all brokers");
    void *response = NULL;
    if (!resource.configs || !what)
        return rw_cli_out_of_memory(r->cli);
    for (size_t i = 0; i < n; i++)
        resource.configs[resource.n_configs++] =
            (struct rw_incremental_alter_configs_request_config){
                .name = settings[i].name,
                .config_operation = settings[i].value.p ? SET : DELETE,
                .value = settings[i].value};
    const int rc = rw_cli_controller_call(r->client, RW_API_INCREMENTAL_ALTER_CONFIGS, INT16_MAX,
                                          &request, r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_incremental_alter_configs_response *m = response;
    return m->n_responses == 1 && m->responses->error_code
               ? rw_cli_client_fail_kafka(r->client, m->responses->error_code,
                                          m->responses->error_message, what)
               : RW_EXIT_OK;
}

/* ---- what the topic had ---- */

static struct rw_str own_value(const struct rw_meta_topic *t, const char *key)
{
    for (size_t i = 0; i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, key))
            return t->configs[i].value;
    return RW_STR_NULL;
}

/* NULL: nobody had set it for the brokers. */
static const char *brokers_value(const struct rw_backup *m, const char *key)
{
    const char *value = rw_backup_fact_of(m, RW_FACT_DEFAULT, rw_str(key));
    return value ? value : rw_backup_fact_of(m, RW_FACT_CONFIGURED, rw_str(key));
}

struct rw_str rw_cluster_restore_setting(const struct rw_cluster_restore *r,
                                         const struct rw_wanted_topic *t, const char *key)
{
    const struct rw_backup *m = &r->generation.manifest;
    const struct rw_str own = own_value(t->was, key);
    const char *inherited = brokers_value(m, key);
    return own.p ? own
                 : rw_str(inherited ? inherited
                                    : rw_backup_fact_of(m, RW_FACT_BUILT_IN, rw_str(key)));
}

/* Throttles name brokers of the old cluster, and rollway.cold.* its objects. */
static bool is_carried_over(const struct rw_cluster_restore *r, const char *name)
{
    const struct rw_str key = rw_str(name);
    if (rw_text_begins(key, "remote.") || rw_text_begins(key, "local.retention."))
        return r->has_cold_storage;
    return !rw_str_is(key, RW_SCHEMAS_MARK) && !rw_text_begins(key, "rollway.cold.") &&
           !strstr(name, ".throttled.replicas");
}

/* ---- what it gets ---- */

static int call_create(struct rw_cluster_restore *r, struct rw_create_topics_request_topic *topic,
                       bool is_trial, const struct rw_create_topics_response_topic **ret_row)
{
    const struct rw_create_topics_request request = {
        .n_topics = 1, .topics = topic, .timeout_ms = ANSWER_MS, .validate_only = is_trial};
    void *response = NULL;
    const int rc = rw_cli_controller_call(r->client, RW_API_CREATE_TOPICS, INT16_MAX, &request,
                                          r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_create_topics_response *m = response;
    if (m->n_topics != 1)
        return rw_cli_client_fail_kafka(r->client, RW_KERR_UNKNOWN_SERVER_ERROR, RW_STR_NULL,
                                        topic->name.p);
    *ret_row = m->topics;
    return m->topics->error_code ? rw_cli_client_fail_kafka(r->client, m->topics->error_code,
                                                            m->topics->error_message, topic->name.p)
                                 : RW_EXIT_OK;
}

/* A trial tells what a topic without settings would inherit, but not of Rollway's own keys. */
static int learn_defaults(struct rw_cluster_restore *r)
{
    struct rw_create_topics_request_topic topic = {
        .name = RW_STR_LIT("rollway-restore-trial"), .num_partitions = 1, .replication_factor = 1};
    return r->defaults ? RW_EXIT_OK : call_create(r, &topic, true, &r->defaults);
}

static bool would_inherit(const struct rw_cluster_restore *r, const char *key, struct rw_str value)
{
    for (int32_t i = 0; i < r->defaults->n_configs; i++)
        if (rw_str_is(r->defaults->configs[i].name, key))
            return rw_str_eq(r->defaults->configs[i].value, value);
    return !brokers_value(&r->generation.manifest, key);
}

/* Null: it needs no setting of its own. */
static struct rw_str value_for(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                               const char *key)
{
    const struct rw_str had = rw_cluster_restore_setting(r, t, key);
    const bool is_retention = strcmp(key, "retention.ms") == 0;
    /* An earlier version's backup does not tell what a topic inherited. */
    if ((is_retention && rw_cli_has(r->cli, "keep-expired")) ||
        (!had.p && (is_retention || strcmp(key, "retention.bytes") == 0)))
        return RW_STR_LIT("-1");
    if (!had.p || !is_carried_over(r, key))
        return RW_STR_NULL;
    return own_value(t->was, key).p || !would_inherit(r, key, had) ? had : RW_STR_NULL;
}

/* Its leaders then take up the old topic's objects by themselves. */
static struct rw_str sources_of(struct rw_cluster_restore *r, const struct rw_meta_topic *was)
{
    const struct rw_str earlier = own_value(was, SOURCE_KEY);
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(was->id, id);
    return rw_str(earlier.n > 0 ? rw_arena_printf(r->arena, "%.*s,%s", earlier.n, earlier.p, id)
                                : rw_arena_printf(r->arena, "%s", id));
}

static bool gather_settings(struct rw_cluster_restore *r, struct rw_wanted_topic *t,
                            struct settings *ret)
{
    size_t n_keys = 0;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    ret->at = rw_arena_array(r->arena, n_keys, sizeof(*ret->at));
    for (size_t i = 0; ret->at && i < n_keys; i++) {
        const char *key = keys[i].name;
        struct rw_str value = keys[i].scope == RW_SCOPE_TOPIC ? value_for(r, t, key) : RW_STR_NULL;
        if (value.p && !t->keeps_settings && !rw_str_eq(value, own_value(t->was, key)))
            rw_cli_note(r->cli, "%s gets %s=%.*s as its own setting", t->name, key, value.n,
                        value.p);
        if (keys[i].scope == RW_SCOPE_TOPIC && strcmp(key, RW_CLOSING_KEY) == 0) {
            t->largest_batch = value;
            value = RW_STR_LIT("0");
        }
        if (value.p)
            ret->at[ret->n++] = (struct rw_pair){rw_str(key), value};
    }
    if (!ret->at || t->fate != RW_TOPIC_CREATED || !t->lacks_cold || rw_cli_has(r->cli, "no-cold"))
        return ret->at;
    ret->at[ret->n++] = (struct rw_pair){RW_STR_LIT(SOURCE_KEY), sources_of(r, t->was)};
    return ret->at[ret->n - 1].value.p;
}

static int create_topic(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                        struct settings settings)
{
    const struct rw_create_topics_response_topic *row = NULL;
    struct rw_create_topics_request_topic topic = {
        .name = rw_str(t->name),
        .num_partitions = t->was->n_partitions,
        .replication_factor = (int16_t)t->replicas,
        .configs = rw_arena_array(r->arena, settings.n + 1, sizeof(*topic.configs))};
    if (!topic.configs)
        return rw_cli_out_of_memory(r->cli);
    for (size_t i = 0; i < settings.n; i++)
        topic.configs[topic.n_configs++] =
            (struct rw_create_topics_request_config){settings.at[i].name, settings.at[i].value};
    return call_create(r, &topic, false, &row);
}

static struct rw_meta_resource resource_of(const struct rw_wanted_topic *t)
{
    return (struct rw_meta_resource){RW_RESOURCE_TOPIC, .name = rw_str(t->name)};
}

int rw_cluster_restore_close(struct rw_cluster_restore *r, struct rw_wanted_topic *t)
{
    struct settings settings = {0};
    const int status = learn_defaults(r);
    if (status)
        return status;
    if (!gather_settings(r, t, &settings))
        return rw_cli_out_of_memory(r->cli);
    if (t->fate == RW_TOPIC_CREATED)
        return create_topic(r, t, settings);
    /* A topic that lives on, or that the bucket has given, has settings newer than the backup's. */
    const struct rw_pair closing = {RW_STR_LIT(RW_CLOSING_KEY), RW_STR_LIT("0")};
    return t->keeps_settings ? rw_cluster_restore_alter(r, resource_of(t), &closing, 1)
                             : rw_cluster_restore_alter(r, resource_of(t), settings.at, settings.n);
}

/* Producers do not repeat a write that is refused for its size. A broker that does not answer
 * learns the change before it leads anything. */
static void await_opening(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                          int32_t node)
{
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    for (int attempt = 0; attempt < OPENING_TRIES_MAX; attempt++) {
        const struct rw_describe_configs_response_resource *all = NULL;
        rw_arena_reset(&arena);
        if (rw_backup_describe_settings(r->client, node, resource_of(t), &arena, &all) ||
            rw_settings_number(all, RW_CLOSING_KEY, 1) > 0 ||
            rw_cluster_backoff(r->client->cluster, attempt))
            break;
    }
    rw_arena_deinit(&arena);
}

int rw_cluster_restore_open(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                            bool is_last)
{
    const struct rw_pair opening = {RW_STR_LIT(RW_CLOSING_KEY), t->largest_batch};
    const struct rw_cluster *cluster = r->client->cluster;
    const int status = rw_cluster_restore_alter(r, resource_of(t), &opening, 1);
    /* Brokers learn changes in their order. */
    for (int i = 0; !status && is_last && !rw_str_is(opening.value, "0") && i < cluster->n_nodes;
         i++)
        await_opening(r, t, cluster->nodes[i].id);
    return status;
}
