/*
 * Fetches a cursor's batches into its own memory, and checks each one's CRC before it is opened.
 * A cursor holds no segment between calls. How it reads depends on what it did before:
 *
 *   after a seek     One small read around the offset. If the batch is larger, the engine finds it,
 *                    and its records are added to the record index.
 *   in sequence      At the position where the last read ended, in growing steps.
 *   anything is odd  The engine finds the batch again, and says what is wrong with it.
 */
#include "lib/cursor.h"

#include <string.h>

#include "base/mem.h"
#include "batch/record.h"
#include "batch/run.h"
#include "lib/record_index.h"
#include "log/read/position.h"

enum {
    READ_PEEK = 6 << 10, /* an index interval, and a batch after it */
    READ_MIN = 16 << 10,
    READ_MAX = 128 << 10
};

int rollway_cursor_fail_corrupt(struct rollway_cursor *c)
{
    int64_t next;
    if (rw_log_skip_damage(c->log->log, c->offset, &next))
        next = rw_log_end(c->log->log);
    const int rc = rollway_end_reading(c->log);
    if (rc)
        return rc;
    return rollway_fail(c->log, RW_E_CORRUPT,
                        "the batch at offset %lld is damaged; intact records go on at offset %lld",
                        (long long)c->offset, (long long)next);
}

int rollway_cursor_reserve(struct rollway_cursor *c, size_t n)
{
    struct rollway_batches *b = &c->batches;
    if (n <= b->cap)
        return RW_OK;
    uint8_t *p = rw_realloc(b->p, n);
    if (!p)
        return RW_E_NOMEM;
    b->p = p;
    b->cap = n;
    return RW_OK;
}

static void discard_batches(struct rollway_batches *b)
{
    b->at = b->n = b->checked = b->position = 0;
}

/* ---- reading ---- */

static int read_around(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    int rc = rollway_cursor_reserve(c, READ_PEEK);
    if (!rc)
        rc = rw_log_peek(c->log->log, c->offset, b->p, READ_PEEK, &b->at, &b->n);
    b->located = b->at;
    return rc;
}

/* The rest of the last read is the beginning of the next batch. */
static int read_onward(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    const size_t kept = b->n - b->at; /* less than a batch */
    size_t n = b->ahead, got = 0;
    struct rw_batch next;
    /* Large batches are read one by one, so that only the next header has to be moved. */
    if (rw_batch_decode(b->p + b->at, kept, &next) == RW_OK && rw_batch_size(&next) > n / 4 &&
        rw_batch_size(&next) <= (size_t)c->log->config.batch_bytes_max)
        n = rw_batch_size(&next) - kept + RW_BATCH_HEADER_SIZE;
    memmove(b->p, b->p + b->at, kept);
    int rc = rollway_cursor_reserve(c, kept + n);
    if (!rc)
        rc = rw_log_read_position(c->log->log, c->offset - 1, b->position, b->p + kept, n, &got);
    b->at = b->checked = 0;
    b->n = got ? kept + got : 0;
    b->position += got;
    b->located = SIZE_MAX;
    return rc;
}

static int read_located(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    struct rw_log_range range;
    discard_batches(b);
    int rc = rw_log_read(c->log->log, c->offset, INT64_MAX, b->ahead, true, &range);
    if (rc || !range.n)
        return rc;
    rc = rollway_cursor_reserve(c, range.n);
    if (!rc)
        rc = rw_file_read_at(range.file, range.at, b->p, range.n, &b->n);
    b->position = range.at + b->n;
    b->located = 0;
    b->is_whole = true;
    rw_log_range_release(&range);
    return rc;
}

/* The base offset is outside of the CRC. Can the batch be what comes at the cursor's offset? */
static bool is_next(const struct rollway_cursor *c, const struct rw_batch *b)
{
    const int64_t last = rw_batch_last_offset(b);
    if (last < c->offset || last >= rw_log_end(c->log->log))
        return false;
    if (b->base_offset <= c->offset)
        return b->base_offset == c->offset || c->batches.at == c->batches.located;
    /* Among gaps, the engine has checked the header. */
    return c->batches.is_whole && !rw_log_is_contiguous(c->log->log);
}

/* Checks the run that begins at the next batch. False: there is none. */
static bool check_run(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    struct rw_batch first;
    const uint8_t *p = b->p + b->at;
    size_t n = b->n - b->at;
    b->checked = b->at;
    if (rw_batch_decode(p, n, &first) || !is_next(c, &first))
        return false;
    /* After a read around the offset, the first batch is usually the only one that is wanted. */
    if (b->at == b->located && !b->is_whole && rw_batch_size(&first) < n)
        n = rw_batch_size(&first);
    b->checked += rw_run_check(p, n, first.base_offset);
    return b->checked > b->at;
}

static void index_records(struct rollway_cursor *c)
{
    const struct rollway_batches *b = &c->batches;
    if (check_run(c))
        rollway_record_index_add(
            c->log, &(struct rollway_run){b->p, b->checked, b->position - b->n, c->cuts},
            c->offset);
}

static int read_batches(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    const bool has_sought = b->ahead == 0, is_mapped = c->log->options.map_segments;
    const bool is_contiguous = rw_log_is_contiguous(c->log->log);
    int rc = RW_OK;
    b->is_whole = false;
    b->ahead = b->ahead < READ_MIN ? READ_MIN : b->ahead < READ_MAX ? 2 * b->ahead : READ_MAX;
    if (b->position > 0 && b->at > 0 && is_contiguous)
        rc = read_onward(c);
    else
        discard_batches(b);
    /* A mapping serves only the records that the index has. */
    if (has_sought && (!is_mapped || c->log->options.read_only))
        rc = read_around(c);
    if (rc || b->n > 0)
        return rc;
    rc = read_located(c);
    if (!rc && b->n > 0 && has_sought && is_contiguous)
        index_records(c);
    return rc;
}

int rollway_cursor_load(struct rollway_cursor *c)
{
    const int64_t end = rw_log_end(c->log->log);
    /* The records up to the offset may be in the writer's buffer. Or a truncation has removed their
     * whole batch, and is about to append its beginning again. */
    const bool will_grow = !c->log->options.read_only || rollway_history_is_truncating(c->version);
    if (c->offset == end || (c->offset > end && will_grow))
        return 0;
    const int rc = read_batches(c);
    /* This comes after the read, so that it reveals any truncation that the read has followed. */
    const int ended = rollway_end_reading(c->log);
    if (!rc && !ended)
        return c->batches.n > 0;
    discard_batches(&c->batches);
    return ended                ? ended
           : rc == RW_E_CORRUPT ? rollway_cursor_fail_corrupt(c)
                                : rollway_fail_code(c->log, rc, "read");
}

/* ---- opening ---- */

static void open_in_run(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    rw_run_open(&c->records, b->p + b->at);
    b->at = (size_t)(c->records.end - b->p);
    c->run_end = c->batch_end = c->records.batch.base_offset + c->records.left;
    c->in_batch = true;
    rw_records_skip(&c->records, c->offset);
}

static int open_other(struct rollway_cursor *c, const struct rw_batch *batch)
{
    struct rollway_batches *b = &c->batches;
    const size_t size = rw_batch_size(batch);
    c->batch_end = rw_batch_last_offset(batch) + 1;
    /* Markers of transactions are not data. */
    if (rw_batch_is_control(batch)) {
        c->offset = c->batch_end;
    } else {
        const int rc = rw_records_open(&c->records, b->p + b->at, size);
        if (rc)
            return rc == RW_E_NOMEM ? rollway_fail_code(c->log, rc, "read")
                                    : rollway_cursor_fail_corrupt(c);
        rw_records_skip(&c->records, c->offset);
        c->in_batch = true;
    }
    b->at += size;
    return 1;
}

int rollway_cursor_next_batch(struct rollway_cursor *c)
{
    struct rollway_batches *b = &c->batches;
    struct rw_batch batch;
    if (b->at >= b->n)
        return 0;
    if (b->at < b->checked || check_run(c)) {
        open_in_run(c);
        return 1;
    }
    const int rc = rw_batch_check(b->p + b->at, b->n - b->at, &batch);
    if (!rc && is_next(c, &batch))
        return open_other(c, &batch);
    if (rc == RW_E_SHORT)
        return 0;
    /* Only the engine can tell corruption from a wrong guess at where the batch begins. */
    discard_batches(b);
    return rc && b->is_whole ? rollway_cursor_fail_corrupt(c) : 0;
}
