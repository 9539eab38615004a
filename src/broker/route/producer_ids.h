/* Producer ids that were never used. Each shard gets them from the controller in blocks, which are
 * in the metadata log before the first is handed out (KIP-730). */
#pragma once

#include "batch/batch.h"
#include "broker/shard.h"

struct rw_id_waiter {
    struct rw_link link;
    /* Always later. RW_NO_PRODUCER_ID: the controller gave none in time. */
    void (*done)(struct rw_id_waiter *w, int64_t id);
    struct rw_msg msg;
};

/* RW_NO_PRODUCER_ID: none is at hand, wait for one. */
int64_t rw_producer_id_take(struct rw_shard *s);
void rw_producer_id_wait(struct rw_shard *s, struct rw_id_waiter *w);
