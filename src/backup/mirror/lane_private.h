/* What the files of a lane share. */
#pragma once

#include "backup/mirror/lane.h"

enum { RW_PEER_ROWS = 256 };

/* A broker of either cluster. */
struct rw_peer {
    struct rw_link link;
    int32_t node;
    struct rw_client_conn *conn; /* of the target; NULL: no copy has it as its leader */
    int64_t failed_us;           /* when it could last not be reached */
    /* Of the target: the Produce that is being gathered, with one batch of each copy. */
    struct rw_buf batches;
    const struct rw_copy *copies[RW_PEER_ROWS];
    size_t sizes[RW_PEER_ROWS];
    int32_t n_rows;
};

static inline struct rw_copy *rw_copy_of(struct rw_link *it)
{
    return RW_CONTAINER(it, struct rw_copy, link);
}

static inline struct rw_peer *rw_peer_of(struct rw_link *it)
{
    return RW_CONTAINER(it, struct rw_peer, link);
}

static inline int64_t rw_lane_wall_ms(const struct rw_lane *l)
{
    return rw_wall_ms(l->source->cluster->env->clock);
}

/* ---- lane_resume.c ---- */

/* why NULL: it has not failed, or has a reason to stop. */
void rw_lane_interrupt(struct rw_lane *l, struct rw_copy *c, const char *why);
/* Closes its connection, and interrupts its copies. */
void rw_lane_lose_peer(struct rw_lane *l, struct rw_peer *p, const char *why);
/* Those whose pause is over. */
void rw_lane_resume(struct rw_lane *l);

/* ---- lane_write.c ---- */

/* The batcher's take(), for the copy that is `writing`. */
int rw_lane_write(struct rw_batcher *b, struct rw_slice batch);
/* Afterwards each copy has all its batches, or is interrupted. */
void rw_lane_finish_writes(struct rw_lane *l);
