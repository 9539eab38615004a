/* What a log asks of file_cache.c to stay within its descriptors. Any thread may call. */
#pragma once

#include "log/segment/file_cache.h"

/* How many files are open only because they are dirty. */
size_t rw_file_cache_dirty(const struct rw_file_cache *cache);
/* False: none was idle. */
bool rw_file_cache_close_idle(struct rw_file_cache *cache);
