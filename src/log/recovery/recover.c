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
    struct rw_log_opening *opening;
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
    if (args->clean && !rw_log_keeps_manifest(log) && !log->read_only)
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
    if (!log->is_replica || !args->resumes || log->read_only || log->state.manifest.was_short ||
        rw_max(atomic_load(&log->state.end), args->start_offset) >= synced)
        return RW_OK;
    rw_log_note_short(log, synced);
    return log->state.segments_n > 0 ? rw_log_sync_manifest(log) : RW_OK;
}

/* ---- all segments ---- */

/* Behind the torn end nothing counts. */
static int remove_segment(struct rw_log *log, int64_t base, bool may_cut)
{
    struct rw_segment *s;
    int rc = rw_segment_open(log, base, &log->config, false, &s);
    if (rc)
        return rc;
    rc = rw_log_keep_cut(log, rw_log_active(log)->found_end, s->file, 0, s->size, may_cut);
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
    const struct rw_manifest *m = &r->log->state.manifest;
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
    const struct rw_segment_task task = {args, &r->point,
                                         i + 1 < r->dir.bases_n ? r->dir.bases[i + 1] : INT64_MAX,
                                         r->mark, &r->opening->last};
    if (log->state.segments_n > 0)
        rw_segment_deactivate(rw_log_active(log));
    int rc = rw_file_cache_sync_excess(log->files.cache);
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
    for (size_t i = 0; i + 1 < log->state.segments_n; i++)
        if (log->state.segments[i]->synced < log->state.segments[i]->size)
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
        rc = has_ended ? remove_segment(log, r->dir.bases[i], !args->no_cut)
                       : load_one(r, args, i, &has_ended);
    if (rc)
        return rc;
    rw_log_set_end(log, log->state.segments_n ? rw_log_active(log)->found_end : 0);
    rc = note_short_replica(log, args);
    if (rc || !log->state.segments_n || log->read_only)
        return rc;
    if (args->clean && log->state.dir_synced == log->files.dir_changes)
        return rw_batch_index_cut(log, rw_log_active(log), rw_log_active(log)->size);
    rw_log_note_names_synced(log);
    return cut_torn_end(log);
}

/* A new log's directory is synced once, when all its files are there. */
static int sync_new_name(const struct recovery *r)
{
    struct rw_vfs *vfs = r->log->env->vfs;
    return r->opening->is_new ? RW_OK : vfs->ops->sync_dir(vfs, r->log->dir);
}

static int start_empty(const struct recovery *r, int64_t offset)
{
    struct rw_log *log = r->log;
    struct rw_segment *s;
    if (log->read_only)
        return RW_E_NOT_FOUND;
    int rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = rw_segment_create(log, offset, &log->config, &s);
    if (rc)
        return rc;
    rw_log_push_segment(log, s);
    rw_log_set_end(log, offset);
    /* Before a second segment can follow: without the first one, the log would start there. */
    return sync_new_name(r);
}

/* No byte of it is left. */
static bool is_bare(const struct rw_log *log)
{
    const struct rw_segment *s = rw_log_active(log);
    uint64_t size = 1;
    return log->state.segments_n == 1 && s->file->ops->size(s->file, &size) == RW_OK && size == 0;
}

/* Nobody is to wait for records that went with all the others. */
static int begin_at(struct rw_log *log, int64_t offset, struct rw_range lost)
{
    const int rc = rw_log_reset(log, offset);
    rw_log_note_damage_below_start(log, lost);
    return rc;
}

static int continue_at(struct rw_log *log, int64_t base)
{
    rw_log_active(log)->keep_tail = true;
    rw_log_set_end(log, base);
    return rw_log_roll_before_replay(log, base);
}

/* The rest of the last segment is lost: goes on in a new one, at an offset that was never given. */
static int go_on_behind_loss(struct rw_log *log, const struct rw_log_open_args *args)
{
    struct rw_segment *active = rw_log_active(log);
    const int64_t end = atomic_load(&log->state.end);
    const int64_t base = rw_max(end, rw_max(args->recovery_point, args->synced));
    const struct rw_range lost = {rw_max(end, args->start_offset), base};
    if (end < base && is_bare(log))
        return begin_at(log, base, lost);
    /* In old data with gaps, a truncation may have left the end above the last batch. */
    if (rw_log_keeps_manifest(log) || log->state.contiguous || active->keep_tail ||
        log->files.entries == RW_ENTRIES_CURRENT)
        rw_log_note_damage(log, (struct rw_range){end, rw_max(base, active->base + 1)});
    return continue_at(log, rw_max(base, active->base + 1));
}

static bool has_lost_end(const struct rw_log *log, const struct rw_log_open_args *args)
{
    const int64_t given = rw_max(args->synced, args->clean ? args->recovery_point : 0);
    return !log->read_only && (rw_log_active(log)->keep_tail ||
                               (!log->is_replica && atomic_load(&log->state.end) < given));
}

/* Positions that follow from the segments and what the caller knows. */
static int set_positions(struct rw_log *log, const struct rw_log_open_args *args)
{
    const int64_t found_end = atomic_load(&log->state.end);
    const int64_t synced = rw_max(args->recovery_point, log->is_replica ? 0 : args->synced);
    if (found_end < synced && !log->read_only)
        rw_diag(log->env->diag, RW_ERROR, "log", "records are missing that were on the disk",
                rw_kv_str("dir", log->dir), rw_kv_int("from", found_end), rw_kv_int("to", synced));
    const int rc = has_lost_end(log, args) ? go_on_behind_loss(log, args) : RW_OK;
    if (rc)
        return rc;
    const int64_t end = atomic_load(&log->state.end), first = log->state.segments[0]->base;
    int64_t start = args->start_offset > first ? args->start_offset : first;
    if (start > end && !log->read_only)
        return rw_log_reset(log, start);
    const bool is_all_synced = args->clean || log->read_only;
    rw_log_set_start(log, rw_min(start, end),
                     is_all_synced ? end : rw_min(args->recovery_point, end));
    return rc;
}

static int add_empty_segment(struct recovery *r, int64_t base)
{
    struct rw_segment *s;
    const int rc = rw_segment_create(r->log, base, &r->log->config, &s);
    if (rc)
        return rc;
    rw_segment_unref(s);
    rw_log_note_name_change(r->log);
    return rw_log_listing_add(&r->dir, base);
}

/* In a replica an empty one stands in for it, so that the log does not seem to start later:
 * followers would delete up to there. */
static int replace_missing_first(struct recovery *r, int64_t start)
{
    const int64_t base = r->log->state.manifest.first; /* the log start may lie inside of a batch */
    if (!r->log->is_replica || r->dir.bases_n == 0 || r->dir.bases[0] <= rw_max(base, start))
        return RW_OK;
    return add_empty_segment(r, base);
}

static int raise_recovery_point(struct recovery *r, struct rw_log_open_args *args)
{
    const bool resumes = args->resumes || r->verdict.is_standalone;
    const int rc = rw_resume_find(r->log, resumes ? INT64_MAX : 0, &r->point);
    if (rc || args->clean || r->log->read_only || r->point.offset == 0)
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
    r->opening->is_standalone = v->is_standalone;
    if (v->are_entries_outdated || r->dir.indexed_n > 0)
        rw_log_note_entries(log,
                            v->are_entries_outdated ? RW_ENTRIES_OUTDATED : RW_ENTRIES_CURRENT);
    rw_log_apply_verdict(log, v, args->recovery_point, !args->clean && !r->opening->is_new);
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
    if (rw_log_knows_producers_at(log, log->state.segments[0]->base))
        return RW_OK;
    rw_diag(log->env->diag, RW_WARN, "log",
            "discarding producer snapshots that lack a deleted corrupt batch",
            rw_kv_str("dir", log->dir), rw_kv_int("offset", log->state.manifest.replay_from));
    return rw_log_drop_snapshots(log, 0, 0);
}

/* Makes the names in the directory those of a log that can be loaded. */
static int tidy_listing(struct recovery *r, const struct rw_log_open_args *args)
{
    int rc = r->verdict.are_entries_outdated ? rw_log_listing_drop_entries(&r->dir)
                                             : rw_log_revive_segments(&r->dir, args->start_offset);
    if (!rc)
        rw_log_note_entries_current(r->log);
    return rc ? rc : replace_missing_first(r, args->start_offset);
}

static int settle_mark(struct recovery *r, struct rw_log_open_args *args, bool reads_entries)
{
    int rc = RW_OK;
    if (reads_entries)
        rc = raise_mark(r, args);
    r->opening->mark = args->synced;
    r->mark = rw_max(rw_max(args->recovery_point, args->synced),
                     rw_ranges_end(&r->log->state.manifest.damage));
    return rc;
}

/* The search for the mark reads the entries of all unsynced batches. A reader needs the mark only
 * if the last segment ends before its entries do. */
static int load_end_again_with_mark(struct recovery *r, struct rw_log_open_args *args)
{
    struct rw_log *log = r->log;
    bool is_last;
    if (log->state.segments_n == 0 ||
        rw_log_end(log) >= rw_entry_end_offset(&rw_log_active(log)->batches.last))
        return RW_OK;
    rw_log_replace_segments(log, log->state.segments_n - 1, 1, NULL);
    int rc = settle_mark(r, args, true);
    if (!rc)
        rc = load_one(r, args, r->dir.bases_n - 1, &is_last);
    if (!rc)
        rw_log_set_end(log, rw_log_active(log)->found_end);
    return rc;
}

static int load_listing(struct rw_log *log, struct rw_log_open_args *args, struct recovery *r)
{
    const bool cleaned = log->state.manifest.kafka_cleaned >= 0;
    const bool defers_mark = log->read_only && r->verdict.is_standalone;
    int rc = raise_recovery_point(r, args);
    if (!rc && !log->read_only)
        rc = tidy_listing(r, args);
    if (!rc)
        rc = settle_mark(r, args, !defers_mark);
    if (!rc)
        rc = load_segments(log, args, r);
    if (!rc && defers_mark)
        rc = load_end_again_with_mark(r, args);
    /* A compaction may have run meanwhile. RW_E_NOT_FOUND makes rw_log_open() try again. */
    if (!rc && log->read_only && !rw_log_is_marked_contiguous(log))
        rc = log->state.contiguous ? RW_E_NOT_FOUND : rw_swap_check_current(log);
    if (!rc && !log->state.segments_n)
        rc = start_empty(r, args->start_offset > 0 ? args->start_offset : 0);
    if (!rc && !log->read_only)
        rc = drop_incomplete_snapshots(log);
    if (!rc)
        rc = rw_log_look_for_missing_segments(log, r->verdict.must_confirm_gaps);
    bool empty = !rc && log->state.segments_n == 1 && rw_log_active(log)->size == 0;
    if (!empty || log->read_only || log->state.contiguous || log->config.cleanup_compact || cleaned)
        return rc;
    rc = rw_log_mark_contiguous(log);
    return rc ? rc : sync_new_name(r);
}

/* The one before the first segment is all that is known of the producers below. If the replay meets
 * damage again, it says so again. */
static int drop_outdated_snapshots(struct rw_log *log, int64_t known)
{
    known = rw_min(known, log->state.manifest.replay_from);
    rw_log_forget_unread_producers(log);
    return rw_log_drop_snapshots(log, 0, rw_max(known, log->state.segments[0]->base) + 1);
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
    const int64_t end = r->opening->last.end = rw_log_end(log);
    /* Damage has taken more than the unsynced end, or the point's producers may be wrong. */
    if (!rc && r->point.offset > rw_min(end, log->state.manifest.replay_from)) {
        rw_buf_deinit(&r->point.file);
        rc = rw_resume_find(log, 0, &r->point);
    }
    rw_log_forget_beyond_end(log);
    if (!rc)
        rc = rw_log_load_epochs(log);
    if (rc || log->read_only)
        return rc;
    rw_log_note_adopted(log);
    rw_log_end_cutting(log);
    if (r->dir.has_sync_point &&
        (rc = rw_file_remove_in(log->env, log->dir, RW_OLD_SYNC_POINT_NAME)))
        return rc;
    /* What snapshots say about offsets above the recovery point may come from before an earlier
     * crash or truncation, when other records had those offsets: read it from the log again. */
    rc = drop_outdated_snapshots(log, args->clean ? end : rw_min(args->recovery_point, end));
    return rc ? rc : rw_log_load_producers(log, &r->point);
}

int rw_log_load(struct rw_log *log, struct rw_log_opening *opening)
{
    const struct rw_log_open_args *args = opening->args;
    struct recovery r = {.log = log, .opening = opening};
    struct rw_log_open_args raised = *args;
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
