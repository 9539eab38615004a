/* What consensus knows of a log: where each epoch ends, and who the voters are. Not the records. */
#pragma once

#include "base/code.h"
#include "quorum/voters.h"

/* A place in a log; also the name of the snapshot of all that lies below it. */
struct rw_raft_mark {
    int64_t end;   /* the offset behind a record; -1: none */
    int32_t epoch; /* of that record; 0 in an empty log */
};

#define RW_RAFT_NO_MARK ((struct rw_raft_mark){-1, -1})

struct rw_raft_outline {
    struct rw_raft_mark snapshot; /* the newest; {0, 0}: there is none */
    int64_t start;                /* records below it are gone; at most the snapshot's end */
    struct rw_raft_mark *epochs;  /* the end of each, rising; never empty */
    size_t n_epochs, cap_epochs;
    /* Paper (thesis 4.1), KIP-853: the voters are those of the last Voters record, committed or
     * not. It is written only when the one before is committed, so only one can be taken back. */
    struct rw_raft_voters voters, previous;
    int64_t voters_end, previous_end; /* behind their records; -1: they come from the settings */
};

/* An empty log. voters: those of the settings, perhaps none. RW_E_NOMEM. */
RW_MUST int rw_raft_outline_init(struct rw_raft_outline *o, const struct rw_raft_voters *voters);
void rw_raft_outline_deinit(struct rw_raft_outline *o);
/* The log is replaced by a snapshot. voters: those in it, or NULL. */
void rw_raft_outline_reset(struct rw_raft_outline *o, struct rw_raft_mark snapshot,
                           const struct rw_raft_voters *voters);
/* A batch that ends at `mark`. voters: those in it, or NULL. RW_E_NOMEM: nothing has changed. */
RW_MUST int rw_raft_outline_append(struct rw_raft_outline *o, struct rw_raft_mark mark,
                                   const struct rw_raft_voters *voters);
/* `end` is not below the snapshot's. */
void rw_raft_outline_cut(struct rw_raft_outline *o, int64_t end);
void rw_raft_outline_trim(struct rw_raft_outline *o, struct rw_raft_mark snapshot, int64_t start);
/* KIP-101: the last epoch up to this one, and where it ends. RW_RAFT_NO_MARK: before the start. */
struct rw_raft_mark rw_raft_outline_end_of(const struct rw_raft_outline *o, int32_t epoch);
/* With the epoch of the record before `end`, which lies between the log's start and its end. */
struct rw_raft_mark rw_raft_outline_mark_at(const struct rw_raft_outline *o, int64_t end);

static inline struct rw_raft_mark rw_raft_outline_last(const struct rw_raft_outline *o)
{
    return o->epochs[o->n_epochs - 1];
}
