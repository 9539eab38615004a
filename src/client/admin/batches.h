/* Reads and writes the batches of one partition as they are stored, to compare, back up and
 * restore. */
#pragma once

#include "client/admin/admin.h"

struct rw_batch_query {
    struct rw_topic *topic;
    int32_t partition;
    int64_t offset;
    int32_t bytes;
    struct rw_arena *arena; /* is reset, and then holds the answer */
    bool reads_committed;
};

/* The partition's error is left in the row. */
RW_MUST int rw_admin_fetch_from_replica(struct rw_cluster *c, int32_t node,
                                        const struct rw_batch_query *q,
                                        struct rw_fetch_response_partition *ret_row,
                                        struct rw_client_err *err);
/* The same from whoever leads, once its high watermark is at `end`. It waits for the leader's
 * bucket, so an empty answer means that compaction has left nothing. */
RW_MUST int rw_admin_fetch_from_leader(struct rw_cluster *c, const struct rw_batch_query *q,
                                       int64_t end, struct rw_fetch_response_partition *ret_row,
                                       struct rw_client_err *err);
