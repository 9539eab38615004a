/* A bin is a double cut to six bits of mantissa, so its middle is within 0.8 % of all in it. */
#include "search/run/sketch.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include "line/text.h"
#include "base/list.h"
#include "search/elements.h"

enum { CUT_BITS = 52 - 6 };

/* The bits that are cut off hold the bin's count. */
#define COUNT_MASK ((UINT64_C(1) << CUT_BITS) - 1)

static double value_of(uint64_t bin)
{
    const uint64_t bits = bin & ~COUNT_MASK;
    double v;
    memcpy(&v, &bits, sizeof(v));
    return v;
}

/* Rounds to the nearest, which keeps the integers up to 128 exact. */
static uint64_t bin_of(double v)
{
    uint64_t bits;
    memcpy(&bits, &v, sizeof(bits));
    return (bits + (UINT64_C(1) << (CUT_BITS - 1))) >> CUT_BITS << CUT_BITS;
}

static bool add_to_bin(struct rw_sketch *s, uint64_t bin, uint64_t count, struct rw_arena *arena)
{
    const double value = value_of(bin);
    size_t at = 0;
    for (size_t to = s->n_bins; at < to;) {
        const size_t middle = (at + to) / 2;
        if (value_of(s->bins[middle]) < value)
            at = middle + 1;
        else
            to = middle;
    }
    if (at < s->n_bins && value_of(s->bins[at]) == value) {
        s->bins[at] += count;
        return true;
    }
    if (s->n_bins == s->cap) {
        uint64_t *bins = rw_arena_array(arena, 2 * s->cap + 2, sizeof(*bins));
        if (!bins)
            return false;
        s->bins = s->cap ? memcpy(bins, s->bins, s->cap * sizeof(*bins)) : bins;
        s->cap = 2 * s->cap + 2;
    }
    memmove(s->bins + at + 1, s->bins + at, (s->n_bins++ - at) * sizeof(*s->bins));
    s->bins[at] = bin + count;
    return true;
}

/* ---- 64-bit ids and times in nanoseconds, which have more digits than a double ---- */

static bool has_rest(enum rw_stat_kind kind)
{
    return kind == RW_STAT_SUM || kind == RW_STAT_MIN || kind == RW_STAT_MAX;
}

static bool is_long(double v)
{
    return fabs(v) >= 0x1p53 && fabs(v) <= 0x1p64;
}

/* Of a text that reads as v. */
static double rest_of(struct rw_str text, double v)
{
    char copy[32], *end;
    if (!is_long(v) || text.n >= (int32_t)sizeof(copy))
        return 0;
    snprintf(copy, sizeof(copy), "%.*s", text.n, text.p);
    const long double exact = strtold(copy, &end);
    return *end ? 0 : (double)(exact - v);
}

/* The rest of s once `more` is added to it. */
static inline double rest_with(const struct rw_sketch *s, enum rw_stat_kind kind,
                               const struct rw_sketch *more)
{
    if (kind == RW_STAT_MIN && s->n && s->min <= more->min)
        return s->min < more->min || s->rest < more->rest ? s->rest : more->rest;
    if (kind == RW_STAT_MAX && s->n && s->max >= more->max)
        return s->max > more->max || s->rest > more->rest ? s->rest : more->rest;
    if (kind != RW_STAT_SUM)
        return more->rest;
    /* What the addition rounds off: Knuth's TwoSum. */
    const double sum = s->sum + more->sum, added = sum - s->sum;
    const double lost = (s->sum - (sum - added)) + (more->sum - added);
    return s->rest + more->rest + (fabs(sum) >= 0x1p53 && isfinite(sum) ? lost : 0);
}

/* ---- adding ---- */

static inline void add_summary(struct rw_sketch *s, enum rw_stat_kind kind,
                               const struct rw_sketch *more)
{
    if (s->n && more->priority < s->priority)
        return;
    if (more->priority != s->priority)
        *s = (struct rw_sketch){.priority = more->priority};
    s->rest = rest_with(s, kind, more);
    s->min = !s->n || more->min < s->min ? more->min : s->min;
    s->max = !s->n || more->max > s->max ? more->max : s->max;
    s->sum += more->sum;
    s->n += more->n;
}

static bool add_value(struct rw_sketch *s, enum rw_stat_kind kind, struct rw_str value,
                      const struct rw_search_record *r, struct rw_arena *arena)
{
    /* Adding 0 turns -0 into 0. Else the minimum of the two would depend on their order. */
    const double v = kind < RW_STAT_VALUES ? rw_text_quantity(value) + 0.0 : 0;
    if (value.n <= 0 || isnan(v))
        return true;
    const int64_t priority = kind == RW_STAT_LAST    ? rw_search_record_time_ns(r)
                             : kind == RW_STAT_FIRST ? -rw_search_record_time_ns(r)
                                                     : 0;
    const double rest = has_rest(kind) ? rest_of(value, v) : 0;
    add_summary(s, kind, &(struct rw_sketch){1, priority, v, v, v, .rest = rest});
    if (kind == RW_STAT_DISTINCT)
        return rw_distinct_add(&s->distinct, value, arena);
    return (kind != RW_STAT_QUANTILE && kind != RW_STAT_HISTOGRAM) ||
           add_to_bin(s, bin_of(v), 1, arena);
}

bool rw_sketch_add_number(struct rw_sketch *s, enum rw_stat_kind kind, double v,
                          struct rw_arena *arena)
{
    add_summary(s, kind, &(struct rw_sketch){1, 0, v, v, v, .rest = 0});
    return (kind != RW_STAT_QUANTILE && kind != RW_STAT_HISTOGRAM) ||
           add_to_bin(s, bin_of(v), 1, arena);
}

struct addition {
    struct rw_elements elements;
    struct rw_sketch *sketch;
    enum rw_stat_kind kind;
    struct rw_arena *arena;
    bool is_full;
};

static bool add_element(struct rw_elements *e, struct rw_str value)
{
    struct addition *a = RW_CONTAINER(e, struct addition, elements);
    a->is_full = !add_value(a->sketch, a->kind, value, e->record, a->arena);
    return a->is_full || a->kind == RW_STAT_VALUES; /* that counts records */
}

/* Each element of an array counts, as in a filter. */
bool rw_sketch_add(struct rw_sketch *s, const struct rw_query_stat *stat,
                   struct rw_search_record *r, struct rw_arena *arena)
{
    const struct rw_str value = rw_search_record_get(r, stat->field);
    struct addition a = {{r, .visit = add_element}, s, stat->kind, arena, false};
    if (!value.p)
        rw_elements_of_path(&a.elements, stat->field);
    else if (stat->kind < RW_STAT_VALUES)
        rw_elements_of_value(&a.elements, value);
    return a.elements.visited ? !a.is_full : add_value(s, stat->kind, value, r, arena);
}

/* The rest travels as a bin, which brokers that know of no rest take and do not look at. */
void rw_sketch_pack(const struct rw_sketch *s, struct rw_buf *out)
{
    rw_pack_number(out, s->n);
    if (!s->n)
        return;
    rw_pack_double(out, s->sum);
    rw_pack_double(out, s->min);
    rw_pack_double(out, s->max);
    rw_pack_number(out, (uint64_t)s->priority);
    rw_pack_number(out, s->n_bins + (s->rest != 0));
    if (s->rest != 0) {
        rw_pack_double(out, s->rest);
        rw_pack_number(out, 0);
    }
    for (size_t i = 0; i < s->n_bins; i++) {
        rw_pack_double(out, value_of(s->bins[i]));
        rw_pack_number(out, s->bins[i] & COUNT_MASK);
    }
    rw_distinct_pack(&s->distinct, out);
}

bool rw_sketch_merge(struct rw_sketch *s, enum rw_stat_kind kind, struct rw_unpack *in,
                     struct rw_arena *arena)
{
    const uint64_t n = rw_unpack_number(in);
    if (!n)
        return true;
    const double sum = rw_unpack_double(in), min = rw_unpack_double(in), max = rw_unpack_double(in);
    struct rw_sketch more = {n, (int64_t)rw_unpack_number(in), sum, min, max, .rest = 0};
    for (uint64_t bins = rw_unpack_number(in); bins > 0 && !in->failed; bins--) {
        const double value = rw_unpack_double(in);
        const uint64_t count = rw_unpack_number(in);
        if (has_rest(kind))
            more.rest = value;
        else if (!add_to_bin(s, bin_of(value), count, arena))
            return false;
    }
    add_summary(s, kind, &more);
    return rw_distinct_merge(&s->distinct, in, arena);
}

void rw_sketch_histogram(const struct rw_sketch *s, struct rw_search_bin *bins)
{
    for (size_t i = 0; i < s->n_bins; i++) {
        bins[i].value = i + 1 == s->n_bins ? s->max : i == 0 ? s->min : value_of(s->bins[i]);
        bins[i].count = s->bins[i] & COUNT_MASK;
    }
    if (s->n_bins == 1)
        bins[0].value = fmin(fmax(s->sum / (double)s->n, s->min), s->max);
}

/* The value at this rank, counted from 0. */
static double value_at(const struct rw_sketch *s, double rank)
{
    double seen = 0;
    if (rank <= 0)
        return s->min;
    for (size_t i = 0; i < s->n_bins && rank < (double)(s->n - 1); i++)
        if ((seen += (double)(s->bins[i] & COUNT_MASK)) > rank)
            return fmin(fmax(value_of(s->bins[i]), s->min), s->max);
    return s->max;
}

double rw_sketch_result(const struct rw_sketch *s, const struct rw_query_stat *stat)
{
    if (stat->kind >= RW_STAT_VALUES)
        return (double)(stat->kind == RW_STAT_VALUES ? s->n : s->distinct.n);
    if (!s->n)
        return NAN;
    if (stat->kind == RW_STAT_SUM || stat->kind == RW_STAT_AVG)
        return stat->kind == RW_STAT_SUM ? s->sum + s->rest : s->sum / (double)s->n;
    if (stat->kind != RW_STAT_QUANTILE)
        return stat->kind == RW_STAT_MIN ? s->min : s->max;
    /* Between two ranks, as Prometheus and Loki have it. */
    const double rank = stat->quantile * (double)(s->n - 1), below = floor(rank);
    return value_at(s, below) + (rank - below) * (value_at(s, below + 1) - value_at(s, below));
}

long double rw_sketch_long_result(const struct rw_sketch *s, const struct rw_query_stat *stat)
{
    if (!has_rest(stat->kind) || !s->n)
        return NAN;
    const double rounded = stat->kind == RW_STAT_SUM ? s->sum : rw_sketch_result(s, stat);
    const long double exact = (long double)rounded + s->rest;
    const bool fits = exact >= INT64_MIN && exact <= UINT64_MAX;
    return fits && fabsl(exact) >= 1e15L && exact == floorl(exact) ? exact : NAN;
}
