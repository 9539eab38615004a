/*
 * Walks over one segment of a log that is being opened, and tells damage from a torn end.
 *
 *   found                                  below the synced mark      at or above it
 *   intact batch                           keep                       keep
 *   wrong CRC                              damage                     cut here, but see torn.c
 *   epoch that the cache denies            corrected when read        the same
 *   bad header, short batch or zeros       damage, find next batch    cut here
 *   gap that the manifest denies           the same                   cut here
 *   the same, up to the end of the log     damage, go on at the mark  cut here
 *   bad tail, next segment follows on      keep                       cut the tail only
 *   gap before the next segment            see missing.c              contiguous log: cut here
 *   message format before v2               leave alone                refuse to open
 *   index missing or invalid               rebuild                    always rebuilt
 *
 * A standalone log also keeps bad bytes above the mark, if an intact batch follows them and they
 * cannot be a torn write.
 *
 * A replica's log is cut where its unreadable end begins, also below the synced mark: were it to
 * go on behind a gap, it would claim records that only the other replicas have. recover.c makes an
 * exception if the journal continues after the gap. A replica that is cut above the mark reports a
 * loss, unless a crash explains the batch there.
 */
#include "log/recover_segment.h"

#include "base/order.h"
#include "log/damage.h"
#include "log/evidence.h"
#include "log/reader_index.h"

#define CHUNK    (1u << 20)
#define PAGE_MAX (2u << 20)

struct pass {
    struct rw_log *log;
    struct rw_segment *s;
    struct rw_scan scan;
    int64_t next;  /* behind the last good batch */
    int64_t below; /* where the next segment starts */
    int64_t trust; /* the recovery point */
    int64_t mark;  /* below this offset damage is kept, at or above it cut off */
    bool check;    /* verify CRCs */
    bool note;     /* rebuild indexes */
    bool rewrite;  /* at and above `trust`, what is read may not be on the disk: write it again */
    bool is_clean; /* the log was closed, so no write was left unfinished */
    uint64_t good; /* end of the last good batch */
    uint64_t bad;  /* batches or stretches that are damaged and kept */
    struct rw_range damage; /* since the last intact batch; empty: there is none */
    bool is_next_sure;      /* the damaged batch before has a record for each of its offsets */
    bool lost;              /* the rest of the file can not be read, and is kept */
    bool is_epoch_denied;   /* of the batch at `good` */
};

static void begin_damage(struct pass *p, const char *what, uint64_t at)
{
    rw_diag(p->log->env->diag, RW_ERROR, "log", what, rw_kv_str("dir", p->log->dir),
            rw_kv_int("segment", p->s->base), rw_kv_uint("position", at),
            rw_kv_int("offset", p->next));
    p->bad++;
    p->is_next_sure = false;
    p->s->times_trusted = true; /* retention reads its timestamps again before it believes them */
    if (p->damage.from == p->damage.below)
        p->damage = (struct rw_range){p->next, p->next + 1};
}

static void end_damage(struct pass *p, int64_t below)
{
    if (p->damage.from < p->damage.below)
        rw_log_note_damage(p->log, (struct rw_range){p->damage.from, below});
    p->damage = (struct rw_range){0};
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
    if (p->log->read_only)
        rw_reader_index_add(p->log, p->s, &p->scan, p->s->max_timestamp,
                            p->s->max_timestamp_offset);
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

/* A follower's high watermark may be ahead of its syncs. */
static int64_t epochs_known_below(const struct pass *p)
{
    return p->log->is_replica ? p->trust : p->mark;
}

/* The cache is written before a batch is synced. One that it denies was never acknowledged, or is
 * in the broker's journal too; unless the cache knows a later batch, and this one has a wrong bit.
 */
static bool has_denied_epoch(const struct pass *p)
{
    const int64_t offset = p->damage.from < p->damage.below ? p->scan.batch.base_offset : p->next;
    return p->note && offset >= epochs_known_below(p) && rw_log_is_synced_always(p->log) &&
           !rw_log_epoch_is_true(p->log, &p->scan.batch);
}

/* 1: the batch stays; 0: the log ends before it; or an error. Up to the mark, a replica keeps even
 * offsets whose epochs are unknown, because the batches after them may be the last intact copy. The
 * metadata log, which has no resume point, cannot be copied again like a partition. */
static int judge_denied_epoch(struct pass *p)
{
    const int64_t kept_below = p->log->resumes ? p->mark : epochs_known_below(p);
    const bool must_stay = p->log->is_replica && rw_batch_last_offset(&p->scan.batch) < kept_below;
    if (must_stay && p->log->is_suspect)
        return 1;
    int rc = rw_log_find_later_epoch(p->log, &p->scan);
    if (rc || p->next >= kept_below)
        return rc;
    if (kept_below > epochs_known_below(p))
        rc = rw_log_mark_suspect(p->log, p->next, "nothing confirms the leader epoch of a batch");
    if (rc || must_stay)
        return rc ? rc : 1;
    /* The corruption before it stays, and the journal continues from there. */
    p->next = kept_below;
    p->good = p->scan.at;
    return 0;
}

/* RW_E_CORRUPT: the batch follows a gap, and nothing confirms its offset. */
static int check_gap(const struct pass *p)
{
    const struct rw_batch *b = &p->scan.batch;
    const int64_t last = rw_batch_last_offset(b), gaps_below = p->log->manifest.gaps_below;
    if (!p->note || p->below < INT64_MAX || b->base_offset == p->next || last < p->trust)
        return RW_OK;
    if (p->damage.from == p->damage.below)
        return last < gaps_below ? RW_OK : RW_E_CORRUPT;
    /* Damage explains a gap, but not its size. */
    const bool is_known = last < p->mark || (last < gaps_below && gaps_below < INT64_MAX) ||
                          (b->base_offset <= p->mark && !p->is_next_sure);
    const int is_confirmed = is_known || p->log->contiguous ? 1 : rw_scan_is_continued(&p->scan);
    return is_confirmed < 0 ? is_confirmed : is_confirmed ? RW_OK : RW_E_CORRUPT;
}

/* For a batch with a wrong CRC. Returns RW_E_CORRUPT unless a read fails. */
static int judge_bad_batch(const struct pass *p, bool *ret_is_kept)
{
    int may_be_torn = !p->is_clean;
    if (may_be_torn && rw_log_is_synced_always(p->log))
        may_be_torn = rw_scan_may_be_torn(&p->scan);
    if (may_be_torn < 0)
        return may_be_torn;
    struct rw_batch_evidence e = {.synced = p->mark,
                                  .may_be_unsynced = !p->log->is_served || may_be_torn};
    const int rc = rw_scan_gather_evidence(&p->scan, &e);
    if (rc)
        return rc;
    *ret_is_kept = rw_verdict_keeps_batch(&e);
    return RW_E_CORRUPT;
}

static int check_one(struct pass *p)
{
    const uint8_t *body = NULL;
    int rc = rw_scan_next(&p->scan);
    if (rc != 1)
        return rc == RW_E_SHORT ? RW_E_CORRUPT : rc;
    const struct rw_batch *b = &p->scan.batch;
    rc = p->check ? rw_scan_check(&p->scan, &body) : RW_OK;
    bool is_damaged = false;
    if (rc == RW_E_CORRUPT)
        rc = judge_bad_batch(p, &is_damaged);
    const bool is_denied = (rc == RW_OK || is_damaged) && has_denied_epoch(p);
    const int is_kept = is_denied ? judge_denied_epoch(p) : 1;
    p->is_epoch_denied = is_kept == 0 && !is_damaged;
    if (is_kept != 1)
        return is_kept;
    if (is_damaged) {
        begin_damage(p, "a batch is damaged (CRC); it is kept", p->scan.at);
        p->is_next_sure = b->records_count - 1 == b->last_offset_delta;
        return 1;
    }
    if (rc == RW_OK)
        rc = check_gap(p);
    if (rc == RW_E_CORRUPT || rc == RW_E_SHORT) {
        p->scan.next = p->scan.at;
        return RW_E_CORRUPT;
    }
    if (rc == RW_OK && p->rewrite && rw_batch_last_offset(b) >= p->trust)
        rc = rw_file_write_at(p->s->file, p->scan.at, body, rw_batch_size(b));
    end_damage(p, b->base_offset);
    return rc ? rc : 1;
}

/* 1: the scan stands before an intact batch. Damage does not reach above the mark where a torn
 * write would look the same: what lies there was never synced, or is in the broker's journal. */
static int skip_damage(struct pass *p)
{
    const uint64_t from = p->scan.next;
    const int rc = rw_scan_resync(&p->scan);
    const bool reaches_above = rc == 1 && p->scan.offset > p->mark && !p->is_clean;
    const int may_be_torn = reaches_above ? rw_scan_may_have_torn(&p->scan, from) : 0;
    if (may_be_torn != 1)
        return may_be_torn < 0 ? may_be_torn : rc;
    p->below = INT64_MAX; /* the log ends in this segment */
    return 0;
}

/* check_one(), after any corruption that lies above the mark. */
static int check_next(struct pass *p)
{
    int rc = check_one(p);
    const bool is_offset_known = p->good == 0 || p->next > p->s->base;
    if (rc != RW_E_CORRUPT || p->next < p->mark || !is_offset_known)
        return rc;
    rc = rw_log_skip_corruption(p->log, &p->scan, p->good, p->next, p->mark);
    if (rc != 1)
        return rc ? rc : RW_E_CORRUPT;
    begin_damage(p, "a stretch of the segment is damaged; it is kept", p->good);
    p->mark = p->scan.offset;
    return check_one(p);
}

bool rw_log_ends_at_mark(const struct rw_log *log, struct rw_range segment, int64_t mark)
{
    return !log->is_replica && log->journal_has_unsealed &&
           segment.below > rw_max(mark, log->manifest.sealed_below);
}

/* Walks over the segment from `from`. Stops at the end, or at the place to cut (p->good). */
static int walk_segment(struct pass *p, uint64_t from)
{
    int64_t below = p->s->base > INT64_MAX - INT32_MAX ? INT64_MAX : p->s->base + INT32_MAX + 1;
    rw_log_scan(p->log, p->s, from, p->s->size, p->below < below ? p->below : below, NULL,
                p->check ? CHUNK : 64u << 10, &p->scan);
    if (p->next > p->s->base)
        rw_scan_continue(&p->scan, p->next);
    if (p->below == INT64_MAX)
        p->scan.known_end = p->mark;
    p->good = from;
    int rc;
    while ((rc = check_next(p)) != 0) {
        if (rc == RW_E_CORRUPT && p->next < p->mark) {
            begin_damage(p, "a stretch of the segment is damaged; it is kept", p->scan.next);
            rc = skip_damage(p);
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
    /* With a wrong length, the rest of a damaged batch looks like a torn one. */
    p->lost |= rc == RW_E_CORRUPT && p->damage.from < p->damage.below;
    if (p->lost && !p->is_clean &&
        rw_log_ends_at_mark(p->log, (struct rw_range){p->s->base, p->below}, p->mark))
        p->below = INT64_MAX;
    end_damage(p, p->lost && p->below < INT64_MAX ? p->below : p->next);
    return rc == RW_E_CORRUPT || rc == 1 ? RW_OK : rc;
}

/* A corrupt offset can make a truncated segment look complete and compacted. The only evidence is
 * then that the segment lacks a batch which its old index names. */
static int check_against_old_index(struct rw_log *log, struct rw_segment *s, int64_t end,
                                   struct rw_time_entry entry)
{
    struct rw_locate found;
    if (!log->is_replica || log->contiguous || entry.timestamp <= 0 || entry.relative < 0 ||
        entry.relative >= end - s->base)
        return RW_OK;
    const int64_t offset = s->base + entry.relative;
    const int rc = rw_log_locate(log, s, s->size, end, offset, &found);
    if (rw_read_has_failed(rc))
        return rc;
    const bool has_batch = !rc && found.at < s->size && found.batch.base_offset <= offset &&
                           found.batch.max_timestamp == entry.timestamp;
    return has_batch ? RW_OK : rw_log_check_last_offset(log, s);
}

int rw_log_rebuild_indexes(struct rw_log *log, struct rw_segment *s, int64_t next_base,
                           int64_t mark)
{
    rw_diag(log->env->diag, RW_WARN, "log", "rebuilding the indexes of a segment",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base));
    const struct rw_time_entry old = rw_segment_stored_time_entry(s);
    rw_segment_new_indexes_aside(s, log->dir, &log->config);
    struct pass p = {.log = log,
                     .s = s,
                     .next = s->base,
                     .below = next_base,
                     .trust = mark,
                     .mark = mark,
                     .is_clean = true,
                     .check = true,
                     .note = true};
    int rc = walk_segment(&p, 0);
    if (!rc && !p.bad && (p.next == next_base || next_base == INT64_MAX))
        rc = check_against_old_index(log, s, p.next, old);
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

int rw_log_find_end(struct rw_log *log, struct rw_segment *s, int64_t next_base, int64_t mark,
                    int64_t *ret_next, bool *ret_torn)
{
    const bool checks_end = (log->is_served || log->is_standalone) && next_base == INT64_MAX;
    const struct pass begin = {.log = log,
                               .s = s,
                               .next = s->base,
                               .below = next_base,
                               .mark = mark,
                               .check = log->read_only || checks_end};
    struct pass p = begin;
    const uint64_t from = known_to(log, s, next_base);
    p.mark = from ? 0 : mark; /* nothing is known of the offsets before the entry */
    int rc = walk_segment(&p, from);
    /* Damaged, or torn where the last entry leads: the end may lie before it. */
    if (!rc && from && p.good != s->size && (p.good == from || p.next < rw_min(mark, next_base))) {
        p = begin;
        rc = walk_segment(&p, 0);
    }
    *ret_next = p.next;
    *ret_torn = p.good != s->size;
    /* With all its offsets there, the rest of a segment is rubbish, as a repair may leave it. */
    s->keep_tail |= *ret_torn && p.next == next_base;
    if (log->read_only || p.next == next_base)
        s->size = p.good;
    return rc;
}

int rw_log_is_gap_before(const struct rw_segment *s, int64_t offset, bool *ret_is_gap)
{
    struct rw_scan scan;
    const uint8_t *bytes;
    bool skipped = false;
    int64_t next = s->base;
    int rc;
    rw_scan_init(&scan, s->file, 0, s->size, NULL, CHUNK);
    rw_scan_expect(&scan, s->base, INT64_MAX, false);
    while ((rc = rw_scan_next_intact(&scan, &bytes, &skipped)) == 1 && scan.offset <= offset)
        next = scan.offset;
    *ret_is_gap = rc == 1 && scan.batch.base_offset > next;
    rw_scan_deinit(&scan);
    return rc == 1 ? RW_OK : rc;
}

int64_t rw_log_synced_mark(const struct rw_log *log, const struct rw_log_open_args *args)
{
    return rw_max(rw_max(args->recovery_point, args->synced), rw_ranges_end(&log->manifest.damage));
}

/* For a segment that is about to be truncated at `good`. */
static int note_lost_records(const struct pass *p, const struct rw_log_open_args *args)
{
    struct rw_log *log = p->log;
    if (!log->is_replica || !log->resumes || p->next < p->mark || p->next >= p->below)
        return RW_OK;
    const int may_be_torn = rw_segment_may_be_torn_at(p->s->file, p->s->size, p->good);
    if (may_be_torn < 0)
        return may_be_torn;
    const struct rw_truncation_evidence evidence = {.is_epoch_denied = p->is_epoch_denied,
                                                    .epoch = p->scan.batch.leader_epoch,
                                                    .epochs_below = args->epochs_below,
                                                    .may_be_torn = may_be_torn};
    if (!rw_verdict_is_loss(&evidence))
        return RW_OK;
    rw_diag(log->env->diag, RW_WARN, "log",
            "an invalid batch is not an interrupted write; the replica may lack committed records",
            rw_kv_str("dir", log->dir), rw_kv_int("offset", p->next));
    rw_log_set_short(log, true);
    return rw_log_store_damage(log); /* before the truncation removes the evidence */
}

int rw_log_recover_segment(struct rw_log *log, struct rw_segment *s, int64_t next_base,
                           const struct rw_log_open_args *args, const struct rw_resume_point *point,
                           int64_t *ret_next, bool *ret_stop)
{
    struct pass p = {.log = log,
                     .s = s,
                     .next = s->base,
                     .below = next_base,
                     .trust = args->recovery_point,
                     .mark = rw_log_synced_mark(log, args),
                     .is_clean = args->clean,
                     .check = true,
                     .note = true};
    const uint64_t from = rw_resume_indexes(log, s, point);
    log->dir_changes++; /* else an old index could come back in place of the new one */
    if (from > 0 && from == point->position)
        p.next = point->offset;
    /* With nothing to read in the last segment, the sync in recover.c is enough. */
    int rc = from < s->size || next_base < INT64_MAX ? drop_cached_pages(&p, from) : RW_OK;
    if (!rc)
        rc = walk_segment(&p, from);
    if (rc)
        return rc;
    *ret_next = p.next;
    *ret_stop = p.below != next_base;
    const bool may_skip = !log->is_replica || p.below < INT64_MAX;
    if (p.lost && may_skip) {
        s->keep_tail = true;
        s->size = p.good;
    } else if (p.bad && p.next < p.mark && p.good == s->size && may_skip) {
        s->keep_tail = true; /* the last batch hides where it ended */
    } else if (p.good != s->size) {
        bool zeros;
        rc = rw_scan_is_zero(s->file, p.good, s->size, &zeros);
        if (!rc && !zeros)
            rc = note_lost_records(&p, args);
        if (rc)
            return rc;
        rw_diag(log->env->diag, zeros ? RW_INFO : RW_WARN, "log",
                zeros             ? "cutting off zeros behind the end"
                : p.next < p.mark ? "truncating the corrupt end of a segment"
                                  : "cutting off what a crash left unfinished",
                rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base),
                rw_kv_int("offset", p.next), rw_kv_uint("bytes", s->size - p.good));
        log->cut_bytes += zeros ? 0 : s->size - p.good;
        s->size = p.good; /* the file follows in recover.c */
        *ret_stop = true;
    }
    s->synced = 0;
    s->reserved = s->file_end = s->size;
    return rc;
}
