/*
 * Opening and closing a log: makes the handle, has recovery/ load it, and leaves the files as the
 * next open expects them.
 */
#include "log/recovery/recovery.h"

#include "base/mem.h"
#include "log/read/tail.h"
#include "log/format/partition_meta.h"

void rw_log_config_init(struct rw_log_config *c)
{
    const int64_t day = 24 * 3600 * INT64_C(1000);
    *c = (struct rw_log_config){
        .segment_bytes = INT64_C(1) << 30,
        .segment_ms = 7 * day,
        .index_bytes_max = INT64_C(10) << 20,
        .index_interval_bytes = 4096,
        .retention_ms = 7 * day,
        .retention_bytes = -1,
        .flush_messages = INT64_MAX,
        .flush_ms = INT64_MAX,
        .file_delete_delay_ms = 60000,
        .batch_bytes_max = 1048588,
        .producer_expiry_ms = day,
        .delete_retention_ms = day,
        .max_compaction_lag_ms = INT64_MAX,
        .min_dirty_ratio = 0.5,
        .timestamp_before_max_ms = INT64_MAX,
        .timestamp_after_max_ms = 3600 * INT64_C(1000),
        .cleanup_delete = true,
        .zeros_ahead_bytes = 256 << 10,
    };
}

static void log_free(struct rw_log *log)
{
    for (size_t i = 0; i < log->state.segments_n; i++)
        rw_segment_unref(log->state.segments[i]);
    for (size_t i = 0; i < log->state.deleted_n; i++)
        rw_segment_unref(log->state.deleted[i]);
    rw_file_cache_free(log->files.cache);
    rw_tail_unref(log->read.tail);
    rw_free(log->state.segments);
    rw_free(log->state.deleted);
    rw_epochs_deinit(&log->state.epochs);
    rw_producers_deinit(&log->write.producers);
    rw_records_deinit(&log->write.scratch);
    rw_buf_deinit(&log->write.text);
    rw_buf_deinit(&log->write.resume.noted.file);
    if (log->flushed)
        log->env->sync->cond_free(log->env->sync, log->flushed);
    if (log->mutex)
        log->env->sync->mutex_free(log->env->sync, log->mutex);
    rw_free(log->dir);
    rw_free(log->topic_name);
    rw_free(log);
}

static int log_new(const struct rw_env *env, const char *dir, const struct rw_log_config *config,
                   const struct rw_log_open_args *args, struct rw_log **ret_log)
{
    struct rw_log *log = rw_zalloc(sizeof(*log));
    if (!log)
        return RW_E_NOMEM;
    log->env = env;
    log->config = *config;
    log->read_only = args->read_only;
    log->is_replica = args->is_replica;
    log->kind = args->resumes           ? RW_LOG_PARTITION
                : config->keep_reserved ? RW_LOG_METADATA
                                        : RW_LOG_OF_TOOL;
    log->state.start = args->start_offset; /* damage below it does not count */
    log->write.reserve_max = RW_RESERVE_STEP_MAX;
    log->write.snapshot_at = -1;
    log->state.agreeing = log->state.agreed = -1;
    rw_manifest_init(&log->state.manifest);
    log->state.deleted_unsynced.first = INT64_MAX;
    rw_epochs_init(&log->state.epochs);
    rw_producers_init(&log->write.producers);
    rw_buf_init(&log->write.text);
    log->dir = rw_strdup(dir);
    log->topic_name = rw_strdup(args->topic_name ? args->topic_name : "");
    int rc = log->dir && log->topic_name ? RW_OK : RW_E_NOMEM;
    if (!rc)
        rc = env->sync->mutex_new(env->sync, &log->mutex);
    if (!rc)
        rc = env->sync->cond_new(env->sync, &log->flushed);
    if (rc) {
        log_free(log);
        return rc;
    }
    *ret_log = log;
    return RW_OK;
}

static int ensure_dir(struct rw_log *log, bool *is_new)
{
    const struct rw_vfs_ops *ops = log->env->vfs->ops;
    struct rw_stat st;
    int rc = ops->stat(log->env->vfs, log->dir, &st);
    if (rc == RW_OK)
        return st.is_dir ? RW_OK : RW_E_INVAL;
    if (rc != RW_E_NOT_FOUND || log->read_only)
        return rc;
    *is_new = true;
    return ops->mkdir(log->env->vfs, log->dir);
}

static int load_topic_id(struct rw_log *log, struct rw_uuid want, bool is_new)
{
    int rc = rw_partition_meta_load(log->env, log->dir, &log->topic_id);
    bool readable = rc != RW_E_CORRUPT && rc != RW_E_UNSUPPORTED;
    if (!readable || rc == RW_E_NOT_FOUND)
        rc = RW_OK;
    if (rc || log->read_only || rw_uuid_is_zero(want))
        return rc;
    if (rw_uuid_is_zero(log->topic_id)) {
        /* Must be on disk before the first record: a directory without an id could be taken for
         * another topic of the same name. */
        rc = rw_partition_meta_write(log->env, log->dir, want, is_new);
        if (!rc)
            log->topic_id = want;
        return rc;
    }
    return rw_uuid_eq(log->topic_id, want) ? RW_OK : RW_E_INVAL;
}

/* A snapshot says where producers are. Without one the next open reads the batches: there are
 * none. */
static void note_closed(struct rw_log *log, bool as_closed)
{
    int64_t end = atomic_load(&log->state.end);
    bool known = log->write.snapshot_at == end || log->state.segments[0]->base == end;
    log->closed_end =
        as_closed && known && log->state.dir_synced == log->files.dir_changes ? end : -1;
    log->closed_changes = log->files.dir_changes;
}

static int open_once(const struct rw_env *env, const char *dir, const struct rw_log_config *config,
                     const struct rw_log_open_args *args, struct rw_log **ret_log)
{
    if (config->segment_bytes < RW_BATCH_HEADER_SIZE || config->segment_bytes > INT32_MAX ||
        config->index_bytes_max < RW_TIME_ENTRY_SIZE || config->index_interval_bytes < 0)
        return RW_E_INVAL;
    struct rw_log_opening opening = {.args = args, .last.at = UINT64_MAX};
    struct rw_log *log;
    int rc = log_new(env, dir, config, args, &log);
    if (rc)
        return rc;
    log->files.idle_max = args->idle_files_max ? args->idle_files_max : RW_IDLE_FILES_MAX;
    rc = rw_file_cache_new(env, dir, log->files.idle_max, &log->files.cache);
    if (!rc)
        rc = ensure_dir(log, &opening.is_new);
    opening.syncs_before = args->parent_syncs ? atomic_load(&args->parent_syncs->started) : 0;
    if (!rc)
        rc = load_topic_id(log, args->topic_id, opening.is_new);
    if (!rc)
        rc = rw_log_load(log, &opening);
    if (!rc && !log->read_only)
        rc = rw_log_bytes(log) == 0 ? rw_log_finish_creation(log, &opening)
                                    : rw_log_sync_manifest(log);
    if (rc) {
        log_free(log);
        return rc;
    }
    if (opening.is_standalone && log->kind == RW_LOG_OF_TOOL)
        log->kind = RW_LOG_STANDALONE;
    log->follow.last = opening.last;
    log->follow.opened_mark = opening.mark;
    note_closed(log, args->clean || opening.is_new);
    *ret_log = log;
    return RW_OK;
}

#define OPEN_TRIES 100

/* Beside a writer a segment may be gone between the look at the directory and its opening. A writer
 * begins anew each time it has dropped outdated entries, because they were evidence. */
int rw_log_open(const struct rw_env *env, const char *dir, const struct rw_log_config *config,
                const struct rw_log_open_args *args, struct rw_log **ret_log)
{
    int rc, tries = 0;
    do
        rc = open_once(env, dir, config, args, ret_log);
    while (args->read_only ? rc == RW_E_NOT_FOUND && tries++ < OPEN_TRIES : rc == RW_E_AGAIN);
    return rc;
}

/* Everything that makes the next open skip the scan. */
static int close_cleanly(struct rw_log *log)
{
    struct rw_segment *active = rw_log_active(log);
    const uint64_t reserved = active->reserved;
    const bool has_zeros = active->file_end > active->size;
    if (log->config.keep_reserved)
        active->reserved =
            active->size; /* nothing to cut off: it lies behind the end of the file */
    int rc = rw_log_seal(log, active);
    /* Cutting the zeros has freed the reserve too. The log is whole without it. */
    if (!rc && log->config.keep_reserved && has_zeros && reserved > active->size)
        (void)active->file->ops->reserve(active->file, reserved);
    if (!rc && log->closed_end == atomic_load(&log->state.end) &&
        log->closed_changes == log->files.dir_changes && !log->state.epochs.dirty &&
        !log->state.are_epochs_unsynced && !active->cut)
        return rw_log_sync_manifest(log); /* the rest is as it was found */
    if (!rc)
        rc = rw_log_flush_all(log);
    if (!rc)
        rc = rw_log_write_epochs(log, true);
    if (!rc)
        rc = rw_log_write_snapshot(log, atomic_load(&log->state.end), true);
    /* Indexes can be rebuilt, but a clean log is opened without looking at every entry. */
    return rc ? rc : rw_log_sync_sealed(log, active);
}

int rw_log_close(struct rw_log *log, bool clean)
{
    if (!log)
        return RW_OK;
    int rc = atomic_load(&log->files.failure) ? RW_E_OFFLINE : RW_OK;
    rw_log_take_token(log);
    if (clean && !rc && !log->read_only)
        rc = close_cleanly(log);
    rw_log_give_token(log);
    if (clean && !log->read_only)
        rw_log_unlink_deleted(log, INT64_MAX);
    log_free(log);
    return rc;
}

int rw_log_settle(struct rw_log *log)
{
    rw_log_take_token(log);
    const int rc = atomic_load(&log->files.failure) ? RW_E_OFFLINE : close_cleanly(log);
    rw_log_give_token(log);
    rw_log_unlink_deleted(log, INT64_MAX);
    return rc;
}

void rw_log_become_replica(struct rw_log *log)
{
    log->is_replica = true;
}

void rw_log_configure(struct rw_log *log, const struct rw_log_config *config)
{
    rw_log_lock(log);
    log->config = *config;
    const bool was_synced_always = log->state.manifest.is_synced_always;
    rw_log_note_policy(log);
    log->state.manifest_file.is_due |= was_synced_always && !log->state.manifest.is_synced_always;
    rw_log_unlock(log);
}
