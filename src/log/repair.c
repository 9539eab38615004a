/*
 * A damaged segment is copied without its damage. Batches without records cover the lost offsets,
 * so that consumers move past them. One rename replaces the file: a crash leaves the old segment
 * or the new one.
 */
#include "log/repair.h"

#include "log/checkpoint.h"
#include "log/state.h"
#include "log/substitute.h"

#define SCAN_BYTES (1u << 20)

struct output {
    struct rw_file *file;
    uint64_t size;
};

struct rewrite {
    struct rw_log *log;
    rw_log_damage_report *report; /* NULL: repair */
    void *arg;
    const struct rw_segment *segment;
    int64_t end;
    bool contiguous; /* the log was, before the repair */
    bool is_damaged;
    struct output kept; /* no file: the segment is only checked */
};

/* A place between two batches. */
struct position {
    uint64_t at;
    int64_t offset;
};

static int append_bytes(struct output *out, const void *p, size_t n)
{
    out->size += n;
    return rw_file_write_at(out->file, out->size - n, p, n);
}

static int handle_damage(struct rewrite *w, struct position from, struct position to)
{
    struct rw_buf batches = {0};
    w->is_damaged = true;
    if (w->report)
        w->report(w->arg, from.offset, to.offset, to.at - from.at);
    if (!w->kept.file)
        return RW_OK;
    int rc = rw_save_removed(w->log, w->segment, from.at, to.at);
    if (!rc)
        rc = rw_substitute_lost(w->log, w->segment, (struct rw_range){from.offset, to.offset},
                                &batches);
    if (!rc && batches.n)
        rc = append_bytes(&w->kept, batches.p, batches.n);
    rw_buf_deinit(&batches);
    return rc;
}

/* No checksum covers a base offset. One that damage has raised shows in the next batch, which lies
 * below it and leaves room for it. Otherwise all batches up to the false offset would be removed.
 */
static bool is_misplaced(const struct rw_scan *scan, int64_t lowest)
{
    const struct rw_batch *b = &scan->batch;
    uint8_t header[RW_BATCH_HEADER_SIZE];
    struct rw_batch next;
    size_t n;
    return b->base_offset > lowest &&
           rw_file_read_at(scan->file, scan->next, header, sizeof(header), &n) == RW_OK &&
           rw_batch_decode(header, n, &next) == RW_OK &&
           next.base_offset <= rw_batch_last_offset(b) &&
           next.base_offset > lowest + b->last_offset_delta;
}

/* A checksum is also right for a batch that was written damaged. */
static int next_readable(struct rw_log *log, struct rw_scan *scan, const uint8_t **ret_bytes,
                         bool *skipped)
{
    const int64_t lowest = scan->offset;
    struct rw_record record;
    int rc;
    while ((rc = rw_scan_next_intact(scan, ret_bytes, skipped)) == 1) {
        if (is_misplaced(scan, lowest)) {
            rw_scan_expect(scan, lowest, scan->below, scan->contiguous);
            *skipped = true;
            continue;
        }
        rc = rw_records_open(&log->scratch, *ret_bytes, rw_batch_size(&scan->batch));
        while (!rc && (rc = rw_records_next(&log->scratch, &record)) == 1)
            rc = RW_OK;
        if (rc != RW_E_CORRUPT && rc != RW_E_SHORT)
            return rc ? rc : 1;
        *skipped = true;
    }
    return rc;
}

static int walk_segment(struct rewrite *w, uint64_t size)
{
    struct position intact = {0, w->segment->base};
    struct rw_scan scan;
    const uint8_t *bytes;
    bool skipped = false;
    int rc = RW_OK;
    rw_scan_init(&scan, w->segment->file, 0, size, NULL, SCAN_BYTES);
    rw_scan_expect(&scan, intact.offset, w->end, w->contiguous);
    while (!rc && (rc = next_readable(w->log, &scan, &bytes, &skipped)) == 1) {
        const struct position batch = {scan.at, scan.batch.base_offset};
        rc = skipped ? handle_damage(w, intact, batch) : RW_OK;
        if (!rc && w->kept.file)
            rc = append_bytes(&w->kept, bytes, rw_batch_size(&scan.batch));
        intact = (struct position){scan.next, rw_batch_last_offset(&scan.batch) + 1};
        skipped = false;
    }
    rw_scan_deinit(&scan);
    if (!rc &&
        (skipped || ((w->contiguous && intact.offset < w->end) ||
                     rw_log_has_damage_in(w->log, (struct rw_range){intact.offset, w->end}))))
        rc = handle_damage(w, intact, (struct position){size, w->end});
    return rc;
}

static int write_output(struct rewrite *w, uint64_t size)
{
    struct rw_path path;
    int rc = rw_path_of(&path, w->log->dir, w->segment->base, RW_SUFFIX_LOG, RW_SUFFIX_CLEANED);
    if (!rc)
        rc = rw_vfs_open(w->log->env->vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC,
                         &w->kept.file);
    if (!rc)
        rc = walk_segment(w, size);
    if (!rc)
        rc = w->kept.file->ops->sync_data(w->kept.file);
    rw_file_close(w->kept.file);
    return rc;
}

/* Positions change, so the offset index goes first. The next open rebuilds it. */
static int replace_segment(struct rw_log *log, int64_t base)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path index;
    int rc = rw_log_admit_gaps_durably(log, atomic_load(&log->end));
    if (!rc)
        rc = rw_path_of(&index, log->dir, base, RW_SUFFIX_INDEX, NULL);
    if (!rc)
        rc = rw_file_remove(log->env, index.s);
    if (!rc)
        rc = vfs->ops->sync_dir(vfs, log->dir);
    if (!rc)
        rc = rw_log_rename_segment(log, base, RW_SUFFIX_CLEANED, NULL);
    return rc ? rc : vfs->ops->sync_dir(vfs, log->dir);
}

static int repair_segment(struct rewrite *w)
{
    const struct rw_segment *s = w->segment;
    const bool is_active = s == rw_log_active(w->log);
    uint64_t size = s->size;
    if (w->end - s->base > INT32_MAX)
        w->end = s->base + INT32_MAX + 1;
    /* The open may have hidden an unreadable tail. */
    int rc = is_active ? RW_OK : s->file->ops->size(s->file, &size);
    if (!rc)
        rc = walk_segment(w, size);
    if (rc || !w->is_damaged || w->report)
        return rc;
    rc = is_active ? rw_log_roll_at(w->log, rw_log_end(w->log)) : RW_OK;
    if (!rc)
        rc = rw_log_flush(w->log, NULL);
    if (!rc)
        rc = write_output(w, size);
    return rc ? rc : replace_segment(w->log, s->base);
}

static int visit_segments(struct rw_log *log, rw_log_damage_report *report, void *arg)
{
    const bool contiguous = rw_log_is_contiguous(log);
    int rc = RW_OK;
    for (size_t i = 0; i < log->segments_n && !rc; i++)
        rc = repair_segment(&(struct rewrite){.log = log,
                                              .report = report,
                                              .arg = arg,
                                              .segment = log->segments[i],
                                              .end = rw_log_segment_end(log, i),
                                              .contiguous = contiguous});
    return rc;
}

int rw_log_find_damage(struct rw_log *log, rw_log_damage_report *report, void *arg)
{
    return visit_segments(log, report, arg);
}

int rw_log_repair(struct rw_log *log)
{
    const int rc = visit_segments(log, NULL, NULL);
    if (!rc)
        rw_log_forget_damage(log, (struct rw_range){0, INT64_MAX});
    return rc;
}
