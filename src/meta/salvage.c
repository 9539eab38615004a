/* See salvage.h. */
#include "meta/salvage.h"

#include "base/order.h"
#include "batch/batch.h"
#include "meta/decide.h"
#include "meta/image_private.h"
#include "meta/alerts.h"
#include "meta/replay.h"
#include "meta/trash.h"

/* Partitions that were never written to have no directory. Coordinators find their keys by the
 * number of partitions, so an internal topic gets at least the usual number. */
enum { INTERNAL_PARTITIONS = 50, PARTITIONS_MAX = 1000000 };

/* ---- the records ---- */

/* A topic is made only when its name is free, so the deletion of a namesake is among the lost. */
static int remove_namesake(struct rw_meta *meta, struct rw_slice value, struct rw_arena *arena)
{
    struct rw_meta_record record;
    if (meta->in_transaction || rw_meta_record_decode(value, arena, &record) ||
        record.type != RW_TOPIC_RECORD)
        return RW_OK;
    const struct rw_topic_record *made = record.m;
    const struct rw_meta_topic *old = rw_meta_topic(meta, made->name);
    if (!old || rw_uuid_eq(old->id, made->topic_id))
        return RW_OK;
    return rw_meta_apply(meta, RW_REMOVE_TOPIC_RECORD,
                         &(struct rw_remove_topic_record){.topic_id = old->id}, NULL);
}

static int replay_batch(struct rw_meta *meta, struct rw_slice batch, struct rw_arena *scratch)
{
    struct rw_records records = {0};
    struct rw_record record;
    int more = 0;
    int rc = rw_records_open(&records, batch.p, batch.n);
    while (rc == RW_OK && (more = rw_records_next(&records, &record)) == 1) {
        meta->replayed = record.offset;
        rc = remove_namesake(meta, record.value, scratch);
        if (rc == RW_OK)
            rc = rw_meta_replay(meta, record.value, scratch, NULL);
        rw_arena_reset(scratch);
    }
    rw_records_deinit(&records);
    return rc ? rc : more;
}

int rw_salvage_replay(struct rw_meta *meta, struct rw_slice batches)
{
    struct rw_arena scratch;
    struct rw_batch b;
    int rc = RW_OK;
    rw_arena_init(&scratch, 0);
    while (rc == RW_OK && batches.n > 0 &&
           (rc = rw_batch_decode(batches.p, batches.n, &b)) == RW_OK) {
        const struct rw_slice batch = rw_slice(batches.p, rw_batch_size(&b));
        if (!rw_batch_is_control(&b))
            rc = replay_batch(meta, batch, &scratch);
        batches = rw_slice(batches.p + batch.n, batches.n - batch.n);
    }
    rw_arena_deinit(&scratch);
    return rc;
}

/* ---- the directories ---- */

bool rw_salvage_lacks(const struct rw_meta *meta, const struct rw_found_log *log)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, log->topic_id);
    if (log->partition >= PARTITIONS_MAX || t != rw_meta_topic(meta, log->topic))
        return false;
    return t ? log->partition >= t->n_partitions
             : !rw_meta_was_removed(meta, log->topic_id) && !rw_meta_trashed(meta, log->topic_id);
}

static int set(struct rw_meta *meta, struct rw_str topic, const char *key, const char *value)
{
    const struct rw_config_record r = {.resource_type = RW_RESOURCE_TOPIC,
                                       .resource_name = topic,
                                       .name = rw_str(key),
                                       .value = rw_str(value)};
    return rw_meta_apply(meta, RW_CONFIG_RECORD, &r, NULL);
}

static int add_topic(struct rw_meta *meta, const struct rw_found_log *log)
{
    const struct rw_topic_record r = {.name = log->topic, .topic_id = log->topic_id};
    const bool compacts =
        rw_topic_is_internal(log->topic) && !rw_str_is(log->topic, "__share_group_state");
    if (rw_meta_apply(meta, RW_TOPIC_RECORD, &r, NULL) ||
        set(meta, log->topic, "retention.ms", "-1") ||
        set(meta, log->topic, "retention.bytes", "-1"))
        return RW_E_NOMEM;
    return set(meta, log->topic, "cleanup.policy", compacts ? "compact" : "delete");
}

int rw_salvage_adopt(struct rw_meta *meta, const struct rw_found_log *log)
{
    const bool is_new = !rw_meta_topic_by_id(meta, log->topic_id);
    const int64_t least =
        is_new && rw_topic_is_internal(log->topic) && !rw_str_is(log->topic, RW_ALERTS_TOPIC)
            ? INTERNAL_PARTITIONS
            : 0;
    int32_t only = log->node_id;
    struct rw_partition_record r;
    if (is_new && add_topic(meta, log))
        return RW_E_NOMEM;
    rw_partition_record_init(&r);
    r.topic_id = log->topic_id;
    r.replicas = r.isr = &only;
    r.n_replicas = r.n_isr = 1;
    r.leader = only;
    r.leader_epoch = (int32_t)rw_max(log->latest_epoch, 0);
    r.partition_epoch = r.leader_epoch;
    for (r.partition_id = rw_meta_topic_by_id(meta, log->topic_id)->n_partitions;
         r.partition_id <= log->partition || r.partition_id < least; r.partition_id++)
        if (rw_meta_apply(meta, RW_PARTITION_RECORD, &r, NULL))
            return RW_E_NOMEM;
    return RW_OK;
}
