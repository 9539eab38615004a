/* A block of an object, and the way back to its batches. Pure. */
#pragma once

#include "base/buf.h"
#include "cold/object.h"

enum rw_cold_packing {
    RW_COLD_AS_IS,  /* the batches, byte for byte */
    RW_COLD_COLUMNS /* their records as shapes and columns */
};

/* How the batches of a block of columns come back. Those of other blocks are as they were. */
enum rw_cold_form {
    RW_COLD_RECOMPRESSED, /* each with its own codec, under a new CRC: for consumers */
    RW_COLD_UNCOMPRESSED  /* faster, for who reads the records itself */
};

/* Memory that is kept from block to block, a few megabytes. For one thread at a time. */
struct rw_cold_unpacker;

struct rw_cold_unpacker *rw_cold_unpacker_new(void);    /* NULL: no memory */
void rw_cold_unpacker_free(struct rw_cold_unpacker *u); /* NULL is fine */

/*
 * Checks `stored`, the object's bytes [block->at, block->at + block->size), and appends the
 * block's batches to `out`: at least one, whole, with right CRCs, ascending, and within the block's
 * offsets. They take about block->log_bytes when recompressed. After RW_E_CORRUPT or RW_E_NOMEM
 * `out` is as it was.
 */
RW_MUST int rw_cold_unpack(struct rw_cold_unpacker *u, const struct rw_cold_block *block,
                           struct rw_slice stored, enum rw_cold_form form, struct rw_buf *out);
