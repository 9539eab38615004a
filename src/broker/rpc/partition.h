/* A partition as the image has it, without offsets and size. (topics.c) */
#pragma once

#include "admin.pb-c.h"
#include "broker/rpc/call.h"

/* NULL: the call has ended. */
Pb__Partition *rw_rpc_partition_of(struct rw_rpc_call *call, const struct rw_meta_topic *t,
                                   int32_t index);
