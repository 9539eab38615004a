/*
 * Lets a read-only log follow a writer in another process. Only the files are shared, and the
 * writer may be in the middle of anything: incomplete batches and inconsistent states are left for
 * the next refresh. Corruption is told from an incomplete batch as in recovery (verdict.h), and
 * becomes part of the log, so that readers get an error there and can continue after it.
 */
#include "log/follow/refresh.h"

#include <string.h>

#include "base/order.h"
#include "log/datadir/inventory.h"
#include "log/read/reader_index.h"
#include "log/recovery/recovery.h"

enum { CHUNK = 64 << 10 };

struct newer {
    int64_t after, best;
    int64_t lowest;
};

static int see_name(void *arg, const char *name)
{
    struct newer *n = arg;
    int64_t base;
    const char *suffix;
    if (!rw_name_parse(name, &base, &suffix) || strcmp(suffix, RW_SUFFIX_LOG) != 0)
        return RW_OK;
    if (base > n->after && base < n->best)
        n->best = base;
    if (base < n->lowest)
        n->lowest = base;
    return RW_OK;
}

/* Did the writer remove the segment by a truncation, and perhaps make another one of that name? */
static int is_gone(struct rw_log *log, const struct rw_segment *s, bool *ret_gone)
{
    uint64_t id = 0;
    int rc = rw_segment_file_id(log->env, log->dir, s->base, NULL, &id);
    *ret_gone = rc == RW_E_NOT_FOUND || id != rw_cached_file_id(s->file);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* [L] */
static void set_bounds(struct rw_log *log, int64_t start)
{
    rw_log_mirror_offsets(log, start, log->follow.last.end);
}

/* How many segments are left of those that were seen: the writer may have removed some at the
 * end. */
static int count_left(struct rw_log *log, size_t *ret_left)
{
    bool gone = true;
    size_t left = log->state.segments_n;
    int rc = RW_OK;
    while (left && !(rc = is_gone(log, log->state.segments[left - 1], &gone)) && gone)
        left--;
    *ret_left = left;
    return rc;
}

/* Nothing is left: another segment begins the log now. NULL: not yet. */
static int open_first(struct rw_log *log, struct rw_segment **ret_segment)
{
    struct newer n = {-1, INT64_MAX, INT64_MAX};
    *ret_segment = NULL;
    int rc = log->env->vfs->ops->list(log->env->vfs, log->dir, see_name, &n);
    if (rc || n.best == INT64_MAX)
        return rc;
    rc = rw_segment_open(log, n.best, &log->config, true, ret_segment);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    (*ret_segment)->size = 0;
    return RW_OK;
}

/* Did the writer cut off what was seen here? The file may be longer again by now, with other
 * batches or with zeros that were written ahead. */
static int was_cut(struct rw_log *log, struct rw_segment *s, uint64_t file_size, bool *ret_cut)
{
    uint8_t p[RW_BATCH_HEADER_SIZE];
    struct rw_batch batch;
    size_t n = 0;
    *ret_cut = file_size < s->size;
    if (*ret_cut || !s->size || log->follow.last.at == UINT64_MAX)
        return RW_OK;
    int rc = rw_file_read_at(s->file, log->follow.last.at, p, sizeof(p), &n);
    if (!rc)
        *ret_cut = rw_batch_decode(p, n, &batch) != RW_OK || batch.crc != log->follow.last.crc ||
                   rw_batch_last_offset(&batch) + 1 != log->follow.last.end;
    return rc;
}

/* What is whole of a segment. */
struct seen {
    uint64_t size;
    int64_t end;
    int64_t max_timestamp, max_timestamp_offset; /* -1: none */
    uint64_t last_at;
    uint32_t last_crc;
    bool any, has_skipped;
};

static void see_batch(struct seen *seen, const struct rw_scan *scan)
{
    seen->end = rw_batch_last_offset(&scan->batch) + 1;
    seen->size = scan->next;
    seen->last_at = scan->at;
    seen->last_crc = scan->batch.crc;
    seen->any = true;
    if (scan->batch.max_timestamp > seen->max_timestamp) {
        seen->max_timestamp = scan->batch.max_timestamp;
        seen->max_timestamp_offset = seen->end - 1;
    }
}

/* From byte `from` on, where offset `end` comes next. */
static int scan_new_batches(struct rw_log *log, struct rw_segment *s, uint64_t from, int64_t end,
                            int64_t synced, struct seen *ret_seen)
{
    struct seen seen = {.size = from,
                        .end = end,
                        .max_timestamp = from ? s->max_timestamp : -1,
                        .max_timestamp_offset = s->max_timestamp_offset};
    struct rw_scan scan;
    uint64_t file_size;
    int rc = s->file->ops->size(s->file, &file_size);
    /* New batches of a log without gaps follow from their predecessors, unless they are corrupt. */
    if (!rc && (!log->state.contiguous || from == 0 || end < synced))
        rc = rw_batch_index_load(log, s);
    if (rc)
        return rc;
    rw_log_scan(log, s, from, file_size, INT64_MAX, NULL, CHUNK, &scan);
    rw_scan_continue(&scan, end);
    while ((rc = rw_scan_next(&scan)) != 0) {
        const uint8_t *body;
        if (rc == 1 && (rc = rw_scan_check(&scan, &body)) == RW_OK) {
            see_batch(&seen, &scan);
            rw_reader_index_add(log, s, &scan, seen.max_timestamp, seen.max_timestamp_offset);
            continue;
        }
        if (rw_read_has_failed(rc) || seen.end >= synced || (rc = rw_scan_resync(&scan)) != 1 ||
            scan.offset > synced)
            break;
        seen.has_skipped = true;
    }
    rw_scan_deinit(&scan);
    *ret_seen = seen;
    return rw_read_has_failed(rc) ? rc : RW_OK;
}

/* [L] It is what the active segment is now. */
static void publish_new_end(struct rw_log *log, const struct seen *seen)
{
    struct rw_segment *s = rw_log_active(log);
    rw_log_resize_active(log, seen->size);
    if (seen->max_timestamp > s->max_timestamp) {
        s->max_timestamp = seen->max_timestamp;
        s->max_timestamp_offset = seen->max_timestamp_offset;
    }
    log->follow.last.end = seen->end;
    if (seen->any)
        log->follow.last = (struct rw_last_batch){seen->last_at, seen->last_crc, seen->end};
}

/* The writer took something back: the first `left` segments are still there, and the last of them
 * is looked at anew. All of it is replaced in one step, so that no other thread sees half of it. */
static int go_back(struct rw_log *log, size_t left, int64_t synced)
{
    struct rw_segment *fresh = NULL;
    struct seen seen;
    int rc = left ? RW_OK : open_first(log, &fresh);
    if (rc || (!left && !fresh))
        return rc; /* he is in the middle of it */
    struct rw_segment *s = left ? log->state.segments[left - 1] : fresh;
    rw_reader_index_clear(log, s);
    rc = rw_segment_activate(s);
    if (!rc)
        rc = scan_new_batches(log, s, 0, s->base, synced, &seen);
    if (rc) {
        rw_segment_unref(fresh);
        return rc;
    }
    rw_log_lock(log);
    rw_log_replace_segments(log, left, log->state.segments_n - left, NULL);
    if (fresh)
        rw_log_push_segment(log, fresh);
    s->sealed = false;
    s->max_timestamp = s->max_timestamp_offset = -1;
    log->follow.last.at = UINT64_MAX;
    rw_log_forget_damage_from(log, s->base);
    publish_new_end(log, &seen);
    set_bounds(log, fresh ? fresh->base : atomic_load(&log->state.start));
    atomic_fetch_add(&log->follow.rewinds, 1);
    rw_log_unlock(log);
    return RW_OK;
}

/* Follows the end of the active segment. */
static int follow_active(struct rw_log *log, int64_t synced)
{
    struct rw_segment *s = rw_log_active(log);
    struct seen seen;
    uint64_t file_size;
    bool cut = false;
    int rc = s->file->ops->size(s->file, &file_size);
    if (!rc)
        rc = was_cut(log, s, file_size, &cut);
    if (rc || cut)
        return rc ? rc : go_back(log, log->state.segments_n, synced);
    /* Most of the time only zeros follow, and then no more than a header is read of them. */
    bool is_idle = file_size == s->size;
    if (!is_idle && log->follow.last.end >= synced)
        rc = rw_scan_is_zero(s->file, s->size, s->size + RW_BATCH_HEADER_SIZE, &is_idle);
    if (rc || is_idle)
        return rc;
    rc = scan_new_batches(log, s, s->size, log->follow.last.end, synced, &seen);
    /* After a truncation, the scan may have begun inside of a new batch. */
    if (!rc && seen.has_skipped)
        rc = was_cut(log, s, file_size, &cut);
    if (rc || cut)
        return rc ? rc : go_back(log, log->state.segments_n, synced);
    rw_log_lock(log);
    publish_new_end(log, &seen);
    set_bounds(log, atomic_load(&log->state.start));
    rw_log_unlock(log);
    return RW_OK;
}

unsigned rw_log_rewinds(const struct rw_log *log)
{
    return atomic_load(&log->follow.rewinds);
}

/* Takes in the segment after the active one; 1 when there was one, or may be. */
static int next_segment(struct rw_log *log, struct newer *n)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_segment *s;
    *n = (struct newer){rw_log_active(log)->base, INT64_MAX, INT64_MAX};
    int rc = vfs->ops->list(vfs, log->dir, see_name, n);
    if (rc || n->best == INT64_MAX)
        return rc;
    rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = rw_segment_open(log, n->best, &log->config, true, &s);
    if (rc)
        return rc == RW_E_NOT_FOUND ? 0 : rc;
    s->size = 0; /* follow_active() finds out what is whole */
    /* The writer is done with the segment before: its last batches may have come since we looked.
     * Or he took some of it back, and the name that was found is an old one. */
    unsigned rewinds = rw_log_rewinds(log);
    rc = follow_active(log, s->base);
    if (!rc)
        rc = rw_batch_index_load(log, rw_log_active(log));
    if (rc || rewinds != rw_log_rewinds(log)) {
        rw_segment_unref(s);
        return rc ? rc : 1;
    }
    rw_reader_index_release(log, s->base);
    rw_segment_deactivate(rw_log_active(log));
    rw_log_lock(log);
    rw_log_active(log)->sealed = true;
    rw_log_active(log)->is_whole = !log->state.contiguous;
    rw_log_push_segment(log, s);
    log->follow.last.end = s->base;
    log->follow.last.at = UINT64_MAX;
    set_bounds(log, atomic_load(&log->state.start));
    rw_log_unlock(log);
    return 1;
}

/* Drops segments whose files the writer has removed. */
static void drop_gone(struct rw_log *log, int64_t lowest)
{
    rw_log_lock(log);
    size_t n = 0;
    while (n + 1 < log->state.segments_n && log->state.segments[n]->base < lowest)
        n++;
    if (n) {
        rw_log_replace_segments(log, 0, n, NULL);
        set_bounds(log, atomic_load(&log->state.start));
    }
    rw_log_unlock(log);
}

static int follow_contiguous(struct rw_log *log, int64_t synced)
{
    struct newer n;
    size_t left;
    int rc = count_left(log, &left);
    if (!rc)
        rc = left < log->state.segments_n ? go_back(log, left, synced) : follow_active(log, synced);
    while (!rc && (rc = next_segment(log, &n)) == 1)
        rc = follow_active(log, synced);
    if (rc)
        return rc;
    if (n.lowest != INT64_MAX)
        drop_gone(log, n.lowest);
    return RW_OK;
}

/* ---- logs that may be compacted: any segment can be replaced, or merged with the next ---- */

static int reopen_segments(struct rw_log *log, const struct rw_refresh_args *how)
{
    const struct rw_log_open_args args = {.read_only = true,
                                          .clean = true,
                                          .synced = how->synced,
                                          .idle_files_max = log->files.idle_max};
    struct rw_log *fresh;
    int rc = rw_log_open(log->env, log->dir, &log->config, &args, &fresh);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    rw_log_lock(log);
    rw_log_exchange_files(log, fresh);
    rw_log_exchange_segments(log, fresh);
    log->follow.last = fresh->follow.last;
    const bool keeps_start = how->keeps_start || rw_log_start(log) <= log->follow.last.end;
    set_bounds(log, keeps_start ? rw_log_start(log) : 0);
    atomic_fetch_add(&log->follow.rewinds, 1);
    rw_log_unlock(log);
    return rw_log_close(fresh, false);
}

static int follow_compacted(struct rw_log *log, const struct rw_refresh_args *how)
{
    struct newer n = {rw_log_active(log)->base, INT64_MAX, INT64_MAX};
    int rc = log->env->vfs->ops->list(log->env->vfs, log->dir, see_name, &n);
    if (rc)
        return rc;
    rc = n.best == INT64_MAX ? rw_swap_check_current(log) : RW_E_NOT_FOUND;
    return rc == RW_E_NOT_FOUND ? reopen_segments(log, how)
           : rc                 ? rc
                                : follow_active(log, how->synced);
}

static int follow_directory(struct rw_log *log, const struct rw_refresh_args *how)
{
    int rc =
        log->state.contiguous ? follow_contiguous(log, how->synced) : follow_compacted(log, how);
    if (!rc && log->state.contiguous && !rw_log_is_marked_contiguous(log)) {
        rw_log_expect_gaps(log);
        rc = reopen_segments(log, how);
    } else if ((!rc || rc == RW_E_NOT_FOUND) && rw_file_cache_is_stale(log->files.cache)) {
        rc = reopen_segments(log, how);
    }
    return rc;
}

static void publish_bounds(struct rw_log *log, int64_t start, int64_t corrupt_end)
{
    rw_log_lock(log);
    rw_log_set_corrupt_end(log, corrupt_end);
    set_bounds(log, start <= rw_max(log->follow.last.end, corrupt_end) ? start : rw_log_start(log));
    rw_log_unlock(log);
}

int rw_log_refresh(struct rw_log *log, int64_t start)
{
    const int rc =
        log->read_only ? follow_directory(log, &(struct rw_refresh_args){0}) : RW_E_INVAL;
    if (!rc)
        publish_bounds(log, start, 0);
    return rc;
}

/* 1: the active segment's file continues after its last intact batch; 0: it does not. */
static int has_unread_bytes(struct rw_log *log)
{
    const struct rw_segment *s = rw_log_active(log);
    uint64_t size = 0;
    const int rc = s->file->ops->size(s->file, &size);
    return rc ? rc : size > s->size;
}

static int read_mark(struct rw_log *log, int64_t *mark)
{
    struct rw_segment *s = rw_log_active(log);
    const int rc = rw_batch_index_load(log, s);
    if (rc)
        return rc;
    return s->batches.file ? rw_batch_index_raise_mark(log, s, mark)
                           : rw_log_read_old_sync_point(log, mark);
}

/* The open of a standalone log has looked for the mark only if batches are missing (recover.c). */
static int64_t find_deferred_mark(struct rw_log *log)
{
    int64_t mark = log->follow.opened_mark;
    for (size_t i = log->state.segments_n; log->kind == RW_LOG_STANDALONE && i-- > 0;) {
        struct rw_segment *s = log->state.segments[i];
        if (rw_batch_index_raise_mark(log, s, &mark) || s->base <= mark)
            break;
    }
    return rw_min(mark, log->follow.last.end);
}

int rw_log_raise_to_synced(struct rw_log *log, int64_t *mark)
{
    const int rc = read_mark(log, mark);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc; /* it was deleted; the next refresh finds another */
}

int64_t rw_log_marked_end(struct rw_log *log)
{
    int64_t mark = log->follow.last.end;
    if (log->follow.opened_mark <= mark)
        return rw_max(find_deferred_mark(log), rw_log_mark_of_lost_segment(log));
    return read_mark(log, &mark) ? log->follow.opened_mark : rw_min(mark, log->follow.opened_mark);
}

/* 1: the records from the end up to `synced` are lost. A writer lowers the marks before it
 * truncates, so they are read again after the scan. In old data with gaps, a truncation may have
 * left the recovery point above the last batch. */
static int is_end_lost(struct rw_log *log, int64_t synced)
{
    struct rw_inventory inventory = {.env = log->env, .dir = log->dir, .is_own = true};
    struct rw_log_facts facts;
    const char *slash = strrchr(log->dir, '/');
    int64_t mark = log->follow.last.end;
    int rc = read_mark(log, &mark);
    if (rc || mark >= synced)
        return rc ? rc : 1;
    if (log->kind != RW_LOG_STANDALONE ||
        !(log->state.contiguous || log->files.entries == RW_ENTRIES_CURRENT))
        return 0;
    rc = rw_inventory_look_up(&inventory, slash ? slash + 1 : log->dir, &facts);
    rw_inventory_deinit(&inventory);
    return rc ? rc : facts.recovery_point >= synced;
}

/* The scan has stopped before the end of the file, or below the recovery point. If more was synced
 * before a second scan began, and that one stops too, the rest is corrupt or lost. */
static int find_corrupt_end(struct rw_log *log, int64_t recovery_point, int64_t *ret_end)
{
    int64_t synced = rw_max(recovery_point, log->follow.last.end);
    int rc = read_mark(log, &synced);
    if (rc || synced == log->follow.last.end)
        return rc;
    rc = follow_active(log, synced);
    if (!rc && log->follow.last.end < synced) /* they may lie in a new segment */
        rc = follow_directory(log, &(struct rw_refresh_args){.synced = synced});
    if (rc || log->follow.last.end >= synced)
        return rc;
    rc = has_unread_bytes(log);
    if (rc == 0)
        rc = is_end_lost(log, synced);
    if (rc != 1)
        return rc;
    *ret_end = synced;
    return RW_OK;
}

int rw_log_follow(struct rw_log *log, const struct rw_refresh_args *args)
{
    int64_t corrupt_end = 0;
    if (!log->read_only)
        return RW_E_INVAL;
    int rc = args->must_reopen ? reopen_segments(log, args) : RW_OK;
    if (!rc)
        rc = args->has_same_files && !rw_log_is_stale(log) ? follow_active(log, args->synced)
                                                           : follow_directory(log, args);
    const bool is_short =
        (log->kind == RW_LOG_STANDALONE && log->follow.last.end < args->synced) ||
        log->follow.last.end < rw_entry_end_offset(&rw_log_active(log)->batches.last);
    if (!rc && (is_short || (rc = has_unread_bytes(log)) == 1))
        rc = find_corrupt_end(log, args->synced, &corrupt_end);
    if (!rc)
        publish_bounds(log, args->start, corrupt_end);
    return rc;
}

bool rw_log_is_stale(const struct rw_log *log)
{
    return rw_file_cache_is_stale(log->files.cache);
}

void rw_log_close_files(struct rw_log *log)
{
    const struct rw_segment *s = rw_log_active(log);
    rw_cached_file_park(s->file);
    rw_cached_file_park(s->batches.file);
    rw_cached_file_park(s->offsets.file);
    rw_cached_file_park(s->times.file);
    (void)rw_file_cache_close_idle(log->files.cache);
}

void rw_log_pin_segments(struct rw_log *log, int64_t descriptors)
{
    /* A segment that cannot be opened now fails when it is read. */
    for (size_t i = 0; i < log->state.segments_n && (int64_t)i < descriptors / RW_LOG_FILES; i++)
        (void)!rw_segment_activate(log->state.segments[i]);
}
