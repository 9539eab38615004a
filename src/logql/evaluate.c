/* Aggregations and binary operators. Each works in place on the series of its operands. */
#include <math.h>
#include <stdlib.h>
#include "logql/labels.h"
#include "logql/metrics.h"
#include "logql/pipeline.h"
#include "line/text.h"

void *rw_logql_array(struct rw_logql_evaluation *v, size_t count, size_t size)
{
    void *array = rw_arena_array(v->arena, count + 1, size);
    if (!array && !v->err.code)
        rw_err_set(&v->err, RW_E_TOO_BIG,
                   "the result is too large: use sum by (...), a larger step or a lower limit");
    return array;
}

struct rw_str rw_logql_keep(struct rw_logql_evaluation *v, struct rw_buf *take_text)
{
    char *copy = rw_logql_array(v, take_text->n, 1);
    struct rw_str text = RW_STR_LIT("{}");
    if (take_text->failed)
        rw_err_set(&v->err, RW_E_NOMEM, "out of memory");
    else if (copy && take_text->n)
        text = rw_text_between(copy, mempcpy(copy, take_text->p, take_text->n));
    rw_buf_deinit(take_text);
    return text;
}

struct rw_logql_matrix rw_logql_new_matrix(struct rw_logql_evaluation *v, size_t n, double value)
{
    struct rw_logql_matrix m = {rw_logql_array(v, n, sizeof(*m.at)), 0};
    double *values = rw_logql_array(v, n * v->grid.n, sizeof(*values));
    for (; m.n < n && !v->err.code; m.n++) {
        m.at[m.n] = (struct rw_logql_series){.labels = RW_STR_LIT("{}"), .values = values};
        for (size_t k = 0; k < v->grid.n; k++)
            *values++ = value;
    }
    return m;
}

/* ---- groups ---- */

static int compare_keys(const void *left, const void *right)
{
    const struct rw_logql_series *a = left, *b = right;
    int order = rw_text_compare(a->key, b->key);
    return order ? order : rw_text_compare(a->labels, b->labels);
}

static void sort_into_groups(struct rw_logql_evaluation *v, struct rw_logql_matrix m,
                             const struct rw_logql_grouping *grouping)
{
    for (size_t i = 0; i < m.n; i++) {
        struct rw_buf key = {0};
        rw_logql_put_grouped(&key, m.at[i].labels, grouping);
        m.at[i].key = rw_logql_keep(v, &key);
    }
    qsort(m.at, m.n, sizeof(*m.at), compare_keys);
}

/* Takes the series with this key off a sorted matrix, and those before them. */
static struct rw_logql_matrix take_group(struct rw_logql_matrix *rest, struct rw_str key)
{
    size_t from = 0;
    while (from < rest->n && rw_text_compare(rest->at[from].key, key) < 0)
        from++;
    size_t to = from;
    while (to < rest->n && rw_str_eq(rest->at[to].key, key))
        to++;
    struct rw_logql_matrix group = {rest->at + from, to - from};
    *rest = (struct rw_logql_matrix){rest->at + to, rest->n - to};
    return group;
}

/* ---- aggregations ---- */

struct ranking {
    size_t k;
    double sign; /* -1: the greatest first */
};

static int compare_at(const void *left, const void *right, void *arg)
{
    const struct rw_logql_series *x = left, *y = right;
    const struct ranking *r = arg;
    double a = r->sign * x->values[r->k], b = r->sign * y->values[r->k];
    if (isnan(a) || isnan(b))
        return !!isnan(a) - !!isnan(b);
    return a != b ? (a > b) - (a < b) : rw_text_compare(x->labels, y->labels);
}

/* Leaves the series in the order of their last values. */
static void rank_group(const struct rw_logql_evaluation *v, const struct rw_logql_expr *e,
                       struct rw_logql_matrix group)
{
    bool only_sorts = e->function >= RW_LOGQL_SORT;
    struct ranking r = {only_sorts ? v->grid.n - 1 : 0,
                        e->function == RW_LOGQL_TOPK || e->function == RW_LOGQL_SORT_DESC ? -1 : 1};
    for (; r.k < v->grid.n; r.k++) {
        qsort_r(group.at, group.n, sizeof(*group.at), compare_at, &r);
        for (size_t i = 0; i < group.n && !only_sorts; i++)
            if ((double)i + 1 > e->number)
                group.at[i].values[r.k] = NAN;
    }
}

static struct rw_logql_series reduce_group(struct rw_logql_evaluation *v, enum rw_logql_function f,
                                           struct rw_logql_matrix group)
{
    struct rw_logql_bucket *present = rw_logql_array(v, group.n, sizeof(*present));
    for (size_t k = 0; present && k < v->grid.n; k++) {
        size_t n = 0;
        for (size_t i = 0; i < group.n; i++) {
            double value = group.at[i].values[k];
            if (!isnan(value))
                present[n++] =
                    (struct rw_logql_bucket){.count = 1, .value = value, .extra = value * value};
        }
        group.at->values[k] = n ? rw_logql_reduce(f, present, n) : NAN;
    }
    return (struct rw_logql_series){.labels = group.at->key, .values = group.at->values};
}

static struct rw_logql_matrix aggregate(struct rw_logql_evaluation *v,
                                        const struct rw_logql_expr *e, struct rw_logql_matrix m)
{
    bool ranks = e->function >= RW_LOGQL_TOPK;
    size_t n = 0;
    sort_into_groups(v, m, &e->grouping);
    for (struct rw_logql_matrix rest = m; rest.n;) {
        struct rw_logql_matrix group = take_group(&rest, rest.at->key);
        if (ranks)
            rank_group(v, e, group);
        else
            m.at[n++] = reduce_group(v, e->function, group);
    }
    return (struct rw_logql_matrix){m.at, ranks ? m.n : n};
}

/* ---- changing labels ---- */

static void set_label(struct rw_logql_evaluation *v, struct rw_logql_series *s, struct rw_str name,
                      struct rw_buf *take_value)
{
    struct rw_buf set = {.failed = take_value->failed};
    rw_logql_put_changed(&set, s->labels, name, rw_text_of(rw_slice(take_value->p, take_value->n)));
    s->labels = rw_logql_keep(v, &set);
    rw_buf_deinit(take_value);
}

static struct rw_logql_matrix replace_label(struct rw_logql_evaluation *v,
                                            const struct rw_logql_expr *e, struct rw_logql_matrix m)
{
    struct rw_regex *regex = NULL;
    struct rw_buf source = {0};
    char why[RW_REGEX_WHY];
    int rc = rw_regex_new(e->regex.p, (size_t)e->regex.n, RW_REGEX_WHOLE, &regex, why);
    if (rc == RW_OK)
        rw_regex_watch(regex, &v->stop);
    for (size_t i = 0; i < m.n && rc >= 0 && !v->err.code; i++) {
        struct rw_buf value = {0};
        source.n = 0;
        rw_logql_put_value(&source, m.at[i].labels, e->source);
        rc = source.failed ? RW_E_NOMEM : rw_regex_find(regex, source.p, source.n, 0);
        if (rc != 1)
            continue;
        rw_logql_expand(&value, regex, rw_text_of(rw_slice(source.p, source.n)), e->replacement);
        set_label(v, &m.at[i], e->target, &value);
    }
    if (rc < 0)
        rw_err_set(&v->err, rc,
                   "label_replace: the regular expression takes too many steps or too much memory");
    rw_buf_deinit(&source);
    rw_regex_free(regex);
    return m;
}

static void copy_labels(struct rw_logql_evaluation *v, const struct rw_logql_item *names,
                        struct rw_str from, struct rw_logql_matrix to)
{
    for (; names; names = names->next) {
        for (size_t i = 0; i < to.n; i++) {
            struct rw_buf value = {0};
            rw_logql_put_value(&value, from, names->name);
            set_label(v, &to.at[i], names->name, &value);
        }
    }
}

/* ---- operators ---- */

double rw_logql_operate(const struct rw_logql_expr *e, double a, double b)
{
    switch (e->op) {
    case RW_LOGQL_ADD:
        return a + b;
    case RW_LOGQL_SUBTRACT:
        return a - b;
    case RW_LOGQL_MULTIPLY:
        return a * b;
    case RW_LOGQL_DIVIDE:
        return b == 0 ? NAN : a / b;
    case RW_LOGQL_MODULO:
        return fmod(a, b);
    case RW_LOGQL_POWER:
        return pow(a, b);
    case RW_LOGQL_COMPARE:
        return (e->order & (a < b ? RW_LESS : a > b ? RW_GREATER : RW_EQUAL)) != 0;
    case RW_LOGQL_AND:
    case RW_LOGQL_OR:
    case RW_LOGQL_UNLESS:
        break;
    }
    return NAN;
}

/* The side whose series make up the result. For `or`: whose series the other side may hide. */
static bool right_leads(const struct rw_logql_expr *e)
{
    return e->op == RW_LOGQL_OR || e->left->kind == RW_LOGQL_SCALAR ||
           (e->many_right && e->op < RW_LOGQL_AND && e->right->kind != RW_LOGQL_SCALAR);
}

static double combine(const struct rw_logql_expr *e, double own, double other)
{
    if (e->op >= RW_LOGQL_AND)
        return !isnan(other) == (e->op == RW_LOGQL_AND) ? own : NAN;
    if (isnan(own) || isnan(other))
        return NAN;
    double result =
        right_leads(e) ? rw_logql_operate(e, other, own) : rw_logql_operate(e, own, other);
    if (e->op == RW_LOGQL_COMPARE && !e->as_bool)
        return result == 0 ? NAN : e->many_right ? other : own;
    return result;
}

static void combine_group(struct rw_logql_evaluation *v, const struct rw_logql_expr *e,
                          struct rw_logql_matrix own, struct rw_logql_matrix others)
{
    for (size_t k = 0; k < v->grid.n; k++) {
        double other = NAN;
        for (size_t i = 0; i < others.n && isnan(other); i++)
            other = others.at[i].values[k];
        for (size_t i = 0; i < own.n; i++)
            own.at[i].values[k] = combine(e, own.at[i].values[k], other);
    }
}

/* Series with the same labels become one; they have no values at the same times. */
static struct rw_logql_matrix unite(struct rw_logql_evaluation *v, struct rw_logql_matrix a,
                                    struct rw_logql_matrix b)
{
    struct rw_logql_matrix both = {rw_logql_array(v, a.n + b.n, sizeof(*a.at)), a.n + b.n};
    if (!both.at)
        return a;
    memcpy(both.at, a.at, a.n * sizeof(*a.at));
    memcpy(both.at + a.n, b.at, b.n * sizeof(*b.at));
    return aggregate(v, &(struct rw_logql_expr){.function = RW_LOGQL_SUM}, both);
}

static struct rw_logql_matrix apply_operator(struct rw_logql_evaluation *v,
                                             const struct rw_logql_expr *e,
                                             struct rw_logql_matrix own,
                                             struct rw_logql_matrix others)
{
    if (e->left->kind == RW_LOGQL_SCALAR || e->right->kind == RW_LOGQL_SCALAR) {
        combine_group(v, e, own, others);
        return own;
    }
    bool on_sets = e->op >= RW_LOGQL_AND, one_to_one = !on_sets && !e->many_left && !e->many_right;
    sort_into_groups(v, own, &e->grouping);
    sort_into_groups(v, others, &e->grouping);
    for (struct rw_logql_matrix rest = own, other_rest = others; rest.n && !v->err.code;) {
        struct rw_logql_matrix group = take_group(&rest, rest.at->key);
        struct rw_logql_matrix partners = take_group(&other_rest, group.at->key);
        if ((!on_sets && partners.n > 1) || (one_to_one && partners.n && group.n > 1))
            rw_err_set(&v->err, RW_E_INVAL,
                       "several series match %.*s: use sum by (...) or group_left", group.at->key.n,
                       group.at->key.p);
        combine_group(v, e, group, partners);
        if (one_to_one)
            group.at->labels = group.at->key;
        else if (!on_sets && partners.n)
            copy_labels(v, e->copied, partners.at->labels, group);
    }
    return e->op == RW_LOGQL_OR ? unite(v, others, own) : own;
}

struct rw_logql_matrix rw_logql_evaluate(struct rw_logql_evaluation *v,
                                         const struct rw_logql_expr *e)
{
    if (e->kind == RW_LOGQL_RANGE)
        return rw_logql_evaluate_range(v, e);
    if (!e->left)
        return rw_logql_new_matrix(v, 1, e->number);
    struct rw_logql_matrix left = rw_logql_evaluate(v, e->left);
    struct rw_logql_matrix right = e->right ? rw_logql_evaluate(v, e->right) : left;
    if (v->err.code)
        return left;
    if (e->kind == RW_LOGQL_LABEL_REPLACE)
        return replace_label(v, e, left);
    if (!e->right)
        return aggregate(v, e, left);
    return right_leads(e) ? apply_operator(v, e, right, left) : apply_operator(v, e, left, right);
}
