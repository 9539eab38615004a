/*
 * All that a broker keeps of objects: heads as they came, and blocks as files of plain batches, in
 * one directory of at most rollway.cold.cache.bytes. What was used longest ago goes first, heads
 * last. It begins empty at every start, so nothing in it is ever synced.
 *
 * Every function may be called on any thread. Those marked [J] use the disk: they are for jobs.
 */
#pragma once

#include "base/buf.h"
#include "env/env.h"

struct rw_cold_cache;

/* [J] Adds the head of the object `key` to `out`, as it was kept. RW_E_NOT_FOUND, RW_E_NOMEM. */
RW_MUST int rw_cold_cache_read_head(struct rw_cold_cache *c, const char *key, struct rw_buf *out);
/* [J] For a head that was checked. Without room it is not kept. */
void rw_cold_cache_keep_head(struct rw_cold_cache *c, const char *key, struct rw_slice head);
