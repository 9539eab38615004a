/*
 * When the next round of log syncs starts (broker/partition/sync_rounds.h). Pure.
 *
 *   a round has only just started   further syncs join it
 *   syncs have been fast or large   they join it at any time
 *   it is running                   they wait for its end, or for its timeout
 *   it has ended, and was busy      they wait briefly for the producers that it has acknowledged
 *
 * Invariant: a round, with the pause after it, holds up other syncs for a bounded time.
 */
#pragma once

#include "part/sync_policy.h"

enum { RW_SYNC_ROUND_TIMEOUT_MAX_US = 250000 };

/* Starts as zeros. */
struct rw_sync_schedule {
    uint64_t number;        /* of the current round */
    int64_t appended_bytes; /* the caller adds every append */
    /* private */
    int running;    /* syncs of the current round; 0: it has not started */
    int active;     /* with those of rounds that have timed out */
    bool is_strict; /* a running round keeps other syncs waiting */
    struct rw_sync_round round;
    int64_t logs; /* that contributed to its bytes */
    int64_t began_us, fastest_us;
    int64_t typical_us, typical_fastest_us; /* moving averages */
    int64_t pause_until_us, expected_bytes;
};

/* How many of the `queued` syncs start now, as part of round `s->number`, which has room for
 * `most`. If some remain, call again at *ret_due_us at the latest. */
int rw_sync_schedule_start(struct rw_sync_schedule *s, struct rw_sync_policy *policy, int queued,
                           int most, int64_t now_us, int64_t *ret_due_us);
/* A sync of that round has ended. */
void rw_sync_schedule_end(struct rw_sync_schedule *s, struct rw_sync_policy *policy,
                          uint64_t number, struct rw_sync_round sync, int64_t now_us);
