/* Serving another broker's search, or this one's own, over partitions that are led here. */
#pragma once

#include "broker/shard.h"
#include "wire/messages.h"

/* `step` of a request. These numbers and the next travel between releases: they stay. */
enum rw_share_step {
    RW_SHARE_BEGIN = 0,
    RW_SHARE_MORE = 1,
    RW_SHARE_KEEP = 2, /* the asker has not used up what it has, and will come back */
    RW_SHARE_END = 3
};

/* `outcome` of an answer. From RW_SHARE_DONE on, the session has ended. */
enum rw_share_outcome {
    RW_SHARE_GOES_ON = 0,
    RW_SHARE_DONE = 1,
    RW_SHARE_DAMAGED = 2,   /* done, but records could not be read */
    RW_SHARE_ELSEWHERE = 3, /* not now or not here: worth another try */
    RW_SHARE_REFUSED = 4,
    RW_SHARE_TOO_BIG = 5,
    RW_SHARE_TIMED_OUT = 6,
    RW_SHARE_FAILED = 7
};

/* A session that hears nothing for so long is forgotten. */
#define RW_SHARE_SILENCE_US INT64_C(20000000)

struct rw_share_call {
    const struct rw_search_share_request *request;
    struct rw_search_share_response *response; /* initialised */
    struct rw_arena *arena;                    /* the front shard works in it meanwhile */
    void (*done)(struct rw_share_call *c);     /* on the calling shard, later, within a second */

    /* share.c's. */
    struct rw_shard *origin;
    struct rw_msg msg;
};

/* From any shard. */
void rw_search_serve_share(struct rw_shard *s, struct rw_share_call *c);
