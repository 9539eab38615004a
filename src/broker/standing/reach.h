/* Which of the other brokers this one cannot reach. For standing.c; all of it on shard 0. */
#pragma once

#include "broker/route/route.h"
#include "meta/sessions.h"

struct rw_reach {
    struct rw_shard *zero;
    struct rw_timer timer;
    struct rw_arena arena;
    bool is_stopped;
    int awaited;
    size_t turn; /* of the next broker to be asked */
    int32_t n;
    struct rw_knock {
        struct rw_route_request ask;
        struct rw_reach *reach;
        int64_t epoch;     /* of that broker */
        int64_t since_us;  /* what lies before it has been counted */
        int64_t silent_us; /* 0: it has answered */
        int64_t blamed_us; /* of that, while the controller has answered */
    } knocks[RW_UNREACHED_MAX];
};

void rw_reach_start(struct rw_reach *r, struct rw_shard *zero);
void rw_reach_stop(struct rw_reach *r);
/* When the shard has stopped. */
void rw_reach_deinit(struct rw_reach *r);
