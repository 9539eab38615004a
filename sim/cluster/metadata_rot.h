/*
 * The metadata logs of all voters are damaged, while they run and while all are down. The budget:
 * each record has one voter, chosen by its offset, that keeps it intact.
 */
#pragma once

/* With the storm. Does nothing in a seed without that kind, or whose voters change. */
void rw_sim_metadata_rot_begin(void);
