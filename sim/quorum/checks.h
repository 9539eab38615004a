/* The invariants of a quorum. README.md lists them. */
#pragma once

#include "sim/quorum/wire.h"

/* first: what counts as committed from the beginning. */
void rw_qsim_checks_begin(const struct rw_qsim_batch *first);
/* All that any node has ever taken for committed. */
const struct rw_qsim_batch *rw_qsim_committed(void);

/* When a step's actions are done. */
void rw_qsim_check_node(const struct rw_qsim_node *n);
/* Before they leave. */
void rw_qsim_check_request(const struct rw_qsim_node *n, const struct rw_raft_request *q);
void rw_qsim_check_reply(const struct rw_qsim_node *n, const struct rw_qsim_message *m);
/* Before the node's log becomes `next`, by a cut or a snapshot. */
void rw_qsim_check_replacement(const struct rw_qsim_node *n, const struct rw_qsim_batch *next);
/* What it has acknowledged still counts. */
void rw_qsim_disk_is_lost(const struct rw_qsim_disk *d);
/* The same, but the node cannot notice the loss, and keeps its vote. */
void rw_qsim_disk_is_rolled_back(const struct rw_qsim_disk *d);
