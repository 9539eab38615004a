/* Cuts a partition into pieces: its cold objects and stripes in the time range, and whatever has
 * no stripe. Offsets that are both in the bucket and on the disk are read from the disk. */
#include "base/mem.h"
#include "search/index/catalog.h"
#include "search/run/state.h"

enum { UNINDEXED_PIECE_BYTES = 4 << 20 };

int rw_pieces_add(struct rw_pieces *pieces, const struct rw_piece *piece)
{
    struct rw_piece *grown = rw_array_grow(pieces->at, pieces->n, &pieces->cap, sizeof(*grown));
    if (!grown)
        return RW_E_NOMEM;
    pieces->at = grown;
    grown[pieces->n++] = *piece;
    return RW_OK;
}

static int add_piece(struct rw_task *t, struct rw_piece p)
{
    p.target = t->target;
    p.soonest = rw_rank_soonest(p.min_ms, p.max_ms, t->run->query->ascending);
    t->progress.records_total += (uint64_t)(p.to - p.from);
    return rw_pieces_add(&t->surveyed, &p);
}

/* Pieces end at multiples of a power of two, so that the next search finds their results cached. */
static int add_unindexed(struct rw_task *t, int64_t from, int64_t to)
{
    const struct rw_run_partition *p = &t->target->partition;
    const int64_t start = t->source.fetched ? t->fetched.view->local_start : p->start;
    const uint64_t offsets = (uint64_t)rw_max(p->end - start, 0);
    const uint64_t pieces = rw_log_bytes(t->source.log) / UNINDEXED_PIECE_BYTES + 1;
    const int64_t mask = (int64_t)((UINT64_C(1) << rw_bits_width(offsets / pieces)) - 1);
    int rc = RW_OK;
    for (int64_t end; !rc && from < to; from = end) {
        end = rw_min(from | mask, to - 1) + 1;
        t->progress.records_unindexed += (uint64_t)(end - from);
        rc = add_piece(t, (struct rw_piece){
                              .from = from, .to = end, .min_ms = INT64_MIN, .max_ms = INT64_MAX});
    }
    return rc;
}

static int add_stripe(struct rw_task *t, const struct rw_stripe_header *h, int64_t from, int64_t to)
{
    t->progress.stripes++;
    if (h->max_ms < t->run->plan.min_ms || h->min_ms > t->run->plan.max_ms) {
        t->progress.stripes_outside++;
        t->progress.bytes_skipped += h->bytes;
        return RW_OK;
    }
    return add_piece(t, (struct rw_piece){.from = from,
                                          .to = to,
                                          .stripe_from = h->from,
                                          .stripe_to = h->to,
                                          .stripe_crc = h->crc,
                                          .min_ms = h->min_ms,
                                          .max_ms = h->max_ms});
}

/* The rows alone rule objects out by time. Moves *at to the local start. */
static int add_objects(struct rw_task *t, int64_t *at, int64_t end)
{
    const struct rw_cold_view *view = t->fetched.view;
    const struct rw_cold_row *row = NULL;
    int rc = RW_OK;
    end = rw_min(end, view->local_start);
    *at = rw_max(*at, view->start);
    while (!rc && *at < end && (rc = rw_fetched_row(&t->source, *at, &row)) == RW_OK) {
        const struct rw_cold_object *o = &row->object;
        const bool has_index = o->is_indexed && !t->run->args.no_index;
        const struct rw_piece piece = {.from = *at,
                                       .to = rw_min(row->to, end),
                                       .stripe_from = has_index ? o->name.from : 0,
                                       .stripe_to = has_index ? o->name.to : 0,
                                       .stripe_crc = o->tables_crc,
                                       .min_ms = o->min_ms,
                                       .max_ms = o->max_ms,
                                       .is_cold = true};
        const bool is_outside = o->max_ms < t->run->plan.min_ms || o->min_ms > t->run->plan.max_ms;
        t->progress.stripes += has_index;
        t->progress.stripes_outside += has_index && is_outside;
        t->progress.records_unindexed +=
            has_index || is_outside ? 0 : (uint64_t)(piece.to - piece.from);
        rc = is_outside ? RW_OK : add_piece(t, piece);
        *at = piece.to;
    }
    return rc;
}

int rw_task_survey(struct rw_task *t)
{
    const struct rw_run_partition *p = &t->target->partition;
    const int64_t end = rw_min(p->end, t->run->plan.to_offset);
    int64_t at = rw_max(p->start, t->run->plan.from_offset);
    struct rw_catalog catalog = {0};
    int rc = t->run->args.no_index ? RW_OK : rw_catalog_load(&catalog, &t->source);
    if (rc) {
        rw_catalog_deinit(&catalog);
        return rc;
    }
    if (t->source.fetched)
        rc = add_objects(t, &at, end);
    const uint64_t cold_unindexed = t->progress.records_unindexed;
    t->progress.partitions++;
    t->progress.stripes_damaged += catalog.unreadable;
    for (size_t i = 0; !rc && i < catalog.n && catalog.at[i].from < end && at < end; i++) {
        const struct rw_stripe_header *h = &catalog.at[i];
        if (h->to <= at)
            continue;
        rc = add_unindexed(t, at, h->from);
        if (!rc)
            rc = add_stripe(t, h, rw_max(at, h->from), rw_min(end, h->to));
        at = h->to;
    }
    if (!rc)
        rc = add_unindexed(t, at, end);
    t->index_is_incomplete = t->progress.records_unindexed > cold_unindexed;
    rw_catalog_deinit(&catalog);
    return rc;
}
