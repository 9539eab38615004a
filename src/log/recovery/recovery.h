/* What recovery/ offers to the layers above, and to its own files. */
#pragma once

#include "log/compact/files.h"

/* Loads (and where needed and allowed repairs) all segments. */
RW_MUST int rw_log_load(struct rw_log *log, const struct rw_log_open_args *args);

/* ---- epochs_load.c ---- */

/* While opening: replaces the checkpoint's epochs in the cache. */
RW_MUST int rw_log_load_epochs(struct rw_log *log);

/* ---- missing.c ---- */

/* While opening: notes what is missing as damage. must_confirm_gaps: as in verdict.h. */
RW_MUST int rw_log_look_for_missing_segments(struct rw_log *log, bool must_confirm_gaps);
/* Read-only. The synced mark in the batch index of a lost segment after the last one; 0: none. */
int64_t rw_log_mark_of_lost_segment(struct rw_log *log);
