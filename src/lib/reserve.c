/*
 * Disk space that a standalone log sets aside, so that it can be drained on a full disk: a first
 * commit and a trim create small files. The space is allocated beyond the end of the empty lock
 * file. Failures are not reported: without a reserve, those operations return RW_E_FULL themselves.
 */
#include "lib/lib.h"

enum { RESERVE_BYTES = 64 * 1024, BLOCK_BYTES = 4096 };

static struct rw_file *open_reserve(const struct rollway_log *log)
{
    struct rw_path path;
    struct rw_file *file;
    if (log->is_partition || rw_path_join(&path, log->dir, RW_LOCK_NAME, NULL))
        return NULL;
    return rw_vfs_open(log->env->vfs, path.s, RW_OPEN_WRITE, &file) ? NULL : file;
}

void rollway_reserve_fill(const struct rollway_log *log)
{
    struct rw_file *file = open_reserve(log);
    for (uint64_t n = RESERVE_BYTES; file && n > 0; n -= BLOCK_BYTES)
        if (file->ops->reserve(file, n) != RW_E_FULL)
            break;
    rw_file_close(file);
}

bool rollway_reserve_release(const struct rollway_log *log)
{
    struct rw_file *file = open_reserve(log);
    const bool is_released = file && file->ops->truncate(file, 0) == RW_OK;
    rw_file_close(file);
    return is_released;
}
