/*
 * Appends batches that this broker has built at a partition's leader, wherever that is, as a
 * producer with acks=all would. In a cluster it follows a change of leader, and no batch is stored
 * twice by that.
 */
#pragma once

#include "broker/route/producer_ids.h"
#include "broker/route/route.h"
#include "broker/route/visit.h"
#include "meta/validation.h"

struct rw_own_producer {
    int64_t id;
    int16_t epoch;
};

/* Zero-initialise and set the first group. */
struct rw_route_batch {
    uint8_t *bytes; /* its header is written to */
    size_t n;
    struct rw_append_check *check; /* what a worker has found of it; may be NULL */

    /* append.c's. */
    struct rw_route_append *all;
    struct rw_partition_append pending;
    struct rw_batch header;
    struct rw_own_producer producer;
};

/* Zero-initialise and set the first group. */
struct rw_route_append {
    struct rw_uuid topic_id;
    int32_t index;
    struct rw_route_batch *batches;
    size_t n;
    bool unlimited;                /* max.message.bytes does not count */
    struct rw_schema_rules passed; /* by the batches; a topic that demands otherwise refuses them */
    int64_t timeout_us;            /* no attempt begins later; may be lowered at any time */
    /* On the asking shard, which must not finish stopping before; always later. */
    void (*done)(struct rw_route_append *a);
    /* Kafka's; 0: all are committed. Otherwise some may be. UNKNOWN_TOPIC_OR_PARTITION only when
     * the image lacks the partition. */
    int16_t error;
    const char *why; /* static words for the error */

    /* append.c's. */
    struct rw_shard *shard;
    int64_t began_us;
    size_t first, numbered, end; /* the batches under way, and how many of them have a producer */
    int attempts;
    struct rw_id_waiter for_id;
    struct rw_timer pause;
    struct rw_visit visit;
    size_t unwritten;
    int code;
    int64_t written_end;
    struct rw_arena arena;
};

void rw_route_append(struct rw_shard *s, struct rw_route_append *a);
