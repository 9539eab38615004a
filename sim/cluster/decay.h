/* Damage on the disks of all brokers, or on that of a broker that runs alone. */
#pragma once

#include "broker/partition/partitions.h"
#include "sim/cluster/node.h"

static inline bool rw_sim_has_decay(void)
{
    return rw_sim_has(RW_SIM_ALL_DISKS) || rw_sim_has(RW_SIM_LONE_DISK);
}

void rw_sim_decay_begin(void);
/* Whether these bytes of a segment may be damaged. The caller then does it. */
bool rw_sim_decay_admits(const struct rw_sim_node *n, const char *path, uint64_t from, uint64_t to);
/* After a turn of its shard: the operator of a lone broker gives up what that reports. */
void rw_sim_decay_tend(const struct rw_sim_node *n, struct rw_partition *p);
