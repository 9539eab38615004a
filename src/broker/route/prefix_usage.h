/* What the prefixes with a limit on bytes (meta/prefix_limits.h) store in the whole cluster. Each
 * broker measures that for itself, so no broker depends on another one to be in charge. */
#pragma once

#include "broker/shard.h"
#include "meta/prefix_limits.h"

#define RW_PREFIX_IS_FULL                                                                          \
    "the topics with this prefix have reached their limit on stored bytes: delete records, or "    \
    "ask an administrator to raise it with `rollway limit set`"

/* Whether writes to the topic are to be rejected. */
bool rw_topic_is_over_byte_limit(const struct rw_shard *s, struct rw_uuid topic_id);
/* The limits in the shard's image, with the partitions and the measured bytes in use. RW_E_NOMEM.
 */
RW_MUST int rw_prefix_usage_of(const struct rw_shard *s, struct rw_arena *arena,
                               struct rw_limit_set *ret_set);

/* ---- for service.c, on shard 0; rw_routes_stop() ends it ---- */

/* RW_E_NOMEM. */
RW_MUST int rw_prefix_meter_start(struct rw_shard *zero);
void rw_prefix_meter_limits_changed(struct rw_shard *zero);
