/* Positions, search by time, truncation and verification. */
#include "lib/lib.h"

#include "lib/record_index.h"
#include "log/compact/compact.h"

int64_t rollway_log_start_offset(const struct rollway_log *log)
{
    if (!log)
        return rollway_fail_null(NULL);
    rollway_look_if_shared(log);
    return rw_log_start(log->log);
}

int64_t rollway_log_durable_offset(const struct rollway_log *log)
{
    if (!log)
        return rollway_fail_null(NULL);
    return log->share ? log->share->durable : rw_log_durable(log->log);
}

uint64_t rollway_log_cut_bytes(const struct rollway_log *log)
{
    if (!log)
        return 0;
    return log->share ? log->share->cut_bytes : rw_log_cut_bytes(log->log);
}

uint64_t rollway_log_size(const struct rollway_log *log)
{
    if (!log)
        return 0;
    rollway_look_if_shared(log);
    return rw_log_bytes(log->log);
}

int rollway_log_find_intact(struct rollway_log *log, int64_t offset, int64_t *ret_offset)
{
    if (!log || !ret_offset)
        return rollway_fail_null(log);
    int64_t intact;
    const int found = rw_log_skip_damage(log->log, offset, &intact);
    const int rc = rollway_end_reading(log);
    if (!found && !rc)
        *ret_offset = intact;
    return rc ? rc : rollway_fail_code(log, found, "searching for intact records");
}

/* Was the log truncated since rollway_cuts() said `cuts`? Then what was found may be neither
 * damaged nor there. */
static int cut_since(struct rollway_log *log, unsigned cuts, bool *ret_cut)
{
    int rc = rollway_log_refresh(log);
    *ret_cut = rollway_cuts(log) != cuts;
    return rc;
}

int rollway_log_find_time(struct rollway_log *log, int64_t timestamp_ms, int64_t *ret_offset)
{
    if (!log || !ret_offset)
        return rollway_fail_null(log);
    struct rw_log_position at;
    int rc = rollway_catch_up(log);
    for (bool again = true; !rc && again;) {
        unsigned cuts = rollway_cuts(log);
        int found = rw_log_find_time(log->log, timestamp_ms, INT64_MAX, &at);
        rc = cut_since(log, cuts, &again);
        if (!rc && !again)
            rc = found;
    }
    if (rc)
        return rollway_fail_code(log, rc, "searching by time");
    if (at.offset < 0)
        return rollway_fail(log, RW_E_NOT_FOUND, "no record at or after timestamp %lld",
                            (long long)timestamp_ms);
    *ret_offset = at.offset;
    return RW_OK;
}

/* The first offset of the batch that contains `offset`; offset when there is none, or it is
 * damaged. */
static int64_t batch_start(struct rollway_log *log, int64_t offset)
{
    struct rw_log_range range;
    int64_t first = offset;
    if (rw_log_read(log->log, offset, INT64_MAX, 0, true, &range) == RW_OK && range.n) {
        if (range.first_offset < offset)
            first = range.first_offset;
        rw_log_range_release(&range);
    }
    return first;
}

static int cut_locked(struct rollway_log *log, int64_t offset)
{
    /* A recovery point above the cut would vouch for what is appended below it. First, because a
     * cut can not be taken back when this fails. */
    int rc = rollway_save_state(log, batch_start(log, offset));
    if (!rc)
        rc = rollway_rewind_readers(log, offset);
    if (!rc)
        rc = rollway_history_begin(log, offset);
    if (rc)
        return rc;
    atomic_fetch_add(&log->cuts, 1);
    rollway_record_index_unmap(log, INT64_MAX);
    rc = rw_log_truncate_records(log->log, offset);
    const int noted = rollway_history_end(log);
    atomic_fetch_add(&log->cuts, 1);
    log->env->sync->broadcast(log->env->sync, log->grown);
    if (!rc)
        rc = noted;
    /* Until now, a reader could fetch its offset and read the old records again. */
    return rc ? rc : rollway_rewind_readers(log, offset);
}

static int cut(struct rollway_log *log, int64_t offset)
{
    struct rw_file *lock = NULL;
    int rc = rollway_fence_lock(log, &lock);
    if (!rc)
        rc = cut_locked(log, offset);
    rw_file_close(lock);
    return rc;
}

unsigned rollway_cuts(struct rollway_log *log)
{
    unsigned cuts;
    while ((cuts = atomic_load(&log->cuts)) & 1) {
        rollway_lock_append(log);
        rollway_unlock_append(log);
    }
    return cuts;
}

int rollway_log_truncate(struct rollway_log *log, int64_t offset)
{
    int rc = rollway_check_writable(log);
    if (rc)
        return rc;
    if (log->share)
        return rollway_fail(log, RW_E_UNSUPPORTED,
                            "a shared log cannot be truncated: close it in all processes, and open "
                            "it without the option shared");
    rollway_lock_compact(log);
    rollway_lock_append(log);
    rc = rollway_write_buffer(log);
    if (!rc && (offset < rw_log_start(log->log) || offset > rw_log_end(log->log)))
        rc = rollway_fail(log, RW_E_RANGE, "offset %lld is outside of [%lld, %lld]",
                          (long long)offset, (long long)rw_log_start(log->log),
                          (long long)rw_log_end(log->log));
    else if (!rc && offset < rw_log_clean_offset(log->log))
        rc = rollway_fail(
            log, RW_E_RANGE,
            "the log is compacted up to offset %lld: the older values of its keys are gone",
            (long long)rw_log_clean_offset(log->log));
    else if (!rc && offset < log->journal_end)
        rc = rollway_fail(log, RW_E_OFFLINE,
                          "%s: the broker's journal has these records too, and would put them "
                          "back: start and stop the broker once",
                          log->dir);
    else if (!rc && offset < rw_log_end(log->log))
        rc = rollway_fail_code(log, cut(log, offset), "truncate");
    if (!rc)
        rc = rollway_fail_code(log, rw_log_flush(log->log, NULL), "truncate");
    if (!rc)
        rc = rollway_fail_code(log, rollway_save_state(log, INT64_MAX), "truncate");
    if (!rc)
        rw_log_unlink_deleted(log->log, INT64_MAX);
    rollway_unlock_append(log);
    rollway_unlock_compact(log);
    return rc;
}

static void first_report(void *arg, const char *file, uint64_t at, int code, const char *why)
{
    struct rollway_log *log = arg;
    (void)code;
    if (!*rollway_log_error(log))
        (void)rollway_fail(log, RW_E_CORRUPT, "%s, position %llu: %s", file, (unsigned long long)at,
                           why);
}

int rollway_log_verify(struct rollway_log *log, struct rollway_verify_result *ret_result)
{
    if (!log || !ret_result)
        return rollway_fail_null(log);
    struct rw_log_verify v;
    int rc = rollway_catch_up(log), doubts = 0;
    for (bool again = true; !rc && again;) {
        unsigned cuts = rollway_cuts(log);
        v = (struct rw_log_verify){.report = first_report, .arg = log};
        (void)rollway_fail(log, RW_OK, "%s", "");
        rollway_lock_compact(log);
        rc = rw_log_verify(log->log, &v);
        rollway_unlock_compact(log);
        const int ended = rollway_end_reading(log);
        rc = rc ? rc : ended;
        again = false;
        if (!rc && v.bad_batches)
            rc = cut_since(log, cuts, &again);
        else if (rc == RW_E_NOT_FOUND && cut_since(log, cuts, &again) == RW_OK && again)
            rc = RW_OK; /* the writer has deleted a segment meanwhile */
        if (!rc && v.bad_batches && !again && log->options.read_only &&
            doubts++ < ROLLWAY_DOUBTS_MAX) {
            rollway_pause(log);
            again = true;
        }
    }
    if (rc)
        return rollway_fail_code(log, rc, "verify");
    *ret_result = (struct rollway_verify_result){
        v.batches,          v.records,           v.bytes,   v.bad_batches,
        v.first_bad_offset, v.bad_index_entries, v.checksum};
    return RW_OK;
}
