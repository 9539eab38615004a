/* A log's oldest segments, for deleting them before their retention ends. Here no record
 * counts as newer than its segment's file, so a future timestamp cannot pin the log. (retain.c) */
#pragma once

#include "log/log.h"

struct rw_old_segment {
    int64_t end;       /* the offset behind it */
    int64_t newest_ms; /* perhaps only by its index */
    int64_t bytes;
};

/* [W] The segment that has `i` others before it. False: there is none that ends at or before
 * `below` and could be deleted now. */
bool rw_log_old_segment(struct rw_log *log, size_t i, int64_t below,
                        struct rw_old_segment *ret_segment);
/* [R] rw_log_check_times() for the first segments whose records seem older than `before_ms`. */
void rw_log_check_times_before(struct rw_log *log, int64_t before_ms);
/* [W] Deletes the first segments that end at or before `below`, and whose records are known to be
 * older than `before_ms`. Only a deletion for all replicas raises rw_log_deleted_below(). */
RW_MUST int rw_log_delete_before(struct rw_log *log, int64_t before_ms, int64_t below,
                                 bool is_for_all);
