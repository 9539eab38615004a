/* A partition's cold records as a job reads them: from the cache, never from the store. */
#pragma once

#include "broker/cold/cache.h"
#include "cold/rows.h"
#include "log/format/txn_index.h"

struct rw_log;
struct rw_log_range;
struct rw_partition;

/* Taken on the partition's shard. All zero: it has no cold records, and can get none. */
struct rw_cold_view {
    struct rw_cold_cache *cache; /* NULL: the broker has no bucket */
    struct rw_cold_rows *rows;
    struct rw_uuid topic_id;
    int64_t start, local_start;
    int32_t partition;
    bool is_tiered; /* segments may leave the log although their records stay */
};

void rw_cold_view_init(struct rw_cold_view *v, const struct rw_partition *p);
/* On any thread. Leaves it all zero. */
void rw_cold_view_deinit(struct rw_cold_view *v);

/* Where the records begin now: at the view's start, or else at the log's. */
int64_t rw_cold_view_start(const struct rw_cold_view *v, const struct rw_log *log);
/* The row that has a cold offset, its key in the cache, and where it ends. NULL: not to be read. */
const struct rw_cold_row *rw_cold_view_row(const struct rw_cold_view *v, int64_t offset,
                                           struct rw_cold_key *ret_key, int64_t *ret_to);

/* The rest of one block. Zero-initialise; it may be read into again and again. */
struct rw_cold_batches {
    struct rw_buf bytes;
    size_t at, end;              /* in them: whole batches, none if the offsets have a gap here */
    int64_t to;                  /* the offset with which the next block begins */
    struct rw_txn_index aborted; /* those that overlap the block */
};

void rw_cold_batches_deinit(struct rw_cold_batches *b);

/* From the first batch that ends above `offset`. RW_E_AGAIN: ask for it (loads.h), and come back
 * with a new view. RW_E_LIMIT, RW_E_NOMEM. */
RW_MUST int rw_cold_read(const struct rw_cold_view *v, int64_t offset, struct rw_cold_batches *b);
/* A reader needs the block of this offset no longer. */
void rw_cold_read_done(const struct rw_cold_view *v, int64_t offset);

/*
 * As rw_log_read_records(), with whole batches only; `aborted` may be NULL. Where no records lie,
 * the range is empty, and its first_offset says where to go on. Codes of rw_cold_read().
 */
RW_MUST int rw_cold_read_range(const struct rw_cold_view *v, int64_t offset, int64_t below,
                               size_t max_bytes, bool min_one, struct rw_txn_index *aborted,
                               struct rw_log_range *ret_range);
