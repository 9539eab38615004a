/* Numbers summed up so that sums can be merged. Quantiles come from logarithmic bins, as in
 * DDSketch (Masson, Rim, Lee, 2019). Pure. Zero-initialise. */
#pragma once

#include "search/query.h"
#include "search/result.h"
#include "search/run/distinct.h"

struct rw_sketch {
    uint64_t n;
    int64_t priority; /* only the numbers with the highest count: FIRST and LAST set it by time */
    double sum, min, max;
    double rest; /* what a double drops of the sum, min or max that is asked for, from 2^53 on */
    uint64_t *bins;
    uint32_t n_bins, cap;
    struct rw_distinct distinct;
};

/* Bins lie in the arena. False: it is full. */
bool rw_sketch_add(struct rw_sketch *s, const struct rw_query_stat *stat,
                   struct rw_search_record *r, struct rw_arena *arena);
/* The same for a field that is a number below 2^53, and a statistic that needs neither its text nor
 * the record's time. */
bool rw_sketch_add_number(struct rw_sketch *s, enum rw_stat_kind kind, double v,
                          struct rw_arena *arena);
void rw_sketch_pack(const struct rw_sketch *s, struct rw_buf *out);
bool rw_sketch_merge(struct rw_sketch *s, enum rw_stat_kind kind, struct rw_unpack *in,
                     struct rw_arena *arena);
/* Writes s->n_bins. */
void rw_sketch_histogram(const struct rw_sketch *s, struct rw_search_bin *bins);
/* For RW_STAT_SUM and the kinds after it. */
double rw_sketch_result(const struct rw_sketch *s, const struct rw_query_stat *stat);
/* The same with all its digits, if it is a whole number of 16 or more that fits 64 bits; else NaN.
 */
long double rw_sketch_long_result(const struct rw_sketch *s, const struct rw_query_stat *stat);
