/*
 * The tail of a log: a copy of its newest small batches in memory, so that those who read right
 * behind the writer make no system call (docs/internals/design/storage.md).
 *
 * It is only a copy. Every batch is in the segment's file before it is in the tail, so nothing is
 * lost with it, and a log that gets no memory works all the same.
 */
#pragma once

#include <stdatomic.h>
#include "log/log.h"

/* The memory that logs share for tails and direct writes. Any thread. */
struct rw_log_pool {
    _Atomic int64_t bytes;
    int64_t bytes_max;
};

/* NULL: the pool is used up, or there is no memory. */
void *rw_log_pool_take(struct rw_log_pool *pool, size_t n);
void rw_log_pool_give_back(struct rw_log_pool *pool, void *p, size_t n);

/* [W] Lets the log keep a tail. The pool outlives the log and its ranges. */
void rw_log_use_pool(struct rw_log *log, struct rw_log_pool *pool);
/* [W] Gives the tail up if nothing was appended since the last call. True: the log still has one.
 */
bool rw_log_age_tail(struct rw_log *log);

/* ---- for src/log ---- */

/* [W] Before written batches are published: makes room for them, or gives the tail up. */
void rw_tail_prepare(struct rw_log *log, size_t n, size_t batches, int64_t now_ms);
/* [W] [L] The next of those batches, which lies `at` in the active segment. */
void rw_tail_add(struct rw_log *log, const struct rw_batch *b, const uint8_t *bytes, uint64_t at);
/* [W] Before the active segment is cut or replaced. */
void rw_tail_drop(struct rw_log *log);
/* [R] */
bool rw_tail_has(struct rw_log *log, int64_t offset);
/* [R] As rw_log_read(). False: the file has to be asked. */
bool rw_tail_read(struct rw_log *log, int64_t offset, int64_t below, size_t max_bytes, bool min_one,
                  struct rw_log_range *ret_range);
/* [R] The file was asked for what lies so many bytes before the end of the log. */
void rw_tail_note_miss(struct rw_log *log, uint64_t behind);
/* t may be NULL. */
void rw_tail_unref(struct rw_tail *t);
