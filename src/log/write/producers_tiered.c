/* See producers_tiered.h. */
#include "log/write/producers_tiered.h"

#include <string.h>
#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/write/write.h"

int rw_log_read_snapshot(const struct rw_log *log, int64_t offset, struct rw_producers *ps)
{
    struct rw_buf bytes = {0};
    rw_producers_clear(ps);
    int rc = rw_segment_load_file(log->env, log->dir, offset, RW_SUFFIX_SNAPSHOT, &bytes);
    if (!rc)
        rc = rw_producers_snapshot_decode(ps, rw_slice(bytes.p, bytes.n));
    rw_buf_deinit(&bytes);
    return rc;
}

/*
 * ---- the producers at an offset ----
 *
 * The snapshot of a roll is not enough to go on without the segments before it. It has one batch of
 * a producer, where five may be repeated; a full disk has none, and recovery removes those above
 * the recovery point. But the writer knows every batch that may still be repeated.
 */

bool rw_log_knows_producers_at(const struct rw_log *log, int64_t offset)
{
    return offset <= log->state.manifest.replay_from;
}

static uint8_t batches_below(const struct rw_producer *p, int64_t offset)
{
    uint8_t n = 0;
    while (n < p->batches_n && p->batches[n].last_offset < offset)
        n++;
    return n;
}

/* The batches from the offset on will tell the rest, and all of a producer that has only such. */
static int add_producer(struct rw_producers *ps, const struct rw_producer *p, int64_t offset)
{
    const uint8_t n = batches_below(p, offset);
    const bool is_in_txn = p->txn_first_offset >= 0 && p->txn_first_offset < offset;
    if (n == 0 && (rw_producers_find(ps, p->id) || (p->batches_n > 0 && !is_in_txn)))
        return RW_OK;
    const int rc = rw_producers_reserve(ps, p->id);
    if (rc)
        return rc;
    struct rw_producer *to = rw_producers_find(ps, p->id);
    if (to->epoch == RW_NO_PRODUCER_EPOCH)
        to->coordinator_epoch = p->coordinator_epoch;
    to->epoch = p->epoch;
    to->last_seen_ms = p->last_seen_ms;
    to->batches_n = n;
    memcpy(to->batches, p->batches, sizeof(to->batches));
    if (is_in_txn && to->txn_first_offset < 0)
        rw_producers_open_txn(ps, to, p->txn_first_offset);
    return RW_OK;
}

/* A replay from the offset on makes these entries again, and must know where they begin. */
static int add_aborted(struct rw_producers *ps, const struct rw_txn_index *aborted, int64_t offset)
{
    for (size_t i = rw_txn_index_find(aborted, offset); i < aborted->n; i++) {
        const struct rw_aborted_txn *txn = &aborted->at[i];
        if (txn->first_offset >= offset)
            continue;
        const int rc = rw_producers_reserve(ps, txn->producer_id);
        if (rc)
            return rc;
        struct rw_producer *to = rw_producers_find(ps, txn->producer_id);
        if (to->epoch == RW_NO_PRODUCER_EPOCH)
            to->epoch = 0;
        if (to->txn_first_offset < 0)
            rw_producers_open_txn(ps, to, txn->first_offset);
    }
    return RW_OK;
}

/* *ret_has_file: an intact snapshot lies there. */
static int encode_producers_at(const struct rw_log *log, int64_t offset, struct rw_buf *out,
                               bool *ret_has_file)
{
    const struct rw_producers *now = &log->write.producers;
    struct rw_producers ps;
    int rc = RW_OK;
    rw_producers_init(&ps);
    *ret_has_file = rw_log_read_snapshot(log, offset, &ps) == RW_OK;
    for (size_t i = 0; i < now->cap && !rc; i++)
        if (now->slots[i] && now->slots[i]->epoch != RW_NO_PRODUCER_EPOCH)
            rc = add_producer(&ps, now->slots[i], offset);
    for (size_t i = rw_log_segment_at(log, offset); i < log->state.segments_n && !rc; i++)
        rc = add_aborted(&ps, &log->state.segments[i]->aborted, offset);
    if (!rc)
        rw_producers_snapshot_encode_all(&ps, out);
    rw_producers_deinit(&ps);
    return out->failed ? RW_E_NOMEM : rc;
}

/* After an open every producer seems to have been heard of just now, so the records' age counts. */
static bool may_repeat_below(struct rw_log *log, size_t i, int64_t now_ms)
{
    const struct rw_producers *ps = &log->write.producers;
    const int64_t since_ms = now_ms - RW_PRODUCERS_SILENT_MS;
    if (rw_log_newest_ms(log, log->state.segments[i - 1]) < since_ms)
        return false;
    for (size_t k = 0; k < ps->cap; k++)
        if (ps->slots[k] && ps->slots[k]->last_seen_ms >= since_ms &&
            batches_below(ps->slots[k], log->state.segments[i]->base) > 0)
            return true;
    return false;
}

bool rw_log_keep_producers(struct rw_log *log, size_t i, int64_t now_ms)
{
    const int64_t base = log->state.segments[i]->base;
    struct rw_buf bytes = {0};
    struct rw_path path;
    bool has_file;
    if (log->write.earlier == RW_PRODUCERS_AWAITED)
        return false;
    int rc = encode_producers_at(log, base, &bytes, &has_file);
    /* What a roll has left undone on a full disk: a crash may bring the segments back. */
    for (size_t k = 0; k < i && !rc; k++)
        if (log->state.segments[k]->aborted_unsaved)
            rc = rw_log_save_aborted_of(log, log->state.segments[k]);
    if (!rc)
        rc = rw_path_of(&path, log->dir, base, RW_SUFFIX_SNAPSHOT, NULL);
    if (!rc)
        rc = rw_file_replace(log->env, path.s, bytes.p, bytes.n, false);
    rw_buf_deinit(&bytes);
    if (!rc) /* or a close would write a poorer one over it */
        log->write.snapshot_at = rw_max(log->write.snapshot_at, base);
    const bool may_go = !rc || has_file || i == 0 || !may_repeat_below(log, i, now_ms);
    if (may_go)
        log->write.earlier = RW_PRODUCERS_KNOWN;
    return may_go;
}

int rw_log_find_beginning(struct rw_log *log, int64_t offset, struct rw_buf *snapshot,
                          int64_t *ret_offset)
{
    const int64_t at = rw_max(log->state.segments[rw_log_segment_at(log, offset)]->base,
                              atomic_load(&log->state.start));
    bool has_file;
    int rc = RW_OK;
    /* A replica that gets no snapshot reads the producers from the bucket. */
    if (log->write.earlier != RW_PRODUCERS_AWAITED && rw_log_knows_producers_at(log, at))
        rc = encode_producers_at(log, at, snapshot, &has_file);
    if (!rc)
        *ret_offset = at;
    return rc;
}

/* ---- a snapshot that was lost ---- */

bool rw_log_has_lost_producers(const struct rw_log *log)
{
    return log->write.earlier != RW_PRODUCERS_KNOWN;
}

void rw_log_await_producers(struct rw_log *log, bool awaits)
{
    log->write.earlier = awaits ? RW_PRODUCERS_AWAITED : RW_PRODUCERS_LOST;
}

/* Its transactions need nothing: those that began in the bucket have ended. */
static int prepend_batches(struct rw_producers *ps, const struct rw_producer *earlier)
{
    const int rc = rw_producers_reserve(ps, earlier->id);
    if (rc)
        return rc;
    struct rw_producer *p = rw_producers_find(ps, earlier->id);
    if (p->epoch == RW_NO_PRODUCER_EPOCH) {
        p->epoch = earlier->epoch;
        p->last_seen_ms = earlier->last_seen_ms;
    }
    uint8_t n = batches_below(earlier, p->batches_n ? p->batches[0].last_offset : INT64_MAX);
    for (; p->epoch == earlier->epoch && n > 0 && p->batches_n < RW_PRODUCER_BATCHES; n--) {
        memmove(p->batches + 1, p->batches, p->batches_n++ * sizeof(*p->batches));
        p->batches[0] = earlier->batches[n - 1];
    }
    return RW_OK;
}

int rw_log_take_producers(struct rw_log *log, const struct rw_producers *earlier)
{
    int rc = RW_OK;
    for (size_t i = 0; i < earlier->cap && !rc; i++)
        if (earlier->slots[i])
            rc = prepend_batches(&log->write.producers, earlier->slots[i]);
    if (rc)
        return rc;
    log->write.earlier = RW_PRODUCERS_LOST;
    (void)rw_log_keep_producers(log, 0, 0); /* without the file, the next open asks again */
    return RW_OK;
}
