/* Figure 8 of the Raft paper as a fixed schedule. */
#pragma once

#include <stdbool.h>

/* In a new world. is_e: its ending (e), where the record is committed; otherwise (d). */
void rw_qsim_figure8(bool is_e);
