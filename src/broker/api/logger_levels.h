/* The levels of the broker's own log, as the config resource BROKER_LOGGER (KIP-412). */
#pragma once

#include "broker/api/api.h"

/* Lists every logger. False: no memory. */
bool rw_logger_levels_describe(struct rw_request *req,
                               struct rw_describe_configs_response_resource *out);
/* Applies all of the resource's changes or none. */
struct rw_api_failure rw_logger_levels_alter(
    const struct rw_broker *b, const struct rw_incremental_alter_configs_request_resource *in,
    bool validate_only);
