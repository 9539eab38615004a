/* Reads records at ascending offsets from a log, and from the cache of cold records. Blocks: for
 * jobs. RW_E_AGAIN: the records are cold, and have to be asked for (cold/loads.h). */
#pragma once

#include "broker/cold/view.h"
#include "log/log.h"
#include "share/share.h"

/* Zero-initialise and set the first two. */
struct rw_share_reader {
    struct rw_log *log;
    const struct rw_cold_view *cold;
    struct rw_cold_batches read; /* of either; `at` is the next batch */
    int64_t missing;             /* after RW_E_AGAIN: the offset to ask for */
    bool is_cold;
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
RW_MUST int rw_share_read_acquired(struct rw_log *log, const struct rw_cold_view *cold,
                                   int64_t last_stable, struct rw_share_entry *entries, size_t n,
                                   struct rw_buf *out);
/* Whether the current batch belongs to an aborted transaction: 1, 0 or an error. */
int rw_share_is_aborted(const struct rw_share_reader *r);
/* The message for the broker's log. */
const char *rw_share_read_failure(int code);
