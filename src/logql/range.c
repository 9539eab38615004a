/* Range functions: a window slides over the buckets of each series. */
#include <math.h>
#include <stdlib.h>
#include "logql/labels.h"
#include "logql/metrics.h"
#include "line/text.h"

#define STEPS_MAX  UINT64_C(1000000000) /* a few seconds */
#define SORT_STEPS 50                   /* what a bucket costs when its window is sorted */

static int compare_buckets(const void *left, const void *right)
{
    const struct rw_logql_bucket *a = left, *b = right;
    int order = rw_text_compare(a->labels, b->labels);
    if (!order)
        order = (a->time_ms > b->time_ms) - (a->time_ms < b->time_ms);
    return order ? order : (a->extra > b->extra) - (a->extra < b->extra);
}

size_t rw_logql_sort_buckets(struct rw_logql_buckets buckets)
{
    size_t sets = 0;
    if (buckets.n)
        qsort(buckets.at, buckets.n, sizeof(*buckets.at), compare_buckets);
    for (size_t i = 0; i < buckets.n; i++)
        sets += i == 0 || !rw_str_eq(buckets.at[i].labels, buckets.at[i - 1].labels);
    return sets;
}

double rw_logql_reduce(enum rw_logql_function f, const struct rw_logql_bucket *b, size_t n)
{
    double count = 0, sum = 0, squares = 0, least = b->value, most = b->value;
    for (size_t i = 0; i < n; i++) {
        count += b[i].count;
        sum += b[i].value;
        squares += b[i].extra;
        least = b[i].value < least ? b[i].value : least;
        most = b[i].value > most ? b[i].value : most;
    }
    double mean = sum / count, variance = fmax(0, squares / count - mean * mean);
    const double results[] = {
        [RW_LOGQL_COUNT] = count,     [RW_LOGQL_SUM] = sum,  [RW_LOGQL_AVG] = mean,
        [RW_LOGQL_MIN] = least,       [RW_LOGQL_MAX] = most, [RW_LOGQL_STDDEV] = sqrt(variance),
        [RW_LOGQL_STDVAR] = variance, [RW_LOGQL_BYTES] = sum};
    return results[f];
}

static int compare_values(const void *left, const void *right)
{
    const struct rw_logql_bucket *a = left, *b = right;
    return (a->value > b->value) - (a->value < b->value);
}

/* Of sorted bins; the rank counts from 0. */
static double value_at(const struct rw_logql_bucket *bins, size_t n, double rank)
{
    size_t i = 0;
    while (i + 1 < n && (rank -= bins[i].count) >= 0)
        i++;
    return bins[i].value;
}

/* Between the two nearest values, as a window of one bucket has it from its sketch. */
static double quantile_of(double quantile, struct rw_logql_bucket *bins, size_t n)
{
    const double rank = quantile * (rw_logql_reduce(RW_LOGQL_COUNT, bins, n) - 1);
    qsort(bins, n, sizeof(*bins), compare_values);
    const double below = value_at(bins, n, floor(rank));
    return below + (rank - floor(rank)) * (value_at(bins, n, floor(rank) + 1) - below);
}

/* Between the first and the last value. One that falls has started again at zero. */
static double rate_of_counter(const struct rw_logql_bucket *b, size_t n)
{
    double increase = 0;
    for (size_t i = 1; i < n; i++)
        increase += b[i].value - (b[i].value < b[i - 1].value ? 0 : b[i - 1].value);
    return n > 1 ? increase / ((b[n - 1].extra - b->extra) / 1e9) : 0;
}

static double value_of_window(const struct rw_logql_expr *e, const struct rw_logql_bucket *b,
                              size_t n, struct rw_logql_bucket *scratch)
{
    if (e->function == RW_LOGQL_ABSENT)
        return NAN;
    if (e->function == RW_LOGQL_FIRST || e->function == RW_LOGQL_LAST)
        return b[e->function == RW_LOGQL_FIRST ? 0 : n - 1].value;
    if (e->function == RW_LOGQL_COUNTER_RATE)
        return rate_of_counter(b, n);
    if (e->function == RW_LOGQL_QUANTILE)
        return quantile_of(e->number, memcpy(scratch, b, n * sizeof(*b)), n);
    return rw_logql_reduce(e->function, b, n) / (e->per_second ? (double)e->range_ms / 1000 : 1);
}

/* Sets the values of the windows that are not empty. */
static void slide_window(struct rw_logql_evaluation *v, const struct rw_logql_expr *e,
                         struct rw_logql_buckets b, double *values)
{
    bool sorts = e->function == RW_LOGQL_QUANTILE;
    struct rw_logql_bucket *scratch = rw_logql_array(v, sorts ? b.n : 0, sizeof(*scratch));
    size_t from = 0, to = 0;
    for (size_t k = 0; k < v->grid.n && !v->err.code; k++) {
        int64_t end_ms = v->grid.start_ms + (int64_t)k * v->grid.step_ms - e->offset_ms;
        while (to < b.n && b.at[to].time_ms <= end_ms)
            to++;
        while (from < to && b.at[from].time_ms <= end_ms - e->range_ms)
            from++;
        if (from < to)
            values[k] = value_of_window(e, b.at + from, to - from, scratch);
        v->steps += (to - from) * (sorts ? SORT_STEPS : 1);
        if (v->steps > STEPS_MAX || v->stop)
            rw_err_set(&v->err, RW_E_TOO_BIG,
                       "the query takes too long: use a larger step or a shorter [range]");
    }
}

/* What the selector's "=" say about the series that is missing. */
static struct rw_str labels_of_absence(struct rw_logql_evaluation *v, const struct rw_logql_expr *e)
{
    struct rw_search_field labels[RW_LOGQL_NODES_MAX];
    struct rw_buf set = {0};
    size_t n = 0;
    for (const struct rw_logql_condition *c = e->selection->matchers; c; c = c->next)
        if (c->test == RW_LOGQL_EQUALS && !c->negated)
            labels[n++] = (struct rw_search_field){c->name, c->text, RW_SEARCH_LABEL};
    rw_logql_sort_labels(labels, n);
    rw_logql_put_labels(&set, labels, n, ~0u);
    return rw_logql_keep(v, &set);
}

struct rw_logql_matrix rw_logql_evaluate_range(struct rw_logql_evaluation *v,
                                               const struct rw_logql_expr *e)
{
    const struct rw_logql_buckets all = v->buckets[e->index];
    const size_t sets = rw_logql_sort_buckets(all);
    const bool absent = e->function == RW_LOGQL_ABSENT;
    struct rw_logql_matrix m = rw_logql_new_matrix(v, absent ? 1 : sets, absent ? 1 : NAN);
    for (size_t i = 0, from = 0, to = 0; i < sets && !v->err.code; i++, from = to) {
        struct rw_logql_series *series = &m.at[absent ? 0 : i];
        series->labels = all.at[from].labels;
        while (to < all.n && rw_str_eq(all.at[to].labels, series->labels))
            to++;
        slide_window(v, e, (struct rw_logql_buckets){all.at + from, to - from}, series->values);
    }
    if (absent && m.n)
        m.at->labels = labels_of_absence(v, e);
    return m;
}
