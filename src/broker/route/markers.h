/* A transaction marker's way to the leader of an ordinary partition, here or elsewhere. */
#pragma once

#include "broker/route/leader.h"
#include "broker/route/visit.h"
#include "log/write/txn.h"

struct rw_route_marker {
    struct rw_txn_marker marker;
    /* It is written under this leader epoch or not at all; -1: under any. Only within one epoch can
     * the leader tell a marker that was long on its way from the one that is due. */
    int32_t leader_epoch;
    /* On the sending shard, which must not finish stopping before; always later. */
    void (*done)(struct rw_route_marker *m);
    int16_t error; /* Kafka's; 0: it is committed */

    /* markers.c's. */
    struct rw_visit visit;
    struct rw_link link;
    struct rw_str topic;
};

/* For a partition that the image has. Markers of one turn for the same broker travel together;
 * `topic` must live until done(). */
void rw_route_marker(struct rw_shard *s, struct rw_str topic, int32_t index,
                     struct rw_route_marker *m);
/* Ends it with this error instead. */
void rw_route_marker_refuse(struct rw_shard *s, struct rw_route_marker *m, int16_t error);
/* On the partition's shard, with its log open: appends it. A Kafka error. */
int16_t rw_route_marker_write(const struct rw_route_marker *m, struct rw_partition *p);
