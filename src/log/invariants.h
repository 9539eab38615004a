/* The invariants of an open log, for the simulator and the model tests. */
#pragma once

struct rw_log;

/* Returns the first invariant that does not hold, or NULL. It takes no lock and does no I/O. No
 * other thread may run meanwhile, and no [W] call may be under way. */
const char *rw_log_check_invariants(const struct rw_log *log);
