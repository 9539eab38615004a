/* The pipe "extract", and the filters that follow it, as a query's stage. */
#pragma once

#include "search/query.h"

struct rw_extraction {
    struct rw_extraction *next;
    struct rw_str pattern;    /* see line/parse.h */
    struct rw_str from;       /* a field; empty: the line */
    struct rw_filter *filter; /* an AND, which the record has to pass afterwards */
};

/* Adds one to q->extractions, and sets q->stage. The texts must lie in the query's arena. NULL: no
 * memory. */
struct rw_extraction *rw_query_extract(struct rw_query *q, struct rw_str pattern,
                                       struct rw_str from);
