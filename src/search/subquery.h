/*
 * Subqueries, as in trace_id:in(level:error | fields trace_id). The parser leaves a filter of the
 * kind RW_FILTER_SUBQUERY, which cannot be compiled. Whoever runs the query first runs each
 * subquery, and resolves its filter to an RW_FILTER_IN with the values that were found.
 */
#pragma once

#include "base/map.h"
#include "search/query.h"
#include "search/result.h"

enum {
    RW_SUBQUERY_VALUES_MAX = 100000, /* of one subquery */
    RW_SUBQUERY_BYTES_MAX = 4 << 20, /* of the values of all subqueries of a query */
    RW_SUBQUERIES_MAX = 8,           /* in a query, with the nested ones */
    RW_SUBQUERY_DEPTH_MAX = 3
};

/* The query that finds the values of `f`, within the scope and the tenants of `outer`. */
RW_MUST int rw_subquery_new(const struct rw_query *outer, const struct rw_filter *f,
                            struct rw_query **ret_query, struct rw_err *ret_err);

/* The distinct values of one subquery after another. It starts as zeros. */
struct rw_subquery_values {
    struct rw_buf packed;
    struct rw_map seen;
    struct rw_arena texts;
    size_t resolved_bytes; /* of the earlier subqueries */
    struct rw_err err;     /* the first; RW_E_TOO_BIG: a limit was exceeded */
};

void rw_subquery_values_deinit(struct rw_subquery_values *v);
/* `q` is the query from rw_subquery_new() that has found them. */
void rw_subquery_add_rows(struct rw_subquery_values *v, const struct rw_query *q,
                          const struct rw_search_row *rows, size_t n);
void rw_subquery_add_groups(struct rw_subquery_values *v, const struct rw_search_group *groups,
                            size_t n);
/* Gives the values to `f`, and makes room for those of the next subquery. It may set v->err. */
void rw_subquery_resolve(struct rw_subquery_values *v, struct rw_query *outer, struct rw_filter *f);
