/*
 * Which granules of a stripe have to be read. The indexes are asked from the cheapest to the
 * dearest: time, words, counts by facet, level and labels, columns. When the stripe turns out to be
 * damaged or gone, all it said is forgotten and its offsets are scanned.
 */
#include "base/mem.h"
#include "search/index/time_tree.h"
#include "search/pack.h"
#include "search/run/columns.h"

enum { UNINDEXED_SPAN_BYTES = 32 << 10 };
/* Fewer granules are read about as fast as a stripe's facets or level bitmaps. */
enum { WORTH_A_SECTION = 2 };

static int add_span(const struct rw_task *t, struct rw_piece *p, const struct rw_granule *g)
{
    struct rw_span *spans = rw_array_grow(p->spans, p->n_spans, &p->spans_cap, sizeof(*spans));
    if (!spans)
        return RW_E_NOMEM;
    p->spans = spans;
    spans[p->n_spans++] = (struct rw_span){
        rw_max(g->from, p->from), rw_min(g->to, p->to),
        rw_rank_soonest(g->min_ms, g->max_ms, t->run->query->ascending), .latest = RW_RANK_LAST};
    return RW_OK;
}

void rw_piece_free_spans(struct rw_piece *p)
{
    for (size_t i = 0; i < p->n_spans; i++)
        rw_free(p->spans[i].ahead);
    rw_piece_free_split(p);
    rw_columns_free(p->columns);
    p->columns = NULL;
    rw_free(p->spans);
    p->spans = NULL;
    p->n_spans = p->spans_cap = 0;
}

/* ---- words and times ---- */

/* Terms are also taken from decoded field values, which another parser may not have found. */
static const struct rw_filter *words_to_look_up(const struct rw_sieve *s)
{
    return s->is_foreign ? s->plan->compiled->required_unparsed : s->plan->required;
}

static struct rw_granule_set with_words(struct rw_sieve *s)
{
    struct rw_task *t = s->task;
    const struct rw_stripe_header *h = &s->stripe.header;
    struct rw_granule_set found;
    struct rw_source_key room;
    rw_source_key(&room, &t->source, RW_CACHE_POSTINGS, h->from, h->to, h->crc);
    rw_buf_clear(&t->packed);
    rw_buf_add(&t->packed, room.bytes, sizeof(room.bytes));
    const struct rw_buf *words = s->is_foreign ? &s->plan->unparsed_key : &s->plan->required_key;
    rw_buf_add(&t->packed, words->p, words->n);
    const bool use_cache = !t->run->args.no_cache && !t->packed.failed;
    struct rw_cached *cached =
        use_cache ? rw_cache_get(t->source.cache, rw_packed(&t->packed)) : NULL;
    if (cached) {
        memcpy(&found, cached->p, sizeof(found));
        rw_cached_release(cached);
        return found;
    }
    found = rw_candidates_find(&t->candidates, &s->stripe, words_to_look_up(s));
    if (use_cache && t->candidates.was_costly && !s->stripe.code)
        rw_cache_put(t->source.cache, rw_packed(&t->packed), rw_slice(&found, sizeof(found)), 0);
    return found;
}

static struct rw_granule_set find_candidates(struct rw_sieve *s)
{
    const struct rw_stripe_header *h = &s->stripe.header;
    struct rw_granule_set left = rw_granule_set_first(h->granules);
    if (h->min_ms < s->plan->min_ms || h->max_ms > s->plan->max_ms)
        left = rw_time_tree_find(&s->stripe, s->plan->min_ms, s->plan->max_ms);
    const unsigned in_time = rw_granule_set_count(&left);
    if (in_time && words_to_look_up(s)) {
        const struct rw_granule_set found = with_words(s);
        rw_granule_set_intersect(&left, &found);
    }
    s->task->progress.skipped_by_time += h->granules - in_time;
    s->task->progress.skipped_by_words += in_time - rw_granule_set_count(&left);
    return left;
}

static void use_level_bitmaps(struct rw_sieve *s)
{
    const unsigned levels = rw_sieve_levels(s);
    if (!(levels & RW_LEVELS_WITHOUT_BITMAP))
        rw_level_bitmaps_read(&s->stripe, levels, &s->task->offsets);
}

/* Takes out of `left` what levels and labels rule out or count. True: it has met damage. */
static bool use_counts(struct rw_sieve *s)
{
    struct rw_search_progress *progress = &s->task->progress;
    bool met_damage = false;
    for (size_t i = 0; rw_granule_set_next(&s->left, &i) && !s->stripe.code; i++) {
        const struct rw_granule g = rw_granule_read(&s->stripe, i);
        const bool is_outside = g.to <= s->piece->from || g.from >= s->piece->to;
        const enum rw_need need = is_outside ? RW_NOT_ASKED : rw_sieve_judge(s, &g);
        progress->skipped_by_labels += need == RW_SKIP;
        progress->granules_counted += need == RW_COUNT_ONLY;
        if (need != RW_READ)
            rw_granule_set_remove(&s->left, i);
        met_damage |= g.damaged && !is_outside;
    }
    return met_damage;
}

/* Gives a span to each granule of `left` that columns neither rule out nor count. Returns how many
 * of them have to be scanned. */
static size_t add_spans(struct rw_sieve *s)
{
    struct rw_search_progress *progress = &s->task->progress;
    struct rw_piece *p = s->piece;
    uint32_t lacking = 0;
    size_t to_scan = 0;
    struct rw_columns *c = rw_columns_open(s, &s->left, &lacking);
    for (size_t i = 0; rw_granule_set_next(&s->left, &i) && !s->stripe.code; i++) {
        const struct rw_granule g = rw_granule_read(&s->stripe, i);
        const enum rw_need need = c ? rw_columns_judge(c, s, i) : RW_READ;
        const bool has_rows = need == RW_COUNT_ONLY && c->matches;
        progress->skipped_by_columns += need == RW_SKIP;
        progress->granules_from_columns += need == RW_COUNT_ONLY;
        progress->bytes_skipped -= need == RW_READ ? g.bytes : 0;
        to_scan += need == RW_READ;
        if ((need == RW_READ || has_rows) && !s->stripe.code)
            s->stripe.code = add_span(s->task, p, &g);
        if (has_rows && !s->stripe.code) {
            p->spans[p->n_spans - 1].first_row = c->first_rows[i];
            p->spans[p->n_spans - 1].end_row = c->first_rows[i + 1];
        }
    }
    for (size_t i = 0; i < RW_SEARCH_COLUMNS_MAX; i++)
        progress->lacking_columns[i] += lacking >> i & 1 ? to_scan : 0;
    if (c && p->n_spans > to_scan) {
        rw_columns_end_judging(c);
        p->columns = c;
    } else {
        rw_columns_free(c);
    }
    return to_scan;
}

static void sift_granules(struct rw_sieve *s)
{
    s->left = find_candidates(s);
    if (s->plan->uses_labels && !s->is_foreign && rw_granule_set_count(&s->left) >= WORTH_A_SECTION)
        rw_sieve_use_facets(s);
    s->task->progress.bytes_skipped += s->stripe.header.bytes;
    const bool met_damage = use_counts(s);
    if (add_spans(s) >= WORTH_A_SECTION && !met_damage && !s->stripe.object)
        use_level_bitmaps(s);
}

/* Of the granules that touch the piece and the time range. */
static void count_undecoded(struct rw_sieve *s)
{
    struct rw_piece *p = s->piece;
    for (struct rw_unpack in = rw_unpack(s->stripe.undecoded); in.n > 0 && !s->stripe.code;) {
        const struct rw_granule g = rw_granule_read(&s->stripe, rw_unpack_number(&in));
        const uint64_t n = rw_unpack_number(&in);
        if (g.to > p->from && g.from < p->to && g.max_ms >= s->plan->min_ms &&
            g.min_ms <= s->plan->max_ms)
            p->undecoded += n;
    }
}

/* `object` is NULL for a stripe on the disk. */
static int use_stripe(struct rw_task *t, struct rw_piece *piece,
                      const struct rw_cold_object *object)
{
    struct rw_kind levels[RW_SEARCH_LEVELS] = {0};
    struct rw_sieve s = {t, &t->run->plan, piece,
                         /* Compaction removes records that the index has counted. */
                         .may_count = t->run->plan.countable && rw_log_is_contiguous(t->source.log),
                         .levels = {RW_SAME_LEVEL, .at = levels},
                         .series = {.extent = RW_SAME_LABELS}};
    if (object)
        rw_stripe_open_cold(&s.stripe, &t->source, object);
    else
        rw_stripe_open(&s.stripe, &t->source, piece->stripe_from, piece->stripe_to);
    s.is_foreign = s.stripe.header.version != RW_STRIPE_VERSION;
    if (s.is_foreign)
        s.levels.extent = RW_SAME_PARTITION;
    if (!s.stripe.code && !rw_sieve_count_word(&s))
        sift_granules(&s);
    rw_sieve_end_counting(&s);
    count_undecoded(&s);
    piece->has_stripe = true;
    piece->is_plain = s.stripe.header.notes_size == 0;
    return rw_stripe_close(&s.stripe);
}

/* ---- without an index ---- */

/* Batch headers have the latest time, so the newest rows are found without decompressing all. */
static int use_batch_headers(struct rw_task *t, struct rw_piece *p, int64_t from)
{
    struct rw_batches *batches = &t->batches;
    int rc = RW_OK;
    rw_batches_seek(batches, &t->source, from, p->to);
    while (rc >= 0 && batches->at < p->to) {
        struct rw_granule g = {.from = batches->at, .min_ms = INT64_MIN, .max_ms = INT64_MIN};
        while (g.bytes < UNINDEXED_SPAN_BYTES && (rc = rw_batches_next(batches)) == 1) {
            g.bytes += (uint32_t)rw_batch_size(&batches->batch);
            g.max_ms = rw_max(g.max_ms, rw_batches_latest_ms(batches));
        }
        g.to = batches->at;
        if (rc >= 0 && g.bytes && g.max_ms >= t->run->plan.min_ms)
            rc = add_span(t, p, &g);
    }
    return rc < 0 ? rc : RW_OK;
}

/* For the piece's offsets from *at on that one row has; *at moves behind them. */
static int use_block_table(struct rw_task *t, struct rw_piece *p, int64_t *at)
{
    const struct rw_cold_row *row = NULL;
    struct rw_cold_head head;
    int rc = rw_fetched_row(&t->source, *at, &row);
    if (rc || (rc = rw_fetched_head(&t->source, &row->object, &head)) != RW_OK)
        return rc;
    for (size_t i = rw_cold_find_offset(&head, *at); !rc && *at < rw_min(row->to, p->to); i++) {
        const struct rw_cold_block b = rw_cold_head_block(&head, i);
        const struct rw_granule g = {*at, rw_min(b.to, row->to), .min_ms = b.min_ms,
                                     .max_ms = b.max_ms};
        if (g.max_ms >= t->run->plan.min_ms && g.min_ms <= t->run->plan.max_ms)
            rc = add_span(t, p, &g);
        *at = g.to;
    }
    return rc;
}

static int do_without_index(struct rw_task *t, struct rw_piece *p)
{
    int64_t at = t->source.fetched ? rw_max(p->from, rw_source_start(&t->source)) : p->from;
    int rc = RW_OK;
    while (!rc && t->source.fetched && at < rw_min(p->to, rw_log_start(t->source.log)))
        rc = use_block_table(t, p, &at);
    if (rc || at >= p->to)
        return rc;
    if (t->run->query->kind == RW_QUERY_ROWS && !t->page.by_field)
        return use_batch_headers(t, p, at);
    return add_span(t, p,
                    &(struct rw_granule){at, p->to, .min_ms = p->min_ms, .max_ms = p->max_ms});
}

/* ---- either ---- */

/* RW_E_NOT_FOUND: its row has gone since the survey. */
static int use_index(struct rw_task *t, struct rw_piece *p)
{
    if (!p->is_cold)
        return use_stripe(t, p, NULL);
    const struct rw_cold_row *row =
        t->source.fetched ? rw_cold_rows_find(t->fetched.view->rows, p->to - 1) : NULL;
    return row && row->from <= p->from && row->object.tables_crc == p->stripe_crc
               ? use_stripe(t, p, &row->object)
               : RW_E_NOT_FOUND;
}

static void forget(struct rw_task *t, struct rw_piece *p, const struct rw_search_progress *before)
{
    t->progress = *before;
    p->n_spans = p->undecoded = 0;
    p->has_stripe = p->is_plain = false;
    rw_columns_free(p->columns);
    p->columns = NULL;
    rw_totals_clear(&t->piece_totals);
}

int rw_task_find_spans(struct rw_task *t, struct rw_piece *p)
{
    const struct rw_search_progress before = t->progress;
    p->undecoded = 0;
    int rc = p->stripe_to ? use_index(t, p) : RW_E_NOT_FOUND;
    if (rc && rc != RW_E_NOMEM &&
        (rc != RW_E_AGAIN || !(p->is_cold || t->decoding.wants_current))) {
        forget(t, p, &before);
        if (p->stripe_to && rc == RW_E_NOT_FOUND && !p->was_done)
            t->progress.records_unindexed += (uint64_t)(p->to - p->from);
        t->progress.stripes_damaged += rc == RW_E_CORRUPT;
        t->index_is_incomplete |= p->stripe_to && !p->is_cold;
        rc = do_without_index(t, p);
    }
    p->has_spans = rc != RW_E_AGAIN;
    if (!p->has_spans)
        forget(t, p, &before);
    return rc;
}
