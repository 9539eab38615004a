/*
 * Whether writes and the metadata quorum would go on without one node, for `rollway cluster
 * may-stop` and the console. The quorum and the in-sync sets name a dead node for some seconds
 * more, so nothing counts that was not heard after the question was put:
 *
 *   1. A voter counts when it has fetched from the quorum again, and has all that was committed.
 *   2. A replica counts when it is in sync, and its broker answers, can write, and has fetched in
 *      the same way. One that is cut off from the other nodes may still answer a client.
 *   3. A write needs min.insync.replicas, but no more replicas than the partition has without
 *      those that a move is adding.
 */
#pragma once

#include "admin/quorum.h"
#include "health/facts.h"

struct rw_stop_facts {
    int32_t node;
    int64_t committed; /* by the quorum's first answer */
    int64_t waited_us; /* from that answer until `quorum` was asked for */
    struct rw_described_quorum quorum;
    struct rw_health_facts cluster; /* brokers and topics, by metadata that has `committed` */
};

/* A partition of the node that would refuse writes with acks=all. */
struct rw_stopped_partition {
    const char *topic; /* NULL: the user may not see it */
    int32_t index;
    int32_t left, needed; /* replicas in sync without the node, and what a write needs */
    bool is_unavoidable;  /* all its other replicas are in sync, so waiting does not help */
};

struct rw_stop_verdict {
    const char *doubt; /* what the gatherer could not find out; NULL: the rest is complete */
    bool is_member;    /* the cluster has such a node */
    int32_t voters, voters_left, voters_needed;
    bool is_quorum_unavoidable;
    struct rw_stopped_partition *partitions;
    int32_t n_partitions;
};

/* This and the next need no `cluster`. They tell a gatherer whether to ask the quorum once more. */
bool rw_stop_has_heard(const struct rw_stop_facts *f, int32_t node);
void rw_stop_judge_quorum(const struct rw_stop_facts *f, struct rw_stop_verdict *v);
/* Fills in all but the doubt. RW_E_NOMEM. */
RW_MUST int rw_stop_judge(const struct rw_stop_facts *f, struct rw_arena *arena,
                          struct rw_stop_verdict *v);
bool rw_stop_is_allowed(const struct rw_stop_verdict *v, bool accepts_unavoidable);
/* Something would stop that no waiting can mend. */
bool rw_stop_has_unavoidable(const struct rw_stop_verdict *v);
