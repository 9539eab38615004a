/* What a plan derives from its filter alone. Constant, and shared through the cache by all
 * searches with that filter, whatever their language, time range and pipes. */
#pragma once

#include "search/cache.h"
#include "search/match.h"
#include "search/prefilter.h"

struct rw_compiled {
    /* Texts that every match has: a tree of AND, OR and TEXT. NULL: none.
     * A TEXT with a field may be missing from a record whose key is a binary number. */
    const struct rw_filter *required;
    /* Those of them that do not depend on how lines are parsed into fields. NULL: none. */
    const struct rw_filter *required_unparsed;
    const struct rw_prefilter *prefilter; /* may be NULL */
    struct rw_matcher *matcher;           /* each thread uses a copy */
    struct rw_query *memory;
};

/* An entry for the cache, whose value is a struct rw_compiled. Errors as of rw_matcher_new(). */
RW_MUST int rw_compile(const struct rw_filter *filter, struct rw_slice key,
                       struct rw_cached **ret_entry, struct rw_err *ret_err);
