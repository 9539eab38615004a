/*
 * Whether a leader gives the lead back to a follower that has more
 * (docs/internals/design/replication.md). Pure.
 *
 * An election that could not compare all replicas may have chosen a disk that was rolled back. As
 * long as no record has been written since, nothing is lost by comparing them again:
 *
 *   a fetch names a log that ends later, of a follower      the leader
 *   that cannot be elected yet                              lets it wait, so that it cuts nothing
 *   that has itself stepped back for ten seconds            tells it to cut: it may wait for that
 *   that can be elected                                     stops writing, and calls itself short
 *   that was there when this leader last did so             tells it to cut: it was not chosen
 *   that has missed an unclean election                     the same: its records were given up
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct rw_handback {
    int32_t unheard_epoch, unclean_epoch; /* of the last such elections; 0: none */
    int32_t leader_epoch;                 /* a record with a higher one has a corrupt header */
    int64_t compared_broker_epoch;        /* the highest of its followers when it last yielded */
    /* Where the two logs end, and the epochs of their last records. */
    int32_t own_epoch, follower_epoch;
    int64_t own_end, follower_end;
    int64_t broker_epoch; /* the follower's */
    bool is_electable;
    int64_t stepped_back_us; /* for how long it has fetched with its directory reported as lost */
};

enum rw_handback_verdict { RW_HANDBACK_NO, RW_HANDBACK_LATER, RW_HANDBACK_NOW };

enum rw_handback_verdict rw_handback_decide(const struct rw_handback *h);
