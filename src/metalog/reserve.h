/*
 * Disk space that a node keeps for metadata and log recovery, in the empty files rollway-reserve-N
 * of its data directory. A write that finds no space deletes one of them and is repeated:
 *
 *     do
 *         rc = write();
 *     while (rw_reserve_spend(env, dir, rc));
 *
 * The files are the only state, so any thread may call
 * (docs/internals/design/metadata.md).
 */
#pragma once

#include "env/env.h"

/* Makes the files that are missing, if that leaves plenty of `space`. Blocks. A file system that
 * cannot reserve space is no error. */
RW_MUST int rw_reserve_fill(const struct rw_env *env, const char *root, struct rw_space space);
/* True: `code` is RW_E_FULL, and a file was deleted for it. dir: the metadata log's. */
bool rw_reserve_spend(const struct rw_env *env, const char *dir, int code);
/* The same for the directory of a partition. Half of the files are left to the metadata. */
bool rw_reserve_spend_on_partition(const struct rw_env *env, const char *dir, int code);
