/* The start, the end and the durable offset of a log, and what else its handle tells at once. */
#include "log/state/state.h"
#include "base/assert.h"
#include "base/order.h"

int64_t rw_log_start(const struct rw_log *log)
{
    return atomic_load(&log->state.start);
}

int64_t rw_log_end(const struct rw_log *log)
{
    return atomic_load(&log->state.end);
}

int64_t rw_log_durable(const struct rw_log *log)
{
    return atomic_load(&log->state.durable);
}

void rw_log_set_end(struct rw_log *log, int64_t end)
{
    RW_ASSERT(end >= 0);
    atomic_store(&log->state.end, end);
}

void rw_log_set_start(struct rw_log *log, int64_t start, int64_t durable)
{
    RW_ASSERT(start <= rw_log_end(log) && durable <= rw_log_end(log));
    atomic_store(&log->state.start, start);
    atomic_store(&log->state.durable, rw_max(durable, start));
}

void rw_log_advance_start(struct rw_log *log, int64_t start)
{
    RW_ASSERT(start > rw_log_start(log) && start <= rw_log_end(log));
    rw_log_lock(log);
    atomic_store(&log->state.start, start);
    rw_log_trim_epochs(log);
    rw_log_unlock(log);
    rw_log_forget_damage(log, (struct rw_range){0, start});
}

void rw_log_restore_start(struct rw_log *log, int64_t start)
{
    rw_log_lock(log);
    atomic_store(&log->state.start, rw_max(start, log->state.segments[0]->base));
    rw_log_unlock(log);
}

void rw_log_publish(struct rw_log *log, uint64_t bytes, int64_t end)
{
    RW_ASSERT(end > rw_log_end(log));
    rw_log_active(log)->size += bytes;
    log->state.bytes += bytes;
    atomic_store(&log->state.end, end);
}

void rw_log_cut_offsets(struct rw_log *log, int64_t end)
{
    rw_log_lock(log);
    atomic_store(&log->state.end, end);
    if (atomic_load(&log->state.start) > end)
        atomic_store(&log->state.start, end);
    if (atomic_load(&log->state.durable) > end)
        atomic_store(&log->state.durable, end);
    rw_log_truncate_epochs(log, end);
    log->state.skipped_below = rw_min(log->state.skipped_below, end);
    log->state.patched.below = rw_min(log->state.patched.below, end);
    log->state.undecided.below =
        log->state.manifest.replay_from < end ? rw_min(log->state.undecided.below, end) : 0;
    rw_log_unlock(log);
    rw_log_note_adopted(log);
    rw_log_note_number(log, &log->state.manifest.dropped_below,
                       rw_min(log->state.manifest.dropped_below, end));
    rw_log_forget_offsets(log, (struct rw_range){end, INT64_MAX});
    if (log->state.manifest.replay_from >= end)
        rw_log_forget_unread_producers(log);
}

void rw_log_restart_with(struct rw_log *log, struct rw_segment *first)
{
    RW_ASSERT(log->state.segments_n == 0);
    struct rw_manifest *m = &log->state.manifest;
    rw_log_lock(log);
    rw_log_push_segment(log, first);
    rw_log_note_name_change(log);
    atomic_store(&log->state.start, first->base);
    atomic_store(&log->state.end, first->base);
    atomic_store(&log->state.durable, first->base);
    rw_epochs_clear(&log->state.epochs);
    m->first = first->base;
    m->deleted_below = 0;
    m->offloaded = (struct rw_offloaded){0};
    m->replay_from = INT64_MAX;
    m->gaps.n = m->damage.n = 0;
    m->must_be_copied = false;
    log->state.manifest_file.is_dirty = true;
    rw_log_unlock(log);
}

/* A reader that loads the start first always sees start <= end. */
void rw_log_mirror_offsets(struct rw_log *log, int64_t start, int64_t intact_end)
{
    RW_ASSERT(log->read_only);
    start = rw_max(start, log->state.segments[0]->base);
    const int64_t end = rw_max(rw_max(intact_end, atomic_load(&log->state.corrupt_end)), start);
    if (end < atomic_load(&log->state.start))
        atomic_store(&log->state.start, start);
    atomic_store(&log->state.end, end);
    atomic_store(&log->state.durable, end);
    atomic_store(&log->state.start, start);
}

void rw_log_set_corrupt_end(struct rw_log *log, int64_t end)
{
    atomic_store(&log->state.corrupt_end, end);
}

int64_t rw_log_recovery_point(const struct rw_log *log)
{
    rw_log_lock(log);
    int64_t point = atomic_load(&log->state.durable);
    if (log->state.deleted_unsynced.first < point)
        point = log->state.deleted_unsynced.first;
    rw_log_unlock(log);
    return point;
}

uint64_t rw_log_bytes(const struct rw_log *log)
{
    rw_log_lock(log);
    uint64_t bytes = log->state.bytes;
    rw_log_unlock(log);
    return bytes;
}

size_t rw_log_segments(const struct rw_log *log)
{
    rw_log_lock(log);
    size_t n = log->state.segments_n;
    rw_log_unlock(log);
    return n;
}

int32_t rw_log_latest_epoch(const struct rw_log *log)
{
    rw_log_lock(log);
    int32_t epoch = rw_epochs_latest(&log->state.epochs);
    rw_log_unlock(log);
    return epoch;
}

struct rw_uuid rw_log_topic_id(const struct rw_log *log)
{
    return log->topic_id;
}

const char *rw_log_dir(const struct rw_log *log)
{
    return log->dir;
}
