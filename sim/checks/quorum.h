/* The controllers of a whole cluster. quorum/ has the machine alone, and checks it more closely. */
#pragma once

#include "sim/cluster/node.h"

void rw_sim_quorum_checks_begin(void);
/* After each turn of a shard. */
void rw_sim_check_controller(const struct rw_sim_node *n, const struct rw_shard *s);
/* NULL: one leads, and all controllers know that its whole log is committed. */
const char *rw_sim_why_quorum_unsettled(void);
/* The node has these records on its disk, and they are committed. */
bool rw_sim_quorum_has_committed(int node, int64_t below);
/* A majority of the voters has on other disks all that this node has of the metadata log. */
bool rw_sim_quorum_can_spare(int node);
