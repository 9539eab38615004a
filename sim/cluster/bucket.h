/* What happens to the object store in a seed with tiered topics. */
#pragma once

/* Its faults change during the storm, and end with it. */
void rw_sim_bucket_storm_begin(void);
void rw_sim_bucket_storm_end(void);
