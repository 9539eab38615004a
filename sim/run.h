/* One seed from beginning to end. */
#pragma once

#include "base/diag.h"

/* Returns a hash of all that happened; a failure ends the program. n_brokers 0: as the seed says.
 * level: as for rw_sim_world_begin(). */
uint64_t rw_sim_run(uint64_t seed, int n_brokers, enum rw_level level);
