/*
 * The aborted transactions whose markers lie in one segment, in memory, and Kafka's .txnindex
 * format for them. No I/O.
 *
 * A row is 34 bytes, big-endian: int16 version (0), then the four fields of struct rw_aborted_txn.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"

#define RW_TXN_INDEX_ROW 34

struct rw_aborted_txn {
    int64_t producer_id;
    int64_t first_offset;
    int64_t last_offset; /* of the abort marker */
    int64_t last_stable; /* right after the marker: no later entry begins below it */
};

/* Ascending by last_offset. All zero is an empty index. */
struct rw_txn_index {
    struct rw_aborted_txn *at;
    size_t n, cap;
};

void rw_txn_index_deinit(struct rw_txn_index *x);
/* Makes room, so that the next `more` additions can not fail. */
RW_MUST int rw_txn_index_reserve(struct rw_txn_index *x, size_t more);
RW_MUST int rw_txn_index_add(struct rw_txn_index *x, const struct rw_aborted_txn *txn);
/* Position of the first entry whose marker is at or above `offset`; x->n when there is none. */
size_t rw_txn_index_find(const struct rw_txn_index *x, int64_t offset);
/* Does the transactional batch of this producer at this offset belong to one of the entries? */
bool rw_txn_index_covers(const struct rw_txn_index *x, int64_t producer_id, int64_t offset);

void rw_txn_index_encode(const struct rw_txn_index *x, struct rw_buf *out);
/* Replaces the entries. After RW_E_CORRUPT or RW_E_NOMEM the index is empty. */
RW_MUST int rw_txn_index_decode(struct rw_txn_index *x, struct rw_slice bytes);
