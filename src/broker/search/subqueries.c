/*
 * A search with subqueries runs them first, one at a time, each as a search of its own with the
 * same rights. Until their values are in its query, it has a run that does nothing.
 */
#include "base/mem.h"
#include "broker/search/engine.h"
#include "search/subquery.h"

struct rw_subqueries {
    struct rw_search *search;
    struct rw_query *query;
    struct rw_search *inner; /* NULL: none runs */
    const struct rw_query *inner_query;
    struct rw_filter *filter; /* that it was begun for; NULL: none */
    struct rw_subquery_values values;
};

struct rw_subqueries *rw_subqueries_new(struct rw_search *search, struct rw_query *query)
{
    struct rw_subqueries *x = rw_alloc(sizeof(*x));
    if (x)
        *x = (struct rw_subqueries){.search = search, .query = query};
    return x;
}

void rw_subqueries_end(struct rw_subqueries *x)
{
    if (x->inner)
        rw_search_cancel(x->inner);
    x->inner = NULL;
}

void rw_subqueries_free(struct rw_subqueries *x)
{
    if (!x)
        return;
    rw_subquery_values_deinit(&x->values);
    rw_free(x);
}

static void end_if_failed(struct rw_subqueries *x)
{
    if (!x->values.err.code)
        return;
    rw_subqueries_end(x);
    rw_search_wake(x->search);
}

static bool take_rows(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct rw_subqueries *x = arg;
    rw_subquery_add_rows(&x->values, x->inner_query, rows, n);
    end_if_failed(x);
    return true;
}

static void take_groups(void *arg, const struct rw_search_group *groups, size_t n)
{
    struct rw_subqueries *x = arg;
    rw_subquery_add_groups(&x->values, groups, n);
    end_if_failed(x);
}

/* So that the groups come in parts, between which the shard serves others. */
static bool is_never_full(void *arg)
{
    (void)arg;
    return false;
}

static void inner_ended(void *arg, const struct rw_err *err)
{
    struct rw_subqueries *x = arg;
    rw_run_add_doubts(x->search->run, rw_search_progress(x->inner));
    if (err)
        x->values.err = *err;
    x->inner = NULL;
    rw_search_wake(x->search);
}

static int start_inner(struct rw_subqueries *x, struct rw_err *err)
{
    const struct rw_search_args args = {.arg = x,
                                        .rows = take_rows,
                                        .groups = take_groups,
                                        .is_full = is_never_full,
                                        .done = inner_ended};
    struct rw_query *q;
    const int rc = rw_subquery_new(x->query, x->filter, &q, err);
    if (rc)
        return rc;
    x->inner_query = q;
    return rw_search_start_inner(x->search, q, args, &x->inner, err);
}

bool rw_subqueries_proceed(struct rw_subqueries *x)
{
    struct rw_err *err = &x->values.err, told;
    if (x->inner)
        return false;
    if (x->filter && !err->code)
        rw_subquery_resolve(&x->values, x->query, x->filter);
    if (!err->code && !(x->filter = rw_subquery_next(x->query->filter)))
        return true;
    if (!err->code && start_inner(x, err) == RW_OK)
        return false;
    rw_err_set(&told, err->code, "%s%.220s",
               err->code == RW_E_CANCELED ? "" : "subquery: ", err->text);
    rw_run_fail(x->search->run, &told);
    return false;
}
