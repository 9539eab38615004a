/* The pipe "filter" after "stats": a group is tested as a record whose fields are its columns. */
#pragma once

#include "search/match.h"
#include "search/result.h"

/* RW_E_INVAL: the filter names a column that the query does not have. */
RW_MUST int rw_having_check(const struct rw_query *q, struct rw_err *ret_err);
/* `scratch` is any initialised record. 1: it passes, 0: it does not, RW_E_NOMEM, RW_E_TOO_BIG. */
int rw_having_test(const struct rw_query *q, const struct rw_matcher *having,
                   const struct rw_search_group *group, struct rw_search_record *scratch);
