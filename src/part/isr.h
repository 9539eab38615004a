/*
 * What a leader knows of its followers, and the in-sync set that it asks the controller for
 * (KIP-497). Part of the replica's machine: only part.c and pace.c change it.
 *
 * Only the controller changes the set. From a proposal until a newer state arrives the leader does
 * not know which of the two sets holds, so it waits for the members of both.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* How one replica keeps up with the others (pace.h). */
struct rw_pace {
    int64_t goal;      /* of its round; 0: it is in none */
    int32_t waited_ms; /* in this round */
    int32_t owed_ms;
    int32_t hold_ms; /* it is slow, and may not join for so long */
    int32_t relapses;
};

/* How the in-sync set keeps up with the writers (pace.h). */
struct rw_set_pace {
    int64_t yardstick, goal;
    bool has_moved; /* the yardstick, at the last look */
    int32_t waited_ms, usual_ms;
    int64_t behind;   /* the lesser end of leader and best follower; -1: they are equal */
    int32_t alone_ms; /* for so long no follower in sync has taken what the leader has on disk */
    int32_t stuck_ms; /* for so long the leader has not synced what one of them has */
    struct rw_pace leader;
};

struct rw_part_follower {
    /* From the metadata. */
    int32_t id;
    bool in_sync;
    bool is_doubted;    /* the controller has it as a last known replica */
    int64_t live_epoch; /* of its registration; -1: it is fenced, stops, or is unknown */
    /* From its fetches in this leader epoch. */
    bool proposed;          /* member of the proposal */
    bool keeps_up;          /* it has reached the leader's end lately */
    bool is_fetch_used;     /* it has not fetched since it was proposed for joining */
    int64_t broker_epoch;   /* that it named */
    int64_t copy_number;    /* likewise; it grows when the follower begins its log anew */
    int64_t proposed_epoch; /* that it had named when it was proposed */
    int64_t start, end;     /* everything below `end` is durable there; -1: it has not fetched */
    int64_t caught_up_ms;   /* when it last had all that the leader had */
    int64_t goal, goal_ms;  /* the leader's end at an earlier fetch, and when that was */
    struct rw_pace pace;
    int64_t hole_below; /* from ColdObjects: it may be unable to serve lower offsets */
};

enum rw_proposal {
    RW_PROPOSAL_NONE,
    RW_PROPOSAL_DUE, /* to be sent, perhaps once more */
    RW_PROPOSAL_SENT /* under way or answered: the next state of the partition ends it */
};

struct rw_isr {
    struct rw_part_follower *followers; /* the caller's memory */
    int32_t n_followers;
    int32_t n_adding; /* replicas that a reassignment is still bringing in */
    int32_t partition_epoch;
    bool recovering; /* after an unclean election: the set grows only after a proposal (KIP-704) */
    enum rw_proposal proposal;
    struct rw_set_pace pace;
    /* Members may keep the records from shared_start on, also if this replica has deleted them for
     * its own disk. An assignment leaves these two as they are. */
    bool has_shared_start;
    int64_t shared_start;
};

/* The part of a deletion below `start` that applies to all members. */
static inline int64_t rw_isr_limit_start(const struct rw_isr *isr, int64_t start)
{
    return isr->has_shared_start && isr->shared_start < start ? isr->shared_start : start;
}

/* The leader's own log. */
struct rw_isr_leader {
    int64_t high_watermark, epoch_start, deleted;
};

/* NULL: it is no replica. */
struct rw_part_follower *rw_isr_follower(const struct rw_isr *isr, int32_t id);
/* Members as the controller has committed them, the leader included. */
int32_t rw_isr_size(const struct rw_isr *isr);
bool rw_isr_waits_for(const struct rw_part_follower *f);
/* The least end and start among those that the leader waits for. INT64_MAX: nobody. */
int64_t rw_isr_least_end(const struct rw_isr *isr);
int64_t rw_isr_least_start(const struct rw_isr *isr);
/* The least end among all followers, in sync or not. */
int64_t rw_isr_least_end_of_all(const struct rw_isr *isr);

/* ---- for part.c and pace.c ---- */

/* `next` has what the metadata says. Within one leader epoch the followers' progress is kept. */
void rw_isr_assign(struct rw_isr *isr, const struct rw_isr *next, bool same_epoch, int64_t now_ms);
void rw_isr_appended(struct rw_isr *isr, int64_t old_end, int64_t now_ms);
void rw_isr_fetched(struct rw_part_follower *f, int64_t leader_end, int64_t now_ms);
/* Makes a proposal if somebody may join, or a recovery is to be ended. */
void rw_isr_consider_growing(struct rw_isr *isr, const struct rw_isr_leader *leader);
/* Makes one without those who have been behind since before `since_ms`. */
void rw_isr_consider_shrinking(struct rw_isr *isr, int64_t leader_end, int64_t since_ms);
/* Makes one without this member. False: another is under way. */
bool rw_isr_propose_without(struct rw_isr *isr, const struct rw_part_follower *slow);
/* The controller has refused the proposal. */
void rw_isr_withdraw(struct rw_isr *isr);
