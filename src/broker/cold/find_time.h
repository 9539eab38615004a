/*
 * Searches by time over cold records and the log together. The rows lead to an object, its head to
 * a block, and the block's records give the exact answer. A search goes on where it had to stop:
 *
 *   on the shard   rw_cold_search_is_ready(); if not, wait and ask again
 *   in a job       rw_cold_search_run() with a new view; after RW_E_AGAIN, back to the shard
 */
#pragma once

#include "broker/cold/view.h"
#include "log/log.h"

/* Zero-initialise, and set one of the first two. */
struct rw_cold_search {
    int64_t ms;     /* the first record with at least this timestamp */
    bool is_newest; /* the first with the largest one */
    enum { RW_COLD_NEEDS_NOTHING, RW_COLD_NEEDS_HEAD, RW_COLD_NEEDS_BLOCK } needs;
    int64_t at; /* the records below were looked at */
    bool has_found;
    struct rw_log_position found; /* among them */
};

bool rw_cold_search_is_ready(struct rw_cold_search *s, struct rw_partition *p);
/* As rw_log_find_time() and rw_log_max_time(). */
RW_MUST int rw_cold_search_run(struct rw_cold_search *s, const struct rw_cold_view *v,
                               struct rw_log *log, int64_t below,
                               struct rw_log_position *ret_position);
