/*
 * Reads at a position that the caller knows from an earlier rw_log_read(), without the indexes. The
 * segment may have changed since, so the caller must check the bytes. Any thread may call.
 */
#pragma once

#include "log/log.h"

/* The base offset of the segment that has `offset`; -1 if it is below the log start. */
int64_t rw_log_segment_base(struct rw_log *log, int64_t offset);
/* Up to n bytes at position `at` of the segment that has `offset`. It reads no further than the
 * segment's last batch, and nothing if the offset is below the log start. */
RW_MUST int rw_log_read_position(struct rw_log *log, int64_t offset, uint64_t at, void *p, size_t n,
                                 size_t *ret_n);
