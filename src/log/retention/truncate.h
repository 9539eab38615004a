/* What recovery asks of retention/. */
#pragma once

#include "log/log.h"

/* Completes a truncation that a crash interrupted. While opening, before the
 * start is set. */
RW_MUST int rw_log_finish_truncate_batch(struct rw_log *log);
