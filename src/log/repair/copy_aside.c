/*
 * Copies the end of a log into a directory beside it, before that end is cut. The copy is a log of
 * small segments without indexes, which `rollway log dump` reads.
 */
#include "log/recovery/recovery.h"

#include "base/mem.h"
#include "log/format/checkpoint.h"

enum { SEGMENT_BYTES = 8 << 20 };

/* Where the whole batches in these bytes end; `offset` when there is none. */
static int64_t end_of_batches(const uint8_t *bytes, size_t n, int64_t offset)
{
    struct rw_batch b;
    for (size_t at = 0; at < n && rw_batch_decode(bytes + at, n - at, &b) == RW_OK;
         at += rw_batch_size(&b))
        offset = rw_batch_last_offset(&b) + 1;
    return offset;
}

/* A segment that is there already may have more than the log has now. */
static int store_segment(const struct rw_env *env, const char *dir, int64_t base,
                         const uint8_t *bytes, size_t n)
{
    struct rw_path path;
    uint64_t size;
    const int rc = rw_path_of(&path, dir, base, RW_SUFFIX_LOG, NULL);
    if (rc || (env->vfs->ops->path_size(env->vfs, path.s, &size) == RW_OK && size >= n))
        return rc;
    return rw_file_replace(env, path.s, bytes, n, true);
}

/* Moves *offset behind what it has copied. */
static int copy_segment(struct rw_log *log, const char *dir, int64_t *offset)
{
    struct rw_log_range range;
    size_t n = 0;
    int rc = rw_log_read(log, *offset, INT64_MAX, SEGMENT_BYTES, true, &range);
    if (rc || range.n == 0)
        return rc;
    uint8_t *bytes = rw_alloc(range.n);
    rc = bytes ? rw_file_read_at(range.file, range.at, bytes, range.n, &n) : RW_E_NOMEM;
    if (rc == RW_OK)
        rc = store_segment(log->env, dir, range.first_offset, bytes, n);
    if (rc == RW_OK)
        *offset = end_of_batches(bytes, n, *offset);
    rw_free(bytes);
    rw_log_range_release(&range);
    return rc;
}

int rw_log_copy_aside(struct rw_log *log, int64_t offset, struct rw_uuid id)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path dir, parent;
    int rc = rw_log_name_aside(log->dir, id, "stray", &dir);
    if (rc == RW_OK)
        rc = rw_path_parent(&parent, log->dir);
    if (rc == RW_OK)
        rc = vfs->ops->mkdir(vfs, dir.s);
    if (rc == RW_OK || rc == RW_E_EXISTS)
        rc = vfs->ops->sync_dir(vfs, parent.s);
    offset = offset > rw_log_start(log) ? offset : rw_log_start(log);
    for (int64_t before = -1; rc == RW_OK && before < offset && offset < rw_log_end(log);) {
        before = offset;
        rc = copy_segment(log, dir.s, &offset);
    }
    return rc == RW_E_CORRUPT ? RW_OK : rc;
}
