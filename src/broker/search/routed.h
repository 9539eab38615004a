/* A query that names a topic also covers the lines that the topic's routes have sent elsewhere. */
#pragma once

#include "auth/principal.h"
#include "broker/shard.h"
#include "search/query.h"

/* Widens the query's filters on "topic" to the routes' topics that `who` may read; to all, if it is
 * NULL. RW_E_NOMEM; RW_E_INVAL for a bad regular expression. */
RW_MUST int rw_search_cover_routes(const struct rw_shard *s, const struct rw_principal *who,
                                   struct rw_query *q, struct rw_err *ret_err);

/* What a search that follows has covered. */
struct rw_routes_seen {
    uint64_t hash;  /* of all topics' routes, and of the rights to their topics */
    int64_t due_us; /* of the next look; 0: the search needs none */
};

struct rw_routes_seen rw_routes_seen_now(const struct rw_shard *s, const struct rw_principal *who,
                                         const struct rw_query *q);
/* RW_E_AGAIN: the search would miss lines, and has to begin again from its position. */
RW_MUST int rw_routes_seen_check(struct rw_routes_seen *seen, const struct rw_shard *s,
                                 const struct rw_principal *who, struct rw_err *ret_err);
