/*
 * A selection as a search. The selector, line filters and filters on the level go into the filter
 * tree, where the index answers them. Only when something is left that changes the result does the
 * search get a stage, which runs the whole pipeline on each record that the tree lets through.
 */
#include "base/mem.h"
#include "logql/labels.h"
#include "logql/metrics.h"
#include "logql/pipeline.h"
#include "line/text.h"

#define SERIES_FIELD  RW_STR_LIT("__series__")
#define VALUE_FIELD   RW_STR_LIT("__value__")
#define EXTRA_FIELD   RW_STR_LIT("__extra__")
#define NS_PER_MS     1000000
#define ORIGINAL_TIME "original_time"

/* In the search's arena, with a syntax tree of its own: a canceled search outlives its request. */
struct plan {
    struct rw_query_stage stage;
    struct rw_query *query;
    const struct rw_logql_expr *leaf;
    struct rw_logql_projection projection;
    int64_t from_ns, to_ns;
    /* What the stages do, beyond what the tree has. */
    bool filters, parses, cuts_words, changes_line, changes_labels;
    bool names_original_time, names_stream;
    unsigned wrappers;
    bool failed;
};

/* ---- the stage ---- */

struct worker {
    const struct plan *plan;
    struct rw_logql_pipeline *pipeline;
    struct rw_buf series;
};

static void close_worker(void *state)
{
    struct worker *w = state;
    rw_logql_pipeline_free(w->pipeline);
    rw_buf_deinit(&w->series);
    rw_free(w);
}

static void *open_worker(const struct rw_query_stage *stage, const atomic_bool *stop)
{
    struct worker *w = rw_zalloc(sizeof(*w));
    if (!w)
        return NULL;
    w->plan = (const struct plan *)(const void *)stage;
    w->pipeline = rw_logql_pipeline_new(w->plan->leaf->selection, stop);
    if (w->pipeline)
        return w;
    close_worker(w);
    return NULL;
}

/* Nobody has asked for these two. The original time would make a series of nearly every line, and
 * a wrapper's stream would split the count that a threshold is meant for. */
static bool is_series_label(const struct worker *w, const struct rw_search_field *label)
{
    if (!rw_logql_grouping_keeps(&w->plan->leaf->grouping, label->name))
        return false;
    if (label->origin != RW_SEARCH_METADATA)
        return true;
    if (label->value.p == w->pipeline->written.stream.p)
        return w->plan->names_stream;
    return w->plan->names_original_time || !rw_str_is(label->name, ORIGINAL_TIME);
}

static void put_series(struct worker *w, struct rw_search_record *r)
{
    const struct rw_logql_expr *e = w->plan->leaf;
    const struct rw_str level = RW_STR_LIT("level"), number = RW_STR_LIT("severity_number");
    struct rw_logql_pipeline *p = w->pipeline;
    size_t n = 0;
    if (e->grouping.only && (!p->projection || p->projection->has_level))
        rw_logql_set_label(p, level, rw_logql_label(p, level), RW_SEARCH_ADDED);
    if (e->grouping.only && p->severity_number.p)
        rw_logql_set_label(p, number, rw_logql_label(p, number), RW_SEARCH_ADDED);
    for (const struct rw_logql_stage *s = e->selection->stages; s && !e->grouping.only; s = s->next)
        if (s->kind == RW_LOGQL_UNWRAP)
            rw_logql_set_label(p, s->text, RW_STR_LIT(""), RW_SEARCH_ADDED);
    for (size_t i = 0; i < p->n_labels; i++)
        if (is_series_label(w, &p->labels[i]))
            p->labels[n++] = p->labels[i];
    rw_logql_sort_labels(p->labels, n);
    w->series.n = 0;
    rw_logql_put_labels(&w->series, p->labels, n, ~0u);
    r->failed |= w->series.failed;
    rw_search_record_put(r, SERIES_FIELD, rw_text_of(rw_slice(w->series.p, w->series.n)));
}

/* printf takes longer than the whole pipeline, and most values are positive integers. */
static const char *format_number(struct rw_arena *arena, double value)
{
    char digits[16];
    char *const end = digits + sizeof(digits), *at = end;
    if (!(value >= 1 && value < 1e15 && value == (double)(int64_t)value))
        return rw_arena_printf(arena, "%.17g", value);
    for (uint64_t rest = (uint64_t)value; rest > 0; rest /= 10)
        *--at = (char)('0' + rest % 10);
    return rw_arena_cstr(arena, rw_text_between(at, end));
}

static void put_number(struct rw_search_record *r, struct rw_str name, double value)
{
    const char *text = format_number(&r->arena, value);
    r->failed |= !text;
    rw_search_record_put(r, name, rw_str(text));
}

static void put_values(const struct worker *w, struct rw_search_record *r)
{
    enum rw_logql_function f = w->plan->leaf->function;
    /* With the wrapper, as the index counts them. */
    const int32_t bytes = w->plan->changes_line ? w->pipeline->line.n : r->line.n;
    double value = f == RW_LOGQL_BYTES ? bytes : w->pipeline->value;
    if (w->plan->query->n_stats)
        put_number(r, VALUE_FIELD, value);
    if (f == RW_LOGQL_STDDEV || f == RW_LOGQL_STDVAR)
        put_number(r, EXTRA_FIELD, value * value);
    else if (f == RW_LOGQL_COUNTER_RATE)
        put_number(r, EXTRA_FIELD, (double)rw_search_record_time_ns(r));
}

static int apply_pipeline(void *state, struct rw_search_record *r, struct rw_err *ret_err)
{
    struct worker *w = state;
    const struct rw_logql_projection *projection = &w->plan->projection;
    if (w->plan->leaf->kind == RW_LOGQL_LINES) {
        int64_t ns = rw_search_record_time_ns(r);
        if (ns < w->plan->from_ns || ns >= w->plan->to_ns)
            return 0;
        return w->plan->filters ? rw_logql_pipeline_project(w->pipeline, projection, r, ret_err)
                                : 1;
    }
    int rc = rw_logql_pipeline_project(w->pipeline, projection, r, ret_err);
    if (rc == 1) {
        put_series(w, r);
        put_values(w, r);
    }
    return r->failed ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory") : rc;
}

/* ---- the filter tree ---- */

static struct rw_filter *add_filter(struct plan *plan, struct rw_filter *parent, struct rw_filter f)
{
    struct rw_filter *added = rw_query_add(plan->query, parent, f);
    plan->failed |= !added;
    return added;
}

static void add_test(struct plan *plan, struct rw_filter *parent,
                     const struct rw_logql_condition *c)
{
    enum rw_filter_edge edge = c->name.n ? RW_EDGE_VALUE : RW_EDGE_ANYWHERE;
    add_filter(
        plan, parent,
        (struct rw_filter){.kind = c->test == RW_LOGQL_MATCHES ? RW_FILTER_REGEX : RW_FILTER_TEXT,
                           .field = c->name.n ? c->name : RW_STR_LIT("_line"),
                           .text = c->text,
                           .left = edge,
                           .right = edge,
                           .order = c->name.n ? 0 : plan->wrappers,
                           .label = c->name.n > 0});
}

/* The label passes; or there is none, and the detected level does. */
static void add_test_of_any_level(struct plan *plan, struct rw_filter *parent,
                                  const struct rw_logql_condition *c)
{
    struct rw_logql_condition detected = *c;
    struct rw_filter *any = add_filter(plan, parent, (struct rw_filter){.kind = RW_FILTER_OR});
    struct rw_filter *all = add_filter(plan, any, (struct rw_filter){.kind = RW_FILTER_AND});
    detected.name = RW_STR_LIT("detected_level");
    add_test(plan, all, &(struct rw_logql_condition){.test = RW_LOGQL_EQUALS, .name = c->name});
    add_test(plan, all, &detected);
    add_test(plan, any, c);
}

static void add_condition(struct plan *plan, struct rw_filter *parent,
                          const struct rw_logql_condition *c)
{
    if (c->negated)
        parent = add_filter(plan, parent, (struct rw_filter){.kind = RW_FILTER_NOT});
    if (c->child) {
        if (c->child->next)
            parent = add_filter(
                plan, parent,
                (struct rw_filter){.kind = c->test == RW_LOGQL_ALL ? RW_FILTER_AND : RW_FILTER_OR});
        for (c = c->child; c; c = c->next)
            add_condition(plan, parent, c);
    } else if (!c->name.n && !c->text.n) { /* Grafana's builder begins with |= `` */
        add_filter(plan, parent, (struct rw_filter){.kind = RW_FILTER_AND});
    } else if (rw_logql_asks_for_unknown_level(c)) {
        add_test_of_any_level(plan, parent, c);
    } else {
        add_test(plan, parent, c);
    }
}

static bool needs_value(const struct rw_logql_condition *matcher)
{
    if (matcher->test == RW_LOGQL_EQUALS)
        return matcher->negated == (matcher->text.n == 0);
    return !matcher->negated && rw_str_is(matcher->text, ".+");
}

/* Every selected record has this label, so neither metadata nor a parser can supply it. */
static bool is_certain_label(const struct plan *plan, struct rw_str name)
{
    static const char *const always[] = {"topic", "service_name", "detected_level", NULL};
    for (const struct rw_logql_condition *c = plan->leaf->selection->matchers; c; c = c->next)
        if (rw_str_eq(c->name, name) && needs_value(c) && name.p[0] != '_' &&
            !rw_str_is(name, "level"))
            return true;
    return rw_text_is_one_of(name, always);
}

static bool tree_can_test(const struct plan *plan, const struct rw_logql_condition *c)
{
    for (const struct rw_logql_condition *part = c->child; part; part = part->next)
        if (!tree_can_test(plan, part))
            return false;
    if (c->child)
        return true;
    if (c->test == RW_LOGQL_COMPARES || c->test == RW_LOGQL_IP)
        return false;
    return c->name.n ? !plan->changes_labels && is_certain_label(plan, c->name)
                     : !plan->changes_line;
}

/* `| json | id="x"` can only hold where the record has the word x somewhere. */
static void add_hints(struct plan *plan, const struct rw_logql_condition *c)
{
    if (c->negated || plan->changes_line || plan->changes_labels ||
        (c->test == RW_LOGQL_ANY && c->child->next))
        return;
    for (const struct rw_logql_condition *part = c->child; part; part = part->next)
        add_hints(plan, part);
    if (c->test != RW_LOGQL_EQUALS || !c->text.n || c->name.p[0] == '_' ||
        !rw_search_field_is_literal(c->name))
        return;
    for (int32_t i = 0; i < c->text.n; i++)
        if (!rw_text_is_word(c->text.p[i]) && !memchr("-.:@ ", c->text.p[i], 5))
            return;
    enum rw_filter_edge edge = plan->cuts_words ? RW_EDGE_ANYWHERE : RW_EDGE_WORD;
    add_filter(
        plan, plan->query->filter,
        (struct rw_filter){.kind = RW_FILTER_TEXT, .text = c->text, .left = edge, .right = edge});
}

static void add_stage(struct plan *plan, const struct rw_logql_stage *s)
{
    if (s->kind == RW_LOGQL_FILTER && tree_can_test(plan, s->condition)) {
        add_condition(plan, plan->query->filter, s->condition);
    } else if (s->kind == RW_LOGQL_FILTER) {
        add_hints(plan, s->condition);
        plan->filters = true;
    }
    plan->filters |= s->kind == RW_LOGQL_UNWRAP;
    plan->parses |= s->kind >= RW_LOGQL_JSON && s->kind <= RW_LOGQL_UNPACK;
    plan->cuts_words |= s->kind == RW_LOGQL_REGEXP;
    plan->changes_line |= s->kind == RW_LOGQL_UNPACK || s->kind == RW_LOGQL_LINE_FORMAT ||
                          s->kind == RW_LOGQL_DECOLORIZE;
    plan->changes_labels |= s->kind == RW_LOGQL_LABEL_FORMAT || s->kind == RW_LOGQL_KEEP;
    for (const struct rw_logql_item *item = s->items; item && s->kind == RW_LOGQL_DROP;
         item = item->next)
        plan->changes_labels |= strncmp(item->name.p, "__error", 7) != 0;
}

static struct plan *new_plan(const struct rw_logql *query, size_t leaf)
{
    struct rw_query *q = rw_query_new();
    struct plan *plan = q ? rw_arena_alloc(&q->arena, sizeof(*plan)) : NULL;
    struct rw_logql copy;
    struct rw_err err;
    if (plan && rw_logql_parse(query->text, query->now_ms, &q->arena, &copy, &err) == RW_OK) {
        *plan = (struct plan){
            .stage = {.open = open_worker, .apply = apply_pipeline, .close = close_worker},
            .query = q,
            .names_original_time = memmem(query->text.p, (size_t)query->text.n, ORIGINAL_TIME,
                                          strlen(ORIGINAL_TIME)) != NULL,
            .names_stream =
                memmem(query->text.p, (size_t)query->text.n, "stream", strlen("stream")) != NULL,
            .wrappers = rw_logql_wrappers(copy.leaves[leaf]->selection),
            .leaf = copy.leaves[leaf]};
        rw_logql_projection_init(&plan->projection, plan->leaf);
        rw_logql_use_zones(&copy, query->leaves[leaf]->selection->zone_files);
        for (const struct rw_logql_condition *c = plan->leaf->selection->matchers; c; c = c->next)
            add_condition(plan, q->filter, c);
        for (const struct rw_logql_stage *s = plan->leaf->selection->stages; s; s = s->next)
            add_stage(plan, s);
        if (!plan->failed)
            return plan;
    }
    rw_query_free(q);
    return NULL;
}

struct rw_query *rw_logql_plan_lines(const struct rw_logql *query, int64_t from_ns, int64_t to_ns)
{
    struct plan *plan = new_plan(query, 0);
    if (!plan)
        return NULL;
    plan->query->origin = (struct rw_query_origin){RW_ORIGIN_LOGQL_LINES,
                                                   rw_query_copy(plan->query, query->text),
                                                   query->now_ms,
                                                   {from_ns, to_ns}};
    plan->from_ns = from_ns;
    plan->to_ns = to_ns;
    plan->query->from_ms = from_ns / NS_PER_MS;
    plan->query->to_ms = to_ns / NS_PER_MS + (to_ns % NS_PER_MS > 0);
    if (plan->filters || from_ns % NS_PER_MS || to_ns % NS_PER_MS)
        plan->query->stage = &plan->stage;
    return plan->query;
}

/* ---- ranges ---- */

/* False: the series depend on what the pipeline makes of each line. */
static bool group_by_stored_labels(struct plan *plan)
{
    const struct rw_logql_grouping *grouping = &plan->leaf->grouping;
    struct rw_query *q = plan->query;
    if (plan->filters || plan->changes_labels || !grouping->only ||
        (plan->changes_line && plan->leaf->function == RW_LOGQL_BYTES))
        return false;
    /* Explore's histogram asks for both names of the level, and takes either. */
    bool any_level =
        !plan->parses || rw_logql_grouping_keeps(grouping, RW_STR_LIT("detected_level"));
    for (const struct rw_logql_item *item = grouping->names; item; item = item->next) {
        if (q->n_by == RW_QUERY_NAMES_MAX ||
            !(rw_str_is(item->name, "level") ? any_level : is_certain_label(plan, item->name)))
            return false;
        q->by[q->n_by++] = item->name;
    }
    q->by_labels = true;
    return true;
}

static void group_by_stage(struct plan *plan)
{
    const struct rw_logql_expr *e = plan->leaf;
    const enum rw_logql_function f = e->function;
    const bool by_time = f == RW_LOGQL_COUNTER_RATE;
    struct rw_query *q = plan->query;
    q->stage = &plan->stage;
    q->by[0] = SERIES_FIELD;
    q->by[1] = EXTRA_FIELD;
    /* Quantiles of buckets can not be combined, but histograms can. */
    const bool by_bin = f == RW_LOGQL_QUANTILE && q->step_ms < e->range_ms;
    q->n_by = by_time ? 2 : 1;
    enum rw_stat_kind kind = f == RW_LOGQL_MIN              ? RW_STAT_MIN
                             : f == RW_LOGQL_MAX || by_time ? RW_STAT_MAX
                             : by_bin                       ? RW_STAT_HISTOGRAM
                             : f == RW_LOGQL_FIRST          ? RW_STAT_FIRST
                             : f == RW_LOGQL_LAST           ? RW_STAT_LAST
                             : f == RW_LOGQL_QUANTILE       ? RW_STAT_QUANTILE
                                                            : RW_STAT_SUM;
    if (f != RW_LOGQL_COUNT && f != RW_LOGQL_ABSENT)
        q->stats[q->n_stats++] = (struct rw_query_stat){kind, VALUE_FIELD, VALUE_FIELD, e->number};
    if (by_time || f == RW_LOGQL_STDDEV || f == RW_LOGQL_STDVAR)
        q->stats[q->n_stats++] = (struct rw_query_stat){kind, EXTRA_FIELD, EXTRA_FIELD, 0};
}

static int64_t common_divisor(int64_t a, int64_t b)
{
    return b ? common_divisor(b, a % b) : a;
}

struct rw_query *rw_logql_plan_range(const struct rw_logql *query, size_t leaf,
                                     const struct rw_logql_grid *grid)
{
    struct plan *plan = new_plan(query, leaf);
    if (!plan)
        return NULL;
    const struct rw_logql_expr *e = plan->leaf;
    struct rw_query *q = plan->query;
    q->origin =
        (struct rw_query_origin){RW_ORIGIN_LOGQL_RANGE,
                                 rw_query_copy(q, query->text),
                                 query->now_ms,
                                 {(int64_t)leaf, grid->start_ms, grid->step_ms, (int64_t)grid->n}};
    /* The window of time t is (t - range, t]. */
    q->kind = RW_QUERY_GROUPS;
    q->from_ms = q->origin_ms = grid->start_ms - e->offset_ms - e->range_ms + 1;
    q->to_ms = q->from_ms + e->range_ms + (int64_t)(grid->n - 1) * grid->step_ms;
    q->step_ms = grid->n == 1 ? e->range_ms : common_divisor(grid->step_ms, e->range_ms);
    if (!group_by_stored_labels(plan))
        group_by_stage(plan);
    return q;
}
