/* The state that a node stores beside its log. The broker and the model in sim/quorum both take it
 * from here, so that the model tests what the broker stores. */
#pragma once

#include "quorum/raft.h"

/* The next start passes it to rw_raft_init() and rw_raft_recall(). */
struct rw_raft_stored {
    struct rw_raft_ballot ballot;
    bool is_new;
    int64_t committed;
};

struct rw_raft_stored rw_raft_to_store(const struct rw_raft *r);
/* After rw_raft_recall(): whether the state must be durable before the first step. was_new: the
 * stored value of is_new. */
bool rw_raft_must_store_at_start(const struct rw_raft *r, bool was_new);
