/*
 * Small files that are replaced as a whole: written to "<path>.tmp", synced, renamed over the old
 * one, directory synced. A reader (or a crash) sees the old or the new content, never a mixture.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "env/env.h"

/* Largest file that rw_file_load() takes in; snapshots and checkpoints are far below. */
#define RW_SMALL_FILE_MAX (256u << 20)

/* `durable` false leaves out both syncs: for files that carry their own checksum and can be
 * rebuilt. */
RW_MUST int rw_file_replace(const struct rw_env *env, const char *path, const void *p, size_t n,
                            bool durable);
/* The first half of that: the content is durable, its name not before the caller has synced the
 * directory. */
RW_MUST int rw_file_place(const struct rw_env *env, const char *path, const void *p, size_t n);
/* Appends the whole file to out. RW_E_NOT_FOUND, RW_E_TOO_BIG. */
RW_MUST int rw_file_load(const struct rw_env *env, const char *path, struct rw_buf *out);
/* Removes a file; one that is not there is fine. */
RW_MUST int rw_file_remove(const struct rw_env *env, const char *path);
/* The same for dir/name, and syncs the directory. */
RW_MUST int rw_file_remove_in(const struct rw_env *env, const char *dir, const char *name);
/* Copies [from, to) of a file to *at in another, and moves *at. RW_E_SHORT: the first ends before.
 */
RW_MUST int rw_copy_bytes(struct rw_file *source, uint64_t from, uint64_t to,
                          struct rw_file *target, uint64_t *at);
/* rw_vfs_open(), rw_file_load(), rw_file_replace() and rw_file_remove() for dir/name. */
RW_MUST int rw_file_open_in(const struct rw_env *env, const char *dir, const char *name,
                            unsigned flags, struct rw_file **ret_file);
RW_MUST int rw_file_load_in(const struct rw_env *env, const char *dir, const char *name,
                            struct rw_buf *out);
RW_MUST int rw_file_replace_in(const struct rw_env *env, const char *dir, const char *name,
                               const void *p, size_t n, bool durable);
RW_MUST int rw_file_unlink_in(const struct rw_env *env, const char *dir, const char *name);
bool rw_file_is_in(const struct rw_env *env, const char *dir, const char *name);
/* Opens or creates dir/name, and locks it. RW_E_LOCKED: another process has. The caller closes what
 * it finds in *ret_file, also after a failure. */
RW_MUST int rw_file_lock_in(const struct rw_env *env, const char *dir, const char *name,
                            struct rw_file **ret_file);

/*
 * Kafka's text checkpoints: a version line, a count line, then that many lines.
 *
 *     0
 *     2
 *     <line>
 *     <line>
 *
 * Calls each() with every line, NUL-terminated. RW_E_CORRUPT: wrong version, count or checksum, or
 * each() refused a line (returned non-zero).
 */
RW_MUST int rw_checkpoint_parse(const char *text, size_t n, int (*each)(void *arg, char *line),
                                void *arg);
/* Ends a checkpoint of partitions with a line that has the checksum of all before. The count must
 * include it; each() does not get it. */
void rw_checkpoint_add_checksum(struct rw_buf *text);
/* Takes a line "topic partition offset" apart: it ends behind the topic then. RW_E_CORRUPT: it is
 * none. */
RW_MUST int rw_checkpoint_line(char *line, int32_t *ret_partition, int64_t *ret_offset);

/* kafka_cleaner_checkpoint.c. Up to where Kafka has compacted the log in this directory; -1: not at
 * all. RW_E_NOMEM. */
RW_MUST int rw_kafka_cleaned(const struct rw_env *env, const char *log_dir, int64_t *ret_offset);
