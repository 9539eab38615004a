/*
 * Tells segments that are missing or cut from those that were deleted or compacted.
 *
 * A segment's closing entry says where the next one must begin, and the manifest names the first.
 * Our compaction keeps the header of a segment's last batch, so its gaps lie inside of segments.
 * Apache Kafka's does not, and neither does a truncation inside of a gap. The manifest lists those
 * gaps too, for segments that have no closing entry.
 */

#include "base/bisect.h"
#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/recovery/evidence.h"
#include "log/recovery/recovery.h"

/* ---- lost segments whose entries remain ---- */

/* 1: no entry has another intact batch in its place. Its own may be corrupt or missing. */
static int has_own_batches(struct rw_log *log, struct rw_segment *s)
{
    struct rw_entry_cursor c;
    rw_entry_cursor_init(&c, log, s);
    int rc = rw_entry_cursor_move(&c, 0);
    while (!rc && c.has_next && c.next.at < s->size &&
           !(rc = rw_scan_has_other_batch(s->file, s->size, &c.next,
                                          (struct rw_range){s->base, INT64_MAX})))
        rc = rw_entry_cursor_step(&c);
    return rc < 0 ? rc : !rc;
}

/* 1: the segment's closing entry names this base. If another program has changed the segment, it
 * has also deleted the later ones. */
static int is_named_by(struct rw_log *log, int64_t before, int64_t base)
{
    struct rw_segment *s;
    int rc = rw_segment_open(log, before, &log->config, false, &s);
    if (rc)
        return rc;
    const struct rw_batch_index *x = &s->batches;
    if (x->is_closed && x->closing.offset == base && s->size <= x->closing.at)
        rc = has_own_batches(log, s);
    rw_segment_unref(s);
    return rc;
}

int64_t rw_log_mark_of_lost_segment(struct rw_log *log)
{
    const struct rw_segment *last = rw_log_active(log);
    const struct rw_entry *closing = &last->batches.closing;
    struct rw_path index, segment;
    struct rw_buf entries = {0};
    struct rw_stat st;
    struct rw_entry e;
    int64_t mark = 0;
    if (!last->batches.is_closed || last->size != closing->at ||
        rw_path_of(&index, log->dir, closing->offset, RW_SUFFIX_BATCHINDEX, NULL) ||
        rw_path_of(&segment, log->dir, closing->offset, RW_SUFFIX_LOG, NULL))
        return 0;
    /* In this order, because a writer may be creating the segment. */
    if (rw_file_load(log->env, index.s, &entries) == RW_OK &&
        log->env->vfs->ops->stat(log->env->vfs, segment.s, &st) == RW_E_NOT_FOUND)
        for (size_t at = 0; at + RW_ENTRY_BYTES <= entries.n; at += RW_ENTRY_BYTES)
            if (rw_entry_decode(entries.p + at, &e) && e.length > 0 && e.is_synced)
                mark = rw_entry_end_offset(&e);
    rw_buf_deinit(&entries);
    return mark;
}

static int create_empty_file(struct rw_log *log, int64_t base)
{
    struct rw_file *f = NULL;
    int rc = rw_segment_open_file(log->env, log->dir, base, RW_SUFFIX_LOG,
                                  RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    rw_file_close(f);
    return rc;
}

/* A log without other replicas that has lost its first segment starts later. */
int rw_log_revive_segments(struct rw_log_listing *l, int64_t start)
{
    struct rw_log *log = l->log;
    const uint64_t changes = log->files.dir_changes;
    int rc = RW_OK;
    for (size_t i = 0; i < l->indexed_n && !rc; i++) {
        const int64_t base = l->indexed[i];
        const size_t k = RW_BISECT(j, l->bases_n, l->bases[j] < base);
        if (k < l->bases_n && l->bases[k] == base)
            continue;
        rc = k > 0 ? is_named_by(log, l->bases[k - 1], base)
                   : base == log->state.manifest.first &&
                         (l->bases_n == 0 || (log->is_replica && l->bases[0] > start));
        if (rc == 1 && (rc = create_empty_file(log, base)) == RW_OK)
            rc = rw_log_listing_add(l, base);
        else if (rc == 0)
            rc = rw_segment_remove_file(log->env, log->dir, base, RW_SUFFIX_BATCHINDEX);
        rw_log_note_name_change(log);
    }
    /* A new segment must not meet an old batch index of its name after a crash. */
    return rc || changes == log->files.dir_changes
               ? rc
               : log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
}

/* ---- the others ---- */

static void report_missing(struct rw_log *log, struct rw_range range)
{
    rw_log_note_damage(log, range);
    if (log->read_only)
        return;
    rw_diag(log->env->diag, RW_ERROR, "log", "a segment is missing, or has lost its end",
            rw_kv_str("dir", log->dir), rw_kv_int("from", range.from),
            rw_kv_int("below", range.below));
    /* The missing records may be its newest, so retention must not go by the others. */
    const bool follows_records = range.from >= log->state.segments[0]->base;
    if (follows_records)
        log->state.segments[rw_log_segment_at(log, range.from)]->times_trusted = true;
    if (log->is_replica || follows_records) /* its aborted transactions may have gone with it */
        rw_log_note_unread_producers(log, range.from);
}

/* A truncation may have left the gap. Treating it as corruption would stop consumers there. */
static int report_unconfirmed_gap(struct rw_log *log, struct rw_range gap)
{
    rw_diag(log->env->diag, RW_WARN, "log",
            "without a manifest, it is unknown whether these offsets were compacted or lost",
            rw_kv_str("dir", log->dir), rw_kv_int("from", gap.from), rw_kv_int("below", gap.below));
    return log->is_replica ? rw_log_demand_copy(log) : RW_OK;
}

int rw_log_look_for_missing_segments(struct rw_log *log, bool must_confirm_gaps)
{
    int rc = RW_OK;
    const struct rw_manifest *m = &log->state.manifest;
    const int64_t start = atomic_load(&log->state.start), first = log->state.segments[0]->base;
    if (!log->read_only && rw_max(m->first, start) < first)
        report_missing(log, (struct rw_range){rw_max(m->first, start), first});
    for (size_t i = 0; i + 1 < log->state.segments_n && !rc; i++) {
        const struct rw_segment *s = log->state.segments[i];
        const struct rw_range rest = {s->found_end, s->next_base};
        if (rest.below <= rw_max(rest.from, start))
            continue;
        if (!s->is_whole)
            report_missing(log, rest);
        else if (must_confirm_gaps && !s->batches.is_closed)
            rc = report_unconfirmed_gap(log, rest);
        if (s->is_whole)
            (void)rw_log_note_gap(log, rest);
    }
    if (rw_log_keeps_manifest(log) && !log->read_only)
        rw_log_note_segments(log);
    return rc;
}
