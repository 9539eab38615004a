/* See position.h. */
#include "log/read/position.h"

#include "log/read/read.h"

static struct rw_segment *hold_segment(struct rw_log *log, int64_t offset, uint64_t *ret_size)
{
    int64_t next;
    bool is_last;
    struct rw_segment *s = rw_log_hold(log, offset, NULL, ret_size, &next, &is_last);
    if (s && s->base <= offset && rw_log_start(log) <= offset)
        return s;
    rw_segment_unref(s);
    return NULL;
}

int64_t rw_log_segment_base(struct rw_log *log, int64_t offset)
{
    uint64_t size;
    struct rw_segment *s = hold_segment(log, offset, &size);
    const int64_t base = s ? s->base : -1;
    rw_segment_unref(s);
    return base;
}

int rw_log_read_position(struct rw_log *log, int64_t offset, uint64_t at, void *p, size_t n,
                         size_t *ret_n)
{
    uint64_t size;
    size_t got = 0;
    struct rw_segment *s = hold_segment(log, offset, &size);
    const int rc = s && at < size
                       ? rw_file_read_at(s->file, at, p, n < size - at ? n : size - at, &got)
                       : RW_OK;
    rw_segment_unref(s);
    if (!rc)
        *ret_n = got;
    return rc;
}
