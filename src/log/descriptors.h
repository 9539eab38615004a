/* How many files a log keeps open: those of its active segment, and a few more (file_cache.h). */
#pragma once

#include "log/log.h"

/* The most that a log of so many segments keeps while nobody reads, flushes or compacts it. */
int32_t rw_log_descriptors(uint64_t segments);
/* [R] Sealed segments stay open until they are flushed, which a broker's log leaves to its owner.
 * It wants that one roll before it has no room for more, so that appends seldom have to wait. */
bool rw_log_wants_flush(const struct rw_log *log);
bool rw_log_has_room_to_roll(const struct rw_log *log);
/* rw_log_append_all() that stops behind the first append that rolls. Returns how many it took. */
size_t rw_log_append_until_roll(struct rw_log *log, struct rw_append *const *appends, size_t n);
