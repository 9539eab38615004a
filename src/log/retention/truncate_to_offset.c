/*
 * Removing the end of a log, or all of it. Segments above the cut are removed from the newest to
 * the oldest, then the one with the cut is shortened: a crash in between leaves a longer prefix,
 * never a hole. The flush token is held, so that no sync runs on a file that is being cut.
 *
 * The shortened segment becomes a new object with new index files: readers that still hold the old
 * one keep valid maps.
 */
#include "log/compact/files.h"

#include "log/read/tail.h"

enum { SCAN_BYTES = 64 << 10 };

/* Gives `to` fresh indexes with the entries of the batches before `size`. */
static int copy_entries(struct rw_log *log, struct rw_segment *from, struct rw_segment *to,
                        uint64_t size, const struct rw_resume_point *point)
{
    struct rw_scan scan;
    int rc;
    rw_log_scan(log, to, rw_resume_indexes(log, to, point), size, INT64_MAX, NULL, SCAN_BYTES,
                &scan);
    /* From the batches, not from the old index: timestamps have to be found anyway, and a wrong
     * index would live on. The loop ends at the cut, or at damage that readers will report. */
    while ((rc = rw_scan_next(&scan)) == 1) {
        if (rw_segment_tails_full(to))
            rw_log_spill(log, to, false);
        rw_segment_note(to, &scan.batch, scan.at, log->config.index_interval_bytes);
    }
    rw_scan_deinit(&scan);
    rw_segment_load_first_timestamp(to);
    to->created_ms = from->created_ms;
    to->jitter_ms = from->jitter_ms;
    return rc == RW_E_CORRUPT || rc == RW_E_SHORT ? RW_OK : rc;
}

static int shorten(struct rw_log *log, size_t i, uint64_t size, const struct rw_resume_point *point)
{
    struct rw_segment *old = log->state.segments[i], *fresh;
    int rc = rw_segment_open(log, old->base, &log->config, false, &fresh);
    if (rc)
        return rc;
    fresh->batches.is_complete = old->batches.is_complete;
    rc = fresh->file->ops->truncate(fresh->file, size);
    if (!rc)
        rc = fresh->file->ops->sync_full(fresh->file);
    if (rc) {
        rw_segment_unref(fresh);
        return rw_log_fail(log, rc, "cutting a segment", old->base);
    }
    fresh->size = fresh->reserved = fresh->file_end = size;
    rw_checked_init(&fresh->checked, size, rw_mono_us(log->env->clock));
    /* Not more than before, although the file was synced just now: the segments that a flush looks
     * at are those from the first unsynced one on, and an earlier one may be unsynced still. */
    fresh->synced = old->synced < size ? old->synced : size;
    rw_segment_disown(log, old);
    rc = copy_entries(log, old, fresh, size, point);
    if (rc) { /* half an index would be taken for whole later */
        rw_segment_unref(fresh);
        return rw_log_fail(log, rc, "reading a segment that was cut", old->base);
    }
    rw_segment_ref(old); /* its files are closed without the mutex */
    rw_log_lock(log);
    rw_log_replace_segments(log, i, 1, fresh);
    rw_log_note_name_change(log);
    rw_log_unlock(log);
    rw_segment_unref(old);
    return RW_OK;
}

/* Positions, epochs and producers after the files were cut. Without the producers the log can not
 * go on: a retry of what was cut off would be taken for a duplicate of what is there. Without the
 * epochs' file it can (rw_log_write_epochs). */
static int reload_after_truncation(struct rw_log *log, int64_t offset,
                                   const struct rw_resume_point *point)
{
    rw_log_cut_offsets(log, offset);
    int rc = rw_log_drop_snapshots(log, 0, offset + 1);
    if (!rc)
        rc = rw_log_load_producers(log, point);
    if (!rc)
        rc = rw_log_sync_manifest(log);
    if (rc)
        return rw_log_fail(log, rc, "reading what is left of a log that was cut", offset);
    rc = rw_log_write_epochs(log, true);
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log", "no epoch checkpoint after a truncation",
                rw_kv_str("dir", log->dir), rw_kv_int("offset", offset), rw_kv_code("error", rc));
    return RW_OK;
}

/* Deletes every segment and starts at offset. The caller holds the token. The new segment is made
 * first, so that a full disk leaves the log as it was. */
static int restart_at(struct rw_log *log, int64_t offset, const struct rw_resume_point *point)
{
    struct rw_segment *fresh;
    const size_t before = log->state.segments_n;
    int rc = rw_log_reserve_segment(log);
    if (!rc) /* the new segment may want the name of one of them */
        rc = rw_log_rename_deleted(log);
    if (!rc)
        rc = rw_segment_create_spare(log, offset, &log->config, 0, &fresh);
    if (rc)
        return rc;
    rw_log_note_first(log, INT64_MAX);
    rc = rw_log_delete_behind(log, 0);
    if (log->state.segments_n > 0) {
        rw_log_note_first(log, log->state.segments[0]->base);
        rw_segment_discard_spare(fresh, log->dir);
        return log->state.segments_n < before
                   ? rw_log_fail(log, rc, "deleting all segments", offset)
                   : rc;
    }
    if (!rc)
        rc = rw_segment_use_spare(fresh, log->dir, &log->config);
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    rw_log_restart_with(log, fresh); /* also a log that has failed has a segment */
    return rc ? rw_log_fail(log, rc, "starting a new first segment", offset)
              : reload_after_truncation(log, offset, point);
}

/* What a segment has just below an offset. */
enum predecessor { BATCH_OR_BASE, GAP, DAMAGE };

static enum predecessor predecessor_of(struct rw_log *log, size_t i, int64_t offset)
{
    struct rw_segment *s = log->state.segments[i];
    struct rw_locate last;
    if (offset == s->base)
        return BATCH_OR_BASE;
    const int rc = rw_log_locate(log, s, s->size, rw_log_segment_end(log, i), offset - 1, &last);
    if (!rc && last.at < s->size && rw_batch_last_offset(&last.batch) == offset - 1)
        return BATCH_OR_BASE;
    return rc == RW_E_CORRUPT || rw_log_has_damage_in(log, (struct rw_range){offset - 1, offset})
               ? DAMAGE
               : GAP;
}

/* The first batch that ends at or after the offset, even a corrupt one if it has an entry. The
 * segment is cut directly after the batch before it, so that no stray bytes remain. */
static int find_cut(struct rw_log *log, size_t i, int64_t offset, struct rw_entry *ret_first)
{
    struct rw_segment *s = log->state.segments[i];
    struct rw_entry_cursor c;
    struct rw_locate found;
    rw_entry_cursor_init(&c, log, s);
    int rc = rw_entry_cursor_seek(&c, RW_BY_LAST_OFFSET, offset);
    *ret_first = (struct rw_entry){.offset = offset, .at = (uint32_t)rw_entry_end_at(&c.before)};
    if (rc || rw_entry_end_offset(&c.before) == offset)
        return rc;
    if (c.has_next && (c.next.at == ret_first->at || c.next.offset <= offset)) {
        *ret_first = c.next;
        return RW_OK;
    }
    rc = rw_log_locate(log, s, s->size, rw_log_segment_end(log, i), offset, &found);
    ret_first->at = (uint32_t)found.at;
    if (!rc && found.at < s->size)
        ret_first->offset = found.batch.base_offset;
    return rc;
}

/* The entries go first. Those that stay are written, because the segment is opened anew. */
static int cut_entries(struct rw_log *log, struct rw_segment *s, uint64_t at)
{
    rw_log_lock(log);
    s->next_base = 0;
    rw_log_unlock(log);
    int rc = rw_batch_index_cut(log, s, at);
    if (!rc)
        rc = rw_batch_index_sync(log, s);
    return rc ? rw_log_fail(log, rc, "cutting a batch index", s->base) : RW_OK;
}

static int cut(struct rw_log *log, int64_t offset, const struct rw_resume_point *point)
{
    if (offset < log->state.segments[0]->base)
        return restart_at(log, offset, point);
    size_t i = rw_log_segment_at(log, offset);
    struct rw_segment *s = log->state.segments[i];
    struct rw_entry first;
    int rc = rw_log_adopt(log, s, true);
    if (!rc)
        rc = find_cut(log, i, offset, &first);
    const enum predecessor predecessor = predecessor_of(log, i, offset);
    /* Inside of a batch: the batch goes as a whole, and the log goes on behind the gap. */
    if (!rc && (first.offset < offset || predecessor == GAP))
        rc = rw_log_unmark_contiguous(log);
    if (!rc)
        rc = rw_segment_activate(s);
    if (rc)
        return rc;
    const size_t before = log->state.segments_n;
    if (i + 1 < before)
        rc = rw_log_delete_behind(log, i + 1);
    /* The names must be gone before the cut: else a crash could bring a later segment back behind
     * it. */
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (rc)
        return log->state.segments_n < before ? rw_log_fail(log, rc, "truncating", offset) : rc;
    rc = cut_entries(log, s, first.at);
    /* An unreadable tail stays as long as it may hold records below the offset. */
    if (!rc && (first.at < s->size || (s->keep_tail && predecessor != DAMAGE)))
        rc = shorten(log, i, first.at, point);
    rw_log_lock(log);
    rw_log_active(log)->sealed = false;
    rw_log_unlock(log);
    /* Half of it is done: what were appended now would come behind a gap. */
    return rc ? rw_log_fail(log, rc, "truncating", offset)
              : reload_after_truncation(log, offset, point);
}

static int with_token(struct rw_log *log, int64_t offset,
                      int (*act)(struct rw_log *, int64_t, const struct rw_resume_point *))
{
    struct rw_resume_point point = {0};
    if (atomic_load(&log->files.failure))
        return RW_E_OFFLINE;
    if (log->read_only)
        return RW_E_PERM;
    if (offset < 0)
        return RW_E_INVAL;
    if (log->compact.pass)
        return RW_E_AGAIN;
    rw_tail_drop(log);
    rw_log_take_token(log);
    int rc = rw_log_forget_compacted(log, offset);
    if (!rc)
        rc = rw_resume_find(log, act == restart_at ? 0 : offset, &point);
    if (!rc)
        rc = act(log, offset, &point);
    rw_buf_deinit(&point.file);
    rw_log_give_token(log);
    return rc;
}

static int cut_epochs(struct rw_log *log, int64_t offset, const struct rw_resume_point *point)
{
    (void)point;
    rw_log_lock(log);
    rw_log_truncate_epochs(log, offset);
    rw_log_unlock(log);
    return rw_log_write_epochs(log, true);
}

/* Only the name of a new segment can tell the next open of an end that lies behind the last batch.
 * Without room for one, that open finds the log short, and the replica is filled by its leader.
 * Until then it can append behind a gap, but a batch behind missing ones would be unreadable. */
static int begin_segment_at_end(struct rw_log *log, int64_t end)
{
    const enum predecessor predecessor = predecessor_of(log, log->state.segments_n - 1, end);
    if (predecessor == BATCH_OR_BASE)
        return RW_OK;
    int rc = rw_log_roll_with_reserve(log, end);
    if (rc && predecessor == DAMAGE)
        return rw_log_fail(log, rc, "starting a segment after a truncation", end);
    if (rc == RW_E_FULL)
        return rw_log_state(log);
    if (!rc)
        rc = rw_log_flush_now(log, NULL);
    return rc ? rc : rw_log_sync_directory(log); /* a flush does nothing where all is durable */
}

int rw_log_truncate(struct rw_log *log, int64_t offset)
{
    /* At or above the end only the epoch cache can hold something to remove. */
    if (offset >= atomic_load(&log->state.end))
        return with_token(log, offset, cut_epochs);
    const int rc = with_token(log, offset, cut);
    return rc ? rc : begin_segment_at_end(log, offset);
}

int rw_log_reset(struct rw_log *log, int64_t offset)
{
    return with_token(log, offset, restart_at);
}
