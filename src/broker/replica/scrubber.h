/* What scrubber.c, which finds damage, and repair.c, which mends it, share. */
#pragma once

#include "broker/peer/peer.h"
#include "broker/replica/replicas_private.h"
#include "log/scrub.h"

struct rw_scrubber {
    struct rw_shard *shard;
    struct rw_timer timer;
    size_t at; /* in the walk over the shard's partitions */
    uint64_t round_bytes;
    bool is_stopped;
    /* Out of turn: it reads up to `suspect`, and then goes on with its round. */
    bool is_suspecting;
    int64_t suspect;
    struct {
        struct rw_replica *current;
        struct rw_scrub scrub;
        bool has_left_damage;
        int64_t resume_us;
    } round;

    struct rw_replica *current; /* NULL: none */
    struct rw_scrub scrub;
    int64_t below;
    bool has_left_damage; /* in this pass over it */
    struct rw_waiter for_log;
    struct rw_partition *held; /* by the job, which has `scrub` meanwhile */
    struct rw_job job;
    int code;

    /* repair.c */
    int32_t asked; /* how many of the partition's replicas */
    bool is_intact_elsewhere;
    bool met_election; /* one was in another leader epoch */
    struct rw_peer *peer;
    struct rw_peer_request call;
    struct rw_arena arena;
    struct rw_buf batches;     /* what the replica that is being asked has given so far */
    int64_t next;              /* the offset behind them */
    struct rw_waiter to_patch; /* for the log */
};

/* Takes the next step when the budget allows it. */
void rw_scrubber_go_on(struct rw_scrubber *s, uint64_t spent_bytes);
/* Goes on behind the damage before which `scrub` stands. */
void rw_scrubber_leave_damage(struct rw_scrubber *s);
/* The same, and comes back to it after a pause. */
void rw_scrubber_put_off_damage(struct rw_scrubber *s);
/* The current replica's log is open. */
void rw_scrubber_submit(struct rw_scrubber *s, void (*work)(struct rw_job *),
                        void (*done)(struct rw_job *));
/* First thing in done(). False: the replica has gone meanwhile, and s may have too. */
bool rw_scrubber_job_ended(struct rw_scrubber *s);

/* `scrub` stands before damage. Ends with rw_scrubber_go_on(), behind it if it cannot be mended. */
void rw_repair_begin(struct rw_scrubber *s);
void rw_repair_end(struct rw_scrubber *s);
