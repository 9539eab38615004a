/* See scrub.h. */
#include "log/repair/scrub.h"

#include "base/order.h"
#include "log/state/damage.h"
#include "log/recovery/recovery.h"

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
                         int64_t *ret_end, bool *ret_is_last)
{
    struct rw_segment *now = rw_log_hold(log, s->offset, NULL, ret_size, ret_end, ret_is_last);
    if (now != s->segment) {
        s->at = 0;
        s->offset = now ? now->base : s->offset;
    }
    rw_segment_unref(s->segment);
    s->segment = now;
    return now != NULL;
}

/* Without an entry before the offset, or if the index cannot be read, it begins with the segment.
 */
void rw_scrub_seek(struct rw_log *log, struct rw_scrub *s, int64_t offset)
{
    struct rw_entry_cursor c;
    uint64_t size;
    int64_t end;
    bool is_last;
    rw_scrub_deinit(s);
    s->offset = offset;
    if (!find_segment(log, s, &size, &end, &is_last))
        return;
    rw_entry_cursor_init(&c, log, s->segment);
    if (rw_entry_cursor_seek(&c, RW_BY_LAST_OFFSET, offset) || rw_entry_end_at(&c.before) > size)
        return;
    s->at = rw_entry_end_at(&c.before);
    s->offset = rw_entry_end_offset(&c.before);
}

/* The entries show which offsets around the corrupt batches are only gaps. */
static int note_damage(struct rw_scrub *s, struct rw_entry_cursor *c, uint64_t intact_at,
                       int64_t intact_offset)
{
    s->damage_bytes = intact_at - s->at;
    s->damage_below = intact_offset;
    if (s->damage_bytes == 0)
        return RW_E_CORRUPT;
    int rc = rw_entry_cursor_move(c, s->at);
    if (!rc && c->has_next && c->next.at == s->at)
        s->offset = c->next.offset;
    if (!rc && !(rc = rw_entry_cursor_move(c, intact_at)) &&
        rw_entry_end_at(&c->before) == intact_at)
        s->damage_below = rw_entry_end_offset(&c->before);
    return rc ? rc : RW_E_CORRUPT;
}

/* After a failed sync, the page cache may show a repair that is not on disk, and that no later sync
 * would write. So a batch is written again before it stops counting as corrupt. */
static int rewrite_if_repaired(struct rw_log *log, const struct rw_scan *scan, const uint8_t *bytes)
{
    const struct rw_range offsets = {scan->batch.base_offset, scan->offset};
    return !log->read_only && rw_log_has_damage_in(log, offsets)
               ? rw_file_write_at(scan->file, scan->at, bytes, rw_batch_size(&scan->batch))
               : RW_OK;
}

static int read_batches(struct rw_log *log, struct rw_scrub *s, struct rw_scan *scan, int64_t below,
                        uint64_t until, bool *lacks_entries)
{
    const uint8_t *bytes;
    bool skipped = false;
    int rc = 1;
    while (s->offset < below && s->at < until &&
           (rc = rw_scan_next_intact(scan, &bytes, &skipped)) == 1) {
        if (skipped)
            return note_damage(s, &scan->entries, scan->at, scan->batch.base_offset);
        const int failure = rewrite_if_repaired(log, scan, bytes);
        if (failure)
            return failure;
        *lacks_entries |= !scan->has_entry;
        s->bytes_read += scan->next - s->at;
        s->at = scan->next;
        s->offset = rw_batch_last_offset(&scan->batch) + 1;
    }
    return rc == 0 && skipped ? note_damage(s, &scan->entries, scan->limit, scan->below) : rc;
}

/* The bytes of deleted records do not count, and neither do stray ones between two batches. */
static int conclude(struct rw_log *log, struct rw_scrub *s, int rc)
{
    if (rc != RW_E_CORRUPT)
        return rc;
    rw_log_forget_checked(log, s->segment, s->at, s->at + s->damage_bytes);
    if (s->damage_below <= s->offset || s->damage_below <= rw_log_start(log)) {
        rw_scrub_skip_damage(s);
        return 1;
    }
    rw_log_note_damage(log, (struct rw_range){s->offset, s->damage_below});
    /* A failure takes the log offline, or leaves the manifest to the next flush. */
    if (rw_log_is_served(log))
        (void)!rw_log_store_damage(log);
    return RW_E_CORRUPT;
}

/* A process that was killed during a repair may have left its patch in the page cache only. */
static int forget_repaired(struct rw_log *log, const struct rw_scrub *s, struct rw_range intact)
{
    struct rw_file *file = s->segment->file;
    if (intact.from >= intact.below || !rw_log_has_damage_in(log, intact))
        return RW_OK;
    const int rc = log->read_only ? RW_OK : file->ops->sync_data(file);
    if (rc)
        return rw_log_fail(log, rc, "syncing a repaired segment", intact.from);
    rw_log_forget_damage(log, intact);
    return RW_OK;
}

int rw_scrub_step(struct rw_log *log, struct rw_scrub *s, int64_t below, uint64_t bytes)
{
    uint64_t size;
    int64_t end;
    bool is_last;
    struct rw_scan scan;
    bool lacks_entries = false;
    if (s->offset >= below || !find_segment(log, s, &size, &end, &is_last))
        return 0;
    const int64_t from = s->offset;
    int rc = rw_log_adopt(log, s->segment, true);
    if (rc)
        return rc;
    rw_log_scan(log, s->segment, s->at, size, end, NULL, SCAN_BYTES, &scan);
    rw_scan_continue(&scan, s->offset);
    rc = read_batches(log, s, &scan, below, s->at + bytes, &lacks_entries);
    rw_scan_deinit(&scan);
    /* The file was cut, or the next one is gone. Else compaction has left nothing at its end. */
    const struct rw_range rest = {s->offset, end};
    if (rc == 0 && rw_log_lacks(log, s->segment, rest))
        rc = note_damage(s, &scan.entries, s->at, end);
    else if (rc == 0)
        s->offset = end;
    int failure = forget_repaired(log, s, (struct rw_range){from, s->offset});
    if (!failure && lacks_entries)
        failure = rw_log_adopt(log, s->segment, false);
    rc = failure ? failure : conclude(log, s, rc);
    return rc < 0 ? rc : s->offset < below && !(is_last && s->offset >= end);
}

int32_t rw_scrub_epoch_at(struct rw_log *log, int64_t offset)
{
    rw_log_lock(log);
    const int32_t epoch = rw_epochs_at(&log->state.epochs, offset);
    rw_log_unlock(log);
    return epoch;
}

static bool has_own_epoch(struct rw_log *log, const struct rw_batch *b)
{
    const int64_t last = rw_batch_last_offset(b);
    rw_log_lock(log);
    const bool has = !log->state.manifest.must_be_copied && log->state.epochs.n > 0 &&
                     last >= log->state.epochs.at[0].start &&
                     rw_epochs_at(&log->state.epochs, last) == b->leader_epoch;
    rw_log_unlock(log);
    return has;
}

struct rw_slice rw_scrub_vouched(struct rw_log *log, const struct rw_scrub *s,
                                 struct rw_slice batches, int64_t committed)
{
    struct rw_batch b;
    size_t n = 0;
    while (n < batches.n && rw_batch_check(batches.p + n, batches.n - n, &b) == RW_OK &&
           (b.base_offset >= s->damage_below || rw_batch_last_offset(&b) < committed ||
            has_own_epoch(log, &b)))
        n += rw_batch_size(&b);
    return rw_slice(batches.p, n);
}

static bool has_all_records(const struct rw_batch *b)
{
    return b->records_count - 1 == b->last_offset_delta;
}

/* One field alone may be what is damaged, and compressing a batch anew changes only its CRC. */
static bool header_contradicts(struct rw_file *file, uint64_t at, struct rw_slice batches)
{
    uint8_t header[RW_BATCH_HEADER_SIZE];
    struct rw_batch own, b;
    size_t got = 0;
    if (rw_file_read_at(file, at, header, sizeof(header), &got) ||
        rw_batch_decode(header, got, &own) || !has_all_records(&own))
        return false;
    for (size_t n = 0; rw_batch_decode(batches.p + n, batches.n - n, &b) == RW_OK;
         n += rw_batch_size(&b))
        if (b.base_offset == own.base_offset)
            return has_all_records(&b) && b.crc != own.crc && b.max_timestamp != own.max_timestamp;
    return false;
}

bool rw_scrub_contradicts(struct rw_log *log, const struct rw_scrub *s, struct rw_slice batches)
{
    struct rw_log_range behind;
    if (header_contradicts(s->segment->file, s->at, batches))
        return true;
    if (rw_log_read(log, s->damage_below, INT64_MAX, 1, true, &behind))
        return false;
    const bool contradicts = behind.n > 0 && header_contradicts(behind.file, behind.at, batches);
    rw_log_range_release(&behind);
    return contradicts;
}

/* ---- overwriting ---- */

static int write_batch(struct rw_log *log, const struct rw_entry_cursor *c, const uint8_t *bytes)
{
    const struct rw_entry *e = &c->next;
    rw_log_note_patch(log, (struct rw_range){e->offset, rw_entry_end_offset(e)});
    return rw_file_write_at(c->segment->file, e->at, bytes, rw_entry_size(e));
}

/* This sync may take the news of a lost append from the one that is to vouch for it. */
static int sync_patch(struct rw_log *log, struct rw_segment *s)
{
    const int rc = s->file->ops->sync_data(s->file);
    return rc ? rw_log_fail(log, rc, "syncing a repaired segment", s->base) : RW_OK;
}

/* A less compacted copy also has batches between those of the entries. No copy gives deleted ones.
 */
int rw_scrub_patch(struct rw_log *log, const struct rw_scrub *s, struct rw_slice batches)
{
    struct rw_entry_cursor c;
    struct rw_batch b;
    bool has_written = false;
    rw_entry_cursor_init(&c, log, s->segment);
    int rc = rw_entry_cursor_seek(&c, RW_BY_LAST_OFFSET, rw_max(s->offset, rw_log_start(log)));
    for (size_t at = 0; !rc && c.has_next && c.next.at < s->at + s->damage_bytes &&
                        c.next.at == rw_entry_end_at(&c.before) &&
                        rw_batch_check(batches.p + at, batches.n - at, &b) == RW_OK;
         at += rw_batch_size(&b)) {
        if (b.base_offset < c.next.offset)
            continue;
        if (!rw_entry_equals_header(&c.next, batches.p + at))
            break;
        has_written = true;
        if ((rc = write_batch(log, &c, batches.p + at)) == RW_OK)
            rc = rw_entry_cursor_step(&c);
    }
    return rc ? rc : has_written ? sync_patch(log, s->segment) : RW_E_RANGE;
}

int rw_scrub_restore(struct rw_log *log, struct rw_slice batch)
{
    struct rw_entry_cursor c;
    uint64_t size;
    int64_t end;
    bool is_last;
    const int64_t offset = (int64_t)rw_load_be64(batch.p);
    struct rw_segment *s = rw_log_hold(log, offset, NULL, &size, &end, &is_last);
    rw_entry_cursor_init(&c, log, s);
    int rc = rw_entry_cursor_seek(&c, RW_BY_LAST_OFFSET, offset);
    if (!rc && !(c.has_next && rw_entry_equals_header(&c.next, batch.p)))
        rc = RW_E_RANGE;
    if (!rc && (rc = write_batch(log, &c, batch.p)) == RW_OK && (rc = sync_patch(log, s)) == RW_OK)
        rw_log_forget_damage(log, (struct rw_range){offset, rw_entry_end_offset(&c.next)});
    rw_segment_unref(s);
    return rc;
}
