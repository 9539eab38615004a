/* Maintenance mode (meta/maintenance.h) as commands see and change it. */
#pragma once

#include "cli/connect.h"

/* All registered brokers, and those in maintenance, as told by its controller_id. NULL: the broker
 * that was asked does not know the mode, nor with `asks_all` any other, or none answers. */
const struct rw_describe_cluster_response *rw_cli_ask_maintenance(struct rw_cli_client *c,
                                                                  bool asks_all,
                                                                  struct rw_arena *arena);
/* told may be NULL. */
bool rw_cli_in_maintenance(const struct rw_describe_cluster_response *told, int32_t broker);
/* Through the broker that has told. */
RW_MUST int rw_cli_set_maintenance(struct rw_cli_client *c,
                                   const struct rw_describe_cluster_response *told, int32_t broker,
                                   bool is_on, struct rw_arena *arena);
