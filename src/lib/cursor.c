/*
 * Cursors: records in offset order, across segments, batches and corruption. cursor_load.c fetches
 * and checks the batches.
 *
 * Invariant: a cursor never passes over a record. If a truncation has removed records below its
 * offset, it fails until it is moved, because other records get those offsets (history.h).
 */
#include "lib/cursor.h"

#include "base/mem.h"
#include "batch/record.h"
#include "batch/run.h"
#include "lib/record_index.h"

enum { AGAIN_MAX = 100 }; /* truncations of the writer in a row, before corruption is believed */

static void forget_batches(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    b->at = b->n = b->checked = b->ahead = b->position = 0;
    c->in_batch = false;
    c->run_end = 0;
}

/* ---- the position ---- */

static bool is_outside(const struct rollway_log *log, int64_t offset)
{
    /* The first test spares a writer its lock. */
    return offset < rw_log_start(log->log) ||
           (offset > rw_log_end(log->log) && offset > rollway_log_end_offset(log));
}

int rollway_cursor_seek(struct rollway_cursor *c, int64_t offset)
{
    if (!c)
        return rollway_fail_null(NULL);
    struct rollway_log *log = c->log;
    const int rc = !log->options.read_only   ? RW_OK
                   : is_outside(log, offset) ? rollway_refresh(log)
                                             : rollway_end_reading(log);
    if (rc)
        return rc;
    const unsigned cuts = rollway_cuts(log);
    const uint64_t version = log->history.version;
    if (is_outside(log, offset))
        return rollway_fail(log, RW_E_RANGE, "offset %lld is outside of [%lld, %lld]",
                            (long long)offset, (long long)rw_log_start(log->log),
                            (long long)rollway_log_end_offset(log));
    c->offset = offset;
    c->cuts = cuts;
    c->version = version;
    forget_batches(c);
    return RW_OK;
}

static int fail_overtaken(const struct rollway_cursor *c, int64_t cut)
{
    const int code = c->offset > rollway_log_end_offset(c->log) ? RW_E_RANGE : RW_E_FENCED;
    return cut < 0 ? rollway_fail(c->log, code,
                                  "cannot continue at offset %lld: %s was replaced by another log",
                                  (long long)c->offset, c->log->dir)
                   : rollway_fail(c->log, code,
                                  "cannot continue at offset %lld: the log was truncated to offset "
                                  "%lld; read again from there",
                                  (long long)c->offset, (long long)cut);
}

/* What was read may be gone. The offset stays valid unless a truncation has passed it. */
static int outlive_cuts(struct rollway_cursor *c)
{
    const unsigned cuts = rollway_cuts(c->log);
    const uint64_t version = c->log->history.version;
    int64_t cut;
    forget_batches(c);
    const int rc = rollway_history_lowest(c->log, c->version, version, &cut);
    if (rc)
        return rollway_fail_code(c->log, rc, "reading the list of truncations");
    if (cut < c->offset)
        return fail_overtaken(c, cut);
    c->cuts = cuts;
    c->version = version;
    return RW_OK;
}

int rollway_cursor_new(struct rollway_log *log, int64_t offset, struct rollway_cursor **ret_cursor)
{
    if (!log || !ret_cursor)
        return rollway_fail_null(log);
    struct rollway_cursor *c = rw_zalloc(sizeof(*c));
    if (!c)
        return rollway_fail(log, RW_E_NOMEM, "out of memory");
    c->log = log;
    int rc = rollway_cursor_seek(c, offset);
    if (rc) {
        rollway_cursor_free(c);
        return rc;
    }
    *ret_cursor = c;
    return RW_OK;
}

/* It must not touch the log: Python frees a cursor with its iterator, also after the log's close.
 */
void rollway_cursor_free(struct rollway_cursor *c)
{
    if (!c)
        return;
    rw_os_dir_watch_close(&c->waiter.watch);
    rw_records_deinit(&c->records);
    rw_free(c->headers);
    rw_free(c->batches.p);
    rw_free(c);
}

int64_t rollway_cursor_offset(const struct rollway_cursor *c)
{
    return c ? c->offset : rollway_fail_null(NULL);
}

/* ---- any record ---- */

/* The record's headers are well-formed. */
static int export_record(struct rollway_cursor *c, const struct rw_record *r,
                         struct rollway_record *ret)
{
    size_t n = (size_t)r->headers_count;
    if (n > c->headers_cap) {
        struct rollway_header *p = rw_realloc_array(c->headers, n, sizeof(*p));
        if (!p) {
            forget_batches(c); /* so that the next call reads this record again */
            return rollway_fail_code(c->log, RW_E_NOMEM, "read");
        }
        c->headers = p;
        c->headers_cap = n;
    }
    struct rw_slice left = r->headers;
    struct rw_record_header h;
    for (size_t i = 0; i < n && rw_record_next_header(&left, &h) == 1; i++)
        c->headers[i] = (struct rollway_header){h.key.p, (size_t)h.key.n, h.value.p, h.value.n};
    *ret = (struct rollway_record){r->offset,  r->timestamp, r->key.p,   r->key.n,
                                   r->value.p, r->value.n,   c->headers, n};
    c->offset = r->offset + 1;
    return 1;
}

/* 1: the record index has the first record after a seek. 0: it does not. */
static int take_indexed(struct rollway_cursor *c, struct rollway_record *ret_record)
{
    struct rollway_batches *b = &c->batches;
    struct rw_record_parts v;
    int64_t timestamp;
    size_t n;
    while ((n = rollway_record_index_read(c->log, c->offset, b->p, b->cap, &timestamp)) > b->cap)
        if (rollway_cursor_reserve(c, n))
            return 0;
    const uint8_t *p = b->p;
    if (n == 0 || !rw_take_record(&p, p + n, &v))
        return 0;
    const int rc = rollway_end_reading(c->log);
    if (rc || rollway_cursor_was_cut(c))
        return rc;
    b->ahead = n;
    return export_record(c,
                         &(struct rw_record){.offset = c->offset,
                                             .timestamp = timestamp,
                                             .key = v.key,
                                             .value = v.value,
                                             .headers_count = v.headers_count,
                                             .headers = v.headers},
                         ret_record);
}

/* 1: the open batch has another record. 0: it has not. */
static int take_from_batch(struct rollway_cursor *c, struct rollway_record *ret_record)
{
    struct rw_record r;
    int rc;
    while ((rc = rw_records_next(&c->records, &r)) == 1)
        if (r.offset >= c->offset)
            return export_record(c, &r, ret_record);
    c->in_batch = false;
    c->run_end = 0;
    if (rc < 0) {
        forget_batches(c);
        return rollway_cursor_fail_corrupt(c);
    }
    if (c->offset < c->batch_end)
        c->offset = c->batch_end;
    return 0;
}

struct patience {
    int again, doubts;
    bool is_caught_up;
};

/* After the end or an error. 1: the caller tries again. Otherwise it is the caller's result. */
static int look_again(struct rollway_cursor *c, int code, struct patience *p)
{
    /* Beside a writer, it may be a truncation or deletion that was not heard of yet. */
    const bool doubts = (code == RW_E_CORRUPT || code == RW_E_NOT_FOUND) &&
                        c->log->options.read_only && p->again++ < AGAIN_MAX;
    if ((code < 0 && !doubts) || (code == 0 && p->is_caught_up))
        return code;
    const int rc = rollway_catch_up(c->log);
    if (rc)
        return rc;
    p->is_caught_up = !doubts;
    if (!doubts || rollway_cursor_was_cut(c))
        return 1;
    if (p->doubts++ == ROLLWAY_DOUBTS_MAX)
        return code;
    rollway_pause(c->log);
    forget_batches(c);
    return 1;
}

static __attribute__((noinline)) int take_any(struct rollway_cursor *c,
                                              struct rollway_record *ret_record)
{
    struct patience patience = {0};
    int rc = c->batches.ahead == 0 && !rollway_cursor_was_cut(c) ? take_indexed(c, ret_record) : 0;
    while (rc == 0) {
        if (rollway_cursor_was_cut(c) && (rc = outlive_cuts(c)) != RW_OK)
            return rc;
        rc = c->in_batch ? take_from_batch(c, ret_record) : 0;
        if (rc)
            return rc;
        rc = rollway_cursor_next_batch(c);
        if (rc == 0)
            rc = rollway_cursor_load(c);
        if (rc <= 0 && !rollway_cursor_was_cut(c) && (rc = look_again(c, rc, &patience)) <= 0)
            return rc;
        rc = 0;
    }
    return rc;
}

/* ---- the usual record: in a run, and without headers ---- */

int rollway_cursor_next(struct rollway_cursor *c, struct rollway_record *ret_record)
{
    if (!c || !ret_record)
        return rollway_fail_null(c ? c->log : NULL);
    struct rollway_batches *b = &c->batches;
    struct rw_records *r = &c->records;
    struct rw_record_parts v;
    if (c->offset >= c->run_end) {
        if (c->offset != c->run_end || b->at >= b->checked || !c->in_batch)
            return take_any(c, ret_record);
        rw_run_open(r, b->p + b->at);
        b->at = (size_t)(r->end - b->p);
        c->batch_end = c->run_end += r->left;
    }
    const uint8_t *p = r->at;
    if (rollway_cursor_was_cut(c) || !rw_take_near_record(&p, r->end, &v) || v.headers_count > 0 ||
        r->batch.base_offset + v.offset_delta != c->offset || (r->left == 1) != (p == r->end))
        return take_any(c, ret_record);
    r->at = p;
    r->left--;
    *ret_record = (struct rollway_record){
        .offset = c->offset++,
        .timestamp_ms = (int64_t)((uint64_t)r->batch.base_timestamp + (uint64_t)v.timestamp_delta),
        .key = v.key.p,
        .key_size = v.key.n,
        .value = v.value.p,
        .value_size = v.value.n};
    return 1;
}

/* ---- waiting ---- */

static int wait_for_append(struct rollway_cursor *c, int64_t until_us)
{
    struct rollway_log *log = c->log;
    struct rw_sync *sync = log->env->sync;
    int64_t now = rw_mono_us(log->env->clock);
    if (rollway_log_end_offset(log) > c->offset)
        return 1;
    rollway_lock_append(log);
    atomic_fetch_add(&log->waiters, 1);
    while (rollway_end(log) <= c->offset && !rollway_cursor_was_cut(c) && now < until_us) {
        (void)sync->wait(sync, log->grown, log->append,
                         until_us == INT64_MAX ? -1 : until_us - now);
        now = rw_mono_us(log->env->clock);
    }
    atomic_fetch_sub(&log->waiters, 1);
    const bool has_more = rollway_end(log) > c->offset;
    rollway_unlock_append(log);
    return has_more;
}

int rollway_cursor_wait(struct rollway_cursor *c, int timeout_ms)
{
    if (!c)
        return rollway_fail_null(NULL);
    struct rollway_log *log = c->log;
    const int64_t until_us =
        timeout_ms < 0 ? INT64_MAX : rw_mono_us(log->env->clock) + (int64_t)timeout_ms * 1000;
    for (;;) {
        int rc = log->options.read_only
                     ? rollway_wait_for_writer(log, &c->waiter, c->offset, c->cuts, until_us)
                     : wait_for_append(c, until_us);
        if (rc < 0 || !rollway_cursor_was_cut(c))
            return rc;
        if ((rc = outlive_cuts(c)) != RW_OK)
            return rc;
        if (rw_mono_us(log->env->clock) >= until_us)
            return rollway_log_end_offset(log) > c->offset;
    }
}
