/*
 * A broker in maintenance keeps its replicas, and leads only what no other replica in sync can.
 * The mode is a setting of that one broker, so every controller stores it and it outlasts restarts
 * (docs/internals/design/placement.md).
 *
 * Our controller goes by it in every election (plan.h). Apache Kafka's does not know it, so there a
 * broker has the replica lists reordered (demotion.h).
 */
#pragma once

#include "meta/image.h"

#define RW_MAINTENANCE_KEY "rollway.maintenance"
#define RW_DEMOTED_KEY     "rollway.maintenance.demoted"

bool rw_meta_in_maintenance(const struct rw_meta *meta, int32_t id);
/* All registered ones that are, in the arena. NULL: no memory. */
int32_t *rw_meta_list_maintenance(const struct rw_meta *meta, struct rw_arena *arena,
                                  int32_t *ret_n);
/* It was moved to the end of replica lists, and has not got its share of first places back. */
bool rw_meta_is_demoted(const struct rw_meta *meta, int32_t id);
/* drained.h */
bool rw_meta_is_drained(const struct rw_meta *meta, int32_t id);
