/* The masks that a topic's records must pass. Every way into a topic asks here. */
#pragma once

#include "broker/shard.h"
#include "mask/masks.h"
#include "meta/image.h"

#define RW_MASKS_UNUSABLE "the topic's masks are not valid: set rollway.mask.* again"

/* Its own, and for TOPIC.dlq those of TOPIC too. NULL: it has none; else for rw_masks_release().
 * RW_E_NOMEM; RW_E_INVAL, since Apache Kafka's controller stores any value. */
RW_MUST int rw_topic_masks(struct rw_shard *s, const struct rw_meta_topic *t,
                           struct rw_masks **ret_masks);
/* The same for lines that the routes of `named` send to `t`: those of both. `named` may be NULL. */
RW_MUST int rw_routed_masks(struct rw_shard *s, const struct rw_meta_topic *named,
                            const struct rw_meta_topic *t, struct rw_masks **ret_masks);
void rw_masks_metadata_changed(struct rw_shard *s, const struct rw_meta_delta *delta);
