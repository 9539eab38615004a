/* What partitions.c (life), partition.c (service) and retention.c share. */
#pragma once

#include "base/map.h"
#include "broker/partition/cleaner.h"
#include "broker/partition/journal.h"
#include "broker/partition/partitions.h"
#include "broker/partition/recompress.h"
#include "broker/partition/store.h"
#include "log/pressure.h"

/* disk_pressure.c */
struct rw_disk_pressure {
    struct rw_shard *shard;
    struct rw_timer timer;
    struct rw_job job;
    bool busy; /* a measurement is under way */
    int code;
    struct rw_space space;
    struct rw_pressure pressure;
    struct rw_pressure_config config;
    int64_t retained_us; /* when retention was forced last */
    int64_t measured_us; /* when the last measurement ended */
    bool refuse;
    int32_t throttle_ms;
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
    struct rw_link to_open; /* in order */
    /* could not be opened for want of space, open files or memory: once more */
    struct rw_link no_room;
    size_t opening; /* queued and running */
    int running;    /* open jobs under way */
    size_t closing;
    struct rw_link to_retire; /* of these, to be closed or deleted by jobs */
    int retiring;             /* such jobs under way */
    struct rw_timer retention;
    /* idle.c: logs that are open; of these, who may be closed; at rest, who found no room to be
     * opened. */
    struct rw_link open_logs, tired, parched;
    struct rw_timer idle, again, make_room;
    int64_t files;    /* descriptors that logs have */
    int64_t told_us;  /* when it was told last that there is no room */
    int closing_logs; /* by jobs, right now */
    /* retention.c: at rest, with something to be deleted; and how many of them are open for it. */
    struct rw_link overdue;
    int overdue_now;
    struct rw_disk_pressure disk;
    struct rw_cleaner cleaner;
    struct rw_journal journal;
    struct rw_precheck precheck;
    /* appends.c: partitions with batches to be written, and the message that writes them. */
    struct rw_link appends_due;
    struct rw_msg append_turn;
    struct rw_map txn_questions; /* txn_verify.c: batches that wait for the coordinator */
    void (*stopped)(struct rw_shard *s);
};

/* Steps the state machine and does what comes out. */
void rw_partition_step(struct rw_partition *p, const struct rw_part_event *event);
/* Makes it the leader of a log with these positions. */
void rw_partition_lead(struct rw_partition *p, int64_t start, int64_t end, int64_t durable);
/* The log is open: syncs may begin. */
void rw_partition_begin(struct rw_partition *p);
/* After the log was opened (or not: code). On the shard. */
void rw_partition_opened(struct rw_partition *p, int code);
/* The end of its log may have moved: starts what the durability policy asks for, wakes readers. */
void rw_partition_appended(struct rw_partition *p);
/* After an append to p->log that bypassed rw_partition_append() and ended with `code`. */
void rw_partition_wrote_directly(struct rw_partition *p, int code);
/* Applies changed settings. */
void rw_partition_configure(struct rw_partition *p, const struct rw_topic_config *config);
void rw_partition_wake_starters(struct rw_partition *p);
/* The batches in `appends` are written in the next round of messages. (appends.c) */
void rw_partition_write_soon(struct rw_partition *p);
/* Tells everybody who waits; they find the state changed. */
void rw_partition_wake_all(struct rw_partition *p);
/* Out of service: ends once no sync and no job refers to it. */
void rw_partition_retire(struct rw_partition *p, bool destroy);
/* Called whenever a job or a sync ended while it is CLOSING. */
void rw_partition_retire_next(struct rw_partition *p);

/* The job that opens p->opened, or sets p->code. */
void rw_partition_open_work(struct rw_job *job);
/* Space, open files and memory come back without anybody touching this log. */
static inline bool rw_is_shortage(int code)
{
    return code == RW_E_FULL || code == RW_E_LIMIT || code == RW_E_NOMEM;
}

/* ---- idle.c ---- */

void rw_idle_start(struct rw_partitions *ps);
/* Somebody waits for descriptors or memory: one of the logs gives way on which nobody works at this
 * moment, if there is any one that was not used lately, otherwise the one that is open for the
 * longest. So they take turns. */
void rw_idle_make_room(struct rw_partitions *ps);
/* The logs have as many descriptors as they may. */
bool rw_idle_is_crowded(const struct rw_partitions *ps);
/* Takes note of how many the partition's log has. */
void rw_idle_count(struct rw_partition *p);
/* The log has one more segment: another log may have to give way. */
void rw_idle_rolled(struct rw_partition *p);
/* In service without its log, from the start on. */
void rw_partition_find_resting(struct rw_partition *p, const struct rw_log_summary *summary);
/* Closes the log, when nobody has used it lately and nothing is under way. */
bool rw_partition_rest(struct rw_partition *p);
/* Opens the log of a partition at rest; its starters and its batches follow. */
void rw_partition_wake(struct rw_partition *p);
/* Opens it when somebody waits for that. */
void rw_partition_serve(struct rw_partition *p);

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
/* The same for one open log. */
void rw_retention_apply(struct rw_partition *p);
/* After an append: old segments go at once when the log is too large. */
void rw_retention_grown(struct rw_partition *p);
/* After DeleteRecords: the files of segments below the start go. */
void rw_retention_trimmed(struct rw_partition *p);
void rw_disk_pressure_start(struct rw_disk_pressure *w, struct rw_shard *s);
/* The thresholds may have changed. */
void rw_disk_pressure_configure(struct rw_disk_pressure *w);
/* There is space again: opens what could not be opened without. */
void rw_partitions_retry_open(struct rw_partitions *ps);
/* Frees the set and goes on with the stop, when nothing refers to it any more. */
void rw_partitions_stop_end(struct rw_partitions *ps);
