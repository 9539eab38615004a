/* What recover.c asks of one segment. */
#pragma once

#include "log/recovery/recovery.h"

struct rw_segment_task {
    const struct rw_log_open_args *args;
    const struct rw_resume_point *point;
    int64_t next_base; /* INT64_MAX: it is the last segment */
    int64_t mark;
    struct rw_last_batch *last; /* gets the position and CRC of each intact batch in turn */
};

/* Sets the segment's size and found_end. *ret_is_last: the log ends in it, and later segments must
 * go. Its file is not cut yet. RW_E_AGAIN: see rw_walk_next(). */
RW_MUST int rw_log_load_segment(struct rw_log *log, struct rw_segment *s,
                                const struct rw_segment_task *task, bool *ret_is_last);
