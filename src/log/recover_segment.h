/* What recover.c asks of one segment. *ret_next: the offset behind its last intact batch. */
#pragma once

#include "log/state.h"

/* The highest witness of what was on the disk. */
int64_t rw_log_synced_mark(const struct rw_log *log, const struct rw_log_open_args *args);
/* For a segment that is unreadable from below the mark on: whether the log ends at the mark, as it
 * would if the crash had also lost the later segments. The manifest must show that they were never
 * synced. Their acknowledged records are then in the journal, which is replayed from the log end.
 * A replica keeps those segments, because it fills the gap from other replicas. */
bool rw_log_ends_at_mark(const struct rw_log *log, struct rw_range segment, int64_t mark);
/* Whether an intact batch reaches the offset, and the first one that does follows a gap. */
RW_MUST int rw_log_is_gap_before(const struct rw_segment *s, int64_t offset, bool *ret_is_gap);
/* For a segment that is trusted: reads from its last index entry on. */
RW_MUST int rw_log_find_end(struct rw_log *log, struct rw_segment *s, int64_t next_base,
                            int64_t mark, int64_t *ret_next, bool *ret_torn);
/* Checks CRCs, makes new indexes and ends it where it is torn. *ret_stop: later segments must go.
 */
RW_MUST int rw_log_recover_segment(struct rw_log *log, struct rw_segment *s, int64_t next_base,
                                   const struct rw_log_open_args *args,
                                   const struct rw_resume_point *point, int64_t *ret_next,
                                   bool *ret_stop);
