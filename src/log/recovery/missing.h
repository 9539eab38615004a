/* What the manifest and the batch indexes say about records that may be missing. */
#pragma once

#include "log/log.h"

/* The base offset that the first segment should have; INT64_MAX: unknown. */
int64_t rw_log_expected_first(struct rw_log *log);
/* Read-only logs. The records below were synced before the log was opened, and no writer has
 * truncated them since. */
int64_t rw_log_marked_end(struct rw_log *log);
