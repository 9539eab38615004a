/* Keeps the cluster's state in the bucket (cold/state.h). On shard 0; nothing without a bucket. */
#pragma once

#include "broker/shard.h"

RW_MUST int rw_state_writer_start(struct rw_shard *zero);
/* With the shard's routes. Also when the start was not made. */
void rw_state_writer_stop(struct rw_shard *zero);
