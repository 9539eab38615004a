/*
 * Reads partitions one after another without paying round trips for each. A backup stores one
 * partition at a time on each thread, which bounds its open files and staging space. So the offsets
 * and first batches of many partitions are requested together, and wait in memory.
 *
 * The rw_readers_ functions only save time, and fail only with RW_E_CANCELED or RW_E_NOMEM. What
 * they do not get, a reader requests alone, with retries and an error of its own.
 */
#pragma once

#include "client/admin/admin.h"
#include "client/fetcher.h"

enum { RW_READERS_MAX = 256 }; /* in one call; they have the same admin */

/* Which offsets are looked up. Each includes those before it. */
enum rw_reader_bounds { RW_READER_END, RW_READER_START, RW_READER_LOCAL_START };

/* Set the first group, and zero the rest. Until rw_partition_reader_next(), it may be moved, also
 * to another thread and admin. */
struct rw_partition_reader {
    const struct rw_admin *admin;
    const char *topic; /* NULL: the rw_readers_ functions skip it */
    struct rw_uuid topic_id;
    int32_t partition;
    bool needs_later_end, is_compacted;

    bool is_open;
    int64_t start, first; /* the log start offset; the same, or the local one if requested */
    int64_t at, end;      /* what is left to read; the caller may change both */
    struct rw_fetched_batch batch;

    /* reader.c's. */
    struct rw_buf ahead; /* all batches from ahead_start to ahead_end */
    int64_t ahead_start, ahead_end;
    int64_t later_end; /* the high watermark after they were read up to `end`; or -1 */
    bool has_read_ahead;
    struct rw_fetch_cursor cursor;
    struct rw_fetcher *fetcher;
    struct rw_fetch_partition *assigned;
    int64_t cursor_at, fetcher_at; /* the `at` from which each continues; or -1 */
};

RW_MUST int rw_readers_open(struct rw_partition_reader *all, int n, enum rw_reader_bounds bounds);
/* Call it before using all[0]. If that one needs batches, it reads for as many as fit in memory. */
RW_MUST int rw_readers_read_ahead(struct rw_partition_reader *all, int n);

/* Does nothing if it is open. */
RW_MUST int rw_partition_reader_open(struct rw_partition_reader *r, enum rw_reader_bounds bounds);
/* Sets r->batch and returns 1, or 0 at the end. It fails as a partition of the fetcher does. */
RW_MUST int rw_partition_reader_next(struct rw_partition_reader *r);
/* A high watermark that is newer than every batch returned so far. */
RW_MUST int rw_partition_reader_later_end(struct rw_partition_reader *r, int64_t *ret_end);
/* It can be opened again. */
void rw_partition_reader_close(struct rw_partition_reader *r);
