/*
 * Producer state at open and after a truncation: the newest snapshot that is intact, then the
 * headers of all batches after it. Aborted transactions are noted on the way.
 */
#include "log/write/write.h"

#include <string.h>

#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/write/producers_tiered.h"

struct search {
    struct rw_log *log;
    int64_t below; /* look at snapshots below this offset */
    int64_t best;
    int64_t keep_from, keep_to;
    bool dropped_above;
};

static int see_snapshot(void *arg, const char *name)
{
    struct search *q = arg;
    int64_t offset;
    const char *suffix;
    if (rw_name_parse(name, &offset, &suffix) && strcmp(suffix, RW_SUFFIX_SNAPSHOT) == 0 &&
        offset < q->below && offset > q->best)
        q->best = offset;
    return RW_OK;
}

static int drop_snapshot(void *arg, const char *name)
{
    struct search *q = arg;
    int64_t offset;
    const char *suffix;
    if (!rw_name_parse(name, &offset, &suffix) || strcmp(suffix, RW_SUFFIX_SNAPSHOT) != 0 ||
        (offset >= q->keep_from && offset < q->keep_to))
        return RW_OK;
    if (q->log->write.snapshot_at == offset)
        q->log->write.snapshot_at = -1;
    q->dropped_above |= offset >= q->keep_to;
    return rw_file_unlink_in(q->log->env, q->log->dir, name);
}

int rw_log_drop_snapshots(struct rw_log *log, int64_t keep_from, int64_t keep_to)
{
    struct search q = {.log = log, .keep_from = keep_from, .keep_to = keep_to};
    struct rw_vfs *vfs = log->env->vfs;
    int rc = vfs->ops->list(vfs, log->dir, drop_snapshot, &q);
    /* The log will grow past those offsets again, with other batches: a crash must not bring back a
     * snapshot that tells of the old ones. */
    return rc || !q.dropped_above ? rc : vfs->ops->sync_dir(vfs, log->dir);
}

/* Loads snapshot files from the newest on until one is intact. *ret_from: what it covers up to. */
static int load_snapshot(struct rw_log *log, int64_t *ret_from)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct search q = {.log = log, .below = atomic_load(&log->state.end) + 1};
    int rc;
    for (;;) {
        q.best = -1;
        rc = vfs->ops->list(vfs, log->dir, see_snapshot, &q);
        if (rc || q.best < 0)
            break;
        rc = rw_log_read_snapshot(log, q.best, &log->write.producers);
        if (rc == RW_OK || rc == RW_E_NOMEM || rc == RW_E_IO)
            break;
        rw_diag(log->env->diag, RW_WARN, "log", "a producer snapshot is not usable",
                rw_kv_str("dir", log->dir), rw_kv_int("offset", q.best), rw_kv_code("error", rc));
        rc = rw_segment_remove_file(log->env, log->dir, q.best, RW_SUFFIX_SNAPSHOT);
        if (rc)
            break;
        q.below = q.best;
    }
    log->write.snapshot_at = rc ? -1 : q.best;
    *ret_from = q.best;
    return rc;
}

struct replay {
    int64_t producers_from;
    int64_t now_ms;
    int64_t markers_from;        /* all markers below it are accounted for */
    struct rw_txn_index indexed; /* the entries that the replay replaces */
};

static int skip_markers_below(struct rw_log *log, const struct replay *r, int64_t below)
{
    return rw_log_skip_markers(log, (struct rw_range){r->markers_from, below}, &r->indexed);
}

/* A corrupt batch counts as data if both its size and its attributes say so. */
static int account_for_markers(struct rw_log *log, const struct rw_batch *b, struct replay *r,
                               bool is_corrupt)
{
    enum { MARKER_BYTES = 78 };
    if (is_corrupt && (rw_batch_is_control(b) || rw_batch_size(b) == MARKER_BYTES))
        return RW_OK;
    const int rc = skip_markers_below(log, r, b->base_offset);
    r->markers_from = rw_max(r->producers_from, rw_batch_last_offset(b) + 1);
    return rc;
}

static int replay_batch(struct rw_log *log, struct rw_scan *scan, struct replay *r, bool is_corrupt)
{
    const struct rw_batch *b = &scan->batch;
    int rc = account_for_markers(log, b, r, is_corrupt);
    if (rc)
        return rc;
    if (b->producer_id < 0 || rw_batch_last_offset(b) < r->producers_from)
        return RW_OK;
    rc = rw_producers_reserve(&log->write.producers, b->producer_id);
    if (!rc && is_corrupt) {
        rw_producers_add_corrupt(&log->write.producers, b, r->now_ms);
        return RW_OK;
    }
    const uint8_t *body = NULL;
    if (!rc && rw_batch_is_control(b)) {
        rc = rw_scan_body(scan, &body);
        /* Cut off under our feet or damaged: not more than the marker of that batch is unknown. */
        if (rc == RW_E_SHORT)
            return RW_OK;
        if (!rc)
            rc = rw_log_reserve_markers(
                log, log->state.segments[rw_log_segment_at(log, b->base_offset)], 1);
    }
    if (!rc)
        rw_log_note_producer(log, b, body, r->now_ms);
    return rc;
}

/* A wrong bit in a header could open a transaction that nobody ends, or hide one that was aborted.
 * Above the recovery point, recovery has noted every bad batch as damage. 1: it is damaged. */
static int check_batch(struct rw_log *log, struct rw_scan *scan, const struct replay *r)
{
    const uint8_t *body;
    const int64_t last = rw_batch_last_offset(&scan->batch);
    const struct rw_range first = {scan->batch.base_offset, scan->batch.base_offset + 1};
    if ((!rw_log_is_served(log) && scan->batch.producer_id < 0) || last < r->producers_from ||
        (first.from >= atomic_load(&log->state.durable) && !rw_log_has_damage_in(log, first)))
        return RW_OK;
    const int rc = rw_scan_check(scan, &body);
    if (rc != RW_E_CORRUPT && rc != RW_E_SHORT)
        return rc;
    rw_log_note_damage(log, first);
    return 1;
}

/* Its header is corrupt, but its entry has its size and offsets. */
static int skip_batch(struct rw_log *log, struct rw_scan *scan, struct replay *r, int64_t from)
{
    const struct rw_entry e = scan->entries.next;
    const struct rw_batch b = {.base_offset = e.offset,
                               .batch_length = e.length,
                               .last_offset_delta = e.last_offset_delta};
    rw_scan_skip(scan, &e);
    rw_log_note_damage(log, (struct rw_range){rw_max(e.offset, from), scan->offset});
    return scan->offset > from ? account_for_markers(log, &b, r, true) : RW_OK;
}

static int replay_segment(struct rw_log *log, size_t i, int64_t from, struct replay *r)
{
    struct rw_segment *s = log->state.segments[i];
    int64_t end = rw_log_segment_end(log, i);
    struct rw_scan scan;
    struct rw_locate at = {.at = 0};
    int rc = from > s->base ? rw_log_locate(log, s, s->size, end, from, &at) : RW_OK;
    if (rc == RW_E_CORRUPT)
        at.at = 0;
    else if (rc)
        return rc;
    rw_log_scan(log, s, at.at, s->size, end, NULL, 64u << 10, &scan);
    for (;;) {
        rc = rw_scan_next(&scan);
        if ((rc == RW_E_CORRUPT || rc == RW_E_SHORT) && scan.has_entry) {
            if ((rc = skip_batch(log, &scan, r, from)) == RW_OK)
                continue;
        } else if (rc == RW_E_CORRUPT || rc == RW_E_SHORT) {
            const int64_t lost = rw_max(scan.offset, from);
            rc = rw_scan_resync(&scan);
            rw_log_note_damage(log, (struct rw_range){lost, rc == 1 ? scan.offset : end});
            if (rc == 1)
                continue;
        }
        if (rc != 1)
            break;
        if (rw_batch_last_offset(&scan.batch) < from)
            continue;
        rc = check_batch(log, &scan, r);
        if (rc >= 0)
            rc = replay_batch(log, &scan, r, rc == 1);
        if (rc)
            break;
    }
    rw_scan_deinit(&scan);
    return rc;
}

static int replay_from(struct rw_log *log, int64_t from, struct replay *r)
{
    int rc = rw_log_forget_aborted(log, r->producers_from, &r->indexed);
    r->markers_from = r->producers_from;
    if (from < atomic_load(&log->state.end))
        for (size_t i = rw_log_segment_at(log, from); i < log->state.segments_n && !rc; i++)
            rc = replay_segment(log, i, from, r);
    if (!rc)
        rc = skip_markers_below(log, r, atomic_load(&log->state.end));
    rw_txn_index_deinit(&r->indexed);
    if (rc)
        return rc;
    const int64_t first = rw_max(r->producers_from, atomic_load(&log->state.start));
    const struct rw_range *passed = rw_ranges_from(&log->state.manifest.damage, first);
    if (passed && rw_log_keeps_manifest(log))
        rw_log_note_unread_producers(log, rw_max(passed->from, first));
    rc = rw_log_save_aborted(log);
    if (rc) /* a full disk must not keep the log closed; the next snapshot tries again */
        rw_diag(log->env->diag, RW_WARN, "log", "cannot write a transaction index",
                rw_kv_str("dir", log->dir), rw_kv_code("error", rc));
    return RW_OK;
}

/* Reads the whole log: a transaction may have begun many segments before its marker. */
static int rebuild_txn_indexes(struct rw_log *log)
{
    struct replay r = {.producers_from = log->state.segments[0]->base};
    rw_diag(log->env->diag, RW_WARN, "log", "rebuilding the transaction indexes",
            rw_kv_str("dir", log->dir));
    rw_producers_clear(&log->write.producers);
    return replay_from(log, r.producers_from, &r);
}

int rw_log_load_producers(struct rw_log *log, const struct rw_resume_point *point)
{
    int64_t from;
    rw_producers_clear(&log->write.producers);
    log->write.producers_loaded_at = atomic_load(&log->state.end);
    int rc = load_snapshot(log, &from);
    const bool resumes = !rc && point->offset > 0 && point->offset > from &&
                         point->base >= log->state.segments[0]->base;
    if (resumes) {
        from = point->offset;
        rc = rw_resume_state(log, point);
    }
    if (!rc && rw_log_has_lost_aborts(log, from)) {
        rc = rebuild_txn_indexes(log);
        if (!rc)
            rc = load_snapshot(log, &from);
    }
    int64_t base = log->state.segments[0]->base;
    log->write.earlier = from < base && base > 0 ? RW_PRODUCERS_LOST : RW_PRODUCERS_KNOWN;
    if (from < base) {
        /* Batches between the snapshot and the first segment are gone. With that hole the state
         * would refuse what follows; a producer that is not known is let in. */
        rw_producers_clear(&log->write.producers);
        from = base;
    }
    /* "now": when a producer was last heard of is not in the log; this never forgets one too
     * early. */
    struct replay r = {.producers_from = from, .now_ms = rw_wall_ms(log->env->clock)};
    if (!rc && from > base && from == log->write.snapshot_at)
        rc = rw_log_recall_batches(log, from, r.now_ms);
    return rc ? rc : replay_from(log, from, &r);
}

void rw_log_expire_producers(struct rw_log *log, int64_t now_ms)
{
    rw_producers_expire(&log->write.producers, now_ms, log->config.producer_expiry_ms);
}
