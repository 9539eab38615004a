/*
 * A damaged segment is copied without its damage. Batches without records cover the lost offsets,
 * so that consumers move past them. One rename replaces the file: a crash leaves the old segment
 * or the new one.
 */
#include "log/repair/repair.h"

#include "log/recovery/recovery.h"
#include "log/repair/substitute.h"

#define SCAN_BYTES (1u << 20)

struct output {
    struct rw_file *file;
    uint64_t size;
    struct rw_buf entries;
};

struct rewrite {
    struct rw_log *log;
    rw_log_damage_report *report; /* NULL: repair */
    void *arg;
    struct rw_segment *segment;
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

static int append_batches(struct output *out, const uint8_t *p, size_t n)
{
    struct rw_batch b;
    for (size_t at = 0; at < n && rw_batch_decode(p + at, n - at, &b) == RW_OK;
         at += rw_batch_size(&b)) {
        const struct rw_entry e = rw_entry_of(&b, out->size + at);
        rw_entry_add(&out->entries, &e);
    }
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
        rc = append_batches(&w->kept, batches.p, batches.n);
    rw_buf_deinit(&batches);
    return rc;
}

/* A checksum is also right for a batch that was written damaged. */
static int next_readable(struct rw_records *records, struct rw_scan *scan,
                         const uint8_t **ret_bytes, bool *skipped)
{
    struct rw_record record;
    int rc;
    while ((rc = rw_scan_next_intact(scan, ret_bytes, skipped)) == 1) {
        rc = rw_records_open(records, *ret_bytes, rw_batch_size(&scan->batch));
        while (!rc && (rc = rw_records_next(records, &record)) == 1)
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
    struct rw_records records = {0};
    const uint8_t *bytes;
    bool skipped = false;
    int rc = RW_OK;
    rw_log_scan(w->log, w->segment, 0, size, w->end, NULL, SCAN_BYTES, &scan);
    scan.contiguous = w->contiguous;
    while (!rc && (rc = next_readable(&records, &scan, &bytes, &skipped)) == 1) {
        const struct position batch = {scan.at, scan.batch.base_offset};
        rc = skipped ? handle_damage(w, intact, batch) : RW_OK;
        if (!rc && w->kept.file)
            rc = append_batches(&w->kept, bytes, rw_batch_size(&scan.batch));
        intact = (struct position){scan.next, rw_batch_last_offset(&scan.batch) + 1};
        skipped = false;
    }
    rw_scan_deinit(&scan);
    rw_records_deinit(&records);
    if (!rc &&
        (skipped || rw_log_lacks(w->log, w->segment, (struct rw_range){intact.offset, w->end})))
        rc = handle_damage(w, intact, (struct position){size, w->end});
    return rc;
}

static int replace_segment(struct rewrite *w, uint64_t size)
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
    const struct rw_entry closing = rw_entry_closing(w->kept.size, w->segment->next_base);
    rw_entry_add(&w->kept.entries, &closing);
    if (!rc)
        rc = rw_log_unmark_contiguous(w->log);
    if (!rc)
        rc = rw_log_install_repaired(w->log, w->segment->base, path.s, &w->kept.entries);
    rw_buf_deinit(&w->kept.entries);
    return rc;
}

static int repair_segment(struct rewrite *w)
{
    struct rw_segment *s = w->segment;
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
    return rc ? rc : replace_segment(w, size);
}

static int visit_segments(struct rw_log *log, rw_log_damage_report *report, void *arg)
{
    const bool contiguous = rw_log_is_contiguous(log);
    int rc = RW_OK;
    for (size_t i = 0; i < log->state.segments_n && !rc; i++)
        rc = repair_segment(&(struct rewrite){.log = log,
                                              .report = report,
                                              .arg = arg,
                                              .segment = log->state.segments[i],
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
