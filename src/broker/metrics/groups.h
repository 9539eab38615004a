/*
 * Consumer groups in a scrape. Groups and the partitions that they read are on different shards:
 * first each shard adds its groups, then each fills in the lag (gauges/gauges.h).
 */
#pragma once

#include "base/uuid.h"
#include "broker/metrics/metrics.h"

/* What a group has committed for a partition. */
struct rw_position_row {
    struct rw_uuid topic_id;
    int32_t partition;
    int64_t offset; /* -1: nothing. Its lag is measured from the start, and counts in sums only */
    const char *topic;
    bool is_of_queue;         /* the offset only counts records: there is no lag in time */
    int64_t lag, lag_seconds; /* -1: not known */
    int64_t deleted;          /* the part of `lag` that was deleted unread */
    int64_t committed_ms;     /* 0: not known */
};

struct rw_group_row {
    const char *id;
    int64_t members, generation, rebalancing;
    int64_t committed_ms;                                   /* the latest of its commits */
    int64_t topics, lag_sum, lag_max, lag_seconds, deleted; /* computed from its commits */
    size_t first, n;                                        /* its commits */
};

struct rw_position_rows {
    struct rw_position_row *rows;
    size_t n, cap;
};

struct rw_group_rows {
    struct rw_group_row *rows;
    size_t n, cap;
    struct rw_position_rows commits;
};

/* From the partition's log start offset and end, each -1 if it is not known. Returns how many
 * offsets are still there to be read, or -1. */
int64_t rw_position_measure(struct rw_position_row *c, int64_t start, int64_t end);

/* Strings are copied. RW_E_NOMEM. A commit belongs to the group that was added last. */
RW_MUST int rw_metrics_group(struct rw_metrics *sum, struct rw_group_row row);
RW_MUST int rw_metrics_commit(struct rw_metrics *sum, struct rw_position_row row);
