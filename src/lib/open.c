/* Opens and closes a log of the library: a handle (handle.c), and the duties of its writer. */
#include "lib/lib.h"

static int start_writer(struct rollway_log *log)
{
    log->epoch = rw_log_latest_epoch(log->log);
    if (log->epoch < 0)
        log->epoch = 0;
    log->builder.codec = (enum rw_codec)log->options.compression;
    rw_builder_reset(&log->builder, 0);
    /* What survived a crash counts as durable from now on, and the next recovery skips it. */
    int rc = rollway_fail_code(log, rollway_flush_and_save(log), "making the log durable");
    if (!rc)
        rc = rollway_recover_readers(log);
    if (!rc)
        rollway_reserve_fill(log);
    return rc ? rc : rollway_threads_start(log);
}

int rollway_log_open(const char *dir, const struct rollway_log_options *options,
                     struct rollway_log **ret_log)
{
    struct rollway_log *log;
    if (!dir || !*dir || !ret_log)
        return rollway_fail(NULL, RW_E_INVAL, "no directory given");
    int rc = rollway_handle_open(dir, options, &log);
    if (rc)
        return rc;
    rc = log->options.read_only ? RW_OK : start_writer(log);
    if (rc)
        return rollway_handle_abandon(log, rc);
    *ret_log = log;
    return RW_OK;
}

int rollway_log_close(struct rollway_log *log)
{
    if (!log)
        return RW_OK;
    rollway_threads_stop(log);
    const int retained = log->options.retention_check_ms ? rollway_log_retain(log, NULL) : RW_OK;
    bool writer = !log->options.read_only;
    int rc = RW_OK;
    if (writer) {
        rollway_lock_append(log);
        rc = rollway_write_buffer(log);
        rollway_unlock_append(log);
    }
    int64_t end = rw_log_end(log->log);
    if (!rc && writer)
        rc = rollway_flush_and_save(log);
    const bool is_durable = !rc;
    if (!rc && writer)
        rc = rollway_save_state(log, INT64_MAX);
    int closed = rw_log_close(log->log, writer && !rc);
    if (!rc)
        rc = closed;
    if (!rc && writer)
        rc = rollway_save_mark(log, end);
    rollway_unlock(log, !rc && writer);
    /* The next open makes up for what did not fit. An error would make the caller append again. */
    if (rc == RW_E_FULL && is_durable)
        rc = RW_OK;
    rc = rc || retained == RW_E_FULL ? rollway_fail_code(NULL, rc, log->dir)
                                     : rollway_fail_code(NULL, retained, "retention");
    rollway_handle_free(log);
    return rc;
}
