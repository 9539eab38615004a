/*
 * One sync for the small appends of many partitions (docs/decisions/0050-journal.md).
 *
 * When several of them need a sync at the same time, they become members of their shard's journal.
 * A round copies their new batches into one file and syncs only that. After a second, or when the
 * file is full or fails, the journal drains: each member syncs its own log and leaves.
 *
 * Invariants: everything below part.durable is durable in the log or in the file. The file is
 * rewound only when there is no member. A member's log stays open. A member that goes offline stays
 * as long as it is in sync, so the next start finds its entries. No log is cut while a file may
 * have entries of it: after a power cut they would come back, below the records that replaced them.
 */
#pragma once

#include "broker/partition/journal_file.h"
#include "broker/partition/partitions.h"

struct rw_journal {
    struct rw_shard *shard;
    struct rw_journal_file file;
    struct rw_link members;
    struct rw_link waiting, in_round;  /* members, by `queue` */
    struct rw_partition *synced_alone; /* the last one that used its own flusher */
    bool draining;
    bool to_empty, is_emptying; /* a job deletes the file, after a drain */
    struct rw_job deletion;
    struct rw_timer empty_timer;
    int64_t paused_until_us;
    struct rw_hook end_of_turn;
    struct rw_timer drain_timer;
    /* While in_round is not empty, that list and the file belong to the job. */
    struct rw_job round;
    int code;
    int64_t began_us;
};

void rw_journal_start(struct rw_journal *j, struct rw_shard *s);
/* Before the partitions retire. The file is closed when the last of them has. */
void rw_journal_stop(struct rw_journal *j);

/* Moves part.durable to the end of the log soon, by the journal or by the partition's flusher. */
void rw_partition_request_sync(struct rw_partition *p);
/* The partition's flusher has synced its log. */
void rw_journal_log_synced(struct rw_partition *p);
/* The partition is being deleted, or the journal has stopped. */
void rw_journal_forget(struct rw_partition *p);

/* A file, of this run or an earlier one, may have entries of it. */
bool rw_journal_may_have(const struct rw_partition *p);
/* Drains and deletes the file. Partitions that wait to be cut are looked at afterwards. */
void rw_journal_empty(struct rw_journal *j);

static inline bool rw_journal_has_member(const struct rw_partition *p)
{
    return !rw_list_empty(&p->journal.member);
}
