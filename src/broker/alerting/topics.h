/* What the cluster's topics say about a search that has ended. */
#pragma once

#include "broker/shard.h"
#include "search/query.h"

struct rw_meta_topic;

/* By rollway.search. */
bool rw_alerting_topic_is_off(const struct rw_shard *s, const struct rw_meta_topic *t);
/* False: the query's filter rules the topic out. */
bool rw_alerting_query_fits(const struct rw_query *q, const struct rw_meta_topic *t);
