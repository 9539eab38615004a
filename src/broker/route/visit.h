/*
 * A write's way to a partition that this broker leads, and back: to the partition's shard, a wait
 * for its log, the write, a wait for the commit.
 */
#pragma once

#include "broker/partition/partitions.h"

enum { RW_COMMIT_PATIENCE_MS = 5000 }; /* for the followers; the own disk has all the time */

struct rw_visit {
    struct rw_uuid topic_id;
    int32_t index;
    /* On the partition's shard, while it leads with enough replicas in sync and its log is open.
     * Must lead to one of the two calls below. */
    void (*write)(struct rw_visit *v, struct rw_partition *p);
    void (*done)(struct rw_visit *v); /* on the sending shard; always later */
    int16_t error;                    /* Kafka's; 0: it is committed */

    /* visit.c's. */
    struct rw_shard *origin;
    struct rw_partition *partition;
    struct rw_msg msg;
    struct rw_waiter waiter;
    struct rw_timer patience;
};

/* The shard must not finish stopping before done() was called. */
void rw_visit_begin(struct rw_shard *s, struct rw_visit *v);
/* In place of a beginning: it ends with this error. */
void rw_visit_refuse(struct rw_shard *s, struct rw_visit *v, int16_t error);
/* Ends when everything below `offset` is committed, or will not be soon. */
void rw_visit_await_commit(struct rw_visit *v, int64_t offset);
void rw_visit_end(struct rw_visit *v, int16_t error);
