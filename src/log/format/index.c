/*
 * What the two indexes share: a file of equal-sized ascending entries with a tail in memory, and
 * the search in it. Invariants: entries [0, file_n) lie in the file, as long as nobody else touches
 * it; the tail continues them.
 *
 * The search reads a block at a time and interpolates: relative offsets and positions grow evenly
 * in real logs, so that the first guess is nearly always in the right block; a bisection bounds the
 * worst case.
 */
#include "log/format/index.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"

#define BLOCK          1008 /* bytes per look into the file: whole entries of either size */
#define INTERPOLATIONS 4    /* guesses before falling back to bisection */

void rw_index_init(struct rw_index *x, uint32_t entry_size, uint64_t bytes_max)
{
    uint64_t max = bytes_max / entry_size;
    *x = (struct rw_index){
        .entry_size = entry_size,
        .max = (uint32_t)(max > INT32_MAX / entry_size ? INT32_MAX / entry_size : max)};
}

void rw_index_attach(struct rw_index *x, struct rw_file *file, uint32_t n)
{
    x->file = file;
    x->file_n = n;
    if (x->max < n)
        x->max = n;
    const struct rw_index_view v = rw_index_view(x);
    if (n && !rw_index_view_entry(&v, n - 1, x->last))
        memset(x->last, 0, sizeof(x->last));
}

void rw_index_deinit(struct rw_index *x)
{
    rw_file_close(x->file);
    rw_free(x->tail);
    *x = (struct rw_index){.entry_size = x->entry_size};
}

uint32_t rw_index_spill(struct rw_index *x)
{
    if (!x->tail_n || !x->file)
        return 0;
    uint64_t at = (uint64_t)x->file_n * x->entry_size;
    if (rw_file_write_at(x->file, at, x->tail, (size_t)x->tail_n * x->entry_size) == RW_OK)
        return x->tail_n;
    /* A piece of the tail may be there; when it can not be cut off, validation at the next open or
     * the next spill, which writes to the same place, deals with it. */
    (void)x->file->ops->truncate(x->file, at);
    return 0;
}

void rw_index_spilled(struct rw_index *x, uint32_t n)
{
    x->file_n += n;
    if (n)
        memcpy(x->last, x->tail + (size_t)(n - 1) * x->entry_size, x->entry_size);
    if (x->tail_n < RW_INDEX_TAIL) { /* the segment is being sealed */
        rw_free(x->tail);
        x->tail = NULL;
    }
    x->tail_n = 0;
    if (x->max < x->file_n)
        x->max = x->file_n;
}

int rw_index_add(struct rw_index *x, const uint8_t *entry)
{
    RW_ASSERT(x->tail_n < RW_INDEX_TAIL);
    if (!x->tail) {
        x->tail = rw_alloc_array(RW_INDEX_TAIL, x->entry_size);
        if (!x->tail)
            return RW_E_NOMEM;
    }
    memcpy(x->tail + (size_t)x->tail_n * x->entry_size, entry, x->entry_size);
    x->tail_n++;
    return RW_OK;
}

bool rw_index_view_entry(const struct rw_index_view *v, uint32_t i, uint8_t *ret_entry)
{
    size_t got = 0;
    return v->file &&
           rw_file_read_at(v->file, (uint64_t)i * v->entry_size, ret_entry, v->entry_size, &got) ==
               RW_OK &&
           got == v->entry_size;
}

bool rw_index_last(const struct rw_index *x, uint8_t *ret_entry)
{
    if (x->tail_n) {
        memcpy(ret_entry, x->tail + (size_t)(x->tail_n - 1) * x->entry_size, x->entry_size);
        return true;
    }
    const struct rw_index_view v = rw_index_view(x);
    return x->file_n && rw_index_view_entry(&v, x->file_n - 1, ret_entry);
}

/* How many of n ascending entries are <= value. */
static uint32_t count_below(const uint8_t *p, uint32_t n, uint32_t entry_size,
                            struct rw_index_field field, int64_t value)
{
    uint32_t lo = 0, hi = n;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2;
        if (rw_index_load(p + (size_t)mid * entry_size, field) <= value)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

bool rw_index_tail_find(const struct rw_index *x, struct rw_index_field field, int64_t value,
                        uint8_t *ret_entry)
{
    uint32_t n = count_below(x->tail, x->tail_n, x->entry_size, field, value);
    if (n)
        memcpy(ret_entry, x->tail + (size_t)(n - 1) * x->entry_size, x->entry_size);
    return n > 0;
}

/* Entries below lo are <= value, those from hi on are greater. */
struct search {
    const struct rw_index_view *v;
    struct rw_index_field field;
    int64_t value;
    uint32_t lo, hi;
    int64_t at_lo, at_hi; /* the values of entries lo - 1 and hi, estimated until they were seen */
    uint8_t best[RW_TIME_ENTRY_SIZE]; /* entry lo - 1 */
};

/* Reads the block that begins with entry `from`, in [lo, hi). */
static int search_block(struct search *s, uint32_t from)
{
    uint8_t p[BLOCK];
    const uint32_t size = s->v->entry_size, most = BLOCK / size;
    const uint32_t n = s->hi - from < most ? s->hi - from : most;
    size_t got = 0;
    int rc = rw_file_read_at(s->v->file, (uint64_t)from * size, p, (size_t)n * size, &got);
    if (rc || got < (size_t)n * size)
        return rc ? rc : RW_E_SHORT;
    uint32_t below = count_below(p, n, size, s->field, s->value);
    if (below) {
        memcpy(s->best, p + (size_t)(below - 1) * size, size);
        s->lo = from + below;
        s->at_lo = rw_index_load(s->best, s->field);
    }
    if (below < n) {
        s->hi = from + below;
        s->at_hi = rw_index_load(p + (size_t)below * size, s->field);
    }
    return RW_OK;
}

/* Where the block should begin that has the value somewhere in its middle, if the entries are
 * evenly spaced. */
static uint32_t guess(const struct search *s, int round)
{
    const uint32_t room = s->hi - s->lo, half = BLOCK / s->v->entry_size / 2;
    double share = 0.5;
    if (round < INTERPOLATIONS && s->at_hi > s->at_lo)
        share = ((double)s->value - (double)s->at_lo) / ((double)s->at_hi - (double)s->at_lo);
    uint32_t at = share <= 0 ? 0 : share >= 1 ? room - 1 : (uint32_t)(share * (double)room);
    return s->lo + (at > half ? at - half : 0);
}

int rw_index_view_find(const struct rw_index_view *v, struct rw_index_field field, int64_t value,
                       uint8_t *ret_entry)
{
    struct search s = {.v = v,
                       .field = field,
                       .value = value,
                       .hi = v->file ? v->n : 0,
                       .at_hi = rw_index_load(v->last, field)};
    /* Offsets and positions begin at 0, times do not. */
    int rc = s.hi && field.size == 8 ? search_block(&s, 0) : RW_OK;
    for (int round = 0; !rc && s.lo < s.hi; round++)
        rc = search_block(&s, guess(&s, round));
    if (rc || !s.lo)
        return rc;
    memcpy(ret_entry, s.best, v->entry_size);
    return 1;
}
