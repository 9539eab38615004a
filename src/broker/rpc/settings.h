/* The settings of a topic, a group or a broker, by DescribeConfigs. */
#pragma once

#include "admin.pb-c.h"
#include "broker/rpc/to_brokers.h"

/* Kafka's numbers. */
enum rw_rpc_configured { RW_RPC_OF_TOPIC = 2, RW_RPC_OF_BROKER = 4, RW_RPC_OF_GROUP = 32 };

struct rw_rpc_request *rw_rpc_ask_settings(struct rw_rpc_call *call, enum rw_rpc_configured kind,
                                           const char *name);
/* Only that broker knows them. n_keys -1: all. */
struct rw_rpc_request *rw_rpc_ask_node_settings(struct rw_rpc_call *call, int32_t node,
                                                struct rw_str *keys, int32_t n_keys);
/* Of an ask that is done. After a failure the call has ended. */
Pb__Setting **rw_rpc_settings_of(struct rw_rpc_call *call, const struct rw_rpc_request *ask,
                                 size_t *ret_n);
