/* The list of a log's segments. */
#include "log/state/state.h"

#include "base/assert.h"
#include "base/mem.h"

size_t rw_log_segment_at(const struct rw_log *log, int64_t offset)
{
    size_t lo = 0, hi = log->segments_n;
    while (hi - lo > 1) {
        size_t mid = lo + (hi - lo) / 2;
        if (log->segments[mid]->base <= offset)
            lo = mid;
        else
            hi = mid;
    }
    return lo;
}

int64_t rw_log_segment_end(const struct rw_log *log, size_t i)
{
    return i + 1 < log->segments_n ? log->segments[i + 1]->base : atomic_load(&log->end);
}

struct rw_segment *rw_log_hold(struct rw_log *log, int64_t offset, const struct rw_segment *after,
                               uint64_t *ret_size, int64_t *ret_next, bool *ret_last)
{
    rw_log_lock(log);
    size_t i = rw_log_segment_at(log, after && after->base > offset ? after->base : offset);
    /* What followed a segment that was replaced may have been merged into its replacement. */
    while (after && !after->replaced && i < log->segments_n &&
           log->segments[i]->base <= after->base)
        i++;
    struct rw_segment *s = i < log->segments_n ? log->segments[i] : NULL;
    if (s) {
        rw_segment_ref(s);
        *ret_size = s->size;
        *ret_last = i + 1 == log->segments_n;
        *ret_next = rw_log_segment_end(log, i);
    }
    rw_log_unlock(log);
    return s;
}

struct rw_file *rw_log_segment_file(const struct rw_log *log, size_t i, int64_t *ret_base)
{
    *ret_base = log->segments[i]->base;
    return log->segments[i]->file;
}

static int grow(struct rw_segment ***list, size_t n, size_t *cap)
{
    struct rw_segment **p = rw_array_grow(*list, n, cap, sizeof(struct rw_segment *));
    if (!p)
        return RW_E_NOMEM;
    *list = p;
    return RW_OK;
}

int rw_log_reserve_segment(struct rw_log *log)
{
    rw_log_lock(log);
    int rc = grow(&log->segments, log->segments_n, &log->segments_cap);
    rw_log_unlock(log);
    return rc;
}

void rw_log_push_segment(struct rw_log *log, struct rw_segment *segment)
{
    RW_ASSERT(log->segments_n < log->segments_cap);
    RW_ASSERT(!log->segments_n || rw_log_active(log)->base < segment->base);
    log->segments[log->segments_n++] = segment;
    log->bytes += segment->size;
}
