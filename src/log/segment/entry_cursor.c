/*
 * Finds entries in a batch index (batch_index.h), and passes over invalid slots. The search
 * interpolates, so it usually reads one block. A bisection bounds the worst case.
 */
#include "log/segment/files.h"

#include "base/assert.h"
#include "base/order.h"

enum { INTERPOLATIONS = 3 };

void rw_entry_cursor_init(struct rw_entry_cursor *c, struct rw_log *log, struct rw_segment *s)
{
    c->log = log;
    c->segment = s;
    c->before = rw_entry_origin(s ? s->base : 0);
    c->slots = c->slots_before = c->block_from = c->block_n = 0;
    c->has_next = c->is_placed = c->is_complete = false;
}

static uint32_t at_most_a_block(uint32_t slots)
{
    return slots < RW_CURSOR_SLOTS ? slots : RW_CURSOR_SLOTS;
}

/* Slots that the file lacks are invalid. */
static int load_block(struct rw_entry_cursor *c, uint32_t from)
{
    const struct rw_batch_index *x = &c->segment->batches;
    size_t got = 0;
    rw_log_lock(c->log);
    struct rw_file *file = x->file;
    const uint32_t written = x->n - (uint32_t)(x->waiting.n / RW_ENTRY_BYTES);
    const bool is_waiting = from >= written && from < x->n;
    const uint32_t n = at_most_a_block((is_waiting       ? x->n
                                        : from < written ? written
                                                         : c->slots) -
                                       from);
    const size_t bytes = (size_t)n * RW_ENTRY_BYTES;
    if (is_waiting)
        memcpy(c->block, x->waiting.p + (size_t)(from - written) * RW_ENTRY_BYTES, got = bytes);
    rw_log_unlock(c->log);
    c->block_n = 0;
    const int rc = is_waiting || !file ? RW_OK
                                       : rw_file_read_at(file, (uint64_t)from * RW_ENTRY_BYTES,
                                                         c->block, bytes, &got);
    /* The writer has closed or deleted it since a read-only log saw it. A refresh reopens it. */
    if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    got = rc ? 0 : got;
    memset(c->block + got, 0, bytes - got);
    c->block_from = from;
    c->block_n = n;
    return RW_OK;
}

static bool has_slot(const struct rw_entry_cursor *c, uint32_t slot)
{
    return slot >= c->block_from && slot - c->block_from < c->block_n;
}

/* 1: the slot has the entry of a batch. 0: it has not. */
static int read_slot(struct rw_entry_cursor *c, uint32_t slot, struct rw_entry *ret_entry)
{
    const int rc = has_slot(c, slot) ? RW_OK : load_block(c, slot);
    if (rc)
        return rc;
    return rw_entry_decode(c->block + (size_t)(slot - c->block_from) * RW_ENTRY_BYTES, ret_entry) &&
           ret_entry->length > 0;
}

static int find_next(struct rw_entry_cursor *c)
{
    int rc = 0;
    for (c->next_slot = c->slots_before; c->next_slot < c->slots; c->next_slot++)
        if ((rc = read_slot(c, c->next_slot, &c->next)) != 0)
            break;
    c->has_next = rc == 1;
    c->is_placed = rc >= 0;
    return rc < 0 ? rc : RW_OK;
}

static int64_t key_of(const struct rw_entry *e, enum rw_entry_key key)
{
    return key == RW_BY_POSITION ? e->at
           : key == RW_BY_EPOCH  ? e->epoch
                                 : rw_entry_end_offset(e) - 1;
}

/* The valid entries from slot `below` on have keys of at least `value`. */
struct search {
    enum rw_entry_key key;
    int64_t value, key_below;
    uint32_t below;
};

static uint32_t guess_slot(const struct rw_entry_cursor *c, const struct search *q, int round)
{
    const uint32_t room = q->below - c->slots_before;
    const int64_t lowest = key_of(&c->before, q->key);
    double share = 0.5;
    if (round < INTERPOLATIONS && q->key != RW_BY_EPOCH && q->key_below > lowest)
        share = (double)(rw_max(q->value, lowest) - lowest) / (double)(q->key_below - lowest);
    const uint32_t into = share >= 1 ? room - 1 : (uint32_t)(share * (double)room);
    return c->slots_before + (into > RW_CURSOR_SLOTS / 4 ? into - RW_CURSOR_SLOTS / 4 : 0);
}

/* Narrows the search by the block that begins at this slot, or by the first valid entry after. */
static int search_block(struct rw_entry_cursor *c, struct search *q, uint32_t from)
{
    struct rw_entry e = {0};
    for (uint32_t slot = from; slot < q->below; slot++) {
        if (slot - from >= RW_CURSOR_SLOTS && c->slots_before > from)
            return RW_OK;
        const int rc = read_slot(c, slot, &e);
        if (rc < 0)
            return rc;
        if (rc == 1 && key_of(&e, q->key) >= q->value) {
            q->key_below = key_of(&e, q->key);
            break;
        }
        if (rc == 1) {
            c->before = e;
            c->slots_before = slot + 1;
        }
    }
    q->below = c->slots_before > from ? c->slots_before : from;
    return RW_OK;
}

int rw_entry_cursor_seek(struct rw_entry_cursor *c, enum rw_entry_key key, int64_t value)
{
    if (!c->segment)
        return RW_OK;
    rw_log_lock(c->log);
    const struct rw_entry last = c->segment->batches.last;
    c->slots = c->segment->batches.n;
    c->is_complete = c->segment->batches.is_complete;
    rw_log_unlock(c->log);
    struct search q = {key, value, key_of(&last, key), c->slots};
    const bool is_behind_all = q.key_below < value;
    c->before = is_behind_all ? last : rw_entry_origin(c->segment->base);
    c->slots_before = is_behind_all ? c->slots : 0;
    int rc = RW_OK;
    for (int round = 0; !rc && c->slots_before < q.below; round++)
        rc = search_block(c, &q, guess_slot(c, &q, round));
    c->is_placed = false;
    return rc ? rc : find_next(c);
}

int rw_entry_cursor_step(struct rw_entry_cursor *c)
{
    RW_ASSERT(c->has_next);
    c->before = c->next;
    c->slots_before = c->next_slot + 1;
    return find_next(c);
}

int rw_entry_cursor_move(struct rw_entry_cursor *c, uint64_t at)
{
    if (!c->is_placed || (c->slots_before > 0 && c->before.at >= at))
        return rw_entry_cursor_seek(c, RW_BY_POSITION, (int64_t)at);
    int rc = RW_OK;
    while (!rc && c->has_next && c->next.at < at)
        rc = rw_entry_cursor_step(c);
    return rc;
}

int rw_entry_cursor_find_last(struct rw_entry_cursor *c, uint32_t slots, bool is_any, int64_t floor)
{
    struct rw_entry e = {0};
    rw_entry_cursor_init(c, c->log, c->segment);
    c->slots = slots;
    while (slots-- > 0) {
        int rc = has_slot(c, slots) ? RW_OK : load_block(c, slots + 1 - at_most_a_block(slots + 1));
        if (rc || (rc = read_slot(c, slots, &e)) < 0)
            return rc;
        if (rc == 1 && rw_entry_end_offset(&e) <= floor)
            break;
        if (rc == 1 && (is_any || e.is_synced)) {
            c->before = e;
            c->slots_before = slots + 1;
            break;
        }
    }
    return RW_OK;
}

int rw_batch_index_raise_mark(struct rw_log *log, struct rw_segment *s, int64_t *mark)
{
    struct rw_entry_cursor c;
    rw_entry_cursor_init(&c, log, s);
    const int rc = rw_entry_cursor_find_last(&c, s->batches.n, false, *mark);
    if (!rc && c.slots_before > 0)
        *mark = rw_entry_end_offset(&c.before);
    return rc;
}
