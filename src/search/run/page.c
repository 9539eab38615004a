/* Hits are appended until there are twice too many, then sorted and cut. */
#include "search/run/page.h"

#include <stdlib.h>
#include "base/mem.h"
#include "line/text.h"

static const void *copy_to(uint8_t **at, const void *p, size_t n)
{
    *at += n;
    return p ? memcpy(*at - n, p, n) : NULL;
}

struct rw_hit *rw_hit_copy(const struct rw_hit *view)
{
    const struct rw_record *raw = &view->row.raw;
    const size_t sort_n = view->sort_text.n > 0 ? (size_t)view->sort_text.n : 0;
    const size_t bytes = sizeof(*view) + raw->key.n + raw->value.n + raw->headers.n + sort_n;
    struct rw_hit *hit = rw_alloc(bytes);
    if (!hit)
        return NULL;
    uint8_t *at = (uint8_t *)(hit + 1);
    *hit = *view;
    hit->bytes = bytes;
    hit->row.raw.key.p = copy_to(&at, raw->key.p, raw->key.n);
    hit->row.raw.value.p = copy_to(&at, raw->value.p, raw->value.n);
    hit->row.raw.headers.p = copy_to(&at, raw->headers.p, raw->headers.n);
    hit->sort_text.p = copy_to(&at, view->sort_text.p, sort_n);
    return hit;
}

void rw_hit_free(struct rw_hit *hit)
{
    while (hit) {
        struct rw_hit *next = hit->neighbours;
        rw_free(hit);
        hit = next;
    }
}

static void keep_first(struct rw_page *p, size_t n)
{
    while (p->n > n) {
        p->bytes -= p->hits[--p->n]->bytes;
        rw_hit_free(p->hits[p->n]);
    }
    p->sorted = n;
}

void rw_page_deinit(struct rw_page *p)
{
    keep_first(p, 0);
    rw_free(p->hits);
    *p = (struct rw_page){0};
}

static int by_rank(const void *a, const void *b)
{
    const struct rw_hit *const *x = a, *const *y = b;
    return rw_rank_compare((*x)->rank, (*y)->rank);
}

static int by_field(const void *a, const void *b)
{
    const struct rw_hit *x = *(const struct rw_hit *const *)a,
                        *y = *(const struct rw_hit *const *)b;
    int order =
        rw_text_order(x->sort_text, x->sort_number, y->sort_text, y->sort_number, x->ascending);
    return order ? order : by_rank(a, b);
}

static void reverse(struct rw_hit **from, struct rw_hit **last)
{
    for (; from < last; from++, last--) {
        struct rw_hit *hit = *from;
        *from = *last;
        *last = hit;
    }
}

/* A span is read by ascending offset, and mostly has its records in time order. So new hits come in
 * runs that are sorted or reversed, and that follow each other. False: they do not. */
static bool sort_by_reversing(struct rw_page *p)
{
    for (size_t from = p->sorted, to; from < p->n; from = to) {
        for (to = from + 1; to < p->n && rw_rank_before(p->hits[to]->rank, p->hits[to - 1]->rank);)
            to++;
        reverse(p->hits + from, p->hits + to - 1);
        if (from > 0 && rw_rank_before(p->hits[from]->rank, p->hits[from - 1]->rank))
            return false;
    }
    return true;
}

static void cut(struct rw_page *p, size_t n)
{
    keep_first(p, n);
    if (!p->by_field && n > 0)
        p->cutoff = p->hits[n - 1]->rank;
}

void rw_page_overflow(struct rw_page *p, size_t n)
{
    p->overflowed = true;
    cut(p, n);
}

void rw_page_settle(struct rw_page *p)
{
    size_t n = 0, bytes = 0;
    if (p->sorted < p->n && (p->by_field || !sort_by_reversing(p)))
        qsort(p->hits, p->n, sizeof(*p->hits), p->by_field ? by_field : by_rank);
    while (n < p->n && n < p->n_max && bytes < p->bytes_max &&
           !rw_rank_before(p->cutoff, p->hits[n]->rank))
        bytes += p->hits[n++]->bytes;
    if (n == p->n_max)
        cut(p, n);
    else if (n < p->n && bytes >= p->bytes_max)
        rw_page_overflow(p, n);
    else
        keep_first(p, n);
}

static bool append(struct rw_page *p, struct rw_hit *take_hit)
{
    struct rw_hit **hits = take_hit ? rw_array_grow(p->hits, p->n, &p->cap, sizeof(*hits)) : NULL;
    if (!hits) {
        rw_hit_free(take_hit);
        return false;
    }
    p->hits = hits;
    p->hits[p->n++] = take_hit;
    p->bytes += take_hit->bytes;
    return true;
}

bool rw_page_add(struct rw_page *p, const struct rw_hit *view)
{
    if (rw_rank_before(p->cutoff, view->rank) ||
        (p->by_field && p->sorted == p->n_max && by_field(&view, &p->hits[p->sorted - 1]) > 0))
        return true;
    if (!append(p, rw_hit_copy(view)))
        return false;
    if (p->n >= 2 * p->n_max || p->bytes >= 2 * p->bytes_max)
        rw_page_settle(p);
    return true;
}

bool rw_page_merge(struct rw_page *p, struct rw_page *from)
{
    bool complete = true;
    for (size_t i = 0; i < from->n; i++)
        complete &= append(p, from->hits[i]);
    from->n = from->bytes = from->sorted = 0;
    if (rw_rank_before(from->cutoff, p->cutoff))
        p->cutoff = from->cutoff;
    p->overflowed |= from->overflowed;
    rw_page_settle(p);
    return complete;
}

void rw_page_drop_first(struct rw_page *p, size_t n)
{
    if (n == 0)
        return;
    for (size_t i = 0; i < n; i++) {
        p->bytes -= p->hits[i]->bytes;
        rw_hit_free(p->hits[i]);
    }
    p->sorted = p->n -= n;
    memmove(p->hits, p->hits + n, p->n * sizeof(*p->hits));
}
