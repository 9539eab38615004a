/*
 * Opens the segments of a log and, after a crash, cuts off the torn end. rw_log_load(), at the
 * bottom, is the entry. Truncation on request is in truncate_to_offset.c.
 *
 * Invariant: no intact batch below the recovery point is cut. It was synced, so a bad batch there
 * is damage to the medium. At or above it, the first bad batch is taken for an unfinished write.
 *
 * An example, with batches of ten records:
 *
 *   1. Offsets 0-19 are synced, and the checkpoint records recovery point 20.
 *   2. 20-29 are written, synced and acknowledged. The checkpoint still says 20.
 *   3. 30-39 and 40-49 are written. The power fails; the disk has 40-49 and half of 30-39.
 *   4. The next open finds no clean-shutdown mark and scans each segment that reaches past 20.
 *   5. 20-29 pass their CRC and stay. 30-39 fail it, so the log ends at 30. 40-49 are intact but go
 *      too: no sync covered them, and keeping them would leave a hole.
 *   6. Later segments are removed, the directory is synced, then the file is cut and synced.
 *
 *   found                                  below the recovery point   at or above it
 *   intact batch                           keep                       keep
 *   wrong CRC                              report, keep               cut here
 *   epoch that a replica's cache denies    corrected when read        cut here
 *   bad header, short batch or zeros       report, find next batch    cut here
 *   the same, up to the end of the log     keep, start a new segment  cut here
 *   bad tail, next segment follows on      keep                       cut the tail only
 *   gap before the next segment            keep                       contiguous log: cut here
 *   message format before v2               leave alone                refuse to open
 *   index missing or invalid               rebuild                    always rebuilt
 *
 * A replica's log is cut where its unreadable end begins, also below the recovery point: were it to
 * go on behind a gap, it would claim records that only the other replicas have.
 *
 * A resume point (resume.h) raises the recovery point to itself, and the scan of its segment begins
 * there. What lies below is not read, as in a segment below the recovery point.
 *
 * After a clean close only the end of the last segment is checked, and scanned as above if it is
 * torn. A read-only open changes nothing: the log ends before the first incomplete batch.
 */
#include "base/order.h"
#include "log/state.h"

#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/mem.h"
#include "log/checkpoint.h"

#define CHUNK         (1u << 20)
#define PAGE_MAX      (2u << 20)
#define NO_EPOCHS_CRC 0 /* of no bytes: there is no file yet */

/* ---- what is in the directory ---- */

struct listing {
    struct rw_log *log;
    int64_t *bases, *swaps;
    size_t bases_n, bases_cap, swaps_n, swaps_cap;
    int64_t min_cleaned;
    struct rw_resume_point point;
    int epochs;           /* what load_epochs() found */
    int64_t epochs_label; /* before that */
};

static int add_offset(int64_t **list, size_t *n, size_t *cap, int64_t v)
{
    int64_t *p = rw_array_grow(*list, *n, cap, sizeof(*p));
    if (!p)
        return RW_E_NOMEM;
    *list = p;
    (*list)[(*n)++] = v;
    return RW_OK;
}

static int unlink_name(struct rw_log *log, const char *name)
{
    struct rw_path path;
    int rc = rw_path_join(&path, log->dir, name, NULL);
    return rc ? rc : rw_file_remove(log->env, path.s);
}

static int see_name(void *arg, const char *name)
{
    struct listing *l = arg;
    int64_t base;
    const char *suffix;
    bool ours = rw_name_parse(name, &base, &suffix);
    if (ours && strcmp(suffix, RW_SUFFIX_LOG) == 0)
        return add_offset(&l->bases, &l->bases_n, &l->bases_cap, base);
    if (ours && strcmp(suffix, RW_SUFFIX_LOG RW_SUFFIX_SWAP) == 0)
        return add_offset(&l->swaps, &l->swaps_n, &l->swaps_cap, base);
    if (l->log->read_only)
        return RW_OK;
    l->log->resume.has_file |= strcmp(name, RW_RESUME_NAME) == 0;
    if (rw_name_ends(name, RW_SUFFIX_TMP))
        return unlink_name(l->log, name);
    if (!ours)
        return RW_OK;
    if (rw_name_ends(suffix, RW_SUFFIX_DELETED))
        return unlink_name(l->log, name);
    if (rw_name_ends(suffix, RW_SUFFIX_CLEANED)) {
        if (base < l->min_cleaned)
            l->min_cleaned = base;
        return unlink_name(l->log, name);
    }
    if (rw_name_ends(suffix, RW_SUFFIX_SWAP))
        return unlink_name(l->log, name); /* indexes of swapped segments are rebuilt */
    return rw_log_see_label(l->log, base, suffix);
}

static void sort_bases(struct listing *l)
{
    if (l->bases_n)
        qsort(l->bases, l->bases_n, sizeof(*l->bases), rw_order_int64);
}

/* A compaction was interrupted after its result was complete: finish it. Kafka may split a segment
 * into several; while one of them is still called .cleaned, those above it do not count. */
static int take_swap(struct listing *l, int64_t base)
{
    struct rw_log *log = l->log;
    struct rw_path swap;
    int64_t end = 0;
    int rc = rw_path_of(&swap, log->dir, base, RW_SUFFIX_LOG, RW_SUFFIX_SWAP);
    if (!rc && base >= l->min_cleaned)
        return rw_file_remove(log->env, swap.s);
    sort_bases(l);
    if (!rc)
        rc = rw_swap_recover(
            &(struct rw_found_swap){log, base, l->bases, l->bases_n, l->swaps_n == 1}, &end);
    if (rc || end == base)
        return rc;
    size_t kept = 0;
    for (size_t i = 0; i < l->bases_n; i++)
        if (l->bases[i] < base || l->bases[i] >= end)
            l->bases[kept++] = l->bases[i];
    l->bases_n = kept;
    return add_offset(&l->bases, &l->bases_n, &l->bases_cap, base);
}

static int open_listed(const struct listing *l, int64_t base, struct rw_segment **ret_segment)
{
    const struct rw_log *log = l->log;
    for (size_t i = 0; i < l->swaps_n && log->read_only; i++)
        if (l->swaps[i] == base)
            return rw_segment_open_swap(log->env, log->dir, base, &log->config, ret_segment);
    return rw_segment_open(log->env, log->dir, base, &log->config, log->read_only, ret_segment);
}

/* ---- one segment ---- */

struct pass {
    struct rw_log *log;
    struct rw_segment *s;
    struct rw_scan scan;
    int64_t next;  /* behind the last good batch */
    int64_t below; /* where the next segment starts */
    int64_t trust; /* below this offset damage is kept, at or above it cut off */
    bool check;    /* verify CRCs */
    bool note;     /* rebuild indexes */
    bool rewrite;  /* at and above `trust`, what is read may not be on the disk: write it again */
    uint64_t good; /* end of the last good batch */
    uint64_t bad;  /* batches or stretches that are damaged and kept */
    bool has_late_gap; /* a batch that reaches `trust` follows a gap that no label explains */
    bool lost;         /* the rest of the file can not be read, and is kept */
};

static void report_damage(struct pass *p, const char *what, uint64_t at)
{
    rw_diag(p->log->env->diag, RW_ERROR, "log", what, rw_kv_str("dir", p->log->dir),
            rw_kv_int("segment", p->s->base), rw_kv_uint("position", at),
            rw_kv_int("offset", p->next));
}

static void keep_hole(struct pass *p)
{
    if (p->below > p->log->loads_from)
        p->log->has_hole = true;
}

static void accept_batch(struct pass *p)
{
    const struct rw_batch *b = &p->scan.batch;
    if (p->note) {
        if (rw_segment_tails_full(p->s))
            rw_log_spill(p->log, p->s, false);
        rw_segment_note(p->s, b, p->scan.at, p->log->config.index_interval_bytes);
    }
    if (rw_batch_is_control(b))
        rw_log_check_abort_is_indexed(p->log, p->s, &p->scan);
    if (p->s->first_timestamp < 0 && p->scan.at == 0)
        p->s->first_timestamp = b->max_timestamp;
    if (b->max_timestamp > p->s->max_timestamp) {
        p->s->max_timestamp = b->max_timestamp;
        p->s->max_timestamp_offset = rw_batch_last_offset(b);
    }
    p->has_late_gap |= b->base_offset != p->next && rw_batch_last_offset(b) >= p->trust &&
                       rw_batch_last_offset(b) >= p->log->labels[RW_LABEL_GAPS_BELOW];
    p->next = rw_batch_last_offset(b) + 1;
    p->good = p->scan.next;
    rw_log_remember_last(p->log, p->scan.at, b->crc);
}

/*
 * What a process wrote before it died is read from the page cache, and a sync of it may have
 * failed: the kernel has then marked the pages clean without having written them, and the next sync
 * succeeds. So the cache is written, where it still can be, and given up; the scan reads what the
 * disk has. A file system that does not give it up (tmpfs) gets the bytes once more.
 */
static int drop_cached_pages(struct pass *p, uint64_t from)
{
    struct rw_file *f = p->s->file;
    int rc = f->ops->sync_data(f);
    if (rc || from == p->s->size)
        return rc;
    f->ops->advise(f, from - from % PAGE_MAX, 0,
                   false); /* parts of a large page are not given up */
    p->rewrite = f->ops->is_cached(f, from, p->s->size - from);
    return RW_OK;
}

/* The cache is written before a batch is synced. One that it denies is damaged, or was never
 * acknowledged, or is in the broker's journal too. */
static bool has_wrong_epoch(const struct pass *p)
{
    return p->note && p->next >= p->trust && rw_log_is_synced_always(p->log) &&
           !rw_log_epoch_is_true(p->log, &p->scan.batch);
}

static int check_one(struct pass *p)
{
    const uint8_t *body;
    int rc = rw_scan_next(&p->scan);
    if (rc != 1)
        return rc == RW_E_SHORT ? RW_E_CORRUPT : rc;
    const struct rw_batch *b = &p->scan.batch;
    rc = p->check ? rw_scan_check(&p->scan, &body) : RW_OK;
    if (rc == RW_OK && has_wrong_epoch(p))
        rc = RW_E_CORRUPT;
    if (rc == RW_OK && p->rewrite && rw_batch_last_offset(b) >= p->trust)
        rc = rw_file_write_at(p->s->file, p->scan.at, body, rw_batch_size(b));
    if (rc == RW_OK)
        return 1;
    if (rc == RW_E_CORRUPT || rc == RW_E_SHORT) {
        /* The header is in order: when it lies in what was synced, the chain goes on behind it.
         * One that claims to reach further is wrong itself, and would move the end of the log. */
        if (rw_batch_last_offset(b) < p->trust && rc == RW_E_CORRUPT) {
            p->bad++;
            report_damage(p, "a batch is damaged (CRC); it is kept", p->scan.at);
            keep_hole(p);
            return 1;
        }
        p->scan.next = p->scan.at;
        return RW_E_CORRUPT;
    }
    return rc;
}

/* Walks over the segment from `from`. Stops at the end, or at the place to cut (p->good). */
static int walk_segment(struct pass *p, uint64_t from)
{
    int64_t below = p->s->base > INT64_MAX - INT32_MAX ? INT64_MAX : p->s->base + INT32_MAX + 1;
    rw_log_scan(p->log, p->s, from, p->s->size, p->below < below ? p->below : below, NULL,
                p->check ? CHUNK : 64u << 10, &p->scan);
    if (p->next > p->s->base) {
        p->scan.offset = p->next;
        p->scan.placed = true;
    }
    p->good = from;
    int rc;
    while ((rc = check_one(p)) != 0) {
        if (rc == RW_E_CORRUPT && p->next < p->trust) {
            uint64_t at = p->scan.next;
            p->bad++;
            report_damage(p, "a stretch of the segment is damaged; it is kept", at);
            rc = rw_scan_resync(&p->scan);
            if (rc == 1 || p->below < INT64_MAX) /* else a replica's log ends here */
                keep_hole(p);
            if (rc == 1)
                continue;
            if (rc == 0) {
                p->lost = true;
                break;
            }
        }
        if (rc != 1)
            break;
        accept_batch(p);
    }
    rw_scan_deinit(&p->scan);
    return rc == RW_E_CORRUPT || rc == 1 ? RW_OK : rc;
}

int rw_log_rebuild_indexes(struct rw_log *log, struct rw_segment *s, int64_t next_base)
{
    rw_diag(log->env->diag, RW_WARN, "log", "rebuilding the indexes of a segment",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base));
    rw_segment_new_indexes_aside(s, log->dir, &log->config);
    struct pass p = {
        .log = log, .s = s, .next = s->base, .below = next_base, .trust = INT64_MAX, .note = true};
    int rc = walk_segment(&p, 0);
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
    log->dir_changes++;
    return rc ? rc : placed;
}

/* Where the last entries of both indexes are known to tell everything about. The one of times may
 * be older: a writer in another process writes each when its tail is full. */
static uint64_t known_to(struct rw_log *log, struct rw_segment *s, int64_t next_base)
{
    uint8_t entry[RW_TIME_ENTRY_SIZE];
    struct rw_locate at;
    if (!rw_index_last(&s->offsets, entry))
        return 0;
    uint64_t position = (uint64_t)rw_offset_entry_decode(entry).position;
    if (!log->read_only)
        return position;
    if (!rw_index_last(&s->times, entry) ||
        rw_log_locate(log, s, s->size, next_base, s->base + rw_time_entry_decode(entry).relative,
                      &at))
        return 0;
    return at.at < position ? at.at : position;
}

/* The end of the last segment of a clean or read-only log: from the last index entry on. */
static int find_end(struct rw_log *log, struct rw_segment *s, int64_t next_base, int64_t trust,
                    int64_t *ret_next, bool *ret_torn)
{
    const struct pass begin = {.log = log,
                               .s = s,
                               .next = s->base,
                               .below = next_base,
                               .trust = trust,
                               .check =
                                   log->read_only || (log->is_replica && next_base == INT64_MAX)};
    struct pass p = begin;
    uint64_t from = known_to(log, s, next_base);
    int rc = walk_segment(&p, from);
    /* Torn where the last entry leads: the end lies before it. */
    if (!rc && from && p.good == from) {
        p = begin;
        rc = walk_segment(&p, 0);
    }
    *ret_next = p.next;
    *ret_torn = p.good != s->size;
    if (log->read_only)
        s->size = p.good;
    return rc;
}

/* CRC scan with new indexes; cuts off what is torn. *ret_stop: later segments must go. */
static int scan_segment(struct rw_log *log, struct rw_segment *s, int64_t next_base, int64_t trust,
                        const struct rw_resume_point *point, int64_t *ret_next, bool *ret_stop)
{
    struct pass p = {.log = log,
                     .s = s,
                     .next = s->base,
                     .below = next_base,
                     .trust = trust,
                     .check = true,
                     .note = true};
    const uint64_t from = rw_resume_indexes(log, s, point);
    log->dir_changes++; /* else an old index could come back in place of the new one */
    if (from > 0 && from == point->position)
        p.next = point->offset;
    /* With nothing to read in the last segment, the sync of cut_torn_end() is enough. */
    int rc = from < s->size || next_base < INT64_MAX ? drop_cached_pages(&p, from) : RW_OK;
    if (!rc)
        rc = walk_segment(&p, from);
    if (rc)
        return rc;
    *ret_next = p.next;
    *ret_stop = false;
    /* Neither a later segment nor the recovery point vouches for the offsets behind it. */
    if (log->is_replica && next_base == INT64_MAX && p.has_late_gap)
        rw_log_suspect(log, "the newest batches lie behind a gap, so their offsets may be wrong",
                       p.next);
    const bool may_skip = !log->is_replica || next_base < INT64_MAX;
    if (p.lost && may_skip) {
        s->keep_tail = true;
        s->size = p.good;
    } else if (p.bad && p.next < trust && p.good == s->size && may_skip) {
        s->keep_tail = true; /* the last batch hides where it ended */
    } else if (p.good != s->size) {
        bool zeros;
        rc = rw_scan_is_zero(s->file, p.good, s->size, &zeros);
        if (rc)
            return rc;
        rw_diag(log->env->diag, zeros ? RW_INFO : RW_WARN, "log",
                zeros ? "cutting off zeros behind the end"
                      : "cutting off what a crash left unfinished",
                rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base),
                rw_kv_int("offset", p.next), rw_kv_uint("bytes", s->size - p.good));
        log->cut_bytes += zeros ? 0 : s->size - p.good;
        s->size = p.good; /* the file follows in cut_torn_end() */
        *ret_stop = true;
    }
    s->synced = 0;
    s->reserved = s->file_end = s->size;
    return rc;
}

/* Behind the torn end nothing counts. */
static int remove_segment(struct rw_log *log, int64_t base)
{
    struct rw_path path;
    struct rw_stat st;
    int rc = rw_path_of(&path, log->dir, base, RW_SUFFIX_LOG, NULL);
    if (!rc)
        rc = log->env->vfs->ops->stat(log->env->vfs, path.s, &st);
    if (!rc && st.size && log->no_cut)
        rc = RW_E_CORRUPT;
    if (rc)
        return rc;
    rw_diag(log->env->diag, RW_WARN, "log", "removing a segment behind the torn end",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", base));
    log->cut_bytes += st.size;
    rc = rw_segment_rename_deleted(log->env, log->dir, base);
    return rc ? rc : rw_segment_unlink_deleted(log->env, log->dir, base);
}

/* ---- all segments ---- */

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

/* A segment that is not looked at as a whole: below the recovery point, or of a log that is not to
 * be repaired. */
static int trust_segment(struct rw_log *log, struct rw_segment *s,
                         const struct rw_log_open_args *args, int64_t next_base, bool last,
                         int64_t *ret_next, bool *ret_stop)
{
    bool torn = false;
    int rc = RW_OK;
    bool indexed = !s->is_swap && rw_segment_load_indexes(s, log->dir, log->read_only, next_base);
    if (!indexed && !log->read_only && s->size)
        rc = rw_log_rebuild_indexes(log, s, next_base);
    else if (!indexed && !log->read_only)
        rw_segment_new_indexes(s, log->dir, &log->config);
    if (!rc && (last || log->is_replica || (!indexed && log->read_only)))
        rc = find_end(log, s, next_base, last ? args->recovery_point : INT64_MAX, ret_next, &torn);
    /* The mark said clean, the file does not: believe the file. */
    torn |= log->is_replica && !log->contiguous && *ret_next > args->recovery_point;
    if (!rc && torn && last && !log->read_only)
        rc = scan_segment(log, s, next_base, args->recovery_point, &(struct rw_resume_point){0},
                          ret_next, ret_stop);
    /* The same for a log that was closed: what the mark vouches for is not there. */
    if (!rc && last && args->clean && !log->read_only && !log->is_replica &&
        *ret_next < args->recovery_point)
        s->keep_tail = true;
    if (!last && !log->is_replica)
        *ret_next = next_base;
    return rc;
}

/* Compaction leaves gaps too, so only the index of times shows that this file has had batches. */
static bool was_emptied(const struct rw_log *log, const struct rw_segment *s)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path path;
    uint64_t size = 0;
    return s->size == 0 &&
           rw_path_of(&path, log->dir, s->base, RW_SUFFIX_TIMEINDEX, NULL) == RW_OK &&
           vfs->ops->path_size(vfs, path.s, &size) == RW_OK && size > 0;
}

static int load_opened(const struct listing *l, struct rw_segment *s,
                       const struct rw_log_open_args *args, int64_t next_base, bool last,
                       int64_t *ret_next, bool *ret_stop)
{
    struct rw_log *log = l->log;
    bool scan = !log->read_only && !args->clean && next_base > args->recovery_point;
    uint64_t cut_before = log->cut_bytes;
    /* A crash may tear a segment that is scanned, but not one that was synced before its roll. */
    const bool was_synced = !last && (!scan || (log->is_replica && !log->contiguous));
    log->has_hole |= was_synced && next_base > args->start_offset && was_emptied(log, s);
    int rc = s->base >= args->recovery_point ? refuse_old_format(log, s) : RW_OK;
    if (!rc)
        rc = scan ? scan_segment(log, s, next_base, args->recovery_point, &l->point, ret_next,
                                 ret_stop)
                  : trust_segment(log, s, args, next_base, last, ret_next, ret_stop);
    /* Rubbish behind the last batch, and the next segment goes on where that batch ended: the rest
     * of a write that failed. Nothing is missing, so nothing else has to go. */
    if (!rc && *ret_stop && !last && *ret_next == next_base) {
        *ret_stop = false;
        rc = s->file->ops->truncate(s->file, s->size);
    }
    if (!rc && *ret_stop && log->no_cut && log->cut_bytes > cut_before)
        rc = RW_E_CORRUPT;
    s->sealed = !last;
    s->lacks_end = !last && !*ret_stop && *ret_next < next_base; /* until the label is known */
    s->found_end = *ret_next;
    s->from_disk = s->size;
    if (!rc && last && !log->read_only)
        rw_segment_load_first_timestamp(s); /* segment.ms is measured from it */
    return !rc && scan && !last ? rw_log_close_indexes(log, s) : rc;
}

static int load_one(const struct listing *l, const struct rw_log_open_args *args, int64_t base,
                    int64_t next_base, bool last, int64_t *ret_next, bool *ret_stop)
{
    struct rw_segment *s;
    struct rw_log *log = l->log;
    int rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = open_listed(l, base, &s);
    if (rc)
        return rc;
    *ret_stop = false;
    *ret_next = next_base;
    rc = load_opened(l, s, args, next_base, last, ret_next, ret_stop);
    if (rc)
        rw_segment_unref(s);
    else
        rw_log_push_segment(log, s);
    return rc;
}

/*
 * Cuts the last segment off where it was torn. The segments behind it are gone by then, and
 * durably: were the cut to survive a second crash and they too, the gap would look like a compacted
 * one. The cut itself must be durable before something new is written there, else old bytes could
 * come back behind the new ones. So must a cut that was made before the process died and never
 * synced: nothing tells it from none, so that every open after a crash syncs.
 */
static int cut_torn_end(struct rw_log *log, bool cut)
{
    struct rw_segment *s = rw_log_active(log);
    int rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (!rc && cut)
        rc = s->file->ops->truncate(s->file, s->size);
    if (!rc)
        rc = s->file->ops->sync_full(s->file);
    bool is_all = rc == RW_OK; /* a flush looks for unsynced segments from the end on */
    for (size_t i = 0; i + 1 < log->segments_n; i++)
        is_all &= log->segments[i]->synced == log->segments[i]->size;
    if (is_all)
        s->synced = s->size;
    return rc;
}

static int load_segments(struct rw_log *log, const struct rw_log_open_args *args,
                         const struct listing *l)
{
    int64_t end = 0;
    const bool crashed = !args->clean && !log->read_only;
    bool stop = false, cut = false;
    int rc = RW_OK;
    for (size_t i = 0; i < l->bases_n && !rc; i++) {
        if (stop) {
            rc = remove_segment(log, l->bases[i]);
            continue;
        }
        bool last = i + 1 == l->bases_n;
        rc = load_one(l, args, l->bases[i], last ? INT64_MAX : l->bases[i + 1], last, &end, &stop);
        cut |= stop;
        /* The tail of this segment was not written any more, but the name of the next one was. */
        if (!rc && !last && log->contiguous && crashed && end < l->bases[i + 1] &&
            end >= args->recovery_point)
            stop = true;
    }
    if (!rc && log->segments_n && (stop || crashed || log->dir_synced != log->dir_changes)) {
        log->dir_synced = log->dir_changes;
        rc = cut_torn_end(log, cut);
    }
    if (!rc && log->segments_n)
        rw_log_active(log)->sealed = rw_log_active(log)->lacks_end = false;
    atomic_store(&log->end, end);
    return rc;
}

static int start_empty(struct rw_log *log, int64_t offset)
{
    struct rw_segment *s;
    if (log->read_only)
        return RW_E_NOT_FOUND;
    int rc = rw_log_reserve_segment(log);
    if (!rc)
        rc = rw_segment_create(log->env, log->dir, offset, &log->config, &s);
    if (rc)
        return rc;
    rw_log_push_segment(log, s);
    atomic_store(&log->end, offset);
    /* Before a second segment can follow: without the first one, the log would start there. */
    return log->is_new ? RW_OK : log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
}

/* *ret_found: RW_OK, or why the epochs have to be read from the batches. */
static int load_epochs(struct rw_log *log, int *ret_found)
{
    struct rw_path path;
    struct rw_buf text;
    rw_buf_init(&text);
    int rc = rw_path_join(&path, log->dir, RW_EPOCHS_NAME, NULL);
    if (!rc)
        rc = rw_file_load(log->env, path.s, &text);
    const int64_t label = log->labels[RW_LABEL_EPOCHS_CRC];
    if (!rc && label != RW_NO_LABEL && label != rw_crc32c(0, text.p, text.n))
        rc = RW_E_CORRUPT;
    if (!rc)
        rc = rw_epochs_parse(&log->epochs, (const char *)text.p, text.n);
    rw_buf_deinit(&text);
    *ret_found = rc;
    if (rc == RW_E_NOMEM || rc == RW_E_IO)
        return rc;
    if (!rc || (rc == RW_E_NOT_FOUND && label == NO_EPOCHS_CRC) || label == RW_NO_LABEL)
        return RW_OK;
    rw_diag(log->env->diag, RW_WARN, "log",
            "the epoch checkpoint is damaged, or another program wrote it; reading the batches",
            rw_kv_str("dir", log->dir));
    return rw_log_change_label(log, RW_LABEL_EPOCHS_CRC, RW_NO_LABEL);
}

/* A new log needs no file to be vouched for. Another gets its label with the next flush. */
static int label_epochs(struct rw_log *log, int found)
{
    if (!log->is_replica || log->labels[RW_LABEL_EPOCHS_CRC] != RW_NO_LABEL)
        return RW_OK;
    if (found == RW_E_NOT_FOUND && log->bytes == 0)
        return rw_log_set_label(log, RW_LABEL_EPOCHS_CRC, NO_EPOCHS_CRC);
    log->epochs.dirty = true;
    return RW_OK;
}

/* No byte of it is left. */
static bool is_bare(const struct rw_log *log)
{
    const struct rw_segment *s = rw_log_active(log);
    uint64_t size = 1;
    return log->segments_n == 1 && s->file->ops->size(s->file, &size) == RW_OK && size == 0;
}

/* Positions that follow from the segments and what the caller knows. */
static int set_positions(struct rw_log *log, const struct rw_log_open_args *args)
{
    int64_t end = atomic_load(&log->end), first = log->segments[0]->base;
    struct rw_segment *active = rw_log_active(log);
    int rc = RW_OK;
    if (end < args->recovery_point && !log->read_only)
        rw_diag(log->env->diag, RW_ERROR, "log", "records are missing that were on the disk",
                rw_kv_str("dir", log->dir), rw_kv_int("from", end),
                rw_kv_int("to", args->recovery_point));
    /* The rest of the last segment is lost: go on in a new one, at an offset that was never
     * given. */
    if (active->keep_tail && !log->read_only) {
        int64_t base = end > args->recovery_point ? end : args->recovery_point;
        /* Nobody is to wait for records that went with all the others. */
        if (end < base && is_bare(log))
            return rw_log_reset(log, base);
        atomic_store(&log->end, base);
        rc = rw_log_unmark_contiguous(log);
        if (!rc)
            rc = rw_log_roll_at(log, base > active->base ? base : active->base + 1);
        if (rc)
            return rc;
        end = rw_log_active(log)->base;
        atomic_store(&log->end, end);
    }
    int64_t start = args->start_offset > first ? args->start_offset : first;
    if (!rc && start > end && !log->read_only)
        return rw_log_reset(log, start);
    atomic_store(&log->start, start > end ? end : start);
    int64_t durable =
        args->clean || log->read_only || args->recovery_point > end ? end : args->recovery_point;
    atomic_store(&log->durable,
                 durable > atomic_load(&log->start) ? durable : atomic_load(&log->start));
    return rc;
}

/* An empty one stands in for it, so that the log does not seem to start later: followers would
 * delete up to there. */
static int replace_missing_first(struct listing *l, int64_t start)
{
    struct rw_log *log = l->log;
    const int64_t base = rw_log_whole_from(log, start);
    struct rw_segment *s;
    if (l->bases_n == 0 || l->bases[0] <= base)
        return RW_OK;
    int rc = rw_segment_create(log->env, log->dir, base, &log->config, &s);
    if (rc)
        return rc;
    rw_segment_unref(s);
    log->dir_changes++;
    rc = add_offset(&l->bases, &l->bases_n, &l->bases_cap, base);
    sort_bases(l);
    return rc;
}

static int raise_recovery_point(struct listing *l, struct rw_log_open_args *args)
{
    struct rw_unread *unread = &l->log->resume.unread;
    const int rc = rw_resume_find(l->log, args->resumes ? INT64_MAX : 0, &l->point);
    if (rc || args->clean || l->point.offset == 0)
        return rc;
    for (size_t i = 0; i < l->bases_n && l->bases[i] <= args->recovery_point; i++)
        unread->from = l->bases[i];
    unread->below = l->point.offset;
    if (args->recovery_point < l->point.offset)
        args->recovery_point = l->point.offset;
    return RW_OK;
}

static int load_listing(struct rw_log *log, struct rw_log_open_args *args, struct listing *l)
{
    int rc = log->env->vfs->ops->list(log->env->vfs, log->dir, see_name, l);
    for (size_t i = 0; i < l->swaps_n && !rc; i++)
        rc = take_swap(l, l->swaps[i]);
    log->agreed = (int32_t)rw_min(log->labels[RW_LABEL_AGREED], INT32_MAX);
    l->epochs_label = log->labels[RW_LABEL_EPOCHS_CRC];
    if (!rc)
        rc = load_epochs(log, &l->epochs);
    if (rc)
        return rc;
    sort_bases(l);
    bool cleaned;
    log->contiguous = rw_log_is_marked_contiguous(log);
    rc = rw_log_was_cleaned(log, &cleaned);
    if (!rc && cleaned && !log->read_only)
        rc = rw_log_unmark_contiguous(log);
    if (cleaned || log->config.cleanup_compact)
        log->contiguous = false;
    if (!rc)
        rc = raise_recovery_point(l, args);
    if (!rc)
        rc = replace_missing_first(l, args->start_offset);
    if (!rc)
        rc = load_segments(log, args, l);
    /* A compaction may have run meanwhile. RW_E_NOT_FOUND makes rw_log_open() try again. */
    if (!rc && log->read_only && !rw_log_is_marked_contiguous(log))
        rc = log->contiguous ? RW_E_NOT_FOUND : rw_swap_check_current(log);
    if (!rc && !log->segments_n)
        rc = start_empty(log, args->start_offset > 0 ? args->start_offset : 0);
    if (!rc)
        rc = rw_log_look_for_missing_segments(log, args->start_offset);
    bool empty = !rc && log->segments_n == 1 && rw_log_active(log)->size == 0;
    if (empty && !log->read_only && !log->contiguous && !log->config.cleanup_compact && !cleaned)
        rc = rw_log_mark_contiguous(log);
    return rc;
}

static int load_all(struct rw_log *log, struct rw_log_open_args *args, struct listing *l)
{
    log->loads_from = args->start_offset;
    int rc = load_listing(log, args, l);
    log->loads_from = INT64_MAX;
    rw_log_recall_hole(log);
    const int epochs = l->epochs;
    const bool has_lost_epochs = l->epochs_label != log->labels[RW_LABEL_EPOCHS_CRC];
    /* Then no batch that is left knows better (has_wrong_epoch), though one may be damaged. */
    const bool is_cache_true = log->is_replica && log->labels[RW_LABEL_EPOCHS_CRC] != RW_NO_LABEL &&
                               rw_log_is_synced_always(log);
    if (!rc)
        rc = label_epochs(log, epochs);
    if (!rc)
        rc = rw_log_load_compacted(log);
    if (!rc && !log->read_only)
        rc = rw_log_finish_truncate_batch(log);
    if (!rc)
        rc = set_positions(log, args);
    log->last_end = atomic_load(&log->end);
    if (!rc && l->point.offset > log->last_end) { /* damage has taken more than the unsynced end */
        rw_buf_deinit(&l->point.file);
        rc = rw_resume_find(log, 0, &l->point);
    }
    if (!rc && log->labels[RW_LABEL_GAPS_BELOW] > log->last_end)
        rc = rw_log_change_label(log, RW_LABEL_GAPS_BELOW, log->last_end);
    if (rc || log->read_only)
        return rc;
    /* What epochs and snapshots say about offsets above the recovery point may come from before an
     * earlier crash or truncation, when other records had those offsets: read it from the log
     * again. */
    int64_t known = atomic_load(&log->end);
    if (!args->clean && args->recovery_point < known)
        known = args->recovery_point;
    const int64_t epochs_known = is_cache_true ? atomic_load(&log->end) : known;
    rw_epochs_truncate_end(&log->epochs, epochs_known);
    rw_epochs_truncate_start(&log->epochs, atomic_load(&log->start));
    /* The file may not know the epochs of the last batches, and they are gone. */
    rw_epochs_truncate_end(&log->epochs, atomic_load(&log->end));
    /* The start had moved on when they were written, and a crash brought it back. */
    if (!args->clean && log->epochs.n && log->epochs.at[0].start > atomic_load(&log->start))
        rw_epochs_clear(&log->epochs);
    /* The one before the first segment is all that is known of the producers below. */
    rc = rw_log_drop_snapshots(log, 0, rw_max(known, log->segments[0]->base) + 1);
    int64_t epochs_from = log->epochs.n && epochs == RW_OK ? epochs_known : 0;
    if (args->clean && epochs == RW_OK)
        epochs_from = INT64_MAX;
    if (!rc)
        rc = rw_log_load_producers(log, epochs_from, &l->point);
    if (rc || !has_lost_epochs)
        return rc;
    rc = rw_log_check_read_epochs(log, l->epochs_label);
    /* It has no label now, so an open before the next flush would believe it. */
    return rc ? rc : rw_file_remove_in(log->env, log->dir, RW_EPOCHS_NAME);
}

int rw_log_load(struct rw_log *log, const struct rw_log_open_args *args)
{
    struct listing l = {.log = log, .min_cleaned = INT64_MAX};
    struct rw_log_open_args raised = *args;
    const int rc = load_all(log, &raised, &l);
    rw_free(l.bases);
    rw_free(l.swaps);
    rw_buf_deinit(&l.point.file);
    return rc;
}
