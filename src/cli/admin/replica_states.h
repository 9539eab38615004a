/* The client's partitions in the form that health/replicas.h judges. */
#pragma once

#include "client/cluster.h"
#include "health/facts.h"
#include "meta/image.h"

/* If not, no move is adding a replica, and nobody needs to ask for the moves. */
bool rw_cli_lacks_replicas(const struct rw_cluster *c);
/* A copy in the arena. */
struct rw_meta_partition *rw_cli_replica_states(const struct rw_topic *t, struct rw_arena *arena);
/* Marks in the topics' copies what the moves, which may be NULL, are adding. */
void rw_cli_mark_moves(const struct rw_health_facts *f,
                       const struct rw_list_partition_reassignments_response *moves);
