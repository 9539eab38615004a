/* Filling a task's page: from the spans of a piece, or from the end of a log that is followed. */
#include <inttypes.h>
#include <stdlib.h>
#include "base/mem.h"
#include "search/run/columns.h"
#include "search/run/read_ahead.h"

enum { PAGE_IS_FULL = 1, FOLLOW_OFFSETS_PER_TURN = 100000, HIT_BYTES_PER_PACKED = 4 };
enum { CONTEXT_BLOCKS_BYTES_MAX = 32 << 20 }; /* beyond the memory for its lines */

static struct rw_hit view_of(const struct rw_task *t, const struct rw_record *raw)
{
    return (struct rw_hit){.row = {t->source.topic, t->source.partition, *raw, false},
                           .rank = {.partition = t->target->position, .offset = raw->offset}};
}

static inline struct rw_hit ranked_view(const struct rw_task *t)
{
    const struct rw_query *q = t->run->query;
    struct rw_hit hit = view_of(t, &t->record.raw);
    struct rw_rank *rank = &hit.rank;
    rank->ms = t->record.raw.timestamp;
    rank->ns = (int32_t)((rw_search_record_time_ns(&t->record) % 1000000 + 1000000) % 1000000);
    if (!q->ascending)
        *rank = (struct rw_rank){~rank->ms, ~rank->ns, ~rank->partition, ~rank->offset};
    return hit;
}

static int collect_in_order(struct rw_task *t)
{
    const struct rw_query *q = t->run->query;
    struct rw_hit hit = ranked_view(t);
    const struct rw_rank *rank = &hit.rank;
    if (!rw_rank_before(t->run->cursor, *rank))
        return RW_OK;
    if (rw_rank_before(*rank, t->span->soonest))
        t->span->soonest = *rank;
    if (rw_rank_before(t->span->latest, *rank))
        t->span->latest = *rank;
    if (t->page.by_field) {
        hit.ascending = q->ascending;
        hit.sort_text = rw_search_record_get(&t->record, q->sort);
        hit.sort_number = rw_search_field_is_level(q->sort)
                              ? (int)rw_search_record_level(&t->record)
                              : rw_text_quantity(hit.sort_text);
    }
    if (t->ahead.n_max && !rw_page_add(&t->ahead, &hit))
        return RW_E_NOMEM;
    return rw_page_add(&t->page, &hit) ? RW_OK : RW_E_NOMEM;
}

/* Reads ahead if it has been read before and a later page will need it yet again. */
static void begin_span(struct rw_task *t, struct rw_span *span, size_t share)
{
    t->reads_again = rw_rank_before(span->latest, RW_RANK_LAST);
    if (t->reads_again && rw_rank_before(t->page.cutoff, span->latest)) {
        const int64_t bytes =
            rw_min(HIT_BYTES_PER_PACKED * (int64_t)share + 1, (int64_t)t->page.bytes_max);
        t->ahead = (struct rw_page){SIZE_MAX / 2, (size_t)bytes, .cutoff = RW_RANK_LAST};
    }
    t->span = span;
    span->soonest = RW_RANK_LAST;
    span->latest = RW_RANK_FIRST;
}

static int read_span(struct rw_task *t, struct rw_piece *p, struct rw_span *span)
{
    const size_t share = (size_t)(t->run->ahead_bytes_per_offset * (double)(span->to - span->from));
    if (!t->is_in_span)
        begin_span(t, span, share);
    /* Compaction may have begun since the page before. */
    const int rc = span->end_row && rw_log_is_contiguous(t->source.log) && !t->is_in_span
                       ? rw_columns_read_rows(t, p->columns, span, collect_in_order)
                       : rw_task_scan(t, p, span->from, span->to, collect_in_order);
    if (t->is_in_span)
        return rc;
    rw_page_settle(&t->ahead);
    rw_free(span->ahead);
    span->ahead = rw_read_ahead_new(&t->ahead, share);
    rw_page_deinit(&t->ahead);
    return rc;
}

static bool is_in_memory(const struct rw_span *span, struct rw_rank cutoff)
{
    return span->ahead && (rw_rank_before(cutoff, span->ahead->end) ||
                           rw_rank_before(span->latest, span->ahead->end));
}

/* Rows stay until the cursor has passed them, because the page may yet drop them. */
static int read_from_memory(struct rw_task *t, struct rw_span *span)
{
    span->soonest = span->ahead->end;
    for (struct rw_unpack rows = span->ahead->rows; rows.n > 0;) {
        const struct rw_record raw = rw_read_ahead_next(&rows);
        rw_search_record_set(&t->record, t->source.topic, t->source.partition, &raw);
        const struct rw_hit hit = ranked_view(t);
        if (!rw_rank_before(t->run->cursor, hit.rank)) {
            span->ahead->rows = rows;
            continue;
        }
        if (rw_rank_before(hit.rank, span->soonest))
            span->soonest = hit.rank;
        if (rw_rank_before(t->page.cutoff, hit.rank))
            break;
        if (raw.offset >= rw_source_start(&t->source) && !rw_page_add(&t->page, &hit))
            return RW_E_NOMEM;
    }
    return RW_OK;
}

static int by_soonest(const void *a, const void *b)
{
    const struct rw_span *x = a, *y = b;
    int order = rw_rank_compare(x->soonest, y->soonest);
    return order ? order : (x->from > y->from) - (x->from < y->from);
}

void rw_piece_tidy_spans(struct rw_piece *p, struct rw_rank cursor)
{
    size_t n = 0;
    for (size_t i = 0; i < p->n_spans; i++)
        if (rw_rank_before(cursor, p->spans[i].latest))
            p->spans[n++] = p->spans[i];
        else
            rw_free(p->spans[i].ahead);
    p->n_spans = n;
    if (n > 1)
        qsort(p->spans, n, sizeof(*p->spans), by_soonest);
}

int rw_task_read_rows(struct rw_task *t, struct rw_piece *p)
{
    struct rw_page *page = &t->page;
    int rc = p->has_spans ? RW_OK : rw_task_find_spans(t, p);
    if (!t->is_in_span && !t->part) {
        rw_piece_tidy_spans(p, t->run->cursor);
        t->next_span = 0;
    }
    for (; !rc && t->next_span < rw_task_end_span(t, p); t->next_span++) {
        struct rw_span *span = &p->spans[t->next_span];
        if (!t->is_in_span && rw_rank_before(page->cutoff, span->soonest))
            break;
        if (!t->is_in_span && is_in_memory(span, page->cutoff)) {
            rc = read_from_memory(t, span);
        } else {
            t->progress.granules_read += p->stripe_to > 0 && !t->is_in_span && !span->end_row;
            rc = read_span(t, p, span);
        }
        if (t->is_in_span)
            return rc;
        if (page->n >= page->n_max && page->n - page->sorted > page->n_max / 4)
            rw_page_settle(page);
    }
    return rc;
}

/* The blocks of one context have to be at hand together. */
static int read_context(struct rw_task *t, struct rw_hit *hit, size_t *ret_bytes)
{
    const int rc = rw_task_read_context(t, hit, ret_bytes);
    const size_t held = rw_fetched_bytes(&t->fetched);
    if (rc == RW_E_AGAIN && held > CONTEXT_BLOCKS_BYTES_MAX + t->run->args.memory_bytes)
        return rw_err_set(&t->err, RW_E_TOO_BIG,
                          "the context of offset %" PRId64 " is too large: ask for fewer lines",
                          hit->row.raw.offset);
    if (!rc && !rw_fetched_has_room(&t->fetched))
        rw_fetched_drop(&t->fetched, NULL);
    return rc;
}

int rw_task_end_page(struct rw_task *t)
{
    struct rw_page *page = &t->page;
    if (t->next_hit == 0)
        rw_page_settle(page);
    for (; (t->run->query->before || t->run->query->after) && t->next_hit < page->n;
         t->next_hit++) {
        struct rw_hit *hit = page->hits[t->next_hit];
        size_t bytes = 0;
        const int rc = read_context(t, hit, &bytes);
        if (rc)
            return rc;
        page->bytes += bytes;
        t->hits_bytes += hit->bytes += bytes;
        if (t->hits_bytes >= page->bytes_max && t->next_hit + 1 < page->n)
            rw_page_overflow(page, t->next_hit + 1);
    }
    return RW_OK;
}

/* ---- following ---- */

static int collect_by_offset(struct rw_task *t)
{
    const struct rw_hit hit = view_of(t, &t->record.raw);
    if (!rw_page_add(&t->page, &hit))
        return RW_E_NOMEM;
    return t->page.n >= t->page.n_max || t->page.bytes >= t->page.bytes_max ? PAGE_IS_FULL : RW_OK;
}

int rw_task_follow(struct rw_task *t)
{
    const int64_t from = t->target->followed;
    t->followed = from + rw_min(t->followed - from, FOLLOW_OFFSETS_PER_TURN);
    int rc = t->has_read ? RW_OK : rw_task_scan(t, NULL, from, t->followed, collect_by_offset);
    if (rc < 0 && !t->has_paused)
        rw_fetched_drop_used_blocks(&t->fetched);
    if (rc < 0)
        return rc;
    t->has_read = true;
    if (rc == PAGE_IS_FULL)
        t->followed = t->record.raw.offset + 1;
    rc = rw_task_end_page(t);
    if (!rc && t->page.overflowed)
        t->followed = t->page.hits[t->page.n - 1]->row.raw.offset + 1;
    return rc;
}
