/*
 * At the start, deletes the logs that are no longer this broker's: their topic was deleted, or
 * their replica has moved. Logs are recognised by topic id, so a later topic of the same name never
 * sees old records.
 *
 * A log is deleted only on an order that is newer than its records (meta/rollback.h). Any other,
 * such as one of a topic that the metadata has never heard of, may be somebody's only copy. A node
 * alone leaves it where it is, and reports it. In a cluster it is renamed to <name>.<id>-stray, as
 * Apache Kafka does.
 *
 * The same pass finds which partitions have files and whether their summaries are still valid.
 */
#include "broker/replica/replicas.h"

#include "broker/cold/tier.h"
#include "broker/health/troubles.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "meta/rollback.h"

struct survey {
    const struct rw_broker *broker;
    const struct rw_env *env;
    const struct rw_broker_config *config;
    const struct rw_meta *meta;
    struct rw_summaries *summaries;
};

static bool is_mine(const struct survey *s, struct rw_uuid id, int32_t partition)
{
    const struct rw_meta_partition *m = rw_meta_partition(s->meta, id, partition);
    return m && rw_meta_has_id(m->replicas, m->n_replicas, s->config->node_id);
}

/* t: the topic of that name, or NULL. It has no files now, so it must not read the checkpoints of
 * that name, which describe the deleted log. */
static void delete_log(struct survey *s, const char *path, const struct rw_meta_topic *t,
                       int32_t partition)
{
    const int rc = rw_log_remove(s->env, path);
    if (rc == RW_OK && t)
        rw_summaries_lose(s->summaries, t->id, partition);
    rw_diag(s->env->diag, rc ? RW_WARN : RW_INFO, "broker",
            rc ? "could not delete what is left of a topic" : "deleted what was left of a topic",
            rw_kv_str("dir", path), rw_kv_code("result", rc));
}

/* t: the topic of that name, or NULL. The id on the disk may be its own with a wrong byte, so its
 * replica must count as one whose directory is lost. */
static void set_aside(struct survey *s, const char *path, const struct rw_meta_topic *t,
                      int32_t partition)
{
    const int rc = rw_log_set_aside(s->env, path);
    if (rc == RW_OK && t)
        rw_summaries_lose(s->summaries, t->id, partition);
    rw_diag(s->env->diag, RW_WARN, "broker",
            rc ? "could not rename a directory that the metadata does not account for"
               : "a directory that the metadata does not account for is renamed to *-stray: delete "
                 "it unless you miss its records",
            rw_kv_str("dir", path), rw_kv_code("result", rc));
}

struct folder {
    const struct rw_env *env;
    const char *path;
    bool has_records;
};

static int see_segment(void *arg, const char *name)
{
    struct folder *f = arg;
    struct rw_path path;
    uint64_t size;
    f->has_records |= rw_name_ends(name, RW_SUFFIX_LOG) &&
                      rw_path_join(&path, f->path, name, NULL) == RW_OK &&
                      f->env->vfs->ops->path_size(f->env->vfs, path.s, &size) == RW_OK && size > 0;
    return RW_OK;
}

/* A log whose id is lost or damaged would be opened as that of today's topic of its name. */
static bool has_records(const struct survey *s, const char *path)
{
    struct folder f = {s->env, path, false};
    return s->env->vfs->ops->list(s->env->vfs, path, see_segment, &f) == RW_OK && f.has_records;
}

/* A summary says that this broker has had records of it, or nobody else could have any. */
static bool is_mine_without_id(const struct survey *s, const struct rw_meta_topic *t,
                               int32_t partition)
{
    struct rw_log_summary summary = {0};
    if (!t || !is_mine(s, t->id, partition))
        return false;
    (void)rw_summaries_find(s->summaries, t->id, partition, &summary);
    return summary.end > 0 || rw_meta_partition(s->meta, t->id, partition)->n_replicas == 1;
}

/* m: its partition, which does not list this broker. A log that cannot be read shows no epoch. */
static bool has_moved_away(const struct survey *s, const char *path,
                           const struct rw_meta_partition *m)
{
    const struct rw_log_open_args how = {.read_only = true};
    struct rw_log_config config;
    struct rw_log *log = NULL;
    int32_t epoch = -1;
    if (!has_records(s, path))
        return true;
    rw_log_config_init(&config);
    if (rw_log_open(s->env, path, &config, &how, &log) == RW_OK)
        epoch = rw_log_latest_epoch(log);
    (void)rw_log_close(log, false); /* read-only: nothing to lose */
    return rw_rollback_is_order_newer(m, epoch);
}

static void leave_alone(const struct survey *s, const char *path)
{
    rw_diag(s->env->diag, RW_WARN, "broker", "directory of an unknown topic, left alone",
            rw_kv_str("dir", path));
    if (has_records(s, path))
        rw_trouble_begin(s->broker, RW_TROUBLE_TOPIC_UNKNOWN, strrchr(path, '/') + 1, "%s", path);
}

static void remove_if_foreign(struct survey *s, const char *path, const struct rw_meta_topic *t,
                              int32_t partition)
{
    struct rw_uuid id;
    const int rc = rw_partition_meta_load(s->env, path, &id);
    const bool in_cluster = rc == RW_OK && s->config->is_clustered;
    const bool lacks_id =
        rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT || rc == RW_E_UNSUPPORTED || rc == RW_E_IO;
    if (lacks_id && s->config->is_clustered && !is_mine_without_id(s, t, partition) &&
        has_records(s, path)) {
        set_aside(s, path, t, partition);
        return;
    }
    /* Without an id the directory was just made: opening it writes one. */
    if (rc == RW_E_NOT_FOUND || (rc == RW_OK && is_mine(s, id, partition)))
        return;
    const bool was_removed = rc == RW_OK && rw_meta_was_removed(s->meta, id);
    /* Whether it was tiered went with its settings. */
    if (was_removed && (s->broker->bucket || rw_file_is_in(s->env, path, RW_ROWS_NAME)))
        rw_cold_note_deleted(s->broker, id, path);
    const struct rw_meta_partition *m =
        in_cluster ? rw_meta_partition(s->meta, id, partition) : NULL;
    if (was_removed || (m && has_moved_away(s, path, m)))
        delete_log(s, path, t, partition);
    else if (in_cluster)
        set_aside(s, path, t, partition);
    else if (rc == RW_OK || !t || !is_mine(s, t->id, partition))
        leave_alone(s, path);
}

static int look_at(void *arg, const char *topic, int32_t partition, const char *path)
{
    struct survey *s = arg;
    bool untouched = false;
    if (strcmp(topic, "__cluster_metadata") == 0)
        return RW_OK;
    const struct rw_meta_topic *t = rw_meta_topic(s->meta, rw_str(topic));
    const int rc = t && is_mine(s, t->id, partition)
                       ? rw_summaries_see(s->summaries, t->id, partition, path, &untouched)
                       : RW_OK;
    if (rc == RW_OK && !untouched) /* else it is as it was left: nobody has to read whose it is */
        remove_if_foreign(s, path, t, partition);
    return rc;
}

int rw_replicas_survey(struct rw_broker *b, const struct rw_meta *meta)
{
    struct survey s = {.broker = b,
                       .env = b->env,
                       .config = rw_config_broker(b->config),
                       .meta = meta,
                       .summaries = b->store->summaries};
    return rw_log_dir_partitions(b->store->dir, look_at, &s);
}
