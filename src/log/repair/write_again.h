/*
 * After a failed sync the page cache may have the only copy of a log's end, in pages that the
 * kernel takes for written. Written once more, they reach the disk when that works again.
 */
#pragma once

#include "log/log.h"

/* [W] Writes and syncs what the log has not synced, and at least one byte unless its last segment
 * is empty. The log stays failed, and nothing more is known to be durable: the cache may have given
 * pages up, which only a recovery can tell. RW_E_NOT_FOUND, RW_E_CORRUPT: somebody has taken a file
 * away, or cut it. */
RW_MUST int rw_log_write_again(struct rw_log *log);
