/* A query that was written for a container's stored line can match nothing in the unwrapped line.
 * After an empty result, a second search finds out whether that is the reason. */
#pragma once

#include "logql/metrics.h"

#define RW_LOGQL_STORED_WARNING                                                                    \
    "the query matches only stored lines, with their wrapper: add __line__=\"stored\" to the "     \
    "selector, or __line__=\"unwrapped\" to silence this warning"

/* A search for one such line in [from_ns, to_ns). NULL: the wrapper cannot be the reason, or the
 * search would exceed a limit. */
struct rw_query *rw_logql_probe_stored_lines(const struct rw_logql_selection *selection,
                                             int64_t from_ns, int64_t to_ns,
                                             struct rw_arena *arena);
/* The same for the windows of a range aggregation. */
struct rw_query *rw_logql_probe_stored_range(const struct rw_logql_expr *leaf,
                                             const struct rw_logql_grid *grid,
                                             struct rw_arena *arena);
