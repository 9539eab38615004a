/* Opens and closes a reader or the one writer: a handle (handle.c), and the duties of a writer. */
#include "lib/lib.h"

#include "lib/term.h"

static int start_writer(struct rollway_log *log)
{
    log->epoch = rw_log_latest_epoch(log->log);
    if (log->epoch < 0)
        log->epoch = 0;
    rw_builder_reset(&log->builder, 0);
    /* What survived a crash counts as durable from now on, and the next recovery skips it. */
    int rc = rollway_fail_code(log, rollway_flush_and_save(log), "making the log durable");
    if (!rc)
        rc = rollway_recover_readers(log);
    if (!rc)
        rc = rollway_term_end(log);
    if (!rc)
        rollway_reserve_fill(log);
    return rc ? rc : rollway_threads_start(log);
}

int rollway_unshared_open(struct rollway_log *log)
{
    int rc = rollway_handle_load(log);
    if (!rc && !log->options.read_only)
        rc = start_writer(log);
    return rc ? rollway_handle_abandon(log, rc) : RW_OK;
}

int rollway_unshared_close(struct rollway_log *log)
{
    rollway_threads_stop(log);
    const int retained = log->options.retention_check_ms > 0 ? rollway_retain(log) : RW_OK;
    bool writer = !log->options.read_only;
    int rc = RW_OK;
    if (writer) {
        rollway_lock_append(log);
        rc = rollway_write_buffer(log);
        rollway_unlock_append(log);
    }
    rollway_write_back_join(log);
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
