/*
 * Reads a small log while it is closed. Opening and closing a log costs about forty times as much
 * as reading its one file, and takes descriptors from logs that are in use.
 *
 * Only a plain log is read in this way: one segment, no gaps, no transactions and no corruption.
 * Whenever there is a doubt, the caller opens the log, which then reports what is wrong.
 */
#pragma once

#include "broker/partition/partitions.h"

enum { RW_SMALL_LOG_BYTES = 64 << 10 };

/* What the summary says of the log. A job may use it while the partition is held. */
struct rw_small_log {
    int64_t base, start, end; /* base: of the segment, at or below the log start offset */
    int32_t start_epoch, latest_epoch;
    size_t bytes;
};

/* All its records are on the disk, and take less than RW_SMALL_LOG_BYTES. It may be open. */
bool rw_partition_is_small(const struct rw_partition *p);
/* On the owner's shard. False: the log is not closed, or it has to be opened to be read. */
bool rw_small_log_find(const struct rw_partition *p, struct rw_small_log *ret_log);
/* Blocks. Fills `room`, which has log->bytes, with all batches, and checks them. False: the log has
 * to be opened to be read. */
bool rw_small_log_read(const struct rw_partition *p, const struct rw_small_log *log, uint8_t *room);
/* rw_log_read() in those batches, for an offset below `below`. The range has `bytes`, and no file.
 * Unless min_one is set, it is empty if the first batch exceeds max_bytes. */
struct rw_log_range rw_small_log_range(struct rw_slice batches, int64_t offset, int64_t below,
                                       size_t max_bytes, bool min_one);
