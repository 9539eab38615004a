/* The storm: faults at random times, of the kinds that the seed has chosen. */
#pragma once

void rw_sim_storm_begin(void);
/* No new faults; those that last are healed. */
void rw_sim_storm_end(void);
