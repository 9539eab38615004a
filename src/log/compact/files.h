/* What compact/ offers to the layers above: its progress, and the exchange of segment files. */
#pragma once

#include "log/write/write.h"

/* ---- backlog.c ---- */

/* While opening: reads the progress. */
RW_MUST int rw_log_load_compacted(struct rw_log *log);
/* Offsets from `from` on will be given to other records. [W] */
RW_MUST int rw_log_forget_compacted(struct rw_log *log, int64_t from);
/* Durably: the next pass takes the log for dirty from this offset on. */
RW_MUST int rw_log_compact_again(struct rw_log *log, int64_t from);

/* ---- swap.c ---- */

/* Step 2 of a swap; steps 3 and 4, which may be repeated. */
RW_MUST int rw_swap_commit(const struct rw_log *log, int64_t base);
RW_MUST int rw_swap_complete(const struct rw_log *log, int64_t base, int64_t end);
/* Durably renames N.batchindex.swap, unless that was done before, and then N.log<stage>. */
RW_MUST int rw_log_install_files(const struct rw_log *log, int64_t base, const char *stage);
/* Replaces or adds the segment N by a synced file, which these entries describe. */
RW_MUST int rw_log_install_repaired(const struct rw_log *log, int64_t base, const char *path,
                                    const struct rw_buf *entries);
/* Changes the suffix behind N.log; NULL: none. */
RW_MUST int rw_log_rename_segment(const struct rw_log *log, int64_t base, const char *old_suffix,
                                  const char *new_suffix);
/* Read-only. RW_E_NOT_FOUND: the writer has replaced or removed one of the open segments. */
RW_MUST int rw_swap_check_current(const struct rw_log *log);

/* ---- swap_recover.c ---- */

struct rw_found_swap {
    const struct rw_log *log;
    int64_t base;
    const int64_t *bases; /* of the .log files, ascending */
    size_t bases_n;
    bool is_alone; /* Kafka may split a segment into several swap files */
};
/* The file replaces the segments [base, *ret_end), which may be none. */
RW_MUST int rw_swap_recover(const struct rw_found_swap *swap, int64_t *ret_end);
