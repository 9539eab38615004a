/* The settings by which the leaders of a new topic find the objects of a saved one. */
#pragma once

#include "backup/plan/saved.h"
#include "base/arena.h"

#define RW_SOURCE_KEY "rollway.cold.source"
#define RW_STARTS_KEY "rollway.cold.source.starts"

/* The saved topic's own sources, and then itself. */
struct rw_str rw_objects_sources(const struct rw_saved_topic *t, struct rw_arena *arena);
/* The setting has room for the starts of all partitions that no object tells of. */
bool rw_objects_starts_fit(const struct rw_saved_topic *t);
/* Other starts that do not fit are left out. With the `ends` that were found, it also marks the
 * partitions that have nothing to begin with, and last those that may be added. */
struct rw_str rw_objects_starts(const struct rw_saved_topic *t, const int64_t *ends,
                                struct rw_arena *arena);
