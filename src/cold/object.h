/*
 * An object: some offsets of one partition (docs/formats/cold.md).
 *
 *   header   RW_COLD_HEADER_SIZE bytes that say what the object is   \  the head,
 *   tables   blocks, leader epochs, aborted transactions, counts     /  read with one GET
 *   terms    of the search index, if there is one
 *   blocks   whole batches, about 1 MiB of records each (block.h)
 *
 * The header's checksum covers the checksums of all other parts. Nothing that is read is trusted.
 * Pure.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "cold/name.h"

enum {
    RW_COLD_HEADER_SIZE = 128,
    RW_COLD_BLOCKS_MAX = 1024,
    RW_COLD_HEAD_SIZE_MAX = 64 << 20,
};

/* The header, decoded: all that has to be remembered of an object to read it. */
struct rw_cold_object {
    struct rw_cold_name name;
    uint64_t size;
    uint64_t log_bytes;     /* what its batches took in the segments */
    int64_t min_ms, max_ms; /* no record is earlier; the largest timestamp, or -1 */
    uint32_t head_size;
    uint32_t tables_crc; /* of the bytes [RW_COLD_HEADER_SIZE, head_size) */
    uint32_t body_crc;   /* of the bytes [head_size, size) */
    bool is_indexed;     /* it has a search index, so its records were taken for log lines */
};

void rw_cold_header_write(const struct rw_cold_object *o, uint8_t ret_bytes[RW_COLD_HEADER_SIZE]);
/* Of an object's first bytes; whoever found it in a listing compares name and size. RW_E_SHORT,
 * RW_E_CORRUPT; RW_E_UNSUPPORTED: a later version wrote it. */
RW_MUST int rw_cold_header_read(struct rw_slice bytes, struct rw_cold_object *ret_object);

/* ---- the head ---- */

struct rw_cold_block {
    int64_t from, to;       /* its batches end in (from, to]; blocks follow without a gap */
    int64_t min_ms, max_ms; /* as the object's */
    uint64_t at;            /* in the object; blocks follow without a gap here too */
    uint32_t size, crc;
    uint32_t log_bytes;
    uint32_t packing; /* enum rw_cold_packing */
};

struct rw_cold_epoch {
    int64_t start; /* of its first batch in this object */
    int32_t epoch;
};

/* As struct rw_aborted_txn. Its first batch and its marker may lie in other objects. */
struct rw_cold_aborted {
    int64_t producer_id;
    int64_t first_offset;
    int64_t last_offset; /* of the marker */
    int64_t last_stable; /* right after the marker */
};

/* Views into the bytes that it was read from; there is nothing to free. */
struct rw_cold_head {
    struct rw_cold_object object;
    struct rw_str topic;
    size_t n_blocks, n_epochs, n_aborted;
    struct rw_slice index; /* for search/index/; empty: none */
    uint64_t terms_size;   /* they begin at object.head_size */
    /* The rest is private. */
    const uint8_t *blocks, *epochs, *aborted;
};

/* Of at least the first head_size bytes of an object. `expected` may be NULL; with it, the head of
 * any other object is RW_E_CORRUPT. Codes as rw_cold_header_read(). */
RW_MUST int rw_cold_head_read(struct rw_slice bytes, const struct rw_cold_object *expected,
                              struct rw_cold_head *ret_head);

struct rw_cold_block rw_cold_head_block(const struct rw_cold_head *h, size_t i);
struct rw_cold_epoch rw_cold_head_epoch(const struct rw_cold_head *h, size_t i);
/* Those that overlap the object, ascending by last_offset. */
struct rw_cold_aborted rw_cold_head_aborted(const struct rw_cold_head *h, size_t i);

/* The first block that ends above `offset`; n_blocks: none. */
size_t rw_cold_find_offset(const struct rw_cold_head *h, int64_t offset);
/* The first of those that has a timestamp of at least `ms`, which may be that of a record below
 * `offset`; n_blocks: none. */
size_t rw_cold_find_time(const struct rw_cold_head *h, int64_t offset, int64_t ms);
/* For one GET: the end of the blocks from `first` on that fit into bytes_max; at least one does. */
size_t rw_cold_blocks_within(const struct rw_cold_head *h, size_t first, uint64_t bytes_max);

/* ---- for packer.c ---- */

struct rw_cold_tables {
    struct rw_str topic;
    const struct rw_cold_block *blocks;
    const struct rw_cold_epoch *epochs;
    const struct rw_cold_aborted *aborted;
    size_t n_blocks, n_epochs, n_aborted;
    struct rw_slice index;
};

/* Appends what follows the header in a head. */
void rw_cold_tables_write(const struct rw_cold_tables *t, struct rw_buf *out);
