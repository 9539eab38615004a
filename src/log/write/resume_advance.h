/* Resume points (resume.h) for a standalone log, whose writer has no timers and no jobs. */
#pragma once

#include "log/log.h"

/* [W] Call it after appends and after flushes. It notes and stores the points that are due, and
 * keeps the index files close to the end of the log for readers that open it. It never syncs. A
 * failure only means a longer scan. */
RW_MUST int rw_resume_advance(struct rw_log *log);
