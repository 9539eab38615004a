/*
 * See tail.h. Batches are only added to a buffer, so a range may point into it without the mutex.
 * A full buffer is replaced by one that starts with its newer half, and lives on while ranges hold
 * it.
 *
 * Invariant: the tail has the last batches of the active segment, without a gap up to its end.
 */
#include "log/read/tail.h"

#include "base/assert.h"
#include "base/bisect.h"
#include "base/huge.h"
#include "log/read/read.h"

enum {
    APPEND_BYTES_MAX = 32 << 10, /* more is cheaper to send from the file than to copy */
    BYTES_MIN = 4 << 10,
    BYTES_MAX = 256 << 10,
    BYTES_A_PLACE = 128,
    /* A buffer doubles if it was filled faster, and halves if ten times more slowly. */
    FILL_MS = 50
};

struct place {
    int64_t last_offset;
    size_t end; /* in `bytes` */
};

struct rw_tail {
    struct rw_log_pool *pool;
    atomic_uint refs;
    bool is_fresh; /* [W] appended to since rw_log_age_tail() */
    int64_t made_ms;
    size_t capacity;
    uint8_t *bytes;
    /* [L] */
    int64_t first_offset;
    uint64_t at; /* of bytes[0] in the segment */
    size_t n;    /* places */
    struct place places[];
};

/* ---- memory ---- */

void *rw_log_pool_take(struct rw_log_pool *pool, size_t n)
{
    const bool fits = atomic_fetch_add(&pool->bytes, (int64_t)n) + (int64_t)n <= pool->bytes_max;
    void *p = fits ? rw_huge_alloc(n) : NULL;
    if (!p)
        atomic_fetch_sub(&pool->bytes, (int64_t)n);
    return p;
}

void rw_log_pool_give_back(struct rw_log_pool *pool, void *p, size_t n)
{
    rw_huge_free(p, n);
    atomic_fetch_sub(&pool->bytes, (int64_t)n);
}

static size_t size_of_buffer(size_t capacity)
{
    return sizeof(struct rw_tail) + capacity / BYTES_A_PLACE * sizeof(struct place) + capacity;
}

static struct rw_tail *tail_new(struct rw_log_pool *pool, size_t capacity, int64_t now_ms)
{
    struct rw_tail *t = rw_log_pool_take(pool, size_of_buffer(capacity));
    if (t)
        *t = (struct rw_tail){.pool = pool,
                              .refs = 1,
                              .is_fresh = true,
                              .made_ms = now_ms,
                              .capacity = capacity,
                              .bytes = (uint8_t *)(t->places + capacity / BYTES_A_PLACE)};
    return t;
}

void rw_tail_unref(struct rw_tail *t)
{
    if (t && atomic_fetch_sub_explicit(&t->refs, 1, memory_order_acq_rel) == 1)
        rw_log_pool_give_back(t->pool, t, size_of_buffer(t->capacity));
}

/* ---- the writer ---- */

static size_t start_of(const struct rw_tail *t, size_t i)
{
    return i > 0 ? t->places[i - 1].end : 0;
}

static bool fits(size_t capacity, size_t n, size_t batches)
{
    return n <= capacity && batches <= capacity / BYTES_A_PLACE;
}

static void replace(struct rw_log *log, struct rw_tail *fresh)
{
    struct rw_tail *old = log->read.tail;
    if (!old && !fresh)
        return;
    rw_log_lock(log);
    log->read.tail = fresh;
    rw_log_unlock(log);
    rw_tail_unref(old);
}

static size_t next_capacity(const struct rw_tail *old, size_t n, size_t batches, int64_t now_ms)
{
    size_t capacity = old ? old->capacity : BYTES_MIN;
    if (old && now_ms - old->made_ms < FILL_MS && capacity < BYTES_MAX)
        capacity *= 2;
    else if (old && now_ms - old->made_ms > 10 * (int64_t)FILL_MS && capacity > BYTES_MIN)
        capacity /= 2;
    while (capacity < BYTES_MAX && !fits(capacity / 4, n, batches))
        capacity *= 2;
    return capacity;
}

/* For readers that are a few appends behind. */
static void copy_newest(struct rw_tail *to, const struct rw_tail *from)
{
    const size_t end = start_of(from, from->n);
    size_t first = from->n;
    while (first > 0 &&
           fits(to->capacity / 2, end - start_of(from, first - 1), from->n - first + 1))
        first--;
    const size_t start = start_of(from, first);
    to->first_offset = first > 0 ? from->places[first - 1].last_offset + 1 : from->first_offset;
    to->at = from->at + start;
    memcpy(to->bytes, from->bytes + start, end - start);
    for (size_t i = first; i < from->n; i++)
        to->places[to->n++] =
            (struct place){from->places[i].last_offset, from->places[i].end - start};
}

void rw_tail_prepare(struct rw_log *log, size_t n, size_t batches, int64_t now_ms)
{
    struct rw_tail *old = log->read.tail, *fresh = NULL;
    if (old && n <= APPEND_BYTES_MAX &&
        fits(old->capacity, start_of(old, old->n) + n, old->n + batches)) {
        old->is_fresh = true;
        return;
    }
    /* Nothing is copied for a log whose end nobody has read since its last buffer was made. */
    if (log->read.pool && n <= APPEND_BYTES_MAX && atomic_load(&log->read.is_followed)) {
        atomic_store(&log->read.is_followed, false);
        fresh = tail_new(log->read.pool, next_capacity(old, n, batches, now_ms), now_ms);
    }
    if (fresh && old)
        copy_newest(fresh, old);
    replace(log, fresh);
}

void rw_tail_add(struct rw_log *log, const struct rw_batch *b, const uint8_t *bytes, uint64_t at)
{
    struct rw_tail *t = log->read.tail;
    if (!t)
        return;
    if (t->n == 0) {
        t->first_offset = b->base_offset;
        t->at = at;
    }
    const size_t start = start_of(t, t->n), end = start + rw_batch_size(b);
    RW_ASSERT(t->at + start == at && fits(t->capacity, end, t->n + 1));
    memcpy(t->bytes + start, bytes, end - start);
    t->places[t->n++] = (struct place){rw_batch_last_offset(b), end};
}

void rw_tail_drop(struct rw_log *log)
{
    replace(log, NULL);
}

void rw_log_use_pool(struct rw_log *log, struct rw_log_pool *pool)
{
    log->read.pool = pool;
}

bool rw_log_age_tail(struct rw_log *log)
{
    if (log->read.tail && !log->read.tail->is_fresh)
        rw_tail_drop(log);
    if (log->read.tail)
        log->read.tail->is_fresh = false;
    return log->read.tail != NULL;
}

/* ---- readers ---- */

static void note_followed(struct rw_log *log)
{
    if (!atomic_load_explicit(&log->read.is_followed, memory_order_relaxed))
        atomic_store(&log->read.is_followed, true);
}

void rw_tail_note_miss(struct rw_log *log, uint64_t behind)
{
    if (behind <= BYTES_MAX / 2)
        note_followed(log);
}

/* [L] Batches come into the tail before the end of the log passes them. */
static bool has(const struct rw_log *log, int64_t offset)
{
    const struct rw_tail *t = log->read.tail;
    return t && t->n > 0 && offset >= t->first_offset && offset < atomic_load(&log->state.end) &&
           offset <= t->places[t->n - 1].last_offset;
}

bool rw_tail_has(struct rw_log *log, int64_t offset)
{
    rw_log_lock(log);
    const bool is_there = has(log, offset);
    rw_log_unlock(log);
    return is_there;
}

/* The first batch that ends at or after the offset. */
static size_t find_place(const struct rw_tail *t, int64_t offset)
{
    return RW_BISECT(i, t->n, t->places[i].last_offset < offset);
}

/* [L] */
static struct rw_log_range find_range(struct rw_log *log, int64_t offset, int64_t below,
                                      size_t max_bytes, bool min_one)
{
    struct rw_tail *t = log->read.tail;
    struct rw_segment *s = rw_log_active(log);
    const size_t first = find_place(t, offset), stop = find_place(t, below),
                 start = start_of(t, first);
    size_t behind = first;
    while (behind < stop && t->places[behind].end - start <= max_bytes)
        behind++;
    if (behind == first && behind < stop && min_one)
        behind++;
    const size_t n = behind > first || behind >= stop ? start_of(t, behind) - start : max_bytes;
    if (n == 0)
        return (struct rw_log_range){.first_offset = -1, .more = behind < stop};
    struct rw_batch b;
    struct rw_file *file = NULL;
    int rc = rw_batch_decode(t->bytes + start, t->places[first].end - start, &b);
    if (!rc)
        rc = rw_cached_file_pin(s->file, &file); /* it is active, and so open */
    RW_ASSERT(rc == RW_OK);
    rw_segment_ref(s);
    atomic_fetch_add_explicit(&t->refs, 1, memory_order_relaxed);
    return (struct rw_log_range){
        .file = file,
        .at = t->at + start,
        .n = n,
        .bytes = t->bytes + start,
        .first_offset = b.base_offset,
        .next_offset = behind > first ? t->places[behind - 1].last_offset + 1 : offset,
        .empty_below = b.records_count ? 0 : rw_batch_last_offset(&b) + 1,
        .more = behind < stop,
        .hold = s,
        .tail = t};
}

bool rw_tail_read(struct rw_log *log, int64_t offset, int64_t below, size_t max_bytes, bool min_one,
                  struct rw_log_range *ret_range)
{
    rw_log_lock(log);
    const int64_t end = atomic_load(&log->state.end);
    const bool is_there = has(log, offset);
    if (is_there)
        *ret_range = find_range(log, offset, below < end ? below : end, max_bytes, min_one);
    rw_log_unlock(log);
    if (is_there)
        note_followed(log);
    return is_there;
}
