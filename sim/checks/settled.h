/* What a healed cluster must reach, and what must hold then. */
#pragma once

#include <stdbool.h>

/* Why it has not settled yet, in words that last until the next call. NULL: it has. */
const char *rw_sim_why_unsettled(void);
/* When it has settled: every replica, whole. */
void rw_sim_check_settled(void);
/* The only other candidate of a partition has crashed (meta/recovery.c), and the odd node cannot
 * report its log, or has records that may be committed and that no follower can reach. */
bool rw_sim_election_needs_odd_node(void);
/* Words for a failure: this client does not get on, and what it may be waiting for. */
const char *rw_sim_why_waiting(const char *client);
