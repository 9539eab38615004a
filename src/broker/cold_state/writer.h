/* Keeps the cluster's state in the bucket (cold/state.h). On shard 0; nothing without a bucket. */
#pragma once

#include "broker/shard.h"

struct rw_meta_delta;

RW_MUST int rw_state_writer_start(struct rw_shard *zero);
/* A new tiered topic does not wait for the next round. */
void rw_state_writer_metadata_changed(struct rw_shard *zero, const struct rw_meta_delta *delta);
/* For a stop: makes a round now. done() follows when that has ended, and at by_us at the latest. */
void rw_state_writer_flush(struct rw_shard *zero, int64_t by_us,
                           void (*done)(struct rw_shard *zero));
/* With the shard's routes. Also when the start was not made. */
void rw_state_writer_stop(struct rw_shard *zero);
