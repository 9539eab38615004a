/* The image as the records that rebuild it, in an order that Apache Kafka reads too. */
#include <inttypes.h>
#include "meta/deleted.h"
#include "meta/image_private.h"
#include "meta/levels.h"
#include "meta/records.h"
#include "meta/replication.h"
#include "meta/security.h"
#include "meta/tiering.h"
#include "meta/trash.h"

static bool knows_directories(const struct rw_meta_partition *p)
{
    for (int32_t i = 0; i < p->n_replicas; i++)
        if (!rw_uuid_is_zero(p->directories[i]))
            return true;
    return false;
}

int rw_meta_snapshot_partition(const struct rw_meta_topic *t, int32_t i,
                               struct rw_meta_records *list)
{
    const struct rw_meta_partition *p = &t->partitions[i];
    struct rw_partition_record *r = rw_meta_add(list, RW_PARTITION_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->partition_id = i;
    r->topic_id = t->id;
    r->n_replicas = p->n_replicas;
    r->replicas = p->replicas;
    r->n_isr = p->n_isr;
    r->isr = p->isr;
    r->n_adding_replicas = p->n_adding;
    r->adding_replicas = p->adding;
    r->n_removing_replicas = p->n_removing;
    r->removing_replicas = p->removing;
    r->n_eligible_leader_replicas = p->n_eligible ? p->n_eligible : -1;
    r->eligible_leader_replicas = p->eligible;
    r->n_last_known_elr = p->n_last_known ? p->n_last_known : -1;
    r->last_known_elr = p->last_known;
    r->n_directories = knows_directories(p) ? p->n_replicas : 0;
    r->directories = p->directories;
    r->leader_recovery_state = p->recovery_state;
    r->leader = p->leader;
    r->leader_epoch = p->leader_epoch;
    r->partition_epoch = p->partition_epoch;
    r->unclean_epoch = p->unclean_epoch < p->leader_epoch ? p->unclean_epoch : -1;
    r->unheard_epoch = p->unheard_epoch;
    return RW_OK;
}

static int snapshot_configs(struct rw_meta_resource of, const struct rw_pair *configs, size_t n,
                            struct rw_meta_records *list)
{
    for (size_t i = 0; i < n; i++)
        if (rw_meta_add_config(list, &of, configs[i].name, configs[i].value))
            return RW_E_NOMEM;
    return RW_OK;
}

/* A broker that was away while tiering was switched off and on must learn that its rows are void.
 */
static int snapshot_untiering(const struct rw_meta_resource *of, int64_t at,
                              struct rw_meta_records *list)
{
    const char *value = rw_arena_printf(list->arena, "%" PRId64, at);
    return value ? rw_meta_add_config(list, of, RW_STR_LIT(RW_UNTIERED_AT_KEY), rw_str(value))
                 : RW_E_NOMEM;
}

int rw_meta_snapshot_topic(const struct rw_meta *meta, const struct rw_meta_topic *t,
                           struct rw_meta_records *list)
{
    struct rw_topic_record *r = rw_meta_add(list, RW_TOPIC_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->name = rw_str(t->name);
    r->topic_id = t->id;
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (rw_meta_snapshot_partition(t, i, list))
            return RW_E_NOMEM;
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(t->name), t->id};
    /* A single node can have tiered topics at any level. */
    const bool knows_tiering =
        rw_meta_level(meta) >= RW_LEVEL_COLD || rw_settings_are_tiered(t->configs, t->n_configs);
    if (t->untiered_at && knows_tiering && snapshot_untiering(&of, t->untiered_at, list))
        return RW_E_NOMEM;
    if (t->has_default_isr_of_2 && rw_meta_add_default_min_isr(t, true, list))
        return RW_E_NOMEM;
    if (t->undeleted.epoch > 0 &&
        rw_trash_add_key(t, RW_UNDELETED_KEY, t->undeleted.epoch, t->undeleted.ms, list))
        return RW_E_NOMEM;
    return snapshot_configs(of, t->configs, t->n_configs, list);
}

/* Before the other topics, which may have the same names. */
static int snapshot_trash(const struct rw_meta *meta, struct rw_meta_records *list)
{
    struct rw_meta_topic **all = rw_meta_trash(meta, list->arena);
    for (size_t i = 0; all && i < meta->trash.n; i++) {
        const struct rw_meta_topic *t = all[i];
        if (rw_meta_snapshot_topic(meta, t, list) ||
            rw_trash_add_key(t, RW_TRASH_KEY, t->trash.deleted_ms, t->trash.erase_ms, list))
            return RW_E_NOMEM;
        struct rw_remove_topic_record *r = rw_meta_add(list, RW_REMOVE_TOPIC_RECORD);
        if (!r)
            return RW_E_NOMEM;
        r->topic_id = t->id;
    }
    return all ? RW_OK : RW_E_NOMEM;
}

static int snapshot_broker_configs(const struct rw_meta_broker_configs *b,
                                   struct rw_meta_records *list)
{
    struct rw_str name = RW_STR_LIT("");
    if (b->id != RW_META_ALL_BROKERS)
        name = rw_str(rw_arena_printf(list->arena, "%d", b->id));
    if (name.n < 0)
        return RW_E_NOMEM;
    return snapshot_configs((struct rw_meta_resource){.type = RW_RESOURCE_BROKER, .name = name},
                            b->configs, b->n_configs, list);
}

static int snapshot_broker(const struct rw_meta_broker *b, struct rw_meta_records *list)
{
    struct rw_register_broker_record *r = rw_meta_add(list, RW_REGISTER_BROKER_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->end_points = rw_arena_array(list->arena, (size_t)b->n_endpoints + 1, sizeof(*r->end_points));
    r->features = rw_arena_array(list->arena, (size_t)b->n_ranges + 1, sizeof(*r->features));
    if (!r->end_points || !r->features)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < b->n_endpoints; i++) {
        const struct rw_meta_endpoint *e = &b->endpoints[i];
        r->end_points[r->n_end_points++] =
            (struct rw_register_broker_record_end_point){.name = rw_str(e->name),
                                                         .host = rw_str(e->host),
                                                         .port = e->port,
                                                         .security_protocol = e->security_protocol};
    }
    for (int32_t i = 0; i < b->n_ranges; i++)
        r->features[r->n_features++] =
            (struct rw_register_broker_record_feature){.name = rw_str(b->ranges[i].name),
                                                       .min_supported_version = b->ranges[i].min,
                                                       .max_supported_version = b->ranges[i].max};
    r->broker_id = b->id;
    r->broker_epoch = b->epoch;
    r->incarnation_id = b->incarnation;
    r->rack = rw_str(b->rack);
    r->fenced = b->fenced;
    r->in_controlled_shutdown = b->in_controlled_shutdown;
    r->n_log_dirs = b->n_directories;
    r->log_dirs = b->directories;
    return RW_OK;
}

/* First, since Kafka reads the others by their levels. */
static int snapshot_features(const struct rw_meta *meta, struct rw_meta_records *list)
{
    for (size_t i = 0; i < meta->n_features; i++) {
        struct rw_feature_level_record *r = rw_meta_add(list, RW_FEATURE_LEVEL_RECORD);
        if (!r)
            return RW_E_NOMEM;
        r->name = rw_str(meta->features[i].name);
        r->feature_level = meta->features[i].level;
    }
    return meta->level > 0 ? rw_meta_add_level(list, meta->level) : RW_OK;
}

static int snapshot_kept(const struct rw_meta *meta, struct rw_meta_records *list)
{
    for (size_t i = 0; i < meta->n_kept; i++)
        if (rw_meta_add_stored(list, meta->kept[i].type, meta->kept[i].value))
            return RW_E_NOMEM;
    return RW_OK;
}

/* Kafka can not read of a deletion without the topic: it gets one, named by its id. */
static int snapshot_removed(struct rw_uuid id, struct rw_meta_records *list)
{
    char name[RW_UUID_TEXT_SIZE];
    struct rw_topic_record *t = rw_meta_add(list, RW_TOPIC_RECORD);
    struct rw_remove_topic_record *r = rw_meta_add(list, RW_REMOVE_TOPIC_RECORD);
    if (!t || !r)
        return RW_E_NOMEM;
    rw_uuid_format(id, name);
    t->topic_id = r->topic_id = id;
    t->name = rw_arena_str(list->arena, name);
    return t->name.n < 0 ? RW_E_NOMEM : RW_OK;
}

int rw_meta_snapshot(const struct rw_meta *meta, struct rw_meta_records *list)
{
    size_t n;
    struct rw_meta_topic **topics = rw_meta_topics(meta, list->arena, &n);
    if (n && !topics)
        return RW_E_NOMEM;
    if (snapshot_features(meta, list) || snapshot_kept(meta, list) ||
        rw_meta_snapshot_security(meta, list))
        return RW_E_NOMEM;
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (snapshot_broker(&meta->brokers[i], list))
            return RW_E_NOMEM;
    for (size_t i = 0; i < meta->n_broker_configs; i++)
        if (snapshot_broker_configs(&meta->broker_configs[i], list))
            return RW_E_NOMEM;
    const struct rw_meta_group_configs *g;
    for (size_t at = 0; (g = rw_map_next(&meta->group_configs, &at));)
        if (snapshot_configs((struct rw_meta_resource){.type = RW_RESOURCE_GROUP, .name = g->group},
                             g->configs, g->n_configs, list))
            return RW_E_NOMEM;
    if (snapshot_trash(meta, list))
        return RW_E_NOMEM;
    for (size_t i = 0; i < n; i++)
        if (rw_meta_snapshot_topic(meta, topics[i], list))
            return RW_E_NOMEM;
    for (size_t i = 0; i < meta->n_removed; i++)
        if (snapshot_removed(meta->removed[i], list))
            return RW_E_NOMEM;
    if (rw_deleted_snapshot(meta, list))
        return RW_E_NOMEM;
    struct rw_producer_ids_record *ids =
        meta->next_producer_id ? rw_meta_add(list, RW_PRODUCER_IDS_RECORD) : NULL;
    if (meta->next_producer_id && !ids)
        return RW_E_NOMEM;
    if (ids)
        ids->next_producer_id = meta->next_producer_id;
    return RW_OK;
}
