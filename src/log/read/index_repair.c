/*
 * Rebuilds both indexes of a segment from its batches when one is found damaged while the log is
 * open.
 *
 * When the batches themselves are damaged to their end, the index is not to blame, and stays.
 *
 * In place, for others search in the files meanwhile: readers believe no entry that does not lead
 * to its batch. Of the active segment the number of entries in the files stays, because the
 * writer's next ones go behind them.
 */
#include "log/read/read.h"

#include <string.h>

#define CHUNK (256u << 10)

struct mend {
    struct rw_log *log;
    struct rw_segment *s;
    struct rw_segment scratch; /* in memory only: notes the batches as an append does */
    struct rw_buf offsets, times;
    bool damaged; /* the segment's end can not be read */
};

static void take_tails(struct mend *m)
{
    struct rw_index *offsets = &m->scratch.offsets, *times = &m->scratch.times;
    if (offsets->tail_n)
        rw_buf_add(&m->offsets, offsets->tail, (size_t)offsets->tail_n * offsets->entry_size);
    if (times->tail_n)
        rw_buf_add(&m->times, times->tail, (size_t)times->tail_n * times->entry_size);
    offsets->tail_n = times->tail_n = 0;
}

static int collect(struct mend *m)
{
    struct rw_scan scan;
    int rc;
    rw_log_lock(m->log);
    const uint64_t size = m->s->size;
    const int64_t interval = m->log->config.index_interval_bytes;
    const size_t most = (size_t)m->log->config.index_bytes_max;
    rw_log_unlock(m->log);
    rw_log_scan(m->log, m->s, 0, size, INT64_MAX, NULL, CHUNK, &scan);
    while ((rc = rw_scan_next_readable(&scan)) == 1 && m->offsets.n < most) {
        if (rw_segment_tails_full(&m->scratch))
            take_tails(m);
        rw_segment_note(&m->scratch, &scan.batch, scan.at, interval);
    }
    rw_scan_deinit(&scan);
    m->damaged = rc == 0 && scan.next < size && m->offsets.n < most;
    take_tails(m);
    rw_segment_note_end(&m->scratch);
    take_tails(m);
    if (m->offsets.failed || m->times.failed)
        return RW_E_NOMEM;
    return rc < 0 ? rc : RW_OK;
}

/* Ends them before the writer's next entry (NULL: there is none yet), and makes them n: the last
 * one may come more than once, which says nothing new. Few or none do, for the batches are noted as
 * they were by the writer. */
static void fit(struct rw_buf *entries, size_t entry_size, struct rw_index_field field,
                const uint8_t *next, uint32_t n)
{
    uint8_t last[RW_TIME_ENTRY_SIZE] = {0};
    if (entries->n > n * entry_size)
        entries->n = n * entry_size;
    while (next && entries->n &&
           rw_index_load(entries->p + entries->n - entry_size, field) >= rw_index_load(next, field))
        entries->n -= entry_size;
    if (entries->n)
        memcpy(last, entries->p + entries->n - entry_size, entry_size);
    while (entries->n < n * entry_size && !entries->failed)
        rw_buf_add(entries, last, entry_size);
}

static int rewrite(const struct mend *m, struct rw_index *x, struct rw_index_field field,
                   struct rw_buf *entries)
{
    uint8_t last[RW_TIME_ENTRY_SIZE], next[RW_TIME_ENTRY_SIZE];
    rw_log_lock(m->log);
    const bool sealed = m->s->sealed, has_next = x->tail_n > 0;
    if (has_next)
        memcpy(next, x->tail, x->entry_size);
    struct rw_index_view v = rw_index_view(x);
    rw_log_unlock(m->log);
    if (!v.file)
        return RW_OK;
    if (!sealed)
        fit(entries, v.entry_size, field, has_next ? next : NULL, v.n);
    if (entries->failed)
        return RW_E_NOMEM;
    /* Past the cache, which would keep the file open for a sync. A repair that is lost is repeated.
     */
    int rc = rw_cached_file_pin(x->file, &v.file);
    if (rc)
        return rc;
    rc = rw_file_write_at(v.file, 0, entries->p, entries->n);
    if (!rc && sealed) {
        v.n = (uint32_t)(entries->n / v.entry_size);
        rw_log_lock(m->log);
        x->file_n = v.n;
        if (v.n)
            memcpy(x->last, entries->p + entries->n - v.entry_size, v.entry_size);
        rw_log_unlock(m->log);
        rc = v.file->ops->truncate(v.file, entries->n);
    }
    /* A disk that takes them and does not give them back. */
    if (!rc && v.n && !rw_index_view_entry(&v, v.n - 1, last))
        rc = RW_E_IO;
    rw_cached_file_unpin(x->file);
    return rc;
}

static int replace(struct mend *m)
{
    rw_diag(m->log->env->diag, RW_WARN, "log",
            "an index file was changed or can not be read: its entries are made again",
            rw_kv_str("dir", m->log->dir), rw_kv_int("segment", m->s->base));
    int rc = rewrite(m, &m->s->offsets, RW_OFFSET_FIELD, &m->offsets);
    return rc ? rc : rewrite(m, &m->s->times, RW_TIME_FIELD, &m->times);
}

void rw_log_repair_indexes(struct rw_log *log, struct rw_segment *s)
{
    if (log->read_only || atomic_exchange(&s->mending, true))
        return;
    struct mend m = {.log = log,
                     .s = s,
                     .scratch = {.base = s->base,
                                 .max_timestamp = -1,
                                 .max_timestamp_offset = -1,
                                 .first_timestamp = -1,
                                 .noted_timestamp = -1}};
    rw_index_init(&m.scratch.offsets, RW_OFFSET_ENTRY_SIZE, 0);
    rw_index_init(&m.scratch.times, RW_TIME_ENTRY_SIZE, 0);
    rw_buf_init(&m.offsets);
    rw_buf_init(&m.times);
    int rc = collect(&m);
    if (!rc && !m.damaged)
        rc = replace(&m);
    rw_index_deinit(&m.scratch.offsets);
    rw_index_deinit(&m.scratch.times);
    rw_buf_deinit(&m.offsets);
    rw_buf_deinit(&m.times);
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log",
                "the index could not be made again: reads of this segment are slow until the next "
                "start",
                rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base), rw_kv_code("error", rc));
    /* Else it is not tried again: each time would cost as much. */
    if (!rc && !m.damaged)
        atomic_store(&s->mending, false);
}
