/* What state/ offers to the layers above. [L], [W]: log/handle.h. */
#pragma once

#include "log/format/verdict.h"
#include "log/segment/files.h"
#include "log/state/damage.h"

/* ---- offsets.c ---- */

/* While opening: first the end, perhaps repeatedly, and then the other two. */
void rw_log_set_end(struct rw_log *log, int64_t end);
void rw_log_set_start(struct rw_log *log, int64_t start, int64_t durable);
/* [W] The records below it are deleted. */
void rw_log_advance_start(struct rw_log *log, int64_t start);
/* [W] Sets the start to an earlier value of it, but not below the first segment. */
void rw_log_restore_start(struct rw_log *log, int64_t start);
/* [W] [L] So many written bytes after the end of the active segment become part of the log. */
void rw_log_publish(struct rw_log *log, uint64_t bytes, int64_t end);
/* [W] The files were cut: forgets all that is known of the offsets from `end` on. */
void rw_log_cut_offsets(struct rw_log *log, int64_t end);
/* [W] All segments were deleted, and this empty one begins the log anew. */
void rw_log_restart_with(struct rw_log *log, struct rw_segment *first);
/* Read-only. [L] The end is never below the start, also while the writer makes a batch smaller
 * that has both in it. */
void rw_log_mirror_offsets(struct rw_log *log, int64_t start, int64_t intact_end);
void rw_log_set_corrupt_end(struct rw_log *log, int64_t end);

/* ---- segment_list.c ---- */

/* Index of the segment with the greatest base <= offset, 0 when all are above. [L] */
size_t rw_log_segment_at(const struct rw_log *log, int64_t offset);
/* Where the segments[i] ends: the base of the next one, or the end of the log. [L] or [W] */
int64_t rw_log_segment_end(const struct rw_log *log, size_t i);
/* Holds the segment that offset belongs to, or the first one after `after` when that is given;
 * NULL: none. *ret_next: first offset beyond it. *ret_last: it was the last one; who found nothing
 * in it must stop then, because a segment that comes after it now begins behind records that were
 * appended to it meanwhile. The caller unrefs it. */
struct rw_segment *rw_log_hold(struct rw_log *log, int64_t offset, const struct rw_segment *after,
                               uint64_t *ret_size, int64_t *ret_next, bool *ret_last);
/* Room for one more segment, so that the next push can not fail. */
RW_MUST int rw_log_reserve_segment(struct rw_log *log);
void rw_log_push_segment(struct rw_log *log, struct rw_segment *segment);
/* [L] Releases the n segments from `at` on, and puts one in their place unless `with` is NULL. */
void rw_log_replace_segments(struct rw_log *log, size_t at, size_t n, struct rw_segment *with);
/* Read-only. [L] */
void rw_log_resize_active(struct rw_log *log, uint64_t size);
/* Read-only. [L] Takes the segments of a newer handle, which gets the old ones, to be closed. */
void rw_log_exchange_segments(struct rw_log *log, struct rw_log *other);

/* ---- deleted.c ---- */

/* The first n segments leave the log; their producer snapshots stay. [W] */
RW_MUST int rw_log_take_out_first(struct rw_log *log, size_t n);
/* The oldest segment that has left the list and still has its name; NULL: none. */
struct rw_segment *rw_log_first_named(struct rw_log *log);
/* For a truncation: deletes all segments behind the first `keep`, the last one first, so that a
 * crash leaves a prefix. The caller holds the token. [W] */
RW_MUST int rw_log_delete_behind(struct rw_log *log, size_t keep);
/* Takes their names from the files of segments that retention has deleted. The caller holds the
 * token. */
RW_MUST int rw_log_rename_deleted(struct rw_log *log);

/* ---- flush.c ---- */

/* Waits for the flush token and takes it. Neither is called with the mutex. */
void rw_log_take_token(struct rw_log *log);
void rw_log_give_token(struct rw_log *log);
/* rw_log_flush() for who holds the token; the mutex is not held. */
RW_MUST int rw_log_flush_all(struct rw_log *log);
/* Makes the indexes of a sealed segment durable, and the end of its file, where nothing else of it
 * is waiting to be synced: then no flush works on the file, and the writer may. [W] */
RW_MUST int rw_log_sync_sealed(struct rw_log *log, struct rw_segment *s);
/* Makes the changes of names and of the manifest durable that were made before the call. A failure
 * takes the log offline, but for a shortage of descriptors or memory (RW_E_LIMIT, RW_E_NOMEM): then
 * it is still to be done. */
RW_MUST int rw_log_sync_directory(struct rw_log *log);
/* The same for the manifest alone. */
RW_MUST int rw_log_sync_manifest(struct rw_log *log);
/* While opening: the caller syncs the directory itself. */
void rw_log_note_names_synced(struct rw_log *log);

/* ---- epoch_cache.c ---- */

/* While opening. */
RW_MUST int rw_log_load_epoch_checkpoint(struct rw_log *log, struct rw_log_evidence *e);
/* [L] Removes the epochs below the log start. */
void rw_log_trim_epochs(struct rw_log *log);
/* [L] Removes those that begin at or above the offset. */
void rw_log_truncate_epochs(struct rw_log *log, int64_t offset);
/* Writes leader-epoch-checkpoint if it has changed. The caller holds the token. */
RW_MUST int rw_log_write_epochs(struct rw_log *log, bool durably);
/* While opening: replaces the checkpoint's epochs by those that were found in the log. */
void rw_log_take_epochs(struct rw_log *log, struct rw_epochs take_found);
/* [W] [L] Makes room for n calls of rw_log_note_epoch(). */
RW_MUST int rw_log_reserve_epochs(struct rw_log *log, size_t n);
void rw_log_note_epoch(struct rw_log *log, const struct rw_batch *batch);

/* ---- manifest_file.c ---- */

/* After a crash, the first makes the second read what is on the disk. */
RW_MUST int rw_log_drop_cached_manifest(struct rw_log *log);
RW_MUST int rw_log_load_manifest(struct rw_log *log, struct rw_log_evidence *evidence);
/* `has_crashed`: the log existed, and was not closed cleanly. */
void rw_log_apply_verdict(struct rw_log *log, const struct rw_recovery_verdict *v,
                          int64_t recovery_point, bool has_crashed);
/* [L] Recovery must know whether the stored high watermark may be ahead of the syncs. */
void rw_log_note_policy(struct rw_log *log);
static inline bool rw_log_keeps_manifest(const struct rw_log *log)
{
    return log->state.manifest_file.presence != RW_MANIFEST_NOT_KEPT;
}
/* For state/: changes a number of the manifest. */
void rw_log_note_number(struct rw_log *log, int64_t *number, int64_t value);
/* No segment from this base on may be missing; INT64_MAX: nothing is known. */
void rw_log_note_first(struct rw_log *log, int64_t base);
/* While opening: no record is missing between these two segments. True: that is news. */
bool rw_log_note_gap(struct rw_log *log, struct rw_range gap);
/* While opening: the log begins with the segment that is its first now. */
void rw_log_note_segments(struct rw_log *log);
/* While opening: no outdated batch index is left. */
void rw_log_note_entries_current(struct rw_log *log);
/* Notes in the manifest which segments must have batch indexes. */
void rw_log_note_adopted(struct rw_log *log);
/* [W] What lay before the first segment was deleted on all replicas. */
void rw_log_note_deleted(struct rw_log *log);
void rw_log_raise_deleted(struct rw_log *log, int64_t below);
void rw_log_raise_offloaded(struct rw_log *log, struct rw_offloaded offloaded);
/* For rw_log_sync_manifest(). On a full disk the file may go instead. */
RW_MUST int rw_log_store_manifest(struct rw_log *log);
/* Makes durable what rw_log_agree() was told. The caller holds the token. */
RW_MUST int rw_log_store_agreement(struct rw_log *log);

/* ---- old_labels.c ---- */

/* While opening, after the manifest was loaded. */
bool rw_is_old_label(const char *name);
RW_MUST int rw_log_convert_old_labels(struct rw_log *log);
/* Raises *synced to the stored point, if that is valid. */
RW_MUST int rw_log_read_old_sync_point(const struct rw_log *log, int64_t *synced);

/* ---- contiguous.c ---- */

/*
 * The mark of a log without gaps between its offsets (an empty file): made with the log, durable
 * before its first record, gone before there can be a gap (a replica's log of compacted batches;
 * compaction). Logs that another program made do not have it. Search relies on it, and so does the
 * check of a batch that has no entry.
 *
 * Who sets it syncs the directory.
 */
RW_MUST int rw_log_mark_contiguous(struct rw_log *log);
RW_MUST int rw_log_unmark_contiguous(struct rw_log *log);
/* Read-only: the writer has removed the mark. */
void rw_log_expect_gaps(struct rw_log *log);
bool rw_log_is_marked_contiguous(const struct rw_log *log);
/* While opening, after the manifest was loaded: believes the mark unless Kafka has compacted. */
RW_MUST int rw_log_allow_for_kafka(struct rw_log *log);

/* ---- damage.c ---- */

/* What lies below the log start is left out. */
void rw_log_note_damage(struct rw_log *log, struct rw_range range);
/* While opening: the same for offsets that went with all segments. */
void rw_log_note_damage_below_start(struct rw_log *log, struct rw_range range);
bool rw_log_has_damage_in(struct rw_log *log, struct rw_range range);
/* Read-only. [L] */
void rw_log_forget_damage_from(struct rw_log *log, int64_t offset);
void rw_log_note_unread_producers(struct rw_log *log, int64_t from);
void rw_log_forget_unread_producers(struct rw_log *log);
void rw_log_note_undecided(struct rw_log *log, struct rw_range range);
/* While opening: a replica ends below its synced mark. */
void rw_log_note_short(struct rw_log *log, int64_t synced);
/* A break was adopted that nothing confirms. That is durable before its entry hides the doubt. */
RW_MUST int rw_log_note_unconfirmed(struct rw_log *log);
/* Call this before corrupt batches are overwritten, because readers see the new bytes at once. */
void rw_log_note_patch(struct rw_log *log, struct rw_range range);
/* Before tombstones or markers below this offset may be gone (damage.h). The next flush stores it.
 */
void rw_log_note_dropped(struct rw_log *log, int64_t below);
/* These offsets are no longer the log's, and neither are their gaps and damage. */
void rw_log_forget_offsets(struct rw_log *log, struct rw_range range);
/* While opening, once the end is known. */
void rw_log_forget_beyond_end(struct rw_log *log);
/* For the offsets between the segment's last batch and its end: are they lost? */
bool rw_log_lacks(struct rw_log *log, const struct rw_segment *s, struct rw_range rest);
