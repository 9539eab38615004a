/* Gathers the cluster's state: from the image, the leaders of partitions, and the coordinators. */
#pragma once

#include "broker/connection/conn.h"
#include "broker/route/list_offsets.h"
#include "cold/state.h"

/* Zero-initialise and set the first group. */
struct rw_state_gathering {
    struct rw_shard *shard;
    struct rw_arena *arena;
    void (*done)(struct rw_state_gathering *g); /* always, and always later */

    struct rw_cold_state state; /* in the arena */
    struct rw_err problem;      /* with `code`: why the state is not whole */
    int code;

    /* gathering.c's. */
    int32_t partition;  /* of __consumer_offsets, whose leader is being asked */
    int64_t epochs_sum; /* of that topic's leaders when the gathering began */
    struct rw_list_offsets ends;
    struct rw_route_request request;
    struct rw_offset_fetch_request fetch;
    struct rw_msg next;
    struct rw_conn local;
};

size_t rw_state_count_tiered_topics(const struct rw_shard *s);
/* A state is written again after this time although nothing has changed, as a sign of life. */
int64_t rw_state_renewal_ms(const struct rw_shard *s);
/* It ends soon when the shard's routes stop. */
void rw_state_gathering_start(struct rw_state_gathering *g);
