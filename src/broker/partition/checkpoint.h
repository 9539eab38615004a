/* The checkpoint files of the data directory; checkpoint.c says when they are written. */
#pragma once

#include "broker/partition/partitions.h"
#include "broker/partition/summaries.h"
#include "log/datadir/dir.h"

enum { RW_CHECKPOINTS = 3 }; /* files; enum rw_checkpoint */

/* Numbers of many partitions, for the checkpoint files. */
struct rw_checkpoint_set {
    struct rw_arena arena; /* names */
    struct rw_checkpoint_entry *entries[RW_CHECKPOINTS];
    size_t n, cap;
    struct rw_summary_entry *summaries;
    size_t summaries_n, summaries_cap;
    bool failed; /* incomplete: not to be written */
};

/* ---- on shard 0 ---- */

RW_MUST int rw_checkpointer_start(struct rw_shard *s);
void rw_checkpointer_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s));

/* Somebody who may answer only when the log start offsets are on disk. */
struct rw_checkpoint_wait {
    struct rw_msg msg;
    struct rw_link link;
    struct rw_shard *origin;
    unsigned files; /* bits by enum rw_checkpoint */
    int code;
    void (*done)(struct rw_checkpoint_wait *w); /* on origin; always later */
};

/* From any shard: writes the log start offsets as they are now, or later. */
void rw_checkpoint_starts(struct rw_shard *s, struct rw_checkpoint_wait *w);

/* The same for all files. */
void rw_checkpoint_all(struct rw_shard *s, struct rw_checkpoint_wait *w);

void rw_checkpoint_offsets(const struct rw_partition *p, int64_t ret_offsets[RW_CHECKPOINTS]);
void rw_checkpoint_add_summary(struct rw_checkpoint_set *set, const struct rw_summary_entry *entry);
/* The numbers with which the partition's log is to be found again. One without files has none. */
void rw_checkpoint_add(struct rw_checkpoint_set *set, const struct rw_partition *p);
/* All of `from`. */
void rw_checkpoint_add_all(struct rw_checkpoint_set *set, const struct rw_checkpoint_set *from);
void rw_checkpoint_set_deinit(struct rw_checkpoint_set *set);
/* wanted: bits by enum rw_checkpoint. generation: of the directory, before the set was collected.
 * Blocks. The first failure, which was reported; RW_E_AGAIN: outdated, nothing written. */
int rw_checkpoint_write(struct rw_broker *b, const struct rw_checkpoint_set *set, unsigned wanted,
                        uint64_t generation);
