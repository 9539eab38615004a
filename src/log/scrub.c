/* See scrub.h. */
#include "log/scrub.h"

#include "log/state.h"

#define SCAN_BYTES (256u << 10)

void rw_scrub_deinit(struct rw_scrub *s)
{
    rw_segment_unref(s->segment);
    s->segment = NULL;
}

void rw_scrub_skip_damage(struct rw_scrub *s)
{
    s->at += s->damage_bytes;
    s->offset = s->damage_below;
}

/* The segment may be another one than at the last step, after a compaction too. */
static bool find_segment(struct rw_log *log, struct rw_scrub *s, uint64_t *ret_size,
                         int64_t *ret_end)
{
    bool is_last;
    struct rw_segment *now = rw_log_hold(log, s->offset, NULL, ret_size, ret_end, &is_last);
    if (now != s->segment) {
        s->at = 0;
        s->offset = now ? now->base : s->offset;
    }
    rw_segment_unref(s->segment);
    s->segment = now;
    return now != NULL;
}

static int note_damage(struct rw_scrub *s, uint64_t intact_at, int64_t intact_offset)
{
    s->damage_bytes = intact_at - s->at;
    s->damage_below = intact_offset;
    return RW_E_CORRUPT;
}

static int read_batches(struct rw_log *log, struct rw_scrub *s, struct rw_scan *scan, int64_t below,
                        uint64_t until)
{
    const uint8_t *bytes;
    bool skipped = false;
    int rc = 1;
    while (s->offset < below && s->at < until &&
           (rc = rw_scan_next_intact(scan, &bytes, &skipped)) == 1) {
        if (skipped)
            return note_damage(s, scan->at, scan->batch.base_offset);
        if (rw_log_correct_epoch(log, s->segment, scan))
            return RW_E_IO;
        s->bytes_read += scan->next - s->at;
        s->at = scan->next;
        s->offset = rw_batch_last_offset(&scan->batch) + 1;
    }
    return rc == 0 && skipped ? note_damage(s, scan->limit, scan->below) : rc;
}

int rw_scrub_step(struct rw_log *log, struct rw_scrub *s, int64_t below, uint64_t bytes)
{
    uint64_t size;
    int64_t end;
    struct rw_scan scan;
    if (s->offset >= below || !find_segment(log, s, &size, &end))
        return 0;
    rw_scan_init(&scan, s->segment->file, s->at, size, NULL, SCAN_BYTES);
    rw_scan_expect(&scan, s->offset, end, rw_log_is_contiguous(log));
    const int rc = read_batches(log, s, &scan, below, s->at + bytes);
    rw_scan_deinit(&scan);
    if (rc < 0)
        return rc;
    if (rc == 0 && s->offset < end && end > rw_log_start(log) && rw_log_is_contiguous(log))
        return note_damage(s, s->at, end); /* the file was cut, or the next one is gone */
    if (rc == 0)                           /* compaction may have left nothing at its end */
        s->offset = end;
    return s->offset < below;
}

/*
 * Where a log has no gaps, the same batches lie at the same distances in every replica, so any
 * beginning of them fits. Otherwise only all of them together show that, by their size: a replica
 * that has compacted less begins with an outdated batch, which is often as large as the one that
 * has replaced it.
 */
static int measure_patch(const struct rw_scrub *s, bool contiguous, struct rw_slice batches,
                         size_t *ret_bytes, int64_t *ret_next)
{
    int64_t next = s->offset;
    size_t n = 0;
    bool is_followed = false;
    struct rw_batch b;
    while (n < batches.n && rw_batch_check(batches.p + n, batches.n - n, &b) == RW_OK) {
        if (rw_batch_last_offset(&b) >= s->damage_below) {
            is_followed = b.base_offset >= s->damage_below;
            break;
        }
        if (b.base_offset < next || (contiguous && b.base_offset != next))
            return RW_E_RANGE;
        next = rw_batch_last_offset(&b) + 1;
        n += rw_batch_size(&b);
    }
    *ret_bytes = n;
    *ret_next = next;
    if (n == 0 || n > s->damage_bytes)
        return RW_E_RANGE;
    if (contiguous)
        return n == s->damage_bytes || next < s->damage_below ? RW_OK : RW_E_RANGE;
    const bool is_all = next == s->damage_below || is_followed;
    if (is_all)
        return n == s->damage_bytes ? RW_OK : RW_E_RANGE;
    return n == batches.n ? RW_E_SHORT : RW_E_RANGE;
}

int rw_scrub_patch(struct rw_log *log, const struct rw_scrub *s, struct rw_slice batches,
                   int64_t *ret_next)
{
    size_t n;
    int rc = measure_patch(s, rw_log_is_contiguous(log), batches, &n, ret_next);
    if (rc)
        return rc;
    struct rw_file *file = s->segment->file;
    rc = rw_file_write_at(file, s->at, batches.p, n);
    if (rc)
        return rc;
    /* This sync may have taken the news of a lost append from the one that is to vouch for it. */
    rc = file->ops->sync_data(file);
    return rc ? rw_log_fail(log, rc, "syncing a repaired segment", s->offset) : RW_OK;
}
