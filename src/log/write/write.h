/* What write/ offers to the layers above, and to its own files. [W]: log/handle.h. */
#pragma once

#include "log/read/read.h"
#include "log/write/resume.h"

enum { RW_RESERVE_STEP_MAX = 32 << 20 };

/* ---- append.c, gather.c ---- */

/* A replica's checked batches, which lie behind the end of the active segment and fit
 * into it, become part of the log. [W] */
RW_MUST int rw_log_append_written(struct rw_log *log, struct rw_append *a);
/* What a batch in the log means for its producer, whose entry must exist. [W] */
void rw_log_note_producer(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                          int64_t now_ms);

/* ---- roll.c ---- */

/* Would n more bytes need a new segment, the last batch of them with this max timestamp and last
 * offset, and `before` batches in front of it? [W] */
bool rw_log_should_roll(const struct rw_log *log, size_t before, uint64_t n, int64_t now_ms,
                        int64_t max_timestamp, int64_t last_offset);
/* Positions in the index are 31 bits wide: have n more bytes room in the active segment? [W] */
bool rw_log_has_room(const struct rw_log *log, uint64_t n);
/* Starts a segment at `base` (>= end). [W] */
RW_MUST int rw_log_roll_at(struct rw_log *log, int64_t base);
/* The same, but RW_E_FULL if a log with `keep_reserved` would be left without a reserve. [W] */
RW_MUST int rw_log_roll_with_reserve(struct rw_log *log, int64_t base);
/* While opening: rw_log_roll_at() without a snapshot, as the producers are not loaded yet. */
RW_MUST int rw_log_roll_before_replay(struct rw_log *log, int64_t base);
/* Producer snapshot at `offset`, which must be the end. [W] */
RW_MUST int rw_log_write_snapshot(struct rw_log *log, int64_t offset, bool durable);

/* ---- producers_replay.c ---- */

/* Loads the newest good snapshot and replays the batches after it. The point serves as one. */
RW_MUST int rw_log_load_producers(struct rw_log *log, const struct rw_resume_point *point);
/* Forgets those that have been silent for producer.id.expiration.ms. [W] */
void rw_log_expire_producers(struct rw_log *log, int64_t now_ms);
/* Removes snapshot files with keep_from <= offset < keep_to turned around: outside of the range. */
RW_MUST int rw_log_drop_snapshots(struct rw_log *log, int64_t keep_from, int64_t keep_to);

/* ---- producers_recall.c ---- */

/* Adds to what the snapshot told the batches before, as far as they are among
 * the last five of their producer and near. `below`: what it covers. RW_E_NOMEM. */
RW_MUST int rw_log_recall_batches(struct rw_log *log, int64_t below, int64_t now_ms);
/* The same for a producer that seemed silent and is back. True: more may be known of it now. */
bool rw_log_recall_late(struct rw_log *log, int64_t producer_id);

/* ---- txn.c ---- */

/* Room for n markers in the segment's list of aborted transactions. [W] */
RW_MUST int rw_log_reserve_markers(struct rw_log *log, struct rw_segment *s, size_t n);
/* Type of a control batch; -1 when it is damaged, or was emptied by compaction. [W] */
int16_t rw_log_control_type(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                            int32_t *ret_coordinator_epoch);
/* Indexes the transaction that the marker ended; first_offset is -1 if none was open. [W] */
void rw_log_note_abort(struct rw_log *log, const struct rw_batch *marker, int64_t first_offset);
/* rw_log_note_producer() for a control batch. Room for a marker must be reserved. [W] */
void rw_log_note_marker(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                        int64_t now_ms);
/* A .txnindex file for offsets below `below` was damaged or missing. [W] */
bool rw_log_has_lost_aborts(const struct rw_log *log, int64_t below);
/* Before a replay from this offset: moves the entries that it will find again. [W] */
RW_MUST int rw_log_forget_aborted(struct rw_log *log, int64_t from, struct rw_txn_index *forgotten);
/* Writes the .txnindex files that are behind, durably. [W] */
RW_MUST int rw_log_save_aborted(struct rw_log *log);

/* ---- txn_lost_markers.c ---- */

/* A replay found no intact batch at these offsets. `indexed` has the aborted
 * transactions that were known before the replay. [W] */
RW_MUST int rw_log_skip_markers(struct rw_log *log, struct rw_range skipped,
                                const struct rw_txn_index *indexed);

/* ---- resume.c ---- */

/* While opening: the directory has the file of a point. */
void rw_resume_note_file(struct rw_log *log);
/* Finds the stored point if it is true and not above `limit`, and else removes it for
 * good. The caller frees ret_point->file, also after a failure. [W] */
RW_MUST int rw_resume_find(struct rw_log *log, int64_t limit, struct rw_resume_point *ret_point);
/* rw_segment_new_indexes(), but with the old entries below the point if that lies in this segment.
 * Returns the position from which batches are still to be noted. */
uint64_t rw_resume_indexes(struct rw_log *log, struct rw_segment *s,
                           const struct rw_resume_point *p);
/* Producers and aborted transactions as they were at the point. [W] */
RW_MUST int rw_resume_state(struct rw_log *log, const struct rw_resume_point *p);
