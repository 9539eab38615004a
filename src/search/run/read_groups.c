/* Each piece's groups are cached under its offsets. Records never change under an offset, so a
 * cached result is stale only if its schemas have changed, and a dashboard whose time range moves
 * reads only its edges. A result is its notes (decoding.h), the number of records that did not
 * decode, and the totals. */
#include "search/detect.h"
#include "search/pack.h"
#include "search/result_store.h"
#include "search/run/state.h"

/* Results at an edge are hardly asked for again after this. */
enum { EDGE_TTL_MS = 60000 };
/* Fewer are read about as fast as a result is fetched from disk or Redis. */
enum { WORTH_STORING_GRANULES = 16 };

static int count_match(struct rw_task *t)
{
    rw_totals_add(&t->piece_totals, &t->record, 1, (uint64_t)t->record.line.n);
    return t->piece_totals.code;
}

/* From t->piece_totals into t->packed. */
static int pack_result(struct rw_task *t, const struct rw_piece *p)
{
    if (t->piece_totals.code)
        return t->piece_totals.code;
    struct rw_buf notes = {0};
    rw_decoding_write_notes(t->source.decoding, &notes);
    rw_buf_clear(&t->packed);
    rw_pack_text(&t->packed, rw_text_of(rw_packed(&notes)));
    rw_pack_number(&t->packed, p->undecoded);
    rw_totals_pack(&t->piece_totals, &t->packed);
    t->packed.failed |= notes.failed;
    rw_buf_deinit(&notes);
    return t->packed.failed || t->record.failed ? RW_E_NOMEM : RW_OK;
}

/* Into t->piece_totals. */
static int read_spans(struct rw_task *t, struct rw_piece *p)
{
    const size_t end = rw_task_end_span(t, p);
    int rc = RW_OK;
    if (!t->is_in_span && !t->part) {
        t->progress.granules_read += p->stripe_to ? p->n_spans : 0;
        t->next_span = 0;
    }
    while (!rc && t->next_span < end) {
        size_t last = t->next_span;
        while (last + 1 < end && p->spans[last + 1].from == p->spans[last].to)
            last++;
        rc = rw_task_scan(t, p, p->spans[t->next_span].from, p->spans[last].to, count_match);
        t->next_span = t->is_in_span ? t->next_span : last + 1;
    }
    return rc ? rc : t->piece_totals.code;
}

/* Into t->key. False: the result is not to be cached. */
static bool make_key(struct rw_task *t, const struct rw_piece *p)
{
    const struct rw_search_plan *plan = &t->run->plan;
    struct rw_source_key room;
    enum { KEY_BYTES_MAX = 512 << 10 }; /* the values of a subquery would fill the caches */
    if (t->run->args.no_cache || plan->query->stage || plan->result_key.n > KEY_BYTES_MAX ||
        (t->source.log && !rw_log_is_contiguous(t->source.log)))
        return false;
    const int has_schemas = rw_detect_schemas(&t->source);
    rw_source_key(&room, &t->source, RW_CACHE_RESULT, p->from, p->to, p->stripe_crc);
    rw_buf_clear(&t->key);
    rw_buf_add(&t->key, room.bytes, sizeof(room.bytes));
    rw_buf_add_u8(&t->key, RW_STRIPE_VERSION); /* older releases may share the store */
    rw_buf_add_u8(&t->key, has_schemas > 0);
    rw_buf_add_u8(&t->key, t->decoding.facts.exists);
    rw_buf_add_be64(&t->key, (uint64_t)rw_max(plan->min_ms, p->min_ms));
    rw_buf_add_be64(&t->key, (uint64_t)rw_min(plan->max_ms, p->max_ms));
    rw_buf_add(&t->key, plan->result_key.p, plan->result_key.n);
    return !t->key.failed && has_schemas >= 0;
}

/* 1, 0 or an error. */
static int result_holds(struct rw_task *t, struct rw_slice result)
{
    struct rw_unpack in = rw_unpack(result);
    const struct rw_str notes = rw_unpack_text(&in);
    return rw_decoding_check_notes(t->source.decoding, rw_slice(notes.p, (size_t)notes.n));
}

static void merge_result(struct rw_totals *totals, struct rw_piece *p, struct rw_slice result)
{
    struct rw_unpack in = rw_unpack(result);
    rw_unpack_text(&in);
    p->undecoded = rw_unpack_number(&in);
    rw_totals_merge(totals, rw_slice(in.p, in.n));
}

static int add_result(struct rw_task *t, struct rw_piece *p, struct rw_slice result)
{
    const uint64_t before = t->totals.records;
    merge_result(&t->totals, p, result);
    t->progress.matches += t->totals.records - before;
    return t->totals.code;
}

static bool is_at_edge(const struct rw_task *t, const struct rw_piece *p)
{
    return !p->stripe_to || t->run->plan.min_ms > p->min_ms || t->run->plan.max_ms < p->max_ms;
}

/* NULL: its result is kept in memory only. */
static struct rw_result_store *store_for(const struct rw_task *t, const struct rw_piece *p)
{
    return is_at_edge(t, p) || p->n_spans < WORTH_STORING_GRANULES ? NULL : t->run->args.store;
}

/* Puts t->packed under t->key. `store` may be NULL. */
static void keep_result(struct rw_task *t, const struct rw_piece *p, struct rw_result_store *store)
{
    const struct rw_slice key = rw_packed(&t->key), result = rw_packed(&t->packed);
    if (t->batches.damaged || rw_source_start(&t->source) > p->from)
        return;
    rw_cache_put(t->source.cache, key, result, is_at_edge(t, p) ? EDGE_TTL_MS : 0);
    if (store)
        rw_result_store_put(store, key, result);
}

static int read_and_keep(struct rw_task *t, struct rw_piece *p)
{
    struct rw_result_store *store = store_for(t, p);
    const struct rw_slice key = rw_packed(&t->key);
    const int stored = store && !t->is_in_span && rw_result_store_get(store, key, &t->packed)
                           ? result_holds(t, rw_packed(&t->packed))
                           : 0;
    if (stored < 0) {
        rw_piece_free_spans(p); /* they are found again after a wait */
        return stored;
    }
    t->progress.stripes_cached += (uint64_t)stored;
    int rc = RW_OK;
    if (stored)
        rw_totals_clear(&t->piece_totals);
    else if ((rc = read_spans(t, p)) == RW_OK)
        rc = pack_result(t, p);
    if (!rc)
        keep_result(t, p, stored ? NULL : store);
    return rc;
}

bool rw_task_has_result(struct rw_task *t, const struct rw_piece *p)
{
    struct rw_cached *cached = t->run->query->kind != RW_QUERY_ROWS && make_key(t, p)
                                   ? rw_cache_get(t->source.cache, rw_packed(&t->key))
                                   : NULL;
    rw_cached_release(cached);
    return cached != NULL;
}

static int read_whole(struct rw_task *t, struct rw_piece *p)
{
    const bool has_key = make_key(t, p);
    struct rw_cached *cached =
        has_key && !t->is_in_span ? rw_cache_get(t->source.cache, rw_packed(&t->key)) : NULL;
    int rc = cached ? result_holds(t, rw_slice(cached->p, cached->n)) : 0;
    if (rc != 1) {
        rw_cached_release(cached);
        cached = NULL;
    }
    if (rc < 0)
        return rc;
    rc = RW_OK;
    if (cached)
        t->progress.stripes_cached += p->stripe_to > 0;
    else if (t->is_in_span || (rc = rw_task_find_spans(t, p)) == RW_OK)
        rc = has_key ? read_and_keep(t, p) : read_spans(t, p);
    if (t->is_in_span)
        return rc;
    /* A task's first groups become its totals as they are, which spares building a second table. */
    if (!rc && !cached && (!has_key || (t->piece_totals.records && !t->totals.records))) {
        t->progress.matches += t->piece_totals.records;
        rc = rw_task_merge(t, &t->piece_totals);
    } else if (!rc) {
        rw_totals_clear(&t->piece_totals);
        rc = add_result(t, p, cached ? rw_slice(cached->p, cached->n) : rw_packed(&t->packed));
    }
    rw_totals_clear(&t->piece_totals);
    rw_cached_release(cached);
    return rc;
}

/* ---- a piece that is split ---- */

static int read_part(struct rw_task *t, struct rw_piece *p)
{
    int rc = read_spans(t, p);
    if (rc || (rc = pack_result(t, p)) != RW_OK)
        return rc;
    rw_totals_clear(&t->piece_totals);
    t->part->is_complete = !t->batches.damaged;
    t->part->result = t->packed;
    rw_buf_init(&t->packed);
    return RW_OK;
}

/* 1: they make a result that may be kept, and the task has met all their schemas. 0 or an error. */
static int parts_hold(struct rw_task *t, const struct rw_split *s)
{
    int rc = 1;
    for (size_t i = 0; rc == 1 && i < s->n_parts; i++)
        rc = s->parts[i].is_complete ? result_holds(t, rw_packed(&s->parts[i].result)) : 0;
    return rc;
}

static int join_parts(struct rw_task *t, struct rw_piece *p)
{
    const int may_keep = make_key(t, p) ? parts_hold(t, p->split) : 0;
    if (may_keep < 0)
        return may_keep;
    for (size_t i = 0; i < p->split->n_parts; i++) {
        struct rw_buf *result = &p->split->parts[i].result;
        if (result->n > 0)
            merge_result(&t->piece_totals, p, rw_packed(result));
        rw_buf_deinit(result);
    }
    const int rc = pack_result(t, p);
    rw_totals_clear(&t->piece_totals);
    if (!rc && may_keep)
        keep_result(t, p, store_for(t, p));
    return rc ? rc : add_result(t, p, rw_packed(&t->packed));
}

int rw_task_read_groups(struct rw_task *t, struct rw_piece *p)
{
    return t->part ? read_part(t, p) : p->split ? join_parts(t, p) : read_whole(t, p);
}
