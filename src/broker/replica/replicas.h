/* The replicas that the metadata gives to this broker. */
#pragma once

#include "broker/shard.h"
#include "meta/image.h"

/* Once, before any shard starts its replicas: deletes what is left of removed topics, and finds out
 * which partitions have files. Blocks. *ret_kept: something could not be deleted. (survey.c) */
RW_MUST int rw_replicas_survey(struct rw_broker *b, const struct rw_meta *meta, bool *ret_kept);
/* On each shard. */
RW_MUST int rw_replicas_start(struct rw_shard *s);
RW_MUST int rw_replicas_apply(struct rw_shard *s, const struct rw_meta_delta *delta);
