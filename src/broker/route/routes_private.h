/* What the files of this room keep for each shard, until rw_routes_stop(). */
#pragma once

#include "base/buf.h"
#include "base/map.h"
#include "broker/route/route.h"

struct rw_routes {
    struct rw_link connections; /* route.c */
    size_t holds; /* one until the stop, and one for each running request to this broker */
    void (*stopped)(struct rw_shard *s);

    /* producer_ids.c: what is left of the shard's block, and the request for the next */
    int64_t next_id, ids_end;
    struct rw_id_request *id_request;

    struct rw_buf spare_producers;        /* append.c */
    struct rw_marker_round *round;        /* markers.c: those that leave at the end of this turn */
    struct rw_map masks;                  /* masks.c */
    struct rw_prefix_usage *prefix_usage; /* prefix_usage.c; NULL: nothing was measured */
    struct rw_prefix_meter *prefix_meter; /* the same file's, on shard 0 */
};

void rw_routes_release(struct rw_shard *s, struct rw_routes *routes);
void rw_routes_forget_masks(struct rw_routes *r);
void rw_routes_forget_prefix_usage(struct rw_routes *r);
void rw_route_end_later(struct rw_shard *s, struct rw_route_request *r, int code);
void rw_route_ask_locally(struct rw_shard *s, struct rw_route_request *r); /* local.c */
