/*
 * One follower, as a step machine: when it may fetch, and what it does with the leader's answer.
 * Every truncation of a follower is decided here, and has a reason. Pure.
 *
 *   FETCHING --+--> TAKING --+--> WRITING --+
 *      ^       |      |      +--------------+--> SYNCING ---------+
 *      |       |      v                                           |
 *      |       +--> OPENING, TRUNCATING, REFILLING, REFUSING,     |
 *      |            PAUSED                                        |
 *      |              |                                           |
 *      +--------------+---- the wait or the pause has ended ------+
 *
 *   the leader says                    the follower
 *   your last epoch ended elsewhere    truncates its log, and asks again (KIP-595)
 *   I have nothing at your offset      begins anew at the leader's log start
 *   either, for committed records      refuses, unless an unclean election has given them up
 *   only the bucket has it             begins anew behind what the bucket has
 *   another error                      asks again after a pause: one of the two images is behind
 *   batches, or none                   appends and syncs them; takes high watermark and log start
 *
 * Records are received when TAKING or WRITING ends, and durable when SYNCING does. A fetch vouches
 * for all below its offset, so it waits until the two marks are equal. In a stream the leader sends
 * on without a fetch: TAKING leads back to FETCHING, and each sync is acknowledged when it ends.
 */
#pragma once

#include "part/part.h"
#include "part/removal.h"

enum rw_follower_state {
    RW_FOLLOWER_FETCHING, /* or free to */
    RW_FOLLOWER_TAKING,   /* an answer, within one turn of the loop */
    /* It waits for its log. */
    RW_FOLLOWER_OPENING, /* or for the end of another job that has the log */
    RW_FOLLOWER_WRITING, /* a job appends the batches */
    RW_FOLLOWER_SYNCING,
    /* It pauses, since a cut may fail, for want of space. OPENING waits for the rest of the job. */
    RW_FOLLOWER_TRUNCATING,
    RW_FOLLOWER_REFILLING, /* all its records go */
    /* It pauses, and asks again. */
    RW_FOLLOWER_REFUSING,
    RW_FOLLOWER_PAUSED,
    RW_FOLLOWER_STATES
};

enum { RW_START_UNKNOWN = -1, RW_START_ASKED = -2 };

struct rw_following {
    enum rw_follower_state state;
    int failures;          /* in a row */
    int32_t source;        /* the leader that has filled its log so far; -1: not known */
    int32_t fetched_epoch; /* the last leader epoch in which it has fetched; -1: none */
    int32_t served_epoch;  /* the last leader epoch in which a fetch was served; -1: none */
    bool is_refilled;      /* from empty, and it has not been in sync since */
    bool is_adding;        /* a reassignment is bringing it in */
    bool begins_anew;      /* what its log has is to go before it fetches */
    bool lacks_room;       /* it has refused the leader's last records */
    int64_t fetch_from;    /* above its end: the leader's log start, inside of the next batch */
    int64_t leaders_start; /* of one whose answers do not have it; or RW_START_* */
};

enum rw_follower_event_kind {
    /* At any time. */
    RW_FOLLOWER_LOOK,       /* may it fetch? */
    RW_FOLLOWER_SENT_ON,    /* may it take what continues its stream? */
    RW_FOLLOWER_SYNCED,     /* may it acknowledge what is durable of its stream? */
    RW_FOLLOWER_ASSIGNED,   /* is_adding */
    RW_FOLLOWER_RESET,      /* its leader's epoch is over, and its waits were ended */
    RW_FOLLOWER_START_TOLD, /* offset */
    RW_FOLLOWER_PAUSE_ENDED,
    /* The leader's answer. */
    RW_FOLLOWER_CONTINUED,    /* its log continues this one */
    RW_FOLLOWER_DIVERGED,     /* epoch, offset, common_end */
    RW_FOLLOWER_OUT_OF_RANGE, /* told */
    /* What has come of an action. */
    RW_FOLLOWER_FAILED, /* or the leader's answer is another error */
    RW_FOLLOWER_WAIT_ENDED,
    RW_FOLLOWER_SEEDED,          /* offset */
    RW_FOLLOWER_POSITIONS_TAKEN, /* told, and the answer's batches */
    RW_FOLLOWER_WRITE_BEGUN,
    RW_FOLLOWER_APPENDED,
    RW_FOLLOWER_FINISHED,
    RW_FOLLOWER_EVENTS
};

/* A leader's positions, as its answer has them. */
struct rw_told {
    int64_t high_watermark, everywhere, log_start;
};

struct rw_follower_event {
    enum rw_follower_event_kind kind;
    struct rw_told told;
    int32_t epoch;
    int64_t offset;
    int64_t common_end; /* where the log would end after that truncation */
    bool is_adding;
    bool has_records;
    bool overlaps;     /* the first batch begins below the end, at `offset` */
    bool straddles;    /* and it continues past the end */
    bool is_compacted; /* records are missing in the batches, or before them */
};

/* The replica and its surroundings at this moment. */
struct rw_follower_facts {
    const struct rw_part *part;
    int64_t pause_max_us;
    bool compacts; /* its topic */
    bool is_in_sync;
    bool is_open, is_recovering, is_being_written;
    bool is_held;     /* by a pause, which a throttle may begin in any state */
    bool is_streamed; /* its leader of this epoch sends on, and has no news of it to get */
    bool is_disk_full;
    bool lacks_directory;  /* it has never had a record */
    bool needs_seed;       /* from the bucket */
    bool has_stepped_back; /* with a hole: the controller does not count on it */
    bool must_not_fetch;   /* with a hole: a fetch could get it into the ISR */
    /* With DIVERGED and OUT_OF_RANGE: elections since its latest epoch. */
    bool missed_unclean_election;
    bool missed_election_with_unheard; /* which could not compare all replicas */
};

enum rw_follower_action {
    RW_FOLLOWER_NOTHING,
    RW_FOLLOWER_FETCH,
    RW_FOLLOWER_TAKE,
    RW_FOLLOWER_ACKNOWLEDGE,
    RW_FOLLOWER_WATCH_SYNC,     /* then SYNCED */
    RW_FOLLOWER_AWAIT_LOG,      /* then WAIT_ENDED */
    RW_FOLLOWER_AWAIT_WRITE,    /* then APPENDED, FAILED or WAIT_ENDED */
    RW_FOLLOWER_AWAIT_SYNC,     /* then WAIT_ENDED */
    RW_FOLLOWER_TAKE_SEED,      /* then SEEDED or FAILED */
    RW_FOLLOWER_TAKE_POSITIONS, /* then POSITIONS_TAKEN */
    RW_FOLLOWER_APPEND,         /* then WRITE_BEGUN, APPENDED or FAILED */
    RW_FOLLOWER_FINISH,         /* take the positions again, and trim; then FINISHED or FAILED */
    RW_FOLLOWER_TRUNCATE,
    RW_FOLLOWER_NOTE_HOLE,
    RW_FOLLOWER_REFUSE,
    RW_FOLLOWER_ASK_START,
    RW_FOLLOWER_REPORT_FULL
};

struct rw_follower_cut {
    enum rw_cut_reason reason;
    bool everything; /* the log begins anew at `offset` */
    int32_t epoch;   /* else it keeps what it has of epochs up to this one, below `offset` */
    int64_t offset;
};

/* To be done in this order. */
struct rw_follower_out {
    bool has_news;    /* its place in the fetch session is to be told again */
    bool holds_round; /* the next fetch of all followers waits a moment for this one */
    enum rw_follower_action action;
    struct rw_follower_cut cut;
    bool keeps_failing; /* that is to be logged, once */
    bool pauses;        /* then PAUSE_ENDED */
    int64_t pause_us;
};

void rw_follower_init(struct rw_following *f);
/* A step asserts it. */
bool rw_follower_expects(enum rw_follower_state state, enum rw_follower_event_kind kind);
void rw_follower_step(struct rw_following *f, const struct rw_follower_event *event,
                      const struct rw_follower_facts *facts, struct rw_follower_out *ret_out);
/* The log start to take from the leader. */
int64_t rw_follower_start_to_take(const struct rw_part *part, struct rw_told told);
