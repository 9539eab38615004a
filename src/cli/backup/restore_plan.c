/*
 * What becomes of each topic. One that the cluster has is written to only where its records are the
 * backup's, which is judged in each partition by the backup's last record below its end:
 *
 *   the partition in the cluster                       is the backup's
 *   has no offsets, or the backup's has no records     yes
 *   has the same record there                          yes
 *   has another record there                           no
 *   has none there, or the backup has none             if the topic has the backup's id, comes from
 *                                                      that id's objects, or is closed
 */
#include "cli/backup/cluster_restore.h"

#include <inttypes.h>
#include "base/order.h"
#include "cli/backup/cluster.h"
#include "cli/backup/record_reader.h"
#include "cli/admin/describe_configs.h"
#include "cli/move/settings.h"
#include "client/consumer.h"
#include "wire/backup.h"
#include "wire/error.h"

enum { FIND_TRIES_MAX = 100 };

int rw_cluster_restore_find(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                            struct rw_topic **ret_topic)
{
    struct rw_cluster *cluster = r->client->cluster;
    for (int attempt = 0;; attempt++) { /* the broker that is asked may be behind */
        int rc = rw_cluster_refresh(cluster, &t->name, 1, false, &r->client->err);
        rc = rc ? rc : rw_cluster_get_topic(cluster, t->name, false, ret_topic, &r->client->err);
        if (rc != RW_E_NOT_FOUND || attempt == FIND_TRIES_MAX ||
            rw_cluster_backoff(cluster, attempt))
            return rc;
    }
}

/* ---- comparing one record ---- */

int rw_cluster_restore_compare(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                               struct rw_topic *there, int32_t partition, enum rw_likeness *ret)
{
    const struct rw_backup_log *log = t->logs[partition];
    struct rw_record_sample saved;
    *ret = RW_RECORD_IS_SAME;
    if (!log || log->start == log->end || t->ends[partition] == 0)
        return RW_EXIT_OK;
    int rc = rw_record_sample_take(&r->generation, log, t->ends[partition], &saved);
    if (rc)
        return rw_backup_place_fail(&r->place, log->name, rc);
    rc = rw_record_sample_compare(saved, r->client, there, partition, ret);
    return rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
}

/* ---- a topic that the cluster has ---- */

static int read_marks(struct rw_cluster_restore *r, struct rw_wanted_topic *t, bool *ret_is_closed)
{
    const struct rw_describe_configs_response_resource *all = NULL;
    struct rw_arena arena;
    char id[RW_UUID_TEXT_SIZE];
    rw_arena_init(&arena, 0);
    rw_uuid_format(t->was->id, id);
    const int rc = rw_backup_describe_settings(
        r->client, RW_ANY_NODE,
        (struct rw_meta_resource){RW_RESOURCE_TOPIC, .name = rw_str(t->name)}, &arena, &all);
    const struct rw_describe_configs_response_config *source =
        rc ? NULL : rw_settings_find(all, "rollway.cold.source");
    t->keeps_settings = source && source->value.n > 0 &&
                        memmem(source->value.p, (size_t)source->value.n, id, strlen(id));
    *ret_is_closed = !rc && rw_settings_number(all, RW_CLOSING_KEY, 1) == 0;
    rw_arena_deinit(&arena);
    return rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
}

/* No log takes records below its start. */
static int name_older_records(struct rw_cluster_restore *r, const struct rw_backup_log *log,
                              struct rw_topic *there, int32_t partition)
{
    int64_t start = 0;
    const int rc = rw_list_offsets(r->client->cluster, there, &partition, 1, RW_OFFSET_EARLIEST,
                                   false, &start, &r->client->err);
    if (!rc && start > rw_max(log->start, rw_pieces_begin(log)) && log->start < log->end)
        rw_cli_note(r->cli,
                    "%s-%d has deleted the offsets below %" PRId64 "; --suffix restores them",
                    there->name, partition, start);
    return rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
}

static void refuse_topic(struct rw_wanted_topic *t, const char *why)
{
    t->fate = RW_TOPIC_REFUSED;
    t->why = why;
}

static int plan_existing(struct rw_cluster_restore *r, struct rw_wanted_topic *t,
                         struct rw_topic *there)
{
    bool is_closed = false;
    int status = read_marks(r, t, &is_closed);

    t->keeps_settings |= rw_uuid_eq(there->id, t->was->id);
    t->replicas = there->n_partitions > 0 ? there->partitions->n_replicas : t->replicas;
    t->fate = RW_TOPIC_KEPT;
    if (there->n_partitions < t->was->n_partitions) {
        refuse_topic(t, "the cluster has a topic of that name with fewer partitions");
        return status;
    }
    bool lacks_records = false;
    for (int32_t i = 0; !status && t->fate != RW_TOPIC_REFUSED && i < t->was->n_partitions; i++) {
        enum rw_likeness likeness = RW_RECORD_IS_UNKNOWN;
        const int rc = rw_list_offsets(r->client->cluster, there, &i, 1, RW_OFFSET_LATEST, false,
                                       &t->ends[i], &r->client->err);
        status = rc ? rw_cli_client_fail(r->client, rc)
                    : rw_cluster_restore_compare(r, t, there, i, &likeness);
        if (likeness == RW_RECORD_DIFFERS ||
            (likeness == RW_RECORD_IS_UNKNOWN && !is_closed && !t->keeps_settings))
            refuse_topic(t, "the cluster has a topic of that name with other records");
        else if (!status && t->logs[i])
            status = name_older_records(r, t->logs[i], there, i);
        lacks_records |= t->logs[i] && t->ends[i] < t->logs[i]->end;
    }
    if (t->fate != RW_TOPIC_REFUSED)
        t->fate = is_closed || lacks_records ? RW_TOPIC_CONTINUED : RW_TOPIC_KEPT;
    return status;
}

/* ---- all ---- */

static void plan_new(struct rw_cluster_restore *r, struct rw_wanted_topic *t)
{
    const int32_t usual = (int32_t)rw_min(t->replicas, r->client->cluster->n_nodes);
    const int32_t replicas = (int32_t)rw_cli_int(r->cli, "replicas", usual);
    t->fate = RW_TOPIC_CREATED;
    /* Brokers that are still starting must not cost a topic its replicas in silence. */
    if (replicas < t->replicas && !rw_cli_has(r->cli, "replicas"))
        refuse_topic(t, "it had more replicas than there are brokers; see --replicas");
    else if (t->lacks_cold && !r->has_cold_storage && !rw_cli_has(r->cli, "no-cold"))
        refuse_topic(t, "its older records are only in cold storage, and the cluster has none; "
                        "see --no-cold");
    else
        t->replicas = replicas;
}

int rw_cluster_restore_plan(struct rw_cluster_restore *r)
{
    struct rw_cluster *cluster = r->client->cluster;
    const int rc = rw_cluster_refresh(cluster, NULL, -1, false, &r->client->err);
    int status = rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
    for (struct rw_wanted_topic *t = r->topics; !status && t < r->topics + r->n_topics; t++) {
        struct rw_topic *there = rw_cluster_topic(cluster, t->name);
        if (!there || there->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION)
            plan_new(r, t);
        else
            status = plan_existing(r, t, there);
    }
    return status;
}
