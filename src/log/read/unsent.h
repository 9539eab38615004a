/*
 * A range is read only when it is sent, on a thread that knows nothing of its log. A failure there
 * is left at the segment, for the owner of the log to find when the client asks again.
 */
#pragma once

#include "log/log.h"

/* The disk could not give the bytes of this range. From any thread. */
void rw_log_range_note_unsent(const struct rw_log_range *range);
/* That has happened to a range of the same segment. True once for each time. */
bool rw_log_range_was_unsent(const struct rw_log_range *range);
