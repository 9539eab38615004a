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
    struct rw_file *f = NULL;
    int rc =
        rw_file_open_in(log->env, log->dir, RW_CONTIGUOUS_NAME, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    rw_file_close(f);
    log->state.contiguous = !rc;
    return rc;
}

int rw_log_unmark_contiguous(struct rw_log *log)
{
    /* A log that was opened with cleanup.policy=compact ignores a mark that it may still have. */
    if (!log->state.contiguous && !rw_log_is_marked_contiguous(log))
        return RW_OK;
    const int rc = rw_file_remove_in(log->env, log->dir, RW_CONTIGUOUS_NAME);
    if (!rc)
        log->state.contiguous = false;
    return rc;
}

void rw_log_expect_gaps(struct rw_log *log)
{
    log->state.contiguous = false;
}

bool rw_log_is_contiguous(const struct rw_log *log)
{
    return atomic_load(&log->state.contiguous);
}

/* Kafka's compaction leaves gaps, and knows nothing of our files. */
int rw_log_allow_for_kafka(struct rw_log *log)
{
    int64_t cleaned;
    int rc = rw_kafka_cleaned(log->env, log->dir, &cleaned);
    if (rc)
        return rc;
    if (cleaned >= 0 && cleaned != log->state.manifest.kafka_cleaned)
        log->state.manifest.first = log->state.manifest.indexed_from =
            log->state.manifest.dropped_below = INT64_MAX;
    rw_log_note_number(log, &log->state.manifest.kafka_cleaned, cleaned);
    log->state.contiguous = rw_log_is_marked_contiguous(log);
    if (cleaned >= 0 && !log->read_only)
        rc = rw_log_unmark_contiguous(log);
    if (cleaned >= 0 || log->config.cleanup_compact)
        log->state.contiguous = false;
    return rc;
}
