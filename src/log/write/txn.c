/* Writing markers, what a marker changes in memory, and looking up aborted transactions. */
#include "log/write/txn.h"

#include "base/assert.h"
#include "base/order.h"
#include "log/write/write.h"

const struct rw_producers *rw_log_producers(const struct rw_log *log)
{
    return &log->write.producers;
}

int rw_log_check_txn(const struct rw_log *log, int64_t producer_id, int16_t epoch, int64_t token)
{
    const struct rw_producer *p = rw_producers_find(&log->write.producers, producer_id);
    if (p && epoch < p->epoch)
        return RW_E_FENCED;
    if (p && epoch == p->epoch && p->txn_first_offset >= 0)
        return RW_OK;
    return token < log->write.producers_loaded_at || (p && token < p->marker_end) ? RW_E_AGAIN
                                                                                  : RW_OK;
}

/* ---- markers ---- */

static int check_marker(const struct rw_producer *p, const struct rw_txn_marker *marker)
{
    if (!p)
        return RW_OK;
    if (marker->producer_epoch < p->epoch)
        return RW_E_FENCED;
    /* A repeated marker must not end the next transaction, which runs in its epoch (KIP-1228). */
    if (marker->raises_epoch && marker->producer_epoch == p->epoch && p->txn_first_offset >= 0)
        return RW_E_FENCED;
    /* Without a new epoch, only its age tells that an attempt was overtaken by a later one. */
    if (marker->sent_at && marker->sent_at <= p->marker_sent_at && p->txn_first_offset >= 0 &&
        marker->coordinator_epoch == p->coordinator_epoch)
        return RW_E_FENCED;
    return marker->coordinator_epoch < p->coordinator_epoch ? RW_E_REFUSED : RW_OK;
}

int rw_log_append_marker(struct rw_log *log, const struct rw_txn_marker *marker,
                         int32_t leader_epoch, int64_t now_ms)
{
    int rc = check_marker(rw_producers_find(&log->write.producers, marker->producer_id), marker);
    if (rc)
        return rc;
    struct rw_builder b;
    struct rw_slice batch;
    struct rw_append_info info;
    const struct rw_append_args args = {.leader_epoch = leader_epoch,
                                        .as_leader = true,
                                        .built = &b.header,
                                        .internal = true,
                                        .now_ms = now_ms};
    rw_builder_init(&b);
    rw_builder_reset(&b, 0);
    rc = rw_control_build(&b, marker->commit ? RW_CONTROL_COMMIT : RW_CONTROL_ABORT, now_ms,
                          marker->producer_id, marker->producer_epoch, marker->coordinator_epoch);
    if (!rc)
        rc = rw_builder_finish(&b, &batch);
    if (!rc)
        rc = rw_log_append(log, (uint8_t *)(uintptr_t)batch.p, batch.n, &args, &info);
    rw_builder_deinit(&b);
    struct rw_producer *p =
        rc ? NULL : rw_producers_find(&log->write.producers, marker->producer_id);
    if (p && marker->sent_at > p->marker_sent_at)
        p->marker_sent_at = marker->sent_at;
    return rc;
}

int rw_log_reserve_markers(struct rw_log *log, struct rw_segment *s, size_t n)
{
    rw_log_lock(log);
    int rc = rw_txn_index_reserve(&s->aborted, n);
    rw_log_unlock(log);
    return rc;
}

int16_t rw_log_control_type(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                            int32_t *ret_coordinator_epoch)
{
    struct rw_record record;
    int16_t type;
    if (rw_records_open(&log->write.scratch, bytes, rw_batch_size(batch)) ||
        rw_records_next(&log->write.scratch, &record) != 1 ||
        rw_control_type(&record, &type, ret_coordinator_epoch))
        return -1;
    return type;
}

void rw_log_note_abort(struct rw_log *log, const struct rw_batch *marker, int64_t first_offset)
{
    const int64_t still_open = rw_producers_first_txn(&log->write.producers);
    const struct rw_aborted_txn txn = {marker->producer_id, first_offset, marker->base_offset,
                                       still_open < 0 ? marker->base_offset + 1 : still_open};
    rw_log_lock(log);
    struct rw_segment *s = log->state.segments[rw_log_segment_at(log, marker->base_offset)];
    int rc = first_offset < 0 ? RW_OK : rw_txn_index_add(&s->aborted, &txn);
    RW_ASSERT(rc == RW_OK);
    s->aborted_unsaved = true; /* even without an entry: a missing file would look lost */
    rw_log_unlock(log);
}

void rw_log_note_marker(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                        int64_t now_ms)
{
    int32_t coordinator_epoch = -1;
    int16_t type = rw_log_control_type(log, batch, bytes, &coordinator_epoch);
    if (type != RW_CONTROL_ABORT && type != RW_CONTROL_COMMIT)
        return;
    int64_t first_offset =
        rw_producers_end_txn(&log->write.producers, batch, coordinator_epoch, now_ms);
    if (type == RW_CONTROL_ABORT)
        rw_log_note_abort(log, batch, first_offset);
}

/* ---- the segments' indexes ---- */

bool rw_log_has_lost_aborts(const struct rw_log *log, int64_t below)
{
    for (size_t i = 0; i < log->state.segments_n; i++)
        if (log->state.segments[i]->aborted_lost_from < below)
            return true;
    return false;
}

int rw_log_forget_aborted(struct rw_log *log, int64_t from, struct rw_txn_index *forgotten)
{
    int rc = RW_OK;
    rw_log_lock(log);
    for (size_t i = rw_log_segment_at(log, from); i < log->state.segments_n; i++) {
        struct rw_segment *s = log->state.segments[i];
        size_t kept = rw_txn_index_find(&s->aborted, from);
        for (size_t k = kept; k < s->aborted.n && !rc; k++)
            rc = rw_txn_index_add(forgotten, &s->aborted.at[k]);
        if (rc)
            break;
        s->aborted_unsaved |= kept < s->aborted.n;
        s->aborted.n = kept;
        s->aborted_lost_from = INT64_MAX;
    }
    rw_log_unlock(log);
    return rc;
}

int rw_log_save_aborted(struct rw_log *log)
{
    int rc = RW_OK;
    for (size_t i = 0; i < log->state.segments_n && !rc; i++)
        if (log->state.segments[i]->aborted_unsaved)
            rc = rw_log_save_aborted_of(log, log->state.segments[i]);
    return rc;
}

/* ---- look-ups ---- */

/* [L] */
static int collect_aborted(const struct rw_log *log, int64_t from, int64_t below,
                           struct rw_txn_index *out)
{
    if (!log->state.segments_n || from < log->state.segments[0]->base)
        return RW_E_RANGE;
    const int64_t stale_from = rw_max(log->state.patched.from, log->state.manifest.replay_from);
    if (rw_max(from, stale_from) < rw_min(below, log->state.patched.below))
        return RW_E_CORRUPT;
    for (size_t i = rw_log_segment_at(log, from); i < log->state.segments_n; i++) {
        const struct rw_txn_index *x = &log->state.segments[i]->aborted;
        for (size_t k = rw_txn_index_find(x, from); k < x->n; k++) {
            if (x->at[k].first_offset < below && rw_txn_index_add(out, &x->at[k]))
                return RW_E_NOMEM;
            if (x->at[k].last_stable >= below)
                return RW_OK;
        }
    }
    return RW_OK;
}

int rw_log_aborted(struct rw_log *log, int64_t from, int64_t below, struct rw_txn_index *out)
{
    rw_log_lock(log);
    int rc = collect_aborted(log, from, below, out);
    rw_log_unlock(log);
    return rc;
}

/* An offset above every record of the range. It is exact only where that shortens the answer,
 * because it costs reads. */
static int64_t range_end(struct rw_log *log, const struct rw_log_range *range)
{
    if (range->bytes)
        return range->next_offset;
    struct rw_segment *s = range->hold;
    const uint64_t behind = range->at + range->n;
    bool any_aborted = false;
    rw_log_lock(log);
    size_t i = rw_log_segment_at(log, range->first_offset);
    const int64_t segment_end = rw_log_segment_end(log, i);
    const uint64_t size = s->size;
    for (; i < log->state.segments_n && !any_aborted; i++)
        any_aborted = log->state.segments[i]->aborted.n > 0;
    rw_log_unlock(log);

    uint8_t header[RW_BATCH_HEADER_SIZE];
    struct rw_batch next;
    struct rw_locate found;
    size_t n;
    /* Nothing has checked the next header, so no batch of the range may reach its offset. */
    if (any_aborted && behind < size &&
        rw_file_read_at(range->file, behind, header, sizeof(header), &n) == RW_OK &&
        rw_batch_decode(header, n, &next) == RW_OK && next.base_offset > range->first_offset &&
        next.base_offset < segment_end &&
        rw_log_locate(log, s, size, segment_end, next.base_offset, &found) == RW_OK &&
        found.at == behind)
        return next.base_offset;
    return segment_end;
}

int rw_log_aborted_in(struct rw_log *log, const struct rw_log_range *range, int64_t below,
                      struct rw_txn_index *out)
{
    int64_t end = range->more ? range_end(log, range) : below;
    return rw_log_aborted(log, range->first_offset, end < below ? end : below, out);
}

int64_t rw_log_first_txn(const struct rw_log *log)
{
    return rw_producers_first_txn(&log->write.producers);
}
