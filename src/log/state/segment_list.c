/* The list of a log's segments. */
#include "log/state/state.h"

#include "base/assert.h"
#include "base/mem.h"

size_t rw_log_segment_at(const struct rw_log *log, int64_t offset)
{
    size_t lo = 0, hi = log->state.segments_n;
    while (hi - lo > 1) {
        size_t mid = lo + (hi - lo) / 2;
        if (log->state.segments[mid]->base <= offset)
            lo = mid;
        else
            hi = mid;
    }
    return lo;
}

int64_t rw_log_segment_end(const struct rw_log *log, size_t i)
{
    return i + 1 < log->state.segments_n ? log->state.segments[i + 1]->base
                                         : atomic_load(&log->state.end);
}

struct rw_segment *rw_log_hold(struct rw_log *log, int64_t offset, const struct rw_segment *after,
                               uint64_t *ret_size, int64_t *ret_next, bool *ret_last)
{
    rw_log_lock(log);
    size_t i = rw_log_segment_at(log, after && after->base > offset ? after->base : offset);
    /* What followed a segment that was replaced may have been merged into its replacement. */
    while (after && !after->replaced && i < log->state.segments_n &&
           log->state.segments[i]->base <= after->base)
        i++;
    struct rw_segment *s = i < log->state.segments_n ? log->state.segments[i] : NULL;
    if (s) {
        rw_segment_ref(s);
        *ret_size = s->size;
        *ret_last = i + 1 == log->state.segments_n;
        *ret_next = rw_log_segment_end(log, i);
    }
    rw_log_unlock(log);
    return s;
}

struct rw_file *rw_log_segment_file(const struct rw_log *log, size_t i, int64_t *ret_base)
{
    *ret_base = log->state.segments[i]->base;
    return log->state.segments[i]->file;
}

int rw_log_reserve_segment(struct rw_log *log)
{
    rw_log_lock(log);
    struct rw_segment **grown =
        rw_array_grow(log->state.segments, log->state.segments_n, &log->state.segments_cap,
                      sizeof(struct rw_segment *));
    if (grown)
        log->state.segments = grown;
    rw_log_unlock(log);
    return grown ? RW_OK : RW_E_NOMEM;
}

void rw_log_push_segment(struct rw_log *log, struct rw_segment *segment)
{
    RW_ASSERT(log->state.segments_n < log->state.segments_cap);
    RW_ASSERT(!log->state.segments_n || rw_log_active(log)->base < segment->base);
    log->state.segments[log->state.segments_n++] = segment;
    log->state.bytes += segment->size;
}

void rw_log_replace_segments(struct rw_log *log, size_t at, size_t n, struct rw_segment *with)
{
    RW_ASSERT(at + n <= log->state.segments_n && (n > 0 || !with));
    struct rw_segment **list = log->state.segments;
    const size_t added = with != NULL;
    for (size_t i = at; i < at + n; i++) {
        log->state.bytes -= list[i]->size;
        rw_segment_unref(list[i]);
    }
    memmove(list + at + added, list + at + n,
            (log->state.segments_n - at - n) * sizeof(struct rw_segment *));
    log->state.segments_n -= n - added;
    if (with) {
        list[at] = with;
        log->state.bytes += with->size;
    }
}

void rw_log_resize_active(struct rw_log *log, uint64_t size)
{
    RW_ASSERT(log->read_only);
    log->state.bytes = log->state.bytes - rw_log_active(log)->size + size;
    rw_log_active(log)->size = size;
}

void rw_log_exchange_segments(struct rw_log *log, struct rw_log *other)
{
    RW_ASSERT(log->read_only && other->read_only);
    struct rw_segment **old = log->state.segments;
    const size_t old_n = log->state.segments_n;
    for (size_t i = 0; i < old_n; i++)
        old[i]->replaced = true;
    log->state.segments = other->state.segments;
    log->state.segments_n = other->state.segments_n;
    log->state.segments_cap = other->state.segments_cap;
    log->state.bytes = other->state.bytes;
    log->state.manifest.damage = other->state.manifest.damage;
    other->state.segments = old;
    other->state.segments_n = old_n;
}
