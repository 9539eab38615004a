/*
 * An entry of a batch index: a checksummed copy of the header fields that Kafka's CRC omits, and
 * of those that identify the batch. Pure. Big-endian:
 *
 *   off size field
 *     0    8  base offset
 *     8    4  length
 *    12    4  leader epoch
 *    16    4  the batch's CRC
 *    20    4  last offset delta
 *    24    4  position; the top bit means "synced up to the end of this batch"
 *    28    4  crc32c of bytes [0, 28)
 *
 * The closing entry of a sealed segment has length 0. Its position is the segment's size, and its
 * offset is where the next segment must begin.
 */
#pragma once

#include "batch/batch.h"

enum { RW_ENTRY_BYTES = 32 };

struct rw_entry {
    int64_t offset;
    int32_t length, epoch;
    uint32_t crc;
    int32_t last_offset_delta;
    uint32_t at;
    bool is_synced;
};

static inline struct rw_entry rw_entry_of(const struct rw_batch *b, uint64_t at)
{
    return (struct rw_entry){.offset = b->base_offset,
                             .length = b->batch_length,
                             .epoch = b->leader_epoch,
                             .crc = b->crc,
                             .last_offset_delta = b->last_offset_delta,
                             .at = (uint32_t)at};
}

/* Stands before a segment's first batch. It covers no byte and no offset, and has epoch 0. */
static inline struct rw_entry rw_entry_origin(int64_t base)
{
    return (struct rw_entry){
        .offset = base, .length = -RW_BATCH_PREFIX_SIZE, .last_offset_delta = -1};
}

static inline struct rw_entry rw_entry_closing(uint64_t size, int64_t next_base)
{
    return (struct rw_entry){.offset = next_base, .at = (uint32_t)size};
}

static inline size_t rw_entry_size(const struct rw_entry *e)
{
    return (size_t)((int64_t)e->length + RW_BATCH_PREFIX_SIZE);
}

static inline uint64_t rw_entry_end_at(const struct rw_entry *e)
{
    return e->at + rw_entry_size(e);
}

static inline int64_t rw_entry_end_offset(const struct rw_entry *e)
{
    return e->offset + e->last_offset_delta + 1;
}

/* A break starts a leader epoch or follows a gap. Any other header follows from its predecessor. */
static inline bool rw_entry_is_break(const struct rw_entry *before, const struct rw_entry *e)
{
    return e->offset != rw_entry_end_offset(before) || e->epoch != before->epoch ||
           e->at != rw_entry_end_at(before);
}

void rw_entry_encode(const struct rw_entry *e, uint8_t ret_bytes[RW_ENTRY_BYTES]);
void rw_entry_add(struct rw_buf *out, const struct rw_entry *e);
/* False: the entry is invalid. */
bool rw_entry_decode(const uint8_t bytes[RW_ENTRY_BYTES], struct rw_entry *ret_entry);

bool rw_entry_equals_header(const struct rw_entry *e, const uint8_t *header);
/* `batch` has rw_entry_size() bytes. If those that the CRC covers are intact, this rewrites the
 * RW_BATCH_CRC_FROM bytes before them. */
bool rw_entry_restore_header(const struct rw_entry *e, uint8_t *batch);
