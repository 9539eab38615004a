/* Reads records at ascending offsets from a log. Blocks: for jobs. */
#pragma once

#include "log/log.h"
#include "share/share.h"

/* Zero-initialise and set `log`. */
struct rw_share_reader {
    struct rw_log *log;
    struct rw_buf bytes;
    size_t at;                 /* of the next batch in `bytes` */
    struct rw_slice batch;     /* the current one ... */
    struct rw_records records; /* ... and its records */
    struct rw_record record;   /* the one that was read last */
    bool has_record;
};

void rw_share_reader_deinit(struct rw_share_reader *r);
/* Opens the first batch that ends at or above `offset`. 1, 0 when there is none, or an error. */
int rw_share_read_batch(struct rw_share_reader *r, int64_t offset);
/* 1: r->record has that offset. 0: retention or compaction has removed it. Or an error. */
int rw_share_read_record(struct rw_share_reader *r, int64_t offset);
/* Adds batches with these records to `out`, and marks the entries that are missing. last_stable:
 * for read_committed; else -1. */
RW_MUST int rw_share_read_acquired(struct rw_log *log, int64_t last_stable,
                                   struct rw_share_entry *entries, size_t n, struct rw_buf *out);
/* Whether the batch belongs to an aborted transaction: 1, 0 or an error. */
int rw_share_is_aborted(struct rw_log *log, const struct rw_batch *b);
/* The message for the broker's log. */
const char *rw_share_read_failure(int code);
