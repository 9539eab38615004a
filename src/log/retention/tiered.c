/* See tiered.h. */
#include "log/retention/tiered.h"

#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/compact/files.h"

/* `behind`: the bytes that follow it. */
static int64_t due_ms(struct rw_log *log, const struct rw_segment *s, uint64_t behind,
                      struct rw_log_lag lag)
{
    if (lag.ms == 0 || (lag.bytes >= 0 && behind >= (uint64_t)lag.bytes))
        return 0;
    const int64_t newest = lag.ms < 0 ? INT64_MAX : rw_log_newest_ms(log, s);
    return newest > INT64_MAX - rw_max(lag.ms, 0) ? INT64_MAX : newest + rw_max(lag.ms, 0);
}

void rw_log_backlog(struct rw_log *log, int64_t from, int64_t below, struct rw_log_lag lag,
                    int64_t now_ms, struct rw_log_backlog *ret_backlog)
{
    struct rw_log_backlog b = {.due_below = from, .first_end = INT64_MAX};
    const size_t first = rw_log_segment_at(log, from);
    const struct rw_segment *s = log->state.segments[first];
    const int64_t end = rw_log_segment_end(log, first);
    uint64_t behind = 0;
    for (size_t i = first + 1; i < log->state.segments_n; i++)
        behind += log->state.segments[i]->size;
    const double share = from <= s->base ? 1 : (double)(end - from) / (double)(end - s->base);
    b.bytes = behind + (from < end ? (uint64_t)rw_max((int64_t)((double)s->size * share), 1) : 0);
    for (size_t i = first; i + 1 < log->state.segments_n; i++) {
        const int64_t at_ms = due_ms(log, log->state.segments[i], behind, lag);
        const struct rw_segment *next = log->state.segments[i + 1];
        if (i == first) {
            b.first_end = next->base;
            b.first_due_ms = at_ms;
        }
        if (next->base > below || at_ms > now_ms)
            break;
        b.due_below = next->base;
        behind -= next->size;
    }
    *ret_backlog = b;
}

void rw_log_sync_first_snapshot(struct rw_log *log)
{
    struct rw_file *file = NULL;
    struct rw_path path;
    rw_log_lock(log);
    const int64_t base = log->state.segments[0]->base;
    const bool has_dropped =
        log->state.deleted_n > 0 && !log->state.deleted[log->state.deleted_n - 1]->renamed;
    rw_log_unlock(log);
    if (!has_dropped || rw_path_of(&path, log->dir, base, RW_SUFFIX_SNAPSHOT, NULL) ||
        rw_vfs_open(log->env->vfs, path.s, RW_OPEN_WRITE, &file))
        return;
    int rc = file->ops->sync_full(file);
    rw_file_close(file);
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (rc) /* a producer that is not known is let in */
        rw_diag(log->env->diag, RW_WARN, "log", "cannot sync a producer snapshot",
                rw_kv_str("path", path.s), rw_kv_code("error", rc));
}

/* The reset keeps a snapshot at the new end, and loads it. */
int rw_log_begin_at(struct rw_log *log, int64_t offset, struct rw_slice snapshot)
{
    struct rw_path path;
    int rc = rw_path_of(&path, log->dir, offset, RW_SUFFIX_SNAPSHOT, NULL);
    if (!rc)
        rc = snapshot.n ? rw_file_replace(log->env, path.s, snapshot.p, snapshot.n, true)
                        : rw_file_remove(log->env, path.s);
    return rc ? rc : rw_log_reset(log, offset);
}
