/* Everything here only narrows what is read: the matcher has the last word on each record. */
#include "search/plan.h"

#include "search/pack.h"

#define TIME_MS_MAX (INT64_MAX / 4)

static bool fits_limits(const struct rw_filter *f, int depth, int *nodes)
{
    for (; f; f = f->next)
        if (++*nodes > RW_QUERY_FILTERS_MAX || depth > RW_QUERY_DEPTH_MAX ||
            !fits_limits(f->child, depth + 1, nodes))
            return false;
    return true;
}

static bool names_a_field(const struct rw_filter *f)
{
    for (; f; f = f->next)
        if (names_a_field(f->child) ||
            (f->field.n > 0 && !rw_str_is(f->field, "topic") && !rw_str_is(f->field, "_line") &&
             (f->label || !rw_search_field_is_level(f->field))))
            return true;
    return false;
}

static bool is_countable(const struct rw_query *q)
{
    for (size_t i = 0; i < q->n_stats; i++)
        if (q->stats[i].kind > RW_STAT_RATE)
            return false;
    return !q->stage &&
           (q->kind == RW_QUERY_GROUPS || (q->kind == RW_QUERY_FIELD_NAMES && q->by_labels));
}

/* Filters on topics do not count: partitions that fail them are not searched. */
static const struct rw_filter *only_word(const struct rw_filter *f)
{
    const struct rw_filter *word = NULL;
    if (f->kind != RW_FILTER_AND)
        return f->kind == RW_FILTER_TEXT && f->field.n <= 0 && f->ignore_case &&
                       f->left == RW_EDGE_WORD && f->right == RW_EDGE_WORD
                   ? f
                   : NULL;
    for (const struct rw_filter *c = f->child; c; c = c->next)
        if (!rw_filter_is_about_topics(c) && (word || !(word = only_word(c))))
            return NULL;
    return word;
}

static void pack_filters(struct rw_buf *key, const struct rw_filter *f)
{
    for (; f; f = f->next) {
        const uint8_t how[] = {1,
                               (uint8_t)f->kind,
                               (uint8_t)f->left,
                               (uint8_t)f->right,
                               (uint8_t)f->order,
                               f->ignore_case,
                               f->label,
                               f->in_arrays};
        rw_buf_add(key, how, sizeof(how));
        rw_pack_text(key, f->field);
        rw_pack_text(key, f->text);
        rw_pack_text(key, f->otherwise);
        pack_filters(key, f->child);
    }
    rw_buf_add_u8(key, 0);
}

/* Results are stored on disk. This is raised when they come to hold or to count more. */
enum { RESULT_FORM = 2 };

static void pack_grouping(struct rw_buf *key, const struct rw_query *q)
{
    const uint8_t how[] = {(uint8_t)q->kind, q->by_labels, (uint8_t)q->n_by, (uint8_t)q->n_stats,
                           RESULT_FORM};
    rw_buf_add(key, how, sizeof(how));
    rw_pack_number(key, (uint64_t)q->step_ms);
    rw_pack_number(key, (uint64_t)rw_query_bucket(q, 0));
    for (size_t i = 0; i < q->n_by; i++)
        rw_pack_text(key, q->by[i]);
    for (size_t i = 0; i < q->n_stats; i++) {
        rw_pack_number(key, q->stats[i].kind);
        rw_pack_text(key, q->stats[i].field);
    }
}

static int check_limits(const struct rw_query *q, struct rw_err *err)
{
    int nodes = 0;
    if (!fits_limits(q->filter, 1, &nodes))
        return rw_err_set(err, RW_E_INVAL, "a query has at most %d filters, nested %d deep",
                          RW_QUERY_FILTERS_MAX, RW_QUERY_DEPTH_MAX);
    if ((uint32_t)q->before > RW_QUERY_CONTEXT_MAX || (uint32_t)q->after > RW_QUERY_CONTEXT_MAX)
        return rw_err_set(err, RW_E_INVAL, "context is 0 to %d lines each way",
                          RW_QUERY_CONTEXT_MAX);
    if (q->step_ms < 0 || q->step_ms > TIME_MS_MAX)
        return rw_err_set(err, RW_E_INVAL, "the step is out of range");
    for (size_t i = 0; i < q->n_stats; i++)
        if (q->stats[i].kind == RW_STAT_RATE && !q->step_ms && q->from_ms == INT64_MIN)
            return rw_err_set(err, RW_E_INVAL,
                              "rate() needs a period (_time:1h) or a step (by _time:1m)");
    return RW_OK;
}

/* Its key is also the start of the results' key. */
static int find_or_compile(struct rw_search_plan *plan, struct rw_cache *cache, struct rw_err *err)
{
    rw_buf_add_u8(&plan->result_key, RW_CACHE_PLAN);
    pack_filters(&plan->result_key, plan->query->filter);
    if (plan->result_key.failed)
        return rw_err_set(err, RW_E_NOMEM, "out of memory");
    const struct rw_slice key = rw_packed(&plan->result_key);
    plan->was_cached = cache && (plan->entry = rw_cache_get(cache, key));
    const int rc =
        plan->was_cached ? RW_OK : rw_compile(plan->query->filter, key, &plan->entry, err);
    if (rc)
        return rc;
    if (cache && !plan->was_cached)
        rw_cache_insert(cache, plan->entry, 0);
    plan->compiled = (const void *)plan->entry->p;
    plan->required = plan->compiled->required;
    return RW_OK;
}

int rw_plan_init(struct rw_search_plan *plan, struct rw_query *q, struct rw_cache *cache,
                 struct rw_err *ret_err)
{
    *plan = (struct rw_search_plan){.query = q, .to_offset = INT64_MAX, .min_ms = q->from_ms};
    plan->max_ms = q->to_ms - (q->to_ms != INT64_MAX && q->to_ms != INT64_MIN);
    int rc = check_limits(q, ret_err);
    if (rc)
        return rc;
    rw_filter_take_range(q->filter, "_offset", &plan->from_offset, &plan->to_offset);
    rw_filter_simplify(q->filter);
    if ((rc = find_or_compile(plan, cache, ret_err)) != RW_OK)
        return rc;
    plan->countable = is_countable(q);
    const bool is_grouped = q->n_by > 0 || q->kind == RW_QUERY_FIELD_NAMES;
    plan->uses_labels = names_a_field(q->filter) || (plan->countable && is_grouped);
    plan->word = plan->countable && !is_grouped ? only_word(q->filter) : NULL;
    pack_filters(&plan->required_key, plan->required);
    pack_filters(&plan->unparsed_key, plan->compiled->required_unparsed);
    pack_grouping(&plan->result_key, q);
    if (plan->required_key.failed || plan->unparsed_key.failed || plan->result_key.failed)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    return RW_OK;
}

void rw_plan_deinit(struct rw_search_plan *plan)
{
    rw_cached_release(plan->entry);
    rw_buf_deinit(&plan->required_key);
    rw_buf_deinit(&plan->unparsed_key);
    rw_buf_deinit(&plan->result_key);
}

int64_t rw_query_bucket(const struct rw_query *q, int64_t ms)
{
    if (!q->step_ms)
        return 0;
    ms = ms > TIME_MS_MAX ? TIME_MS_MAX : ms < -TIME_MS_MAX ? -TIME_MS_MAX : ms;
    const int64_t into = (ms - q->origin_ms % q->step_ms) % q->step_ms;
    return ms - (into < 0 ? into + q->step_ms : into);
}
