/*
 * struct rw_log, shared by the files of this folder and by nobody else.
 *
 * Lock order: `mutex` comes before that of `files`, and is never held across a system call that may
 * wait. The flush token (`flushing`) is taken before it is needed without the mutex; who holds it
 * may sync, truncate or close.
 */
#pragma once

#include <stdatomic.h>
#include "base/buf.h"
#include "log/state/damage.h"
#include "log/format/epochs.h"
#include "log/log.h"
#include "log/format/manifest.h"
#include "log/format/path.h"
#include "log/format/producers.h"
#include "log/write/resume.h"
#include "log/segment/scan.h"
#include "log/segment/segment.h"

struct rw_log_compacted {
    int64_t clean_offset;
    int64_t due_ms; /* a pass is needed then even without new records; INT64_MAX: never */
};

struct rw_manifest_file {
    uint64_t sequence; /* of the newest slot */
    bool is_kept, exists, is_dirty, is_busy;
};

/* What the file of a resume point says (resume_file.c). */
struct rw_resume_point {
    int64_t base;   /* of its segment */
    int64_t offset; /* 0: there is no point */
    int64_t max_timestamp, max_timestamp_offset;
    uint32_t position;
    /* The batch that ends there. Another program may have cut the log and written others. */
    uint32_t last_at, last_crc;
    int32_t last_epoch;
    struct rw_slice aborted, snapshot, batches; /* in `file` */
    struct rw_buf file;
};

struct rw_resume {
    struct rw_resume_point noted; /* its base and position stay when it has been stored */
    size_t file_bytes;            /* of the last one */
    bool has_file;
};

enum rw_cuts { RW_CUTS_NONE, RW_CUTS_KEPT, RW_CUTS_GIVEN_UP };

struct rw_log {
    const struct rw_env *env;
    char *dir;
    char *topic_name;
    struct rw_uuid topic_id;
    bool read_only;
    bool is_served;     /* by a broker */
    bool is_standalone; /* see verdict.h */
    bool resumes;
    bool has_recalled_all;          /* also the batches of producers that seemed silent */
    _Atomic bool is_recall_blocked; /* that search met corruption, and none was repaired since */
    bool has_lost_producers, awaits_producers; /* see tiered.h */
    atomic_bool has_adopted;                   /* see damage.h */
    bool had_entries;                          /* the open has found current batch indexes */
    bool ignores_entries;                      /* read-only: they are outdated */
    int64_t old_epochs_below; /* an earlier release's manifest has verified those of the cache */
    bool is_manifest_due;     /* a flush must store it even if all records are durable */
    int64_t missing_below;    /* see rw_log_missing_below() */
    atomic_bool is_replica;
    bool no_cut;            /* while opening */
    bool is_new;            /* while opening: it made the directory, and syncs it once at its end */
    uint64_t cut_bytes;     /* that opening removed */
    atomic_bool contiguous; /* no gaps between offsets: the mark is there. The writer's to set */
    /* See cut_file.h. */
    _Atomic enum rw_cuts cuts;
    bool is_metadata;   /* it keeps a reserve like the coordinators' logs, but no resume point */
    bool has_older_cut; /* the files have more than what this open has cut */
    uint64_t bytes_at_open, bytes_to_restore;

    struct rw_mutex *mutex;
    struct rw_cond *flushed;
    struct rw_log_config config; /* [L] to change; the writer reads it freely */

    struct rw_file_cache *files;
    size_t idle_files_max;
    struct rw_segment **segments; /* [L] ascending; the last one is active; never empty */
    size_t segments_n, segments_cap;
    struct rw_segment **deleted; /* [L] waiting to be renamed, then to be unlinked; oldest first */
    size_t deleted_n, deleted_cap;
    uint64_t bytes;           /* [L] of all segments */
    bool flushing;            /* [L] the flush token is taken */
    uint64_t dir_changes;     /* [L] of names that matter ... */
    uint64_t dir_synced;      /* [L] ... and how many of them are durable */
    atomic_uint small_syncs;  /* [L] to change. In a row; see zeros_ahead.c */
    struct rw_epochs epochs;  /* [L] */
    bool are_epochs_unsynced; /* with the token: their file was written without a sync */

    struct rw_manifest manifest;           /* [L] */
    struct rw_manifest_file manifest_file; /* [L] */
    /* [L] While the manifest has a replay_from: the end of the last corrupt range that a replay
     * skipped, and a range that covers all batches that were repaired in place since. */
    int64_t skipped_below;
    struct rw_range patched;
    struct rw_range undecided; /* [L] see rw_log_first_undecided() */
    /* [L] The bases of segments that were deleted before their sync, while a power cut may bring
     * them back torn. first is INT64_MAX if there are none. */
    struct {
        int64_t first, last;
    } deleted_unsynced;
    atomic_int_least64_t start, end, durable;
    atomic_int agreeing, agreed; /* rw_log_agree(): what is wanted, and what is stored */
    atomic_int state;            /* RW_OK, or what took the log offline */

    atomic_bool is_appending; /* see direct.h */
    atomic_bool is_followed;  /* somebody has read near the end since the last tail was made */
    struct rw_tail *tail;     /* [L] to change; NULL: none */
    struct rw_log_pool *pool; /* [W] NULL: it keeps no tail */

    /* Of the writer alone. */
    struct rw_producers producers;
    int64_t producers_loaded_at; /* the end of the log then */
    struct rw_records scratch;
    struct rw_buf text;
    int64_t snapshot_at; /* offset of the newest snapshot file, -1: none */
    struct rw_resume resume;
    bool reserve_refused;
    struct rw_log_compacted compacted;
    bool compacting; /* a pass is under way: sealed segments stay in the list */
    /* What lies on the disk is what a clean close leaves, as long as the log ends there and
     * `dir_changes` is that. -1: it is not. */
    int64_t closed_end;
    uint64_t closed_changes;

    /* [L] The last batch of the active segment, as it was appended or seen (refresh.c). */
    uint64_t last_at;
    uint32_t last_crc;
    bool last_known;
    int64_t last_end; /* offset behind it; where the segment begins while there is none */
    /* Read-only. If it is above last_end, the batches up to it were synced and are corrupt. */
    _Atomic int64_t corrupt_end;
    int64_t opened_mark; /* what the entries called synced, before the batches were read */
    atomic_uint rewinds;
};

static inline void rw_log_lock(struct rw_log *log)
{
    log->env->sync->lock(log->env->sync, log->mutex);
}

static inline void rw_log_unlock(struct rw_log *log)
{
    log->env->sync->unlock(log->env->sync, log->mutex);
}

static inline struct rw_segment *rw_log_active(const struct rw_log *log)
{
    return log->segments[log->segments_n - 1];
}

/*
 * The mark of a log without gaps between its offsets (an empty file): made with the log, durable
 * before its first record, gone before there can be a gap (a replica's log of compacted batches;
 * compaction). Logs that another program made do not have it. Search relies on it, and so does the
 * check of a batch that has no entry.
 */
RW_MUST int rw_log_mark_contiguous(struct rw_log *log);
RW_MUST int rw_log_unmark_contiguous(struct rw_log *log);
/* Before tombstones or markers below this offset may be gone (damage.h). The next flush stores it.
 */
void rw_log_note_dropped(struct rw_log *log, int64_t below);
bool rw_log_is_marked_contiguous(const struct rw_log *log);
/* Up to where Kafka has compacted this partition; -1: not at all. Otherwise a mark does not count.
 * RW_E_NOMEM. (kafka_cleaner_checkpoint.c) */
RW_MUST int rw_log_kafka_cleaned(const struct rw_log *log, int64_t *ret_offset);

/* manifest_file.c. Changes a number of the manifest. */
void rw_log_note_number(struct rw_log *log, int64_t *number, int64_t value);
/* For rw_log_sync_manifest(). On a full disk the file may go instead. */
RW_MUST int rw_log_store_manifest(struct rw_log *log);
/* Makes durable what rw_log_agree() was told. The caller holds the token. */
RW_MUST int rw_log_store_agreement(struct rw_log *log);
/* [L] Removes the epochs below the log start. */
void rw_log_trim_epochs(struct rw_log *log);

/* old_labels.c. While opening, after the manifest was loaded. */
bool rw_is_old_label(const char *name);
RW_MUST int rw_log_convert_old_labels(struct rw_log *log);
/* Raises *synced to the stored point, if that is valid. */
RW_MUST int rw_log_read_old_sync_point(const struct rw_log *log, int64_t *synced);

/* damage.c. What lies below the log start is left out. */
void rw_log_note_damage(struct rw_log *log, struct rw_range range);
bool rw_log_has_damage_in(struct rw_log *log, struct rw_range range);
void rw_log_note_unread_producers(struct rw_log *log, int64_t from);
/* Makes `all`, which is a field of the log and may be empty, cover the range. */
void rw_log_widen_range(struct rw_log *log, struct rw_range *all, struct rw_range range);
/* Call this before corrupt batches are overwritten, because readers see the new bytes at once. */
void rw_log_note_patch(struct rw_log *log, struct rw_range range);

/* missing.c. They are no longer the log's, and neither are their gaps and damage. */
void rw_log_forget_offsets(struct rw_log *log, struct rw_range range);
/* For the offsets between the segment's last batch and its end: are they lost? */
bool rw_log_lacks(struct rw_log *log, const struct rw_segment *s, struct rw_range rest);
/* While opening: notes what is missing as damage. must_confirm_gaps: as in verdict.h. */
RW_MUST int rw_log_look_for_missing_segments(struct rw_log *log, bool must_confirm_gaps);
/* Read-only. The synced mark in the batch index of a lost segment after the last one; 0: none. */
int64_t rw_log_mark_of_lost_segment(struct rw_log *log);

/* read_check.c. Ends the range before a damaged batch. RW_E_CORRUPT: nothing is left of it. `size`
 * and `below` are the segment's. */
RW_MUST int rw_log_check_range(struct rw_log *log, struct rw_segment *s, uint64_t size,
                               int64_t below, struct rw_log_range *range);
/* The same without the CRCs. */
RW_MUST int rw_log_check_headers(struct rw_log *log, struct rw_segment *s, uint64_t size,
                                 int64_t below, struct rw_log_range *range);
/* How many of these bytes that would read. */
uint64_t rw_log_unchecked_bytes(struct rw_log *log, struct rw_segment *s, uint64_t from,
                                uint64_t to);
void rw_log_forget_checked(struct rw_log *log, struct rw_segment *s, uint64_t from, uint64_t to);

/* adopt.c. Reads the whole segment, and writes the entries that it lacks. `only_old`: unless it has
 * been adopted before. On a full disk it does nothing. Any thread. */
RW_MUST int rw_log_adopt(struct rw_log *log, struct rw_segment *s, bool only_old);
/* Notes in the manifest which segments must have batch indexes. */
void rw_log_note_adopted(struct rw_log *log);
/* epochs_load.c. While opening: replaces the checkpoint's epochs in the cache. */
RW_MUST int rw_log_load_epochs(struct rw_log *log);

/* [W] Leaves the files as a clean close does. */
RW_MUST int rw_log_settle(struct rw_log *log);
/* Takes the log offline (the first failure wins) and returns `code`, for RW_E_FULL RW_E_IO. */
int rw_log_fail(struct rw_log *log, int code, const char *what, int64_t offset);
/* Waits for the flush token and takes it. The mutex must be held. */
void rw_log_take_token(struct rw_log *log);
void rw_log_give_token(struct rw_log *log);
/* rw_log_flush() for who holds the token; the mutex is not held. */
RW_MUST int rw_log_flush_all(struct rw_log *log);

static inline void rw_log_remember_last(struct rw_log *log, uint64_t at, uint32_t crc)
{
    log->last_at = at;
    log->last_crc = crc;
    log->last_known = true;
}

/* Index of the segment with the greatest base <= offset, 0 when all are above. [L] */
size_t rw_log_segment_at(const struct rw_log *log, int64_t offset);
/* Room for one more segment, so that the next push can not fail. */
RW_MUST int rw_log_reserve_segment(struct rw_log *log);
void rw_log_push_segment(struct rw_log *log, struct rw_segment *segment);

/* Writes full index tails of the active segment. [W] */
void rw_log_spill(struct rw_log *log, struct rw_segment *s, bool all);
/* Everything about the segment's batches is in its index files, the closing time entry too. [W] */
bool rw_log_is_indexed(const struct rw_segment *s);
/* Closing time entry and index tails written. When that can not be (the disk is full), the files
 * lose a name instead, so that nobody takes them for whole. [W] */
RW_MUST int rw_log_close_indexes(struct rw_log *log, struct rw_segment *s);
/* The same; and the file cut off where the segment ends. A failure takes the log offline: zeros
 * behind a segment that is not the last would be taken for damage. [W] */
RW_MUST int rw_log_seal(struct rw_log *log, struct rw_segment *s);
/* Makes the indexes of a sealed segment durable; or, where the disk refuses them, takes a name away
 * as above: only a failure of that is one. */
RW_MUST int rw_log_sync_indexes(struct rw_log *log, struct rw_segment *s);
/* Makes the indexes of a sealed segment durable, and the end of its file, where nothing else of it
 * is waiting to be synced: then no flush works on the file, and the writer may. [W] */
RW_MUST int rw_log_sync_sealed(struct rw_log *log, struct rw_segment *s);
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

/* Makes the changes of names and of the manifest durable that were made before the call. A failure
 * takes the log offline, but for a shortage of descriptors or memory (RW_E_LIMIT, RW_E_NOMEM): then
 * it is still to be done. */
RW_MUST int rw_log_sync_directory(struct rw_log *log);
/* The same for the manifest alone. */
RW_MUST int rw_log_sync_manifest(struct rw_log *log);
/* Every append is synced, or in the broker's journal, before it is acknowledged. */
static inline bool rw_log_is_synced_always(const struct rw_log *log)
{
    return log->config.flush_messages == 1 || log->config.flush_ms == 0;
}
/* [L] Recovery must know whether the stored high watermark may be ahead of the syncs. */
static inline void rw_log_note_policy(struct rw_log *log)
{
    if (!log->is_served || log->manifest.is_synced_always == rw_log_is_synced_always(log))
        return;
    log->manifest.is_synced_always = rw_log_is_synced_always(log);
    log->manifest_file.is_dirty = true;
}
/* Producer snapshot at `offset`, which must be the end. [W] */
RW_MUST int rw_log_write_snapshot(struct rw_log *log, int64_t offset, bool durable);
/* Loads the newest good snapshot and replays the batches after it. The point serves as one. */
RW_MUST int rw_log_load_producers(struct rw_log *log, const struct rw_resume_point *point);
/* producers_recall.c: adds to what the snapshot told the batches before, as far as they are among
 * the last five of their producer and near. `below`: what it covers. RW_E_NOMEM. */
RW_MUST int rw_log_recall_batches(struct rw_log *log, int64_t below, int64_t now_ms);
/* The same for a producer that seemed silent and is back. True: more may be known of it now. */
bool rw_log_recall_late(struct rw_log *log, int64_t producer_id);
/* Removes snapshot files with keep_from <= offset < keep_to turned around: outside of the range. */
RW_MUST int rw_log_drop_snapshots(struct rw_log *log, int64_t keep_from, int64_t keep_to);
/* Writes leader-epoch-checkpoint if it has changed. The caller holds the token. */
RW_MUST int rw_log_write_epochs(struct rw_log *log, bool durably);

/* append.c: a replica's checked batches, which lie behind the end of the active segment and fit
 * into it, become part of the log. [W] */
RW_MUST int rw_log_append_written(struct rw_log *log, struct rw_append *a);
/* append.c: what a batch in the log means for its producer, whose entry must exist. [W] */
void rw_log_note_producer(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                          int64_t now_ms);

/* txn.c: room for n markers in the segment's list of aborted transactions. [W] */
RW_MUST int rw_log_reserve_markers(struct rw_log *log, struct rw_segment *s, size_t n);
/* Type of a control batch; -1 when it is damaged, or was emptied by compaction. [W] */
int16_t rw_log_control_type(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                            int32_t *ret_coordinator_epoch);
/* Indexes the transaction that the marker ended; first_offset is -1 if none was open. [W] */
void rw_log_note_abort(struct rw_log *log, const struct rw_batch *marker, int64_t first_offset);
/* rw_log_note_producer() for a control batch. Room for a marker must be reserved. [W] */
void rw_log_note_marker(struct rw_log *log, const struct rw_batch *batch, const uint8_t *bytes,
                        int64_t now_ms);

/* txn_lost_markers.c: a replay found no intact batch at these offsets. `indexed` has the aborted
 * transactions that were known before the replay. [W] */
RW_MUST int rw_log_skip_markers(struct rw_log *log, struct rw_range skipped,
                                const struct rw_txn_index *indexed);

/* txn_files.c: recovery stands on a control batch; notes an abort that has no .txnindex file. */
void rw_log_check_abort_is_indexed(struct rw_log *log, struct rw_segment *s, struct rw_scan *scan);
/* Makes that note durable: once a segment has its other indexes, no later open reads it. */
RW_MUST int rw_log_mark_lost_aborts(struct rw_log *log, struct rw_segment *s);
/* A .txnindex file for offsets below `below` was damaged or missing. [W] */
bool rw_log_has_lost_aborts(const struct rw_log *log, int64_t below);
/* Before a replay from this offset: moves the entries that it will find again. [W] */
RW_MUST int rw_log_forget_aborted(struct rw_log *log, int64_t from, struct rw_txn_index *forgotten);
/* Writes the .txnindex files that are behind, durably. [W] */
RW_MUST int rw_log_save_aborted(struct rw_log *log);
RW_MUST int rw_log_save_aborted_of(struct rw_log *log, struct rw_segment *s);
/* The same in two halves: at a roll [W], and in the flush that follows. */
void rw_log_write_aborted_of(struct rw_log *log, struct rw_segment *s);
RW_MUST int rw_log_sync_aborted_of(struct rw_log *log, const struct rw_segment *s);

/* resume_file.c. Starts p->file with room for the head, and adds what the writer knows. [W] */
void rw_resume_encode_state(const struct rw_log *log, struct rw_resume_point *p);
void rw_resume_encode_head(struct rw_resume_point *p);
/* From p->file. False: it is torn, or of a later release. */
bool rw_resume_decode(struct rw_resume_point *p);
/* Replaces the state. RW_E_CORRUPT, RW_E_NOMEM. */
RW_MUST int rw_resume_decode_producers(const struct rw_resume_point *p, struct rw_producers *ps);

/* resume.c. Finds the stored point if it is true and not above `limit`, and else removes it for
 * good. The caller frees ret_point->file, also after a failure. [W] */
RW_MUST int rw_resume_find(struct rw_log *log, int64_t limit, struct rw_resume_point *ret_point);
/* rw_segment_new_indexes(), but with the old entries below the point if that lies in this segment.
 * Returns the position from which batches are still to be noted. */
uint64_t rw_resume_indexes(struct rw_log *log, struct rw_segment *s,
                           const struct rw_resume_point *p);
/* Producers and aborted transactions as they were at the point. [W] */
RW_MUST int rw_resume_state(struct rw_log *log, const struct rw_resume_point *p);

/* truncate_batch.c: completes a truncation that a crash interrupted. While opening, before the
 * start is set. */
RW_MUST int rw_log_finish_truncate_batch(struct rw_log *log);
/* recover.c: loads (and where needed and allowed repairs) all segments. */
RW_MUST int rw_log_load(struct rw_log *log, const struct rw_log_open_args *args);

/* For a truncation: deletes all segments behind the first `keep`, the last one first, so that a
 * crash leaves a prefix. The caller holds the token. [W] */
RW_MUST int rw_log_delete_behind(struct rw_log *log, size_t keep);
/* Takes their names from the files of segments that retention has deleted. The caller holds the
 * token. */
RW_MUST int rw_log_rename_deleted(struct rw_log *log);

/* read.c: greatest entry of one of the segment's indexes whose field is <= value: 1. 0: there is
 * none. Negative: the index can not be read. */
int rw_log_hint(struct rw_log *log, const struct rw_index *x, struct rw_index_field field,
                int64_t value, uint8_t *ret_entry);
/* read.c: position of the first batch in s that ends at or after `offset`. *ret_at == size: none.
 * `below`: where the next segment starts, or the log ends. The caller holds a reference. */
struct rw_locate {
    uint64_t at;
    struct rw_batch batch; /* valid when at < size */
};
RW_MUST int rw_log_locate(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                          int64_t offset, struct rw_locate *ret_locate);
/* A scan of the segment from `at` on that holds the batches against their entries. */
void rw_log_scan(struct rw_log *log, struct rw_segment *s, uint64_t at, uint64_t size,
                 int64_t below, void *room, size_t chunk, struct rw_scan *ret_scan);
/* Where the segments[i] ends: the base of the next one, or the end of the log. [L] or [W] */
int64_t rw_log_segment_end(const struct rw_log *log, size_t i);

/* index_repair.c: makes the indexes of an open segment again from its batches, and says so. Nothing
 * happens while somebody else does, nor in a log that is read-only. Any thread; others read on
 * meanwhile. */
void rw_log_repair_indexes(struct rw_log *log, struct rw_segment *s);

/* Holds the segment that offset belongs to, or the first one after `after` when that is given;
 * NULL: none. *ret_next: first offset beyond it. *ret_last: it was the last one; who found nothing
 * in it must stop then, because a segment that comes after it now begins behind records that were
 * appended to it meanwhile. The caller unrefs it. */
struct rw_segment *rw_log_hold(struct rw_log *log, int64_t offset, const struct rw_segment *after,
                               uint64_t *ret_size, int64_t *ret_next, bool *ret_last);

/* summary.c: the largest timestamp of a segment; without one, when its file was last written. */
int64_t rw_log_newest_ms(struct rw_log *log, const struct rw_segment *s);

/* compact/backlog.c: reads log->compacted. */
RW_MUST int rw_log_load_compacted(struct rw_log *log);
/* Offsets from `from` on will be given to other records. [W] */
RW_MUST int rw_log_forget_compacted(struct rw_log *log, int64_t from);
/* Durably: the next pass takes the log for dirty from this offset on. */
RW_MUST int rw_log_compact_again(struct rw_log *log, int64_t from);
/* compact/swap.c: step 2 of a swap; steps 3 and 4, which may be repeated. */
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

struct rw_found_swap {
    const struct rw_log *log;
    int64_t base;
    const int64_t *bases; /* of the .log files, ascending */
    size_t bases_n;
    bool is_alone; /* Kafka may split a segment into several swap files */
};
/* compact/swap_recover.c: the file replaces the segments [base, *ret_end), which may be none. */
RW_MUST int rw_swap_recover(const struct rw_found_swap *swap, int64_t *ret_end);

/* partition_meta.c */
RW_MUST int rw_partition_meta_load(const struct rw_env *env, const char *dir,
                                   struct rw_uuid *ret_topic_id);
/* is_new: the caller syncs the directory. */
RW_MUST int rw_partition_meta_write(const struct rw_env *env, const char *dir,
                                    struct rw_uuid topic_id, bool is_new);

/* ---- remove.c ---- */

/* TOPIC-PARTITION.ID-SUFFIX. A name that would be too long loses its start. */
RW_MUST int rw_log_name_aside(const char *dir, struct rw_uuid uuid, const char *suffix,
                              struct rw_path *ret_path);
