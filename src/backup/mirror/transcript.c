/* See transcript.h. */
#include "backup/mirror/transcript.h"

#include "base/order.h"
#include "client/old_format.h"

enum {
    /* Smaller batches are joined, because each costs the cluster a request. */
    WHOLE_COMPRESSED_BYTES = 8 << 10,
    WHOLE_BYTES = 128 << 10,
    /* Or a topic that keeps its tombstones for a second could never be copied. */
    FIRST_COPY_MS = 3600 * 1000
};

const char *rw_mirror_stop_text(enum rw_mirror_stop stop)
{
    static const char *const texts[] = {
        [RW_MIRROR_GOES_ON] = "",
        [RW_MIRROR_TRUNCATED] = "the source was truncated or recreated, and ends before the copy",
        [RW_MIRROR_DIVERGED] =
            "the source was truncated or recreated, and has other records than the copy",
        [RW_MIRROR_UNVERIFIABLE] =
            "the source may have been truncated when its leader changed, and has since deleted all "
            "records that could be compared with the copy",
        [RW_MIRROR_OVERTAKEN] = "retention has overtaken the mirror: the source has deleted "
                                "records that the copy lacks",
        [RW_MIRROR_MISSED_TOMBSTONES] =
            "the mirror was down or behind for longer than the source keeps its tombstones "
            "(delete.retention.ms), so the copy may have keys that were deleted",
        [RW_MIRROR_OLD_FORMAT] = RW_OLD_FORMAT_TEXT,
        [RW_MIRROR_DAMAGED] = "the source's next batch is corrupt"};
    return texts[stop];
}

void rw_transcript_resume(struct rw_transcript *t, int64_t start, int64_t end, int64_t now_ms)
{
    if (t->last.offset < 0)
        t->began_empty_ms = t->rules.safe_ms = now_ms;
    if (end < t->end)
        t->stop = RW_MIRROR_TRUNCATED;
    else if (t->rules.has_diverged && t->last.offset >= 0 && start > t->last.offset)
        t->stop = RW_MIRROR_DIVERGED;
    else if (t->rules.keeps_start && t->last.offset >= 0 && start > t->end)
        t->stop = RW_MIRROR_OVERTAKEN;
    else if (t->may_be_truncated && t->last.offset >= 0 && start > t->end)
        t->stop = RW_MIRROR_UNVERIFIABLE;
    else
        t->stop = RW_MIRROR_GOES_ON;
    t->at = rw_max(start, t->last.offset >= 0 ? t->last.offset : t->end);
    if (!t->stop && t->last.offset < start)
        t->last.offset = -1;
}

/* ---- below the copy's end, where compaction may have gone further on either side ---- */

static void compare_record(struct rw_transcript *t, const struct rw_record *r)
{
    const bool is_last = r->offset == t->last.offset;
    const bool is_same = t->rules.has_masks ? r->timestamp == t->last.timestamp
                                            : rw_backup_record_crc(r) == t->last.crc;
    if (is_last ? !is_same : !t->rules.is_compacted)
        t->stop = RW_MIRROR_DIVERGED;
    else if (is_last)
        t->last.offset = -1;
}

/* The source has no further record below `offset`. */
static void advance(struct rw_transcript *t, int64_t offset)
{
    const bool lacks_last = t->last.offset >= 0 && t->last.offset < offset;
    if (!t->stop && lacks_last && (!t->rules.is_compacted || t->rules.has_diverged))
        t->stop = RW_MIRROR_DIVERGED;
    if (t->stop)
        return;
    if (lacks_last)
        t->last.offset = -1;
    t->at = rw_max(t->at, offset);
}

/* ---- from the copy's end on ---- */

/* Offsets below `end` are empty. Only one that was not copied can have been a missed tombstone. */
static void judge_gap(struct rw_transcript *t, int64_t end, int64_t now_ms)
{
    if (!t->stop && t->rules.is_compacted && end > rw_max(t->at, t->end) &&
        now_ms - t->rules.safe_ms > t->rules.tombstone_ms &&
        (!t->began_empty_ms || now_ms - t->began_empty_ms > FIRST_COPY_MS))
        t->stop = RW_MIRROR_MISSED_TOMBSTONES;
}

static void pass_gap(struct rw_transcript *t, int64_t end, int64_t now_ms)
{
    judge_gap(t, end, now_ms);
    advance(t, end);
}

static int add_records(struct rw_transcript *t, struct rw_transcriber *by,
                       const struct rw_fetched_batch *f)
{
    struct rw_record r;
    int rc = rw_records_open(&by->records, f->bytes.p, f->bytes.n);
    while (rc >= 0 && !t->stop && (rc = rw_records_next(&by->records, &r)) == 1) {
        if (r.offset > t->at)
            pass_gap(t, r.offset, by->now_ms);
        if (r.offset != t->at)
            continue;
        if (r.offset < t->end)
            compare_record(t, &r);
        else if ((rc = rw_batcher_add_record(&by->batcher, &f->header, &r)) != RW_OK)
            return rc;
        t->at += !t->stop;
    }
    if (rc == RW_E_NOMEM)
        return rw_client_no_memory(by->batcher.err);
    if (rc < 0)
        t->stop = RW_MIRROR_DAMAGED;
    pass_gap(t, rw_batch_last_offset(&f->header) + 1, by->now_ms);
    return RW_OK;
}

/* Behind a gap that would need an empty batch, the records get a new batch that spans it. */
static bool stays_whole(const struct rw_transcript *t, const struct rw_batcher *batcher,
                        const struct rw_batch *b)
{
    return b->base_offset >= t->at && b->base_offset == rw_batcher_exact_end(batcher) &&
           b->records_count > b->last_offset_delta && !(b->attributes & RW_ATTR_DELETE_HORIZON) &&
           rw_batch_size(b) >= (rw_batch_codec(b) ? WHOLE_COMPRESSED_BYTES : WHOLE_BYTES);
}

static int add_batch(struct rw_transcript *t, struct rw_transcriber *by,
                     const struct rw_fetched_batch *f)
{
    /* The gap marker of another copy may span offsets that compaction has removed. */
    const bool is_marker = f->kind == RW_FETCHED_CONTROL;
    pass_gap(t, is_marker ? rw_batch_last_offset(&f->header) : f->header.base_offset, by->now_ms);
    if (!t->stop && f->kind != RW_FETCHED_COMMITTED &&
        rw_gap_note(&by->batcher.gap, &f->header, f->bytes))
        t->stop = RW_MIRROR_DAMAGED;
    if (t->stop)
        return RW_OK;
    if (f->kind == RW_FETCHED_COMMITTED && !stays_whole(t, &by->batcher, &f->header))
        return add_records(t, by, f);
    advance(t, rw_batch_last_offset(&f->header) + 1);
    return f->kind == RW_FETCHED_COMMITTED
               ? rw_batcher_add_whole(&by->batcher, &f->header, f->bytes)
               : RW_OK;
}

int rw_transcript_add(struct rw_transcript *t, struct rw_transcriber *by,
                      struct rw_fetch_cursor batches, int64_t next, int64_t last_stable_offset)
{
    struct rw_fetched_batch f;
    int read = 0, rc = RW_OK;
    rw_batcher_begin(&by->batcher, t->end);
    while (!rc && !t->stop && (read = rw_fetch_cursor_next(&batches, &f)) == 1)
        rc = add_batch(t, by, &f);
    if (rc)
        return rc;
    if (read < 0)
        t->stop = read == RW_E_UNSUPPORTED ? RW_MIRROR_OLD_FORMAT : RW_MIRROR_DAMAGED;
    pass_gap(t, next, by->now_ms);
    if (t->at >= last_stable_offset)
        t->began_empty_ms = 0;
    /* While more is to come, a gap waits for the record or the marker that ends it. */
    const bool has_more = !t->stop && t->at < last_stable_offset;
    t->end = has_more ? rw_batcher_exact_end(&by->batcher) : rw_max(t->end, t->at);
    return rw_batcher_reach(&by->batcher, t->end);
}
