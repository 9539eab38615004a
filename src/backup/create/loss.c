/*
 * Tells a cluster that has deleted topics from one that has lost everything. Nodes that come up
 * empty may have the old cluster id, and clients create topics with the old names at once. But
 * topic ids are random, so one that is still there proves that the metadata has survived. (Kafka
 * without topic ids gets a new cluster id when it loses its metadata.)
 *
 * A cluster without such a proof must have each topic and its records, as after a restore. Each
 * partition is judged by the last committed record that the generation before has of it:
 *
 *   the partition in the cluster            the backup
 *   has that record                         goes on
 *   ends earlier, or has another there      is refused, or with --accept-loss marks the loss
 *   has none there, as after retention      goes on, and marks a loss
 */
#include "backup/create/cluster.h"

#include "backup/create/likeness.h"
#include "backup/kafka.h"
#include "backup/origin.h"
#include "backup/plan/plan.h"
#include "backup/schemas/merge.h"
#include "backup/schemas/stored.h"
#include "base/text.h"
#include "client/consumer.h"

struct rw_uuid rw_cluster_copy_id_of(const struct rw_cluster_copy *c, const struct rw_topic *t)
{
    return rw_source_topic_id(c->admin->cluster->cluster_id, t->name, t->id);
}

/* The topic that now has the name of that log's. NULL: none. */
static struct rw_topic *namesake_of(const struct rw_cluster_copy *c,
                                    const struct rw_backup_log *log, int32_t *ret_partition)
{
    char name[sizeof(log->name)];
    return rw_name_partition(log->name, name, ret_partition)
               ? rw_cluster_topic(c->admin->cluster, name)
               : NULL;
}

static bool has_survived(const struct rw_cluster_copy *c, const struct rw_backup_log *log)
{
    struct rw_path dir;
    int32_t partition = 0;
    const struct rw_topic *t = namesake_of(c, log, &partition);
    return t && !rw_generation_dir_of(&c->before, log, &dir) &&
           rw_uuid_eq(rw_cluster_copy_id_of(c, t), rw_backup_topic_id(c->files, dir.s, log));
}

static bool is_same_life(const struct rw_cluster_copy *c)
{
    const struct rw_backup *before = &c->before.manifest;
    const struct rw_cluster *cluster = c->admin->cluster;
    for (int i = 0; i < cluster->n_topics; i++) {
        const char *was =
            rw_backup_fact_of(before, RW_FACT_TOPIC, rw_str(cluster->topics[i]->name));
        char id[RW_UUID_TEXT_SIZE];
        rw_uuid_format(rw_cluster_copy_id_of(c, cluster->topics[i]), id);
        if (was && rw_text_begins(rw_str(was), id))
            return true;
    }
    for (size_t i = 0; !before->is_generation && i < before->n; i++)
        if (has_survived(c, &before->logs[i]))
            return true;
    return false;
}

/* A restore makes the coordinators' logs anew. */
static bool has_records_of_clients(const struct rw_backup_log *log)
{
    const int rank = rw_backup_rank(log->name);
    return log->end > log->start && (rank == 1 || rank == RW_BACKUP_RANK_OF_SCHEMAS);
}

static int compare_with(struct rw_cluster_copy *c, const struct rw_backup_log *log,
                        struct rw_topic *t, int32_t partition, enum rw_likeness *ret)
{
    struct rw_record_sample saved;
    int64_t end = 0;
    int rc = t && partition < t->n_partitions
                 ? rw_list_offsets(c->admin->cluster, t, &partition, 1, RW_OFFSET_LATEST, false,
                                   &end, c->admin->err)
                 : RW_OK;
    if (rc && rc != RW_E_NOT_FOUND) /* one that is deleted meanwhile lacks its records */
        return rc;
    end = rc ? 0 : end;
    *ret = end < log->end ? RW_RECORD_DIFFERS : RW_RECORD_IS_UNKNOWN;
    if (end < log->end)
        return RW_OK;
    rc = rw_record_sample_take(&c->before, log, log->end, &saved);
    if (rc == RW_E_CORRUPT || rc == RW_E_NOT_FOUND) /* damage must not prevent a new backup */
        return RW_OK;
    if (rc)
        return rw_cluster_copy_file_failed(c, log->name, rc);
    if (saved.offset < 0)
        *ret = RW_RECORD_IS_SAME;
    else
        rc = rw_record_sample_compare(saved, c->admin, t, partition, ret);
    return rc && rc != RW_E_NOT_FOUND ? rc : RW_OK;
}

/* An audit topic is restored beside the new cluster's own. */
static int compare_namesake(struct rw_cluster_copy *c, const struct rw_backup_log *log,
                            enum rw_likeness *ret)
{
    char name[sizeof(log->name) + sizeof(RW_RESTORED_AUDIT_SUFFIX)];
    int32_t partition = 0;
    struct rw_topic *t = namesake_of(c, log, &partition);
    int rc = compare_with(c, log, t, partition, ret);
    while (!rc && t && *ret == RW_RECORD_DIFFERS) {
        (void)snprintf(name, sizeof(name), "%s" RW_RESTORED_AUDIT_SUFFIX, t->name);
        t = rw_cluster_topic(c->admin->cluster, name);
        rc = compare_with(c, log, t, partition, ret);
    }
    return rc;
}

/* A restore gives the schemas other offsets, so it is their ids that count. */
static bool has_saved_schemas(struct rw_cluster_copy *c)
{
    struct rw_schema_set saved = {0}, now = {0};
    struct rw_subjects there = {0};
    bool has = !rw_backup_read_schemas(&c->before, &saved) && !rw_schemas_export(c->admin, &now) &&
               !rw_schema_set_put(&now, &there);
    for (size_t i = 0; has && i < saved.n_versions; i++) {
        const struct rw_schema_set_version *v = &saved.versions[i];
        const struct rw_schema_id *id = rw_subjects_id(&there, (struct rw_schema_key){.id = v->id});
        has = id && rw_str_eq(id->schema->source.text, v->schema->source.text);
    }
    rw_subjects_deinit(&there);
    rw_schema_set_deinit(&saved);
    rw_schema_set_deinit(&now);
    return has;
}

/* One without records has settings, and its cluster may have had users and ACLs. */
static bool find_missing_topic(const struct rw_cluster_copy *c, char ret_name[RW_FACT_BYTES])
{
    const char *text;
    for (size_t at = 0; (text = rw_backup_next_fact(&c->before.manifest, RW_FACT_TOPIC, &at));) {
        (void)snprintf(ret_name, RW_FACT_BYTES, "%.*s", (int)strcspn(text, " "), text);
        if (rw_backup_rank(ret_name) == 1 && !rw_cluster_topic(c->admin->cluster, ret_name))
            return true;
    }
    return false;
}

static int check_new_life(struct rw_cluster_copy *c)
{
    const struct rw_backup *before = &c->before.manifest;
    char topic[RW_FACT_BYTES];
    const char *first = NULL, *unproven = NULL;
    int rc = RW_OK;
    for (size_t i = 0; !first && i < before->n; i++) {
        const struct rw_backup_log *log = &before->logs[i];
        enum rw_likeness likeness = RW_RECORD_IS_SAME;
        rc = has_records_of_clients(log) ? compare_namesake(c, log, &likeness) : 0;
        if (rc)
            return rc;
        if (likeness != RW_RECORD_IS_SAME && strcmp(log->name, RW_BACKUP_SCHEMAS_LOG) == 0 &&
            has_saved_schemas(c))
            continue;
        first = likeness == RW_RECORD_DIFFERS ? log->name : NULL;
        unproven = likeness == RW_RECORD_IS_UNKNOWN ? log->name : unproven;
    }
    if (!first && find_missing_topic(c, topic))
        first = topic;
    c->reports_loss = first && !c->accepts_loss;
    if (c->reports_loss)
        return rw_admin_refuse(c->admin, RW_E_INVAL,
                               "restore it with rollway cluster restore; if the records are to be "
                               "gone, back up once with --accept-loss",
                               "no backup was made: the cluster has begun anew, and lacks what "
                               "generation %s has, such as %s",
                               c->before.name.id, first);
    if (first || unproven)
        rc = rw_cluster_copy_remark(c, RW_FACT_LOST,
                                    "what the cluster lacked when it began anew, such as %s",
                                    first ? first : unproven);
    return rc;
}

int rw_cluster_copy_check_life(struct rw_cluster_copy *c)
{
    return is_same_life(c) ? RW_OK : check_new_life(c);
}

void rw_cluster_copy_tell_missing(const struct rw_cluster_copy *c)
{
    const struct rw_backup *before = &c->before.manifest;
    if (!is_same_life(c))
        return;
    for (const struct rw_backup_log *log = before->logs; log < before->logs + before->n; log++) {
        char topic[sizeof(log->name)];
        int32_t partition;
        if (!has_records_of_clients(log) || has_survived(c, log))
            continue;
        const struct rw_backup_log *kept = rw_backup_find(&c->now.manifest, log->name);
        if (kept && rw_uuid_eq(kept->topic_id, log->topic_id))
            continue;
        const bool may_be_hidden = rw_name_partition(log->name, topic, &partition) &&
                                   rw_generation_may_miss(&c->now.manifest, rw_str(topic));
        rw_admin_tell(c->admin, "%s %s; generation %s is the last that has it", log->name,
                      may_be_hidden ? "is hidden from this user, or gone" : "was deleted",
                      c->before.name.id);
    }
}
