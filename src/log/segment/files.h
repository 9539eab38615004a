/* What segment/ offers to the layers above, beside segment.h. [L], [W]: log/handle.h. */
#pragma once

#include "log/format/path.h"
#include "log/handle.h"
#include "log/segment/scan.h"

/* ---- files.c ---- */

/* Takes the log offline (the first failure wins) and returns `code`, for RW_E_FULL RW_E_IO. */
int rw_log_fail(struct rw_log *log, int code, const char *what, int64_t offset);
/* [L], or while opening. A name in the directory has changed, which the next flush must sync. */
void rw_log_note_name_change(struct rw_log *log);
/* While opening, before any segment is. */
void rw_log_note_entries(struct rw_log *log, enum rw_entries_found entries);
/* [L] Goes with rw_log_exchange_segments(). */
void rw_log_exchange_files(struct rw_log *log, struct rw_log *other);

/* ---- seal.c ---- */

/* Writes full index tails of the active segment. [W] */
void rw_log_spill(struct rw_log *log, struct rw_segment *s, bool all);
/* Everything about the segment's batches is in its index files, the closing time entry too. [W] */
bool rw_log_is_indexed(const struct rw_segment *s);
/* Takes the name from the time index, so that the next open rebuilds the indexes. */
RW_MUST int rw_log_disown_indexes(struct rw_log *log, const struct rw_segment *s);
/* Closing time entry and index tails written. When that can not be (the disk is full), the files
 * lose a name instead, so that nobody takes them for whole. [W] */
RW_MUST int rw_log_close_indexes(struct rw_log *log, struct rw_segment *s);
/* The same; and the file cut off where the segment ends. A failure takes the log offline: zeros
 * behind a segment that is not the last would be taken for damage. [W] */
RW_MUST int rw_log_seal(struct rw_log *log, struct rw_segment *s);

/* ---- txn_files.c ---- */

/* Makes aborted_lost_from durable: once a segment has its other indexes, no later open reads it. */
RW_MUST int rw_log_mark_lost_aborts(struct rw_log *log, struct rw_segment *s);
/* Writes the segment's .txnindex file, durably. [W] */
RW_MUST int rw_log_save_aborted_of(struct rw_log *log, struct rw_segment *s);
/* The same in two halves: at a roll [W], and in the flush that follows. */
void rw_log_write_aborted_of(struct rw_log *log, struct rw_segment *s);
RW_MUST int rw_log_sync_aborted_of(struct rw_log *log, const struct rw_segment *s);
