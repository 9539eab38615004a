/*
 * The partitions of a shard: their logs, and the replica state machine (part/) wired to them.
 * Everything here runs on the owning shard's thread, except the jobs that open, close, sync and
 * delete logs.
 *
 * Which shard owns a partition follows from the topic's id and the partition's number alone.
 */
#pragma once

#include "config/config.h"
#include "broker/partition/cold_state.h"
#include "broker/partition/flusher.h"
#include "broker/partition/search_state.h"
#include "broker/shard.h"
#include "log/write/resume.h"
#include "log/datadir/summary.h"
#include "log/write/txn.h"
#include "meta/image.h"
#include "part/files.h"
#include "part/part.h"
#include "part/removal.h"

struct rw_topic_metrics;
struct rw_recompressors;
struct rw_replica;
struct rw_direct;
struct rw_repair;
struct rw_splice;

/* What retention does to a log that was opened for it. */
enum rw_overdue { RW_OVERDUE_NO, RW_OVERDUE_LOOKS, RW_OVERDUE_DELETES };

/* Somebody who waits for a partition to move on. wake() may remove and free the waiter. */
struct rw_waiter {
    struct rw_link link;
    int64_t offset; /* rw_partition_wait(): woken when everything below has reached the mark */
    int16_t error;  /* and then 0, or why it will not */
    void (*wake)(struct rw_waiter *w);
};

/* What a follower takes away so that its log continues the leader's. */
struct rw_cut {
    enum rw_cut_reason reason; /* which also says what is kept of it */
    bool everything;           /* the log begins anew at `offset` */
    int32_t epoch; /* else it keeps what it has of epochs up to this one, below `offset` */
    int64_t offset;
};

/* A partition in one generation of the journal (journal.h). */
struct rw_journal_member {
    struct rw_link link;
    struct rw_partition *partition;
    int64_t end; /* of its entries there */
};

/* See rw_partition_run(). */
struct rw_partition_job {
    struct rw_job job;
    struct rw_partition *partition;
    void (*work)(struct rw_partition_job *j);
    void (*done)(struct rw_partition_job *j);
};

struct rw_partition {
    struct rw_shard *shard;
    struct rw_uuid topic_id;
    int32_t index;
    char *topic, *dir;
    bool is_internal;
    bool gets_replicas; /* found.has_replicas is to be set as soon as the shard has the log */
    struct rw_topic_config config;
    struct rw_part part;   /* role, positions, in-sync set */
    struct rw_files files; /* which job has the files */

    struct rw_log *log;            /* NULL unless the files are open or being pruned */
    struct rw_log_summary summary; /* what it said when it was closed */
    struct rw_cold_rows *rows;     /* cold/rows.h: its objects, at rest too; NULL: none */
    struct rw_flusher flusher;
    struct rw_timer flush_timer; /* flush.ms */
    int64_t synced_to;           /* end offset when the last sync was asked for */
    unsigned held;               /* jobs that read the log */
    bool used;                   /* the log was, since idle.c looked the last time */
    bool has_dropped_records;    /* the leader's last response had some, and the log was closed */
    int32_t descriptors;         /* that it has, as they were counted */

    /* Who waits; all but `appends` are struct rw_waiter. */
    struct rw_link for_log;
    struct rw_link for_mark[RW_MARKS]; /* in order of their offsets */
    struct rw_link readers, copiers;
    struct rw_link appends; /* struct rw_partition_append, in order */
    struct rw_link due;     /* in partitions.appends_due */
    struct rw_link link;    /* in one list of the set, by the state of its files */

    /* How the files are to be found when they are opened next. */
    struct {
        bool is_new;        /* it never had a log: stale checkpoints do not count */
        bool clean;         /* they were closed cleanly */
        bool has_replicas;  /* other brokers have the partition too */
        bool is_summarized; /* at the start, a summary said that it has had records */
        bool is_traced;     /* the summary's traces are theirs */
        int64_t recovery_point, start, high_watermark;
        bool was_short;                    /* rw_log_was_short(), also while the log is closed */
        uint64_t removals, deletion_round; /* which must be over before it gets files; tidy.c */
    } found;
    /* The one job that works on the files. */
    struct {
        struct rw_job job;
        struct rw_log *log;          /* while the shard may not use it */
        struct rw_log_config config; /* the settings may change meanwhile */
        int64_t retention_now_ms; /* the clock for an open that must free space; -1: it may not */
        struct rw_cut cut;
        struct rw_splice *splice; /* of rw_partition_mend() */
        struct rw_uuid other_id;  /* an open has found it in the directory; else zero */
        bool has_former;
        bool hurry; /* pruning: all deleted segments now */
        int code;
    } work;

    /* The business of one file or room each. */
    struct {
        bool needs_restore; /* it has a hold on store->journal_recovery */
        bool is_in_round, syncs_alone;
        struct rw_link queue;
        struct rw_journal_member in[2];
        int64_t begin, end;  /* of what its last round has copied */
        int64_t end_bytes;   /* flusher.bytes.appended when that round copied */
        int64_t backlog;     /* moving average of the bytes that await durability */
        int64_t alone_until; /* below lies what the log must sync itself */
        uint64_t generation; /* the last that got some of it */
        uint64_t saved_id;   /* of the file with its entries, after its log has failed; or 0 */
    } journal;
    struct {
        struct rw_timer timer;
        struct rw_partition_job job;
        bool is_storing;
    } resume;
    struct {
        struct rw_timer timer;
        int64_t pause_us, returned_us;
        int64_t end;        /* of the log that has failed; 0: it was not open */
        int64_t cut_at;     /* where it was being cut then; else INT64_MAX */
        int64_t shown;      /* no offset below it may be given again */
        bool lacks_shown;   /* the job has found that it ends before that */
        bool needs_restart; /* its failure does not pass by itself */
    } reopen;
    struct {
        struct rw_repair *repair; /* replica/; NULL: no damage is known or suspected */
        int64_t below;            /* the last damaged range ends there; 0: there is none */
        int64_t lacked_below; /* the end of the last damage that a candidate would have to copy */
        int64_t first_met_us, last_met_us; /* by consumers, in their current series of retries */
        bool holds_log;          /* an attempt is running, and refers to the open log's segments */
        bool is_untried;         /* other replicas have not been asked in this leader epoch */
        bool is_awaited;         /* as a leader it serves nobody until the repair was tried */
        bool may_lack_producers; /* their batches lie in it, and a replica may have them */
        bool has_former;         /* log/repair/reopen.h */
    } damage;
    struct {
        bool awaits_offsets;  /* they are in the note of a log in the trash */
        int note_error;       /* the next open fails with it, which takes the log offline */
        bool is_to_move_back; /* by the job that opens it */
        int32_t undeleted_epoch;
        struct rw_link link; /* on its way to the trash */
        int64_t offsets[3];  /* for the note then; by enum rw_checkpoint */
    } trash;
    /* replica/prefix.c: in this leader epoch, no in-sync follower has shown older records. 0 is the
     * first epoch, in which all replicas began alike. */
    int32_t start_compared_epoch;
    struct rw_direct *direct; /* an append that a job writes; NULL: none */
    int direct_code;          /* of the last one */
    struct rw_gaps *gaps;     /* what this leader has refused, on any connection; NULL: nothing */
    enum rw_overdue overdue;
    struct {
        bool running;
        int failures;     /* in a row */
        int64_t retry_us; /* after a failure */
        int64_t next_ms;  /* at rest: when to open the log for a look */
    } compaction;
    struct rw_partition_search search;
    struct rw_partition_cold cold;
    struct rw_replica *replica;       /* replica/; NULL: there is no other */
    struct rw_topic_metrics *metrics; /* NULL: not counted */
};

/* Makes the shard's (empty) set. */
RW_MUST int rw_partitions_new(struct rw_shard *s);
/* Begins its periodic work, when the partitions that were found at the start have been added.
 * exists(): whether the cluster has such a partition. */
void rw_partitions_start(struct rw_shard *s,
                         bool (*exists)(const struct rw_shard *s, struct rw_uuid topic_id,
                                        int32_t index));

enum rw_partition_origin {
    RW_PARTITION_FOUND,     /* at the start: the summaries say whether it has files */
    RW_PARTITION_REFILLED,  /* the same, but others have its records: files may be missing */
    RW_PARTITION_UNDELETED, /* it may have a log in the trash */
    RW_PARTITION_NEW
};

/* Without a role; its log is recovered by a job, if it has to be. NULL: no memory. */
struct rw_partition *rw_partition_add(struct rw_shard *s, const struct rw_meta_topic *t,
                                      int32_t index, enum rw_partition_origin origin,
                                      const struct rw_topic_config *config);
void rw_partition_configure(struct rw_partition *p, const struct rw_topic_config *config);
/* Deletes its files, soon. p may be gone when this returns. */
void rw_partition_remove(struct rw_partition *p);
/* A topic's settings have changed, or it is gone; id NULL: those of the broker. */
void rw_partitions_settings_changed(struct rw_shard *s, const struct rw_uuid *id);
/* Topics were deleted, and their partitions have been removed. Every shard is told equally often: a
 * later topic of the same name needs the directories, which are deleted on other shards. */
void rw_partitions_topics_removed(struct rw_shard *s);
/* Sends m to s when the directories of all topics that s has seen removed are gone. */
void rw_partitions_when_tidy(struct rw_shard *s, struct rw_msg *m);
/* Closes all logs; stopped() when nothing is left and the set is freed. */
void rw_partitions_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s));
/* Partitions of this shard whose logs are still to be recovered after the start. */
size_t rw_partitions_opening(const struct rw_shard *s);
bool rw_partitions_stopping(const struct rw_shard *s);
/* Walks those that do not recover: start with *at = 0, NULL ends. */
struct rw_partition *rw_partitions_next(const struct rw_shard *s, size_t *at);

/* The same, also those that recover. */
struct rw_partition *rw_partitions_each(const struct rw_shard *s, size_t *at);

/* ---- at rest: a partition that nobody used for a while has no open files. Its positions (`part`)
 * hold; who needs the log itself must have it opened first: rw_fan_leg_open(), or
 * rw_partition_append(), which sees to it. (idle.c) ---- */

bool rw_partition_is_resting(const struct rw_partition *p);
/* Size of the log, at rest too. */
uint64_t rw_partition_bytes(const struct rw_partition *p);
/* Its positions are not known: the log is being recovered or cut. */
bool rw_partition_is_recovering(const struct rw_partition *p);
/* It is out of the set, and ends when nothing holds it. */
static inline bool rw_partition_is_leaving(const struct rw_partition *p)
{
    return p->files.fate != RW_FATE_STAY;
}
/* While it rests or recovers: w is woken, in the order of arrival, when the log is open, has
 * failed, or is on its way out. */
void rw_partition_wait_log(struct rw_partition *p, struct rw_waiter *w);

/* For maps of partitions. */
uint64_t rw_partition_hash(struct rw_uuid topic_id, int32_t index);
int rw_partition_shard(const struct rw_broker *b, struct rw_uuid topic_id, int32_t index);
/* NULL: not on this shard. */
struct rw_partition *rw_partition_find(const struct rw_shard *s, struct rw_uuid topic_id,
                                       int32_t index);
/* What to say of one that is not here: NOT_LEADER_OR_FOLLOWER if it is elsewhere. */
int16_t rw_partition_absent_error(const struct rw_shard *s, struct rw_uuid topic_id, int32_t index);
/* Why its log can not be used now, as a Kafka error: it recovers, leaves, is offline. 0: it can. */
int16_t rw_partition_log_error(const struct rw_partition *p);
/* The same for serving as the leader. */
int16_t rw_partition_error(const struct rw_partition *p);

/*
 * Holds the partition, runs work() on a worker and done() on the shard, and releases it. While it
 * is held it is not freed, and its log is neither closed nor cut; but it may fail or begin to
 * leave. done() may free the job, or run it again.
 */
void rw_partition_run(struct rw_partition *p, enum rw_job_class class, struct rw_partition_job *j,
                      void (*work)(struct rw_partition_job *),
                      void (*done)(struct rw_partition_job *));
/* For a job on several partitions, and for a task of several jobs. */
static inline void rw_partition_hold(struct rw_partition *p)
{
    p->held++;
}
/* True: the partition leaves, and may be gone now. */
bool rw_partition_release(struct rw_partition *p);

/* The disk is so full that nothing may be added to it: appends and new partitions are refused. */
bool rw_partitions_disk_full(const struct rw_shard *s);
/* A write found no space (RW_E_FULL): the free space is measured now, not at its next turn. */
void rw_partitions_found_full(struct rw_shard *s);
/* How long producers' answers are to be throttled, because the disk fills up. 0: not at all. */
int32_t rw_partitions_throttle_ms(const struct rw_shard *s);

/* rw_log_epoch_end() as leader: the current epoch may have written nothing yet, and starts where
 * the log ends. (-1, -1) for epochs to come. At rest only when the epoch is a late one. */
void rw_partition_epoch_end(const struct rw_partition *p, int32_t epoch, int32_t *ret_epoch,
                            int64_t *ret_end);

/* Of the last batch; -1: there is none. */
int32_t rw_partition_latest_epoch(const struct rw_partition *p);
bool rw_partition_is_late_epoch(const struct rw_partition *p, int32_t epoch);

/*
 * A producer's batch on its way into the log. Who appends sets append.bytes, n, args.allow_zstd and
 * args.check, and done(), which is called when append.code and append.info hold the answer: the
 * codes of rw_log_append(), RW_E_OFFLINE also when the partition went out of service meanwhile. To
 * give up before that, take `link` out of its list. (appends.c)
 */
struct rw_partition_append {
    struct rw_link link;
    struct rw_append append;
    /* For done(). A batch that was held may have gone to a later replica of its partition. */
    struct rw_partition *written_by;
    void (*begin)(struct rw_partition_append *a); /* just before it is written; may be NULL */
    void (*done)(struct rw_partition_append *a);
};

/* Writes it as leader in the next round of messages, together with what else comes in this one. */
void rw_partition_append(struct rw_partition *p, struct rw_partition_append *a);
/* compression.type: the batch must be rebuilt in this codec (recompress.h) before it is
 * appended. */
struct rw_recode {
    bool needed;
    enum rw_codec codec;
    int level;
};
/* The codec in which the topic stores a batch that comes in `has`. */
struct rw_recode rw_topic_codec(const struct rw_topic_config *c, enum rw_codec has);
/*
 * On the shard that received it, while its bytes are in this core's caches: checks a producer's
 * batch for rw_partition_append() on the owner's shard. NULL (no memory): the owner does it. The
 * result lies in the arena. *ret_recode is always set; not needed when the batch was refused or not
 * checked. The watch may be NULL. (precheck.c)
 */
struct rw_record_watch;
const struct rw_append_check *rw_partition_precheck(
    struct rw_shard *s, const struct rw_meta_topic *t, struct rw_slice bytes, bool allow_zstd,
    struct rw_record_watch *watch, struct rw_arena *arena, struct rw_recode *ret_recode);
/* Appends at once, for writers within the broker; the log is open. a->code is RW_E_OFFLINE unless
 * this replica leads in `leader_epoch`. */
void rw_partition_append_now(struct rw_partition *p, int32_t leader_epoch, struct rw_append *a);
/* The same for a marker, with the codes of rw_log_append_marker(). */
RW_MUST int rw_partition_append_marker(struct rw_partition *p, int32_t leader_epoch,
                                       const struct rw_txn_marker *marker);
struct rw_copied {
    bool has_markers;
    bool has_gaps; /* in its offsets, or before them */
};
/* A follower's append: whole batches of the leader, as they are. Codes of rw_log_append(). */
RW_MUST int rw_partition_copy(struct rw_partition *p, uint8_t *batches, size_t n,
                              struct rw_copied kinds);
/* The same for many bytes, which a job writes past the page cache. Those who wait for the log are
 * woken when p->direct is NULL again, with the result in p->direct_code. False: use the other.
 * (direct.c) */
bool rw_partition_copy_directly(struct rw_partition *p, const uint8_t *batches, size_t n,
                                struct rw_copied kinds);
/* The only way in which a replica's log is truncated. It recovers until that is done. (cut.c) */
void rw_partition_cut(struct rw_partition *p, struct rw_cut cut);
/* rw_log_mend(), in any role, and likewise. Records from `offset` on may have become readable. */
void rw_partition_mend(struct rw_partition *p, struct rw_splice *take_splice, int64_t offset);
/* Where the log would end after a cut that does not take everything. The log is open. */
int64_t rw_partition_common_end(const struct rw_partition *p, struct rw_cut cut);
/* Whether a write that must be committed has to be refused. */
static inline bool rw_partition_too_few_in_sync(const struct rw_partition *p)
{
    return rw_part_too_few_in_sync(&p->part);
}
/* There too, when the batch was refused: which of its records, `max` of them; how many it gives. */
int32_t rw_partition_bad_records(struct rw_shard *s, const struct rw_append *a,
                                 struct rw_bad_record *ret_bad, int32_t max);
struct rw_recompressors *rw_partitions_recompressors(const struct rw_shard *s);
/* DeleteRecords: moves the log start to `offset`. */
RW_MUST int rw_partition_trim(struct rw_partition *p, int64_t offset);

/* ---- the state machine, and who waits for it (partition.c) ---- */

/* Steps the machine at this turn's time, and does what comes out. */
void rw_partition_step(struct rw_partition *p, struct rw_part_event event);
/* The step for RW_PART_ASSIGNED. Takes over event.isr->followers. */
void rw_partition_assign(struct rw_partition *p, struct rw_part_event event);
/* Its log has failed, and it is out of the in-sync set: nobody counts on what it has. (journal.c)
 */
void rw_partition_excuse(struct rw_partition *p);
/* On the leader, after the checks of epoch and divergence: a follower has everything below
 * `offset`. A Kafka error when it is no replica, or a process or a copy of the log that was
 * replaced. */
int16_t rw_partition_follower_fetched(struct rw_partition *p, int32_t id, int64_t broker_epoch,
                                      int64_t copy_number, int64_t offset, int64_t log_start);

static inline bool rw_partition_has_reached(const struct rw_partition *p, enum rw_mark mark,
                                            int64_t offset)
{
    return rw_part_mark(&p->part, mark) >= offset;
}
/* For an offset that has not reached the mark. w->error then is 0, NOT_LEADER_OR_FOLLOWER (the role
 * has changed), NOT_ENOUGH_REPLICAS_AFTER_APPEND (too few are in sync now) or
 * rw_partition_log_error(). To give up, take w->link out of its list. */
void rw_partition_wait(struct rw_partition *p, enum rw_mark mark, struct rw_waiter *w);
/* Consumers: woken once, when what they may read, the start, the role or the epoch has changed. */
void rw_partition_wait_readable(struct rw_partition *p, struct rw_waiter *w);
/* Cold records that they may be waiting for have arrived. */
void rw_partition_wake_readers(struct rw_partition *p);
/* Whether a consumer that finds nothing new here is to ask who leads. */
bool rw_partition_sends_readers_away(const struct rw_partition *p);
/* Wakes the consumers if that is so: those in a session would not look again by themselves. */
void rw_partition_review_readers(struct rw_partition *p);
/* Followers: also when the end or `everywhere` has moved. */
void rw_partition_wait_copyable(struct rw_partition *p, struct rw_waiter *w);
/* The log reported a failure: everybody who waits is told, and the partition is offline until
 * reopen.c has brought it back. */
void rw_partition_failed(struct rw_partition *p, int code);
