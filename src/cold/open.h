/*
 * Private to cold/: between a block of columns and its *open* batches. An open batch has its
 * records decompressed, a length that says so and a CRC of zero, but still names its codec.
 *
 *   off size
 *     0    4  bytes of the open batches
 *     4    4  their CRC32C
 *     8    4  bytes of the plan
 *    12    4  bytes of the planes
 *    16       zstd frames, which together have the plan, the planes and the texts (columns.h)
 */
#pragma once

#include "batch/batch.h"
#include "cold/columns.h"

enum {
    RW_COLUMNS_HEADER_SIZE = 16,
    RW_OPEN_BYTES_MAX = 8 << 20,
    RW_SECTIONS_BYTES_MAX = 16 << 20,
    RW_VALUES_MAX = 1 << 21, /* of all columns */
    RW_PARTS_MAX = 1 << 17,  /* columns, shapes, and fields: so many of each */
    RW_BATCH_CRC_AT = RW_BATCH_CRC_FROM - 4,
    RW_BATCH_CODEC_AT = RW_BATCH_CRC_FROM + 1
};

/* The lists with a number for each batch. Most are differences from what is usual, so that they are
 * all zeros. */
enum rw_batch_list {
    RW_LIST_RECORDS,
    RW_LIST_OFFSET, /* from the end of the batch before */
    RW_LIST_LAST_OFFSET,
    RW_LIST_LEADER_EPOCH,
    RW_LIST_ATTRIBUTES,
    RW_LIST_BASE_TIME,
    RW_LIST_MAX_TIME,
    RW_LIST_PRODUCER,
    RW_LIST_PRODUCER_EPOCH,
    RW_LIST_SEQUENCE,
    RW_BATCH_LISTS
};

/* And for each record. */
enum rw_record_list { RW_LIST_TIME, RW_LIST_SKIPPED, RW_LIST_HEADERS, RW_RECORD_LISTS };

/* ---- split.c ---- */

/* Memory that is kept between blocks. Zero-initialise, then set give_way. */
struct rw_splitter {
    void (*give_way)(void);
    struct rw_columns_out out;
    struct rw_codecs *codecs;
};

void rw_splitter_deinit(struct rw_splitter *s);
/* Appends the block. RW_COLUMNS_SLACK bytes can be read behind `open`. RW_E_UNSUPPORTED: they are
 * not fit for columns. Even so, only rw_join() tells whether they come back the same. */
RW_MUST int rw_split(struct rw_splitter *s, struct rw_slice open, struct rw_buf *out);

/* ---- join.c ---- */

/* Likewise. Zero-initialise. */
struct rw_joiner {
    struct rw_buf sections, values, shapes, distinct;
    struct rw_codecs *codecs;
};

void rw_joiner_deinit(struct rw_joiner *j);
/* Appends the open batches. Their headers are not checked. RW_E_CORRUPT, RW_E_NOMEM. */
RW_MUST int rw_join(struct rw_joiner *j, struct rw_slice block, struct rw_buf *out);
