/*
 * The replicas that the metadata gives to this broker: which there are, their roles, copying from
 * leaders, and the in-sync sets of those that lead. Each shard has those of its partitions.
 */
#pragma once

#include "log/format/ranges.h"
#include "broker/partition/store.h"

/* Once, before any shard starts its replicas: deletes the logs that are not this broker's any more,
 * and finds out which partitions have files. Blocks.
 * (survey.c) */
RW_MUST int rw_replicas_survey(struct rw_broker *b, const struct rw_meta *meta);
/* On each shard, once its image has caught up. RW_E_NOMEM. */
RW_MUST int rw_replicas_start(struct rw_shard *s);
/* The shard's image has changed; nothing happens before the start or after the stop. RW_E_NOMEM:
 * the shard does not follow its image now. */
RW_MUST int rw_replicas_apply(struct rw_shard *s, const struct rw_meta_delta *delta);
/* Nothing is copied or proposed any more. Also fine without a start. */
void rw_replicas_stop(struct rw_shard *s);

extern const struct rw_partition_listener rw_replicas_listener, rw_scrubber_listener,
    rw_repair_listener;

/* The operator gives up the damage in this range of an open log. Returns how many damaged offsets
 * it has now, so the caller asks until that is 0. Text in ret_why: it cannot be done. */
int64_t rw_repair_give_up(struct rw_partition *p, struct rw_range order, struct rw_buf *ret_why);
