/*
 * A resume point is a place in a segment below which everything is synced, together with what the
 * writer knew there. An open after a crash scans from it, not from the start of the segment
 * (docs/internals/design/recovery.md).
 *
 * The writer notes a point at the end of the log. When a sync has passed it, a job stores it.
 */
#pragma once

#include "log/log.h"

/* [W] The log has grown enough since the last point, and none waits to be stored. */
bool rw_resume_is_due(const struct rw_log *log);
/* [W] Without memory, or in a damaged log, this point is left out. */
void rw_resume_note(struct rw_log *log);
/* [W] The noted point may be stored. */
bool rw_resume_is_ready(const struct rw_log *log);
/* Then, on any thread: not beside the three above, a truncation or the close. It does not sync. A
 * failure only means a longer scan. */
RW_MUST int rw_resume_store(struct rw_log *log);
