/* Answers from the counts in a stripe. The matcher judges one made-up record for each kind of
 * record that was counted, and says whether that is enough to know. */
#include "base/mem.h"
#include "search/index/facets.h"
#include "search/run/sieve.h"

/* A record that stands for all of a kind. */
static struct rw_search_record *stand_in(struct rw_sieve *s, const struct rw_kinds *kinds,
                                         uint32_t id)
{
    struct rw_task *t = s->task;
    const struct rw_str text = kinds->texts ? kinds->texts[id / RW_SEARCH_LEVELS] : RW_STR_NULL;
    rw_buf_clear(&t->packed);
    rw_pack_text(&t->packed, RW_STR_LIT(RW_SEARCH_HEADER_LEVEL));
    rw_pack_text(&t->packed, rw_str(rw_search_level_name(id % RW_SEARCH_LEVELS)));
    if (kinds->extent == RW_SAME_LABELS) {
        rw_pack_text(&t->packed, RW_STR_LIT("service_name"));
        rw_buf_add(&t->packed, text.p, (size_t)text.n);
    }
    t->record.failed |= t->packed.failed;
    const struct rw_record raw = {.timestamp = kinds->at[id].bucket,
                                  .headers = rw_packed(&t->packed)};
    rw_search_record_set(&t->record, t->source.topic, t->source.partition, &raw);
    if (kinds->facet.p)
        rw_search_record_put(&t->record, kinds->facet, text);
    return &t->record;
}

/* The index counts a.b as missing where "a" is an array of objects. */
static bool may_be_in_array(struct rw_search_record *r, struct rw_str name)
{
    return memchr(name.p, '.', (size_t)name.n) && rw_search_record_get(r, name).n <= 0;
}

static enum rw_need need_of(struct rw_sieve *s, const struct rw_kinds *kinds, uint32_t id,
                            bool may_hide_host)
{
    const struct rw_query *q = s->plan->query;
    struct rw_search_record *r = stand_in(s, kinds, id);
    r->may_hide_host = may_hide_host;
    const enum rw_verdict verdict = rw_matcher_test(s->task->matcher, r, kinds->extent);
    if (verdict != RW_VERDICT_YES)
        return verdict == RW_VERDICT_NO ? RW_SKIP : RW_READ;
    for (size_t i = 0; i < q->n_by; i++)
        if (!rw_search_record_tells(r, kinds->extent, q->by[i], q->by_labels) ||
            (!q->by_labels && may_be_in_array(r, q->by[i])))
            return RW_READ;
    return q->kind == RW_QUERY_FIELD_NAMES && kinds->extent != RW_SAME_LABELS ? RW_READ
                                                                              : RW_COUNT_ONLY;
}

static void flush_count(struct rw_sieve *s, const struct rw_kinds *kinds, uint32_t id)
{
    struct rw_kind *k = &kinds->at[id];
    if (k->records)
        rw_totals_add(&s->task->piece_totals, stand_in(s, kinds, id), k->records, k->bytes);
    k->records = k->bytes = 0;
}

/* All its records are wanted as far as offsets and times go, and fall into one bucket. */
static bool counts_as_whole(const struct rw_sieve *s, const struct rw_granule *g)
{
    const struct rw_search_plan *plan = s->plan;
    return s->may_count && g->from >= s->piece->from && g->to <= s->piece->to &&
           g->min_ms >= plan->min_ms && g->max_ms <= plan->max_ms &&
           rw_query_bucket(plan->query, g->min_ms) == rw_query_bucket(plan->query, g->max_ms);
}

static enum rw_need use_cells(struct rw_sieve *s, const struct rw_granule *g,
                              const struct rw_kinds *kinds, const struct rw_tally *cells, size_t n)
{
    enum rw_need need = RW_SKIP;
    for (size_t i = 0; i < n && need != RW_READ; i++) {
        enum rw_need *own = &kinds->at[cells[i].id].need[g->hidden_hosts];
        if (*own == RW_NOT_ASKED)
            *own = need_of(s, kinds, cells[i].id, g->hidden_hosts);
        need = *own > need ? *own : need;
    }
    if (need != RW_COUNT_ONLY || !counts_as_whole(s, g))
        return need == RW_SKIP ? RW_SKIP : RW_READ;
    const int64_t bucket = rw_query_bucket(s->plan->query, g->min_ms);
    for (size_t i = 0; i < n; i++) {
        struct rw_kind *k = &kinds->at[cells[i].id];
        if (k->need[g->hidden_hosts] == RW_SKIP)
            continue;
        if (k->bucket != bucket)
            flush_count(s, kinds, cells[i].id);
        k->bucket = bucket;
        k->records += cells[i].records;
        k->bytes += cells[i].bytes;
    }
    return RW_COUNT_ONLY;
}

static void begin_kinds(struct rw_sieve *s, struct rw_kinds *kinds, struct rw_unpack texts)
{
    if (!s->cells)
        s->cells = rw_alloc_array(RW_CELLS_MAX, sizeof(*s->cells));
    kinds->texts = rw_alloc_array(RW_COUNTER_TEXTS_MAX, sizeof(*kinds->texts));
    const size_t n = kinds->texts ? rw_counter_read_texts(&texts, kinds->texts) : 0;
    kinds->at = rw_zalloc((n * RW_SEARCH_LEVELS + 1) * sizeof(*kinds->at));
    if (!s->cells || !kinds->texts || !kinds->at)
        s->stripe.code = RW_E_NOMEM;
    kinds->n_texts = rw_stripe_check(&s->stripe, !texts.failed) ? n : 0;
}

static void end_kinds(struct rw_sieve *s, struct rw_kinds *kinds)
{
    for (uint32_t id = 0; id < kinds->n_texts * RW_SEARCH_LEVELS; id++)
        flush_count(s, kinds, id);
    rw_free(kinds->at);
    rw_free(kinds->texts);
}

/* ---- facets ---- */

static bool filter_names(const struct rw_filter *f, struct rw_str field)
{
    for (const struct rw_filter *c = f->child; c; c = c->next)
        if (filter_names(c, field))
            return true;
    return rw_str_eq(f->field, field);
}

static bool query_names(const struct rw_query *q, struct rw_str field)
{
    for (size_t i = 0; i < q->n_by; i++)
        if (rw_str_eq(q->by[i], field))
            return true;
    return filter_names(q->filter, field);
}

/* From its header alone, which does not tell whether it has hidden hosts. */
static struct rw_granule whole_stripe(const struct rw_stripe_header *h)
{
    return (struct rw_granule){h->from, h->to, .min_ms = h->min_ms, .max_ms = h->max_ms,
                               .hidden_hosts = true};
}

/* The granules [from, to) as if they were one. */
static struct rw_granule join_granules(struct rw_stripe *stripe, size_t from, size_t to)
{
    struct rw_granule all = rw_granule_read(stripe, from);
    while (++from < to) {
        const struct rw_granule g = rw_granule_read(stripe, from);
        all.to = g.to;
        all.min_ms = rw_min(all.min_ms, g.min_ms);
        all.max_ms = rw_max(all.max_ms, g.max_ms);
        all.hidden_hosts |= g.hidden_hosts;
    }
    return all;
}

/* Returns how many of [from, to) were in the set. */
static unsigned remove_granules(struct rw_granule_set *set, size_t from, size_t to)
{
    unsigned removed = 0;
    for (size_t i = from; i < to; i++) {
        removed += rw_granule_set_has(set, i);
        rw_granule_set_remove(set, i);
    }
    return removed;
}

/* True: it was counted. */
static bool use_run(struct rw_sieve *s, const struct rw_kinds *kinds, struct rw_unpack *runs)
{
    const uint64_t from = rw_unpack_number(runs), to = rw_unpack_number(runs);
    const size_t n = rw_counter_read_cells(runs, kinds->n_texts, s->cells);
    if (!rw_stripe_check(&s->stripe, !runs->failed && from < to && to <= s->stripe.header.granules))
        return false;
    const bool is_told_by_header =
        to - from == s->stripe.header.granules && !rw_str_is(kinds->facet, "host");
    const struct rw_granule all =
        is_told_by_header ? whole_stripe(&s->stripe.header) : join_granules(&s->stripe, from, to);
    const enum rw_need need = use_cells(s, &all, kinds, s->cells, n);
    if (need == RW_READ)
        return false;
    const unsigned removed = remove_granules(&s->left, from, to);
    s->task->progress.skipped_by_labels += need == RW_SKIP ? removed : 0;
    s->task->progress.granules_counted += need == RW_COUNT_ONLY ? removed : 0;
    return need == RW_COUNT_ONLY;
}

/* The runs of different facets overlap, so only one facet may count. That includes a facet's
 * totals, which come before it as a facet of the same name. */
void rw_sieve_use_facets(struct rw_sieve *s)
{
    struct rw_unpack section = rw_unpack(rw_stripe_section(&s->stripe, RW_SECTION_FIELDS));
    rw_unpack_text(&section); /* the list of columns */
    for (bool has_counted = false; section.n > 0 && !has_counted;) {
        struct rw_facet facet = rw_facet_read(&section);
        struct rw_kinds kinds = {RW_SAME_LEVEL, .facet = facet.name};
        if (!rw_stripe_check(&s->stripe, !section.failed) ||
            !query_names(s->plan->query, facet.name))
            continue;
        begin_kinds(s, &kinds, facet.values);
        while (facet.runs.n > 0 && !s->stripe.code)
            has_counted |= use_run(s, &kinds, &facet.runs);
        end_kinds(s, &kinds);
    }
}

/* ---- levels, labels and words ---- */

enum rw_need rw_sieve_judge(struct rw_sieve *s, const struct rw_granule *g)
{
    struct rw_tally levels[RW_SEARCH_LEVELS];
    if (g->damaged)
        return RW_READ;
    const enum rw_need need = use_cells(s, g, &s->levels, levels, rw_granule_levels(g, levels));
    if (need != RW_READ || !s->plan->uses_labels || g->mixed || s->is_foreign)
        return need;
    if (!s->series.at)
        begin_kinds(s, &s->series, rw_unpack(rw_stripe_section(&s->stripe, RW_SECTION_SERIES)));
    return use_cells(s, g, &s->series, s->cells,
                     rw_granule_series(&s->stripe, g, s->series.n_texts, s->cells));
}

unsigned rw_sieve_levels(struct rw_sieve *s)
{
    unsigned levels = 0;
    for (uint32_t level = 0; level < RW_SEARCH_LEVELS; level++)
        levels |= (unsigned)(need_of(s, &s->levels, level, true) != RW_SKIP) << level;
    return levels;
}

bool rw_sieve_count_word(struct rw_sieve *s)
{
    const struct rw_stripe_header *h = &s->stripe.header;
    const struct rw_granule all = whole_stripe(h);
    struct rw_kind *k = &s->levels.at[RW_SEARCH_UNKNOWN];
    if (!s->plan->word || !counts_as_whole(s, &all) ||
        !rw_candidates_count(&s->task->candidates, &s->stripe, s->plan->word->text, &k->records,
                             &k->bytes))
        return false;
    k->bucket = h->min_ms;
    s->task->progress.granules_counted += h->granules;
    s->task->progress.bytes_skipped += h->bytes;
    return true;
}

void rw_sieve_end_counting(struct rw_sieve *s)
{
    for (uint32_t level = 0; level < RW_SEARCH_LEVELS; level++)
        flush_count(s, &s->levels, level);
    end_kinds(s, &s->series);
    rw_free(s->cells);
}
