/* Transactions in one log: markers, and the aborted ones that readers must skip. [W], [R]: log.h */
#pragma once

#include "log/log.h"
#include "log/format/producers.h"
#include "log/format/txn_index.h"

#define RW_TXN_NO_TOKEN (-1)

/*
 * [W] May this producer append a transactional batch? It may continue its open transaction. To open
 * one it needs the coordinator's consent; `token` is where the log ended before that was asked for.
 * RW_E_AGAIN: there is no token, or a marker has outdated it. RW_E_FENCED: the epoch is old.
 */
RW_MUST int rw_log_check_txn(const struct rw_log *log, int64_t producer_id, int16_t epoch,
                             int64_t token);

struct rw_txn_marker {
    int64_t producer_id;
    int16_t producer_epoch;
    int32_t coordinator_epoch;
    bool commit;
    /* Transaction version 2: the epoch is above that of the transaction that the marker ends. */
    bool raises_epoch;
    /* Where the coordinator's log ended when it sent the marker; 0: not told. It is not stored. */
    int64_t sent_at;
};

/*
 * [W] Ends the producer's transaction. A marker is written even when none is open, because its
 * epoch fences late batches. RW_E_FENCED: the producer has moved on to a later epoch.
 * RW_E_REFUSED: a later coordinator has written here. Other codes as rw_log_append().
 */
RW_MUST int rw_log_append_marker(struct rw_log *log, const struct rw_txn_marker *marker,
                                 int32_t leader_epoch, int64_t now_ms);

/*
 * [R] Adds to `out` the aborted transactions that overlap the offsets [from, below), from memory.
 * Complete when `below` is at most the last stable offset; a log that was opened read-only knows
 * only those up to the writer's last roll or close. RW_E_RANGE: the segment of `from` was deleted.
 * RW_E_CORRUPT: the offsets include a repaired batch that only the next open will replay.
 */
RW_MUST int rw_log_aborted(struct rw_log *log, int64_t from, int64_t below,
                           struct rw_txn_index *out);
/* [R] The same for a range that is not empty, which rw_log_read() gave for this `below`. */
RW_MUST int rw_log_aborted_in(struct rw_log *log, const struct rw_log_range *range, int64_t below,
                              struct rw_txn_index *out);

/* [R] The first offset at or above `from` for which rw_log_aborted() may be wrong, because the
 * marker of a transaction that is open there may be corrupt. INT64_MAX: there is none. */
int64_t rw_log_first_undecided(struct rw_log *log, int64_t from);

/* [W] Valid until the next call of a [W] function. */
const struct rw_producers *rw_log_producers(const struct rw_log *log);
