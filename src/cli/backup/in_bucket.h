/*
 * A backup at s3://BUCKET/PREFIX: its files are objects, with their paths as keys. A command has
 * one such backup, so files.c can tell by a path alone where a file lies.
 *
 * After one failure of the store, other than RW_E_NOT_FOUND, every call fails. So nobody takes a
 * file that could not be read for one that is not there, and no manifest is written.
 */
#pragma once

#include "cli/backup/manifest.h"
#include "cli/command.h"
#include "env/vfs.h"

bool rw_in_bucket(const char *path);
/* With the options --config and --set. Returns an exit code. */
int rw_in_bucket_open(struct rw_cli *cli, const char *url);
/* Until the close. RW_E_LOCKED: another backup has it; later calls fail so if one has taken it. */
RW_MUST int rw_in_bucket_lock(const char *dir);
void rw_in_bucket_close(void);
/* The words of that failure; NULL: there was none. */
const char *rw_in_bucket_failure(void);

/* For reading from the beginning to the end. RW_E_NOT_FOUND. */
RW_MUST int rw_in_bucket_open_file(const char *path, struct rw_file **ret_file);
/* The first n bytes of `file`, or of `bytes` where that is NULL. */
RW_MUST int rw_in_bucket_put(const char *path, struct rw_file *file, const uint8_t *bytes,
                             uint64_t n);
RW_MUST int rw_in_bucket_remove(const char *path);
/* As rw_backup_list() and rw_backup_count_intact(). */
RW_MUST int rw_in_bucket_list(const char *dir, int (*each)(void *arg, const char *name), void *arg);
RW_MUST int rw_in_bucket_count_present(const char *dir, const struct rw_backup_file *files,
                                       size_t n, size_t *ret_n);
