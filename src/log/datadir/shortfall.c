/* See shortfall.h. */
#include "log/datadir/shortfall.h"

#include "base/assert.h"
#include "base/order.h"

/* Percentages are of the disk; the last three are shortfalls. */
enum { MARGIN_PERCENT = 5, THROTTLE_PERCENT = 1, ACCEPT_PERCENT = 3, REJECT_PERCENT = 4 };
enum { THROTTLE_MAX_MS = 1000, SEGMENTS_PER_DISK = 1024, SEGMENT_BYTES_MIN = 1048576 };

int64_t rw_disk_shortfall_of(uint64_t total, int64_t room)
{
    return total ? rw_max((int64_t)(total / 100 * MARGIN_PERCENT) - room, 0) : 0;
}

int64_t rw_disk_shortfall_step(struct rw_disk_shortfall *s,
                               const struct rw_disk_shortfall_facts *facts)
{
    RW_ASSERT(facts->shortfall >= 0 && facts->deleted_bytes >= 0);
    if (facts->shortfall == 0) {
        *s = (struct rw_disk_shortfall){0};
        return 0;
    }
    const int64_t allowance = facts->log_bytes - facts->shortfall;
    const int64_t fall = s->rounds++ ? s->allowance - allowance : facts->deleted_bytes;
    if (s->awaited == 0 || facts->now_us - s->awaited_since_us > RW_DISK_SHORTFALL_PATIENCE_US) {
        s->awaited = 0;
        s->awaited_since_us = facts->now_us;
    }
    s->allowance = allowance;
    s->awaited = rw_max(s->awaited + rw_min(fall, facts->deleted_bytes), 0);
    return rw_max(facts->shortfall - s->awaited, 0);
}

void rw_disk_brake_step(struct rw_disk_brake *b, uint64_t total, int64_t shortfall)
{
    const double percent = total ? 100.0 * (double)shortfall / (double)total : 0;
    const double part = (percent - THROTTLE_PERCENT) / (REJECT_PERCENT - THROTTLE_PERCENT);
    b->rejects = percent >= (b->rejects ? ACCEPT_PERCENT : REJECT_PERCENT);
    b->throttle_ms = part >= 1 ? THROTTLE_MAX_MS : part > 0 ? (int32_t)(part * THROTTLE_MAX_MS) : 0;
}

int64_t rw_disk_segment_bytes(uint64_t total, int64_t configured)
{
    const int64_t limit = rw_max((int64_t)(total / SEGMENTS_PER_DISK), SEGMENT_BYTES_MIN);
    return total ? rw_min(configured, limit) : configured;
}
