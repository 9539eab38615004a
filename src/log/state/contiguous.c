/*
 * Sets and removes the marker file that says a log has no gaps between offsets. Each change is
 * durable before anything relies on it (state.h).
 */
#include "log/state/state.h"

#include "log/format/checkpoint.h"

bool rw_log_is_marked_contiguous(const struct rw_log *log)
{
    return rw_file_is_in(log->env, log->dir, RW_CONTIGUOUS_NAME);
}

int rw_log_mark_contiguous(struct rw_log *log)
{
    struct rw_path path;
    struct rw_file *f = NULL;
    int rc = rw_path_join(&path, log->dir, RW_CONTIGUOUS_NAME, NULL);
    if (!rc)
        rc = rw_vfs_open(log->env->vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    if (!rc && !log->is_new)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    rw_file_close(f);
    log->contiguous = !rc;
    return rc;
}

int rw_log_unmark_contiguous(struct rw_log *log)
{
    /* A log that was opened with cleanup.policy=compact ignores a mark that it may still have. */
    if (!log->contiguous && !rw_log_is_marked_contiguous(log))
        return RW_OK;
    const int rc = rw_file_remove_in(log->env, log->dir, RW_CONTIGUOUS_NAME);
    if (!rc)
        log->contiguous = false;
    return rc;
}

bool rw_log_is_contiguous(const struct rw_log *log)
{
    return atomic_load(&log->contiguous);
}

/* Kafka's compaction leaves gaps, and knows nothing of our files. */
int rw_log_allow_for_kafka(struct rw_log *log)
{
    int64_t cleaned;
    int rc = rw_kafka_cleaned(log->env, log->dir, &cleaned);
    if (rc)
        return rc;
    if (cleaned >= 0 && cleaned != log->manifest.kafka_cleaned)
        log->manifest.first = log->manifest.indexed_from = log->manifest.dropped_below = INT64_MAX;
    rw_log_note_number(log, &log->manifest.kafka_cleaned, cleaned);
    log->contiguous = rw_log_is_marked_contiguous(log);
    if (cleaned >= 0 && !log->read_only)
        rc = rw_log_unmark_contiguous(log);
    if (cleaned >= 0 || log->config.cleanup_compact)
        log->contiguous = false;
    return rc;
}
