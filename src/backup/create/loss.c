/*
 * Tells a cluster that has deleted topics from one that has lost everything. Nodes that come up
 * empty may have the old cluster id, and clients create topics with the old names at once. But
 * topic ids are random, so one that is still there proves that the metadata has survived. (Kafka
 * without topic ids gets a new cluster id when it loses its metadata.)
 *
 * A cluster without such a proof must have each topic and its records, as after a restore. Each
 * partition is judged by the last committed record that the generation before has of it (decide.h).
 */
#include "backup/create/cluster.h"

#include "admin/restoring.h"
#include "backup/ask.h"
#include "backup/create/decide.h"
#include "backup/kafka.h"
#include "backup/origin.h"
#include "backup/plan/plan.h"
#include "backup/schemas/merge.h"
#include "backup/schemas/stored.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/text.h"
#include "meta/masking.h"

enum { TAIL_OFFSETS = 4 }; /* markers may follow the last committed record */

/* The worst result so far, and the partition or topic that had it. */
struct finding {
    enum rw_likeness likeness;
    const char *name;
};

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

static struct rw_partition_reader reader_of(const struct rw_cluster_copy *c,
                                            const struct rw_topic *t, int32_t partition)
{
    if (!t || partition >= t->n_partitions)
        return (struct rw_partition_reader){0};
    return (struct rw_partition_reader){c->admin, t->name, t->id, .partition = partition};
}

/* A record that is deleted or corrupt is not found. */
static int find_sample(struct rw_partition_reader *r, struct rw_sample_facts *s)
{
    struct rw_records records = {0};
    struct rw_record record;
    r->at = s->saved.offset;
    const int rc = r->at < r->start ? 0 : rw_partition_reader_next(r);
    if (rc == 1 && !rw_records_open(&records, r->batch.bytes.p, r->batch.bytes.n))
        while (rw_records_next(&records, &record) == 1)
            if (record.offset == s->saved.offset)
                s->found = (struct rw_record_sample){record.offset, rw_backup_record_crc(&record)};
    rw_records_deinit(&records);
    return rc >= 0 || rc == RW_E_RANGE || rc == RW_E_CORRUPT || rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* A restore applies the topic's masks, which may be newer than the saved records. */
static bool was_restored_with_masks(struct rw_cluster_copy *c, const char *topic,
                                    const struct rw_backup_log *log)
{
    const struct rw_describe_configs_response_resource *all = NULL;
    struct rw_arena arena = {0};
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(log->topic_id, id);
    const bool result =
        !rw_backup_describe_settings(c->admin, RW_ANY_NODE, RW_OF_TOPIC(topic), &arena, &all) &&
        rw_text_begins(rw_settings_value(all, RW_RESTORE_ORIGIN_KEY), id) &&
        (rw_settings_value(all, RW_MASK_FIELDS_KEY).n > 0 ||
         rw_settings_value(all, RW_MASK_PATTERNS_KEY).n > 0);
    rw_arena_deinit(&arena);
    return result;
}

static int compare_with(struct rw_cluster_copy *c, const struct rw_backup_log *log,
                        struct rw_partition_reader *r, enum rw_likeness *ret)
{
    int rc = r->topic ? rw_partition_reader_open(r, RW_READER_START) : RW_E_NOT_FOUND;
    if (rc && rc != RW_E_NOT_FOUND) /* one that is deleted meanwhile lacks its records */
        return rc;
    struct rw_sample_facts s = {log->end, rc ? 0 : r->end, .found.offset = -1};
    if (s.end >= s.saved_end) {
        rc = rw_record_sample_take(&c->before, log, log->end, &s.saved);
        s.is_unreadable = rc == RW_E_CORRUPT || rc == RW_E_NOT_FOUND;
        if (rc && !s.is_unreadable)
            return rw_cluster_copy_file_failed(c, log->name, rc);
        if (!rc && (rc = find_sample(r, &s)) != RW_OK)
            return rc;
    }
    *ret = rw_decide_likeness(&s);
    if (*ret == RW_RECORD_DIFFERS && s.found.offset >= 0 &&
        was_restored_with_masks(c, r->topic, log))
        *ret = RW_RECORD_IS_UNKNOWN;
    return RW_OK;
}

/* An audit topic is restored beside the new cluster's own. */
static int compare_namesake(struct rw_cluster_copy *c, const struct rw_backup_log *log,
                            struct rw_partition_reader *r, enum rw_likeness *ret)
{
    char name[sizeof(log->name) + sizeof(RW_RESTORED_AUDIT_SUFFIX)];
    int32_t partition = 0;
    const struct rw_topic *t = namesake_of(c, log, &partition);
    int rc = compare_with(c, log, r, ret);
    while (!rc && t && *ret == RW_RECORD_DIFFERS) {
        (void)snprintf(name, sizeof(name), "%s" RW_RESTORED_AUDIT_SUFFIX, t->name);
        t = rw_cluster_topic(c->admin->cluster, name);
        rw_partition_reader_close(r);
        *r = reader_of(c, t, partition);
        rc = compare_with(c, log, r, ret);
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

static int compare_logs(struct rw_cluster_copy *c, const struct rw_backup_log *logs, int n,
                        struct finding *worst)
{
    struct rw_partition_reader *readers = rw_alloc_array((size_t)n, sizeof(*readers));
    for (int i = 0; i < n; i++) {
        int32_t partition = 0;
        const struct rw_topic *t = namesake_of(c, &logs[i], &partition);
        readers[i] = reader_of(c, has_records_of_clients(&logs[i]) ? t : NULL, partition);
    }
    int rc = rw_readers_open(readers, n, RW_READER_START);
    for (int i = 0; i < n; i++) {
        readers[i].at = rw_max(readers[i].start, logs[i].end - TAIL_OFFSETS);
        readers[i].end = rw_min(readers[i].end, logs[i].end);
    }
    for (int i = 0; i < n; i++) {
        enum rw_likeness likeness = RW_RECORD_IS_SAME;
        if (!rc && worst->likeness != RW_RECORD_DIFFERS && has_records_of_clients(&logs[i])) {
            rc = rw_readers_read_ahead(&readers[i], n - i);
            rc = rc ? rc : compare_namesake(c, &logs[i], &readers[i], &likeness);
        }
        rw_partition_reader_close(&readers[i]);
        if (!rc && likeness != RW_RECORD_IS_SAME &&
            !(strcmp(logs[i].name, RW_BACKUP_SCHEMAS_LOG) == 0 && has_saved_schemas(c)))
            *worst = (struct finding){likeness, logs[i].name};
    }
    rw_free(readers);
    return rc;
}

static int check_new_life(struct rw_cluster_copy *c)
{
    const struct rw_backup *before = &c->before.manifest;
    char topic[RW_FACT_BYTES];
    struct finding worst = {RW_RECORD_IS_SAME, ""};
    for (size_t i = 0; worst.likeness != RW_RECORD_DIFFERS && i < before->n; i += RW_READERS_MAX) {
        const int n = (int)rw_min((int64_t)(before->n - i), RW_READERS_MAX);
        const int rc = compare_logs(c, &before->logs[i], n, &worst);
        if (rc)
            return rc;
    }
    if (worst.likeness != RW_RECORD_DIFFERS && find_missing_topic(c, topic))
        worst = (struct finding){RW_RECORD_DIFFERS, topic};
    const enum rw_loss_decision decision = rw_decide_loss(worst.likeness, c->accepts_loss);
    if (decision == RW_LOSS_NONE)
        return RW_OK;
    c->reports_loss = decision == RW_LOSS_REJECT;
    if (c->reports_loss)
        return rw_admin_refuse(c->admin, RW_E_INVAL,
                               "restore it with rollway cluster restore; if the loss is intended, "
                               "back up once with --accept-loss",
                               "no backup was made: the cluster was recreated, and lacks what "
                               "generation %s has, such as %s",
                               c->before.name.id, worst.name);
    rw_cluster_copy_remark(c, RW_FACT_LOST,
                           "what the cluster lacked when it was recreated, such as %s", worst.name);
    return RW_OK;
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
                      kept            ? "was deleted, and a new topic has its name"
                      : may_be_hidden ? "is hidden from this user, or gone"
                                      : "was deleted",
                      c->before.name.id);
    }
}
