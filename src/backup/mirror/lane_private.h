/* What the files of a lane share. */
#pragma once

#include "backup/mirror/lane.h"

/* A broker of either cluster. */
struct rw_peer {
    struct rw_link link;
    int32_t node;
    int64_t failed_us; /* when it could last not be reached */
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
/* Those whose pause is over. */
void rw_lane_resume(struct rw_lane *l);
