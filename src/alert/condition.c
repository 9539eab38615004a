/* See condition.h. */
#include "alert/condition.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/json.h"
#include "base/order.h"
#include "line/late_label.h"
#include "line/text.h"
#include "logql/labels.h"
#include "search/plan.h"

#define SOME_TIME_MS INT64_C(1700000000000)
#define NS_PER_MS    1000000
#define TIME_FILTER  "_time:"
enum { PIPES_MAX = 64, ABSENT_NAMES_MAX = 64, ABSENT_BUCKETS_MAX = 1000 };

/* No count of 1 or more passes the comparison. */
static bool is_below_one(unsigned order, double number)
{
    return !(order & RW_GREATER) && (order & RW_EQUAL ? number < 1 : number <= 1);
}

/* ---- Rollway's language ---- */

/* The next place of `wanted` that is not in quotes, or NULL. */
static const char *find_unquoted(const char *text, const char *from, const char *wanted)
{
    char quote = 0;
    for (const char *at = from; *at; at++) {
        if (quote == '"' && *at == '\\' && at[1])
            at++;
        else if (*at == quote)
            quote = 0;
        else if (!quote && strchr("\"'`", *at) && (at == text || !rw_text_is_word(at[-1])))
            quote = *at;
        else if (!quote && strncmp(at, wanted, strlen(wanted)) == 0)
            return at;
    }
    return NULL;
}

/* NULL: it is no query. */
static struct rw_query *parse_own(struct rw_str text, int64_t at_ms)
{
    struct rw_query *q = NULL;
    struct rw_err err;
    return rw_query_parse(text, at_ms, &q, &err) ? NULL : q;
}

static bool only_filters(const struct rw_query *q)
{
    return q->kind == RW_QUERY_ROWS && q->limit < 0 && q->sort.n <= 0 && q->n_fields == 0 &&
           q->before == 0 && q->after == 0;
}

/* What stands before the first pipe that does more than extract and filter. */
static struct rw_str filters_of(struct rw_str expr, int64_t at_ms)
{
    struct rw_str filters = {expr.p, 0};
    const char *end = expr.p;
    for (int i = 0; i < PIPES_MAX && *end; i++) {
        const char *pipe = find_unquoted(expr.p, end + (i > 0), "|");
        end = pipe ? pipe : expr.p + expr.n;
        struct rw_query *q = parse_own(rw_text_between(expr.p, end), at_ms);
        const bool goes_on = !q || only_filters(q);
        if (q && goes_on)
            filters = rw_text_between(expr.p, end);
        rw_query_free(q);
        if (!goes_on)
            break;
    }
    return filters;
}

static bool is_count(const struct rw_query *q, struct rw_str column)
{
    for (size_t i = 0; i < q->n_stats; i++)
        if (rw_str_eq(q->stats[i].name, column))
            return q->stats[i].kind == RW_STAT_COUNT;
    return rw_str_is(column, "count");
}

static bool passes_only_zero(const struct rw_query *q, const struct rw_filter *f)
{
    char text[32], *end;
    for (const struct rw_filter *c = f->child; c && f->kind == RW_FILTER_AND; c = c->next)
        if (passes_only_zero(q, c))
            return true;
    if (rw_filter_is_operator(f) || !is_count(q, f->field) || f->text.n <= 0)
        return false;
    if (f->kind != RW_FILTER_COMPARE)
        return f->kind == RW_FILTER_TEXT && f->left != RW_EDGE_ANYWHERE && rw_str_is(f->text, "0");
    (void)snprintf(text, sizeof(text), "%.*s", f->text.n, f->text.p);
    const double number = strtod(text, &end);
    return !*end && is_below_one(f->order, number);
}

static const char *own_problem(const struct rw_query *q, struct rw_str expr, int64_t at_ms)
{
    struct rw_query *later = parse_own(expr, at_ms + 1);
    const bool slides = later && q->from_ms != INT64_MIN && later->from_ms == q->from_ms + 1;
    rw_query_free(later);
    if (!slides || q->from_ms >= rw_min(q->to_ms, at_ms))
        return "the query needs a window that all lines must be in, such as _time:5m";
    if (q->step_ms)
        return "a rule counts in one window: remove _time from the \"by\" clause";
    if (q->kind == RW_QUERY_ROWS && !only_filters(q))
        return "a rule counts lines: leave out sort, limit, fields and context";
    if (q->n_by > 0 && q->having && passes_only_zero(q, q->having))
        return "it can never fire, because groups without lines are not counted: remove \"by\", "
               "and filter for the source that must keep logging";
    return NULL;
}

static void init_own(struct rw_condition *c, struct rw_str expr)
{
    struct rw_query *q = NULL;
    if (rw_query_parse(expr, c->at_ms, &q, &c->v.err))
        return;
    const char *problem = own_problem(q, expr, c->at_ms);
    if (problem) {
        rw_err_set(&c->v.err, RW_E_INVAL, "%s", problem);
    } else {
        c->n_searches = 1;
        c->window_ms = rw_min(q->to_ms, c->at_ms) - q->from_ms;
        c->filters = filters_of(expr, c->at_ms);
        c->counting = q->kind == RW_QUERY_ROWS
                          ? rw_str(rw_arena_printf(c->v.arena, "%s\n| count", expr.p))
                          : expr;
        if (!c->counting.p)
            rw_err_set(&c->v.err, RW_E_NOMEM, "out of memory");
    }
    rw_query_free(q);
}

static struct rw_query *plan_own(const struct rw_condition *c, struct rw_str text)
{
    struct rw_query *q = parse_own(text, c->at_ms);
    if (q)
        q->to_ms = rw_min(q->to_ms, c->at_ms);
    return q;
}

/* ---- either language ---- */

static void init_logql(struct rw_condition *c)
{
    if (c->logql.root->kind == RW_LOGQL_LINES)
        rw_err_set(&c->v.err, RW_E_INVAL,
                   "LogQL has to give numbers here, as count_over_time({app=\"a\"}[5m]) > 0 does");
    c->n_searches = c->logql.n_leaves;
    for (size_t i = 0; i < c->n_searches; i++)
        if (i == 0 || c->logql.leaves[i]->range_ms < c->window_ms)
            c->window_ms = c->logql.leaves[i]->range_ms;
}

int rw_condition_init(struct rw_condition *c, struct rw_str expr, int64_t at_ms,
                      struct rw_arena *arena)
{
    struct rw_err why;
    *c = (struct rw_condition){.v = {.grid = {at_ms, 1, 1}, .arena = arena}, .at_ms = at_ms};
    if (rw_logql_parse(expr, at_ms, arena, &c->logql, &why) == RW_OK)
        init_logql(c);
    else if (find_unquoted(expr.p, expr.p, TIME_FILTER))
        init_own(c, expr);
    else
        rw_err_set(&c->v.err, why.code,
                   "%.130s (a search that is not LogQL needs a window: _time:5m)", why.text);
    return c->v.err.code;
}

int rw_condition_check(struct rw_str expr, struct rw_err *ret_err)
{
    struct rw_condition c;
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    int rc = rw_condition_init(&c, expr, SOME_TIME_MS, &arena);
    for (size_t i = 0; !rc && i < c.n_searches; i++) {
        struct rw_search_plan plan;
        struct rw_query *q = rw_condition_search(&c, i);
        if (q)
            rw_subqueries_assume_empty(q);
        rc = q ? rw_plan_init(&plan, q, NULL, &c.v.err)
               : rw_err_set(&c.v.err, RW_E_INVAL, "the query is too long");
        if (q)
            rw_plan_deinit(&plan);
        rw_query_free(q);
    }
    rw_arena_deinit(&arena);
    if (rc)
        *ret_err = c.v.err;
    return rc;
}

static bool counts_lines(const struct rw_logql_expr *e)
{
    if (e->kind == RW_LOGQL_AGGREGATE && e->function == RW_LOGQL_SUM)
        return counts_lines(e->left);
    return e->kind == RW_LOGQL_RANGE && e->function == RW_LOGQL_COUNT && !e->per_second;
}

bool rw_condition_never_holds(struct rw_str expr)
{
    struct rw_logql logql;
    struct rw_arena arena;
    struct rw_err err;
    rw_arena_init(&arena, 0);
    const struct rw_logql_expr *e =
        rw_logql_parse(expr, SOME_TIME_MS, &arena, &logql, &err) ? NULL : logql.root;
    const bool never = e && e->kind == RW_LOGQL_BINARY && e->op == RW_LOGQL_COMPARE &&
                       !e->as_bool && e->right->kind == RW_LOGQL_SCALAR && counts_lines(e->left) &&
                       is_below_one(e->order, e->right->number);
    rw_arena_deinit(&arena);
    return never;
}

bool rw_condition_has_doubtful_span(struct rw_str expr)
{
    struct rw_logql logql;
    struct rw_arena arena;
    struct rw_err err;
    rw_arena_init(&arena, 0);
    const int rc = rw_logql_parse(expr, SOME_TIME_MS, &arena, &logql, &err);
    rw_arena_deinit(&arena);
    return !rc && logql.has_doubtful_span;
}

/* NULL stays NULL, and also means no memory. */
static struct rw_query *without_late_lines(struct rw_query *take_query)
{
    const struct rw_filter unlabeled = {
        RW_FILTER_TEXT,         .field = RW_STR_LIT(RW_LINE_LATE_LABEL),
        .text = RW_STR_LIT(""), .left = RW_EDGE_VALUE,
        .right = RW_EDGE_VALUE, .label = true};
    if (take_query && rw_query_add(take_query, take_query->filter, unlabeled))
        return take_query;
    rw_query_free(take_query);
    return NULL;
}

struct rw_query *rw_condition_search(const struct rw_condition *c, size_t index)
{
    return without_late_lines(c->logql.root ? rw_logql_plan_range(&c->logql, index, &c->v.grid)
                                            : plan_own(c, c->counting));
}

struct rw_query *rw_condition_probe(const struct rw_condition *c, size_t index)
{
    enum { DAY_MS = 86400000 };
    const char *selector = rw_arena_cstr(c->v.arena, c->logql.leaves[index]->selection->selector);
    struct rw_logql lines;
    struct rw_err err;
    if (!selector || rw_logql_parse(rw_str(selector), c->at_ms, c->v.arena, &lines, &err))
        return NULL;
    struct rw_query *q = rw_logql_plan_lines(&lines, rw_max(0, c->at_ms - DAY_MS) * NS_PER_MS,
                                             INT64_MAX / NS_PER_MS * NS_PER_MS);
    if (q)
        q->limit = 1;
    return q;
}

struct rw_query *rw_condition_probe_stored(const struct rw_condition *c, size_t index)
{
    return without_late_lines(
        rw_logql_probe_stored_range(c->logql.leaves[index], &c->v.grid, c->v.arena));
}

static void put_own_group(struct rw_buf *out, const struct rw_query *q, const struct rw_str *values)
{
    struct rw_search_field labels[RW_QUERY_NAMES_MAX];
    for (size_t i = 0; i < q->n_by; i++)
        labels[i] = (struct rw_search_field){q->by[i], values[i], RW_SEARCH_LABEL};
    rw_logql_sort_labels(labels, q->n_by);
    rw_logql_put_labels(out, labels, q->n_by, ~0U);
}

void rw_condition_take(struct rw_condition *c, size_t index, const struct rw_query *q,
                       const struct rw_search_group *groups, size_t n)
{
    struct rw_logql_buckets *to = &c->v.buckets[index];
    to->at = rw_logql_array(&c->v, n, sizeof(*to->at));
    for (size_t i = 0; i < n && !c->v.err.code; i++) {
        const struct rw_search_group *g = &groups[i];
        struct rw_buf labels = {0};
        /* A count of nothing holds only when a filter asks for it. */
        if (g->count == 0 && (c->logql.root || !q->having))
            continue;
        if (c->logql.root)
            rw_logql_put_group(&labels, q, g->values);
        else
            put_own_group(&labels, q, g->values);
        const uint64_t plain = c->logql.root ? g->bytes : g->count;
        to->at[to->n++] =
            (struct rw_logql_bucket){.labels = rw_logql_keep(&c->v, &labels),
                                     .time_ms = g->time_ms,
                                     .count = (double)g->count,
                                     .value = q->n_stats ? g->stats[0] : (double)plain,
                                     .extra = q->n_stats > 1 ? g->stats[1] : 0};
    }
}

struct rw_logql_matrix rw_condition_series(struct rw_condition *c)
{
    const struct rw_logql_buckets groups = c->v.buckets[0];
    struct rw_logql_matrix m = c->logql.root ? rw_logql_evaluate(&c->v, c->logql.root)
                                             : rw_logql_new_matrix(&c->v, groups.n, 0);
    size_t kept = 0;
    for (size_t i = 0; i < m.n && !c->v.err.code; i++) {
        if (!c->logql.root) {
            m.at[i].labels = groups.at[i].labels;
            m.at[i].values[0] = groups.at[i].value;
        }
        if (!c->logql.root || !isnan(m.at[i].values[0]))
            m.at[kept++] = m.at[i];
    }
    m.n = kept;
    return m;
}

/* ---- the lines behind a series ---- */

static void put_own_values(const struct rw_condition *c, struct rw_str series, struct rw_buf *out)
{
    struct rw_query *q = parse_own(c->counting, c->at_ms);
    out->failed |= !q;
    for (size_t i = 0; q && i < q->n_by; i++) {
        struct rw_buf value = {0};
        rw_logql_put_value(&value, series, q->by[i]);
        rw_buf_add_str(out, i == 0 ? " | filter " : " ");
        rw_json_quote(out, q->by[i].p, (size_t)q->by[i].n);
        rw_buf_add_str(out, value.n ? ":=" : ":");
        rw_json_quote(out, rw_buf_cstr(&value), value.n);
        out->failed |= value.failed;
        rw_buf_deinit(&value);
    }
    rw_query_free(q);
}

/* No line has a label that label_replace() makes. */
static bool is_replaced(const struct rw_logql_expr *e, struct rw_str name)
{
    return e && ((e->kind == RW_LOGQL_LABEL_REPLACE && rw_str_eq(e->target, name)) ||
                 is_replaced(e->left, name) || is_replaced(e->right, name));
}

/* Whether a label of the leaf's lines is still on the series of `e`. */
static bool reaches(const struct rw_logql_expr *e, const struct rw_logql_expr *leaf,
                    struct rw_str name)
{
    return e && (e->function >= RW_LOGQL_TOPK || rw_logql_grouping_keeps(&e->grouping, name)) &&
           (e == leaf || reaches(e->left, leaf, name) || reaches(e->right, leaf, name));
}

static bool has_label(struct rw_str set, struct rw_str name)
{
    struct rw_json_scan scan = rw_logql_scan_labels(set);
    for (struct rw_json_value key, value; rw_json_next_member(&scan, &key, &value) == RW_OK;)
        if (rw_str_eq(key.text, name))
            return true;
    return false;
}

/* Lines with a label that the series lacks were counted for another one. */
static void put_absent_labels(const struct rw_condition *c, const struct rw_logql_expr *leaf,
                              struct rw_str series, struct rw_buf *out)
{
    const struct rw_logql_buckets *all = &c->v.buckets[leaf->index];
    struct rw_str seen[ABSENT_NAMES_MAX];
    size_t n = 0;
    for (size_t i = 0; i < all->n && i < ABSENT_BUCKETS_MAX; i++) {
        struct rw_json_scan scan = rw_logql_scan_labels(all->at[i].labels);
        for (struct rw_json_value name, value;
             n < ABSENT_NAMES_MAX && rw_json_next_member(&scan, &name, &value) == RW_OK;) {
            size_t k = 0;
            while (k < n && !rw_str_eq(seen[k], name.text))
                k++;
            if (k < n || !reaches(c->logql.root, leaf, name.text))
                continue;
            seen[n++] = name.text;
            if (!has_label(series, name.text) && !is_replaced(c->logql.root, name.text))
                rw_buf_printf(out, " | %.*s=\"\"", name.text.n, name.text.p);
        }
    }
}

static struct rw_query *plan_logql_lines(struct rw_condition *c, const struct rw_logql_expr *leaf,
                                         struct rw_str series)
{
    struct rw_json_scan scan = rw_logql_scan_labels(series);
    struct rw_buf text = {0};
    struct rw_logql lines;
    struct rw_err err;
    if (leaf->function == RW_LOGQL_ABSENT)
        return NULL;
    rw_logql_put_selection(&text, leaf->selection);
    for (struct rw_json_value name, value; rw_json_next_member(&scan, &name, &value) == RW_OK;)
        if (!is_replaced(c->logql.root, name.text))
            rw_buf_printf(&text, " | %.*s=\"%.*s\"", name.text.n, name.text.p, value.text.n,
                          value.text.p);
    put_absent_labels(c, leaf, series, &text);
    const struct rw_str kept = rw_arena_str(c->v.arena, rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    if (kept.n <= 0 || rw_logql_parse(kept, c->at_ms, c->v.arena, &lines, &err))
        return NULL;
    rw_logql_use_zones(&lines, leaf->selection->zone_files);
    const int64_t to_ms = rw_min(c->at_ms - leaf->offset_ms + 1, INT64_MAX / NS_PER_MS);
    return rw_logql_plan_lines(&lines, rw_max(0, to_ms - leaf->range_ms) * NS_PER_MS,
                               rw_max(0, to_ms) * NS_PER_MS);
}

struct rw_query *rw_condition_lines(struct rw_condition *c, size_t index, struct rw_str series)
{
    struct rw_buf text = {0};
    if (c->logql.root)
        return without_late_lines(plan_logql_lines(c, c->logql.leaves[index], series));
    rw_buf_add(&text, c->filters.p, (size_t)c->filters.n);
    put_own_values(c, series, &text);
    struct rw_query *q = text.failed ? NULL : plan_own(c, rw_str(rw_buf_cstr(&text)));
    rw_buf_deinit(&text);
    return without_late_lines(q);
}

bool rw_condition_put_console_query(struct rw_condition *c, struct rw_str series,
                                    struct rw_buf *out, int64_t *ret_from_ms)
{
    const char *start = c->filters.p;
    const char *window = c->logql.root ? NULL : find_unquoted(start, start, TIME_FILTER);
    if (!window || !rw_text_is_digit(window[strlen(TIME_FILTER)]))
        return false;
    const char *rest = window + strcspn(window, " \t\r\n|)"), *end = start + c->filters.n;
    if (rest > end)
        return false;
    rw_buf_printf(out, "%.*s*%.*s", (int)(window - start), start, (int)(end - rest), rest);
    put_own_values(c, series, out);
    struct rw_query *q = out->failed ? NULL : parse_own(rw_str(rw_buf_cstr(out)), c->at_ms);
    const bool is_timeless = q && q->from_ms == INT64_MIN && q->to_ms == INT64_MAX;
    rw_query_free(q);
    if (is_timeless)
        *ret_from_ms = c->at_ms - c->window_ms;
    return is_timeless;
}
