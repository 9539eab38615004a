/* From a LogQL query to searches, and from their results to series. */
#pragma once

#include "logql/logql.h"
#include "search/result.h"

/* The times at which an expression is evaluated. An instant query has one. */
struct rw_logql_grid {
    int64_t start_ms, step_ms;
    size_t n;
};

/* ---- plan.c; NULL: no memory ---- */

/* Finds the lines of a log query in [from_ns, to_ns). They come as they are stored. */
struct rw_query *rw_logql_plan_lines(const struct rw_logql *query, int64_t from_ns, int64_t to_ns);
/* Counts a leaf's lines in buckets, such that each window of the grid is a run of whole buckets. */
struct rw_query *rw_logql_plan_range(const struct rw_logql *query, size_t leaf,
                                     const struct rw_logql_grid *grid);

/* One group of such a search, or one bin of its histogram. */
struct rw_logql_bucket {
    struct rw_str labels; /* see labels.h */
    int64_t time_ms;
    double count;
    double value; /* the first statistic of the search; without one, the bytes of the lines */
    double extra; /* the sum of squares, or the time in nanoseconds for rate_counter */
};

struct rw_logql_buckets {
    struct rw_logql_bucket *at;
    size_t n;
};

/* ---- range.c, evaluate.c ---- */

struct rw_logql_series {
    struct rw_str labels;
    double *values;    /* one for each time of the grid; NaN: none */
    struct rw_str key; /* for sorting into groups */
};

struct rw_logql_matrix {
    struct rw_logql_series *at;
    size_t n;
};

struct rw_logql_evaluation {
    struct rw_logql_grid grid;
    struct rw_logql_buckets buckets[RW_LOGQL_SELECTIONS_MAX]; /* by leaf; they get reordered */
    struct rw_arena *arena;                                   /* its limit bounds the result */
    uint64_t steps;
    atomic_bool stop;  /* set by another thread, it ends the work with some error */
    struct rw_err err; /* sticky */
};

/* A scalar comes as one series without labels. After an error the result means nothing. */
struct rw_logql_matrix rw_logql_evaluate(struct rw_logql_evaluation *v,
                                         const struct rw_logql_expr *e);
/* Sorts by labels, then by time. Returns the number of different sets of labels. */
size_t rw_logql_sort_buckets(struct rw_logql_buckets buckets);

/* ---- between the two ---- */

struct rw_logql_matrix rw_logql_evaluate_range(struct rw_logql_evaluation *v,
                                               const struct rw_logql_expr *e);
/* Zeroed. NULL sets v->err. */
void *rw_logql_array(struct rw_logql_evaluation *v, size_t count, size_t size);
/* n series without labels that have `value` everywhere; none after an error. */
struct rw_logql_matrix rw_logql_new_matrix(struct rw_logql_evaluation *v, size_t n, double value);
struct rw_str rw_logql_keep(struct rw_logql_evaluation *v, struct rw_buf *take_text);
/* One number for n > 0 buckets, by one of the functions up to RW_LOGQL_BYTES. */
double rw_logql_reduce(enum rw_logql_function f, const struct rw_logql_bucket *b, size_t n);
