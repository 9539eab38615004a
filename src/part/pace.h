/*
 * Finds the replica that holds up a partition's writers, which may be its leader.
 *
 * A replica is only ever compared with the others, so disks that are slow alike condemn nobody. The
 * yardstick is the offset that `enough` members of the in-sync set have on disk. A round of a
 * replica begins when it lacks that offset and ends when it has it. The round is late when it lasts
 * RW_PACE_LATE_MS, and three times as long as the others lately needed for a record; 16 times if
 * their disks are slow too.
 *
 *   what a replica does                        what it owes
 *   ends a late round                          grows by the round, by a third of the limit at most
 *   has new records as soon as the others      is halved
 *   is late, and owes the limit with that      it is slow: it leaves the set, if enough remain
 *
 * So a disk that hangs is slow after the limit, and one that crawls after three rounds or more. A
 * slow follower goes on being measured outside of the set. It may join when it has not been late
 * for a while, which doubles with each relapse, and at once when the set needs it.
 *
 * Time is counted in looks, not read from a clock: a leader that stood still blames nobody for it.
 */
#pragma once

#include "part/isr.h"

/* The limit outlasts a stall of three seconds: docs/internals/design/failover.md */
enum { RW_PACE_LOOK_MS = 50, RW_PACE_LATE_MS = 200, RW_PACE_LIMIT_MS = 4000 };

struct rw_pace_look {
    int64_t end, durable, high_watermark; /* the leader's */
    int32_t enough;                       /* rw_pace_enough() */
    int32_t leader;
    int32_t suspect;  /* is slow in another partition, so that one late round will do; -1: nobody */
    uint64_t excused; /* followers, by place, that only replica.lag.time.max.ms may remove */
};

struct rw_pace_verdict {
    int32_t slow;    /* a slow replica that is late at this moment; -1: none */
    bool is_changed; /* a proposal was made, or the followers that count are others */
    bool goes_on;    /* the next look is needed even if nothing happens until then */
};

/* How many replicas must stay in sync: min.insync.replicas, and half of all. */
static inline int32_t rw_pace_enough(int32_t in_sync_min, int32_t replicas)
{
    const int32_t half = (replicas + 1) / 2, least = in_sync_min > half ? in_sync_min : half;
    return least < replicas ? least : replicas;
}

/* At a leader, every RW_PACE_LOOK_MS while anything happens. */
struct rw_pace_verdict rw_pace_look(struct rw_isr *isr, const struct rw_pace_look *look);
