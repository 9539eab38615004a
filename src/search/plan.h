/* What can be decided about a query before anything is read. Constant once made. */
#pragma once

#include "search/compiled.h"
#include "line/text.h"

struct rw_search_plan {
    const struct rw_query *query;
    int64_t from_offset, to_offset;
    int64_t min_ms, max_ms; /* both included */
    const struct rw_compiled *compiled;
    struct rw_cached *entry; /* which holds it */
    bool was_cached;
    const struct rw_filter *required; /* its texts, for the index */
    bool uses_labels;                 /* or fields that may turn out to be labels */
    bool countable;               /* stored counts are enough where they tell the filter's answer */
    const struct rw_filter *word; /* it only counts the records with this text; NULL: no */
    /* For cache keys: `required`, its unparsed part, and what else decides a group's counts, but
     * for time. */
    struct rw_buf required_key, unparsed_key, result_key;
};

/* Simplifies the query. To be deinitialised in any case. The cache may be NULL.
 * RW_E_INVAL: it exceeds a limit, or has a bad regular expression. */
RW_MUST int rw_plan_init(struct rw_search_plan *plan, struct rw_query *q, struct rw_cache *cache,
                         struct rw_err *ret_err);
void rw_plan_deinit(struct rw_search_plan *plan);
/* Where the bucket of this time starts. */
int64_t rw_query_bucket(const struct rw_query *q, int64_t ms);
