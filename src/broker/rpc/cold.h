/* What leaders tell of cold storage in their answers to DescribeLogDirs, added up. */
#pragma once

#include "admin.pb-c.h"
#include "broker/rpc/to_brokers.h"

/* For so many partitions of the topic, none of which has told yet. NULL: it is not tiered. */
Pb__Cold *rw_rpc_cold_of(struct rw_rpc_call *call, const struct rw_meta_topic *t,
                         int32_t partitions);
/* `told` is from the partition's leader. sum may be NULL. */
void rw_rpc_cold_add(Pb__Cold *sum, const struct rw_describe_log_dirs_response_partition *told);
/* NULL: no topic is tiered. */
Pb__Cold *rw_rpc_cold_of_cluster(struct rw_rpc_call *call, const struct rw_rpc_round *disks);
