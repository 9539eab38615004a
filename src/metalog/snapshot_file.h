/* The files <offset>-<epoch>.checkpoint in the directory of a metadata log. Blocking. */
#pragma once

#include "base/arena.h"
#include "base/slice.h"
#include "env/env.h"
#include "log/format/path.h"
#include "quorum/outline.h"

RW_MUST int rw_snapshot_path(const char *dir, struct rw_raft_mark id, struct rw_path *ret_path);
/* The newest one that ends below the offset. End -1: there is none. */
RW_MUST int rw_snapshot_find(const struct rw_env *env, const char *dir, int64_t below,
                             struct rw_raft_mark *ret_id);
/* Durably. */
RW_MUST int rw_snapshot_write(const struct rw_env *env, const char *dir, struct rw_raft_mark id,
                              struct rw_slice bytes);
/* Header first, footer last, whole batches with right checksums between. */
bool rw_snapshot_is_whole(struct rw_slice bytes);

struct rw_snapshot_piece {
    struct rw_slice bytes; /* empty: the position is not in the file */
    uint64_t file_size;
};

/* Up to max_bytes from a position on, after the batches that they lie in were checked.
 * RW_E_CORRUPT: the file is damaged there, cut or gone. */
RW_MUST int rw_snapshot_read(const struct rw_env *env, const struct rw_path *path,
                             uint64_t position, size_t max_bytes, struct rw_arena *arena,
                             struct rw_snapshot_piece *ret_piece);
