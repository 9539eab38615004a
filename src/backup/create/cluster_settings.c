/* The settings of a cluster, as records for the metadata log of its backup. */
#include "backup/create/cluster.h"

#include "admin/restoring.h"
#include "backup/ask.h"
#include "backup/kafka.h"
#include "base/out_of_memory.h"

typedef struct rw_describe_configs_response_resource settings;
typedef struct rw_describe_configs_response_config setting;

static void add_record(struct rw_cluster_copy *c, struct rw_meta_records *list,
                       const struct rw_meta_resource *of, const setting *k)
{
    if (k->value.n < 0) {
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "the secret setting %.*s", k->name.n,
                               k->name.p);
        return;
    }
    const struct rw_str name = {rw_arena_cstr(list->arena, k->name), k->name.n};
    const struct rw_str value = {rw_arena_cstr(list->arena, k->value), k->value.n};
    rw_assert_allocated(rw_meta_add_config(list, of, name, value));
}

/* All topics inherit the same, so each key is noted once. */
static int note_inherited(struct rw_cluster_copy *c, const setting *k)
{
    struct rw_backup *m = &c->now.manifest;
    const enum rw_backup_fact_kind kind = k->config_source == RW_SOURCE_DYNAMIC_DEFAULT_BROKER
                                              ? RW_FACT_DEFAULT
                                          : k->config_source == RW_SOURCE_DYNAMIC_BROKER ||
                                                  k->config_source == RW_SOURCE_STATIC_BROKER
                                              ? RW_FACT_CONFIGURED
                                              : RW_FACT_BUILT_IN;
    if (k->value.n < 0 || rw_backup_fact_of(m, kind, k->name))
        return RW_OK;
    const int rc =
        rw_backup_add_fact(m, kind, "%.*s %.*s", k->name.n, k->name.p, k->value.n, k->value.p);
    return rc ? rw_client_fail(c->admin->err, rc, "the default of %.*s cannot be stored: %s",
                               k->name.n, k->name.p, rw_code_text(rc))
              : RW_OK;
}

static enum rw_kafka_setting_fate fate_of(const struct rw_cluster_copy *c, int8_t type,
                                          const setting *k)
{
    return c->is_kafka ? rw_kafka_setting_fate(rw_backup_scope_of(type), k)
                       : RW_KAFKA_SETTING_TAKEN;
}

/* topic: NULL for other resources. */
static int add_described(struct rw_cluster_copy *c, struct rw_meta_records *list,
                         struct rw_meta_resource of, const settings *all, int8_t source,
                         struct rw_taken_settings *topic)
{
    int rc = RW_OK;
    for (int32_t i = 0; !rc && all && i < all->n_configs; i++) {
        const setting *k = &all->configs[i];
        const enum rw_kafka_setting_fate fate = fate_of(c, of.type, k);
        if (fate == RW_KAFKA_SETTING_TAKEN && k->config_source == source)
            add_record(c, list, &of, k);
        else if (fate == RW_KAFKA_SETTING_TAKEN && topic)
            rc = note_inherited(c, k);
        else if (fate == RW_KAFKA_SETTING_REFUSED && k->config_source == source)
            rw_cluster_copy_remark(
                c, RW_FACT_LEFT_OUT, "the setting %.*s of %s%.*s, which Rollway would reject",
                k->name.n, k->name.p, of.name.n > 0 ? "" : "all brokers", of.name.n, of.name.p);
    }
    if (!rc && topic) {
        topic->is_compacted = rw_settings_are_compacting(all);
        const bool is_mirrored = rw_settings_are_mirroring(all); /* that may last for months */
        topic->is_closed = !is_mirrored && rw_str_is(rw_settings_value(all, RW_CLOSING_KEY), "0");
        topic->is_restoring = !is_mirrored && rw_settings_are_restoring(all);
    }
    return rc;
}

static int add_settings(struct rw_cluster_copy *c, struct rw_meta_records *list,
                        const settings *all, int8_t source)
{
    const struct rw_meta_resource of = {all->resource_type, .name = all->resource_name};
    const int rc = rw_source_check_settings(c->admin, all);
    return rc ? rc : add_described(c, list, of, all, source, NULL);
}

static int add_topic(struct rw_cluster_copy *c, const settings *all, struct rw_taken_settings *s)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(s->topic->name), s->topic->id};
    *s = (struct rw_taken_settings){s->topic, all->error_code, .own.arena = c->arena};
    return s->error ? RW_OK : add_described(c, &s->own, of, all, RW_SOURCE_TOPIC, s);
}

/* Kafka is asked again for all its keys, so that those which only it has can be named. */
int rw_cluster_copy_topic_settings(struct rw_cluster_copy *c,
                                   struct rw_taken_settings *const *topics, int32_t n)
{
    struct rw_arena arena = {0};
    const settings *all = NULL;
    struct rw_resource *of = rw_admin_rows(&arena, n, sizeof(*of));
    struct rw_settings_batch batch = {RW_ANY_NODE, of, .n = n};
    for (int32_t i = 0; i < n; i++)
        of[i] = RW_OF_TOPIC(topics[i]->topic->name);
    int rc = rw_source_describe_settings(c->admin, batch, &arena, &all);
    for (int32_t i = 0; !rc && i < n; i++)
        batch.is_kafka |= !all[i].error_code && rw_settings_are_kafkas(&all[i]);
    c->is_kafka |= batch.is_kafka;
    if (!rc && batch.is_kafka)
        rc = rw_source_describe_settings(c->admin, batch, &arena, &all);
    for (int32_t i = 0; !rc && i < n; i++)
        rc = add_topic(c, &all[i], topics[i]);
    rw_arena_deinit(&arena);
    return rc;
}

/* They belong to a machine, and the backup may go to others. */
static int name_settings_of_broker(struct rw_cluster_copy *c, int32_t id, struct rw_arena *arena)
{
    const settings *all = NULL;
    const char *name = rw_arena_printf(arena, "%d", id);
    int rc = rw_backup_describe_settings(
        c->admin, id, (struct rw_resource){RW_RESOURCE_BROKER, .name = rw_str(name)}, arena, &all);
    /* A broker that has just gone down must not keep the backup from being made. */
    if (rc && rc != RW_E_CANCELED) {
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "any settings of broker %d alone", id);
        return RW_OK;
    }
    c->is_kafka |= !rc && rw_settings_are_kafkas(all);
    for (int32_t i = 0; !rc && all && i < all->n_configs; i++)
        if (all->configs[i].config_source == RW_SOURCE_DYNAMIC_BROKER)
            rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "the setting %.*s of broker %d alone",
                                   all->configs[i].name.n, all->configs[i].name.p, id);
    return rc;
}

static int add_settings_of_groups(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    struct rw_source s = {.arena = list->arena, .copied = RW_STATE(GROUP_SETTINGS)};
    int rc = rw_cluster_copy_describe(c, &s);
    for (int32_t i = 0; !rc && i < s.n_group_settings; i++)
        rc = add_settings(c, list, &s.group_settings[i], RW_SOURCE_GROUP);
    return rc;
}

int rw_cluster_copy_other_settings(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    const settings *all = NULL;
    int rc = RW_OK;
    for (int i = 0; !rc && i < c->admin->cluster->n_nodes; i++)
        rc = name_settings_of_broker(c, c->admin->cluster->nodes[i].id, list->arena);
    const struct rw_settings_batch all_brokers = {RW_ANY_NODE, &RW_OF_ALL_BROKERS, 1, c->is_kafka};
    rc = rc ? rc : rw_source_describe_settings(c->admin, all_brokers, list->arena, &all);
    rc = rc ? rc : add_settings(c, list, all, RW_SOURCE_DYNAMIC_DEFAULT_BROKER);
    if (!rc && c->is_kafka && rw_cluster_topic(c->admin->cluster, "__share_group_state"))
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_QUEUES);
    return rc ? rc : add_settings_of_groups(c, list);
}
