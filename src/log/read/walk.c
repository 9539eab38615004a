/* See walk.h. */
#include "log/read/walk.h"

#include "base/order.h"
#include "log/format/verdict.h"

enum { CHUNK_BYTES = 256 << 10 };

int rw_walk_begin(struct rw_walk *w, uint64_t at)
{
    struct rw_segment *s = w->segment;
    const struct rw_entry_cursor *c = &w->scan.entries;
    const int64_t reach = s->base > INT64_MAX - INT32_MAX - 1 ? INT64_MAX : s->base + INT32_MAX + 1;
    const uint64_t indexed = w->mode == RW_WALK_ADOPT ? 0 : rw_entry_end_at(&s->batches.last);
    rw_log_scan(w->log, s, 0, w->size > indexed ? w->size : indexed, rw_min(w->below, reach), NULL,
                CHUNK_BYTES, &w->scan);
    const int rc = rw_entry_cursor_move(&w->scan.entries, at + (at > 0));
    w->kept = (struct rw_walk_place){c->before.at, c->before.at ? c->before.offset : s->base};
    if (w->mode == RW_WALK_LOOK && w->kept.at != at)
        w->kept = (struct rw_walk_place){at, INT64_MAX};
    w->scan.next = w->kept.at;
    w->scan.placed = w->kept.at == 0;
    w->intact = w->kept;
    return rc;
}

void rw_walk_deinit(struct rw_walk *w)
{
    rw_scan_deinit(&w->scan);
}

static void report(const struct rw_walk *w, enum rw_level level, const char *what, int64_t offset)
{
    rw_diag(w->log->env->diag, level, "log", what, rw_kv_str("dir", w->log->dir),
            rw_kv_int("segment", w->segment->base), rw_kv_uint("position", w->kept.at),
            rw_kv_int("offset", offset));
}

/* ---- the evidence ---- */

/* The epoch checkpoint is a second copy of the epoch. -1: it has none for this batch. */
static int32_t epoch_in_checkpoint(const struct rw_walk *w)
{
    const struct rw_epochs *epochs = &w->log->state.epochs;
    const int64_t last = rw_batch_last_offset(&w->scan.batch);
    rw_log_lock(w->log);
    const int32_t epoch =
        epochs->n && last >= epochs->at[0].start ? rw_epochs_at(epochs, last) : -1;
    rw_log_unlock(w->log);
    return epoch;
}

static int examine(struct rw_walk *w, struct rw_batch_evidence *e)
{
    struct rw_scan *scan = &w->scan;
    int rc = rw_scan_next(scan);
    if (rc == 1)
        rc = rw_scan_check(scan, &w->bytes);
    if (rw_read_has_failed(rc))
        return rc;
    *e = (struct rw_batch_evidence){
        .has_entry = scan->has_entry,
        .is_intact = rc == RW_OK,
        .is_break = scan->is_break,
        .is_old = w->mode == RW_WALK_LOOK || !scan->entries.is_complete,
        .is_below_mark = (scan->has_entry ? scan->entries.next.offset : w->kept.offset) < w->mark};
    if (e->is_intact && !e->has_entry && e->is_break) {
        e->is_in_checkpoint = scan->batch.base_offset == w->kept.offset &&
                              scan->batch.leader_epoch == epoch_in_checkpoint(w);
        e->ends_below_mark = scan->offset <= w->mark;
    }
    const struct rw_entry *entry = &scan->entries.next;
    rc = e->has_entry && !e->is_intact && w->mode != RW_WALK_ADOPT
             ? rw_scan_has_other_batch(
                   scan->file, w->size, entry,
                   (struct rw_range){rw_min(w->kept.offset, entry->offset), w->below})
             : 0;
    e->is_other_batch = rc == 1;
    return rc < 0 ? rc : RW_OK;
}

/* ---- the verdicts ---- */

static int yield_batch(struct rw_walk *w)
{
    w->intact = w->kept = (struct rw_walk_place){w->scan.next, w->scan.offset};
    return 1;
}

/* An earlier release's manifest may verify the checkpoint, which then overrules the batch. */
static int correct_old_epoch(struct rw_walk *w)
{
    struct rw_scan *scan = &w->scan;
    uint8_t header[RW_BATCH_CRC_FROM];
    const bool is_verified = !scan->entries.is_complete && scan->batch.leader_epoch != -1 &&
                             scan->offset <= w->log->state.old_epochs_below;
    const int32_t epoch = is_verified ? epoch_in_checkpoint(w) : -1;
    if (epoch < 0 || epoch == scan->batch.leader_epoch)
        return RW_OK;
    scan->batch.leader_epoch = scan->epoch = epoch;
    memcpy(header, w->bytes, sizeof(header));
    rw_batch_set_leader_epoch(header, epoch);
    const struct rw_entry e = rw_entry_of(&scan->batch, scan->at);
    const int rc = rw_batch_index_restore_header(w->log, w->segment, &e, header);
    return rc == RW_E_CORRUPT ? RW_OK : rc; /* the entry corrects it later */
}

static int write_entry(struct rw_walk *w)
{
    const struct rw_entry_cursor *c = &w->scan.entries;
    if (w->mode == RW_WALK_LOOK)
        return RW_OK;
    w->slot = w->slot > c->slots_before ? w->slot : c->slots_before;
    rw_log_lock(w->log);
    const bool may_grow = w->mode == RW_WALK_RECOVER || w->segment->sealed;
    w->segment->batches.has_unsynced_break |= w->scan.is_break;
    rw_log_unlock(w->log);
    if (c->has_next ? w->slot >= c->next_slot : w->slot >= c->slots && !may_grow) {
        w->lacks_slots = true;
        return RW_OK;
    }
    int rc = correct_old_epoch(w);
    const struct rw_entry e = rw_entry_of(&w->scan.batch, w->scan.at);
    if (!rc)
        rc = rw_batch_index_put(w->log, w->segment, w->slot++, &e);
    w->lacks_slots |= rc == RW_E_FULL;
    return rc == RW_E_FULL && w->mode == RW_WALK_RECOVER ? RW_OK : rc;
}

static int report_adoption(struct rw_walk *w)
{
    report(w, RW_WARN,
           "adopted a batch whose index entry is lost; nothing confirms its offset and epoch",
           w->scan.batch.base_offset);
    return rw_log_note_unconfirmed(w->log);
}

static void note_corruption(struct rw_walk *w, int64_t from, int64_t below)
{
    if (w->kept.at == w->intact.at && w->mode != RW_WALK_ADOPT)
        report(w, RW_ERROR, "a stretch of the segment is damaged; it is kept", from);
    w->has_damage = true;
    rw_log_note_damage(w->log, (struct rw_range){from, below});
}

static void skip_corrupt_batch(struct rw_walk *w)
{
    const struct rw_entry e = w->scan.entries.next;
    note_corruption(w, e.offset, rw_entry_end_offset(&e));
    rw_scan_skip(&w->scan, &e);
    w->kept = (struct rw_walk_place){w->scan.next, w->scan.offset};
}

/* Only an entry shows where a corrupt stretch ends without a search. Corruption does not reach
 * above the mark, where a torn write would look the same. */
static int skip_corrupt_stretch(struct rw_walk *w, bool was_intact)
{
    struct rw_scan *scan = &w->scan;
    const bool has_next = scan->entries.has_next;
    const struct rw_entry next = scan->entries.next;
    if (was_intact) {
        scan->next = scan->at;
        scan->offset = w->kept.offset;
        scan->has_batch = false;
    }
    int rc = rw_scan_resync(scan);
    if (rc >= 0 && has_next && (rc == 0 || scan->next > next.at)) {
        scan->next = next.at;
        scan->offset = next.offset;
        rc = 1;
    }
    if (rc < 0)
        return rc;
    w->is_lost = rc == 0 || scan->offset > rw_min(w->mark, w->below);
    if (w->is_lost) {
        note_corruption(w, w->kept.offset, w->kept.offset);
        return RW_OK;
    }
    note_corruption(w, w->kept.offset, scan->offset);
    w->kept = (struct rw_walk_place){scan->next, scan->offset};
    return RW_OK;
}

static int drop_outdated_entries(struct rw_walk *w)
{
    struct rw_entry_cursor *c = &w->scan.entries;
    report(w, RW_WARN, "another program has rewritten a segment; its batches are adopted",
           c->next.offset);
    w->scan.next = c->next.at;
    const int rc = rw_batch_index_cut(w->log, w->segment, c->next.at);
    if (rc || !w->log->read_only)
        return rc ? rc : RW_E_AGAIN;
    rw_batch_index_retire(w->log, w->segment);
    w->segment->batches.is_complete = c->is_placed = false;
    w->scan.limit = w->size;
    return RW_OK;
}

int rw_walk_next(struct rw_walk *w)
{
    struct rw_batch_evidence e = {0};
    int rc = RW_OK;
    while (!rc && !w->is_lost && w->scan.next < w->scan.limit && !(rc = examine(w, &e))) {
        const struct rw_entry *entry = &w->scan.entries.next;
        if (e.has_entry && !e.is_other_batch && rw_entry_end_offset(entry) > w->below) {
            w->is_replaced = entry->offset >= w->below;
            return 0;
        }
        switch (rw_verdict_of_batch(&e)) {
        case RW_BATCH_KEEP:
            return yield_batch(w);
        case RW_BATCH_ADOPT:
            rc = report_adoption(w);
            __attribute__((fallthrough));
        case RW_BATCH_INDEX:
            return rc || (rc = write_entry(w)) != RW_OK ? rc : yield_batch(w);
        case RW_BATCH_REWRITTEN:
            rc = drop_outdated_entries(w);
            break;
        case RW_BATCH_CORRUPT:
            skip_corrupt_batch(w);
            break;
        case RW_BATCH_SEARCH:
            rc = skip_corrupt_stretch(w, e.is_intact);
            break;
        case RW_BATCH_END:
            return 0;
        }
    }
    return rc;
}
