/*
 * Builds the epoch cache from the batch indexes, by bisection. The epoch checkpoint has no
 * checksum. It is used only for offsets that no entry covers, and only if it agrees with the
 * entries around them.
 */
#include "log/recovery/recovery.h"

struct build {
    struct rw_log *log;
    const struct rw_epochs *checkpoint;
    struct rw_epochs found;
    struct rw_range known; /* the offsets of the last entry; empty: there was none */
    int32_t epoch;         /* of that entry */
    bool adopts;           /* where the checkpoint does not help */
    bool has_adopted, is_in_doubt;
};

static int assign(struct build *b, int32_t epoch, int64_t offset)
{
    const int rc = rw_epochs_reserve(&b->found, 1);
    if (!rc)
        rw_epochs_assign(&b->found, epoch, offset);
    return rc;
}

static int adopt_range(struct build *b, struct rw_range range)
{
    struct rw_log *log = b->log;
    int rc = RW_OK;
    b->has_adopted = true;
    for (size_t i = rw_log_segment_at(log, range.from);
         !rc && i < log->state.segments_n && log->state.segments[i]->base < range.below; i++)
        rc = rw_log_adopt(log, log->state.segments[i], false);
    return rc;
}

/* No entry lies between the last one and `next`, which is NULL at the end of the log. A range
 * without batches is a gap, and its epochs do not matter. */
static int bridge(struct build *b, const struct rw_entry *next, bool has_batches)
{
    const struct rw_epochs *checkpoint = b->checkpoint;
    const bool has_before = b->known.from < b->known.below;
    const struct rw_range range = {has_before ? b->known.below : b->log->state.segments[0]->base,
                                   next ? next->offset : rw_log_end(b->log)};
    if (range.from >= range.below || (has_before && next && next->epoch == b->epoch))
        return RW_OK;
    const bool agrees = checkpoint->n > 0 &&
                        (!has_before || rw_epochs_at(checkpoint, b->known.from) == b->epoch) &&
                        (!next || rw_epochs_at(checkpoint, next->offset) == next->epoch);
    if (!agrees) {
        b->is_in_doubt |= rw_log_has_damage_in(b->log, range);
        return b->adopts && has_batches ? adopt_range(b, range) : RW_OK;
    }
    int rc = RW_OK;
    for (size_t i = 0; i < checkpoint->n && checkpoint->at[i].start < range.below && !rc; i++)
        if (!has_before || checkpoint->at[i].start >= range.from)
            rc = assign(b, checkpoint->at[i].epoch, checkpoint->at[i].start);
    return rc;
}

static void note_entry(struct build *b, const struct rw_entry *e)
{
    b->known = (struct rw_range){e->offset, rw_entry_end_offset(e)};
    b->epoch = e->epoch;
}

/* *has_batches: some lie after the last entry. */
static int add_segment(struct build *b, struct rw_segment *s, bool *has_batches)
{
    const struct rw_entry last = s->batches.last;
    struct rw_entry_cursor c;
    rw_entry_cursor_init(&c, b->log, s);
    int rc = rw_entry_cursor_move(&c, 0);
    while (!rc && c.has_next) {
        if (c.slots_before > 0)
            note_entry(b, &c.before);
        rc = bridge(b, &c.next, *has_batches || rw_entry_end_at(&c.before) < c.next.at);
        if (!rc)
            rc = assign(b, c.next.epoch, c.next.offset);
        *has_batches = false;
        const uint32_t slot = c.next_slot;
        const struct rw_entry first = c.next;
        if (rc || first.epoch == last.epoch)
            break;
        rc = rw_entry_cursor_seek(&c, RW_BY_EPOCH, (int64_t)first.epoch + 1);
        /* Epochs decrease only in what other programs have written. */
        if (!rc && (!c.has_next || c.next_slot <= slot))
            rc = rw_entry_cursor_seek(&c, RW_BY_POSITION, (int64_t)first.at + 1);
    }
    if (s->batches.n > 0)
        note_entry(b, &last);
    *has_batches |= rw_entry_end_at(&last) < s->size;
    return rc;
}

static int build_cache(struct build *b)
{
    bool has_batches = false;
    int rc = RW_OK;
    for (size_t i = 0; i < b->log->state.segments_n && !rc; i++)
        rc = add_segment(b, b->log->state.segments[i], &has_batches);
    return rc ? rc : bridge(b, NULL, has_batches);
}

int rw_log_load_epochs(struct rw_log *log)
{
    struct build b = {.log = log, .checkpoint = &log->state.epochs, .adopts = !log->read_only};
    int rc = build_cache(&b);
    if (!rc && b.has_adopted) {
        rw_epochs_deinit(&b.found);
        b = (struct build){.log = log, .checkpoint = &log->state.epochs};
        rc = build_cache(&b);
    }
    rw_log_take_epochs(log, b.found);
    /* No leader could check such a replica for divergence, nor could it check a follower. */
    return !rc && b.is_in_doubt && log->is_replica && !log->read_only ? rw_log_demand_copy(log)
                                                                      : rc;
}
