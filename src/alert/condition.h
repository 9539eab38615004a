/*
 * The query of a rule at one time: LogQL's metrics, or Rollway's language with a window such as
 * `_time:5m`. The window tells the two apart, since nearly any mistake in LogQL would be a search
 * for words in ours, which finds nothing for ever.
 *
 * Run its searches, hand their groups to rw_condition_take(), and ask for the series.
 */
#pragma once

#include "logql/stored_probe.h"

struct rw_condition {
    struct rw_logql_evaluation v; /* v.err is sticky */
    int64_t at_ms;
    int64_t window_ms; /* the shortest; 0: it reads no lines */
    size_t n_searches;
    struct rw_logql logql; /* its root is NULL for Rollway's language, which has these: */
    struct rw_str counting, filters;
};

/* `expr` has a NUL behind it, and outlives the condition as the arena does. Returns c->v.err.code.
 */
int rw_condition_init(struct rw_condition *c, struct rw_str expr, int64_t at_ms,
                      struct rw_arena *arena);
/* RW_E_INVAL says what is wrong with it. */
RW_MUST int rw_condition_check(struct rw_str expr, struct rw_err *ret_err);
/* It is LogQL that waits for a count of 0, which no series has. Ours is refused for that. */
bool rw_condition_never_holds(struct rw_str expr);
/* It is LogQL with a range or offset that may have been meant as months. */
bool rw_condition_has_doubtful_span(struct rw_str expr);

/* NULL: no memory. */
struct rw_query *rw_condition_search(const struct rw_condition *c, size_t index);
void rw_condition_take(struct rw_condition *c, size_t index, const struct rw_query *q,
                       const struct rw_search_group *groups, size_t n);
/* Those for which it holds, each with one value. */
struct rw_logql_matrix rw_condition_series(struct rw_condition *c);

/* Of LogQL: finds a line of the last 24 hours that a search's selector matches. NULL: no memory. */
struct rw_query *rw_condition_probe(const struct rw_condition *c, size_t index);
/* As rw_logql_probe_stored_range(). */
struct rw_query *rw_condition_probe_stored(const struct rw_condition *c, size_t index);
/* Finds the lines that one of the searches has counted for the series with these labels. NULL: it
 * has none, or they cannot be asked for. */
struct rw_query *rw_condition_lines(struct rw_condition *c, size_t index, struct rw_str series);
/* Appends a query for the console that finds them without the window. False: there is none. */
bool rw_condition_put_console_query(struct rw_condition *c, struct rw_str series,
                                    struct rw_buf *out, int64_t *ret_from_ms);
