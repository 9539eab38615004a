/* name:in(filters | pipes). It is parsed here only to find its end and its mistakes. */
#include "search/subquery.h"
#include "search/language/parser.h"
#include "search/match.h"

#define STOPS "()|,*"

/* It is no list of values, and a pipe may follow. */
bool rw_parser_at_subquery(const struct rw_parser *p)
{
    struct rw_parser ahead = *p;
    bool opens_range = false; /* as in _time:[now-2h, now-1h), whose bracket ends no list */
    do {
        rw_parser_peek(&ahead);
        const bool is_quoted = rw_parser_at_quote(&ahead);
        const struct rw_str value = rw_parser_text(&ahead, STOPS);
        opens_range |= !is_quoted &&
                       (memmem(value.p, (size_t)value.n, ":[", 2) ||
                        memmem(value.p, (size_t)value.n, ":range[", 7)) &&
                       !memchr(value.p, ']', (size_t)value.n);
    } while (rw_parser_sign(&ahead, ","));
    return (opens_range || rw_parser_peek(&ahead) != ')') &&
           memchr(p->at, '|', (size_t)(p->end - p->at));
}

/* NULL: it gives the values of one field. */
static const char *problem_of(const struct rw_query *q)
{
    if (q->kind == RW_QUERY_ROWS ? q->n_fields != 1 : q->n_by != 1 || q->step_ms)
        return "a subquery must give one field, as in trace_id:in(level:error | fields trace_id); "
               "a list is in(a, b, c)";
    if (q->before || q->after)
        return "a subquery cannot have context";
    if (q->kind == RW_QUERY_ROWS && q->limit >= 0 && q->extractions)
        return "after extract, a subquery can limit values but not lines: | uniq FIELD | limit 10";
    return NULL;
}

static void check_subquery(struct rw_parser *inner, const char *where)
{
    struct rw_matcher *compiled = NULL;
    struct rw_err err;
    const char *problem = problem_of(inner->query);
    rw_subqueries_assume_empty(inner->query);
    if (problem)
        rw_parser_fail(inner, where, problem);
    else if (rw_parser_peek(inner) != ')')
        rw_parser_fail(inner, inner->at, "expected | or ) to end the subquery");
    else if (rw_matcher_new(inner->query->filter, &compiled, &err) == RW_E_NOMEM)
        rw_parser_got(inner, NULL);
    else if (!compiled)
        rw_parser_fail(inner, where, err.text);
    rw_matcher_free(compiled);
}

void rw_parse_subquery(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    const char *where = p->at;
    struct rw_parser inner = {p->start,
                              p->at,
                              p->end,
                              .query = rw_query_new(),
                              .now_ms = p->now_ms,
                              .depth = p->depth,
                              .subquery_depth = p->subquery_depth + 1,
                              .subqueries = p->subqueries + 1};
    if (!rw_parser_got(p, inner.query))
        return;
    if (inner.subquery_depth > RW_SUBQUERY_DEPTH_MAX || inner.subqueries > RW_SUBQUERIES_MAX)
        rw_parser_fail(&inner, where, "a query has at most 8 subqueries, nested 3 deep");
    rw_parse_filters_and_pipes(&inner);
    if (!inner.err.code)
        check_subquery(&inner, where);
    rw_query_free(inner.query);
    p->subqueries = inner.subqueries;
    p->at = inner.at;
    if (inner.err.code) {
        p->err = p->err.code ? p->err : inner.err;
        p->at = p->end;
        return;
    }
    const struct rw_filter f = {RW_FILTER_SUBQUERY, .field = field,
                                .text = rw_text_between(where, p->at++), .in_arrays = true};
    rw_parser_got(p, rw_query_add(p->query, parent, f));
}
