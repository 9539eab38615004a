/*
 * The repair of one partition. It exists from the first sign of damage until none is left, and
 * works in attempts:
 *
 *   repair.c            begins an attempt, and reads the damaged ranges
 *   repair_fill.c       puts batches in the place of one damaged stretch
 *   repair_fetch.c      asks the other replicas for them
 *   repair_backup.c     then asks a restore, if one is offering a backup
 *   repair_operator.c   says what is left, and takes the order to give it up
 */
#pragma once

#include "broker/peer/peer.h"
#include "broker/replica/replicas_private.h"
#include "log/repair/splice.h"
#include "serde/key_judge.h"

enum { RW_REPAIR_BYTES = 8 << 20 /* in one answer */ };

enum rw_repair_source {
    RW_FROM_REPLICA,
    RW_FROM_FORMER_COPY, /* of a replica that is being copied anew */
    RW_FROM_BACKUP,
    RW_FROM_SUBSTITUTES
};

/* Each asks all replicas once; repair_fill.c explains them. */
enum rw_repair_round { RW_ASK_FOR_ANY, RW_ASK_FOR_EQUAL };

/* Why the other replicas have not filled a stretch. */
struct rw_repair_obstacles {
    int32_t silent;      /* one that may have the batches; -1: all have answered */
    int64_t intact_from; /* one has the batches from here on */
    bool do_not_fit;     /* one has compacted them differently, or left them to the bucket */
    bool could_revive;   /* one has them, but deleted keys could come back with them */
    bool is_link_broken; /* an in-sync one fetches from this broker, but cannot be reached */
    bool were_deleted;   /* at one of them */
    bool are_lacked;     /* by a candidate for the lead, whose log ends before or has others */
};

/* Why an attempt has not given up what it was to. */
struct rw_repair_refusal {
    bool is_new; /* the operator has not heard it */
    int32_t silent;
    int code;
};

/* An offer is in use from the next attempt on, until one leaves damage. */
enum rw_offer_state { RW_OFFER_NONE, RW_OFFER_NEW, RW_OFFER_IN_USE, RW_OFFER_TRIED };

struct rw_repair_backup {
    enum rw_offer_state state;
    int64_t id;
    int64_t reserved_until_us; /* so long another restore has to wait */
    struct rw_ranges accepted; /* the offsets that this restore has supplied */
    int64_t wanted;            /* the offset that the attempt waits for; or -1 */
    struct rw_timer patience;
    const char *result; /* when it has been tried */

    /* A job may be using these. */
    const char *why; /* of this attempt's last refusal */
    struct rw_buf batches;
    struct rw_masks *masks;
    struct rw_key_judge keys;
    bool is_compacted; /* the topic */
    bool has_gaps;     /* some offsets of the stretch have no record in the backup */
};

struct rw_repair {
    struct rw_shard *shard;
    struct rw_partition *partition; /* NULL: it has gone, and a job is still to end */
    struct rw_link queue;           /* among the shard's that wait for their turn */
    struct rw_timer due;
    int64_t began_us, ended_us; /* the repair; its last attempt */
    int64_t suspect;            /* a reader has met damage there; -1: none has */
    struct rw_ranges counted;   /* in the metric and the log */
    struct rw_ranges filled;  /* where the stretches began that were filled since the last pause */
    struct rw_range given_up; /* by the operator, for the next attempt */
    struct rw_repair_refusal refusal;
    struct rw_repair_backup backup;
    bool is_running;
    bool has_unread_producers; /* log/state/damage.h */
    bool has_patched;          /* kept if the attempt is interrupted before it reopens the log */
    int32_t tried_epoch;       /* the leader epoch of the last attempt that has left damage */
    int32_t isr_size;
    struct {
        int32_t id;
        int64_t since_us; /* 0: there is none */
    } unreachable;        /* an in-sync replica that has not responded since then */
    /* The partition, when the last attempt began. */
    int64_t start;
    int32_t leader_epoch;

    /* One attempt. */
    int64_t at;            /* stretches that begin below have been tried */
    int64_t done_below;    /* ranges below have been read */
    struct rw_range range; /* that is being read */
    bool only_looks;       /* at a suspect */
    bool is_ordered;       /* it began after the operator's order */
    bool steps_back;
    bool could_revive;    /* batches were refused because deleted keys could come back */
    int64_t lacked_below; /* see struct rw_partition */
    int32_t silent;       /* a replica that has not answered; or -1 */
    int last_error;
    struct rw_scrub scrub;
    struct rw_waiter for_log;
    struct rw_partition_job job;
    void (*work)(struct rw_repair *r, struct rw_log *log);
    void (*then)(struct rw_repair *r);
    int32_t job_ms; /* how long the job has been running; counted by watch.c */
    bool has_job;
    bool is_void; /* the attempt ends with the job */
    int code;

    /* One stretch. */
    enum rw_repair_source source;
    struct rw_buf batches;
    size_t received_at;    /* in them: where the last answer begins */
    int64_t next;          /* the offset to ask for */
    int64_t committed;     /* here, and at the source */
    int64_t dropped_below; /* at the source: see log/state/damage.h */
    struct rw_splice *splice;
    int32_t asked; /* the place in the partition's list of replicas; behind it, the backup */
    enum rw_repair_round round;
    struct rw_repair_obstacles obstacles;
    struct rw_peer *peer;
    struct rw_peer_request call;
    struct rw_arena arena;
};

/* ---- repair.c ---- */

/* When the log is open: work() in a job, unless it is NULL, and then() on the shard. The attempt
 * ends instead if the log cannot be used. */
void rw_repair_run(struct rw_repair *r, void (*work)(struct rw_repair *, struct rw_log *),
                   void (*then)(struct rw_repair *));
/* The three ends of a stretch. The log is open. */
void rw_repair_patched(struct rw_repair *r);
void rw_repair_spliced(struct rw_repair *r);
void rw_repair_left(struct rw_repair *r);
/* Makes one if there is none. NULL: the partition is leaving, or there is no memory. */
struct rw_repair *rw_repair_of(struct rw_partition *p);
/* A restore is waiting for the next attempt. */
void rw_repair_hurry(struct rw_repair *r);
/* The next attempt gives up the damage in this range, unless another order is being carried out. */
void rw_repair_order(struct rw_partition *p, struct rw_range range);

/* ---- repair_operator.c ---- */

void rw_repair_report(const struct rw_repair *r, const struct rw_ranges *damage);
/* What a backup has repaired, what remains, and why. */
void rw_repair_print_offer_result(const struct rw_repair *r, const struct rw_ranges *damage,
                                  struct rw_buf *out);

/* ---- repair_fill.c ---- */

/* `scrub` stands before damage. */
void rw_repair_fill(struct rw_repair *r);
/* `batches` has more, from `source`. */
void rw_repair_take(struct rw_repair *r);
/* No replica is left to ask. */
void rw_repair_exhausted(struct rw_repair *r);
void rw_repair_end_stretch(struct rw_repair *r);

/* ---- repair_fetch.c ---- */

/* Asks the replica at `asked`, or a later one, for the batches from `next` on. */
void rw_repair_ask(struct rw_repair *r);
/* Forgets what that one has given, and asks the next. */
void rw_repair_ask_another(struct rw_repair *r);
/* Goes on with what `source` has given. False: that is not what was asked for. */
bool rw_repair_receive(struct rw_repair *r, struct rw_slice batches);

/* ---- repair_backup.c ---- */

/* False: there is none to ask. */
bool rw_repair_ask_backup(struct rw_repair *r, int64_t offset);
void rw_repair_stop_awaiting(struct rw_repair *r);
/* The attempt has left damage. */
void rw_repair_end_offer(struct rw_repair *r);
