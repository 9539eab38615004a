/*
 * Producer state: a table from producer id to its epoch and last batches. Invariants: the load of
 * the table stays below 3/4; batches of one producer ascend in offset; sequence numbers wrap from
 * INT32_MAX to 0.
 */
#include "log/format/producers.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"

void rw_producers_init(struct rw_producers *ps)
{
    *ps = (struct rw_producers){0};
}

void rw_producers_clear(struct rw_producers *ps)
{
    for (size_t i = 0; i < ps->cap; i++) {
        rw_free(ps->slots[i]);
        ps->slots[i] = NULL;
    }
    ps->n = 0;
    ps->oldest_txn = ps->newest_txn = NULL;
}

void rw_producers_deinit(struct rw_producers *ps)
{
    rw_producers_clear(ps);
    rw_free(ps->slots);
    rw_producers_init(ps);
}

/* Producer ids are handed out one after the other: spread them (the finaliser of MurmurHash3). */
static size_t slot_of(const struct rw_producers *ps, int64_t id)
{
    uint64_t h = (uint64_t)id;
    h ^= h >> 33;
    h *= 0xff51afd7ed558ccdu;
    h ^= h >> 33;
    return (size_t)h & (ps->cap - 1);
}

struct rw_producer *rw_producers_find(const struct rw_producers *ps, int64_t id)
{
    if (!ps->cap)
        return NULL;
    for (size_t i = slot_of(ps, id); ps->slots[i]; i = (i + 1) & (ps->cap - 1))
        if (ps->slots[i]->id == id)
            return ps->slots[i];
    return NULL;
}

static void place(struct rw_producers *ps, struct rw_producer *p)
{
    size_t i = slot_of(ps, p->id);
    while (ps->slots[i])
        i = (i + 1) & (ps->cap - 1);
    ps->slots[i] = p;
}

static int grow(struct rw_producers *ps)
{
    if ((ps->n + 1) * 4 <= ps->cap * 3)
        return RW_OK;
    struct rw_producers bigger = *ps;
    bigger.cap = ps->cap ? ps->cap * 2 : 16;
    bigger.slots = rw_zalloc(bigger.cap * sizeof(struct rw_producer *));
    if (!bigger.slots)
        return RW_E_NOMEM;
    for (size_t i = 0; i < ps->cap; i++)
        if (ps->slots[i])
            place(&bigger, ps->slots[i]);
    rw_free(ps->slots);
    *ps = bigger;
    return RW_OK;
}

/* Takes out those whose id is RW_NO_PRODUCER_ID. Removing from an open-addressing table leaves
 * holes that cut probe chains: everything is taken out and the living are put back. */
static void bury(struct rw_producers *ps)
{
    struct rw_producer *chain = NULL; /* the living */
    for (size_t i = 0; i < ps->cap; i++) {
        struct rw_producer *p = ps->slots[i];
        ps->slots[i] = NULL;
        if (!p)
            continue;
        if (p->id == RW_NO_PRODUCER_ID) {
            rw_free(p);
            ps->n--;
        } else {
            p->next = chain;
            chain = p;
        }
    }
    while (chain) {
        struct rw_producer *p = chain;
        chain = p->next;
        place(ps, p);
    }
}

/* Last offset of a producer that may be forgotten; -1: it may not (an open transaction; reserved,
 * and its batch still to come). */
static int64_t forgettable(const struct rw_producer *p)
{
    if (!p || p->txn_first_offset >= 0 || p->epoch == RW_NO_PRODUCER_EPOCH)
        return -1;
    return p->batches_n ? p->batches[p->batches_n - 1].last_offset : p->marker_end;
}

/* The eighth that wrote longest ago goes at once, so that the table is seldom walked. */
static int find_oldest_eighth(const struct rw_producers *ps, int64_t *ret_last_offset)
{
    size_t n = 0;
    int64_t *last = rw_alloc_array(ps->n, sizeof(*last));
    if (!last)
        return RW_E_NOMEM;
    for (size_t i = 0; i < ps->cap; i++)
        if (forgettable(ps->slots[i]) >= 0)
            last[n++] = forgettable(ps->slots[i]);
    qsort(last, n, sizeof(*last), rw_order_int64);
    *ret_last_offset = n ? last[n / 8] : -1;
    rw_free(last);
    return RW_OK;
}

static bool is_among_oldest(const struct rw_producer *p, int64_t last_offset)
{
    return forgettable(p) >= 0 && forgettable(p) <= last_offset;
}

static int forget_some(struct rw_producers *ps)
{
    int64_t limit;
    const int rc = find_oldest_eighth(ps, &limit);
    if (rc)
        return rc;
    for (size_t i = 0; i < ps->cap; i++) {
        struct rw_producer *p = ps->slots[i];
        if (!is_among_oldest(p, limit))
            continue;
        if (p->id >= ps->forgotten_below)
            ps->forgotten_below = p->id + (p->id < INT64_MAX);
        p->id = RW_NO_PRODUCER_ID;
    }
    bury(ps);
    return RW_OK;
}

int rw_producers_admit(struct rw_producers *ps, int64_t id, int64_t now_ms)
{
    int64_t limit, seen_ms = 0;
    if (ps->n < RW_PRODUCERS_MAX || rw_producers_find(ps, id))
        return RW_OK;
    if (now_ms < ps->full_until_ms)
        return RW_E_LIMIT;
    const int rc = find_oldest_eighth(ps, &limit);
    if (rc)
        return rc;
    for (size_t i = 0; i < ps->cap; i++)
        if (is_among_oldest(ps->slots[i], limit) && ps->slots[i]->last_seen_ms > seen_ms)
            seen_ms = ps->slots[i]->last_seen_ms;
    /* Apache Kafka's snapshots have the producers' own times, which may lie ahead. */
    ps->full_until_ms =
        seen_ms > now_ms + RW_PRODUCERS_SILENT_MS ? 0 : seen_ms + RW_PRODUCERS_SILENT_MS;
    return now_ms < ps->full_until_ms ? RW_E_LIMIT : RW_OK;
}

int rw_producers_reserve(struct rw_producers *ps, int64_t id)
{
    if (rw_producers_find(ps, id))
        return RW_OK;
    int rc = ps->n >= RW_PRODUCERS_MAX ? forget_some(ps) : RW_OK;
    if (!rc)
        rc = grow(ps);
    if (rc)
        return rc;
    struct rw_producer *p = rw_zalloc(sizeof(*p));
    if (!p)
        return RW_E_NOMEM;
    p->id = id;
    p->epoch = RW_NO_PRODUCER_EPOCH;
    p->coordinator_epoch = -1;
    p->txn_first_offset = -1;
    place(ps, p);
    ps->n++;
    return RW_OK;
}

static int32_t first_sequence(const struct rw_producer_batch *b)
{
    int64_t s = (int64_t)b->last_sequence - b->offset_delta;
    return (int32_t)(s < 0 ? s + INT32_MAX + 1 : s);
}

static const struct rw_producer_batch *find_duplicate(const struct rw_producer *p,
                                                      const struct rw_batch *batch)
{
    if (p->epoch != batch->producer_epoch)
        return NULL;
    int32_t last = rw_sequence_add(batch->base_sequence, batch->last_offset_delta);
    for (int i = 0; i < p->batches_n; i++)
        if (first_sequence(&p->batches[i]) == batch->base_sequence &&
            p->batches[i].last_sequence == last)
            return &p->batches[i];
    return NULL;
}

int rw_producers_check(const struct rw_producers *ps, const struct rw_batch *batch,
                       struct rw_producer_verdict *ret_verdict)
{
    *ret_verdict = (struct rw_producer_verdict){0};
    const struct rw_producer *p = rw_producers_find(ps, batch->producer_id);
    if (!p || p->epoch == RW_NO_PRODUCER_EPOCH)
        return RW_OK;
    if (batch->producer_epoch < p->epoch) {
        ret_verdict->why = "the producer epoch is older than the current one";
        return RW_E_FENCED;
    }
    if (p->has_corrupt_batch && batch->base_sequence == p->claimed_next_sequence &&
        !find_duplicate(p, batch))
        return RW_OK;
    if (batch->producer_epoch > p->epoch) {
        if (batch->base_sequence == 0)
            return RW_OK;
        ret_verdict->why = "the first batch of a new producer epoch must have sequence 0";
        return RW_E_SEQUENCE;
    }
    const struct rw_producer_batch *original = find_duplicate(p, batch);
    if (original) {
        ret_verdict->duplicate = true;
        ret_verdict->first_offset = original->last_offset - original->offset_delta;
        ret_verdict->last_offset = original->last_offset;
        ret_verdict->timestamp = original->timestamp;
        return RW_OK;
    }
    /* Without batches (only a marker was seen in this epoch) the next one is the first. */
    int32_t last = p->batches_n ? p->batches[p->batches_n - 1].last_sequence : RW_NO_SEQUENCE;
    int32_t expected = last == RW_NO_SEQUENCE ? 0 : rw_sequence_add(last, 1);
    if (batch->base_sequence == expected)
        return RW_OK;
    ret_verdict->why = "the sequence number does not follow the last one of this producer";
    return RW_E_SEQUENCE;
}

static void set_epoch(struct rw_producer *p, int16_t epoch)
{
    if (p->epoch != epoch) {
        p->epoch = epoch;
        p->batches_n = 0;
    }
}

void rw_producers_open_txn(struct rw_producers *ps, struct rw_producer *p, int64_t first_offset)
{
    struct rw_producer *older = ps->newest_txn; /* only a snapshot brings them out of order */
    while (older && older->txn_first_offset > first_offset)
        older = older->older_txn;
    p->txn_first_offset = first_offset;
    p->older_txn = older;
    p->newer_txn = older ? older->newer_txn : ps->oldest_txn;
    *(older ? &older->newer_txn : &ps->oldest_txn) = p;
    *(p->newer_txn ? &p->newer_txn->older_txn : &ps->newest_txn) = p;
}

static void close_txn(struct rw_producers *ps, struct rw_producer *p)
{
    *(p->older_txn ? &p->older_txn->newer_txn : &ps->oldest_txn) = p->newer_txn;
    *(p->newer_txn ? &p->newer_txn->older_txn : &ps->newest_txn) = p->older_txn;
    p->txn_first_offset = -1;
}

void rw_producers_add(struct rw_producers *ps, const struct rw_batch *batch, int64_t now_ms)
{
    struct rw_producer *p = rw_producers_find(ps, batch->producer_id);
    RW_ASSERT(p);
    set_epoch(p, batch->producer_epoch);
    p->has_corrupt_batch = false;
    if (p->batches_n == RW_PRODUCER_BATCHES) {
        memmove(p->batches, p->batches + 1, sizeof(p->batches) - sizeof(p->batches[0]));
        p->batches_n--;
    }
    p->batches[p->batches_n++] = (struct rw_producer_batch){
        rw_sequence_add(batch->base_sequence, batch->last_offset_delta), batch->last_offset_delta,
        rw_batch_last_offset(batch), batch->max_timestamp};
    p->last_seen_ms = now_ms;
    if ((batch->attributes & RW_ATTR_TRANSACTIONAL) && p->txn_first_offset < 0)
        rw_producers_open_txn(ps, p, batch->base_offset);
}

void rw_producers_add_corrupt(struct rw_producers *ps, const struct rw_batch *batch, int64_t now_ms)
{
    struct rw_producer *p = rw_producers_find(ps, batch->producer_id);
    RW_ASSERT(p);
    if (batch->base_sequence < 0) /* a marker, or a coordinator's batch */
        return;
    p->has_corrupt_batch = true;
    p->claimed_next_sequence =
        rw_sequence_add(rw_sequence_add(batch->base_sequence, batch->last_offset_delta), 1);
    p->last_seen_ms = now_ms;
}

int64_t rw_producers_end_txn(struct rw_producers *ps, const struct rw_batch *batch,
                             int32_t coordinator_epoch, int64_t now_ms)
{
    struct rw_producer *p = rw_producers_find(ps, batch->producer_id);
    RW_ASSERT(p);
    set_epoch(p, batch->producer_epoch);
    p->has_corrupt_batch = false;
    p->coordinator_epoch = coordinator_epoch;
    p->marker_end = batch->base_offset + 1;
    p->last_seen_ms = now_ms;
    const int64_t first_offset = p->txn_first_offset;
    if (first_offset >= 0)
        close_txn(ps, p);
    return first_offset;
}

void rw_producers_expire(struct rw_producers *ps, int64_t now_ms, int64_t expiry_ms)
{
    bool any = false;
    for (size_t i = 0; i < ps->cap; i++) {
        struct rw_producer *p = ps->slots[i];
        if (p && p->txn_first_offset < 0 && now_ms - p->last_seen_ms >= expiry_ms) {
            p->id = RW_NO_PRODUCER_ID;
            any = true;
        }
    }
    if (any)
        bury(ps);
}

int64_t rw_producers_first_txn(const struct rw_producers *ps)
{
    return ps->oldest_txn ? ps->oldest_txn->txn_first_offset : -1;
}
