/*
 * Opens the segments of a log and, after a crash, cuts off the torn end. rw_log_load(), at the
 * bottom, is the entry: it gathers the evidence (evidence.h), has it judged (verdict.h) and applies
 * the verdict. Truncation on request is in truncate_to_offset.c.
 *
 * Invariant: no intact batch below the synced mark (verdict.h) is cut. It was synced, so a bad
 * batch there is damage to the medium (damage.h). At or above it, the first bad batch ends the log.
 * The scan begins at the recovery point.
 *
 * An example, with batches of ten records:
 *
 *   1. Offsets 0-19 are synced, and the checkpoint records recovery point 20.
 *   2. 20-29 are written, synced and acknowledged. Only their entry says so: the mark is 30.
 *   3. 30-39 and 40-49 are written. The power fails; the disk has 40-49 and half of 30-39.
 *   4. The next open finds no clean-shutdown mark and scans each segment that reaches past 20.
 *   5. 20-29 pass their CRC and stay. 30-39 fail it, so the log ends at 30. 40-49 are intact but go
 *      too: no sync covered them, and keeping them would leave a hole.
 *   6. The bytes are kept (cut_file.h), later segments are removed and the directory is synced.
 *      Then the batch index is cut and synced, and then the file.
 *
 * A resume point (resume.h) raises the recovery point to itself, and the scan of its segment begins
 * there. What lies below is not read, as in a segment below the recovery point.
 *
 * After a clean close only the end of the last segment is checked, and scanned as above if it is
 * torn. A read-only open changes nothing: the log ends before the first incomplete batch.
 */
#include "base/order.h"
#include "log/recovery/recovery.h"

#include "log/format/checkpoint.h"
#include "log/state/cut_file.h"
#include "log/state/damage.h"
#include "log/recovery/evidence.h"
#include "log/write/producers_tiered.h"
#include "log/recovery/recover_segment.h"
#include "log/retention/truncate.h"

struct recovery {
    struct rw_log *log;
    struct rw_log_listing dir;
    struct rw_log_evidence evidence;
    struct rw_recovery_verdict verdict;
    struct rw_resume_point point;
    int64_t mark;
};

static int open_listed(const struct recovery *r, int64_t base, struct rw_segment **ret_segment)
{
    struct rw_log *log = r->log;
    for (size_t i = 0; i < r->dir.swaps_n && log->read_only; i++)
        if (r->dir.swaps[i] == base)
            return rw_segment_open_swap(log, base, &log->config, ret_segment);
    return rw_segment_open(log, base, &log->config, log->read_only, ret_segment);
}

/* ---- the synced mark ---- */

/* Segments are synced in order, so the last synced entry is the highest. The entries of a log that
 * the library has closed say no more than its mark, which an earlier release keeps true too. */
static int raise_mark(const struct recovery *r, struct rw_log_open_args *args)
{
    struct rw_log *log = r->log;
    int rc = RW_OK;
    if (args->clean && !log->manifest_file.is_kept && !log->read_only)
        return RW_OK;
    for (size_t i = r->dir.bases_n; i-- > 0 && !rc;) {
        struct rw_segment *s;
        if ((rc = open_listed(r, r->dir.bases[i], &s)) != RW_OK)
            break;
        rc = rw_batch_index_raise_mark(log, s, &args->synced);
        rw_segment_unref(s);
        if (r->dir.bases[i] <= rw_max(args->synced, args->recovery_point))
            break;
    }
    return rc;
}

/* The metadata log, which has no resume point, records a loss in its quorum state instead. The flag
 * is stored before the evidence for the mark is lowered to the new end. */
static int note_short_replica(struct rw_log *log, const struct rw_log_open_args *args)
{
    const int64_t synced = rw_max(args->recovery_point, args->synced);
    if (!log->is_replica || !args->resumes || log->read_only || log->manifest.was_short ||
        rw_max(atomic_load(&log->end), args->start_offset) >= synced)
        return RW_OK;
    log->missing_below = synced;
    rw_log_set_short(log, true);
    return log->segments_n > 0 ? rw_log_sync_manifest(log) : RW_OK;
}

/* ---- all segments ---- */

/* Behind the torn end nothing counts. */
static int remove_segment(struct rw_log *log, int64_t base)
{
    struct rw_segment *s;
    int rc = rw_segment_open(log, base, &log->config, false, &s);
    if (rc)
        return rc;
    rc = rw_log_keep_cut(log, rw_log_active(log)->found_end, s->file, 0, s->size);
    rw_segment_unref(s);
    if (rc)
        return rc;
    rw_diag(log->env->diag, RW_WARN, "log", "removing a segment behind the torn end",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", base));
    rc = rw_segment_rename_deleted(log->env, log->dir, base);
    return rc ? rc : rw_segment_unlink_deleted(log->env, log->dir, base);
}

/* A crash during the deletion of a segment may leave it without its batch index. */
static bool must_have_entries(const struct recovery *r, const struct rw_segment *s)
{
    const struct rw_manifest *m = &r->log->manifest;
    if (r->evidence.manifest_state != RW_FILE_READABLE)
        return s->batches.file != NULL;
    return s->batches.is_closed ||
           (s->base >= m->indexed_from && (s->batches.file || s->base >= m->first));
}

static int load_one(const struct recovery *r, const struct rw_log_open_args *args, size_t i,
                    bool *ret_is_last)
{
    struct rw_segment *s;
    struct rw_log *log = r->log;
    const struct rw_segment_task task = {
        args, &r->point, i + 1 < r->dir.bases_n ? r->dir.bases[i + 1] : INT64_MAX, r->mark};
    if (log->segments_n > 0)
        rw_segment_deactivate(rw_log_active(log));
    int rc = rw_file_cache_sync_excess(log->files);
    if (!rc)
        rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = open_listed(r, r->dir.bases[i], &s);
    if (rc)
        return rc;
    s->batches.is_complete = must_have_entries(r, s);
    rc = rw_log_load_segment(log, s, &task, ret_is_last);
    if (rc)
        rw_segment_unref(s);
    else
        rw_log_push_segment(log, s);
    return rc;
}

/*
 * Cuts the last segment off where it was torn. The segments behind it are gone by then, and
 * durably: were the cut to survive a second crash and they too, the gap would look like a compacted
 * one. The cut itself must be durable before something new is written there, else old bytes could
 * come back behind the new ones. So must a cut that was made before the process died and never
 * synced: nothing tells it from none, so that every open after a crash syncs.
 */
static int cut_torn_end(struct rw_log *log)
{
    struct rw_segment *s = rw_log_active(log);
    uint64_t size = 0;
    int rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (!rc)
        rc = rw_batch_index_cut(log, s, s->size);
    if (!rc)
        rc = s->file->ops->size(s->file, &size);
    if (!rc && size != s->size && !(s->keep_tail && size > s->size))
        rc = s->file->ops->truncate(s->file, s->size);
    if (!rc)
        rc = s->file->ops->sync_full(s->file);
    /* A flush looks for unsynced segments from the end on. */
    for (size_t i = 0; i + 1 < log->segments_n; i++)
        if (log->segments[i]->synced < log->segments[i]->size)
            return rc;
    s->synced = s->size;
    return rc ? rc : rw_batch_index_mark_synced(log, s, s->batches.n, s->batches.last);
}

static int load_segments(struct rw_log *log, const struct rw_log_open_args *args,
                         const struct recovery *r)
{
    bool has_ended = false;
    int rc = RW_OK;
    for (size_t i = 0; i < r->dir.bases_n && !rc; i++)
        rc = has_ended ? remove_segment(log, r->dir.bases[i]) : load_one(r, args, i, &has_ended);
    if (rc)
        return rc;
    atomic_store(&log->end, log->segments_n ? rw_log_active(log)->found_end : 0);
    rc = note_short_replica(log, args);
    if (rc || !log->segments_n || log->read_only)
        return rc;
    if (args->clean && log->dir_synced == log->dir_changes)
        return rw_batch_index_cut(log, rw_log_active(log), rw_log_active(log)->size);
    log->dir_synced = log->dir_changes;
    return cut_torn_end(log);
}

static int start_empty(struct rw_log *log, int64_t offset)
{
    struct rw_segment *s;
    if (log->read_only)
        return RW_E_NOT_FOUND;
    int rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = rw_segment_create(log, offset, &log->config, &s);
    if (rc)
        return rc;
    rw_log_push_segment(log, s);
    atomic_store(&log->end, offset);
    /* Before a second segment can follow: without the first one, the log would start there. */
    return log->is_new ? RW_OK : log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
}

/* No byte of it is left. */
static bool is_bare(const struct rw_log *log)
{
    const struct rw_segment *s = rw_log_active(log);
    uint64_t size = 1;
    return log->segments_n == 1 && s->file->ops->size(s->file, &size) == RW_OK && size == 0;
}

/* Nobody is to wait for records that went with all the others. */
static int begin_at(struct rw_log *log, int64_t offset, struct rw_range lost)
{
    const int rc = rw_log_reset(log, offset);
    log->manifest_file.is_dirty |= rw_ranges_add(&log->manifest.damage, lost);
    return rc;
}

static int continue_at(struct rw_log *log, int64_t base)
{
    rw_log_active(log)->keep_tail = true;
    atomic_store(&log->end, base);
    /* The producers are not loaded yet, so the roll must not write a snapshot of them. */
    const int64_t snapshot_at = log->snapshot_at;
    log->snapshot_at = base;
    const int rc = rw_log_roll_at(log, base);
    log->snapshot_at = snapshot_at;
    return rc;
}

/* The rest of the last segment is lost: goes on in a new one, at an offset that was never given. */
static int go_on_behind_loss(struct rw_log *log, const struct rw_log_open_args *args)
{
    struct rw_segment *active = rw_log_active(log);
    const int64_t end = atomic_load(&log->end);
    const int64_t base = rw_max(end, rw_max(args->recovery_point, args->synced));
    const struct rw_range lost = {rw_max(end, args->start_offset), base};
    if (end < base && is_bare(log))
        return begin_at(log, base, lost);
    /* In old data with gaps, a truncation may have left the end above the last batch. */
    if (log->manifest_file.is_kept || log->contiguous || active->keep_tail || log->had_entries)
        rw_log_note_damage(log, (struct rw_range){end, rw_max(base, active->base + 1)});
    return continue_at(log, rw_max(base, active->base + 1));
}

static bool has_lost_end(const struct rw_log *log, const struct rw_log_open_args *args)
{
    const int64_t given = rw_max(args->synced, args->clean ? args->recovery_point : 0);
    return !log->read_only &&
           (rw_log_active(log)->keep_tail || (!log->is_replica && atomic_load(&log->end) < given));
}

/* Positions that follow from the segments and what the caller knows. */
static int set_positions(struct rw_log *log, const struct rw_log_open_args *args)
{
    const int64_t found_end = atomic_load(&log->end);
    const int64_t synced = rw_max(args->recovery_point, log->is_replica ? 0 : args->synced);
    if (found_end < synced && !log->read_only)
        rw_diag(log->env->diag, RW_ERROR, "log", "records are missing that were on the disk",
                rw_kv_str("dir", log->dir), rw_kv_int("from", found_end), rw_kv_int("to", synced));
    const int rc = has_lost_end(log, args) ? go_on_behind_loss(log, args) : RW_OK;
    if (rc)
        return rc;
    const int64_t end = atomic_load(&log->end), first = log->segments[0]->base;
    int64_t start = args->start_offset > first ? args->start_offset : first;
    if (start > end && !log->read_only)
        return rw_log_reset(log, start);
    atomic_store(&log->start, start > end ? end : start);
    int64_t durable =
        args->clean || log->read_only || args->recovery_point > end ? end : args->recovery_point;
    atomic_store(&log->durable,
                 durable > atomic_load(&log->start) ? durable : atomic_load(&log->start));
    return rc;
}

static int add_empty_segment(struct recovery *r, int64_t base)
{
    struct rw_segment *s;
    const int rc = rw_segment_create(r->log, base, &r->log->config, &s);
    if (rc)
        return rc;
    rw_segment_unref(s);
    r->log->dir_changes++;
    return rw_log_listing_add(&r->dir, base);
}

/* In a replica an empty one stands in for it, so that the log does not seem to start later:
 * followers would delete up to there. */
static int replace_missing_first(struct recovery *r, int64_t start)
{
    const int64_t base = r->log->manifest.first; /* the log start may lie inside of a batch */
    if (!r->log->is_replica || r->dir.bases_n == 0 || r->dir.bases[0] <= rw_max(base, start))
        return RW_OK;
    return add_empty_segment(r, base);
}

static int raise_recovery_point(struct recovery *r, struct rw_log_open_args *args)
{
    const int rc = rw_resume_find(r->log, args->resumes ? INT64_MAX : 0, &r->point);
    if (rc || args->clean || r->point.offset == 0)
        return rc;
    if (args->recovery_point < r->point.offset)
        args->recovery_point = r->point.offset;
    return RW_OK;
}

static void apply_verdict(struct recovery *r, struct rw_log_open_args *args)
{
    struct rw_log *log = r->log;
    const struct rw_recovery_verdict *v = &r->verdict;
    args->synced = v->synced;
    log->is_standalone = v->is_standalone;
    log->ignores_entries = v->are_entries_outdated && log->read_only;
    log->had_entries = r->dir.indexed_n > 0 && !v->are_entries_outdated;
    log->old_epochs_below = v->is_checkpoint_verified ? args->recovery_point : 0;
    log->are_epochs_unsynced = !args->clean && !log->is_new;
    if (v->is_checkpoint_refuted && !log->read_only)
        rw_epochs_clear(&log->epochs);
    rw_log_note_number(log, &log->manifest.first, v->first);
    log->agreed = (int32_t)rw_min(log->manifest.agreed_epoch, INT32_MAX);
    if (args->was_short && r->evidence.manifest_state != RW_FILE_READABLE)
        rw_log_set_short(log, true);
    /* Only a log without other replicas keeps its missing first segments as damage. */
    if (log->is_replica)
        rw_log_forget_damage(log, (struct rw_range){0, args->start_offset});
    if (v->is_manifest_lost)
        rw_diag(log->env->diag, RW_WARN, "log",
                "the manifest is missing or corrupt, or another program wrote the log; the list of "
                "segments cannot be verified",
                rw_kv_str("dir", log->dir));
    if (v->is_start_unknown)
        rw_diag(log->env->diag, RW_WARN, "log",
                "without a manifest and an epoch checkpoint, it is unknown whether these offsets "
                "were deleted or lost",
                rw_kv_str("dir", log->dir), rw_kv_int("from", args->start_offset),
                rw_kv_int("below", r->evidence.first_base));
}

/* No replay can correct the snapshots once a batch that they lack has left the disk. Without them,
 * the producers count as lost (tiered.h). A missing first segment is not such a case: it
 * lowers replay_from only in a replica, where an empty segment has replaced it. */
static int drop_incomplete_snapshots(struct rw_log *log)
{
    if (rw_log_knows_producers_at(log, log->segments[0]->base))
        return RW_OK;
    rw_diag(log->env->diag, RW_WARN, "log",
            "discarding producer snapshots that lack a deleted corrupt batch",
            rw_kv_str("dir", log->dir), rw_kv_int("offset", log->manifest.replay_from));
    return rw_log_drop_snapshots(log, 0, 0);
}

/* Makes the names in the directory those of a log that can be loaded. */
static int tidy_listing(struct recovery *r, const struct rw_log_open_args *args)
{
    int rc = r->verdict.are_entries_outdated ? rw_log_listing_drop_entries(&r->dir)
                                             : rw_log_revive_segments(&r->dir, args->start_offset);
    if (!rc && r->log->manifest.indexed_from == INT64_MAX)
        rw_log_note_number(r->log, &r->log->manifest.indexed_from, RW_NONE_INDEXED);
    return rc ? rc : replace_missing_first(r, args->start_offset);
}

static int load_listing(struct rw_log *log, struct rw_log_open_args *args, struct recovery *r)
{
    const bool cleaned = log->manifest.kafka_cleaned >= 0;
    int rc = raise_recovery_point(r, args);
    if (!rc && !log->read_only)
        rc = tidy_listing(r, args);
    if (!rc)
        rc = raise_mark(r, args);
    log->opened_mark = args->synced;
    r->mark =
        rw_max(rw_max(args->recovery_point, args->synced), rw_ranges_end(&log->manifest.damage));
    if (!rc)
        rc = load_segments(log, args, r);
    /* A compaction may have run meanwhile. RW_E_NOT_FOUND makes rw_log_open() try again. */
    if (!rc && log->read_only && !rw_log_is_marked_contiguous(log))
        rc = log->contiguous ? RW_E_NOT_FOUND : rw_swap_check_current(log);
    if (!rc && !log->segments_n)
        rc = start_empty(log, args->start_offset > 0 ? args->start_offset : 0);
    if (!rc && !log->read_only)
        rc = drop_incomplete_snapshots(log);
    if (!rc)
        rc = rw_log_look_for_missing_segments(log, r->verdict.must_confirm_gaps);
    bool empty = !rc && log->segments_n == 1 && rw_log_active(log)->size == 0;
    if (empty && !log->read_only && !log->contiguous && !log->config.cleanup_compact && !cleaned)
        rc = rw_log_mark_contiguous(log);
    return rc;
}

/* The one before the first segment is all that is known of the producers below. If the replay meets
 * damage again, it says so again. */
static int drop_outdated_snapshots(struct rw_log *log, int64_t known)
{
    known = rw_min(known, log->manifest.replay_from);
    rw_log_note_number(log, &log->manifest.replay_from, INT64_MAX);
    return rw_log_drop_snapshots(log, 0, rw_max(known, log->segments[0]->base) + 1);
}

static int load_all(struct rw_log *log, struct rw_log_open_args *args, struct recovery *r)
{
    int rc = load_listing(log, args, r);
    if (!rc)
        rc = rw_log_load_compacted(log);
    if (!rc && !log->read_only)
        rc = rw_log_finish_truncate_batch(log);
    if (!rc)
        rc = set_positions(log, args);
    log->last_end = atomic_load(&log->end);
    /* Damage has taken more than the unsynced end, or the point's producers may be wrong. */
    if (!rc && r->point.offset > rw_min(log->last_end, log->manifest.replay_from)) {
        rw_buf_deinit(&r->point.file);
        rc = rw_resume_find(log, 0, &r->point);
    }
    rw_log_forget_offsets(log, (struct rw_range){log->last_end, INT64_MAX});
    if (log->manifest.dropped_below > log->last_end) /* it is stored with the next change */
        log->manifest.dropped_below = log->contiguous ? 0 : log->last_end;
    if (!rc)
        rc = rw_log_load_epochs(log);
    if (rc || log->read_only)
        return rc;
    rw_log_note_adopted(log);
    log->bytes_at_open = log->bytes;
    if (r->dir.has_sync_point &&
        (rc = rw_file_remove_in(log->env, log->dir, RW_OLD_SYNC_POINT_NAME)))
        return rc;
    /* What snapshots say about offsets above the recovery point may come from before an earlier
     * crash or truncation, when other records had those offsets: read it from the log again. */
    rc = drop_outdated_snapshots(log, args->clean ? log->last_end
                                                  : rw_min(args->recovery_point, log->last_end));
    return rc ? rc : rw_log_load_producers(log, &r->point);
}

int rw_log_load(struct rw_log *log, const struct rw_log_open_args *args)
{
    struct recovery r = {.log = log};
    struct rw_log_open_args raised = *args;
    atomic_store(&log->start, args->start_offset); /* damage below it does not count */
    int rc = rw_log_listing_load(&r.dir, log);
    if (!rc)
        rc = rw_log_gather_evidence(&r.dir, args, &r.evidence);
    if (!rc) {
        r.verdict = rw_verdict_of_log(&r.evidence);
        apply_verdict(&r, &raised);
        rc = load_all(log, &raised, &r);
    }
    rw_log_listing_deinit(&r.dir);
    rw_buf_deinit(&r.point.file);
    return rc;
}
