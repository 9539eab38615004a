/* See progress.h. Invariant of each partition: next <= end. */
#include "cli/ship/progress.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"

int64_t rw_ship_progress_low(const struct rw_ship_progress *p)
{
    int64_t low = p->n > 0 ? INT64_MAX : p->committed;
    for (int32_t i = 0; i < p->n; i++)
        low = rw_min(low, p->partitions[i].next);
    return low;
}

int64_t rw_ship_progress_high(const struct rw_ship_progress *p)
{
    int64_t high = p->committed;
    for (int32_t i = 0; i < p->n; i++)
        high = rw_max(high, p->partitions[i].end);
    return high;
}

bool rw_ship_progress_is_in_doubt(const struct rw_ship_progress *p)
{
    for (int32_t i = 0; i < p->n; i++)
        if (rw_ship_partition_is_in_doubt(&p->partitions[i]))
            return true;
    return false;
}

void rw_ship_progress_raise(struct rw_ship_progress *p, int64_t offset)
{
    for (int32_t i = 0; i < p->n; i++) {
        p->partitions[i].next = rw_max(p->partitions[i].next, offset);
        p->partitions[i].end = rw_max(p->partitions[i].end, offset);
    }
}

void rw_ship_progress_lower(struct rw_ship_progress *p, int64_t offset)
{
    p->committed = rw_min(p->committed, offset);
    for (int32_t i = 0; i < p->n; i++) {
        p->partitions[i].next = rw_min(p->partitions[i].next, offset);
        p->partitions[i].end = rw_min(p->partitions[i].end, offset);
    }
}

void rw_ship_progress_resize(struct rw_ship_progress *p, int32_t n)
{
    const int64_t low = rw_ship_progress_low(p);
    RW_ASSERT(n > 0 && low == rw_ship_progress_high(p));
    p->partitions = rw_realloc_array(p->partitions, (size_t)n, sizeof(*p->partitions));
    for (int32_t i = p->n; i < n; i++)
        p->partitions[i] = (struct rw_ship_partition){.next = low, .end = low};
    p->n = n;
}
