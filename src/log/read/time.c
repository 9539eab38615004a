/*
 * Reading by time: which offset is the first at or after a timestamp, and which record is the
 * youngest. The time index leads to a batch, the records of that batch give the exact answer.
 */
#include "log/read/read.h"

#define CHUNK (64u << 10)

/* Position to scan from for the first timestamp >= ts: where every earlier record is older. Of the
 * entries that are older themselves: one with ts itself, when it is damaged, may name a later batch
 * that has it too. */
static uint64_t start_position(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t end,
                               int64_t ts)
{
    uint8_t bytes[RW_TIME_ENTRY_SIZE];
    int hinted = ts > 0 ? rw_log_hint(log, &s->times, RW_TIME_FIELD, ts - 1, bytes) : 0;
    if (hinted < 0)
        rw_log_repair_indexes(log, s);
    if (hinted != 1)
        return 0;
    struct rw_locate at = {.at = size};
    const struct rw_time_entry e = rw_time_entry_decode(bytes);
    const int64_t offset = s->base + e.relative;
    const bool possible = e.relative >= 0 && offset < atomic_load(&log->state.end);
    int rc = possible ? rw_log_locate(log, s, size, end, offset, &at) : RW_OK;
    /* A wrong hint costs time only: the entry says the largest timestamp of its batch. */
    if (!rc && at.at < size && at.batch.max_timestamp == e.timestamp)
        return at.at;
    if (!possible || (!rc && at.at < size))
        rw_log_repair_indexes(log, s);
    return 0;
}

/* The first record of the current batch that wants() accepts. 1: found. */
static int find_record(struct rw_scan *scan, struct rw_records *records, int64_t ts, int64_t from,
                       struct rw_log_position *ret_position)
{
    const uint8_t *body;
    int rc = rw_scan_check(scan, &body);
    if (!rc)
        rc = rw_records_open(records, body, rw_batch_size(&scan->batch));
    if (rc)
        return rc;
    struct rw_record record;
    while ((rc = rw_records_next(records, &record)) == 1)
        if (record.timestamp >= ts && record.offset >= from) {
            *ret_position =
                (struct rw_log_position){record.offset, record.timestamp, scan->batch.leader_epoch};
            return 1;
        }
    return rc;
}

/* 1: found. 0: not in this segment. */
static int find_in_segment(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t end,
                           int64_t ts, int64_t below, struct rw_log_position *ret_position)
{
    struct rw_scan scan;
    struct rw_records records = {0};
    int64_t from = atomic_load(&log->state.start);
    rw_log_scan(log, s, start_position(log, s, size, end, ts), size, end, NULL, CHUNK, &scan);
    int rc = 1, found = 0;
    while (rc == 1 && !found) {
        rc = rw_scan_next_readable(&scan);
        if (rc != 1 || rw_batch_last_offset(&scan.batch) >= below)
            break;
        if (scan.batch.max_timestamp < ts || rw_batch_last_offset(&scan.batch) < from)
            continue;
        found = find_record(&scan, &records, ts, from, ret_position);
        /* A damaged batch can not be the answer; the reader will hear of it when it gets there. */
        if (found == RW_E_CORRUPT)
            found = 0;
    }
    rw_records_deinit(&records);
    rw_scan_deinit(&scan);
    return found ? found : (rc < 0 ? rc : 0);
}

int rw_log_find_time(struct rw_log *log, int64_t ts, int64_t below,
                     struct rw_log_position *ret_position)
{
    struct rw_segment *s = NULL;
    int64_t next = 0;
    bool last = true;
    int rc = 0;
    do {
        uint64_t size;
        struct rw_segment *held =
            rw_log_hold(log, atomic_load(&log->state.start), s, &size, &next, &last);
        rw_segment_unref(s);
        s = held;
        if (!s)
            break;
        rw_log_lock(log);
        bool may = s->max_timestamp >= ts;
        rw_log_unlock(log);
        if (may && size)
            rc = find_in_segment(log, s, size, next, ts, below, ret_position);
    } while (!rc && !last && next < below);
    rw_segment_unref(s);
    if (rc == 0)
        *ret_position = (struct rw_log_position){-1, -1, -1};
    return rc < 0 ? rc : RW_OK;
}

/* A segment that is held, and the largest timestamp in it (-1: none), which the batch with `offset`
 * has. */
struct newest {
    struct rw_segment *s; /* NULL: none */
    uint64_t size;
    int64_t end;
    int64_t timestamp, offset;
};

/* Of the segments that begin in [base, below) the first one with the largest timestamp. */
static struct newest hold_newest(struct rw_log *log, int64_t base, int64_t below)
{
    struct newest best = {.timestamp = -1, .offset = -1};
    rw_log_lock(log);
    for (size_t i = 0; i < log->state.segments_n; i++) {
        struct rw_segment *s = log->state.segments[i];
        if (s->base >= base && s->base < below && s->max_timestamp > best.timestamp)
            best = (struct newest){s, s->size, rw_log_segment_end(log, i), s->max_timestamp,
                                   s->max_timestamp_offset};
    }
    if (best.s)
        rw_segment_ref(best.s);
    rw_log_unlock(log);
    return best;
}

/* The largest timestamp of the current batch's records from offset `from` on; -1: none, or
 * damaged. */
static int newest_record(struct rw_scan *scan, int64_t from, int64_t *ret_timestamp)
{
    struct rw_records records = {0};
    struct rw_record record;
    const uint8_t *body;
    int64_t newest = -1;
    int rc = rw_scan_check(scan, &body);
    if (!rc)
        rc = rw_records_open(&records, body, rw_batch_size(&scan->batch));
    if (!rc)
        while ((rc = rw_records_next(&records, &record)) == 1)
            if (record.offset >= from && record.timestamp > newest)
                newest = record.timestamp;
    rw_records_deinit(&records);
    if (rw_read_has_failed(rc))
        return rc;
    *ret_timestamp = newest;
    return RW_OK;
}

/* Where to look from, to know the newest below `below`: the last time entry before it tells of
 * everything up to its batch. */
static uint64_t skip_known(struct rw_log *log, struct newest *part, int64_t below)
{
    uint8_t bytes[RW_TIME_ENTRY_SIZE];
    struct rw_locate at;
    if (rw_log_hint(log, &part->s->times, RW_TIME_OFFSET_FIELD, below - 1 - part->s->base, bytes) !=
        1)
        return 0;
    struct rw_time_entry e = rw_time_entry_decode(bytes);
    if (rw_log_locate(log, part->s, part->size, part->end, part->s->base + e.relative, &at) ||
        at.at == part->size || !at.batch.records_count || at.batch.max_timestamp != e.timestamp ||
        rw_batch_last_offset(&at.batch) >= below)
        return 0;
    part->timestamp = e.timestamp;
    part->offset = rw_batch_last_offset(&at.batch);
    return at.at;
}

/* What lies in [start, below) of a segment of which that is not all: from the batches. */
static int see_part(struct rw_log *log, int64_t start, int64_t below, struct newest *part)
{
    struct rw_scan scan;
    struct rw_locate from = {0};
    part->timestamp = part->offset = -1;
    if (part->s->base >= start)
        from.at = skip_known(log, part, below);
    else if (rw_log_locate(log, part->s, part->size, part->end, start, &from))
        from.at = 0;
    rw_log_scan(log, part->s, from.at, part->size, part->end, NULL, CHUNK, &scan);
    int rc;
    const struct rw_batch *b = &scan.batch;
    while ((rc = rw_scan_next_readable(&scan)) == 1 && rw_batch_last_offset(b) < below) {
        int64_t newest = b->max_timestamp;
        if (newest <= part->timestamp || !b->records_count || rw_batch_last_offset(b) < start)
            continue;
        if (b->base_offset < start && (rc = newest_record(&scan, start, &newest)) != RW_OK)
            break;
        if (newest > part->timestamp) {
            part->timestamp = newest;
            part->offset = rw_batch_last_offset(b);
        }
    }
    rw_scan_deinit(&scan);
    return rc < 0 ? rc : RW_OK;
}

/* 1: the record. 0: it is not in [start, below). */
static int find_newest(struct rw_log *log, const struct newest *n, int64_t start, int64_t below,
                       struct rw_log_position *ret_position)
{
    struct rw_locate at;
    if (n->timestamp < 0 || n->offset < start || n->offset >= below)
        return 0;
    int rc = rw_log_locate(log, n->s, n->size, n->end, n->offset, &at);
    if (rc || at.at == n->size)
        return rc;
    struct rw_scan scan;
    struct rw_records records = {0};
    rw_log_scan(log, n->s, at.at, n->size, n->end, NULL, rw_batch_size(&at.batch), &scan);
    rc = rw_scan_next(&scan);
    if (rc == 1)
        rc = find_record(&scan, &records, n->timestamp, start, ret_position);
    rw_records_deinit(&records);
    rw_scan_deinit(&scan);
    return rc;
}

/* The segment with `offset`, for see_part(). */
static struct newest hold_part(struct rw_log *log, int64_t offset)
{
    struct newest part = {.timestamp = -1, .offset = -1};
    bool last;
    part.s = rw_log_hold(log, offset, NULL, &part.size, &part.end, &last);
    return part;
}

/* The same where the range begins or ends inside of a segment whose newest record is outside of it:
 * those two are looked at, what the segments between them have is known. */
static int find_newest_left(struct rw_log *log, int64_t start, int64_t below,
                            struct rw_log_position *ret_position)
{
    struct newest of[3] = {hold_part(log, start), {0}, hold_part(log, below - 1)};
    const struct newest *best = &of[0];
    int rc = RW_OK;
    of[1] = hold_newest(log, of[0].s->base + 1, of[2].s->base);
    rc = see_part(log, start, below, &of[0]);
    if (!rc && of[2].s != of[0].s)
        rc = see_part(log, start, below, &of[2]);
    for (int i = 1; i < 3; i++)
        if (of[i].timestamp > best->timestamp)
            best = &of[i];
    if (!rc)
        rc = find_newest(log, best, start, below, ret_position);
    for (int i = 0; i < 3; i++)
        rw_segment_unref(of[i].s);
    return rc;
}

/* The largest timestamp belongs to a batch that compaction has emptied: every segment is asked. */
static int find_newest_kept(struct rw_log *log, int64_t start, int64_t below,
                            struct rw_log_position *ret_position)
{
    int found = 0;
    for (int64_t at = start; at < below && found >= 0;) {
        struct newest part = hold_part(log, at);
        int rc = see_part(log, start, below, &part);
        if (!rc && (!found || part.timestamp > ret_position->timestamp))
            rc = find_newest(log, &part, start, below, ret_position);
        found = rc ? rc : found;
        at = part.end > at ? part.end : below;
        rw_segment_unref(part.s);
    }
    return found;
}

int rw_log_max_time(struct rw_log *log, int64_t below, struct rw_log_position *ret_position)
{
    const int64_t start = atomic_load(&log->state.start), end = atomic_load(&log->state.end);
    if (below > end)
        below = end;
    struct newest n = hold_newest(log, 0, below);
    int rc = start < below ? find_newest(log, &n, start, below, ret_position) : 0;
    if (rc == 0 && n.s && start < below)
        rc = find_newest_left(log, start, below, ret_position);
    if (rc == 0 && n.s && !rw_log_is_contiguous(log))
        rc = find_newest_kept(log, start, below, ret_position);
    rw_segment_unref(n.s);
    if (rc == 0)
        *ret_position = (struct rw_log_position){-1, -1, -1};
    return rc < 0 ? rc : RW_OK;
}
