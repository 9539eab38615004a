/* Frees the space of trimmed records in the active segment. (retain.c) */
#pragma once

#include "log/log.h"

/* [W] Rolls the active segment if at least half of its offsets are trimmed and its size matters.
 * If all are trimmed, deletes it as rw_log_trim() does and adds it to *deleted. Otherwise a later
 * trim can, so a queue that is never quite empty stays small too. */
RW_MUST int rw_log_free_trimmed(struct rw_log *log, int *deleted);
/* [W] Moves the start back to `start`, or to the oldest remaining segment, after a trim that could
 * not be stored. */
void rw_log_undo_trim(struct rw_log *log, int64_t start);
