/*
 * Opens the segments of a log and, after a crash, cuts off the torn end. rw_log_load(), at the
 * bottom, is the entry: it gathers the evidence (evidence.h), has it judged (verdict.h) and applies
 * the verdict. Truncation on request is in truncate_to_offset.c.
 *
 * Invariant: no intact batch below the synced mark is cut. It was synced, so a bad batch there is
 * damage to the medium (damage.h). At or above it, the first bad batch is taken for an unfinished
 * write. The mark is the highest of its witnesses; the scan begins at one of them, the recovery
 * point.
 *
 * An example, with batches of ten records:
 *
 *   1. Offsets 0-19 are synced, and the checkpoint records recovery point 20.
 *   2. 20-29 are written, synced and acknowledged. The checkpoint still says 20.
 *   3. 30-39 and 40-49 are written. The power fails; the disk has 40-49 and half of 30-39.
 *   4. The next open finds no clean-shutdown mark and scans each segment that reaches past 20.
 *   5. 20-29 pass their CRC and stay. 30-39 fail it, so the log ends at 30. 40-49 are intact but go
 *      too: no sync covered them, and keeping them would leave a hole.
 *   6. Later segments are removed, the directory is synced, then the file is cut and synced.
 *
 * recover_segment.c says what becomes of each batch.
 *
 * A resume point (resume.h) raises the recovery point to itself, and the scan of its segment begins
 * there. What lies below is not read, as in a segment below the recovery point.
 *
 * After a clean close only the end of the last segment is checked, and scanned as above if it is
 * torn. A read-only open changes nothing: the log ends before the first incomplete batch.
 */
#include "base/order.h"
#include "log/state.h"

#include "log/checkpoint.h"
#include "log/damage.h"
#include "log/evidence.h"
#include "log/lost.h"
#include "log/producers_snapshot.h"
#include "log/recover_segment.h"

struct recovery {
    struct rw_log *log;
    struct rw_log_listing dir;
    struct rw_log_evidence evidence;
    struct rw_recovery_verdict verdict;
    struct rw_resume_point point;
    int64_t epochs_crc; /* the manifest's, before the verdict */
};

static int open_listed(const struct recovery *r, int64_t base, struct rw_segment **ret_segment)
{
    const struct rw_log *log = r->log;
    for (size_t i = 0; i < r->dir.swaps_n && log->read_only; i++)
        if (r->dir.swaps[i] == base)
            return rw_segment_open_swap(log, base, &log->config, ret_segment);
    return rw_segment_open(log, base, &log->config, log->read_only, ret_segment);
}

/* Behind the torn end nothing counts. */
static int remove_segment(struct rw_log *log, int64_t base)
{
    struct rw_path path;
    struct rw_stat st;
    int rc = rw_path_of(&path, log->dir, base, RW_SUFFIX_LOG, NULL);
    if (!rc)
        rc = log->env->vfs->ops->stat(log->env->vfs, path.s, &st);
    if (!rc && st.size && log->no_cut)
        rc = RW_E_CORRUPT;
    if (rc)
        return rc;
    rw_diag(log->env->diag, RW_WARN, "log", "removing a segment behind the torn end",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", base));
    log->cut_bytes += st.size;
    rc = rw_segment_rename_deleted(log->env, log->dir, base);
    return rc ? rc : rw_segment_unlink_deleted(log->env, log->dir, base);
}

/* ---- all segments ---- */

/* What was written before record batch v2 is no batch, but neither is it what a crash left: to cut
 * it off would be to lose it. */
static int refuse_old_format(struct rw_log *log, struct rw_segment *s)
{
    bool old = false;
    int rc = s->size ? rw_scan_is_old_format(s->file, 0, s->size, &old) : RW_OK;
    if (!old)
        return rc;
    rw_diag(log->env->diag, RW_ERROR, "log", "a segment has messages from before record batch v2",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base));
    return RW_E_UNSUPPORTED;
}

/* A segment that is not looked at as a whole: below the recovery point, or of a log that is not to
 * be repaired. */
static int trust_segment(struct rw_log *log, struct rw_segment *s,
                         const struct rw_log_open_args *args, int64_t next_base, bool last,
                         int64_t *ret_next, bool *ret_stop)
{
    bool torn = false;
    int rc = RW_OK;
    bool indexed = !s->is_swap && rw_segment_load_indexes(s, log->read_only, next_base);
    /* Damage becomes a witness of the mark, so none is noted that reaches above it. */
    const int64_t mark = last ? rw_log_synced_mark(log, args) : INT64_MAX;
    if (!indexed && !log->read_only && s->size)
        rc = rw_log_rebuild_indexes(log, s, next_base, log->is_served ? mark : INT64_MAX);
    else if (!indexed && !log->read_only)
        rw_segment_new_indexes(s, log->dir, &log->config);
    const bool finds_end = last || (log->manifest_file.is_kept && !log->read_only);
    if (!rc && (finds_end || (!indexed && log->read_only)))
        rc = rw_log_find_end(log, s, next_base, mark, ret_next, &torn);
    /* The mark said clean, the file does not: believe the file. */
    torn |= log->is_served && !log->contiguous && *ret_next > args->recovery_point;
    /* rw_log_find_end() confirms no offsets, so its findings must not raise the mark. */
    if (torn && last && log->is_served)
        rw_log_forget_damage(log, (struct rw_range){mark, INT64_MAX});
    if (!rc && torn && last && !log->read_only)
        rc = rw_log_recover_segment(log, s, next_base, args, &(struct rw_resume_point){0}, ret_next,
                                    ret_stop);
    if (!finds_end)
        *ret_next = next_base;
    return rc;
}

/* A roll may have left it, though the name of the new segment is lost. Later ones are not used. */
static bool has_snapshot(const struct rw_log *log, int64_t offset)
{
    struct rw_path path;
    uint64_t size;
    return rw_path_of(&path, log->dir, offset, RW_SUFFIX_SNAPSHOT, NULL) == RW_OK &&
           log->env->vfs->ops->path_size(log->env->vfs, path.s, &size) == RW_OK;
}

static int load_opened(const struct recovery *r, struct rw_segment *s,
                       const struct rw_log_open_args *args, int64_t next_base, bool last,
                       int64_t *ret_next, bool *ret_stop)
{
    struct rw_log *log = r->log;
    /* One that ends at the recovery point may have been sealed since, without a sync (roll.c). */
    bool scan = !log->read_only && !args->clean && next_base >= args->recovery_point;
    s->may_be_unsynced =
        scan && s->base < args->recovery_point && has_snapshot(log, args->recovery_point);
    /* A power failure after a roll can leave an empty index and a zeroed checksum, which match. */
    s->has_txn_file &= !scan || s->aborted.n > 0;
    uint64_t cut_before = log->cut_bytes;
    int rc = s->base >= args->recovery_point ? refuse_old_format(log, s) : RW_OK;
    if (!rc)
        rc = scan ? rw_log_recover_segment(log, s, next_base, args, &r->point, ret_next, ret_stop)
                  : trust_segment(log, s, args, next_base, last, ret_next, ret_stop);
    /* Rubbish behind the last batch, and the next segment goes on where that batch ended: the rest
     * of a write that failed. Nothing is missing, so nothing else has to go. */
    if (!rc && *ret_stop && !last && *ret_next == next_base) {
        *ret_stop = false;
        rc = s->file->ops->truncate(s->file, s->size);
    }
    if (!rc && *ret_stop && log->no_cut && log->cut_bytes > cut_before)
        rc = RW_E_CORRUPT;
    s->sealed = !last;
    s->found_end = *ret_next;
    rw_checked_init(&s->checked, s->size, rw_mono_us(log->env->clock));
    if (!rc && last && !log->read_only)
        rw_segment_load_first_timestamp(s); /* segment.ms is measured from it */
    return !rc && scan && !last ? rw_log_close_indexes(log, s) : rc;
}

static int load_one(const struct recovery *r, const struct rw_log_open_args *args, int64_t base,
                    int64_t next_base, bool last, int64_t *ret_next, bool *ret_stop)
{
    struct rw_segment *s;
    struct rw_log *log = r->log;
    if (log->segments_n > 0)
        rw_segment_deactivate(rw_log_active(log));
    int rc = rw_file_cache_sync_excess(log->files);
    if (!rc)
        rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = open_listed(r, base, &s);
    if (rc)
        return rc;
    *ret_stop = false;
    *ret_next = next_base;
    rc = load_opened(r, s, args, next_base, last, ret_next, ret_stop);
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
static int cut_torn_end(struct rw_log *log, bool cut)
{
    struct rw_segment *s = rw_log_active(log);
    int rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (!rc && cut && !s->keep_tail)
        rc = s->file->ops->truncate(s->file, s->size);
    if (!rc)
        rc = s->file->ops->sync_full(s->file);
    bool is_all = rc == RW_OK; /* a flush looks for unsynced segments from the end on */
    for (size_t i = 0; i + 1 < log->segments_n; i++)
        is_all &= log->segments[i]->synced == log->segments[i]->size;
    if (is_all)
        s->synced = s->size;
    return rc;
}

/* Segment i ends at `end`. Was its tail not written any more, but the name of the next one? */
static bool is_torn_before_next(const struct recovery *r, const struct rw_log_open_args *args,
                                size_t i, int64_t end)
{
    struct rw_log *log = r->log;
    const struct rw_range segment = {r->dir.bases[i], r->dir.bases[i + 1]};
    const int64_t mark = rw_log_synced_mark(log, args);
    if (end >= segment.below || (end < mark && !rw_log_ends_at_mark(log, segment, mark)))
        return false;
    if (!log->manifest_file.is_kept)
        return log->contiguous;
    if (log->manifest.first == INT64_MAX && r->verdict.must_have_all_segments)
        log->manifest.first = end; /* nothing can have been compacted there, so it is missing */
    return (end < mark || segment.from >= log->manifest.sealed_below) &&
           rw_log_lacks(log, (struct rw_range){end, segment.below});
}

static int load_segments(struct rw_log *log, const struct rw_log_open_args *args,
                         const struct recovery *r)
{
    int64_t end = 0;
    const bool crashed = !args->clean && !log->read_only;
    bool stop = false, cut = false;
    int rc = RW_OK;
    for (size_t i = 0; i < r->dir.bases_n && !rc; i++) {
        if (stop) {
            rc = remove_segment(log, r->dir.bases[i]);
            continue;
        }
        bool last = i + 1 == r->dir.bases_n;
        rc = load_one(r, args, r->dir.bases[i], last ? INT64_MAX : r->dir.bases[i + 1], last, &end,
                      &stop);
        cut |= stop;
        if (!rc && !last && crashed && is_torn_before_next(r, args, i, end))
            stop = true;
    }
    if (!rc && log->segments_n && (stop || crashed || log->dir_synced != log->dir_changes)) {
        log->dir_synced = log->dir_changes;
        rc = cut_torn_end(log, cut);
    }
    if (!rc && log->segments_n)
        rw_log_active(log)->sealed = false;
    atomic_store(&log->end, end);
    return rc;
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

/* A new log needs no file to be vouched for. Another gets its checksum with the next flush. */
static void vouch_for_epochs(struct rw_log *log, enum rw_file_state found)
{
    if (!log->is_served || log->manifest.epochs_crc != RW_NO_EPOCHS_CRC)
        return;
    if (found == RW_FILE_MISSING && log->bytes == 0)
        rw_log_note_number(log, &log->manifest.epochs_crc, RW_NO_EPOCHS_FILE_CRC);
    else
        log->epochs.dirty = true;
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
    /* Without a manifest, the next open would take the gap for a torn end. */
    int rc = log->manifest_file.is_kept ? RW_OK : rw_log_unmark_contiguous(log);
    if (log->manifest_file.is_kept || (log->is_standalone && active->keep_tail))
        rw_log_note_damage(log, (struct rw_range){end, rw_max(base, active->base + 1)});
    return rc ? rc : continue_at(log, rw_max(base, active->base + 1));
}

/* A replica that has lost its end would have to drop the journal's later batches, which may be the
 * last intact copy. So it records the gap as corruption. Among compacted offsets, the journal could
 * bring back a value whose tombstone is gone. */
static int bridge_gap_to_journal(struct rw_log *log, const struct rw_log_open_args *args)
{
    const struct rw_range gap = {atomic_load(&log->end), args->journal_from};
    if (!log->is_replica || gap.below <= rw_max(gap.from, args->start_offset) ||
        gap.below > rw_log_synced_mark(log, args) || gap.below < log->compacted.clean_offset)
        return RW_OK;
    rw_log_report_missing(log, gap);
    return continue_at(log, gap.below);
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

/* A corrupt offset may have moved a batch into the lost segment's range, where it would hide the
 * loss. An empty segment in that place shows the offset to be wrong, at every later open too.
 * Batches that enter the range without a gap were written by a program that truncated the log. */
static int replace_missing_last(struct recovery *r)
{
    struct rw_segment *s;
    bool follows_gap = false;
    int rc = open_listed(r, r->evidence.last_base, &s);
    if (rc)
        return rc;
    rc = rw_log_is_gap_before(s, r->verdict.sealed_below, &follows_gap);
    rw_segment_unref(s);
    return rc || !follows_gap ? rc : add_empty_segment(r, r->verdict.sealed_below);
}

/* A flush raises it from there. */
static void limit_sealed_segments(struct rw_log *log)
{
    size_t i = 0;
    while (i + 1 < log->segments_n && log->segments[i]->synced == log->segments[i]->size)
        i++;
    if (log->manifest.sealed_below > rw_log_active(log)->base)
        rw_log_note_number(log, &log->manifest.sealed_below, log->segments[i]->base);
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

/* Another program's handle does not learn of the gaps that the broker makes meanwhile. */
static void trust_gaps_below(struct rw_log *log)
{
    atomic_store(&log->gapless_from, log->is_served ? log->manifest.gaps_below : INT64_MAX);
}

static void apply_verdict(struct recovery *r, struct rw_log_open_args *args)
{
    struct rw_log *log = r->log;
    const struct rw_recovery_verdict *v = &r->verdict;
    r->epochs_crc = log->manifest.epochs_crc;
    args->synced = v->synced;
    log->is_standalone = v->is_standalone;
    log->journal_has_unsealed = v->journal_has_unsealed;
    rw_log_note_number(log, &log->manifest.first, v->first);
    rw_log_note_number(log, &log->manifest.sealed_below, v->sealed_below);
    rw_log_note_number(log, &log->manifest.epochs_crc, v->epochs_crc);
    log->agreed = (int32_t)rw_min(log->manifest.agreed_epoch, INT32_MAX);
    trust_gaps_below(log);
    if (args->was_short && r->evidence.manifest_state != RW_FILE_READABLE)
        rw_log_set_short(log, true);
    /* Only a log without other replicas keeps its missing first segments as damage. */
    if (log->is_replica)
        rw_log_forget_damage(log, (struct rw_range){0, args->start_offset});
    if (v->is_manifest_lost)
        rw_diag(log->env->diag, RW_WARN, "log",
                "the manifest is missing or corrupt, or another program wrote the log; leader "
                "epochs and the list of segments cannot be verified",
                rw_kv_str("dir", log->dir));
    if (v->is_start_unknown)
        rw_diag(log->env->diag, RW_WARN, "log",
                "without a manifest and an epoch checkpoint, it is unknown whether these offsets "
                "were deleted or lost",
                rw_kv_str("dir", log->dir), rw_kv_int("from", args->start_offset),
                rw_kv_int("below", r->evidence.first_base));
    if (v->epochs != RW_EPOCHS_UNKNOWN)
        return;
    if (log->epochs.n > 0)
        rw_epochs_clear(&log->epochs);
    if (!v->is_manifest_lost)
        rw_diag(log->env->diag, RW_WARN, "log",
                "the epoch checkpoint is damaged, or another program wrote it; reading the batches",
                rw_kv_str("dir", log->dir));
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

/* The metadata log, which has no resume point, records a loss in its quorum state instead. */
static bool is_short_replica(const struct rw_log *log, const struct rw_log_open_args *args)
{
    return log->is_replica && args->resumes && !log->read_only &&
           rw_max(atomic_load(&log->end), args->start_offset) <
               rw_max(args->recovery_point, args->synced);
}

/* The evidence for the synced mark is about to be lowered to the new end. */
static void note_short_replica(struct rw_log *log, const struct rw_log_open_args *args)
{
    if (log->manifest.was_short || !is_short_replica(log, args))
        return;
    log->missing_below = rw_max(args->recovery_point, args->synced);
    rw_log_set_short(log, true);
}

static int load_listing(struct rw_log *log, struct rw_log_open_args *args, struct recovery *r)
{
    const bool cleaned = log->manifest.kafka_cleaned >= 0;
    int rc = raise_recovery_point(r, args);
    if (!rc)
        rc = replace_missing_first(r, args->start_offset);
    if (!rc && r->verdict.must_bound_end)
        rc = replace_missing_last(r);
    if (!rc)
        rc = load_segments(log, args, r);
    if (!rc)
        note_short_replica(log, args);
    /* A compaction may have run meanwhile. RW_E_NOT_FOUND makes rw_log_open() try again. */
    if (!rc && log->read_only && !rw_log_is_marked_contiguous(log))
        rc = log->contiguous ? RW_E_NOT_FOUND : rw_swap_check_current(log);
    if (!rc && !log->segments_n)
        rc = start_empty(log, args->start_offset > 0 ? args->start_offset : 0);
    if (!rc && !log->read_only)
        rc = drop_incomplete_snapshots(log);
    if (!rc && log->manifest_file.is_kept && !log->read_only) {
        rc = rw_log_look_for_missing_segments(log, r->verdict.must_confirm_gaps);
        limit_sealed_segments(log);
        if (!rc)
            rc = rw_log_check_orphaned_indexes(&r->dir);
    }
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

/* Of epochs that were read from the batches from this offset on. Nothing tells where in such damage
 * one begins, nor whether one does if no batch follows, and the cache would overwrite the right
 * ones after a repair. */
static bool has_damage_between_epochs(const struct rw_log *log, int64_t from)
{
    const struct rw_ranges *damage = &log->manifest.damage;
    for (const struct rw_range *d = rw_ranges_from(damage, from); d && d < damage->at + damage->n;
         d++)
        if (d->below >= atomic_load(&log->end) ||
            rw_epochs_at(&log->epochs, d->from - 1) != rw_epochs_at(&log->epochs, d->below))
            return true;
    return false;
}

/* The checkpoint has the epochs of all that the log has synced. Later records were durable only in
 * the journal, so if they are lost and no batch follows, they may have had a later epoch. */
static bool has_lost_unsynced_end(const struct recovery *r, const struct rw_log_open_args *args)
{
    const int64_t end = atomic_load(&r->log->end);
    return end > rw_max(args->recovery_point, r->verdict.sealed_below) &&
           rw_log_has_damage_in(r->log, (struct rw_range){end - 1, end});
}

/* Of epochs that were read from the batches from this offset on. Under a lazy flush policy or on a
 * full disk the checkpoint may lack the latest ones, but they must still ascend. A checkpoint that
 * begins after the log start may be from a log whose epochs did decrease under an older release. */
static bool are_epochs_in_doubt(const struct recovery *r, int64_t from)
{
    const int64_t first = r->evidence.first_epoch_start;
    const bool must_ascend = first == INT64_MAX || first <= atomic_load(&r->log->start);
    return from < atomic_load(&r->log->end) &&
           (r->verdict.must_confirm_epochs || (must_ascend && r->log->epochs.went_back));
}

/* No CRC covers a batch's epoch, so a verified checkpoint prevails for the offsets that it has. */
static int overlay_epochs(struct rw_epochs *from_batches, const struct rw_epochs *checkpoint)
{
    const struct rw_epoch first = checkpoint->at[0];
    if (from_batches->went_back || rw_epochs_at(from_batches, first.start - 1) > first.epoch)
        rw_epochs_clear(from_batches);
    rw_epochs_truncate_end(from_batches, first.start);
    const int rc = rw_epochs_reserve(from_batches, checkpoint->n);
    for (size_t i = 0; i < checkpoint->n && !rc; i++)
        rw_epochs_assign(from_batches, checkpoint->at[i].epoch, checkpoint->at[i].start);
    return rc;
}

/* The manifest no longer has a checksum for the old checkpoint, so the next open would believe it.
 * It may also have been what confirmed the epochs. They are therefore stored at once if possible,
 * or a second crash would put them in doubt again. */
static int replace_epoch_checkpoint(const struct recovery *r)
{
    struct rw_log *log = r->log;
    const bool are_confirmed = log->is_replica && r->verdict.must_confirm_epochs &&
                               log->epochs.n > 0 && !rw_log_must_be_copied(log);
    if (are_confirmed && rw_log_write_epochs(log) == RW_OK)
        return RW_OK;
    if (are_confirmed) /* the next flush tries again, and reports a failure */
        rw_log_note_number(log, &log->manifest.outdated_epochs_crc, 0);
    return rw_file_remove_in(log->env, log->dir, RW_EPOCHS_NAME);
}

static int load_all(struct rw_log *log, struct rw_log_open_args *args, struct recovery *r)
{
    int rc = load_listing(log, args, r);
    const bool has_lost_epochs = r->verdict.epochs == RW_EPOCHS_UNKNOWN;
    const bool has_epochs = r->evidence.epochs_state == RW_FILE_READABLE && !has_lost_epochs;
    /* Then no batch that is left knows better (has_denied_epoch), though one may be damaged. */
    const bool is_cache_true =
        log->manifest.epochs_crc != RW_NO_EPOCHS_CRC && rw_log_is_synced_always(log);
    vouch_for_epochs(log, r->evidence.epochs_state);
    if (!rc)
        rc = rw_log_load_compacted(log);
    if (!rc && !log->read_only)
        rc = rw_log_finish_truncate_batch(log);
    if (!rc && !log->read_only && log->is_standalone)
        rc = rw_log_preserve_losses(log, args->synced, r->evidence.is_contiguous);
    /* The lost segment or the synced mark would have shown a corrupt offset in the last batch. */
    if (!rc && !log->contiguous && is_short_replica(log, args))
        rc = rw_log_check_last_offset(log, rw_log_active(log));
    /* A repair needs the epochs of the gap, and a segment that does not begin inside a batch. */
    if (!rc && is_cache_true && log->epochs.n > 0 &&
        (r->dir.bases_n > 0 || args->start_offset <= 0))
        rc = bridge_gap_to_journal(log, args);
    if (!rc)
        rc = set_positions(log, args);
    log->last_end = atomic_load(&log->end);
    /* Damage has taken more than the unsynced end, or the point's producers may be wrong. */
    if (!rc && r->point.offset > rw_min(log->last_end, log->manifest.replay_from)) {
        rw_buf_deinit(&r->point.file);
        rc = rw_resume_find(log, 0, &r->point);
    }
    rw_log_forget_offsets(log, (struct rw_range){log->last_end, INT64_MAX});
    const int64_t gaps_below = rw_max(log->manifest.gaps_below, log->compacted.clean_offset);
    rw_log_note_number(log, &log->manifest.gaps_below, rw_min(gaps_below, log->last_end));
    if (log->manifest.dropped_below > log->last_end) /* it is stored with the next change */
        log->manifest.dropped_below = log->manifest.gaps_below;
    trust_gaps_below(log);
    if (rc || log->read_only)
        return rc;
    /* What epochs and snapshots say about offsets above the recovery point may come from before an
     * earlier crash or truncation, when other records had those offsets: read it from the log
     * again. */
    int64_t known = atomic_load(&log->end);
    if (!args->clean && args->recovery_point < known)
        known = args->recovery_point;
    const int64_t epochs_known = is_cache_true ? atomic_load(&log->end) : known;
    rw_epochs_truncate_end(&log->epochs, epochs_known);
    rw_log_trim_epochs(log);
    /* The file may not know the epochs of the last batches, and they are gone. */
    rw_epochs_truncate_end(&log->epochs, atomic_load(&log->end));
    /* The start had moved on when they were written, and a crash brought it back. */
    struct rw_epochs checkpoint = {0};
    if (!args->clean && log->epochs.n && log->epochs.at[0].start > atomic_load(&log->start)) {
        checkpoint = log->epochs;
        rw_epochs_init(&log->epochs);
        rw_epochs_clear(&log->epochs);
    }
    rc = drop_outdated_snapshots(log, known);
    /* The checkpoint has no entry for deleted batches, so nothing could confirm their epochs. */
    int64_t epochs_from =
        rw_max(log->epochs.n && has_epochs ? epochs_known : 0, atomic_load(&log->start));
    if (args->clean && has_epochs)
        epochs_from = INT64_MAX;
    if (!rc)
        rc = rw_log_load_producers(log, epochs_from, &r->point);
    if (!rc && is_cache_true && checkpoint.n)
        rc = overlay_epochs(&log->epochs, &checkpoint);
    rw_epochs_deinit(&checkpoint);
    if (!rc && log->is_replica &&
        (has_damage_between_epochs(log, epochs_from) || has_lost_unsynced_end(r, args)))
        rc = rw_log_demand_copy(log);
    log->may_checkpoint_lag = r->verdict.may_checkpoint_lag && !log->epochs.went_back;
    if (!rc && are_epochs_in_doubt(r, epochs_from))
        rc = rw_log_check_read_epochs(log, r->epochs_crc);
    if (!rc && r->verdict.must_confirm_epochs && r->verdict.epochs == RW_EPOCHS_UNCHECKED)
        rc = rw_log_check_last_epoch(log);
    if (!rc && r->verdict.must_confirm_end)
        rc = rw_log_check_last_offset(log, rw_log_active(log));
    /* The checkpoint could not be written, as on a full disk. The scrubber is about to store these
     * very epochs, and a reader that comes first must get them too. */
    log->epochs_were_vouched = log->is_served && !log->is_suspect && has_epochs &&
                               r->evidence.manifest_state == RW_FILE_READABLE;
    return rc || !has_lost_epochs ? rc : replace_epoch_checkpoint(r);
}

int rw_log_load(struct rw_log *log, const struct rw_log_open_args *args)
{
    struct recovery r = {.log = log};
    struct rw_log_open_args raised = *args;
    atomic_store(&log->gapless_from, INT64_MAX);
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
