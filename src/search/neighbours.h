/*
 * The queries that find the context of a match: the lines of its stream that are nearest in time,
 * in whatever partition. A stream is the lines of one host, service and container, as far as the
 * match names them. The queries use only filters that every release knows. Pure.
 */
#pragma once

#include "search/query.h"
#include "search/result.h"

#define RW_NEIGHBOURS_WITHIN_MS INT64_C(86400000)

/* Adds bytes that describe the record's stream. */
void rw_neighbours_stream(struct rw_search_record *r, struct rw_buf *out);
/* As rw_query_add(), for a filter that passes the topics in which `f` may find something. */
struct rw_filter *rw_neighbours_topics(struct rw_query *q, struct rw_filter *parent,
                                       const struct rw_filter *f);
/* For the lines in matching->context_topics after a match, or before it if within_ms < 0; the
 * nearest first. NULL: no memory. */
struct rw_query *rw_neighbours_query(const struct rw_query *matching, struct rw_slice stream,
                                     const struct rw_search_row *match, int64_t within_ms);
