/* The operator of a leader whose readers wait for the old records of a node that stays faulty. */
#pragma once

struct rw_partition;
struct rw_sim_node;

/* After a turn of its shard: gives those records up, as the health report advises. */
void rw_sim_trimming_tend(const struct rw_sim_node *n, struct rw_partition *p);
