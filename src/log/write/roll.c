/*
 * Rolling: when a new segment starts, sealing the old one, preallocation's end, and the producer
 * snapshot that belongs to the start of every segment.
 */
#include "log/write/write.h"

#include "base/assert.h"
#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/read/tail.h"

/* What a new segment of a log with `keep_reserved` starts with. */
#define RESERVE_BYTES (UINT64_C(128) << 10)

/* How long the segment has been collecting. Message timestamps count where there are any, so that
 * replicas roll at the same place and old data that is copied in does not roll at every append. */
static int64_t waited_ms(const struct rw_segment *s, int64_t now_ms, int64_t max_timestamp)
{
    if (s->first_timestamp >= 0 && max_timestamp >= 0)
        return max_timestamp - s->first_timestamp;
    return (now_ms ? now_ms : rw_wall_ms(s->env->clock)) - s->created_ms;
}

/* A broker rejects timestamps far in the future, but the library cannot. There such a batch neither
 * ends a segment, nor keeps the segment that it begins open for ever. */
static bool is_too_old(const struct rw_log *log, const struct rw_segment *s, int64_t now_ms,
                       int64_t max_timestamp)
{
    const int64_t limit = log->config.segment_ms - s->jitter_ms;
    const int64_t waited = waited_ms(s, now_ms, max_timestamp);
    if (log->kind != RW_LOG_STANDALONE || (waited <= limit && waited >= -limit))
        return waited > limit;
    const int64_t now = rw_wall_ms(s->env->clock);
    if (s->first_timestamp > now)
        return max_timestamp <= now || waited > limit;
    return waited_ms(s, now, rw_min(max_timestamp, now)) > limit;
}

bool rw_log_should_roll(const struct rw_log *log, size_t before, uint64_t n, int64_t now_ms,
                        int64_t max_timestamp, int64_t last_offset)
{
    const struct rw_segment *s = rw_log_active(log);
    if (last_offset - s->base > INT32_MAX)
        return true;
    if (s->size == 0)
        return before > 0; /* what the segment's age is measured from comes alone */
    const struct rw_log_config *c = &log->config;
    return s->size + n > (uint64_t)c->segment_bytes || is_too_old(log, s, now_ms, max_timestamp) ||
           rw_index_count(&s->offsets) + before >= s->offsets.max ||
           /* One entry is kept back for the closing one. */
           rw_index_count(&s->times) + before + 1 >= s->times.max;
}

bool rw_log_has_room(const struct rw_log *log, uint64_t n)
{
    return n <= INT32_MAX - rw_log_active(log)->size;
}

int rw_log_write_snapshot(struct rw_log *log, int64_t offset, bool durable)
{
    int rc = rw_log_save_aborted(log); /* the next open looks for no aborts below a snapshot */
    if (rc || log->write.snapshot_at == offset || log->write.earlier == RW_PRODUCERS_AWAITED)
        return rc;
    struct rw_path path;
    rc = rw_path_of(&path, log->dir, offset, RW_SUFFIX_SNAPSHOT, NULL);
    if (rc)
        return rc;
    rw_buf_clear(&log->write.text);
    rw_producers_snapshot_encode(&log->write.producers, &log->write.text);
    if (log->write.text.failed)
        return RW_E_NOMEM;
    rc = rw_file_replace(log->env, path.s, log->write.text.p, log->write.text.n, durable);
    if (!rc)
        log->write.snapshot_at = offset;
    return rc;
}

static bool is_flushed(struct rw_log *log, const struct rw_segment *s)
{
    rw_log_lock(log);
    bool flushed = s->synced == s->size;
    rw_log_unlock(log);
    return flushed;
}

/* The metadata log is not served, but like the coordinators' it keeps a reserve. */
static bool is_brokers(const struct rw_log *log)
{
    return rw_log_is_served(log) || log->config.keep_reserved;
}

/* A writer that never flushes would keep every file open. */
static int sync_oldest_files(struct rw_log *log)
{
    if (!rw_file_cache_wants_sync(log->files.cache))
        return RW_OK;
    rw_log_take_token(log);
    int rc = rw_file_cache_sync_excess(log->files.cache);
    if (rc)
        rc = rw_log_fail(log, rc, "syncing a sealed segment", atomic_load(&log->state.durable));
    rw_log_give_token(log);
    return rc;
}

static int try_roll(struct rw_log *log, int64_t base, struct rw_segment *spare)
{
    RW_ASSERT(base >= atomic_load(&log->state.end));
    struct rw_segment *old = rw_log_active(log), *fresh = spare;
    if (base == old->base)
        return RW_OK;
    if (log->write.is_appending)
        return RW_E_AGAIN;
    rw_tail_drop(log);
    int rc = is_brokers(log) ? RW_OK : sync_oldest_files(log);
    if (!rc)
        rc = rw_log_seal(log, old);
    if (rc)
        return rc;
    const bool is_whole = !rw_log_has_damage_in(log, (struct rw_range){base - 1, base});
    rw_log_lock(log);
    old->next_base = base;
    old->is_whole = is_whole;
    rw_log_unlock(log);
    /* The indexes and the end must be on disk before the recovery point passes `base`. With
     * unsynced data, the next flush syncs them together with the data. A broker leaves them to it
     * in any case, since it rolls on an event loop. But if a truncation has left the end in a gap,
     * no flush is due, and only the closing entry tells that gap from a loss. */
    const bool ends_in_gap = !log->state.contiguous &&
                             rw_entry_end_offset(&old->batches.last) < atomic_load(&log->state.end);
    const bool defers = is_brokers(log) && old->size > 0 && !old->keep_tail && !ends_in_gap;
    const bool done = !defers && (is_flushed(log, old) || atomic_load(&log->state.durable) >= base);
    /* Without a manifest, a segment that lacks its batch index passes for old data, and an end that
     * a power failure has cost it for a gap. */
    const bool needs_names = !is_brokers(log) && !log->state.contiguous;
    rc = done || needs_names ? rw_log_sync_directory(log) : RW_OK;
    if (rc)
        return rc;
    if (done && (rc = rw_log_sync_sealed(log, old)) != RW_OK)
        return rc;
    if (defers)
        rw_log_write_aborted_of(log, old);
    rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = spare ? rw_segment_use_spare(spare, log->dir, &log->config)
                   : rw_segment_create(log, base, &log->config, &fresh);
    if (rc == RW_E_NOT_FOUND)
        return rw_log_fail(log, rc, "its directory was deleted or moved", base);
    if (rc)
        return rc == RW_E_IO ? rw_log_fail(log, rc, "creating a segment", base) : rc;
    rw_log_lock(log);
    old->sealed = true;
    if (defers && old->synced == old->size)
        old->synced--;
    rw_log_note_name_change(log);
    rw_log_push_segment(log, fresh);
    rw_log_unlock(log);
    rw_segment_deactivate(old);
    /* A flush that ran meanwhile took it for the active segment. */
    if (!defers && !done && is_flushed(log, old) && (rc = rw_log_sync_sealed(log, old)) != RW_OK)
        return rc;
    /* It can be had again by reading the log: a full disk must not stop the roll that retention
     * needs to free space. */
    rc = rw_log_write_snapshot(log, base, false);
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log", "no producer snapshot at roll",
                rw_kv_str("dir", log->dir), rw_kv_int("offset", base), rw_kv_code("error", rc));
    return RW_OK;
}

/* `spare` becomes the new segment; NULL: one is created. After a failure the old segment may grow,
 * so no later closing entry must name that base. */
static int roll_to(struct rw_log *log, int64_t base, struct rw_segment *spare)
{
    const int rc = try_roll(log, base, spare);
    rw_log_lock(log);
    rw_log_active(log)->next_base = 0;
    rw_log_unlock(log);
    return rc;
}

int rw_log_roll_at(struct rw_log *log, int64_t base)
{
    return roll_to(log, base, NULL);
}

int rw_log_roll_before_replay(struct rw_log *log, int64_t base)
{
    const int64_t snapshot_at = log->write.snapshot_at;
    log->write.snapshot_at = base;
    const int rc = roll_to(log, base, NULL);
    log->write.snapshot_at = snapshot_at;
    return rc;
}

/* Sealing frees the old segment's reserve for anybody to take, so the new one comes first. */
int rw_log_roll_with_reserve(struct rw_log *log, int64_t base)
{
    struct rw_segment *spare = NULL;
    /* After any other error the roll goes on without a reserve, and reports what is wrong. */
    if (log->config.keep_reserved &&
        rw_segment_create_spare(log, base, &log->config, RESERVE_BYTES, &spare) == RW_E_FULL)
        return RW_E_FULL;
    int rc = roll_to(log, base, spare);
    if (spare && spare != rw_log_active(log))
        rw_segment_discard_spare(spare, log->dir);
    return rc;
}

int rw_log_roll(struct rw_log *log)
{
    if (atomic_load(&log->files.failure))
        return RW_E_OFFLINE;
    if (log->read_only)
        return RW_E_PERM;
    if (rw_log_active(log)->size == 0)
        return RW_OK;
    return rw_log_roll_with_reserve(log, atomic_load(&log->state.end));
}
