/*
 * The newest acknowledged records lie above every witness of a sync, for some seconds. A wrong bit
 * among them must not cost the intact batches behind it, so recovery asks whether a crash can have
 * left such a batch at all.
 *
 * No segment is ever written over. So where a write has not reached a sector, its part of that
 * sector is zeros. A batch without such a part was written as a whole.
 */
#include "log/evidence.h"

#include <string.h>
#include "base/crc32c.h"

enum { SECTOR_BYTES = 512, WALK_BYTES = 64 << 10, LENGTH_AT = 8 };

int rw_scan_gather_evidence(const struct rw_scan *scan, struct rw_batch_evidence *e)
{
    struct rw_scan behind;
    const uint8_t *bytes;
    rw_scan_init(&behind, scan->file, scan->next, scan->limit, NULL, RW_BATCH_HEADER_SIZE);
    int rc = rw_scan_next(&behind);
    e->claimed_end = rw_batch_last_offset(&scan->batch) + 1;
    e->count_agrees = scan->batch.records_count - 1 == scan->batch.last_offset_delta;
    e->known_end = scan->known_end;
    e->is_last = rc == 0;
    e->next_offset = rc == 1 ? behind.batch.base_offset : -1;
    e->is_next_intact = rc == 1 && (rc = rw_scan_check(&behind, &bytes)) == RW_OK;
    rw_scan_deinit(&behind);
    return rw_read_has_failed(rc) ? rc : RW_OK;
}

int rw_scan_is_continued(const struct rw_scan *scan)
{
    struct rw_batch_evidence e;
    const int rc = rw_scan_gather_evidence(scan, &e);
    return rc ? rc : e.is_next_intact && e.next_offset == e.claimed_end;
}

static int is_zero(const struct rw_scan *scan, uint64_t from, uint64_t to)
{
    bool is;
    const int rc = rw_scan_is_zero(scan->file, from, to, &is);
    return rc ? rc : is;
}

static uint64_t end_of_sector(uint64_t at)
{
    return (at / SECTOR_BYTES + 1) * SECTOR_BYTES;
}

int rw_scan_may_be_torn(const struct rw_scan *scan)
{
    int rc = 0;
    for (uint64_t at = scan->at, end; at < scan->next && rc == 0; at = end) {
        end = end_of_sector(at) < scan->next ? end_of_sector(at) : scan->next;
        rc = is_zero(scan, at, end);
    }
    return rc;
}

/* 1: the batch at `at` has the right CRC if it ends at `end`. */
static int has_crc_up_to(struct rw_file *file, uint64_t at, uint64_t end)
{
    enum { CRC_AT = 17 };
    uint8_t stored[sizeof(uint32_t)], chunk[8 << 10];
    uint32_t crc = 0;
    size_t n;
    int rc = rw_file_read_at(file, at + CRC_AT, stored, sizeof(stored), &n);
    for (at += CRC_AT + sizeof(stored); !rc && n > 0 && at < end; at += n) {
        rc = rw_file_read_at(file, at, chunk, end - at < sizeof(chunk) ? end - at : sizeof(chunk),
                             &n);
        crc = rc ? crc : rw_crc32c(crc, chunk, n);
    }
    return rc ? rc : at == end && crc == rw_load_be32(stored);
}

/* 1: the batch is intact if one bit of its length is cleared. */
static int has_flipped_length(struct rw_file *file, uint64_t file_size, uint64_t at,
                              uint32_t length)
{
    int rc = 0;
    for (uint32_t bit = 1; bit != 0 && rc == 0; bit <<= 1) {
        const uint64_t size = RW_BATCH_PREFIX_SIZE + (uint64_t)(length ^ bit);
        if ((length & bit) && size >= RW_BATCH_HEADER_SIZE && at + size <= file_size)
            rc = has_crc_up_to(file, at, at + size);
    }
    return rc;
}

/* Any field of the header may be corrupt. A torn write can only make the length smaller. */
int rw_segment_may_be_torn_at(struct rw_file *file, uint64_t file_size, uint64_t at)
{
    uint8_t prefix[RW_BATCH_PREFIX_SIZE];
    size_t n;
    int rc = rw_file_read_at(file, at, prefix, sizeof(prefix), &n);
    if (rc || n < sizeof(prefix))
        return rc ? rc : 1;
    const uint32_t length = rw_load_be32(prefix + LENGTH_AT);
    rc = length > RW_SCAN_BATCH_MAX ? 1 : has_flipped_length(file, file_size, at, length);
    if (rc)
        return rc < 0 ? rc : 0;
    const uint64_t size = sizeof(prefix) + length;
    const struct rw_scan batch = {
        .file = file,
        .at = at,
        .next = at + (size > RW_BATCH_HEADER_SIZE ? size : RW_BATCH_HEADER_SIZE)};
    return batch.next > file_size ? 1 : rw_scan_may_be_torn(&batch);
}

/* A small write that was lost as a whole leaves zeros in place of its batches. */
static int ends_in_unwritten_batch(const struct rw_scan *scan, uint64_t from)
{
    uint8_t prefix[RW_BATCH_PREFIX_SIZE];
    size_t n;
    for (uint64_t at = from; at + RW_BATCH_HEADER_SIZE <= scan->next;
         at += sizeof(prefix) + rw_load_be32(prefix + LENGTH_AT)) {
        const int rc = rw_file_read_at(scan->file, at, prefix, sizeof(prefix), &n);
        if (rc || n < sizeof(prefix))
            return rc ? rc : 1;
        if (rw_load_be32(prefix + LENGTH_AT) == 0)
            return is_zero(scan, at, scan->next);
    }
    return 0;
}

/* Such a write may have begun anywhere, so the last bytes of a sector must do. */
int rw_scan_may_have_torn(const struct rw_scan *scan, uint64_t from)
{
    int rc = ends_in_unwritten_batch(scan, from);
    for (uint64_t end = end_of_sector(from); end <= scan->next && rc == 0; end += SECTOR_BYTES)
        rc = is_zero(scan, end - RW_BATCH_PREFIX_SIZE, end);
    return rc;
}

/* 1: an intact batch with this offset lies there; 0: none does; or an error. */
static int is_intact_at(const struct rw_scan *scan, uint64_t at, int64_t offset)
{
    struct rw_scan again;
    const uint8_t *bytes;
    rw_scan_init(&again, scan->file, at, scan->limit, NULL, RW_BATCH_HEADER_SIZE);
    int rc = rw_scan_next(&again);
    const bool is_intact = rc == 1 && again.batch.base_offset == offset &&
                           (rc = rw_scan_check(&again, &bytes)) == RW_OK;
    rw_scan_deinit(&again);
    return rw_read_has_failed(rc) ? rc : is_intact;
}

int rw_log_skip_corruption(const struct rw_log *log, struct rw_scan *scan, uint64_t from,
                           int64_t offset, int64_t synced)
{
    struct rw_stretch_evidence e = {
        .offset = offset, .synced = synced, .is_standalone = log->is_standalone};
    /* Each piece of evidence costs more than the one before, and can only turn the verdict to no.
     */
    if (!rw_verdict_keeps_stretch(&e))
        return 0;
    int rc = rw_scan_is_zero(scan->file, from, end_of_sector(from), &e.may_be_torn);
    if (rc || !rw_verdict_keeps_stretch(&e))
        return rc;
    /* What looks like a batch within an unfinished write is part of a record's value. */
    if ((rc = rw_segment_may_be_torn_at(scan->file, scan->limit, from)) < 0)
        return rc;
    e.may_be_torn |= rc == 1;
    if (!rw_verdict_keeps_stretch(&e))
        return 0;
    if ((rc = rw_scan_resync(scan)) != 1)
        return rc;
    if ((rc = rw_scan_may_have_torn(scan, from)) < 0)
        return rc;
    e.may_be_torn |= rc == 1;
    if (!rw_verdict_keeps_stretch(&e))
        return 0;
    /* A writer in another process may have completed the batch since it was read. */
    rc = log->read_only ? is_intact_at(scan, from, offset) : 0;
    return rc < 0 ? rc : !rc;
}

/* 1: there is one; 0: there is none; or an error. */
static int find_vouched_batch(struct rw_log *log, struct rw_file *file, uint64_t at, uint64_t limit)
{
    struct rw_scan scan;
    bool has = false;
    int rc = 1;
    rw_scan_init(&scan, file, at, limit, NULL, WALK_BYTES);
    while (rc == 1 && !has) {
        rc = rw_scan_next(&scan);
        has = rc == 1 && rw_log_epoch_is_vouched(log, &scan.batch);
        if (rc == RW_E_CORRUPT || rc == RW_E_SHORT)
            rc = rw_scan_resync(&scan);
    }
    rw_scan_deinit(&scan);
    return rc;
}

struct epoch_search {
    struct rw_log *log;
    int64_t from;
    int result; /* of find_vouched_batch() */
};

static int search_segment(void *arg, const char *name)
{
    struct epoch_search *s = arg;
    struct rw_file *file = NULL;
    struct rw_path path;
    const char *suffix;
    int64_t base;
    uint64_t size = 0;
    if (s->result != 0 || !rw_name_parse(name, &base, &suffix) || base < s->from ||
        strcmp(suffix, RW_SUFFIX_LOG) != 0)
        return RW_OK;
    int rc = rw_path_join(&path, s->log->dir, name, NULL);
    if (!rc)
        rc = rw_vfs_open(s->log->env->vfs, path.s, RW_OPEN_READ, &file);
    if (!rc)
        rc = file->ops->size(file, &size);
    s->result = rc ? rc : find_vouched_batch(s->log, file, 0, size);
    rw_file_close(file);
    return RW_OK;
}

/* The next segment may be corrupt too, so all later ones count. */
int rw_log_find_later_epoch(struct rw_log *log, const struct rw_scan *scan)
{
    struct epoch_search s = {log, scan->below,
                             find_vouched_batch(log, scan->file, scan->next, scan->limit)};
    const int rc =
        s.result ? RW_OK : log->env->vfs->ops->list(log->env->vfs, log->dir, search_segment, &s);
    return rc ? rc : s.result;
}
