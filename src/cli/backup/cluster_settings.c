/* The settings of a cluster, as records for the metadata log of its backup. */
#include "cli/backup/cluster.h"

#include "broker/config/config.h"
#include "wire/error.h"

enum { TOPIC = 2, BROKER = 4, GROUP = 32 }; /* resources */
/* The sources of a setting. */
enum { OWN_OF_TOPIC = 1, OF_ONE_BROKER, FOR_ALL_BROKERS, FROM_A_FILE, OWN_OF_GROUP = 8 };

typedef struct rw_describe_configs_response_resource settings;
typedef struct rw_describe_configs_response_config setting;

/* Rollway's own keys are told only to who asks for them by name. False: no memory. */
static bool name_all_keys(struct rw_describe_configs_request_resource *asked,
                          struct rw_arena *arena)
{
    const enum rw_config_scope scope = asked->resource_type == TOPIC   ? RW_SCOPE_TOPIC
                                       : asked->resource_type == GROUP ? RW_SCOPE_GROUP
                                                                       : RW_SCOPE_BROKER;
    size_t n;
    const struct rw_config_key *keys = rw_config_table(&n);
    asked->configuration_keys = rw_arena_array(arena, n, sizeof(*asked->configuration_keys));
    for (size_t i = 0; asked->configuration_keys && i < n; i++)
        if (keys[i].scope == scope)
            asked->configuration_keys[asked->n_configuration_keys++] = rw_str(keys[i].name);
    return asked->configuration_keys;
}

int rw_backup_describe_settings(struct rw_cli_client *client, int32_t node,
                                struct rw_meta_resource of, struct rw_arena *arena,
                                const settings **ret_settings)
{
    struct rw_describe_configs_request_resource asked = {.resource_type = of.type,
                                                         .resource_name = of.name};
    const struct rw_describe_configs_request request = {.resources = &asked, .n_resources = 1};
    void *response = NULL;
    if (!name_all_keys(&asked, arena))
        return rw_client_no_memory(&client->err);
    const int rc = rw_cli_client_call(client, node, RW_API_DESCRIBE_CONFIGS, INT16_MAX, &request,
                                      arena, &response);
    const struct rw_describe_configs_response *m = response;
    if (rc)
        return rc;
    if (m->n_results != 1 || m->results->error_code)
        return rw_client_fail(
            &client->err, RW_E_BROKER, "the settings of '%.*s' are not told: %s", of.name.n,
            of.name.p, m->n_results == 1 ? rw_kerr_name(m->results->error_code) : "no answer");
    *ret_settings = m->results;
    return RW_OK;
}

static int add_record(struct rw_cluster_copy *c, struct rw_meta_records *list,
                      const struct rw_meta_resource *of, const setting *k)
{
    if (k->value.n < 0)
        return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "the secret setting %.*s", k->name.n,
                                      k->name.p);
    const struct rw_str name = {rw_arena_cstr(list->arena, k->name), k->name.n};
    const struct rw_str value = {rw_arena_cstr(list->arena, k->value), k->value.n};
    return !name.p || !value.p || rw_meta_add_config(list, of, name, value)
               ? rw_client_no_memory(&c->client->err)
               : RW_OK;
}

/* All topics inherit the same, so each key is noted once. */
static int note_inherited(struct rw_cluster_copy *c, const setting *k)
{
    struct rw_backup *m = &c->now.manifest;
    const enum rw_backup_fact_kind kind =
        k->config_source == FOR_ALL_BROKERS                                    ? RW_FACT_DEFAULT
        : k->config_source == OF_ONE_BROKER || k->config_source == FROM_A_FILE ? RW_FACT_CONFIGURED
                                                                               : RW_FACT_BUILT_IN;
    if (k->value.n < 0 || rw_backup_fact_of(m, kind, k->name))
        return RW_OK;
    const int rc =
        rw_backup_add_fact(m, kind, "%.*s %.*s", k->name.n, k->name.p, k->value.n, k->value.p);
    return rc ? rw_client_fail(&c->client->err, rc, "the default of %.*s cannot be stored: %s",
                               k->name.n, k->name.p, rw_code_text(rc))
              : RW_OK;
}

/* ret_is_compacted: of a topic; else NULL. */
static int add_settings(struct rw_cluster_copy *c, struct rw_meta_records *list,
                        struct rw_meta_resource of, int8_t source, bool *ret_is_compacted)
{
    const settings *all = NULL;
    struct rw_arena answer;
    rw_arena_init(&answer, 0);
    int rc = rw_backup_describe_settings(c->client, RW_ANY_NODE, of, &answer, &all);
    for (int32_t i = 0; !rc && all && i < all->n_configs; i++) {
        const setting *k = &all->configs[i];
        if (k->config_source == source)
            rc = add_record(c, list, &of, k);
        else if (ret_is_compacted)
            rc = note_inherited(c, k);
        if (ret_is_compacted && rw_str_is(k->name, "cleanup.policy") && k->value.n > 0)
            *ret_is_compacted = memmem(k->value.p, (size_t)k->value.n, "compact", 7) != NULL;
    }
    rw_arena_deinit(&answer);
    return rc;
}

int rw_cluster_copy_topic_settings(struct rw_cluster_copy *c, const struct rw_topic *t,
                                   struct rw_meta_records *list, bool *ret_is_compacted)
{
    return add_settings(c, list, (struct rw_meta_resource){TOPIC, rw_str(t->name), t->id},
                        OWN_OF_TOPIC, ret_is_compacted);
}

/* They belong to a machine, and the backup may go to others. */
static int name_settings_of_broker(struct rw_cluster_copy *c, int32_t id, struct rw_arena *arena)
{
    const settings *all = NULL;
    const char *name = rw_arena_printf(arena, "%d", id);
    if (!name)
        return rw_client_no_memory(&c->client->err);
    int rc = rw_backup_describe_settings(
        c->client, id, (struct rw_meta_resource){BROKER, .name = rw_str(name)}, arena, &all);
    /* A broker that has just gone down must not keep the backup from being made. */
    if (rc && rc != RW_E_CANCELED)
        return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "any settings of broker %d alone", id);
    for (int32_t i = 0; !rc && all && i < all->n_configs; i++)
        if (all->configs[i].config_source == OF_ONE_BROKER)
            rc = rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "the setting %.*s of broker %d alone",
                                        all->configs[i].name.n, all->configs[i].name.p, id);
    return rc;
}

int rw_cluster_copy_other_settings(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    int8_t type = GROUP;
    const struct rw_list_config_resources_request request = {.resource_types = &type,
                                                             .n_resource_types = 1};
    void *response = NULL;
    int rc = add_settings(c, list, (struct rw_meta_resource){BROKER, .name = RW_STR_LIT("")},
                          FOR_ALL_BROKERS, NULL);
    if (!rc)
        rc = rw_cli_client_call(c->client, RW_ANY_NODE, RW_API_LIST_CONFIG_RESOURCES, 1, &request,
                                list->arena, &response);
    const struct rw_list_config_resources_response *m = response;
    if (!rc && m->error_code)
        rc =
            rw_client_fail_kafka(&c->client->err, m->error_code, NULL, 0, "the settings of groups");
    for (int32_t i = 0; !rc && i < m->n_config_resources; i++)
        rc = add_settings(
            c, list, (struct rw_meta_resource){GROUP, .name = m->config_resources[i].resource_name},
            OWN_OF_GROUP, NULL);
    for (int i = 0; !rc && i < c->client->cluster->n_nodes; i++)
        rc = name_settings_of_broker(c, c->client->cluster->nodes[i].id, list->arena);
    return rc;
}
