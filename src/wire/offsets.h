/* The special timestamps of ListOffsets, and what its answers say of a reader's lag. */
#pragma once

#include <stdint.h>

enum { RW_OFFSET_LATEST = -1, RW_OFFSET_EARLIEST = -2 };

/* How many offsets of a partition lie at or behind `next`. What retention has removed does not
 * count, so a reader without a commit (-1) has them all. -1: the start or the end is not known. */
static inline int64_t rw_lag(int64_t next, int64_t start, int64_t end)
{
    const int64_t from = next > start ? next : start;
    return start < 0 || end < 0 ? -1 : end > from ? end - from : 0;
}

/* How many offsets were deleted before a reader at `next` had read them. A consumer group's lag is
 * the sum of both, as in Kafka's tools, so that a loss does not look like progress. */
static inline int64_t rw_lag_deleted(int64_t next, int64_t start)
{
    return next >= 0 && start > next ? start - next : 0;
}
