/*
 * Whether a replica that ails steps back. Pure.
 *
 *   the replica                                it leaves the in-sync set if
 *   leads, and cannot read, is stuck or alone  any other is in sync
 *   leads, and lacks a follower's old records  the same
 *   leads on a node that is cut off            enough others are (rw_pace_enough())
 *   ails in any way, or its node is slow       the same
 *
 * So it never leaves a partition that only it could serve. It comes back when it is well, and
 * before that if too few are in sync without it. But if that would make it the leader again, it
 * waits until it may leave again.
 *
 * A leader that is alone may be well, and its follower sick. Where too few would be left in sync,
 * it hands over instead, and so stays a candidate for the lead.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* What keeps one replica from its work, though its log has not failed. */
enum rw_ailment {
    RW_AILMENT_NONE,
    RW_AILMENT_UNREADABLE,
    RW_AILMENT_UNWRITABLE,
    RW_AILMENT_STUCK,    /* its sync, or the opening of its log, does not end */
    RW_AILMENT_ALONE,    /* no follower takes its records */
    RW_AILMENT_SHORTENED /* another replica has older records */
};

struct rw_ailing {
    enum rw_ailment ailment;
    int64_t now_us, left_us; /* when it last left the in-sync set while it ailed; 0: never */
    bool is_node_slow;
    bool has_led_cut_off; /* its node is cut off, and it has led since */
    /* Of a leader that is alone, by its own count. */
    int32_t own_in_sync, in_sync_min;
    bool can_hand_over; /* the controller knows how */
    /* By the metadata; handing over does not depend on them. */
    bool leads;
    bool would_lead; /* as soon as it is in sync, because the leader is in maintenance */
    int32_t in_sync, enough;
};

bool rw_ailing_hands_over(const struct rw_ailing *s);
bool rw_ailing_leaves(const struct rw_ailing *s);
bool rw_ailing_stays_out(const struct rw_ailing *s);
