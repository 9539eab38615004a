/*
 * See direct.h. Only whole blocks that hold nothing but new bytes go past the page cache; the parts
 * of a block before and behind them are written as usual. So no acknowledged byte is written again,
 * and the file needs no padding.
 */
#include "log/write/direct.h"

#include "base/huge.h"
#include "log/write/gather.h"

enum { GROW_BYTES = 64 << 10 };

static size_t to_next_block(uint64_t at)
{
    return (size_t)(-at % RW_DIRECT_BLOCK);
}

void rw_log_direct_deinit(struct rw_log_direct *d)
{
    if (d->memory)
        rw_log_pool_give_back(d->pool, d->memory, d->capacity);
    *d = (struct rw_log_direct){.pool = d->pool};
}

static size_t capacity_for(size_t needed)
{
    if (needed >= RW_HUGE_PAGE_BYTES / 2)
        return needed + -needed % RW_HUGE_PAGE_BYTES;
    return needed + (needed < GROW_BYTES ? 0 : GROW_BYTES);
}

static bool make_room(struct rw_log_direct *d, size_t n)
{
    const size_t needed = n + 2 * (size_t)RW_DIRECT_BLOCK;
    if (needed <= d->capacity)
        return true;
    const size_t capacity = capacity_for(needed);
    rw_log_direct_deinit(d);
    d->memory = rw_log_pool_take(d->pool, capacity);
    d->capacity = d->memory ? capacity : 0;
    return d->memory != NULL;
}

/* Recovery would keep these bytes after a crash, so they are checked before they are written. */
static bool continues_segment(const struct rw_log *log, const uint8_t *bytes, size_t n,
                              int64_t now_ms)
{
    int64_t next = atomic_load(&log->state.end), max_timestamp = -1;
    const struct rw_entry *last = &rw_log_active(log)->batches.last;
    struct rw_batch b;
    if (rw_entry_end_offset(last) != next || rw_entry_end_at(last) != rw_log_active(log)->size)
        return false;
    for (size_t at = 0; at < n; at += rw_batch_size(&b)) {
        if (rw_batch_check(bytes + at, n - at, &b) || b.base_offset != next ||
            b.leader_epoch != last->epoch)
            return false;
        next = rw_batch_last_offset(&b) + 1;
        if (b.max_timestamp > max_timestamp)
            max_timestamp = b.max_timestamp;
    }
    return n > 0 && rw_log_has_room(log, n) &&
           !rw_log_should_roll(log, 0, n, now_ms, max_timestamp, next - 1);
}

bool rw_log_direct_begin(struct rw_log_direct *d, struct rw_log *log, const uint8_t *bytes,
                         size_t n, int64_t now_ms)
{
    struct rw_segment *s = rw_log_active(log);
    if (rw_log_state(log) || log->write.is_appending || !make_room(d, n) ||
        !continues_segment(log, bytes, n, now_ms))
        return false;
    d->log = log;
    d->bytes = d->memory + to_next_block((uintptr_t)d->memory) + s->size % RW_DIRECT_BLOCK;
    d->n = n;
    d->at = s->size;
    d->now_ms = now_ms;
    memcpy(d->bytes, bytes, n);
    rw_gather_reserve(log, s, n);
    log->write.is_appending = true;
    return true;
}

/* Retention may change the list meanwhile, but not its last segment. */
static struct rw_segment *segment_of(const struct rw_log_direct *d)
{
    rw_log_lock(d->log);
    struct rw_segment *s = rw_log_active(d->log);
    rw_log_unlock(d->log);
    return s;
}

void rw_log_give_up_pages(struct rw_log *log, size_t n)
{
    rw_log_lock(log);
    struct rw_segment *s = rw_log_active(log);
    const uint64_t synced = s->synced;
    rw_log_unlock(log);
    const uint64_t span = synced < 4 * (uint64_t)n ? synced : 4 * (uint64_t)n;
    if (span > 0)
        s->file->ops->advise(s->file, synced - span, span, false);
}

static int write_blocks(struct rw_log *log, struct rw_segment *s, uint64_t at, const uint8_t *p,
                        size_t n)
{
    const int rc = s->file->ops->write_direct(s->file, at, p, n);
    if (rc != RW_E_UNSUPPORTED)
        return rc;
    rw_log_give_up_pages(log, n);
    return rw_file_write_at(s->file, at, p, n);
}

int rw_log_direct_write(struct rw_log_direct *d)
{
    struct rw_segment *s = segment_of(d);
    const size_t head = to_next_block(d->at) < d->n ? to_next_block(d->at) : d->n,
                 blocks = (d->n - head) / RW_DIRECT_BLOCK * RW_DIRECT_BLOCK, done = head + blocks;
    int rc = head ? rw_file_write_at(s->file, d->at, d->bytes, head) : RW_OK;
    if (!rc && blocks)
        rc = write_blocks(d->log, s, d->at + head, d->bytes + head, blocks);
    if (!rc && done < d->n)
        rc = rw_file_write_at(s->file, d->at + done, d->bytes + done, d->n - done);
    if (rc == RW_OK)
        return RW_OK;
    rc = rw_gather_write_failed(d->log, s, rc);
    d->log->write.is_appending = false;
    return rc;
}

int rw_log_direct_commit(struct rw_log_direct *d)
{
    struct rw_append a = {.bytes = d->bytes, .n = d->n, .args.now_ms = d->now_ms};
    const int rc = rw_log_append_written(d->log, &a);
    d->log->write.is_appending = rc != RW_OK;
    return rc;
}

void rw_log_direct_undo(struct rw_log_direct *d)
{
    (void)rw_gather_cut_off(d->log, segment_of(d));
    d->log->write.is_appending = false;
}
