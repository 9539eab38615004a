/*
 * Recovers each producer's last five batches from the log. Kafka's snapshot format holds only one,
 * so after a restart a retry of an older batch would be refused as out of order. Batches are
 * read backwards from the snapshot, in growing steps, until the missing ones are found.
 *
 * What the snapshot says is never contradicted. A corrupt batch is skipped; a replica has it
 * repaired and reads it then. A producer that has been silent for longer than a client tries again
 * costs nothing, until it comes with a batch that does not fit: the clock may have been wrong.
 */
#include "log/write/write.h"

#include <string.h>

#include "log/write/producers_tiered.h"

#define STEP_FIRST (128u << 10)
#define STEP_GROW  4
#define STEP_LAST  (8u << 20) /* five of the largest batches of the usual limit, and some */

enum { ON_DEMAND = 0 }; /* a time at which no producer seems silent */

struct recall {
    struct rw_log *log;
    int64_t below; /* what the snapshot covers */
    int64_t now_ms;
    struct rw_producers seen;
    bool awaits_repair; /* of a batch that was skipped */
};

static bool is_same(const struct rw_producer_batch *a, const struct rw_producer_batch *b)
{
    return a->last_offset == b->last_offset && a->last_sequence == b->last_sequence &&
           a->offset_delta == b->offset_delta;
}

/* All that can be known of p. Sequence numbers begin at 0, so there is no batch before that one. */
static bool is_complete(const struct rw_producer *p)
{
    for (const struct rw_producer_batch *b = p->batches + 1; b < p->batches + p->batches_n; b++)
        if (rw_sequence_add(rw_sequence_add(b[-1].last_sequence, 1), b->offset_delta) !=
            b->last_sequence)
            return false;
    return p->batches_n == RW_PRODUCER_BATCHES ||
           p->batches[0].last_sequence == p->batches[0].offset_delta;
}

static bool is_lacking(const struct rw_producer *p, int64_t now_ms)
{
    return p && p->batches_n > 0 && now_ms - p->last_seen_ms < RW_PRODUCERS_SILENT_MS &&
           !is_complete(p);
}

static bool anybody_lacks(const struct recall *r)
{
    const struct rw_producers *ps = &r->log->write.producers;
    for (size_t i = 0; i < ps->cap; i++) {
        if (!is_lacking(ps->slots[i], r->now_ms))
            continue;
        const struct rw_producer *seen = rw_producers_find(&r->seen, ps->slots[i]->id);
        if (!seen || !seen->batches_n || !is_complete(seen))
            return true;
    }
    return false;
}

static void note_corruption(struct recall *r, int64_t offset)
{
    if (!r->log->is_replica || offset < rw_log_start(r->log) || offset >= r->below)
        return;
    if (r->now_ms == ON_DEMAND)
        r->log->write.recall = RW_RECALL_BLOCKED;
    r->log->write.recalled_at = atomic_load(&r->log->state.repairs);
    rw_log_note_damage(r->log, (struct rw_range){offset, offset + 1});
    r->awaits_repair = true;
}

/* With a corrupt sequence number, a new batch could pass for a duplicate. With a corrupt producer
 * id it is not seen at all, so a search that a producer waits for checks every batch. */
static int see_batch(struct recall *r, struct rw_scan *scan)
{
    const struct rw_batch *b = &scan->batch;
    const uint8_t *bytes;
    const bool is_wanted =
        b->producer_id >= 0 && !rw_batch_is_control(b) && rw_batch_last_offset(b) < r->below &&
        is_lacking(rw_producers_find(&r->log->write.producers, b->producer_id), r->now_ms);
    int rc = is_wanted || r->now_ms == ON_DEMAND ? rw_scan_check(scan, &bytes) : RW_OK;
    if (rc == RW_E_CORRUPT)
        note_corruption(r, b->base_offset);
    if (rc || !is_wanted)
        return rc == RW_E_CORRUPT ? RW_OK : rc;
    rc = rw_producers_reserve(&r->seen, b->producer_id);
    if (!rc)
        rw_producers_add(&r->seen, b, r->now_ms);
    return rc;
}

static int see_range(struct recall *r, size_t i, uint64_t from, uint64_t to)
{
    struct rw_scan scan;
    int rc;
    rw_log_scan(r->log, r->log->state.segments[i], from, to, rw_log_segment_end(r->log, i), NULL,
                64u << 10, &scan);
    while ((rc = rw_scan_next(&scan)) == 1 && (rc = see_batch(r, &scan)) == RW_OK)
        ;
    /* Otherwise the index entry that led here may be what is corrupt. */
    if ((rc == RW_E_CORRUPT || rc == RW_E_SHORT) && (from == 0 || scan.has_batch))
        note_corruption(r, scan.offset);
    rw_scan_deinit(&scan);
    return rc == RW_E_NOMEM || rc == RW_E_LIMIT ? rc : RW_OK;
}

/* A position where a batch begins, at or before `at`. */
static uint64_t batch_before(struct rw_log *log, const struct rw_segment *s, uint64_t at)
{
    uint8_t entry[RW_OFFSET_ENTRY_SIZE];
    int64_t value = at > INT32_MAX ? INT32_MAX : (int64_t)at;
    if (rw_log_hint(log, &s->offsets, RW_POSITION_FIELD, value, entry) != 1)
        return 0;
    return (uint64_t)rw_offset_entry_decode(entry).position;
}

/* The last `bytes` below the snapshot's end, which lies at `to` of the segments[last]. */
static int see_last(struct recall *r, size_t last, uint64_t to, uint64_t bytes, bool *ret_all)
{
    size_t i = last;
    uint64_t begin = to, left = bytes;
    while (begin < left && i > 0) {
        left -= begin;
        begin = r->log->state.segments[--i]->size;
    }
    *ret_all = begin <= left;
    begin = begin > left ? batch_before(r->log, r->log->state.segments[i], begin - left) : 0;
    /* Of a tiered log, it has the batches that have left the disk. */
    const int64_t base = r->log->state.segments[0]->base;
    if (*ret_all && base > 0 && rw_log_read_snapshot(r->log, base, &r->seen) == RW_E_NOMEM)
        return RW_E_NOMEM;
    int rc = RW_OK;
    for (; i <= last && !rc; i++, begin = 0)
        rc = see_range(r, i, begin, i == last ? to : r->log->state.segments[i]->size);
    return rc;
}

static void take_over(const struct recall *r)
{
    const struct rw_producers *ps = &r->log->write.producers;
    for (size_t i = 0; i < ps->cap; i++) {
        struct rw_producer *p = ps->slots[i];
        if (!is_lacking(p, r->now_ms))
            continue;
        const struct rw_producer *seen = rw_producers_find(&r->seen, p->id);
        if (!seen || seen->epoch != p->epoch || seen->batches_n < p->batches_n ||
            !is_same(&seen->batches[seen->batches_n - 1], &p->batches[p->batches_n - 1]))
            continue;
        memcpy(p->batches, seen->batches, sizeof(p->batches));
        p->batches_n = seen->batches_n;
    }
}

/* RW_E_AGAIN: more may be found after a repair. */
static int recall_batches(struct rw_log *log, int64_t below, int64_t now_ms)
{
    struct recall r = {.log = log, .below = below, .now_ms = now_ms};
    size_t last = rw_log_segment_at(log, below);
    struct rw_segment *s = log->state.segments[last];
    struct rw_locate at = {.at = 0};
    bool all = false;
    log->write.recall = RW_RECALL_PARTIAL;
    rw_producers_init(&r.seen);
    if (!anybody_lacks(&r))
        return RW_OK;
    if (below > s->base &&
        rw_log_locate(log, s, s->size, rw_log_segment_end(log, last), below, &at) != RW_OK)
        return RW_OK;
    int rc = RW_OK;
    for (uint64_t bytes = STEP_FIRST;
         rc == RW_OK && !all && bytes <= STEP_LAST && anybody_lacks(&r); bytes *= STEP_GROW) {
        rw_producers_clear(&r.seen);
        rc = see_last(&r, last, at.at, bytes, &all);
    }
    if (rc == RW_OK)
        take_over(&r);
    rw_producers_deinit(&r.seen);
    return rc == RW_OK && r.awaits_repair ? RW_E_AGAIN : rc;
}

int rw_log_recall_batches(struct rw_log *log, int64_t below, int64_t now_ms)
{
    const int rc = recall_batches(log, below, now_ms);
    return rc == RW_E_AGAIN ? RW_OK : rc;
}

bool rw_log_recall_late(struct rw_log *log, int64_t producer_id)
{
    if (log->write.recall == RW_RECALL_COMPLETE ||
        !is_lacking(rw_producers_find(&log->write.producers, producer_id), ON_DEMAND))
        return false;
    const bool is_blocked = log->write.recall == RW_RECALL_BLOCKED &&
                            log->write.recalled_at == atomic_load(&log->state.repairs) &&
                            rw_log_is_damaged(log);
    if (!is_blocked && recall_batches(log, rw_log_end(log), ON_DEMAND) == RW_OK)
        log->write.recall = RW_RECALL_COMPLETE;
    return true;
}
