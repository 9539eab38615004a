/* What the files of this room share. */
#pragma once

#include "base/map.h"
#include "broker/partition/cleaner.h"
#include "broker/partition/early_deletion.h"
#include "broker/partition/journal.h"
#include "broker/partition/journal_file.h"
#include "broker/partition/partitions.h"
#include "broker/partition/recompress.h"
#include "broker/partition/store.h"
#include "log/datadir/pressure.h"

/* disk_pressure.c */
struct rw_disk_pressure {
    struct rw_shard *shard;
    struct rw_timer timer;
    struct rw_job job;
    bool busy; /* a measurement is under way */
    int code;
    struct rw_space found; /* the job's */
    int reserve_code;      /* the same */
    struct rw_space space;
    struct rw_pressure pressure;
    struct rw_pressure_config config;
    int64_t retained_us;    /* when retention was forced last */
    int64_t measured_us;    /* when the last measurement ended */
    uint64_t written_bytes; /* since it began */
    bool refuse;
    int32_t throttle_ms;
    int64_t shortfall;          /* log/datadir/shortfall.h */
    struct rw_disk_brake brake; /* for topics that delete early */
    int64_t deleted_bytes;      /* of this shard's logs, since the last round of early deletion */
    struct rw_early_deletion early;
};

/* precheck.c: topics' rules, as far as this shard received batches for them. */
struct rw_precheck {
    struct rw_map topics;
    struct rw_records scratch;
    struct rw_recompressors recompressors; /* compression.type */
};

struct rw_partitions {
    struct rw_shard *shard;
    struct rw_map map;
    bool (*exists)(const struct rw_shard *s, struct rw_uuid topic_id, int32_t index);
    /* files.c: partitions by the state of their files. */
    struct rw_link to_recover, no_room, to_end;
    int recovering_now, closing_now, ending_now; /* jobs */
    struct rw_timer again;
    int64_t told_us;            /* when it was told last that there is no room */
    int64_t recovery_failed_us; /* when a recovery last found no room */
    size_t unrecovered;         /* since the start */
    size_t leaving;
    /* tidy.c */
    uint64_t removals, deletion_rounds; /* a round ends when `deleting` is 0 */
    size_t deleting;                    /* partitions */
    struct rw_link tidy_waits;
    struct rw_timer tidy_poll;
    /* trash.c */
    struct {
        struct rw_map logs;
        struct rw_link arriving; /* partitions that have left the set */
        struct rw_link erasures;
        bool is_erasing;
    } trash;
    struct rw_timer retention;
    /* idle.c: logs that are open; of these, who may be closed. */
    struct rw_link open_logs, tired;
    struct rw_timer idle, make_room;
    int64_t descriptors; /* that logs have */
    /* retention.c: at rest, with something to be deleted; and how many of them are open for it. */
    struct rw_link overdue;
    int overdue_now;
    struct rw_disk_pressure disk;
    struct rw_cleaner cleaner;
    struct rw_precheck precheck;
    /* appends.c: partitions with batches to be written, and the message that writes them. */
    struct rw_link appends_due;
    struct rw_msg append_turn;
    struct rw_link direct_spares; /* direct.c: the one that was used last comes first */
    struct rw_timer sweep;        /* tails.c */
    struct rw_map memos;          /* memos.c */
    struct rw_map txn_questions;  /* txn_verify.c: batches that wait for the coordinator */
    void (*stopped)(struct rw_shard *s);
};

/* ---- partition.c ---- */

/* The log has been opened or cut: its positions become the replica's. */
void rw_partition_take_up(struct rw_partition *p, enum rw_part_event_kind kind);
/* Its log has grown: starts what the durability policy asks for, wakes readers. */
void rw_partition_appended(struct rw_partition *p, bool has_markers);
void rw_partition_wake_for_log(struct rw_partition *p);
void rw_partition_wake_copiers(struct rw_partition *p);
/* Gives the open log its settings. */
void rw_partition_configure_log(struct rw_partition *p);
/* Tells everybody who waits; they find the state changed. */
void rw_partition_wake_all(struct rw_partition *p);

/* ---- appends.c ---- */

/* The batches in `appends` are written in the next round of messages. */
void rw_partition_write_soon(struct rw_partition *p);
/* An append of direct.c has ended with this code. */
void rw_partition_copied_directly(struct rw_partition *p, size_t n, int code, bool has_markers);

/* ---- direct.c, tails.c ---- */

void rw_direct_free_spares(struct rw_partitions *ps);
/* Before a follower's append of n bytes that is not direct. */
void rw_direct_spare_pages(struct rw_partition *p, size_t n);
/* Memory of the pool may have been taken. */
void rw_tails_sweep_later(struct rw_partitions *ps);

/* ---- files.c, and its jobs in open.c, cut.c and retention.c ---- */

/* Steps the files' machine and does what comes out. A partition that leaves may be gone then, and
 * the set with it. */
void rw_partition_files_step(struct rw_partition *p, enum rw_files_event event);
/* Runs work(), then done() on the shard. */
void rw_partition_submit(struct rw_partition *p, enum rw_job_class class,
                         void (*work)(struct rw_job *), void (*done)(struct rw_job *));
static inline struct rw_partition *rw_partition_of_job(struct rw_job *job)
{
    return RW_CONTAINER(job, struct rw_partition, work.job);
}
/* It has not been opened since the start, and must be. */
static inline bool rw_partition_is_unrecovered(const struct rw_partition *p)
{
    return rw_partition_is_recovering(p) && !p->files.to_cut && p->files.state != RW_FILES_CUTTING;
}
/* For struct rw_part_event, by the log or its summary. */
int32_t rw_partition_agree_from(const struct rw_partition *p);
/* In the state RW_FILES_QUEUED: takes the next step toward opening the log. */
void rw_partition_queue_to_open(struct rw_partition *p);
/* Takes the open log from the shard, for a job. */
void rw_partition_hand_over(struct rw_partition *p);
/* The job has left it open. */
void rw_partition_take_back(struct rw_partition *p);
/* False: the disk is full, and a recovery has failed for that a moment ago. */
bool rw_partitions_may_recover(const struct rw_partitions *ps);
/* Up to `most` of those that found no room try again. */
void rw_partitions_retry_open(struct rw_partitions *ps, size_t most);
void rw_partitions_retry_in(struct rw_partitions *ps, int64_t us);
/* The same for one that is queued. */
void rw_partition_wait_for_room(struct rw_partition *p, int code);
/* Opens p->work.log, or sets p->work.code. */
void rw_partition_open_work(struct rw_job *job);
/* On a worker, after the journal was replayed: removes or quarantines what recovery has cut. */
RW_MUST int rw_partition_settle_cuts(const struct rw_partition *p);
void rw_partition_begin_cut(struct rw_partition *p);
void rw_partition_begin_prune(struct rw_partition *p);
/* Nothing refers to it any more. (partitions.c) */
void rw_partition_forget(struct rw_partition *p);

/* The offsets of the checkpoints, by enum rw_checkpoint; -1: there is none. (partitions.c) */
void rw_partition_take_checkpoints(struct rw_partition *p, const int64_t *offsets);
/* An undeleted partition has no log. It had one with the records below `end`, unless that is 0. */
void rw_partition_lacks_files(struct rw_partition *p, int64_t end);

/* ---- trash.c, untrash.c ---- */

/* Before, in and after the last job of a partition whose fate is the trash. */
void rw_trash_begin_move(struct rw_partition *p);
RW_MUST int rw_trash_move_work(struct rw_partition *p);
void rw_trash_moved(struct rw_partition *p);
/* Returns the end that rw_trash_remember() was given, or 0. */
int64_t rw_trash_forget(struct rw_shard *s, struct rw_uuid topic_id, int32_t index);
void rw_trash_add_to_checkpoint(const struct rw_shard *s, struct rw_checkpoint_set *set);
void rw_trash_stop(struct rw_shard *s);
/* For a partition that is queued and awaits its offsets. It is dequeued afterwards. */
bool rw_untrash_may_begin(const struct rw_partition *p);
void rw_untrash_begin(struct rw_partition *p);
/* In the job that opens the log. */
RW_MUST int rw_untrash_move_back(struct rw_partition *p);
/* A leader must first abort the transactions that were open at the deletion. False: none is. */
bool rw_untrash_find_abort(const struct rw_partition *p, struct rw_txn_marker *ret_marker);

/* ---- reopen.c ---- */

/* The partition is about to go offline. */
void rw_reopen_plan(struct rw_partition *p, int code);
void rw_reopen_begin_close(struct rw_partition *p);
/* Around the job that opens the log of a partition that is offline. */
void rw_reopen_before_open(struct rw_partition *p);
void rw_reopen_open_work(struct rw_job *job);
void rw_reopen_open_ended(struct rw_partition *p);

/* ---- tidy.c ---- */

/* No earlier log of its name can be in the way. */
bool rw_tidy_for(const struct rw_partition *p);
/* ps->deleting has fallen, or the set stops. */
void rw_tidy_update(struct rw_partitions *ps);

/* Space, open files and memory come back without anybody touching this log. */
static inline bool rw_is_shortage(int code)
{
    return code == RW_E_FULL || code == RW_E_LIMIT || code == RW_E_NOMEM;
}

static inline bool rw_partition_must_store_short_flag(const struct rw_partition *p)
{
    return p->part.was_short != p->found.was_short && p->part.recovered && !p->part.offline &&
           (p->log || p->files.exist);
}

/* ---- idle.c ---- */

void rw_idle_start(struct rw_partitions *ps);
/* Somebody waits for descriptors or memory: one of the logs gives way on which nobody works at this
 * moment, if there is any one that was not used lately, otherwise the one that is open for the
 * longest. So they take turns. */
void rw_idle_make_room(struct rw_partitions *ps);
/* The logs have as many descriptors as they may. */
bool rw_idle_is_crowded(const struct rw_partitions *ps);
/* Takes note of how many descriptors the partition's log has, or will have when it is open. */
void rw_idle_count(struct rw_partition *p);
void rw_idle_count_opening(struct rw_partition *p);
/* Closes logs until they have no more descriptors than they may; not before this turn has ended. */
void rw_idle_shrink(struct rw_partitions *ps);
void rw_idle_make_room_soon(struct rw_partitions *ps);
/* A log has been closed: the next one may be. */
void rw_idle_closed(struct rw_partitions *ps);
/* Closes the log, when nobody has used it lately and nothing is under way. */
bool rw_partition_rest(struct rw_partition *p);

/* ---- retention.c ---- */

/* The log was opened for it. */
void rw_retain_woken(struct rw_partition *p);
/* It needs the log no more, or never will; does nothing when it did not. */
void rw_overdue_end(struct rw_partition *p);

/* A topic's settings changed, or it is gone. */
void rw_precheck_forget(struct rw_precheck *k, struct rw_uuid topic_id);
void rw_precheck_forget_all(struct rw_precheck *k);
void rw_precheck_deinit(struct rw_precheck *k);

void rw_retention_start(struct rw_partitions *ps);
void rw_retention_now(struct rw_partitions *ps);
/* After an append: old segments go at once when the log is too large. */
void rw_retention_grown(struct rw_partition *p);
/* Has a log at rest opened, some at a time. */
void rw_retention_open(struct rw_partition *p);
/* Drops the segments that the bucket has, as far as that is due. False: some are yet to go. */
bool rw_retention_drop_copies(struct rw_partition *p);
/* rw_log_delete_before() for an open log without cold records. Returns the bytes deleted. */
int64_t rw_retention_delete_before(struct rw_partition *p, int64_t before_ms, int64_t below);
void rw_disk_pressure_start(struct rw_disk_pressure *w, struct rw_shard *s);
void rw_disk_pressure_note_written(struct rw_shard *s, size_t bytes);
void rw_disk_pressure_set_shortfall(struct rw_disk_pressure *w, int64_t shortfall);
/* The thresholds may have changed. */
void rw_disk_pressure_configure(struct rw_disk_pressure *w);
/* Frees the set and goes on with the stop, when nothing refers to it any more. */
void rw_partitions_stop_end(struct rw_partitions *ps);

/* memos.c. Before the shard gives up p->log. */
void rw_partition_save_memo(struct rw_partition *p);
/* Applies the memo to p->log, unless that is NULL, and frees it. */
void rw_partition_release_memo(struct rw_partition *p);
