/*
 * Fills the offsets at the end of a copy that have no committed record. Pure.
 *
 * segmentio/kafka-go panics at two empty batches in a row, and rereads a partition that ends with
 * one. But it and kafka-python 2.0 also deliver control records to the application, so a topic
 * without transactions must get none.
 *
 *   at the source, the gap               it is filled with
 *   ends with a transaction marker       a gap marker, which has that marker's record
 *   has other parts of a transaction     a gap marker that aborts
 *   has neither                          an empty batch
 *
 * A gap marker is a control batch that spans the gap, with its record at the last offset.
 */
#pragma once

#include "batch/batch.h"

/* The last transactional batch that was left out. Zero: none. */
struct rw_gap {
    int64_t end;
    bool is_marker;
    /* Of a marker. */
    int16_t type;
    int32_t coordinator_epoch;
    int64_t timestamp;
};

/* Call it for each batch that is left out. Fails as rw_records_next(). */
RW_MUST int rw_gap_note(struct rw_gap *gap, const struct rw_batch *batch, struct rw_slice bytes);
/* Makes an empty builder's batch a gap marker up to `end`, if the table says so. RW_E_NOMEM. */
RW_MUST int rw_gap_fill(const struct rw_gap *gap, struct rw_builder *b, int64_t end);
