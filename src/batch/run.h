/*
 * A run is a sequence of intact batches that need no work before their records are read: they are
 * uncompressed data with the producer's timestamps, and no offset is missing in or between them.
 * One loop checks the whole run, so that the CPU overlaps the CRCs of small batches.
 */
#pragma once

#include "base/bytes.h"
#include "batch/batch.h"

/* Positions in a header; batch.h has the table. */
enum { RW_AT_LENGTH = 8, RW_AT_LAST_OFFSET_DELTA = 23, RW_AT_BASE_TIMESTAMP = 27 };

/* Returns the size of the run that begins at p with this base offset; 0: there is none. */
size_t rw_run_check(const uint8_t *p, size_t n, int64_t base_offset);

/* rw_records_open() for a batch of a run. Of r->batch, it sets only what rw_records_next() needs.
 * The next batch begins at r->end. */
static inline void rw_run_open(struct rw_records *r, const uint8_t *batch)
{
    r->batch.base_offset = (int64_t)rw_load_be64(batch);
    r->batch.attributes = 0;
    r->batch.last_offset_delta = (int32_t)rw_load_be32(batch + RW_AT_LAST_OFFSET_DELTA);
    r->batch.base_timestamp = (int64_t)rw_load_be64(batch + RW_AT_BASE_TIMESTAMP);
    r->left = r->batch.records_count = r->batch.last_offset_delta + 1;
    r->at = batch + RW_BATCH_HEADER_SIZE;
    r->end = batch + RW_BATCH_PREFIX_SIZE + rw_load_be32(batch + RW_AT_LENGTH);
}
