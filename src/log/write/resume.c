/*
 * See resume.h.
 *
 * Invariant: a stored point that passes is_true() lies in what is synced. It is written only after
 * that sync, and removed for good before the log is cut below it.
 *
 * Neither the point nor the indexes are synced. A power cut may leave an older point, none, or
 * indexes that end before it; each only makes the scan begin earlier.
 */
#include "log/write/write.h"

#include "log/format/checkpoint.h"

enum {
    GROWTH_BYTES = 512 << 10,
    POINTS_LEAST = 16, /* in a segment, however small segment.bytes is */
    POINTS_MOST = 128,
    FILE_SHARE = 4 /* a point with many producers is rarer, so that it costs less than the log */
};

/* ---- making one ---- */

bool rw_resume_is_due(const struct rw_log *log)
{
    const struct rw_resume_point *last = &log->write.resume.noted;
    const struct rw_segment *s = rw_log_active(log);
    const uint64_t grown = s->size - (s->base == last->base ? last->position : 0);
    return last->offset == 0 &&
           (grown >= GROWTH_BYTES || grown >= (uint64_t)log->config.segment_bytes / POINTS_LEAST) &&
           grown >= s->size / POINTS_MOST && grown >= log->write.resume.file_bytes * FILE_SHARE;
}

static void forget_noted(struct rw_log *log)
{
    rw_buf_deinit(&log->write.resume.noted.file);
    log->write.resume.noted.offset = 0;
}

/* A point has the aborted transactions of its own segment only. */
static bool are_aborts_known(struct rw_log *log)
{
    rw_log_lock(log);
    bool known = !rw_log_has_lost_aborts(log, INT64_MAX);
    for (size_t i = 0; i + 1 < log->state.segments_n; i++)
        known &= !log->state.segments[i]->aborted_unsaved;
    rw_log_unlock(log);
    return known;
}

void rw_resume_note(struct rw_log *log)
{
    struct rw_segment *s = rw_log_active(log);
    struct rw_resume_point *p = &log->write.resume.noted;
    p->base = s->base;
    p->position = (uint32_t)s->size;
    if (rw_log_has_unread_producers(log) || log->write.earlier == RW_PRODUCERS_AWAITED ||
        !are_aborts_known(log))
        return;
    rw_log_spill(log, s, true);
    rw_log_lock(log);
    p->max_timestamp = s->max_timestamp;
    p->max_timestamp_offset = s->max_timestamp_offset;
    rw_log_unlock(log);
    p->offset = atomic_load(&log->state.end);
    rw_resume_encode_state(&s->aborted, &log->write.producers, p);
    log->write.resume.file_bytes = p->file.n;
    if (p->file.failed)
        forget_noted(log);
}

bool rw_resume_is_ready(const struct rw_log *log)
{
    const int64_t offset = log->write.resume.noted.offset;
    return offset > 0 && atomic_load(&log->state.durable) >= offset &&
           rw_log_recovery_point(log) >= offset;
}

/* RW_E_RANGE: retention or compaction has taken it, or the log ends in a gap. */
static int name_last_batch(struct rw_log *log, struct rw_resume_point *p)
{
    struct rw_locate last;
    uint64_t size;
    int64_t end;
    bool is_active;
    struct rw_segment *s = rw_log_hold(log, p->offset - 1, NULL, &size, &end, &is_active);
    const int rc = s && s->base == p->base ? rw_log_locate(log, s, size, end, p->offset - 1, &last)
                                           : RW_E_RANGE;
    rw_segment_unref(s);
    if (rc)
        return rc;
    if (last.at == size || last.at + rw_batch_size(&last.batch) != p->position)
        return RW_E_RANGE;
    p->last_at = (uint32_t)last.at;
    p->last_crc = last.batch.crc;
    p->last_epoch = last.batch.leader_epoch;
    return RW_OK;
}

/* In place: a rename would have ext4 write the file at once. */
static int write_file(struct rw_log *log, const struct rw_buf *bytes)
{
    struct rw_file *f;
    int rc =
        rw_file_open_in(log->env, log->dir, RW_RESUME_NAME, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    if (rc)
        return rc;
    log->write.resume.has_file = true;
    rc = rw_file_write_at(f, 0, bytes->p, bytes->n);
    rw_file_close(f);
    return rc;
}

int rw_resume_store(struct rw_log *log)
{
    struct rw_resume_point *p = &log->write.resume.noted;
    int rc = name_last_batch(log, p);
    if (!rc) {
        rw_resume_encode_head(p);
        rc = write_file(log, &p->file);
    }
    forget_noted(log);
    return rc == RW_E_RANGE ? RW_OK : rc;
}

/* ---- finding it again ---- */

static bool is_true(const struct rw_log *log, const struct rw_resume_point *p)
{
    uint8_t header[RW_BATCH_HEADER_SIZE];
    struct rw_file *f;
    struct rw_batch b;
    uint64_t size = 0;
    size_t got = 0;
    if (rw_segment_open_file(log->env, log->dir, p->base, RW_SUFFIX_LOG, RW_OPEN_READ, &f))
        return false;
    const bool has_batch = f->ops->size(f, &size) == RW_OK && size >= p->position &&
                           rw_file_read_at(f, p->last_at, header, sizeof(header), &got) == RW_OK &&
                           rw_batch_decode(header, got, &b) == RW_OK;
    rw_file_close(f);
    return has_batch && p->last_at + rw_batch_size(&b) == p->position && b.crc == p->last_crc &&
           b.leader_epoch == p->last_epoch && rw_batch_last_offset(&b) == p->offset - 1;
}

void rw_resume_note_file(struct rw_log *log)
{
    log->write.resume.has_file = true;
}

int rw_resume_find(struct rw_log *log, int64_t limit, struct rw_resume_point *ret_point)
{
    struct rw_resume_point *p = ret_point;
    *p = (struct rw_resume_point){0};
    forget_noted(log);
    log->write.resume.noted = *p;
    if (!log->write.resume.has_file)
        return RW_OK;
    if (rw_file_load_in(log->env, log->dir, RW_RESUME_NAME, &p->file) == RW_OK &&
        rw_resume_decode(p) && p->offset <= limit && is_true(log, p)) {
        log->write.resume.noted.base = p->base;
        log->write.resume.noted.position = p->position;
        return RW_OK;
    }
    p->offset = 0;
    if (log->read_only)
        return RW_OK;
    const int rc = rw_file_remove_in(log->env, log->dir, RW_RESUME_NAME);
    log->write.resume.has_file = rc != RW_OK;
    return rc;
}

/* ---- going on from it ---- */

/* Returns how many entries the file has. One that cannot be read has none. */
static uint32_t load_index(const struct rw_log *log, const struct rw_segment *s, const char *suffix,
                           size_t entry_size, struct rw_buf *entries)
{
    if (rw_segment_load_file(log->env, log->dir, s->base, suffix, entries))
        return 0;
    return (uint32_t)(entries->n / entry_size);
}

static bool refill_index(struct rw_index *x, const struct rw_buf *entries, uint32_t n)
{
    if (n && (!x->file || rw_file_write_at(x->file, 0, entries->p, (size_t)n * x->entry_size)))
        return false;
    rw_index_attach(x, x->file, n);
    return true;
}

static bool keep_offsets(struct rw_segment *s, const struct rw_resume_point *p,
                         const struct rw_buf *entries, uint32_t n)
{
    n = rw_offset_index_valid(entries->p, n, p->position);
    if (n == 0)
        return true;
    const struct rw_offset_entry last =
        rw_offset_entry_decode(entries->p + (size_t)(n - 1) * RW_OFFSET_ENTRY_SIZE);
    s->indexed_at = (uint64_t)last.position;
    return rw_offset_entry_is_true(last, s->base, s->file, p->position) &&
           refill_index(&s->offsets, entries, n);
}

/* The point knows the largest timestamp, so entries that are missing only make a search longer. */
static bool keep_times(struct rw_segment *s, const struct rw_resume_point *p,
                       const struct rw_buf *entries, uint32_t n)
{
    n = rw_time_index_valid(entries->p, n, p->offset - s->base);
    if (n)
        s->noted_timestamp =
            rw_time_entry_decode(entries->p + (size_t)(n - 1) * RW_TIME_ENTRY_SIZE).timestamp;
    s->max_timestamp = p->max_timestamp;
    s->max_timestamp_offset = p->max_timestamp_offset;
    s->times_trusted = true;
    return s->noted_timestamp <= s->max_timestamp && refill_index(&s->times, entries, n);
}

/* Into new files, because readers of a segment that is cut still have the old ones. */
uint64_t rw_resume_indexes(struct rw_log *log, struct rw_segment *s,
                           const struct rw_resume_point *p)
{
    struct rw_buf offsets = {0}, times = {0};
    if (p->offset == 0 || p->base != s->base) {
        rw_segment_new_indexes(s, log->dir, &log->config);
        return 0;
    }
    const uint32_t n_offsets = load_index(log, s, RW_SUFFIX_INDEX, RW_OFFSET_ENTRY_SIZE, &offsets),
                   n_times = load_index(log, s, RW_SUFFIX_TIMEINDEX, RW_TIME_ENTRY_SIZE, &times);
    rw_segment_new_indexes(s, log->dir, &log->config);
    const bool is_kept =
        keep_offsets(s, p, &offsets, n_offsets) && keep_times(s, p, &times, n_times);
    const bool is_whole = (int64_t)(p->last_at - s->indexed_at) <= log->config.index_interval_bytes;
    const uint64_t from = !is_kept ? 0 : is_whole ? p->position : s->indexed_at;
    rw_buf_deinit(&offsets);
    rw_buf_deinit(&times);
    if (from == 0)
        rw_segment_new_indexes(s, log->dir, &log->config);
    /* As a scan of the markers would find. */
    if (s->may_be_unsynced ? p->aborted.n > s->aborted.n * RW_TXN_INDEX_ROW
                           : p->aborted.n && !s->has_txn_file)
        s->aborted_lost_from = s->base;
    return from;
}

int rw_resume_state(struct rw_log *log, const struct rw_resume_point *p)
{
    struct rw_txn_index aborted = {0};
    int rc = rw_resume_decode_producers(p, &log->write.producers);
    if (!rc)
        rc = rw_txn_index_decode(&aborted, p->aborted);
    if (!rc) {
        rw_log_lock(log);
        struct rw_segment *s = log->state.segments[rw_log_segment_at(log, p->base)];
        const struct rw_txn_index old = s->aborted;
        s->aborted_unsaved |= old.n != aborted.n;
        s->aborted_lost_from = INT64_MAX;
        s->aborted = aborted;
        aborted = old;
        rw_log_unlock(log);
    }
    rw_txn_index_deinit(&aborted);
    return rc;
}
