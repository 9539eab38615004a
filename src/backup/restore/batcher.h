/*
 * Puts a source's committed records into new batches without a producer. Each batch begins
 * where the one before ends, and spans the offsets that have no record. Begun at one of these
 * batches it makes the same ones again, which a repair relies on.
 */
#pragma once

#include "backup/record_reader.h"
#include "base/order.h"
#include "client/admin/admin.h"

/* Initialise the builder, and call rw_batcher_begin(). */
struct rw_batcher {
    struct rw_builder builder; /* still describes the batch that is being taken */
    int (*take)(struct rw_batcher *b, struct rw_slice batch);
    struct rw_client_err *err;
    struct rw_gap gap; /* the caller notes here what it leaves out */
};

/* Drops what was added, and begins a partition at that offset. */
void rw_batcher_begin(struct rw_batcher *b, int64_t offset);

RW_MUST int rw_batcher_add_record(struct rw_batcher *b, const struct rw_batch *of,
                                  const struct rw_record *record);

/* The reader's present record. */
RW_MUST static inline int rw_batcher_add(struct rw_batcher *b,
                                         const struct rw_record_reader *reader)
{
    return rw_batcher_add_record(b, &reader->pieces.batch, &reader->record);
}

/* The offsets up to here can be written with nothing but the source's own records and markers. */
static inline int64_t rw_batcher_exact_end(const struct rw_batcher *b)
{
    return rw_max(b->builder.last_offset + 1, b->gap.is_marker ? b->gap.end : 0);
}

/* Hands a batch on without unpacking it. It has a record at each offset, and no delete horizon. */
RW_MUST int rw_batcher_add_whole(struct rw_batcher *b, const struct rw_batch *batch,
                                 struct rw_slice bytes);
/* Finishes what was added, and fills the rest as backup/gap.h says. */
RW_MUST int rw_batcher_reach(struct rw_batcher *b, int64_t end);
