/*
 * The files of one log's segments. Each is a struct rw_file that has a descriptor only while it is
 * used or was used lately, and is opened again by its name. Any thread may call.
 *
 * A file keeps its descriptor while it is
 *   pinned     by a call that is under way, by a range, or as a file of the active segment
 *   dirty      written and not synced: a new descriptor might not learn of a failed write-back
 *   nameless   its name is a temporary one, or was taken away
 * The others are idle, and beyond a bound the one that was used longest ago is closed.
 *
 * So each call on a file may fail as an open does. RW_E_NOT_FOUND: it was deleted or replaced while
 * it was closed. If the log is this process's to write and it has not done that, it is RW_E_IO.
 */
#pragma once

#include "env/env.h"

enum { RW_IDLE_FILES_MAX = 16, RW_DIRTY_FILES_MAX = 16 };

/* Such a code says nothing about the bytes, and must not be taken for damage. */
static inline bool rw_read_has_failed(int code)
{
    return code == RW_E_IO || code == RW_E_NOMEM || code == RW_E_LIMIT || code == RW_E_NOT_FOUND;
}

struct rw_file_cache;

RW_MUST int rw_file_cache_new(const struct rw_env *env, const char *dir, size_t idle_max,
                              struct rw_file_cache **ret_cache);
/* Its files may live on, but none is opened again. `cache` may be NULL. */
void rw_file_cache_free(struct rw_file_cache *cache);
/* Another process has deleted a segment, or has replaced or deleted a file that is only read. */
bool rw_file_cache_is_stale(const struct rw_file_cache *cache);
/* More than RW_DIRTY_FILES_MAX are open only because they are dirty. */
bool rw_file_cache_wants_sync(const struct rw_file_cache *cache);
/* Syncs the oldest until that is not so. Nobody else may sync or close one of them meanwhile. */
RW_MUST int rw_file_cache_sync_excess(struct rw_file_cache *cache);

/* Opens a file that rw_path_of() names; the suffixes are static. It begins as an active one. One
 * that is created with a `stage` is nameless until rw_cached_file_placed(). */
RW_MUST int rw_file_cache_open(struct rw_file_cache *cache, int64_t base, const char *suffix,
                               const char *stage, unsigned flags, struct rw_file **ret_file);

/* *ret_open is the environment's own file, valid until the unpin. ret_open may be NULL. */
RW_MUST int rw_cached_file_pin(struct rw_file *file, struct rw_file **ret_open);
void rw_cached_file_unpin(struct rw_file *file);
/* Of a file that is only read, as in struct rw_stat. */
uint64_t rw_cached_file_id(struct rw_file *file);

/* Below, `file` may be NULL. */

/* The pin of the active segment, which is not counted. One thread at a time. */
RW_MUST int rw_cached_file_activate(struct rw_file *file);
void rw_cached_file_deactivate(struct rw_file *file);
/* Gives up that pin for a file that is only read. It may still grow while it is closed. */
void rw_cached_file_park(struct rw_file *file);
/* It has been renamed, and lost its stage. */
void rw_cached_file_placed(struct rw_file *file);
/* Before its name is taken away. If it is open, it stays so. */
void rw_cached_file_disown(struct rw_file *file);
/* The same if nobody needs its content: it is closed unless it is pinned. */
void rw_cached_file_discard(struct rw_file *file);

/* How many files are open only because they are dirty. */
size_t rw_file_cache_dirty(const struct rw_file_cache *cache);
/* False: none was idle. */
bool rw_file_cache_close_idle(struct rw_file_cache *cache);
