/*
 * One replica of one partition, as a step machine: an event comes in, the state moves, and what has
 * to be done in the world comes out. Pure: no clock, no I/O, no allocation.
 *
 * Words (Kafka's): start = log start offset, end = log end offset (offset of the next record), high
 * watermark = what consumers may see, last stable offset = what read_committed consumers may see.
 * The local start is where the segments begin: the records from the start up to it are in a bucket.
 *
 * Two marks say how safe a record is:
 *
 *   durable    this replica has it on stable storage. Under a lazy flush policy, having it at all
 *              counts. Ends acks=1, and is what a follower reports to its leader.
 *   committed  it is durable on every in-sync replica, and there were at least min.insync.replicas
 *              of them. Ends acks=all. This is the high watermark.
 *
 * A record's epoch says when it was written, not when it was committed. A leader of epoch 3 may
 * commit a record of epoch 1 in the place of one of epoch 2, and a disk that is rolled back may
 * bring that one back. So a replica whose uncommitted end is older than the epoch before this one
 * "must agree": it stores that its log agrees with this epoch's leader, and until then it does not
 * count for the high watermark. meta/recovery.c compares these epochs, as Viewstamped Replication
 * does with its last normal view. An ordinary failover skips no epoch, and stores nothing.
 *
 * Invariants, asserted after every step: start <= local start <= high watermark <= end; last stable
 * offset <= high watermark; durable <= end. The leader epoch never goes back, the high watermark
 * only by a cut.
 */
#pragma once

#include "part/isr.h"

enum rw_part_role {
    RW_PART_NONE, /* the partition has no leader */
    RW_PART_LEADER,
    RW_PART_FOLLOWER
};

enum rw_mark {
    RW_MARK_DURABLE,
    RW_MARK_COMMITTED,
    RW_MARK_TRIMMED, /* the stored log start of every replica that may lead */
    RW_MARKS
};

/* The last stable offset stays at `floor` until the markers below `until` are committed. */
struct rw_part_hold {
    int64_t floor, until; /* until 0: unused */
};

struct rw_part {
    enum rw_part_role role;
    int32_t leader, leader_epoch;
    bool recovered; /* the positions are those of the log */
    bool offline;   /* its log has failed, and has not been recovered since */
    bool durable_policy;
    bool is_outside;    /* it is no candidate for the lead: see meta/plan.h */
    bool is_doubted;    /* it is a last known replica */
    bool awaits_others; /* there are candidates that are not in sync */
    bool is_filling;    /* its log was empty, and it has not been a candidate since */
    bool has_lost;      /* records that were durable, and the controller does not doubt it yet */
    /* It lost records as no candidate or a doubted one, but may already be on its way into the ISR.
     */
    bool has_lost_outside;
    bool was_short; /* it lost some, and may still lack them; stored with the log */
    bool has_hole;  /* before its end, which only a new copy of the log can mend */
    bool must_agree;
    /* Leader: its failed log came back shorter, so it takes no more records in this epoch. */
    bool needs_new_epoch;
    int32_t in_sync_min; /* min.insync.replicas */
    int32_t agree_from;  /* the first leader epoch in which it may have to agree; 0: none */
    int32_t told_epoch;  /* the last whose leader has found that its log continues this one */
    int64_t had;         /* above end: the stored high watermark of a log that was found shorter */
    int64_t lost_below;  /* above end: it had reported these records as durable, and lost them */
    int64_t start, local_start, end, durable;
    /* Copied batches with offset gaps. Recovery removes them unless a flush has recorded the gaps
     * in the manifest, so they wait for one under any flush policy. */
    int64_t gaps_from, gaps_below;
    int64_t high_watermark;
    int64_t epoch_start;    /* leader: where the log ended when its epoch began */
    int64_t acknowledged;   /* leader: producers were told that the records below are stored */
    int64_t deleted;        /* leader: DeleteRecords may have been answered for what lies below */
    int64_t everywhere;     /* every replica, in sync or not, has what lies below */
    int64_t first_unstable; /* first offset of the earliest open transaction; INT64_MAX: none */
    struct rw_part_hold holds[2]; /* the oldest, and all later ones as one */
    struct rw_isr isr;            /* leader */
};

enum rw_part_event_kind {
    /* From the metadata. */
    RW_PART_ASSIGNED, /* role, leader, leader_epoch, is_outside, is_doubted, awaits_others; isr,
                         whose followers it takes over */
    RW_PART_POLICY,   /* durable_policy, in_sync_min */
    /* From the log. With `start` goes `local_start`, where that is higher; with `end`,
       `agree_from`. */
    RW_PART_RECOVERED, /* start, end, durable, first_unstable, has_lost, has_hole; high_watermark:
                          the checkpoint's */
    RW_PART_APPENDED,  /* end, first_unstable, has_markers */
    RW_PART_FLUSHED,   /* durable */
    RW_PART_TRIMMED,   /* start: retention or DeleteRecords moved it */
    RW_PART_CUTTING,   /* the positions do not hold until RW_PART_CUT */
    RW_PART_CUT,       /* start, end, durable, first_unstable: records were taken away */
    RW_PART_AGREED,    /* agree_from: the agreement is stored */
    RW_PART_HOLE_FOUND,
    RW_PART_FAILED,
    /* A follower's. */
    RW_PART_TOLD,        /* high_watermark, everywhere: by a leader whose log continues this one */
    RW_PART_GAPS_COPIED, /* end: of the RW_PART_APPENDED that follows */
    /* A leader's. */
    RW_PART_FETCHED,     /* follower, broker_epoch, copy_number, start, end */
    RW_PART_LAG_CHECKED, /* lag_max_ms */
    RW_PART_PROPOSAL_SENT,
    RW_PART_PROPOSAL_LOST, /* nobody knows whether it arrived */
    RW_PART_PROPOSAL_REFUSED
};

struct rw_part_event {
    enum rw_part_event_kind kind;
    int64_t now_ms; /* monotonic */
    int64_t start, local_start, end, durable, high_watermark, everywhere, first_unstable;
    bool has_markers, has_lost, has_hole;
    bool was_short; /* RW_PART_RECOVERED, RW_PART_CUT: the stored flag */
    enum rw_part_role role;
    int32_t leader, leader_epoch;
    bool is_outside, is_doubted, awaits_others;
    const struct rw_isr *isr;
    bool durable_policy;
    int32_t in_sync_min, agree_from;
    int32_t follower;
    int64_t broker_epoch, copy_number, lag_max_ms;
};

/* What the step changed; the shell acts on it. */
struct rw_part_out {
    bool mark_moved[RW_MARKS];
    bool readable_moved; /* parked consumers have news */
    bool copyable_moved; /* parked followers have news */
    bool role_changed;   /* waits for marks are in vain */
    bool failed;         /* answer everything that is parked with an error */
    bool returned;       /* from being offline */
    bool flush_wanted;   /* acknowledgements or readers wait for a sync */
};

void rw_part_init(struct rw_part *p);
void rw_part_step(struct rw_part *p, const struct rw_part_event *event,
                  struct rw_part_out *ret_out);

/* Everything below has reached the mark. */
int64_t rw_part_mark(const struct rw_part *p, enum rw_mark mark);
int64_t rw_part_last_stable(const struct rw_part *p);
/* First offset that a consumer may not have. */
int64_t rw_part_readable(const struct rw_part *p, bool read_committed);
/* The high watermark to restart from. With other replicas, no transaction is open across it. It
 * also carries two facts over a restart: it is the start while the log is being filled, and above
 * the end while the log lacks committed records. */
int64_t rw_part_checkpoint(const struct rw_part *p);
/* Its disk has lost records that other replicas may have: it must not lead. */
static inline bool rw_part_is_short(const struct rw_part *p)
{
    return p->has_lost || p->had > p->end;
}

/* It must agree, and knows that its log does: that is to be stored now. */
bool rw_part_can_agree(const struct rw_part *p);
/* min.insync.replicas as it counts: never more than there are replicas. */
int32_t rw_part_in_sync_min(const struct rw_part *p);
/* The leader can commit nothing now. */
bool rw_part_too_few_in_sync(const struct rw_part *p);
/* A producer is told that the records below this offset are stored. */
void rw_part_acknowledge(struct rw_part *p, int64_t offset);
/* Any in-sync follower could take over without losing an acknowledged record. */
bool rw_part_is_drained(const struct rw_part *p);
/* Until then a new leader's high watermark may be below what its predecessor showed (KIP-207). */
bool rw_part_knows_high_watermark(const struct rw_part *p);

enum rw_part_epoch {
    RW_EPOCH_FINE,
    RW_EPOCH_FENCED, /* the client's is older: it must refresh its metadata */
    RW_EPOCH_UNKNOWN /* the client's is newer: we have not heard of it yet */
};

/* What a client believes to be the leader epoch; -1: it does not say. */
enum rw_part_epoch rw_part_check_epoch(const struct rw_part *p, int32_t current_leader_epoch);
