/* Batches of every kind, made from a seed, and their way through an object: for the unit test and
 * the fuzz target. */
#pragma once

#include "batch/batch.h"
#include "cold/block.h"
#include "cold/packer.h"

/* Appends a batch at *offset, which moves behind it. Its texts are what the seed says: log lines,
 * numbers, ids, bytes, empty or null. */
void sample_batch(uint64_t seed, int64_t *offset, struct rw_buf *batches);
RW_MUST int sample_pack(struct rw_slice batches, size_t block_bytes, struct rw_buf *ret_object);
/* Asserts that the object has these batches, in both forms. Returns its blocks of columns. */
size_t sample_compare(struct rw_slice batches, struct rw_slice object);
