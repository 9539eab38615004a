/* What the replicas' code does for topics in the trash (meta/trash.h). */
#pragma once

#include "broker/partition/trash.h"

/* The survey has found a log in another place than the image says: under the name of this topic, or
 * in the trash if that is NULL. RW_E_NOMEM. */
RW_MUST int rw_misplaced_add(struct rw_broker *b, struct rw_uuid topic_id, int32_t index,
                             const char *name);
bool rw_is_misplaced(const struct rw_broker *b, struct rw_uuid topic_id, int32_t index);
/* On each shard, before it adds its partitions. RW_E_NOMEM. */
RW_MUST int rw_trash_start(struct rw_shard *s);

/* The topic has been erased. RW_E_NOMEM. */
RW_MUST int rw_trash_follow_erasure(struct rw_shard *s, const struct rw_meta_change *change);
/* The listener's make_room(). */
bool rw_trash_make_room(struct rw_shard *zero);
