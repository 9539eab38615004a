/* What the nodes of a quorum say to each other: Kafka's requests without their wrapping. Records
 * and the bytes of snapshots travel beside these; the machine never sees them. */
#pragma once

#include "quorum/outline.h"

enum rw_raft_kind {
    RW_RAFT_VOTE,
    RW_RAFT_BEGIN_EPOCH,
    RW_RAFT_END_EPOCH,
    RW_RAFT_FETCH,
    RW_RAFT_FETCH_SNAPSHOT,
    RW_RAFT_UPDATE_VOTER
};

struct rw_raft_request {
    enum rw_raft_kind kind;
    int32_t epoch;             /* the sender's; FETCH*: -1 is whichever */
    struct rw_raft_voter from; /* its address: BEGIN_EPOCH, END_EPOCH, UPDATE_VOTER */
    struct rw_raft_key to;     /* VOTE, BEGIN_EPOCH: who is meant; id -1: whoever gets it */
    struct rw_raft_mark mark;  /* VOTE, FETCH: the sender's log; FETCH_SNAPSHOT: which */
    bool is_pre_vote;
    bool is_new;      /* FETCH, our own: the sender would not vote yet */
    int64_t wait_us;  /* FETCH: so long the answer may wait for news */
    int64_t position; /* FETCH_SNAPSHOT: bytes that the sender has */
    size_t n_successors;
    struct rw_raft_key successors[RW_RAFT_VOTERS_MAX]; /* END_EPOCH: the best first */
};

struct rw_raft_reply {
    int16_t error; /* Kafka's */
    int32_t epoch, leader;
    struct rw_raft_address leader_at;
    /* VOTE. The last three are our own: the voter's disk, whether it has or has heard of records,
     * and whether its own log has none. */
    bool is_granted;
    struct rw_uuid directory;
    bool knows_records, is_empty;
    /* FETCH: at most one of the next three. */
    struct rw_raft_mark diverging, snapshot;
    /* Answering: attach whole batches from the request's mark up to this offset, or fewer. Taking
     * an answer: above the request's mark if records came with it. */
    int64_t below;
    int64_t committed; /* FETCH: the high watermark; -1: not known yet */
    /* FETCH_SNAPSHOT, filled in by who attaches the piece: the position behind it, and of the end.
     */
    int64_t position, size;
};
