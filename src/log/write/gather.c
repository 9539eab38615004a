/*
 * Writes admitted batches to the active segment with one system call, then publishes them. Nothing
 * can fail after the write, and a partial write is cut off, so all batches are in the log or none.
 *
 * Invariant: what is gathered goes into the active segment as it is now, behind its end, in this
 * order. Nothing of it can be seen by anybody before it is written.
 */
#include "log/write/gather.h"

#include "base/assert.h"
#include "log/read/tail.h"

/*
 * Space is reserved in growing steps: small partitions stay small, large ones rarely ask. Writing
 * into reserved space takes a quarter less processor time than making room block by block (ext4),
 * so a segment that has grown large gets some without `preallocate`, too: an eighth of what it
 * holds.
 */
#define RESERVE_STEP_MIN (UINT64_C(1) << 20)
#define RESERVE_SHARE    8

const struct rw_batch *rw_gather_producer(const struct rw_gather *g, int64_t producer_id)
{
    for (size_t i = g->n; i-- > 0;)
        if (g->items[i].last.producer_id == producer_id)
            return &g->items[i].last;
    return NULL;
}

void rw_gather_add(struct rw_gather *g, const struct rw_gathered *item)
{
    RW_ASSERT(g->n < RW_GATHER_MAX);
    g->items[g->n] = *item;
    g->iov[g->n] = (struct rw_iov){item->append->bytes, item->append->n};
    g->bytes += item->append->n;
    g->batches += item->batches;
    g->n++;
}

static uint64_t reserve_step(const struct rw_log *log, const struct rw_segment *s)
{
    uint64_t step = log->config.preallocate ? s->size : s->size / RESERVE_SHARE;
    if (step < RESERVE_STEP_MIN)
        step = log->config.preallocate ? RESERVE_STEP_MIN : 0;
    return step > log->write.reserve_max ? log->write.reserve_max : step;
}

void rw_gather_reserve(struct rw_log *log, struct rw_segment *s, size_t n)
{
    uint64_t step = reserve_step(log, s);
    if (!step || s->size + n <= s->reserved)
        return;
    uint64_t to = s->size + n + step;
    /* Only what a full segment is sure to use: a roll has to free the rest, and waits for the disk
     * to discard it. */
    const int64_t sure =
        log->config.segment_bytes - (log->config.preallocate ? 0 : log->config.batch_bytes_max);
    if ((int64_t)(s->size + n) > sure)
        return;
    if (to > (uint64_t)sure)
        to = (uint64_t)sure;
    int rc = s->file->ops->reserve(s->file, to);
    if (rc == RW_OK)
        s->reserved = to;
    else if (rc == RW_E_UNSUPPORTED)
        log->write.reserve_max = 0;
    /* RW_E_FULL and the like: the write itself will say whether there is room. */
}

int rw_log_reserve(struct rw_log *log, uint64_t n)
{
    struct rw_segment *s = rw_log_active(log);
    if (s->size + n <= s->reserved)
        return RW_OK;
    int rc = s->file->ops->reserve(s->file, s->size + n);
    if (rc == RW_OK)
        s->reserved = s->size + n;
    /* A new leader epoch needs its entry, and all before it. */
    struct rw_file *entries = log->config.keep_reserved ? s->batches.file : NULL;
    return rc || !entries
               ? rc
               : entries->ops->reserve(entries, (uint64_t)s->batches.n * RW_ENTRY_BYTES + n / 4);
}

/*
 * Takes away what a failed write left behind the end, durably: the append is refused, and neither
 * may a crash bring it back in place of what comes next, nor may a recovery point pass a segment of
 * which a crash restores a longer one. The token, because of two syncs of one file that fails only
 * one hears of it.
 */
int rw_gather_cut_off(struct rw_log *log, struct rw_segment *s)
{
    uint64_t size = 0;
    int rc = s->file->ops->size(s->file, &size);
    const bool has_arrived = rc || size > s->size;
    if (!has_arrived && !s->batches.is_ahead)
        return RW_OK;
    rw_log_take_token(log);
    rc = rw_batch_index_cut(log, s, s->size);
    if (!rc && has_arrived) {
        rc = s->file->ops->truncate(s->file, s->size);
        s->reserved = s->file_end = s->size;
    }
    if (!rc && has_arrived)
        rc = s->file->ops->sync_full(s->file);
    if (rc)
        rw_log_fail(log, rc, "cutting off a torn append", atomic_load(&log->state.end));
    rw_log_give_token(log);
    return rc;
}

int rw_gather_write_failed(struct rw_log *log, struct rw_segment *s, int code)
{
    if (code != RW_E_FULL)
        rw_log_fail(log, RW_E_IO, "appending", atomic_load(&log->state.end));
    if (rw_gather_cut_off(log, s) != RW_OK)
        return RW_E_IO;
    return code == RW_E_FULL ? RW_E_FULL : RW_E_IO;
}

/* Calls `each` with the entry of every gathered batch, until it returns true. */
static bool any_entry(const struct rw_gather *g, uint64_t at,
                      bool (*each)(void *arg, const struct rw_entry *e), void *arg)
{
    for (const struct rw_gathered *item = g->items; item < g->items + g->n; item++) {
        struct rw_batch b = item->last;
        for (size_t done = 0; done < item->append->n; done += rw_batch_size(&b)) {
            const int rc = item->batches == 1 ? RW_OK
                                              : rw_batch_decode(item->append->bytes + done,
                                                                item->append->n - done, &b);
            RW_ASSERT(rc == RW_OK);
            const struct rw_entry e = rw_entry_of(&b, at + done);
            if (each(arg, &e))
                return true;
        }
        at += item->append->n;
    }
    return false;
}

static bool is_break(void *arg, const struct rw_entry *e)
{
    struct rw_entry *before = arg;
    const bool is = rw_entry_is_break(before, e);
    *before = *e;
    return is;
}

static bool add_entry(void *arg, const struct rw_entry *e)
{
    rw_entry_add(arg, e);
    return false;
}

/* A break's entry is written before its batch. */
static int write_breaks(const struct rw_gather *g, struct rw_segment *s)
{
    struct rw_entry before = s->batches.last;
    struct rw_buf entries = {0};
    if (!any_entry(g, s->size, is_break, &before))
        return RW_OK;
    (void)any_entry(g, s->size, add_entry, &entries);
    const int rc = entries.failed
                       ? RW_E_NOMEM
                       : rw_batch_index_write_ahead(g->log, s, rw_slice(entries.p, entries.n));
    rw_buf_deinit(&entries);
    return rc;
}

static int write_all(struct rw_gather *g, struct rw_segment *s, size_t zeros)
{
    struct rw_log *log = g->log;
    if (rw_fault_fires(log->env->fault, "log.append.before_write"))
        return rw_log_fail(log, RW_E_IO, "appending", atomic_load(&log->state.end));
    rw_gather_reserve(log, s, g->bytes);
    int rc = write_breaks(g, s);
    if (!rc)
        rc = rw_zeros_ahead_write(s, g->iov, g->n, g->bytes, zeros);
    if (rc == RW_E_NOMEM || rc == RW_E_LIMIT) /* nothing was written */
        return rc;
    return rc ? rw_gather_write_failed(log, s, rc) : RW_OK;
}

void rw_log_note_producer(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                          int64_t now_ms)
{
    if (batch->producer_id < 0)
        return;
    if (rw_batch_is_control(batch))
        rw_log_note_marker(log, batch, bytes, now_ms);
    else
        rw_producers_add(&log->write.producers, batch, now_ms);
}

/* Notes one batch of those that lie behind the end of the active segment, `at` bytes behind it.
 * Returns with the mutex held. */
static void index_written_batch(struct rw_log *log, const struct rw_batch *batch,
                                const uint8_t *bytes, size_t at, int64_t now_ms)
{
    struct rw_segment *s = rw_log_active(log);
    if (rw_segment_tails_full(s))
        rw_log_spill(log, s, false);
    rw_log_note_producer(log, batch, bytes, now_ms);
    rw_log_lock(log);
    rw_segment_note(s, batch, s->size + at, log->config.index_interval_bytes);
    const struct rw_entry entry = rw_entry_of(batch, s->size + at);
    rw_batch_index_add(&s->batches, &entry);
    rw_tail_add(log, batch, bytes, s->size + at);
    rw_log_note_epoch(log, batch);
}

/* Makes the append that lies behind the end of the active segment part of the log. Can not fail. */
static void publish(struct rw_log *log, const struct rw_gathered *item)
{
    const struct rw_append *a = item->append;
    size_t at = 0, last_at = a->n - rw_batch_size(&item->last);
    for (struct rw_batch batch; at < last_at; at += rw_batch_size(&batch)) {
        int rc = rw_batch_decode(a->bytes + at, a->n - at, &batch);
        RW_ASSERT(rc == RW_OK);
        index_written_batch(log, &batch, a->bytes + at, at, a->args.now_ms);
        rw_log_unlock(log);
    }
    index_written_batch(log, &item->last, a->bytes + last_at, last_at, a->args.now_ms);
    rw_log_publish(log, a->n, rw_batch_last_offset(&item->last) + 1);
    rw_log_unlock(log);
}

static int store(struct rw_gather *g)
{
    struct rw_log *log = g->log;
    struct rw_segment *s = rw_log_active(log);
    size_t zeros = 0;
    /* Mostly there is room and nothing due; that can be seen without the mutex, because only the
     * writer takes room away. */
    if (rw_epochs_room(&log->state.epochs) < g->batches ||
        rw_zeros_ahead_is_due(log, s, g->bytes)) {
        rw_log_lock(log);
        int rc = rw_log_reserve_epochs(log, g->batches);
        zeros = rw_zeros_ahead_bytes(log, s, g->bytes);
        rw_log_unlock(log);
        if (rc)
            return rc;
    }
    const int rc = rw_batch_index_make_room(log, s, g->batches);
    if (rc && rc != RW_E_FULL)
        return rc == RW_E_NOMEM ? rc : rw_log_fail(log, RW_E_IO, "writing a batch index", s->base);
    if (!g->is_written)
        return write_all(g, s, zeros);
    if (s->size + g->bytes > s->file_end)
        s->file_end = s->size + g->bytes;
    return RW_OK;
}

void rw_gather_write(struct rw_gather *g)
{
    int rc = g->n ? store(g) : RW_OK;
    if (g->n && !rc)
        rw_tail_prepare(g->log, g->bytes, g->batches, g->items[0].append->args.now_ms);
    for (size_t i = 0; i < g->n; i++) {
        struct rw_append *a = g->items[i].append;
        a->code = rc;
        if (rc)
            continue;
        publish(g->log, &g->items[i]);
        a->info.first_offset = g->items[i].first_offset;
        a->info.last_offset = rw_batch_last_offset(&g->items[i].last);
    }
    rw_gather_init(g, g->log);
    g->failed = rc;
}
