/* What a scrape has to go and look at, because nobody counts it as it happens. */
#pragma once

#include "broker/metrics/metrics.h"
#include "broker/shard.h"

/* NULL: no memory. */
struct rw_gauges *rw_gauges_new(const struct rw_broker *b);
void rw_gauges_free(struct rw_gauges *g); /* NULL is fine */

/* Adds the shard's partitions to a scrape, with `each` also one by one, and on shard 0 the cluster.
 * RW_E_NOMEM. (replicas.c) */
RW_MUST int rw_gauges_measure(struct rw_shard *s, struct rw_metrics *sum, bool each);

/*
 * How far committed offsets are behind in this shard's partitions, in records and in time. The time
 * is the age of the first unread batch, whose header a job reads. Fills in the commits of `sum`,
 * then sends `then` to this shard. (lag.c)
 */
void rw_gauges_measure_lag(struct rw_shard *s, struct rw_metrics *sum, struct rw_msg *then);
/* The same for those that are left when all shards have done that. (remote_lag.c) */
void rw_gauges_ask_leaders(struct rw_shard *s, struct rw_metrics *sum, struct rw_msg *then);
