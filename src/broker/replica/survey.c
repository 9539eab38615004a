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
 * The log of a topic in the trash, or of one that was undeleted meanwhile, is left to trash.c.
 *
 * The same pass finds which partitions have files and whether their summaries are still valid.
 */
#include "broker/replica/replicas.h"

#include "broker/cold/tier.h"
#include "broker/health/troubles.h"
#include "broker/replica/trash.h"
#include "log/datadir/trash.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "meta/rollback.h"
#include "meta/trash.h"

struct survey {
    struct rw_broker *broker;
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

/* rc: of reading the log's id. */
static void remove_if_foreign(struct survey *s, const char *path, const struct rw_meta_topic *t,
                              int32_t partition, int rc, struct rw_uuid id)
{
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

static bool is_in_trash(const struct survey *s, struct rw_uuid id, int32_t partition)
{
    const struct rw_meta_topic *t = rw_meta_trashed(s->meta, id);
    return t && partition < t->n_partitions;
}

/* It was deleted, and perhaps undeleted under another name, while this broker was away. */
static bool has_left_name(const struct survey *s, const char *topic, struct rw_uuid id,
                          int32_t partition)
{
    const struct rw_meta_topic *owner = rw_meta_topic_by_id(s->meta, id);
    return is_in_trash(s, id, partition) ||
           (is_mine(s, id, partition) && owner->undeleted.epoch > 0 &&
            strcmp(owner->name, topic) != 0);
}

static int look_at(void *arg, const char *topic, int32_t partition, const char *path)
{
    struct survey *s = arg;
    struct rw_uuid id = {0};
    bool untouched = false;
    if (strcmp(topic, "__cluster_metadata") == 0)
        return RW_OK;
    const struct rw_meta_topic *t = rw_meta_topic(s->meta, rw_str(topic));
    int rc = t && is_mine(s, t->id, partition)
                 ? rw_summaries_see(s->summaries, t->id, partition, path, &untouched)
                 : RW_OK;
    if (rc || untouched) /* it is as it was left: nobody has to read whose it is */
        return rc;
    rc = rw_partition_meta_load(s->env, path, &id);
    if (rc || !has_left_name(s, topic, id, partition)) {
        remove_if_foreign(s, path, t, partition, rc, id);
        return RW_OK;
    }
    if (t)
        rw_summaries_lose(s->summaries, t->id, partition);
    rc = rw_summaries_see(s->summaries, id, partition, path, &untouched);
    return rc ? rc : rw_misplaced_add(s->broker, id, partition, topic);
}

/* ---- the trash ---- */

static int list_trash(void *names, const char *name)
{
    if (rw_name_ends(name, RW_SUFFIX_TRASH))
        rw_buf_add(names, name, strlen(name) + 1);
    return ((const struct rw_buf *)names)->failed ? RW_E_NOMEM : RW_OK;
}

static bool has_other_log(const struct survey *s, struct rw_uuid id, int32_t partition)
{
    struct rw_log_summary summary;
    const enum rw_summary_state state = rw_summaries_find(s->summaries, id, partition, &summary);
    return state == RW_SUMMARY_UNKNOWN || state == RW_SUMMARY_UNTOUCHED;
}

static int look_at_trash(struct survey *s, const char *name)
{
    struct rw_path path;
    struct rw_uuid id;
    int32_t partition;
    if (!rw_trash_parse_name(name, &id, &partition) ||
        rw_path_join(&path, rw_log_dir_path(s->broker->store->dir), name, NULL))
        return RW_OK;
    const struct rw_meta_partition *m = rw_meta_partition(s->meta, id, partition);
    const bool is_only_log = !has_other_log(s, id, partition);
    if (is_only_log && is_in_trash(s, id, partition))
        return RW_OK;
    if (is_only_log && is_mine(s, id, partition))
        return rw_misplaced_add(s->broker, id, partition, NULL);
    const bool was_erased = rw_meta_was_removed(s->meta, id);
    if (was_erased)
        (void)rw_trash_note_folders(s->broker, id, path.s, rw_cold_note_deleted);
    if (was_erased || (m && !is_mine(s, id, partition) && has_moved_away(s, path.s, m)))
        delete_log(s, path.s, NULL, partition);
    else
        set_aside(s, path.s, NULL, partition);
    return RW_OK;
}

int rw_replicas_survey(struct rw_broker *b, const struct rw_meta *meta)
{
    struct survey s = {.broker = b,
                       .env = b->env,
                       .config = rw_config_broker(b->config),
                       .meta = meta,
                       .summaries = b->store->summaries};
    struct rw_buf trash = {0};
    int rc = rw_log_dir_partitions(b->store->dir, look_at, &s);
    if (rc == RW_OK)
        rc =
            b->env->vfs->ops->list(b->env->vfs, rw_log_dir_path(b->store->dir), list_trash, &trash);
    for (size_t at = 0; rc == RW_OK && at < trash.n; at += strlen((char *)trash.p + at) + 1)
        rc = look_at_trash(&s, (char *)trash.p + at);
    rw_buf_deinit(&trash);
    return rc;
}
