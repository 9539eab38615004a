/* See write_again.h. */
#include "log/repair/write_again.h"

#include "base/mem.h"
#include "log/recovery/recovery.h"

enum { CHUNK_BYTES = 256 << 10 };

static int copy_in_place(struct rw_file *f, uint64_t from, uint64_t below)
{
    uint8_t *bytes = rw_alloc(CHUNK_BYTES);
    int rc = bytes ? RW_OK : RW_E_NOMEM;
    for (size_t n = 1; rc == RW_OK && n > 0 && from < below; from += n) {
        rc = rw_file_read_at(f, from, bytes,
                             below - from < CHUNK_BYTES ? (size_t)(below - from) : CHUNK_BYTES, &n);
        if (rc == RW_OK && n > 0)
            rc = rw_file_write_at(f, from, bytes, n);
    }
    rw_free(bytes);
    return rc;
}

/* Through a new descriptor, since one whose sync has failed is never synced again. Where all is
 * synced, the last byte shows whether the disk takes writes. */
static int write_segment(const struct rw_log *log, const struct rw_segment *s)
{
    const uint64_t from = s->synced < s->size ? s->synced : s->size - (s->size > 0);
    struct rw_file *f = NULL;
    uint64_t size = 0;
    int rc = rw_segment_open_file(log->env, log->dir, s->base, RW_SUFFIX_LOG, RW_OPEN_WRITE, &f);
    if (rc == RW_OK)
        rc = f->ops->size(f, &size);
    if (rc == RW_OK)
        rc = size < s->synced ? RW_E_CORRUPT : copy_in_place(f, from, s->size);
    if (rc == RW_OK)
        rc = f->ops->sync_data(f);
    rw_file_close(f);
    return rc;
}

static int write_entries(const struct rw_log *log, const struct rw_segment *s)
{
    struct rw_file *f = NULL;
    int rc =
        rw_segment_open_file(log->env, log->dir, s->base, RW_SUFFIX_BATCHINDEX, RW_OPEN_WRITE, &f);
    if (rc == RW_OK && (rc = copy_in_place(f, 0, UINT64_MAX)) == RW_OK)
        rc = f->ops->sync_data(f);
    rw_file_close(f);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_log_write_again(struct rw_log *log)
{
    int rc = RW_OK;
    for (size_t i = 0; rc == RW_OK && i < log->state.segments_n; i++) {
        const struct rw_segment *s = log->state.segments[i];
        if (s->synced < s->size)
            rc = write_entries(log, s);
        if (rc == RW_OK && (s->synced < s->size || s == rw_log_active(log)))
            rc = write_segment(log, s);
    }
    return rc;
}
