/*
 * What is cut is kept. Recovery cannot know whether invalid bytes above the synced mark were
 * acknowledged, so it adds them to N.log.cut, where N is the offset at which the log ends.
 */
#pragma once

#include "log/log.h"

/* [W] Keeps a batch of the journal that the log has no place for. */
RW_MUST int rw_log_keep_cut_batch(struct rw_log *log, struct rw_slice batch);
/* [W] Removes what this open has cut, if at least as many bytes were appended since. */
RW_MUST int rw_log_remove_restored_cut(struct rw_log *log);
/* [W] Moves the files into a directory *-stray, where they are called N.log. */
RW_MUST int rw_log_quarantine_cuts(struct rw_log *log);
/* [R] True: there are such files, and the next flush removes them. */
bool rw_log_give_up_cuts(struct rw_log *log);

/* ---- for src/log ---- */

/* While opening: keeps [from, to) of the file, without the zeros at its end. RW_E_CORRUPT: there is
 * something to cut, and `may_cut` is false. */
RW_MUST int rw_log_keep_cut(struct rw_log *log, int64_t offset, struct rw_file *file, uint64_t from,
                            uint64_t to, bool may_cut);
/* While opening: the directory has such a file already. */
void rw_log_note_older_cut(struct rw_log *log);
/* While opening: nothing more is cut, and what is appended from now on may restore it. */
void rw_log_end_cutting(struct rw_log *log);
RW_MUST int rw_log_remove_cuts(struct rw_log *log);
