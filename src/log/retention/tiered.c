/* See tiered.h. */
#include "log/retention/tiered.h"

#include <string.h>
#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/format/producers_snapshot.h"
#include "log/handle.h"

/* `behind`: the bytes that follow it. */
static int64_t due_ms(struct rw_log *log, const struct rw_segment *s, uint64_t behind,
                      struct rw_log_lag lag)
{
    if (lag.ms == 0 || (lag.bytes >= 0 && behind >= (uint64_t)lag.bytes))
        return 0;
    const int64_t newest = lag.ms < 0 ? INT64_MAX : rw_log_newest_ms(log, s);
    return newest > INT64_MAX - rw_max(lag.ms, 0) ? INT64_MAX : newest + rw_max(lag.ms, 0);
}

void rw_log_backlog(struct rw_log *log, int64_t from, int64_t below, struct rw_log_lag lag,
                    int64_t now_ms, struct rw_log_backlog *ret_backlog)
{
    struct rw_log_backlog b = {.due_below = from, .first_end = INT64_MAX};
    const size_t first = rw_log_segment_at(log, from);
    const struct rw_segment *s = log->segments[first];
    const int64_t end = rw_log_segment_end(log, first);
    uint64_t behind = 0;
    for (size_t i = first + 1; i < log->segments_n; i++)
        behind += log->segments[i]->size;
    const double share = from <= s->base ? 1 : (double)(end - from) / (double)(end - s->base);
    b.bytes = behind + (from < end ? (uint64_t)rw_max((int64_t)((double)s->size * share), 1) : 0);
    for (size_t i = first; i + 1 < log->segments_n; i++) {
        const int64_t at_ms = due_ms(log, log->segments[i], behind, lag);
        const struct rw_segment *next = log->segments[i + 1];
        if (i == first) {
            b.first_end = next->base;
            b.first_due_ms = at_ms;
        }
        if (next->base > below || at_ms > now_ms)
            break;
        b.due_below = next->base;
        behind -= next->size;
    }
    *ret_backlog = b;
}

void rw_log_sync_first_snapshot(struct rw_log *log)
{
    struct rw_file *file = NULL;
    struct rw_path path;
    rw_log_lock(log);
    const int64_t base = log->segments[0]->base;
    const bool has_dropped = log->deleted_n > 0 && !log->deleted[log->deleted_n - 1]->renamed;
    rw_log_unlock(log);
    if (!has_dropped || rw_path_of(&path, log->dir, base, RW_SUFFIX_SNAPSHOT, NULL) ||
        rw_vfs_open(log->env->vfs, path.s, RW_OPEN_WRITE, &file))
        return;
    int rc = file->ops->sync_full(file);
    rw_file_close(file);
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (rc) /* a producer that is not known is let in */
        rw_diag(log->env->diag, RW_WARN, "log", "cannot sync a producer snapshot",
                rw_kv_str("path", path.s), rw_kv_code("error", rc));
}

int rw_log_read_snapshot(const struct rw_log *log, int64_t offset, struct rw_producers *ps)
{
    struct rw_buf bytes = {0};
    struct rw_path path;
    rw_producers_clear(ps);
    int rc = rw_path_of(&path, log->dir, offset, RW_SUFFIX_SNAPSHOT, NULL);
    if (!rc)
        rc = rw_file_load(log->env, path.s, &bytes);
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
    return offset <= log->manifest.replay_from;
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
    const struct rw_producers *now = &log->producers;
    struct rw_producers ps;
    int rc = RW_OK;
    rw_producers_init(&ps);
    *ret_has_file = rw_log_read_snapshot(log, offset, &ps) == RW_OK;
    for (size_t i = 0; i < now->cap && !rc; i++)
        if (now->slots[i] && now->slots[i]->epoch != RW_NO_PRODUCER_EPOCH)
            rc = add_producer(&ps, now->slots[i], offset);
    for (size_t i = rw_log_segment_at(log, offset); i < log->segments_n && !rc; i++)
        rc = add_aborted(&ps, &log->segments[i]->aborted, offset);
    if (!rc)
        rw_producers_snapshot_encode_all(&ps, out);
    rw_producers_deinit(&ps);
    return out->failed ? RW_E_NOMEM : rc;
}

/* After an open every producer seems to have been heard of just now, so the records' age counts. */
static bool may_repeat_below(struct rw_log *log, size_t i, int64_t now_ms)
{
    const struct rw_producers *ps = &log->producers;
    const int64_t since_ms = now_ms - RW_PRODUCERS_SILENT_MS;
    if (rw_log_newest_ms(log, log->segments[i - 1]) < since_ms)
        return false;
    for (size_t k = 0; k < ps->cap; k++)
        if (ps->slots[k] && ps->slots[k]->last_seen_ms >= since_ms &&
            batches_below(ps->slots[k], log->segments[i]->base) > 0)
            return true;
    return false;
}

bool rw_log_keep_producers(struct rw_log *log, size_t i, int64_t now_ms)
{
    const int64_t base = log->segments[i]->base;
    struct rw_buf bytes = {0};
    struct rw_path path;
    bool has_file;
    if (log->awaits_producers)
        return false;
    int rc = encode_producers_at(log, base, &bytes, &has_file);
    /* What a roll has left undone on a full disk: a crash may bring the segments back. */
    for (size_t k = 0; k < i && !rc; k++)
        if (log->segments[k]->aborted_unsaved)
            rc = rw_log_save_aborted_of(log, log->segments[k]);
    if (!rc)
        rc = rw_path_of(&path, log->dir, base, RW_SUFFIX_SNAPSHOT, NULL);
    if (!rc)
        rc = rw_file_replace(log->env, path.s, bytes.p, bytes.n, false);
    rw_buf_deinit(&bytes);
    if (!rc) /* or a close would write a poorer one over it */
        log->snapshot_at = rw_max(log->snapshot_at, base);
    const bool may_go = !rc || has_file || i == 0 || !may_repeat_below(log, i, now_ms);
    log->has_lost_producers &= !may_go;
    return may_go;
}

int rw_log_find_beginning(struct rw_log *log, int64_t offset, struct rw_buf *snapshot,
                          int64_t *ret_offset)
{
    const int64_t at =
        rw_max(log->segments[rw_log_segment_at(log, offset)]->base, atomic_load(&log->start));
    bool has_file;
    int rc = RW_OK;
    /* A replica that gets no snapshot reads the producers from the bucket. */
    if (!log->awaits_producers && rw_log_knows_producers_at(log, at))
        rc = encode_producers_at(log, at, snapshot, &has_file);
    if (!rc)
        *ret_offset = at;
    return rc;
}

/* The reset keeps a snapshot at the new end, and loads it. */
int rw_log_begin_at(struct rw_log *log, int64_t offset, struct rw_slice snapshot)
{
    struct rw_path path;
    int rc = rw_path_of(&path, log->dir, offset, RW_SUFFIX_SNAPSHOT, NULL);
    if (!rc)
        rc = snapshot.n ? rw_file_replace(log->env, path.s, snapshot.p, snapshot.n, true)
                        : rw_file_remove(log->env, path.s);
    return rc ? rc : rw_log_reset(log, offset);
}

/* ---- a snapshot that was lost ---- */

bool rw_log_has_lost_producers(const struct rw_log *log)
{
    return log->has_lost_producers;
}

void rw_log_await_producers(struct rw_log *log, bool awaits)
{
    log->awaits_producers = awaits;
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
            rc = prepend_batches(&log->producers, earlier->slots[i]);
    if (rc)
        return rc;
    log->awaits_producers = false;
    (void)rw_log_keep_producers(log, 0, 0); /* without the file, the next open asks again */
    return RW_OK;
}
