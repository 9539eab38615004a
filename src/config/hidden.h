/* Keys that Apache Kafka does not know, and that DescribeConfigs therefore returns only when they
 * are set, or only when the request names them. resource_type: as in these requests. */
#pragma once

#include "base/slice.h"

/* AlterConfigs keeps such a key when the request omits it, because a tool that sends back what it
 * may change would otherwise remove masks and limits. */
bool rw_config_is_hidden(int8_t resource_type, struct rw_str name);
/* A hidden key that is returned when it is set, so that tools read back what they have set. It is
 * marked read-only there, so that MirrorMaker does not copy it to Apache Kafka. */
bool rw_config_is_returned_read_only(int8_t resource_type, struct rw_str name);
/* Brokers and commands keep their own state in this key; people do not declare it. */
bool rw_config_is_state(struct rw_str name);
