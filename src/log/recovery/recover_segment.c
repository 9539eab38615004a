/*
 * Finds where one segment of a log that is being opened ends. How much of it is walked (walk.h):
 *
 *   the segment                                        what is read
 *   reaches the recovery point, after a crash          all from the resume point on
 *   has a missing or invalid offset or time index      all
 *   is sealed, and ends as its closing entry says      the last header
 *   is sealed, and its batch index says otherwise      all
 *   is sealed, and still to be adopted                 its end; all if that is corrupt
 *   is the last one                                    its end; all if that is corrupt
 *
 * A replica's log is cut where its unreadable end begins, also below the synced mark: were it to
 * go on behind that, it would claim records that only the other replicas have. It keeps that end
 * if the journal continues after it, because the journal may be the last intact copy.
 */
#include "log/recovery/recover_segment.h"

#include "log/format/checkpoint.h"
#include "log/state/cut_file.h"
#include "log/read/reader_index.h"
#include "log/read/walk.h"

#define PAGE_MAX (2u << 20)

struct pass {
    struct rw_log *log;
    struct rw_segment *s;
    const struct rw_segment_task *task;
    uint64_t file_size;
    uint64_t notes_from; /* batches from here on enter the offset and time indexes */
    bool is_trusted;     /* no crash can have torn it */
    bool rewrites;       /* what is read above the recovery point may not be on the disk */
    struct rw_walk walk;
};

static bool is_sealed(const struct pass *p)
{
    return p->task->next_base < INT64_MAX;
}

/* ---- walking ---- */

static bool has_marker(const struct rw_txn_index *x, int64_t offset)
{
    const size_t i = rw_txn_index_find(x, offset);
    return i < x->n && x->at[i].last_offset == offset;
}

/* Notes an abort marker that has no .txnindex file. */
static void check_abort_is_indexed(struct rw_log *log, struct rw_segment *s, struct rw_scan *scan)
{
    const uint8_t *bytes;
    int32_t coordinator_epoch;
    const bool is_indexed =
        s->may_be_unsynced ? has_marker(&s->aborted, scan->batch.base_offset) : s->has_txn_file;
    if (is_indexed || s->aborted_lost_from != INT64_MAX)
        return;
    if (rw_scan_body(scan, &bytes) ||
        rw_log_control_type(log, &scan->batch, bytes, &coordinator_epoch) == RW_CONTROL_ABORT)
        s->aborted_lost_from = scan->batch.base_offset;
}

static int accept_batch(struct pass *p)
{
    struct rw_scan *scan = &p->walk.scan;
    const struct rw_batch *b = &scan->batch;
    if (scan->at >= p->notes_from) {
        if (rw_segment_tails_full(p->s))
            rw_log_spill(p->log, p->s, false);
        rw_segment_note(p->s, b, scan->at, p->log->config.index_interval_bytes);
    }
    if (rw_batch_is_control(b))
        check_abort_is_indexed(p->log, p->s, scan);
    if (p->s->first_timestamp < 0 && scan->at == 0)
        p->s->first_timestamp = b->max_timestamp;
    if (b->max_timestamp > p->s->max_timestamp) {
        p->s->max_timestamp = b->max_timestamp;
        p->s->max_timestamp_offset = rw_batch_last_offset(b);
    }
    if (p->log->read_only)
        rw_reader_index_add(p->log, p->s, scan, p->s->max_timestamp, p->s->max_timestamp_offset);
    *p->task->last = (struct rw_last_batch){.at = scan->at, .crc = b->crc};
    return p->rewrites && rw_batch_last_offset(b) >= p->task->args->recovery_point
               ? rw_file_write_at(p->s->file, scan->at, p->walk.bytes, rw_batch_size(b))
               : RW_OK;
}

static int walk_from(struct pass *p, enum rw_walk_mode mode, uint64_t at)
{
    p->walk = (struct rw_walk){.log = p->log,
                               .segment = p->s,
                               .mode = mode,
                               .size = p->file_size,
                               .below = p->task->next_base,
                               .mark = p->is_trusted && is_sealed(p) ? INT64_MAX : p->task->mark};
    int rc = rw_walk_begin(&p->walk, at);
    while (!rc && (rc = rw_walk_next(&p->walk)) == 1)
        rc = accept_batch(p);
    rw_walk_deinit(&p->walk);
    /* Retention reads the timestamps again before it believes them. */
    p->s->times_trusted |= p->walk.has_damage;
    return rc;
}

static bool is_irregular(const struct pass *p)
{
    return p->walk.has_damage || p->walk.kept.at != p->walk.scan.limit;
}

/*
 * What a process wrote before it died is read from the page cache, and a sync of it may have
 * failed: the kernel has then marked the pages clean without having written them, and the next sync
 * succeeds. So the cache is written, where it still can be, and given up; the scan reads what the
 * disk has. A file system that does not give it up (tmpfs) gets the bytes once more.
 */
static int drop_cached_pages(struct rw_file *f, uint64_t from, uint64_t size, bool *ret_is_cached)
{
    const int rc = f->ops->sync_data(f);
    if (rc || from >= size)
        return rc;
    f->ops->advise(f, from - from % PAGE_MAX, 0, false); /* a part of a large page would stay */
    *ret_is_cached = f->ops->is_cached(f, from, size - from);
    return RW_OK;
}

/* An empty file is synced too: a truncation may have emptied it just before the process died. */
static int drop_cached_entries(struct pass *p)
{
    struct rw_file *f = p->s->batches.file;
    uint64_t size = 0, at = 0;
    bool is_cached = false;
    int rc = f ? f->ops->size(f, &size) : RW_OK;
    if (rc || !f || (size == 0 && p->file_size == 0) ||
        (rc = drop_cached_pages(f, 0, size, &is_cached)) != RW_OK)
        return rc;
    p->s->batches.has_unsynced_break |= is_cached;
    if (is_cached)
        return rw_copy_bytes(f, 0, size, f, &at);
    return p->s->batches.waiting.n ? RW_OK : rw_batch_index_load(p->log, p->s);
}

static int walk_after_crash(struct pass *p, const struct rw_resume_point *point)
{
    p->is_trusted = false;
    p->notes_from = rw_resume_indexes(p->log, p->s, point);
    rw_log_note_name_change(p->log); /* else an old index could come back in place of the new one */
    p->s->synced = 0;
    int rc = drop_cached_entries(p);
    /* With nothing to read in the last segment, the sync in recover.c is enough. */
    if (!rc && (p->notes_from < p->file_size || is_sealed(p)))
        rc = drop_cached_pages(p->s->file, p->notes_from, p->file_size, &p->rewrites);
    /* The entries before a resume point were not synced with it, and the last batch needs its own.
     */
    return rc ? rc : walk_from(p, RW_WALK_RECOVER, p->notes_from - (p->notes_from > 0));
}

static int rebuild_indexes(struct pass *p)
{
    struct rw_log *log = p->log;
    struct rw_segment *s = p->s;
    rw_diag(log->env->diag, RW_WARN, "log", "rebuilding the indexes of a segment",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base));
    rw_segment_new_indexes_aside(s, log->dir, &log->config);
    p->notes_from = 0;
    const int rc = walk_from(p, RW_WALK_RECOVER, 0);
    rw_log_spill(log, s, false);
    rw_segment_note_end(s);
    rw_log_spill(log, s, true);
    int placed = rw_log_mark_lost_aborts(log, s);
    if (!placed)
        placed = rw_segment_place_indexes(s, log->dir, rc == RW_OK && rw_log_is_indexed(s));
    /* no room for a name, or a directory has it: this process goes on with what it has */
    if (placed) {
        rw_diag(log->env->diag, RW_WARN, "log", "the indexes can not be kept",
                rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base),
                rw_kv_code("error", placed));
        placed = rw_segment_place_indexes(s, log->dir, false);
    }
    rw_log_note_name_change(log);
    return rc ? rc : placed;
}

/* Timestamps that do not increase get no entries, but a resume point knows the largest so far. */
static uint64_t take_times_of_point(const struct pass *p, uint64_t known)
{
    const struct rw_resume_point *point = p->task->point;
    if (point->offset == 0 || point->base != p->s->base || point->position <= known)
        return known;
    if (point->max_timestamp > p->s->max_timestamp) {
        p->s->max_timestamp = point->max_timestamp;
        p->s->max_timestamp_offset = point->max_timestamp_offset;
    }
    return point->position;
}

/* Where the last entries of both indexes are known to tell everything about. The one of times may
 * be older: a writer in another process writes each when its tail is full. */
static uint64_t known_to(const struct pass *p)
{
    uint8_t entry[RW_TIME_ENTRY_SIZE];
    struct rw_segment *s = p->s;
    struct rw_locate at;
    if (!rw_index_last(&s->offsets, entry))
        return 0;
    uint64_t position = (uint64_t)rw_offset_entry_decode(entry).position;
    if (!p->log->read_only)
        return position;
    if (!rw_index_last(&s->times, entry) ||
        rw_log_locate(p->log, s, s->size, p->task->next_base,
                      s->base + rw_time_entry_decode(entry).relative, &at))
        return 0;
    const uint64_t timed = take_times_of_point(p, at.at);
    return timed < position ? timed : position;
}

static int walk_end(struct pass *p)
{
    const bool writes = !p->log->read_only;
    if (writes && (!is_sealed(p) || p->s->batches.is_complete))
        return walk_from(p, RW_WALK_RECOVER, is_sealed(p) ? 0 : known_to(p));
    const uint64_t from = known_to(p);
    const int rc = walk_from(p, RW_WALK_LOOK, from);
    /* The end may lie before the place that the offset index names. */
    const bool has_read_nothing = from > 0 && p->walk.intact.at == from;
    if (rc || !(has_read_nothing || (writes && is_irregular(p))))
        return rc;
    return walk_from(p, writes ? RW_WALK_RECOVER : RW_WALK_LOOK, 0);
}

/* ---- where it ends ---- */

/* Old data may have gaps between its segments, unless a mark or the manifest denies that. */
static bool is_known_gap(const struct pass *p, struct rw_range gap)
{
    const struct rw_log *log = p->log;
    const struct rw_batch_index *x = &p->s->batches;
    if (x->is_closed && x->closing.at == p->walk.kept.at)
        return x->closing.offset >= gap.below;
    const bool is_denied = x->is_complete || log->state.contiguous ||
                           (rw_log_keeps_manifest(log) && gap.below > log->state.manifest.first);
    return !is_irregular(p) && (!is_denied || rw_ranges_contain(&log->state.manifest.gaps, gap));
}

/* An old segment counts as adopted once all its entries are in the file. The closing entry says
 * so, and must not reach the disk before those of the breaks. */
static int store_entries(struct pass *p, bool closes)
{
    struct rw_segment *s = p->s;
    int rc = rw_batch_index_write(p->log, s);
    if (rc)
        return rc == RW_E_FULL ? RW_OK : rc;
    rc = rw_batch_index_sync_breaks(p->log, s);
    if (!rc && closes)
        rc = rw_batch_index_sync(p->log, s);
    s->batches.is_complete |= !p->walk.lacks_slots;
    return rc;
}

/* Until the closing entry is written again, only the manifest can tell a final gap from a loss. */
static int cut_later_entries(struct pass *p)
{
    struct rw_log *log = p->log;
    const struct rw_range gap = {p->s->found_end, p->s->next_base};
    const bool is_new = p->s->is_whole && rw_log_note_gap(log, gap);
    const int rc = is_new ? rw_log_sync_directory(log) : RW_OK;
    return rc ? rc : rw_batch_index_cut(log, p->s, p->s->size);
}

static int end_sealed(struct pass *p)
{
    struct rw_segment *s = p->s;
    const struct rw_walk *w = &p->walk;
    s->size = w->kept.at;
    s->found_end = w->kept.offset;
    s->keep_tail = p->file_size > s->size;
    if (w->mode != RW_WALK_RECOVER)
        return RW_OK;
    int rc = rw_entry_end_at(&s->batches.last) > s->size ? cut_later_entries(p) : RW_OK;
    /* Nothing is missing, so this is the rest of a write that failed. */
    if (!rc && s->keep_tail && s->is_whole && !p->is_trusted && !w->is_lost) {
        s->keep_tail = false;
        rc = rw_log_keep_cut(p->log, s->found_end, s->file, s->size, p->file_size,
                             !p->task->args->no_cut);
        if (!rc)
            rc = s->file->ops->truncate(s->file, s->size);
    }
    return rc ? rc : store_entries(p, true);
}

static int end_last(struct pass *p)
{
    struct rw_segment *s = p->s;
    const struct rw_walk *w = &p->walk;
    const int64_t journal_from = p->task->args->journal_from;
    const bool journal_continues = journal_from > w->intact.offset && journal_from <= w->mark;
    const struct rw_walk_place end =
        p->log->read_only || (p->log->is_replica && !journal_continues) ? w->intact : w->kept;
    s->size = end.at;
    s->found_end = end.offset;
    s->next_base = 0;
    if (p->log->read_only)
        return RW_OK;
    s->keep_tail = w->is_lost && !p->log->is_replica;
    if (end.at < w->kept.at || (w->is_lost && !s->keep_tail))
        rw_diag(p->log->env->diag, RW_WARN, "log", "truncating the corrupt end of a segment",
                rw_kv_str("dir", p->log->dir), rw_kv_int("offset", end.offset));
    const int rc = s->keep_tail || end.at >= p->file_size
                       ? RW_OK
                       : rw_log_keep_cut(p->log, end.offset, s->file, end.at, p->file_size,
                                         !p->task->args->no_cut);
    return rc ? rc : store_entries(p, false);
}

static int conclude(struct pass *p, bool *ret_is_last)
{
    const struct rw_range rest = {p->walk.kept.offset, p->task->next_base};
    p->s->is_whole = rest.from == rest.below || p->walk.is_replaced || is_known_gap(p, rest);
    /* The name of the next segment may have reached the disk before the end of this one. */
    *ret_is_last =
        !is_sealed(p) || (!p->is_trusted && !p->s->is_whole && rest.below > p->task->mark);
    return *ret_is_last ? end_last(p) : end_sealed(p);
}

/* ---- how much to read ---- */

/* 1: the last header in the file equals its entry. */
static int matches_index(struct rw_log *log, struct rw_segment *s)
{
    uint8_t header[RW_BATCH_HEADER_SIZE];
    struct rw_entry_cursor c;
    size_t got = 0;
    rw_entry_cursor_init(&c, log, s);
    int rc =
        s->size < sizeof(header) ? RW_OK : rw_entry_cursor_move(&c, s->size - sizeof(header) + 1);
    if (rc || c.slots_before == 0)
        return rc ? rc : 1;
    rc = rw_file_read_at(s->file, c.before.at, header, sizeof(header), &got);
    return rc ? rc : got == sizeof(header) && rw_entry_equals_header(&c.before, header);
}

/* 1: it does, and nothing more needs to be read. */
static int ends_as_closed(struct pass *p)
{
    struct rw_segment *s = p->s;
    const struct rw_batch_index *x = &s->batches;
    const int64_t end = rw_entry_end_offset(&x->last);
    if (!is_sealed(p) || !x->is_closed || x->closing.at != rw_entry_end_at(&x->last) ||
        x->closing.at != p->file_size || end > p->task->next_base)
        return 0;
    const int rc = matches_index(p->log, s);
    s->found_end = end;
    s->is_whole = x->closing.offset >= p->task->next_base;
    return rc;
}

/* 1: the segment need not be walked. */
static int load_trusted(struct pass *p)
{
    struct rw_log *log = p->log;
    struct rw_segment *s = p->s;
    const bool is_indexed =
        !s->is_swap && rw_segment_load_indexes(s, log->read_only, p->task->next_base);
    int rc = is_indexed ? ends_as_closed(p) : 0;
    if (rc)
        return rc;
    if (is_indexed && log->read_only && is_sealed(p) && !s->batches.file) {
        s->found_end = p->task->next_base;
        s->is_whole = !log->state.contiguous;
        return 1;
    }
    if (!is_indexed && !log->read_only && !s->size)
        rw_segment_new_indexes(s, log->dir, &log->config);
    rc = !is_indexed && !log->read_only && s->size ? rebuild_indexes(p) : walk_end(p);
    /* The mark said clean, the file does not: believe the file. */
    if (!rc && !log->read_only && !is_sealed(p) && is_irregular(p))
        rc = walk_after_crash(p, &(struct rw_resume_point){0});
    return rc;
}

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

/* A roll may have left it, though the name of the new segment is lost. Later ones are not used. */
static bool has_snapshot(const struct rw_log *log, int64_t offset)
{
    struct rw_path path;
    uint64_t size;
    return rw_path_of(&path, log->dir, offset, RW_SUFFIX_SNAPSHOT, NULL) == RW_OK &&
           log->env->vfs->ops->path_size(log->env->vfs, path.s, &size) == RW_OK;
}

int rw_log_load_segment(struct rw_log *log, struct rw_segment *s,
                        const struct rw_segment_task *task, bool *ret_is_last)
{
    const struct rw_log_open_args *args = task->args;
    /* One that ends at the recovery point may have been sealed since, without a sync (roll.c). */
    const bool scans = !log->read_only && !args->clean && task->next_base >= args->recovery_point;
    struct pass p = {log, s, task, s->size, .notes_from = UINT64_MAX, .is_trusted = true};
    s->may_be_unsynced =
        scans && s->base < args->recovery_point && has_snapshot(log, args->recovery_point);
    /* A power failure after a roll can leave an empty index and a zeroed checksum, which match. */
    s->has_txn_file &= !scans || s->aborted.n > 0;
    s->next_base = is_sealed(&p) ? task->next_base : 0;
    *ret_is_last = false;
    int rc = s->base >= args->recovery_point ? refuse_old_format(log, s) : RW_OK;
    if (!rc)
        rc = scans ? walk_after_crash(&p, task->point) : load_trusted(&p);
    if (!rc)
        rc = conclude(&p, ret_is_last);
    if (rc < 0)
        return rc;
    /* The transaction index may have gone with the batches that the file lacks. */
    if (s->size > p.file_size && !log->read_only && s->found_end > args->start_offset)
        rw_log_note_unread_producers(log, p.walk.intact.offset);
    s->sealed = !*ret_is_last;
    s->synced = p.is_trusted ? s->size : 0;
    s->reserved = s->file_end = s->size;
    rw_checked_init(&s->checked, s->size, rw_mono_us(log->env->clock));
    if (*ret_is_last && !log->read_only)
        rw_segment_load_first_timestamp(s); /* segment.ms is measured from it */
    return scans && s->sealed ? rw_log_close_indexes(log, s) : RW_OK;
}
