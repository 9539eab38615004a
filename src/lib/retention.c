/* Deletes old records: trimming and retention. log/retention/retain.c decides which segments are
 * deleted. */
#include "lib/lib.h"

#include "base/order.h"
#include "log/retention/oldest.h"
#include "log/retention/trimmed.h"

/* Files are unlinked without a delay: readers hold what they need, and on a full disk the
 * checkpoint needs the space. */
static int save_and_unlink(struct rollway_log *log)
{
    int rc = rollway_save_state(log, INT64_MAX);
    rw_log_unlink_deleted(log->log, INT64_MAX);
    if (rc == RW_E_FULL)
        rc = rollway_save_state(log, INT64_MAX);
    if (rc == RW_E_FULL && rollway_reserve_release(log))
        rc = rollway_save_state(log, INT64_MAX);
    rollway_reserve_fill(log);
    return rc;
}

/* Ends a deletion that returned `code`. Sealed segments go first, since the roll that frees the
 * active one may need their space. If it still finds none, the next deletion tries again. */
static int finish_deletion(struct rollway_log *log, int code, bool must_save, int *deleted)
{
    if (code) { /* it may have deleted some segments nevertheless */
        rw_log_unlink_deleted(log->log, INT64_MAX);
        return code;
    }
    const int sealed = *deleted;
    int rc = must_save || sealed ? save_and_unlink(log) : RW_OK;
    if (rc && rc != RW_E_FULL)
        return rc;
    const int freed = rw_log_free_trimmed(log->log, deleted);
    if (rc || *deleted > sealed)
        rc = save_and_unlink(log);
    else
        rw_log_unlink_deleted(log->log, INT64_MAX); /* retries an earlier failure */
    return rc || freed == RW_E_FULL ? rc : freed;
}

/* Buffered records that do not fit on the disk must not prevent the deletion that makes room. */
static int write_buffer_if_room(struct rollway_log *log)
{
    const int rc = rollway_write_buffer(log);
    return rc == RW_E_FULL ? RW_OK : rc;
}

static int trim_files(struct rollway_log *log, int64_t offset, int *deleted)
{
    const int64_t before = rw_log_start(log->log);
    /* A partition's checkpoint has two copies, so a failed trim is repeated rather than undone. */
    const bool must_save = offset > before || log->is_partition;
    const size_t segments = rw_log_segments(log->log);
    int rc = rw_log_trim(log->log, offset), freed = 0;
    *deleted += (int)(segments - rw_log_segments(log->log));
    rc = finish_deletion(log, rc, must_save, &freed);
    *deleted += freed;
    if (rc && !log->is_partition && log->saved_start != rw_log_start(log->log))
        rw_log_undo_trim(log->log, before);
    return rollway_fail_code(log, rc, "trim");
}

static int trim(struct rollway_log *log, int64_t offset)
{
    int deleted = 0, rc = write_buffer_if_room(log);
    /* The offset is still in the buffer, so the disk is full. */
    if (!rc && offset > rw_log_end(log->log) && offset <= rollway_end(log)) {
        rc = trim_files(log, rw_log_end(log->log), &deleted);
        if (!rc)
            rc = rollway_write_buffer(log);
    }
    return rc ? rc : trim_files(log, offset, &deleted);
}

int rollway_log_trim(struct rollway_log *log, int64_t offset)
{
    int rc = rollway_check_writable(log);
    if (rc)
        return rc;
    if (log->share)
        return rollway_forward(
            log, &(struct rollway_request){.kind = ROLLWAY_TRIM, .trim_offset = offset}, NULL);
    rollway_lock_compact(log);
    rollway_lock_append(log);
    rc = trim(log, offset);
    rollway_unlock_append(log);
    rollway_unlock_compact(log);
    return rc;
}

/* `append` is held, so no truncation gives these offsets to other records meanwhile. */
static int trim_committed(struct rollway_log *log, int *deleted)
{
    int64_t offset;
    const int rc = rollway_committed_by_all(log, &offset);
    if (rc || offset <= rw_log_start(log->log))
        return rc;
    return trim_files(log, rw_min(offset, rw_log_end(log->log)), deleted);
}

/* `append` is held. */
static int delete_beyond(struct rollway_log *log, const struct rollway_limits *limits,
                         int64_t now_ms, int *deleted)
{
    int rc = write_buffer_if_room(log);
    if (rc)
        return rc;
    rollway_limits_apply(log, limits);
    rc = rw_log_retain(log->log, now_ms, rw_log_end(log->log), deleted);
    rc = rollway_fail_code(log, finish_deletion(log, rc, false, deleted), "retention");
    return rc || !limits->retention_committed ? rc : trim_committed(log, deleted);
}

int rollway_retain_within(struct rollway_log *log, const struct rollway_limits *limits,
                          atomic_int *deleted)
{
    const int64_t now_ms = rw_wall_ms(log->env->clock);
    if (limits->retention_ms >= 0)
        rw_log_check_times_before(log->log, now_ms - limits->retention_ms);
    rollway_lock_compact(log);
    rollway_lock_append(log);
    int count = 0;
    const int rc = delete_beyond(log, limits, now_ms, &count);
    *deleted += count;
    rollway_unlock_append(log);
    rollway_unlock_compact(log);
    return rc;
}

int rollway_retain(struct rollway_log *log)
{
    if (!log->share) {
        const struct rollway_limits limits = rollway_limits_of(log);
        return rollway_retain_within(log, &limits, &log->retained);
    }
    int64_t deleted = 0;
    const int rc =
        rollway_forward(log, &(struct rollway_request){.kind = ROLLWAY_RETAIN}, &deleted);
    log->retained += (int)deleted;
    return rc;
}

int rollway_log_retain(struct rollway_log *log, int *ret_segments)
{
    int rc = rollway_check_writable(log);
    if (!rc)
        rc = rollway_retain(log);
    if (rc)
        return rc;
    const int deleted = atomic_exchange(&log->retained, 0);
    if (ret_segments)
        *ret_segments = deleted;
    return RW_OK;
}
