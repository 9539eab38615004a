/* Takes damaged batches out of a log, so that readers, queues and compaction get past them. */
#pragma once

#include "log/log.h"

/* The offsets [from, below) are lost. The range is empty for stray bytes between batches. */
typedef void rw_log_damage_report(void *arg, int64_t from, int64_t below, uint64_t bytes);

/* [W] Reports each stretch that rw_log_repair() would remove. */
RW_MUST int rw_log_find_damage(struct rw_log *log, rw_log_damage_report *report, void *arg);
/* [W] Rewrites the damaged segments, and appends the bytes that it removes to N.log.removed. The
 * open log goes on reading the old files, so the caller closes it afterwards. */
RW_MUST int rw_log_repair(struct rw_log *log);
