/* Recognizes log levels by their names and numbers. Pure. */
#pragma once

#include <stdbool.h>
#include "base/slice.h"

/* From trace (0) to fatal (8), by the names that loggers, syslog and their users have for them; -1:
 * it is none. */
int rw_line_level(struct rw_str text);
/* The same for what a field of that name holds, which may be a number: 30, 3, 9, depending on who
 * counts. */
int rw_line_level_in(struct rw_str field, struct rw_str text);
/* The usual name of a rank; NULL for -1. */
const char *rw_line_level_name(int rank);
