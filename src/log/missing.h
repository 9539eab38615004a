/* What the manifest says about segments that may be missing. */
#pragma once

#include "log/log.h"

/* The base offset that the first segment should have; INT64_MAX: unknown. */
int64_t rw_log_expected_first(struct rw_log *log);
