/* What recovery/ offers to the layers above, and to its own files. */
#pragma once

#include "log/compact/files.h"

/* Numbers the syncs of a directory, so that logs which are created together can share one. */
struct rw_dir_syncs {
    _Atomic uint64_t started;
    _Atomic uint64_t succeeded; /* the number of the one that succeeded last */
};

/* What is needed only while a log is being opened. */
struct rw_log_opening {
    const struct rw_log_open_args *args;
    bool is_new;           /* this open has made the directory, and syncs it once at its end */
    uint64_t syncs_before; /* parent_syncs->started, when the directory already existed */
    /* The results. */
    bool is_standalone;
    int64_t mark; /* what was known to be synced before the batches were read */
    struct rw_last_batch last;
};

/* recover.c. Loads all segments, and repairs them where that is needed and allowed. */
RW_MUST int rw_log_load(struct rw_log *log, struct rw_log_opening *opening);

/* create.c. The last step of opening any empty log, because an earlier open may have made the
 * directory and then failed or been killed. */
RW_MUST int rw_log_finish_creation(struct rw_log *log, const struct rw_log_opening *opening);

/* ---- epochs_load.c ---- */

/* While opening: replaces the checkpoint's epochs in the cache. */
RW_MUST int rw_log_load_epochs(struct rw_log *log);

/* ---- missing.c ---- */

/* While opening: notes what is missing as damage. must_confirm_gaps: as in verdict.h. */
RW_MUST int rw_log_look_for_missing_segments(struct rw_log *log, bool must_confirm_gaps);
/* Read-only. The synced mark in the batch index of a lost segment after the last one; 0: none. */
int64_t rw_log_mark_of_lost_segment(struct rw_log *log);
