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

/* Into t->packed. */
static int read_spans(struct rw_task *t, struct rw_piece *p)
{
    int rc = RW_OK;
    if (!t->is_in_span) {
        t->progress.granules_read += p->stripe_to ? p->n_spans : 0;
        t->next_span = 0;
    }
    while (!rc && t->next_span < p->n_spans) {
        size_t last = t->next_span;
        while (last + 1 < p->n_spans && p->spans[last + 1].from == p->spans[last].to)
            last++;
        rc = rw_task_scan(t, p, p->spans[t->next_span].from, p->spans[last].to, count_match);
        t->next_span = t->is_in_span ? t->next_span : last + 1;
    }
    if (rc || (rc = t->piece_totals.code) != RW_OK)
        return rc;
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

/* Into t->key. False: the result is not to be cached. */
static bool make_key(struct rw_task *t, const struct rw_piece *p)
{
    const struct rw_search_plan *plan = &t->run->plan;
    struct rw_source_key room;
    if (t->run->args.no_cache || plan->query->stage || !rw_log_is_contiguous(t->source.log))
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

static int add_result(struct rw_task *t, struct rw_piece *p, struct rw_slice result)
{
    const uint64_t before = t->totals.records;
    struct rw_unpack in = rw_unpack(result);
    rw_unpack_text(&in);
    p->undecoded = rw_unpack_number(&in);
    rw_totals_merge(&t->totals, rw_slice(in.p, in.n));
    t->progress.matches += t->totals.records - before;
    return t->totals.code;
}

static int read_and_keep(struct rw_task *t, struct rw_piece *p)
{
    const struct rw_search_plan *plan = &t->run->plan;
    const bool at_edge = !p->stripe_to || plan->min_ms > p->min_ms || plan->max_ms < p->max_ms;
    struct rw_result_store *store =
        at_edge || p->n_spans < WORTH_STORING_GRANULES ? NULL : t->run->args.store;
    const struct rw_slice key = rw_packed(&t->key);
    const int stored = store && !t->is_in_span && rw_result_store_get(store, key, &t->packed)
                           ? result_holds(t, rw_packed(&t->packed))
                           : 0;
    if (stored < 0) {
        rw_piece_free_spans(p); /* they are found again after a wait */
        return stored;
    }
    t->progress.stripes_cached += (uint64_t)stored;
    const int rc = stored ? RW_OK : read_spans(t, p);
    if (rc || t->batches.damaged || rw_source_start(&t->source) > p->from)
        return rc;
    rw_cache_put(t->source.cache, key, rw_packed(&t->packed), at_edge ? EDGE_TTL_MS : 0);
    if (store && !stored)
        rw_result_store_put(store, key, rw_packed(&t->packed));
    return RW_OK;
}

bool rw_task_has_result(struct rw_task *t, const struct rw_piece *p)
{
    struct rw_cached *cached = t->run->query->kind != RW_QUERY_ROWS && make_key(t, p)
                                   ? rw_cache_get(t->source.cache, rw_packed(&t->key))
                                   : NULL;
    rw_cached_release(cached);
    return cached != NULL;
}

int rw_task_read_groups(struct rw_task *t, struct rw_piece *p)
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
    rw_totals_clear(&t->piece_totals);
    if (!rc)
        rc = add_result(t, p, cached ? rw_slice(cached->p, cached->n) : rw_packed(&t->packed));
    rw_cached_release(cached);
    return rc;
}

int rw_task_sum(struct rw_task *t)
{
    for (size_t i = 0; i < t->run->args.tasks_max; i++) {
        struct rw_totals *other = &t->run->tasks[i].totals;
        if (other == &t->totals)
            continue;
        rw_buf_clear(&t->packed);
        rw_buf_deinit(&t->run->tasks[i].packed);
        rw_totals_pack(other, &t->packed);
        rw_totals_clear(other);
        if (t->packed.failed)
            return RW_E_NOMEM;
        rw_totals_merge(&t->totals, rw_packed(&t->packed));
    }
    for (size_t i = 0; i < t->run->n_shared; i++)
        rw_totals_merge(&t->totals, rw_packed(&t->run->shared[i]));
    if (t->run->args.is_share) {
        rw_buf_clear(&t->packed);
        if (!t->totals.code)
            rw_totals_pack(&t->totals, &t->packed);
        const int rc = t->packed.failed ? RW_E_NOMEM : t->totals.code;
        rw_totals_clear(&t->totals);
        return rc;
    }
    rw_buf_deinit(&t->packed);
    return rw_totals_finish(&t->totals, t->run->started_ms, &t->groups, &t->n_groups);
}
