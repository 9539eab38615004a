/*
 * A batch of the metadata log. It is made once, by a leader, and points to the one before it. So a
 * batch stands for a whole log, or for a snapshot, and logs are compared by their pointers.
 */
#pragma once

#include "quorum/raft.h"

struct rw_qsim_batch {
    const struct rw_qsim_batch *before; /* NULL: this is the empty log */
    struct rw_raft_mark mark;
    const struct rw_raft_voters *voters; /* of the last Voters record up to here, or NULL */
};

extern const struct rw_qsim_batch rw_qsim_empty_log;

/* Of one to three records. voters: may be NULL. */
const struct rw_qsim_batch *rw_qsim_batch_new(const struct rw_qsim_batch *before, int32_t epoch,
                                              const struct rw_raft_voters *voters);
/* The last batch of the log that ends at or below `end`. */
const struct rw_qsim_batch *rw_qsim_batch_at(const struct rw_qsim_batch *log, int64_t end);
bool rw_qsim_log_has(const struct rw_qsim_batch *log, const struct rw_qsim_batch *b);
/* As the machine is told of it. */
struct rw_raft_entry rw_qsim_entry_of(const struct rw_qsim_batch *b);
