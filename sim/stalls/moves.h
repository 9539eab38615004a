/* Planned moves of leadership between distant brokers. None may lose a record with acks=1. */
#pragma once

#include "sim/cluster/node.h"

void rw_moves_by_election(struct rw_sim_node *n);
void rw_moves_by_reassignment(struct rw_sim_node *n);
void rw_moves_by_maintenance(struct rw_sim_node *n);
void rw_moves_by_shutdown(struct rw_sim_node *n);
/* The drain cannot finish, and must block neither the move nor later writes. */
void rw_moves_from_a_vanished_leader(struct rw_sim_node *n);
/* The controller vanishes during the drain. */
void rw_moves_without_their_controller(struct rw_sim_node *n);
