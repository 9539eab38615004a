/*
 * Transactions whose markers may lie in corruption that a replay skips. Such a transaction would
 * take the outcome of its producer's next one, which exposes aborted records or hides committed
 * ones. If the transaction index recorded its abort, that entry is kept. Otherwise its records are
 * undecided until a repair reopens the log.
 */
#include "base/order.h"
#include "log/write/write.h"
#include "log/write/txn.h"

/* 1: the transaction was open, and is aborted now. Other entries may predate a truncation. */
static int restore_abort(struct rw_log *log, const struct rw_aborted_txn *txn)
{
    const struct rw_producer *p = rw_producers_find(&log->write.producers, txn->producer_id);
    if (!p || p->txn_first_offset != txn->first_offset)
        return 0;
    const struct rw_batch marker = {
        .base_offset = txn->last_offset, .producer_id = p->id, .producer_epoch = p->epoch};
    const int rc = rw_log_reserve_markers(
        log, log->state.segments[rw_log_segment_at(log, txn->last_offset)], 1);
    if (rc)
        return rc;
    rw_log_note_abort(log, &marker,
                      rw_producers_end_txn(&log->write.producers, &marker, p->coordinator_epoch,
                                           p->last_seen_ms));
    return 1;
}

int rw_log_skip_markers(struct rw_log *log, struct rw_range skipped,
                        const struct rw_txn_index *indexed)
{
    int64_t unknown = skipped.below - skipped.from;
    if (unknown <= 0 || !rw_log_has_damage_in(log, skipped))
        return RW_OK;
    for (size_t i = rw_txn_index_find(indexed, skipped.from);
         i < indexed->n && indexed->at[i].last_offset < skipped.below; i++) {
        const int restored = restore_abort(log, &indexed->at[i]);
        if (restored < 0)
            return restored;
        unknown -= restored;
    }
    const int64_t first_open = rw_producers_first_txn(&log->write.producers);
    if (unknown == 0 || first_open < 0)
        return RW_OK;
    rw_log_note_undecided(log, (struct rw_range){first_open, skipped.from});
    return RW_OK;
}

int64_t rw_log_first_undecided(struct rw_log *log, int64_t from)
{
    rw_log_lock(log);
    const struct rw_range undecided = log->state.undecided;
    rw_log_unlock(log);
    const int64_t first = rw_max(from, undecided.from);
    return first < undecided.below ? first : INT64_MAX;
}
