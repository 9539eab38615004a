/* What befalls a quorum: faults, and the wishes of its users. */
#pragma once

#include "sim/quorum/node.h"

void rw_qsim_storm_begin(void);
/* Everything heals; messages that are late still arrive. */
void rw_qsim_storm_end(void);
/* Whether the quorum must survive the loss of any one disk now. */
bool rw_qsim_may_lose_disk(void);
/* That of the highest epoch. NULL: nobody leads. */
struct rw_qsim_node *rw_qsim_leader(void);
