/* Damage to one file or folder of a node. */
#pragma once

#include "sim/cluster/node.h"

/* Chooses one that suits the kind. Does nothing if there is none. */
void rw_sim_damage(struct rw_sim_node *n, enum rw_sim_kind kind);
/* The position of the valid entry for the batch at `at` in the segment's batch index; -1: there is
 * none. The index is written back, so that no power failure takes that entry later. */
int64_t rw_sim_find_entry(struct rw_sim_disk *disk, const char *segment, uint64_t at);
/* Where the last synced entry of that index ends, or 0. The index is written back too. */
int64_t rw_sim_last_synced_entry(struct rw_sim_disk *disk, const char *segment);
