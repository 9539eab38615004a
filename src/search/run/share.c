/*
 * A packed hit is its place in the order, then its rows: the match and its context. Shares number
 * their partitions differently, so topic and partition stand in for the number in a rank.
 */
#include "search/run/share.h"

#include "base/mem.h"
#include "search/run/read_ahead.h"
#include "search/run/state.h"

enum { CHUNK_BYTES = 64 << 10 };

void rw_run_pack_rows(const struct rw_run *run, struct rw_buf *out)
{
    const struct rw_search_row *row = run->rows;
    struct rw_buf rows = {0};
    for (size_t i = 0; i < run->hits_taken; i++) {
        const struct rw_hit *hit = run->page.hits[i];
        rows.n = 0;
        for (size_t k = 0; k < hit->n_rows; k++, row++) {
            rw_pack_number(&rows, row->context);
            rw_read_ahead_pack(&rows, &row->raw);
        }
        rw_pack_text(out, hit->row.topic);
        rw_buf_add_u8(out, 0); /* who prints rows takes the topic for a C string */
        rw_pack_number(out, (uint64_t)hit->row.partition);
        rw_pack_number(out, (uint64_t)hit->rank.ms);
        rw_pack_number(out, (uint32_t)hit->rank.ns);
        rw_pack_text(out, hit->sort_text);
        rw_pack_double(out, hit->sort_number);
        rw_pack_text(out, rw_text_of(rw_packed(&rows)));
    }
    out->failed |= rows.failed;
    rw_buf_deinit(&rows);
}

struct rw_slice rw_run_packed_totals(const struct rw_run *run)
{
    return run->packed_totals;
}

/* ---- merging ---- */

struct packed_hit {
    struct rw_str topic, sort_text, rows;
    int32_t partition, ns;
    int64_t ms;
    double sort_number;
};

static struct packed_hit unpack_hit(struct rw_unpack *in)
{
    struct packed_hit h = {.topic = rw_unpack_text(in)};
    if (in->n == 0 || *in->p != 0 || rw_unpack_number(in) != 0)
        rw_unpack_fail(in);
    h.partition = (int32_t)rw_unpack_number(in);
    h.ms = (int64_t)rw_unpack_number(in);
    h.ns = (int32_t)rw_unpack_number(in);
    h.sort_text = rw_unpack_text(in);
    h.sort_number = rw_unpack_double(in);
    h.rows = rw_unpack_text(in);
    return h;
}

/* As in a page. The two are never of one partition. */
static int compare_hits(const struct rw_query *q, const struct packed_hit *a,
                        const struct packed_hit *b)
{
    int order = q->sort.n > 0 ? rw_text_order(a->sort_text, a->sort_number, b->sort_text,
                                              b->sort_number, q->ascending)
                              : 0;
    if (!order)
        order = rw_rank_compare((struct rw_rank){.ms = a->ms, .ns = a->ns},
                                (struct rw_rank){.ms = b->ms, .ns = b->ns});
    if (order)
        return order;
    order = rw_text_compare(a->topic, b->topic);
    order = order ? order : (a->partition > b->partition) - (a->partition < b->partition);
    return q->ascending ? order : -order;
}

/* NULL: none has a hit, or one that has none may yet send a sooner one. */
static struct rw_share_rows *with_next_hit(const struct rw_run *run,
                                           struct rw_share_rows *const *shares, size_t n)
{
    const int direction = run->args.follow ? -1 : 1; /* a backlog comes oldest first */
    struct rw_share_rows *best = NULL;
    struct packed_hit soonest = {0};
    for (size_t i = 0; i < n; i++) {
        struct rw_unpack ahead = shares[i]->packed;
        if (ahead.n == 0 && !shares[i]->is_last && !run->args.follow)
            return NULL;
        if (ahead.n == 0)
            continue;
        const struct packed_hit hit = unpack_hit(&ahead);
        if (!best || direction * compare_hits(run->query, &hit, &soonest) < 0) {
            best = shares[i];
            soonest = hit;
        }
    }
    return best;
}

static size_t hits_beyond_limit(const struct rw_run *run, struct rw_share_rows *const *shares,
                                size_t n)
{
    const size_t limit =
        run->rows_left < run->args.page_rows ? run->rows_left : run->args.page_rows;
    size_t hits = 0;
    for (size_t i = 0; i < n; i++)
        for (struct rw_unpack in = shares[i]->packed; in.n > 0; hits++)
            unpack_hit(&in);
    return hits > limit ? hits - limit : 0;
}

static bool add_rows_of(struct rw_run *run, const struct packed_hit *hit)
{
    struct rw_unpack in = rw_unpack(rw_slice(hit->rows.p, (size_t)hit->rows.n));
    while (in.n > 0) {
        struct rw_search_row row = {hit->topic, hit->partition, .context = rw_unpack_number(&in)};
        row.raw = rw_read_ahead_next(&in);
        rw_run_add_row(run, &row);
    }
    return !in.failed;
}

size_t rw_run_merge_rows(struct rw_run *run, struct rw_share_rows *const *shares, size_t n,
                         bool is_backlog, const struct rw_search_row **ret_rows)
{
    size_t to_drop = is_backlog ? hits_beyond_limit(run, shares, n) : 0, bytes = 0;
    struct rw_share_rows *next;
    run->n_rows = 0;
    while ((run->args.follow || (run->rows_left > 0 && bytes < CHUNK_BYTES)) &&
           (next = with_next_hit(run, shares, n))) {
        const struct packed_hit hit = unpack_hit(&next->packed);
        if (to_drop > 0) {
            to_drop--;
            continue;
        }
        if (next->packed.failed || !add_rows_of(run, &hit))
            rw_run_fail(run, &(struct rw_err){RW_E_CORRUPT, "a broker's rows cannot be read"});
        bytes += (size_t)hit.rows.n;
        run->rows_left -= !run->args.follow;
        run->progress.matches++;
    }
    *ret_rows = run->rows;
    return rw_run_is_over(run) ? 0 : run->n_rows;
}

bool rw_run_has_enough_rows(const struct rw_run *run)
{
    return run->rows_left == 0 && !run->args.follow;
}

void rw_run_add_totals(struct rw_run *run, struct rw_buf *take_packed)
{
    struct rw_buf *grown = rw_realloc_array(run->shared, run->n_shared + 1, sizeof(*grown));
    if (!grown) {
        rw_run_out_of_memory(run);
        return;
    }
    run->shared = grown;
    run->shared[run->n_shared++] = *take_packed;
    rw_buf_init(take_packed);
}

void rw_run_add_position(struct rw_run *run, struct rw_str position)
{
    struct rw_err err;
    if (rw_run_read_position(run, position, &err))
        rw_run_fail(run, &err);
}

void rw_run_note_damage(struct rw_run *run, const struct rw_err *damage)
{
    run->damage = *damage;
}

/* Shares find more rows than the limit lets through. */
void rw_run_set_progress(struct rw_run *run, const struct rw_search_progress *sum)
{
    const uint64_t rows = run->progress.matches;
    run->progress = *sum;
    if (run->query->kind == RW_QUERY_ROWS)
        run->progress.matches = rows;
}
