/* The bucket has every record that has left a disk, and in the end nothing that nobody wants. */
#pragma once

#include "broker/partition/cold.h"
#include "sim/checks/history.h"
#include "sim/cluster/node.h"

/* After the store was made. */
void rw_sim_cold_checks_begin(void);
/* After each turn, of a replica whose log is of the history. */
void rw_sim_check_rows(const struct rw_sim_node *n, struct rw_sim_history *h,
                       const struct rw_partition *p);
/* Adds its batches to `out`. False: the store has no such object. */
bool rw_sim_unpack_object(const struct rw_cold_name *name, struct rw_buf *out);
/* When the cluster has settled. NULL: the bucket has too. */
const char *rw_sim_why_bucket_unsettled(void);
