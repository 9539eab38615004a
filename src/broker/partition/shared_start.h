/*
 * Keeps the loss of one replica's oldest records from spreading when it becomes the leader.
 *
 * The shared start is the offset below which records are deleted for all replicas: by retention,
 * by DeleteRecords, or early by a leader that had all records. It is what a leader sends to its
 * followers, and what the checkpoint of log start offsets stores. It equals the log start offset,
 * except in a replica that has deleted records for its own disk, has lost its first segments, or
 * was copied from such a leader. After a restart only that checkpoint and the manifest's
 * deleted_below prove a deletion; a missing segment does not. (retention.c)
 */
#pragma once

#include "broker/partition/partitions.h"

static inline int64_t rw_shared_start(const struct rw_partition *p)
{
    return rw_isr_limit_start(&p->part.isr, p->part.start);
}

/* What it deletes early now is deleted on all replicas. */
static inline bool rw_shared_start_follows(const struct rw_partition *p)
{
    return p->part.role == RW_PART_LEADER &&
           (p->part.isr.n_followers == 0 || rw_shared_start(p) == p->part.start);
}

/* It leads without records that a follower may have, so it must not call them deleted yet. */
static inline bool rw_shared_start_is_unsure(const struct rw_partition *p)
{
    return p->part.role == RW_PART_LEADER && !rw_shared_start_follows(p) &&
           p->start_compared_epoch != p->part.leader_epoch;
}

void rw_shared_start_raise(struct rw_partition *p, int64_t offset);
/* Before a recovery or truncation: raises it to `offset`, and keeps it there even if the log turns
 * out to start later. */
void rw_shared_start_hold(struct rw_partition *p, int64_t offset);
/* After a change of its settings, role or log start offset. */
void rw_shared_start_review(struct rw_partition *p);
