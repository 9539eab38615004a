/*
 * librdkafka checks no CRC by default, and no client can check a base offset or a leader epoch. So
 * a broker's log reads what it is about to hand out, unless checked.h knows it.
 */
#include "log/read/read.h"

enum { CHUNK_BYTES = 128 << 10, HEADERS_BYTES = 4 << 10 };

static struct rw_stretch unchecked_part(struct rw_log *log, struct rw_segment *s, uint64_t from,
                                        uint64_t to)
{
    const int64_t now_us = rw_mono_us(log->env->clock);
    rw_log_lock(log);
    const struct rw_stretch rest = rw_checked_rest(&s->checked, from, to, s->size, now_us);
    rw_log_unlock(log);
    return rest;
}

uint64_t rw_log_unchecked_bytes(struct rw_log *log, struct rw_segment *s, uint64_t from,
                                uint64_t to)
{
    if (!rw_log_is_served(log))
        return 0;
    const struct rw_stretch rest = unchecked_part(log, s, from, to);
    return rest.to - rest.from;
}

void rw_log_forget_checked(struct rw_log *log, struct rw_segment *s, uint64_t from, uint64_t to)
{
    rw_log_lock(log);
    rw_checked_forget(&s->checked, from, to, s->size);
    rw_log_unlock(log);
}

/* Ends the stretch behind its last intact batch. */
static int check_batches(struct rw_scan *scan, bool has_crcs, struct rw_stretch *stretch)
{
    const uint64_t end = stretch->to;
    const uint8_t *bytes;
    int rc = RW_OK;
    for (stretch->to = stretch->from; !rc && stretch->to < end;) {
        rc = rw_scan_next(scan);
        if (rc != 1)
            return rc ? rc : RW_E_SHORT;
        rc = has_crcs ? rw_scan_check(scan, &bytes) : RW_OK;
        if (!rc) {
            stretch->to = scan->next;
            stretch->next_offset = scan->offset;
        }
    }
    return rc;
}

/* The damage is reported when it is asked for. */
static int end_before_damage(struct rw_log_range *range, const struct rw_stretch *intact, int rc)
{
    if (rc != RW_E_CORRUPT && rc != RW_E_SHORT)
        return rc;
    range->n = (size_t)(intact->to - range->at);
    range->more = true;
    return range->n ? RW_OK : RW_E_CORRUPT;
}

int rw_log_check_headers(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                         struct rw_log_range *range)
{
    struct rw_scan scan;
    struct rw_stretch stretch = {.from = range->at, .to = range->at + range->n};
    rw_log_scan(log, s, stretch.from, size, below, NULL, HEADERS_BYTES, &scan);
    const int rc = check_batches(&scan, false, &stretch);
    rw_scan_deinit(&scan);
    return end_before_damage(range, &stretch, rc);
}

int rw_log_check_range(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                       struct rw_log_range *range)
{
    struct rw_scan scan;
    struct rw_stretch stretch = unchecked_part(log, s, range->at, range->at + range->n);
    const uint64_t bytes = stretch.to - stretch.from;
    if (bytes == 0)
        return RW_OK;
    rw_log_scan(log, s, stretch.from, size, below, NULL,
                bytes < CHUNK_BYTES ? (size_t)bytes + HEADERS_BYTES : CHUNK_BYTES, &scan);
    if (stretch.next_offset >= 0)
        rw_scan_continue(&scan, stretch.next_offset);
    const int rc = check_batches(&scan, true, &stretch);
    rw_scan_deinit(&scan);
    /* From its end: a slow check would expire before it is done, and all who wait would repeat it.
     */
    stretch.since_us = rw_mono_us(log->env->clock);
    rw_log_lock(log);
    if (stretch.from < stretch.to)
        rw_checked_add(&s->checked, stretch);
    rw_log_unlock(log);
    return end_before_damage(range, &stretch, rc);
}
