/*
 * Segments that have left the list, and wait for their files to be renamed to .deleted and then
 * unlinked. Both may wait for the disk. A reader that holds such a segment keeps its open files.
 */
#include "log/state/state.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"

static int reserve_deleted(struct rw_log *log, size_t n)
{
    rw_log_lock(log);
    int rc = RW_OK;
    if (log->state.deleted_n + n > log->state.deleted_cap) {
        size_t cap = log->state.deleted_n + n + 8;
        struct rw_segment **p =
            rw_realloc_array(log->state.deleted, cap, sizeof(struct rw_segment *));
        if (p) {
            log->state.deleted = p;
            log->state.deleted_cap = cap;
        } else {
            rc = RW_E_NOMEM;
        }
    }
    rw_log_unlock(log);
    return rc;
}

/* Takes one segment out of the list; its reference moves to the list of deleted ones. */
static void move_to_deleted(struct rw_log *log, size_t i, int64_t delete_at)
{
    rw_log_lock(log);
    struct rw_segment *s = log->state.segments[i];
    memmove(log->state.segments + i, log->state.segments + i + 1,
            (log->state.segments_n - i - 1) * sizeof(struct rw_segment *));
    log->state.segments_n--;
    log->state.bytes -= s->size;
    s->delete_at = delete_at;
    log->state.deleted[log->state.deleted_n++] = s;
    rw_log_unlock(log);
}

static int64_t delete_at(const struct rw_log *log)
{
    return rw_wall_ms(log->env->clock) + log->config.file_delete_delay_ms;
}

static int rename_one(struct rw_log *log, struct rw_segment *s)
{
    rw_segment_disown(log, s);
    int rc = rw_segment_rename_deleted(log->env, log->dir, s->base);
    if (rc)
        return rw_log_fail(log, rc, "deleting a segment", s->base);
    rw_log_lock(log);
    s->renamed = true;
    rw_log_note_name_change(log);
    rw_log_unlock(log);
    return RW_OK;
}

/*
 * Below, files are renamed one by one, each durable before the next: were a crash to bring some of
 * them back but not all, there would be a gap, and what lies behind it would look like what a torn
 * write left, or like data.
 */

int rw_log_delete_behind(struct rw_log *log, size_t keep)
{
    int rc = reserve_deleted(log, log->state.segments_n - keep);
    if (!rc)
        rc = rw_log_sync_directory(log);
    while (!rc && log->state.segments_n > keep) {
        struct rw_segment *last = rw_log_active(log);
        /* Its entries would prove a loss. */
        if ((rc = rw_batch_index_cut(log, last, 0)) != RW_OK)
            return rw_log_fail(log, rc, "cutting a batch index", last->base);
        rc = rename_one(log, last);
        if (rc)
            return rc;
        move_to_deleted(log, log->state.segments_n - 1, delete_at(log));
        rc = rw_log_sync_directory(log);
        if (rc) /* half a truncation */
            return rw_log_fail(log, rc, "deleting a segment", last->base);
    }
    return rc;
}

struct rw_segment *rw_log_first_named(struct rw_log *log)
{
    struct rw_segment *s = NULL;
    rw_log_lock(log);
    for (size_t i = 0; i < log->state.deleted_n && !s; i++)
        if (!log->state.deleted[i]->renamed)
            s = log->state.deleted[i];
    rw_log_unlock(log);
    return s;
}

/* So the next open can tell a segment that was deleted from one that is missing. */
static void note_deletion(struct rw_log *log)
{
    rw_log_lock(log);
    const int64_t first = log->state.segments[0]->base;
    rw_log_unlock(log);
    if (log->state.manifest.first < first)
        rw_log_note_number(log, &log->state.manifest.first, first);
}

/* No crash brings this segment back any more, nor one before it. */
static void note_gone(struct rw_log *log, int64_t base)
{
    rw_log_lock(log);
    if (base >= log->state.deleted_unsynced.last)
        log->state.deleted_unsynced.first = INT64_MAX;
    rw_log_unlock(log);
}

int rw_log_rename_deleted(struct rw_log *log)
{
    struct rw_segment *s;
    int rc = RW_OK;
    while (!rc && (s = rw_log_first_named(log)) != NULL) {
        const int64_t base = s->base;
        note_deletion(log);
        /* What stays must stay: were the name of the new segment lost and those of the old ones
         * gone, the log would start again at an offset that was given before. */
        rc = rw_log_sync_directory(log);
        if (!rc)
            rc = rename_one(log, s);
        if (!rc)
            rc = rw_log_sync_directory(log);
        if (!rc)
            note_gone(log, base);
    }
    return rc;
}

/* Takes the oldest out of the list whose time has come. Who limits the size of a log does not want
 * another one beside it: of its deleted segments one may wait. */
static struct rw_segment *take_due(struct rw_log *log, int64_t now_ms)
{
    struct rw_segment *s = NULL;
    uint64_t waiting = 0;
    rw_log_lock(log);
    for (size_t i = 0; i < log->state.deleted_n; i++)
        waiting += log->state.deleted[i]->size;
    const bool hurry = log->config.retention_bytes >= 0 && log->config.cleanup_delete &&
                       waiting > (uint64_t)log->config.segment_bytes;
    for (size_t i = 0; i < log->state.deleted_n && !s; i++) {
        if (!log->state.deleted[i]->renamed ||
            (!hurry && log->state.deleted[i]->delete_at > now_ms))
            continue;
        s = log->state.deleted[i];
        log->state.deleted_n--;
        memmove(log->state.deleted + i, log->state.deleted + i + 1,
                (log->state.deleted_n - i) * sizeof(struct rw_segment *));
    }
    rw_log_unlock(log);
    return s;
}

void rw_log_unlink_deleted(struct rw_log *log, int64_t now_ms)
{
    struct rw_segment *s;
    if (!rw_log_state(log) && rw_log_first_named(log)) {
        rw_log_take_token(log);
        int rc = rw_log_rename_deleted(log);
        rw_log_give_token(log);
        if (rc && !rw_log_state(log))
            rw_diag(log->env->diag, RW_WARN, "log", "deleted segments keep their files for now",
                    rw_kv_str("dir", log->dir), rw_kv_code("error", rc));
    }
    while ((s = take_due(log, now_ms)) != NULL) {
        int rc = rw_segment_unlink_deleted(log->env, log->dir, s->base);
        if (rc)
            /* The next open tries again. */
            rw_diag(log->env->diag, RW_WARN, "log", "cannot remove a deleted segment",
                    rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base),
                    rw_kv_code("error", rc));
        rw_segment_unref(s);
    }
}

int rw_log_take_out_first(struct rw_log *log, size_t n)
{
    RW_ASSERT(n < log->state.segments_n);
    const int rc = reserve_deleted(log, n);
    if (rc)
        return rc;
    /* The start moves first: no reader may be sent to a segment that is about to go. */
    rw_log_lock(log);
    int64_t start = log->state.segments[n]->base;
    if (start > atomic_load(&log->state.start))
        atomic_store(&log->state.start, start);
    if (start > atomic_load(&log->state.durable))
        atomic_store(&log->state.durable, start);
    for (size_t i = 0; i < n; i++)
        if (log->state.segments[i]->synced < log->state.segments[i]->size) {
            log->state.deleted_unsynced.first =
                rw_min(log->state.deleted_unsynced.first, log->state.segments[i]->base);
            log->state.deleted_unsynced.last = log->state.segments[i]->base;
        }
    rw_log_trim_epochs(log);
    rw_log_unlock(log);
    rw_log_forget_damage(log, (struct rw_range){0, start});
    while (n--)
        move_to_deleted(log, 0, delete_at(log));
    return RW_OK;
}
