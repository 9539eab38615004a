/*
 * A read-only log indexes in memory the batches that its index files do not cover, because the
 * writer stores its entries late. The tails of these indexes grow beyond RW_INDEX_TAIL.
 */
#pragma once

#include "log/read/read.h"

/* Adds entries for the batch at which the scan stands, if they are due. The timestamp is the
 * segment's largest up to and including that batch. */
void rw_reader_index_add(struct rw_log *log, struct rw_segment *s, const struct rw_scan *scan,
                         int64_t max_timestamp, int64_t max_timestamp_offset);
/* Discards all entries, after a truncation by the writer. */
void rw_reader_index_clear(struct rw_log *log, struct rw_segment *s);
/* The writer has sealed the active segment, so its index files can replace the entries in memory.
 * If they are unusable, the entries stay. */
void rw_reader_index_release(struct rw_log *log, int64_t next_base);
