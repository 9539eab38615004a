/*
 * Tells segments that are missing or cut from those that were deleted or compacted.
 *
 * Each segment begins where the one before it ends: our compaction keeps the header of a segment's
 * last batch, so its gaps lie inside of segments. Apache Kafka's does not, and neither does a
 * truncation inside of a gap. The manifest lists those gaps and the first segment. So it names all
 * segments, and need not be written at a roll.
 */
#include "log/missing.h"

#include "base/order.h"
#include "log/evidence.h"
#include "log/recover_segment.h"
#include "log/state.h"

/* ---- keeping the manifest true ---- */

int rw_log_batches_end(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                       int64_t *ret_end)
{
    struct rw_locate last;
    struct rw_scan scan;
    int rc = rw_log_locate(log, s, size, below, below - 1, &last);
    if (!rc && last.at < size) {
        *ret_end = below;
        return RW_OK;
    }
    int64_t end = s->base;
    rw_log_scan(log, s, 0, size, below, NULL, 64U << 10U, &scan);
    while ((rc = rw_scan_next(&scan)) == 1)
        end = rw_batch_last_offset(&scan.batch) + 1;
    rw_scan_deinit(&scan);
    if (rw_read_has_failed(rc)) /* damage is for readers to report */
        return rc;
    *ret_end = end;
    return RW_OK;
}

int rw_log_list_gap(struct rw_log *log, struct rw_range gap)
{
    rw_log_lock(log);
    log->manifest_file.is_dirty |= rw_ranges_add(&log->manifest.gaps, gap);
    rw_log_unlock(log);
    return rw_log_sync_directory(log);
}

void rw_log_forget_offsets(struct rw_log *log, struct rw_range range)
{
    rw_log_lock(log);
    log->manifest_file.is_dirty |= rw_ranges_remove(&log->manifest.gaps, range);
    rw_log_unlock(log);
    rw_log_forget_damage(log, range);
}

/* ---- holding a log against it ---- */

bool rw_log_lacks(struct rw_log *log, struct rw_range between)
{
    rw_log_lock(log);
    const struct rw_manifest *m = &log->manifest;
    const bool is_promised = log->manifest_file.is_kept && between.below > m->first &&
                             !rw_ranges_contain(&m->gaps, between);
    rw_log_unlock(log);
    return between.from < between.below && (log->contiguous || is_promised);
}

int64_t rw_log_expected_first(struct rw_log *log)
{
    rw_log_lock(log);
    const int64_t first = log->manifest_file.exists ? log->manifest.first : INT64_MAX;
    rw_log_unlock(log);
    return first;
}

void rw_log_report_missing(struct rw_log *log, struct rw_range range)
{
    rw_diag(log->env->diag, RW_ERROR, "log", "a segment is missing, or has lost its end",
            rw_kv_str("dir", log->dir), rw_kv_int("from", range.from),
            rw_kv_int("below", range.below));
    rw_log_note_damage(log, range);
    /* The missing records may be its newest, so retention must not go by the others. */
    const bool follows_records = log->segments_n > 0 && range.from >= log->segments[0]->base;
    if (follows_records)
        log->segments[rw_log_segment_at(log, range.from)]->times_trusted = true;
    if (log->is_replica || follows_records) /* its aborted transactions may have gone with it */
        rw_log_note_unread_producers(log, range.from);
}

/* Only the lost batches could have shown a corrupt offset. The batch is almost certainly right
 * and may be the last copy, so it stays. A replica is copied again when another one can lead. */
static void report_unconfirmed_offset(struct rw_log *log, const struct rw_segment *s)
{
    bool follows_gap = false;
    const int rc = rw_log_is_gap_before(s, s->found_end - 1, &follows_gap);
    if (rc || follows_gap)
        rw_diag(log->env->diag, RW_WARN, "log",
                "cannot confirm the offsets of the last batch before the missing records",
                rw_kv_str("dir", log->dir), rw_kv_int("below", s->found_end),
                rw_kv_code("result", rc));
}

/* Compaction removes the indexes of the segments that it merges, but a repair does not. So an index
 * for `base` counts only if the last batch would end there with one bit flipped. */
static int check_against_orphan(struct rw_log *log, struct rw_segment *s, int64_t base)
{
    struct rw_locate found;
    const int rc = rw_log_locate(log, s, s->size, s->found_end, base, &found);
    if (rc || found.at == s->size)
        return rw_read_has_failed(rc) ? rc : RW_OK;
    const struct rw_batch *b = &found.batch;
    const uint64_t flipped = (uint64_t)b->base_offset ^ (uint64_t)(base - b->last_offset_delta - 1);
    if (rw_batch_last_offset(b) + 1 != s->found_end || (flipped & (flipped - 1)) != 0)
        return RW_OK;
    if (log->is_replica)
        return rw_log_check_last_offset(log, s);
    report_unconfirmed_offset(log, s);
    return RW_OK;
}

int rw_log_check_orphaned_indexes(const struct rw_log_listing *listing)
{
    struct rw_log *log = listing->log;
    int rc = RW_OK;
    for (size_t i = 0; i < listing->indexed_n && !log->contiguous && !rc; i++) {
        const int64_t base = listing->indexed[i];
        struct rw_segment *s = log->segments[rw_log_segment_at(log, base)];
        if (base > s->base && base < s->found_end)
            rc = check_against_orphan(log, s, base);
    }
    return rc;
}

/* A truncation may have left the gap. Treating it as corruption would stop consumers there. */
static int report_unconfirmed_gap(struct rw_log *log, struct rw_range gap)
{
    rw_diag(log->env->diag, RW_WARN, "log",
            "without a manifest, it is unknown whether these offsets were compacted or lost",
            rw_kv_str("dir", log->dir), rw_kv_int("from", gap.from), rw_kv_int("below", gap.below));
    return log->is_replica && !log->is_suspect
               ? rw_log_mark_suspect(log, gap.from, "this replica may lack records")
               : RW_OK;
}

int rw_log_look_for_missing_segments(struct rw_log *log, bool must_confirm_gaps)
{
    int rc = RW_OK;
    struct rw_manifest *m = &log->manifest;
    const int64_t start = atomic_load(&log->start), first = log->segments[0]->base;
    if (rw_max(m->first, start) < first)
        rw_log_report_missing(log, (struct rw_range){rw_max(m->first, start), first});
    for (size_t i = 0; i + 1 < log->segments_n; i++) {
        const struct rw_range between = {log->segments[i]->found_end, log->segments[i + 1]->base};
        if (between.below > start && rw_log_lacks(log, between)) {
            if (!log->contiguous && !rw_log_has_damage_in(log, between))
                report_unconfirmed_offset(log, log->segments[i]);
            rw_log_report_missing(log, between);
        } else {
            if (!rc && must_confirm_gaps && between.below > rw_max(between.from, start))
                rc = report_unconfirmed_gap(log, between);
            log->manifest_file.is_dirty |= rw_ranges_add(&m->gaps, between);
        }
    }
    log->manifest_file.is_dirty |= rw_ranges_remove(&m->gaps, (struct rw_range){0, first});
    rw_log_note_number(log, &m->first, first);
    return rc;
}
