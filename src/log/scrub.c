/* See scrub.h. */
#include "log/scrub.h"

#include "base/bytes.h"
#include "log/damage.h"
#include "log/state.h"

#include <string.h>

#define SCAN_BYTES (256u << 10)

enum { AT_LENGTH = 8, AT_MAGIC = 16, AT_CRC = 17, AT_LAST_OFFSET_DELTA = 23 };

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

/* The intact batch that ends just below the offset, or below the batch that has it. */
static bool find_predecessor(struct rw_log *log, const struct rw_scrub *s, uint64_t size,
                             int64_t end, int64_t offset, struct rw_locate *ret_found)
{
    struct rw_scan scan;
    const uint8_t *bytes;
    for (int tries = 0; tries < 2; tries++, offset = ret_found->batch.base_offset) {
        if (offset <= s->segment->base ||
            rw_log_locate(log, s->segment, size, end, offset - 1, ret_found) ||
            ret_found->at == size)
            return false;
        if (rw_batch_last_offset(&ret_found->batch) != offset - 1)
            continue;
        rw_scan_init(&scan, s->segment->file, ret_found->at, size, NULL, RW_BATCH_HEADER_SIZE);
        const bool is_intact = rw_scan_next(&scan) == 1 && rw_scan_check(&scan, &bytes) == RW_OK;
        rw_scan_deinit(&scan);
        return is_intact;
    }
    return false;
}

void rw_scrub_seek(struct rw_log *log, struct rw_scrub *s, int64_t offset)
{
    struct rw_locate before;
    uint64_t size;
    int64_t end;
    bool is_last;
    rw_scrub_deinit(s);
    s->offset = offset;
    if (!find_segment(log, s, &size, &end, &is_last) ||
        !find_predecessor(log, s, size, end, offset, &before))
        return;
    s->at = before.at + rw_batch_size(&before.batch);
    s->offset = rw_batch_last_offset(&before.batch) + 1;
}

static int note_damage(struct rw_scrub *s, uint64_t intact_at, int64_t intact_offset)
{
    s->damage_bytes = intact_at - s->at;
    s->damage_below = intact_offset;
    return RW_E_CORRUPT;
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
                        uint64_t until)
{
    const uint8_t *bytes;
    bool skipped = false;
    int rc = 1;
    while (s->offset < below && s->at < until &&
           (rc = rw_scan_next_intact(scan, &bytes, &skipped)) == 1) {
        if (skipped)
            return note_damage(s, scan->at, scan->batch.base_offset);
        const int failure = rewrite_if_repaired(log, scan, bytes);
        if (failure)
            return failure;
        if (rw_log_correct_epoch(log, s->segment, scan))
            return RW_E_IO;
        s->bytes_read += scan->next - s->at;
        s->at = scan->next;
        s->offset = rw_batch_last_offset(&scan->batch) + 1;
    }
    return rc == 0 && skipped ? note_damage(s, scan->limit, scan->below) : rc;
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
    if (log->is_served)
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

/* Epochs are corrected, and other replicas' batches accepted, only while the checkpoint is
 * verified. After a failed write the next flush stores it, but an idle log has none. */
static void retry_epoch_checkpoint(struct rw_log *log)
{
    rw_log_lock(log);
    const bool is_due = log->is_served && !log->read_only && log->epochs.dirty &&
                        log->manifest.epochs_crc == RW_NO_EPOCHS_CRC;
    if (is_due)
        rw_log_take_token(log);
    rw_log_unlock(log);
    if (!is_due)
        return;
    const int rc = rw_log_state(log) ? RW_OK : rw_log_write_epochs(log);
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log", "cannot write the epoch checkpoint",
                rw_kv_str("dir", log->dir), rw_kv_code("error", rc));
    rw_log_lock(log);
    rw_log_give_token(log);
    rw_log_unlock(log);
}

int rw_scrub_step(struct rw_log *log, struct rw_scrub *s, int64_t below, uint64_t bytes)
{
    uint64_t size;
    int64_t end;
    bool is_last;
    struct rw_scan scan;
    retry_epoch_checkpoint(log);
    if (s->offset >= below || !find_segment(log, s, &size, &end, &is_last))
        return 0;
    const int64_t from = s->offset;
    rw_log_scan(log, s->segment, s->at, size, end, NULL, SCAN_BYTES, &scan);
    rw_scan_continue(&scan, s->offset);
    int rc = read_batches(log, s, &scan, below, s->at + bytes);
    rw_scan_deinit(&scan);
    /* The file was cut, or the next one is gone. Else compaction has left nothing at its end. */
    const struct rw_range rest = {s->offset, end};
    if (rc == 0 && (!is_last || log->contiguous || rw_log_has_damage_in(log, rest)) &&
        rw_log_lacks(log, rest))
        rc = note_damage(s, s->at, end);
    else if (rc == 0)
        s->offset = end;
    const int failure = forget_repaired(log, s, (struct rw_range){from, s->offset});
    rc = failure ? failure : conclude(log, s, rc);
    return rc < 0 ? rc : s->offset < below && !(is_last && s->offset >= end);
}

static bool is_batch_of(const struct rw_scrub *s, uint8_t *p, size_t n)
{
    struct rw_batch b;
    rw_batch_set_base_offset(p, s->offset);
    rw_store_be32(p + AT_LENGTH, (uint32_t)(n - RW_BATCH_PREFIX_SIZE));
    p[AT_MAGIC] = RW_BATCH_MAGIC;
    return rw_batch_check(p, n, &b) == RW_OK;
}

/* The epoch cache neither confirms the batch's epoch nor would correct it, for example because it
 * was rebuilt without this batch. Another replica knows better. */
static bool has_doubtful_epoch(struct rw_log *log, const struct rw_buf *batch)
{
    struct rw_batch b;
    return log->is_replica && rw_batch_decode(batch->p, batch->n, &b) == RW_OK &&
           b.leader_epoch != rw_scrub_epoch_at(log, rw_batch_last_offset(&b)) &&
           rw_log_epoch_is_true(log, &b);
}

/* Zeros may follow a segment's last batch, and an open hides what it cannot read there. */
int rw_scrub_rebuild(struct rw_log *log, const struct rw_scrub *s, struct rw_buf *out)
{
    enum { LENGTH_BITS = 32 };
    uint8_t header[RW_BATCH_HEADER_SIZE];
    size_t got = 0;
    int rc = rw_file_read_at(s->segment->file, s->at, header, sizeof(header), &got);
    if (rc || got < sizeof(header) ||
        rw_load_be32(header + AT_LAST_OFFSET_DELTA) != s->damage_below - 1 - s->offset)
        return rc;
    /* The last batch of a segment has no neighbour that shows where it ends. */
    const uint32_t length = rw_load_be32(header + AT_LENGTH);
    uint64_t sizes[2 + LENGTH_BITS] = {s->damage_bytes, (uint64_t)length + RW_BATCH_PREFIX_SIZE};
    for (unsigned bit = 0; bit < LENGTH_BITS; bit++)
        sizes[2 + bit] = (uint64_t)(length ^ 1U << bit) + RW_BATCH_PREFIX_SIZE;
    uint64_t file_size = 0;
    rc = s->segment->file->ops->size(s->segment->file, &file_size);
    for (size_t i = 0; i < 2 + LENGTH_BITS && !rc && out->n == 0; i++) {
        if (sizes[i] < sizeof(header) || sizes[i] > RW_SCAN_BATCH_MAX ||
            s->at + sizes[i] > file_size)
            continue;
        rc = rw_buf_reserve(out, sizes[i])
                 ? rw_file_read_at(s->segment->file, s->at, out->p, sizes[i], &got)
                 : RW_E_NOMEM;
        if (!rc && got == sizes[i] && is_batch_of(s, out->p, got))
            out->n = got;
    }
    /* Only its position says that the batch has another offset than it claims. That is no evidence
     * if the stretch holds more: the batch may be a stray duplicate before the right one. */
    bool is_certain = true;
    if (out->n && (int64_t)rw_load_be64(header) != s->offset)
        rc =
            rw_scan_is_zero(s->segment->file, s->at + out->n, s->at + s->damage_bytes, &is_certain);
    if (out->n && (!is_certain || has_doubtful_epoch(log, out)))
        out->n = 0;
    return rc;
}

int64_t rw_scrub_claimed_offset(struct rw_log *log, const struct rw_scrub *s)
{
    uint8_t bytes[AT_MAGIC + 1];
    size_t got = 0;
    if (rw_log_is_contiguous(log) || s->damage_bytes < sizeof(bytes) ||
        rw_file_read_at(s->segment->file, s->at, bytes, sizeof(bytes), &got) || got < sizeof(bytes))
        return s->offset;
    const uint64_t stored = rw_load_be64(bytes);
    /* The offset itself may be what is corrupt. compare_first() checks such a guess by the CRC. */
    const int guesses = bytes[AT_MAGIC] == RW_BATCH_MAGIC ? 64 : 0;
    for (int bit = -1; bit < guesses; bit++) {
        const int64_t claimed = (int64_t)(bit < 0 ? stored : stored ^ UINT64_C(1) << bit);
        if (claimed >= s->offset && claimed < s->damage_below)
            return claimed;
    }
    return s->offset;
}

int32_t rw_scrub_epoch_at(struct rw_log *log, int64_t offset)
{
    rw_log_lock(log);
    const int32_t epoch = rw_epochs_at(&log->epochs, offset);
    rw_log_unlock(log);
    return epoch;
}

struct rw_slice rw_scrub_vouched(struct rw_log *log, const struct rw_scrub *s,
                                 struct rw_slice batches, int64_t committed)
{
    struct rw_batch b;
    size_t n = 0;
    while (n < batches.n && rw_batch_check(batches.p + n, batches.n - n, &b) == RW_OK &&
           (b.base_offset >= s->damage_below || rw_batch_last_offset(&b) < committed ||
            rw_log_epoch_is_vouched(log, &b)))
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

/* Bytes that cannot be read count as different. */
static bool file_has(struct rw_file *file, uint64_t at, const uint8_t *p, size_t n)
{
    uint8_t own[4096];
    for (size_t done = 0, got = 0; done < n; done += got) {
        const size_t want = n - done < sizeof(own) ? n - done : sizeof(own);
        if (rw_file_read_at(file, at + done, own, want, &got) || got == 0 ||
            memcmp(own, p + done, got) != 0)
            return false;
    }
    return true;
}

/* The corruption may be in the CRC or in the bytes that it covers. Either identifies the batch. */
static bool file_has_batch(struct rw_file *file, uint64_t at, const uint8_t *p, size_t n)
{
    const size_t covered_at = AT_CRC + sizeof(uint32_t);
    return file_has(file, at + AT_CRC, p + AT_CRC, sizeof(uint32_t)) ||
           file_has(file, at + covered_at, p + covered_at, n - covered_at);
}

/* A patch must change something. The damage begins with an intact batch if the next one claims its
 * offsets, so the patch goes on to the first batch that differs, if the file has each of them. */
static bool find_partial_patch(const struct rw_scrub *s, bool denies_gaps, struct rw_slice batches,
                               size_t *ret_bytes, int64_t *ret_next)
{
    struct rw_file *file = s->segment->file;
    int64_t next = s->offset;
    size_t n = 0;
    struct rw_batch b;
    for (bool changes = false; !changes; n += rw_batch_size(&b)) {
        const uint8_t *p = batches.p + n;
        if (rw_batch_check(p, batches.n - n, &b) || n + rw_batch_size(&b) > s->damage_bytes ||
            b.base_offset < next || rw_batch_last_offset(&b) >= s->damage_below ||
            !file_has_batch(file, s->at + n, p, rw_batch_size(&b)))
            return false;
        changes = (denies_gaps && b.base_offset > next) ||
                  !file_has(file, s->at + n, p, rw_batch_size(&b));
        next = rw_batch_last_offset(&b) + 1;
        changes |= next == s->damage_below; /* a splice removes the bytes that follow */
    }
    *ret_bytes = n;
    *ret_next = next;
    return true;
}

/* Where there are gaps, the first corrupt batch tells more than the size does. If it is the offered
 * batch, what follows does not matter. If it is not, and has another offset or is clearly another
 * batch, they do not fit. */
static int compare_first(const struct rw_scrub *s, bool denies_gaps, struct rw_slice batches,
                         int measured, size_t *bytes, int64_t *next)
{
    uint8_t header[AT_CRC + sizeof(uint32_t)];
    struct rw_batch b;
    size_t got = 0;
    const int rc = rw_file_read_at(s->segment->file, s->at, header, sizeof(header), &got);
    if (rc || got < sizeof(header) || rw_batch_check(batches.p, batches.n, &b))
        return rc ? rc : measured;
    if (!file_has_batch(s->segment->file, s->at, batches.p, rw_batch_size(&b)))
        return (header[AT_MAGIC] == RW_BATCH_MAGIC &&
                (int64_t)rw_load_be64(header) != b.base_offset) ||
                       header_contradicts(s->segment->file, s->at,
                                          rw_slice(batches.p, rw_batch_size(&b)))
                   ? RW_E_RANGE
                   : measured;
    return measured && find_partial_patch(s, denies_gaps, batches, bytes, next) ? RW_OK : measured;
}

static bool has_gaps(int64_t next, struct rw_slice batches)
{
    struct rw_batch b;
    for (size_t at = 0; rw_batch_decode(batches.p + at, batches.n - at, &b) == RW_OK;
         at += rw_batch_size(&b)) {
        if (b.base_offset > next)
            return true;
        next = rw_batch_last_offset(&b) + 1;
    }
    return false;
}

/* An open hides what follows the batches of a sealed segment, such as preallocated zeros. If the
 * patch supplies the segment's last offset, those bytes hold no record. */
static int cut_hidden_tail(struct rw_log *log, const struct rw_scrub *s, uint64_t patch_end,
                           int64_t next)
{
    struct rw_file *file = s->segment->file;
    uint64_t size = 0, file_size = 0;
    int64_t end = 0;
    bool is_last = true;
    struct rw_segment *now = rw_log_hold(log, s->offset, NULL, &size, &end, &is_last);
    const bool completes = now == s->segment && !is_last && patch_end == size && next == end;
    rw_segment_unref(now);
    int rc = completes ? file->ops->size(file, &file_size) : RW_OK;
    if (rc || file_size <= size)
        return rc;
    rc = file->ops->truncate(file, size);
    if (rc)
        return rc;
    rc = file->ops->sync_full(file);
    return rc ? rw_log_fail(log, rc, "truncating a repaired segment", s->offset) : RW_OK;
}

int rw_scrub_patch(struct rw_log *log, const struct rw_scrub *s, struct rw_slice batches,
                   int64_t *ret_next)
{
    const bool contiguous = rw_log_is_contiguous(log);
    const bool denies_gaps = s->segment->base >= atomic_load(&log->gapless_from);
    size_t n = 0;
    int rc = measure_patch(s, contiguous, batches, &n, ret_next);
    if (!contiguous)
        rc = compare_first(s, denies_gaps, batches, rc, &n, ret_next);
    if (!rc && *ret_next == s->damage_below && n < s->damage_bytes)
        return RW_E_TOO_BIG;
    if (!rc)
        rc = cut_hidden_tail(log, s, s->at + n, *ret_next);
    if (rc)
        return rc;
    struct rw_file *file = s->segment->file;
    /* Where the manifest denies gaps, the same batches would be damage again. */
    if (!contiguous && denies_gaps && has_gaps(s->offset, rw_slice(batches.p, n))) {
        rw_log_note_dropped(log, *ret_next);
        rc = rw_log_admit_gaps_durably(log, *ret_next);
    }
    if (rc)
        return rc;
    rw_log_note_patch(log, (struct rw_range){s->offset, *ret_next});
    rc = rw_file_write_at(file, s->at, batches.p, n);
    if (rc)
        return rc;
    /* This sync may have taken the news of a lost append from the one that is to vouch for it. */
    rc = file->ops->sync_data(file);
    return rc ? rw_log_fail(log, rc, "syncing a repaired segment", s->offset) : RW_OK;
}
