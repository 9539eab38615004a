/*
 * Retention: which segments go. To decide is the writer's and touches no file: the start moves, and
 * the segments leave the list (state/deleted.c). Deletion is always from the oldest on, so that
 * offsets stay contiguous.
 *
 * Order: what lies below the log start, then size, then time (Kafka's deleteOldSegments).
 *
 * An index is a hint, and to delete on a hint is to lose data: a segment goes for its time when its
 * batches said so, in this process or when they were looked at for this (rw_log_check_times).
 */
#include "log/compact/files.h"

#include "base/assert.h"
#include "base/order.h"
#include "log/retention/oldest.h"
#include "log/write/producers_tiered.h"
#include "log/retention/tiered.h"
#include "log/retention/trimmed.h"

/* The log always keeps one: the active segment goes only after a new one was started. */
static int keep_one_behind(struct rw_log *log, size_t n)
{
    return n == log->state.segments_n ? rw_log_roll_at(log, atomic_load(&log->state.end)) : RW_OK;
}

static int remove_first(struct rw_log *log, size_t n, bool is_for_all)
{
    if (!n)
        return RW_OK;
    int rc = keep_one_behind(log, n);
    if (!rc)
        rc = rw_log_take_out_first(log, n);
    if (rc)
        return rc;
    if (is_for_all)
        rw_log_note_deleted(log);
    return rw_log_drop_snapshots(log, log->state.segments[0]->base, INT64_MAX);
}

static int delete_first(struct rw_log *log, size_t n)
{
    return remove_first(log, n, true);
}

int64_t rw_log_deleted_below(const struct rw_log *log)
{
    return log->state.manifest.deleted_below;
}

int rw_log_store_deleted_below(struct rw_log *log, int64_t offset)
{
    rw_log_raise_deleted(log, offset);
    return offset > 0 ? rw_log_store_damage(log) : RW_OK; /* an earlier attempt may have failed */
}

/* How many of the first segments lie wholly below the log start. Never the active one. */
static size_t below_start(const struct rw_log *log)
{
    size_t n = 0;
    while (!log->compact.pass && n + 1 < log->state.segments_n &&
           log->state.segments[n + 1]->base <= atomic_load(&log->state.start))
        n++;
    return n;
}

static bool may_delete(const struct rw_log *log, size_t i, int64_t below)
{
    bool last = i + 1 == log->state.segments_n;
    int64_t upper = last ? atomic_load(&log->state.end) : log->state.segments[i + 1]->base;
    return !log->compact.pass && upper <= below &&
           !(last && (log->state.segments[i]->size == 0 || log->write.is_appending));
}

static size_t above_size(const struct rw_log *log, int64_t below)
{
    if (log->config.retention_bytes < 0 ||
        log->state.bytes <= (uint64_t)log->config.retention_bytes)
        return 0;
    uint64_t excess = log->state.bytes - (uint64_t)log->config.retention_bytes;
    size_t n = 0;
    while (n < log->state.segments_n && may_delete(log, n, below) &&
           log->state.segments[n]->size <= excess) {
        excess -= log->state.segments[n]->size;
        n++;
    }
    return n;
}

/* An active segment that is alone would be started anew for every append (retention.bytes=0): that
 * has time until rw_log_retain() is called for the age. */
bool rw_log_is_too_large(const struct rw_log *log, int64_t below)
{
    return log->config.cleanup_delete && log->state.segments_n > 1 && above_size(log, below) > 0;
}

static int64_t expired_before_ms(const struct rw_log *log, int64_t now_ms)
{
    const int64_t age_max_ms = now_ms < 0 ? -1 : rw_log_age_max_ms(&log->config, now_ms);
    return age_max_ms < 0 ? INT64_MIN : now_ms - age_max_ms;
}

/* INT64_MAX: not known. */
static int64_t modified_ms(const struct rw_log *log, const struct rw_segment *s)
{
    struct rw_stat st;
    return rw_segment_stat(log->env, log->dir, s->base, &st) ? INT64_MAX : st.mtime_ms;
}

/* What its age is counted from. The library accepts any timestamp, and one in the future would keep
 * this segment and all later ones. */
static int64_t dated_ms(struct rw_log *log, const struct rw_segment *s)
{
    const int64_t newest = rw_log_newest_ms(log, s);
    const bool is_future = log->kind == RW_LOG_STANDALONE && newest > rw_wall_ms(log->env->clock);
    return is_future ? modified_ms(log, s) : newest;
}

/* INT64_MAX while only an index vouches for it. */
static int64_t newest_of(struct rw_log *log, const struct rw_segment *s)
{
    rw_log_lock(log);
    bool certain = !s->times_trusted;
    rw_log_unlock(log);
    return certain ? dated_ms(log, s) : INT64_MAX;
}

static size_t too_old(struct rw_log *log, int64_t before_ms, int64_t below)
{
    size_t n = 0;
    while (n < log->state.segments_n && may_delete(log, n, below) &&
           newest_of(log, log->state.segments[n]) < before_ms)
        n++;
    return n;
}

/* The first segment that would be deleted on its index's word; the caller unrefs it. NULL: none. */
static struct rw_segment *hold_uncertain(struct rw_log *log, int64_t before_ms, uint64_t *ret_size,
                                         int64_t *ret_end)
{
    for (size_t i = 0;; i++) {
        rw_log_lock(log);
        struct rw_segment *s = i < log->state.segments_n ? log->state.segments[i] : NULL;
        const bool is_uncertain = s && s->times_trusted;
        if (s) {
            rw_segment_ref(s);
            *ret_size = s->size;
            *ret_end = rw_log_segment_end(log, i);
        }
        rw_log_unlock(log);
        const bool is_old = s && dated_ms(log, s) < before_ms;
        if (is_old && is_uncertain)
            return s;
        if (s)
            rw_segment_unref(s);
        if (!is_old)
            return NULL;
    }
}

static int see_times(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t end)
{
    struct rw_scan scan;
    int64_t newest = -1, at = -1;
    int rc;
    if (log->is_replica && rw_log_has_damage_in(log, (struct rw_range){s->base, end}))
        return RW_E_CORRUPT; /* the others would delete their intact batches too */
    rw_log_scan(log, s, 0, size, end, NULL, 64u << 10, &scan);
    while ((rc = rw_scan_next_readable(&scan)) == 1)
        if (scan.batch.max_timestamp > newest) {
            newest = scan.batch.max_timestamp;
            at = rw_batch_last_offset(&scan.batch);
        }
    rw_scan_deinit(&scan);
    if (rc < 0)
        return rc;
    rw_log_lock(log);
    if (newest > s->max_timestamp) {
        s->max_timestamp = newest;
        s->max_timestamp_offset = at;
    }
    s->times_trusted = false;
    rw_log_unlock(log);
    return RW_OK;
}

void rw_log_check_times_before(struct rw_log *log, int64_t before_ms)
{
    struct rw_segment *s;
    uint64_t size;
    int64_t end;
    int rc = RW_OK;
    while (!rc && (s = hold_uncertain(log, before_ms, &size, &end))) {
        rc = see_times(log, s, size, end);
        if (rc)
            rw_diag(log->env->diag, RW_WARN, "log", "cannot tell how old a segment is: it is kept",
                    rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base),
                    rw_kv_code("error", rc));
        rw_segment_unref(s);
    }
}

void rw_log_check_times(struct rw_log *log, int64_t now_ms)
{
    rw_log_lock(log);
    const int64_t before_ms = expired_before_ms(log, now_ms);
    rw_log_unlock(log);
    rw_log_check_times_before(log, before_ms);
}

bool rw_log_old_segment(struct rw_log *log, size_t i, int64_t below,
                        struct rw_old_segment *ret_segment)
{
    if (i >= log->state.segments_n || !may_delete(log, i, below))
        return false;
    const struct rw_segment *s = log->state.segments[i];
    const int64_t end = rw_log_segment_end(log, i);
    if (log->is_replica && rw_log_has_damage_in(log, (struct rw_range){s->base, end}))
        return false; /* see_times() cannot tell its age */
    *ret_segment = (struct rw_old_segment){
        end, rw_min(rw_log_newest_ms(log, s), modified_ms(log, s)), (int64_t)s->size};
    return true;
}

int rw_log_delete_before(struct rw_log *log, int64_t before_ms, int64_t below, bool is_for_all)
{
    RW_ASSERT(!log->read_only);
    size_t n = 0;
    while (n < log->state.segments_n && may_delete(log, n, below) &&
           (newest_of(log, log->state.segments[n]) < before_ms ||
            modified_ms(log, log->state.segments[n]) < before_ms))
        n++;
    return rw_log_state(log) ? RW_E_OFFLINE : remove_first(log, n, is_for_all);
}

int rw_log_retain(struct rw_log *log, int64_t now_ms, int64_t below, int *ret_deleted)
{
    if (atomic_load(&log->files.failure))
        return RW_E_OFFLINE;
    if (log->read_only)
        return RW_E_PERM;
    rw_log_expire_producers(log, now_ms);
    size_t total = 0, n = below_start(log);
    int rc = delete_first(log, n);
    total += n;
    if (!rc && log->config.cleanup_delete) {
        n = above_size(log, below);
        rc = delete_first(log, n);
        total += n;
    }
    if (!rc && log->config.cleanup_delete) {
        n = too_old(log, expired_before_ms(log, now_ms), below);
        rc = delete_first(log, n);
        total += n;
    }
    if (!rc && ret_deleted)
        *ret_deleted = (int)total;
    return rc;
}

/* An index's word for the age is enough here: the records are not lost. Damage is filled by
 * leaving its segment, and those before it, to the bucket. */
static bool is_to_drop(struct rw_log *log, const struct rw_segment *s, uint64_t rest,
                       int64_t now_ms, const struct rw_log_drop *drop)
{
    if (drop->bytes_max >= 0 && rest >= (uint64_t)drop->bytes_max)
        return true;
    if (s->base < drop->below && rw_log_has_damage_in(log, (struct rw_range){s->base, drop->below}))
        return true;
    return drop->age_max_ms >= 0 && now_ms - rw_log_newest_ms(log, s) > drop->age_max_ms;
}

/* The records still count, and so do their producers. Until the segments have lost their names, a
 * crash brings them back and may take the new snapshot: the old ones go with the next drop. */
static int drop_first(struct rw_log *log, size_t n, int64_t now_ms, int64_t stamp, int *deleted)
{
    int rc = keep_one_behind(log, n);
    while (!rc && n > 0 && !rw_log_keep_producers(log, n, now_ms))
        n--;
    if (!rc && n > 0)
        rc = rw_log_take_out_first(log, n);
    if (rc || n == 0)
        return rc;
    *deleted += (int)n;
    rw_log_raise_offloaded(log, (struct rw_offloaded){log->state.segments[0]->base, stamp});
    return rw_log_drop_snapshots(log, rw_log_first_named(log)->base, INT64_MAX);
}

struct rw_offloaded rw_log_offloaded(const struct rw_log *log)
{
    return log->state.manifest.offloaded;
}

int rw_log_store_offloaded(struct rw_log *log, struct rw_offloaded offloaded)
{
    rw_log_raise_offloaded(log, offloaded);
    return offloaded.below > 0 ? rw_log_store_damage(log) : RW_OK;
}

int rw_log_drop(struct rw_log *log, int64_t now_ms, const struct rw_log_drop *drop, int *deleted)
{
    if (atomic_load(&log->files.failure))
        return RW_E_OFFLINE;
    uint64_t rest = log->state.bytes;
    size_t n = 0;
    bool is_due = false;
    for (; n < log->state.segments_n; n++) {
        rest -= log->state.segments[n]->size;
        is_due = is_to_drop(log, log->state.segments[n], rest, now_ms, drop);
        if (!is_due || !may_delete(log, n, drop->below))
            break;
    }
    const bool rolls = drop->rolls && is_due && n + 1 == log->state.segments_n;
    const int rc = drop_first(log, n, now_ms, drop->stamp, deleted);
    return !rc && rolls ? rw_log_roll(log) : rc;
}

int rw_log_trim(struct rw_log *log, int64_t offset)
{
    if (atomic_load(&log->files.failure))
        return RW_E_OFFLINE;
    if (log->read_only)
        return RW_E_PERM;
    if (offset > atomic_load(&log->state.end))
        return RW_E_RANGE;
    if (offset <= atomic_load(&log->state.start))
        return RW_OK;
    rw_log_advance_start(log, offset);
    return delete_first(log, below_start(log));
}

/* A roll costs several syncs, which a log that is trimmed after every record must not pay each
 * time. */
static bool is_worth_a_roll(const struct rw_log *log, uint64_t segment_bytes)
{
    enum { BYTES_MIN = 1 << 20 };
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_space space;
    return segment_bytes >= BYTES_MIN ||
           (vfs->ops->space(vfs, log->dir, &space) == RW_OK && space.available < BYTES_MIN);
}

int rw_log_free_trimmed(struct rw_log *log, int *deleted)
{
    const struct rw_segment *active = rw_log_active(log);
    const int64_t start = atomic_load(&log->state.start);
    const int64_t trimmed = start - active->base, kept = atomic_load(&log->state.end) - start;
    if (trimmed <= 0 || trimmed < kept || !is_worth_a_roll(log, active->size))
        return RW_OK;
    const int rc = rw_log_roll(log);
    if (rc)
        return rc;
    const size_t n = below_start(log);
    *deleted += (int)n;
    return delete_first(log, n);
}

void rw_log_undo_trim(struct rw_log *log, int64_t start)
{
    rw_log_restore_start(log, start);
}
