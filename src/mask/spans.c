/* See spans.h. */
#include "mask/spans.h"

#include <stdlib.h>
#include "base/mem.h"

void rw_spans_add(struct rw_spans *s, struct rw_span span)
{
    if (span.to <= span.from)
        return;
    struct rw_span *at = rw_array_grow(s->at, s->n, &s->cap, sizeof(*at));
    s->failed |= !at;
    if (at) {
        s->at = at;
        at[s->n++] = span;
    }
}

/* Of two that begin together, the longer one comes first, and says how they are written. */
static int compare_spans(const void *x, const void *y)
{
    const struct rw_span *a = x, *b = y;
    if (a->from != b->from)
        return a->from - b->from;
    return a->to != b->to ? b->to - a->to : b->quoting - a->quoting;
}

void rw_spans_join(struct rw_spans *s, size_t first)
{
    if (s->n < first + 2)
        return;
    qsort(s->at + first, s->n - first, sizeof(*s->at), compare_spans);
    struct rw_span *last = s->at + first;
    for (const struct rw_span *next = last + 1; next < s->at + s->n; next++)
        if (next->from > last->to)
            *++last = *next;
        else if (next->to > last->to)
            last->to = next->to;
    s->n = (size_t)(last + 1 - s->at);
}

static void put_quote(struct rw_buf *out, int quoting)
{
    for (int i = 1; quoting > 0 && i < 1 << (quoting - 1); i++)
        rw_buf_add_u8(out, '\\');
    rw_buf_add_str(out, quoting > 0 ? "\"" : "");
}

void rw_spans_replace(const struct rw_spans *s, struct rw_str text, struct rw_buf *out)
{
    int32_t at = 0;
    for (size_t i = 0; i < s->n; at = s->at[i++].to) {
        rw_buf_add(out, text.p + at, (size_t)(s->at[i].from - at));
        put_quote(out, s->at[i].quoting);
        rw_buf_add_str(out, s->at[i].is_numbers ? "42,42,42" : RW_MASK_STARS);
        put_quote(out, s->at[i].quoting);
    }
    rw_buf_add(out, text.p + at, (size_t)(text.n - at));
}
