/*
 * One sync for the appends of many partitions, on all shards
 * (docs/internals/design/storage.md).
 *
 * A round copies new batches into a file and syncs only that. There are two files, which take
 * turns. What a file gets in one turn is a generation, and a partition that has entries in it is a
 * member until its own log has synced them. A generation is
 *
 *   current   rounds write to it
 *   closed    rounds write to the other file, while the members sync their logs one by one
 *   erased    its file has a new name, under which none of the old entries is valid
 *
 * Invariants: everything below part.durable is durable in the log or in a journal file. A
 * generation is erased only when it has no member and no round. A member's log stays open. No log
 * is cut while a file may have entries of it: after a power cut they would come back, below the
 * records that replaced them.
 */
#pragma once

#include "broker/partition/partitions.h"

struct rw_journal;

/* ---- the broker's; while no shard runs ---- */

/* NULL: no memory. */
struct rw_journal *rw_journal_new(struct rw_broker *b);
/* Leaves the files where they are. j may be NULL. */
void rw_journal_free(struct rw_journal *j);

/* ---- on a shard ---- */

void rw_journal_start(struct rw_shard *s);
/* Before the partitions retire. Nothing that the shard has written is erased from then on. */
void rw_journal_stop(struct rw_shard *s);

/* Counts an append of so many bytes in the backlog. Call it before requesting their sync. */
void rw_journal_note_append(struct rw_partition *p, size_t n);
/* Moves part.durable to the end of the log soon, by the journal or by the partition's flusher. */
void rw_partition_request_sync(struct rw_partition *p);
/* A sync of the partition's flusher has ended, or has failed. */
void rw_journal_log_synced(struct rw_partition *p);
/* The partition is being deleted or needs its entries no more, or the journal has stopped. */
void rw_journal_forget(struct rw_partition *p);
/* In the job that deletes its log, or has recovered it: deletes what the journal has kept for that.
 */
RW_MUST int rw_journal_delete_saved(const struct rw_partition *p);

/* A file, of this run or an earlier one, may have entries of it. */
bool rw_journal_may_have(const struct rw_partition *p);
/* Ends that quickly. Partitions that wait to be cut are looked at afterwards. */
void rw_journal_erase_entries(struct rw_partition *p);

static inline bool rw_journal_has_member(const struct rw_partition *p)
{
    return !rw_list_empty(&p->journal.in[0].link) || !rw_list_empty(&p->journal.in[1].link);
}
