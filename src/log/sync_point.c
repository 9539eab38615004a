/* See sync_point.h. */
#include "log/sync_point.h"

#include "base/crc32c.h"
#include "base/mem.h"
#include "log/checkpoint.h"
#include "log/state.h"

enum { AT_BASE = 8, AT_LAST = 16, AT_END = 20, AT_LAST_CRC = 24, AT_CRC = 28, POINT_BYTES = 32 };
enum { BATCH_AT_CRC = 17 };

static int open_point(const struct rw_log *log, unsigned flags, struct rw_file **ret_file)
{
    struct rw_path path;
    const int rc = rw_path_join(&path, log->dir, RW_SYNC_POINT_NAME, NULL);
    return rc ? rc : rw_vfs_open(log->env->vfs, path.s, flags, ret_file);
}

static int open_for_writing(struct rw_log *log)
{
    return log->sync_point ? RW_OK
                           : open_point(log, RW_OPEN_WRITE | RW_OPEN_CREATE, &log->sync_point);
}

int rw_sync_point_enable(struct rw_log *log)
{
    log->stores_sync_points = true;
    const int rc = open_for_writing(log);
    /* A log on a full disk must open, so that it can be trimmed. Each flush tries again. */
    return rc == RW_E_FULL ? RW_OK : rc;
}

void rw_sync_point_store(struct rw_log *log, const struct rw_sync_point *point)
{
    uint8_t p[POINT_BYTES];
    if (!log->stores_sync_points)
        return;
    rw_store_be64(p, (uint64_t)point->offset);
    rw_store_be64(p + AT_BASE, (uint64_t)point->base);
    rw_store_be32(p + AT_LAST, point->last_at);
    rw_store_be32(p + AT_END, point->last_end);
    rw_store_be32(p + AT_LAST_CRC, point->last_crc);
    rw_store_be32(p + AT_CRC, rw_crc32c(0, p, AT_CRC));
    int rc = open_for_writing(log);
    if (!rc)
        rc = rw_file_write_at(log->sync_point, 0, p, sizeof(p));
    if (rc) /* the records are durable, so the flush has succeeded */
        rw_diag(log->env->diag, RW_WARN, "log", "cannot write the sync point",
                rw_kv_str("dir", log->dir), rw_kv_code("error", rc));
}

int rw_sync_point_clear(struct rw_log *log)
{
    struct rw_file *file = log->sync_point;
    if (!file)
        return RW_OK;
    int rc = file->ops->truncate(file, 0);
    if (!rc && (rc = file->ops->sync_data(file)) != RW_OK)
        rc = rw_log_fail(log, rc, "clearing the sync point", rw_log_end(log));
    return rc;
}

int rw_sync_point_remove(struct rw_log *log)
{
    struct rw_path path;
    if (!log->sync_point)
        return RW_OK;
    const int rc = rw_path_join(&path, log->dir, RW_SYNC_POINT_NAME, NULL);
    return rc ? rc : rw_file_remove(log->env, path.s);
}

static int read_exactly(struct rw_file *file, uint64_t at, uint8_t *p, size_t n)
{
    size_t got = 0;
    const int rc = rw_file_read_at(file, at, p, n, &got);
    return !rc && got < n ? RW_E_CORRUPT : rc;
}

static int read_point(const struct rw_log *log, struct rw_sync_point *ret_point)
{
    uint8_t p[POINT_BYTES];
    struct rw_file *file = NULL;
    int rc = open_point(log, RW_OPEN_READ, &file);
    if (!rc)
        rc = read_exactly(file, 0, p, sizeof(p));
    rw_file_close(file);
    if (rc)
        return rc;
    if (rw_load_be32(p + AT_CRC) != rw_crc32c(0, p, AT_CRC))
        return RW_E_CORRUPT;
    *ret_point = (struct rw_sync_point){.offset = (int64_t)rw_load_be64(p),
                                        .base = (int64_t)rw_load_be64(p + AT_BASE),
                                        .last_at = rw_load_be32(p + AT_LAST),
                                        .last_end = rw_load_be32(p + AT_END),
                                        .last_crc = rw_load_be32(p + AT_LAST_CRC)};
    return RW_OK;
}

/* The batch may itself be corrupt, so either its CRC field or its content identifies it. */
static int check_last_batch(const struct rw_log *log, const struct rw_sync_point *point)
{
    struct rw_path path;
    struct rw_file *file = NULL;
    const size_t n = point->last_end - point->last_at;
    if (point->base < 0 || n < RW_BATCH_HEADER_SIZE || n > RW_SCAN_BATCH_MAX)
        return RW_E_CORRUPT;
    uint8_t *p = rw_alloc(n);
    int rc = p ? rw_path_of(&path, log->dir, point->base, RW_SUFFIX_LOG, NULL) : RW_E_NOMEM;
    if (!rc)
        rc = rw_vfs_open(log->env->vfs, path.s, RW_OPEN_READ, &file);
    if (!rc)
        rc = read_exactly(file, point->last_at, p, n);
    if (!rc && rw_load_be32(p + BATCH_AT_CRC) != point->last_crc &&
        rw_batch_crc(p, n) != point->last_crc)
        rc = RW_E_CORRUPT;
    rw_file_close(file);
    rw_free(p);
    return rc;
}

int rw_sync_point_load(const struct rw_log *log, int64_t *synced)
{
    struct rw_sync_point point = {0};
    int rc = read_point(log, &point);
    if (!rc && point.offset > *synced && (rc = check_last_batch(log, &point)) == RW_OK)
        *synced = point.offset;
    /* A reader may have been given access to the segments alone. */
    const bool is_unknown =
        rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT || (rc == RW_E_PERM && log->read_only);
    return is_unknown ? RW_OK : rc;
}
