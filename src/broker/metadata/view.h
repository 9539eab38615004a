/* A shard's image of the cluster's metadata, and the settings that follow from it. */
#pragma once

#include "broker/config/config.h"
#include "broker/shard.h"
#include "meta/image.h"

struct rw_view {
    struct rw_meta meta;
    struct rw_config *config; /* the shard's, when something was set while brokers ran; else NULL */
    struct rw_arena scratch;  /* decoding */
    /* The block of producer ids that this shard hands out. */
    int64_t next_producer_id, producer_ids_end;
    /* Auto-creations that were refused: when one was told last, and how many were not since. */
    int64_t refusals_from_us;
    uint64_t refusals_untold;
};

void rw_view_init(struct rw_view *v);
void rw_view_deinit(struct rw_view *v);
/* Applies whole batches of metadata records. delta may be NULL. */
RW_MUST int rw_view_apply_batches(struct rw_view *v, struct rw_slice bytes,
                                  struct rw_meta_delta *delta);
/* What the image says of this broker's configuration becomes the shard's. */
RW_MUST int rw_view_configure(struct rw_shard *s);
void rw_view_stop(struct rw_shard *s);
