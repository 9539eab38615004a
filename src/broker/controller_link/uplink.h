/* What the files of this folder share. It all lives on shard 0. */
#pragma once

#include <stdatomic.h>
#include "admin/quorum.h"
#include "broker/controller_link/link.h"
#include "broker/peer/piece.h"
#include "meta/lease.h"
#include "meta/sessions.h"
#include "meta/written.h"
#include "wire/error.h"
#include "wire/messages.h"

/* A connection's answers keep their order, so what may wait shares none with what must not. */
enum rw_wire { RW_WIRE_LOG, RW_WIRE_HEARTBEATS, RW_WIRE_REPLICAS, RW_WIRE_ADMIN, RW_WIRES };

enum rw_stage {
    RW_STAGE_REGISTERING,
    RW_STAGE_CATCHING_UP, /* until the own registration is in the image */
    RW_STAGE_STARTING,    /* the survey, then the shards */
    RW_STAGE_RECOVERING,  /* logs are checked; it asks to stay fenced */
    RW_STAGE_UNFENCING,
    RW_STAGE_SERVING,
    RW_STAGE_LEAVING, /* controlled shutdown */
    RW_STAGE_LEFT
};

/* A message to one shard, and its answer. */
struct rw_shard_task {
    struct rw_msg msg;
    struct rw_round *round;
    struct rw_err err;
    atomic_bool is_due; /* pulse.c: the shard has not come to it */
};

/* Something that all shards do side by side. */
struct rw_round {
    struct rw_uplink *uplink;
    struct rw_shard_task *visits; /* by shard */
    int waiting;
    int (*each)(struct rw_shard *s, struct rw_err *ret_err);
    void (*done)(struct rw_uplink *u, const struct rw_err *err); /* err: one shard's, or NULL */
};

struct rw_uplink {
    struct rw_broker *broker;
    struct rw_shard *zero;
    const struct rw_broker_config *config;
    const struct rw_link_hooks *hooks;
    struct rw_peer *wires[RW_WIRES]; /* NULL: a node alone */
    int busy;                        /* calls, rounds and jobs that a stop waits for */
    bool is_stopped;
    void (*stopped)(struct rw_shard *zero);

    /* follow.c */
    struct rw_follower {
        struct rw_voter at;    /* who is asked */
        struct rw_uuid origin; /* the founding that origin.c has accepted last */
        bool is_found;         /* it is the leader */
        int trouble;           /* why the last one did not */
        size_t next_voter;
        int64_t applied_before; /* `offset` in this broker's last run; 0: not known */
        int32_t leader_epoch;
        bool bypasses_own_log;       /* this node is a controller, and its log stands still */
        int64_t unreadable_until_us; /* that log counts as such */
        int64_t committed;           /* as the last answer said */
        int64_t offset;              /* every shard has applied what lies below */
        int32_t epoch;               /* of the record before it */
        /* What was fetched, and what of it lies before that epoch. */
        struct rw_meta_written written, written_before;
        int64_t pause_us, told_us, lost_us, sent_us;
        struct rw_piece piece;
        _Atomic int64_t heard_us;
        struct rw_timer timer;
        struct rw_arena arena;
        struct rw_link_attempt call;
        struct rw_snapshot {
            int64_t end_offset; /* -1: none is being fetched */
            int32_t epoch;
            struct rw_buf bytes;
        } snapshot;
    } follower;

    /* publish.c */
    struct rw_news {
        struct rw_slice batches;
        bool replaces; /* a snapshot */
        int64_t offset;
        int32_t epoch; /* the follower's, afterwards */
        struct rw_round round;
    } news;

    /* member.c */
    struct rw_member {
        enum rw_stage stage;
        struct rw_uuid incarnation;
        int64_t epoch;
        int64_t replaced_epoch; /* of the registration that this process wants to replace */
        int16_t refusal;        /* the controller's last answer to the registration */
        int64_t refused_since_us, drains_by_us, leaves_by_us, answer_by_us;
        int64_t asked_us, took_us; /* of the last heartbeat */
        bool has_started, has_failed;
        bool is_asking, is_hurried;
        _Atomic bool knows_maintenance; /* the last controller to answer; any shard reads it */
        int32_t n_unreached, unreached[RW_UNREACHED_MAX];
        struct rw_timer timer, leaving;
        struct rw_arena arena;
        struct rw_link_attempt call;
        struct rw_round start;
        struct rw_job survey;
        int survey_code;
        void (*joined)(struct rw_shard *zero, int code, const struct rw_err *err);
        void (*left)(struct rw_shard *zero);
    } member;

    /* pulse.c */
    struct rw_pulse {
        struct rw_round round;
        bool has_seen_start; /* the shards had started when the round began */
        bool hangs;
        int64_t taken_us, silent_us;
        int64_t progress, behind_us; /* of the metadata */
        int32_t controller_epoch;
        _Atomic int64_t answered_us, in_touch_since_us;
    } pulse;

    /* lease.c */
    struct rw_tenure {
        struct rw_lease lease;
        struct rw_timer timer; /* from the first confirmation on */
        int64_t looked_us, looked_wall_ms;
        _Atomic int64_t until_us, until_wall_ms;
    } tenure;

    /* drain.c */
    struct rw_drain {
        atomic_bool is_active; /* the lease is suspended */
        bool is_complete;
        bool was_interrupted; /* since the round began */
        int64_t id;           /* from the last heartbeat response */
        struct rw_round round;
        struct rw_timer timer;
    } drain;

    /* requests.c: struct rw_link_request */
    struct rw_link unsent, doubted, behind;
};

/* The metadata log is read from a controller in this process, which also knows who leads. */
static inline bool rw_uplink_reads_locally(const struct rw_uplink *u)
{
    return u->config->is_controller && !u->follower.bypasses_own_log;
}

/* That controller is the active one. */
static inline bool rw_uplink_is_local(const struct rw_uplink *u)
{
    return rw_uplink_reads_locally(u) &&
           (!u->config->is_clustered ||
            (u->follower.is_found && u->follower.at.id == u->config->node_id));
}

/* ---- uplink.c ---- */

/* The caller has filled in the request. Not after a stop. */
void rw_uplink_call(struct rw_uplink *u, enum rw_wire wire, struct rw_link_attempt *c);
void rw_uplink_round(struct rw_round *r, int (*each)(struct rw_shard *s, struct rw_err *ret_err),
                     void (*done)(struct rw_uplink *u, const struct rw_err *err));
/* Ends what u->busy++ began. */
void rw_uplink_idle(struct rw_uplink *u);
/* Does nothing after a stop. */
void rw_uplink_timer(struct rw_uplink *u, struct rw_timer *t, int64_t delay_us);
/* The broker cannot go on. */
void rw_uplink_fail(struct rw_uplink *u, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void rw_uplink_fail_as_stranger(struct rw_uplink *u);

/* ---- envelope.c ---- */

/* Makes c->remote the Envelope of itself. False: no memory. */
bool rw_envelope_seal(struct rw_link_attempt *c);
/* The answer that it has brought. Codes of struct rw_link_attempt. */
RW_MUST int rw_envelope_open(const struct rw_link_attempt *c, void **ret_response);

/* ---- origin.c ---- */

/* Of each answer to a fetch. False: the data here is of another founding, and the broker ends. */
bool rw_origin_accept(struct rw_uplink *u, struct rw_uuid founding);
/* After follower.offset has moved. */
void rw_origin_note_applied(const struct rw_uplink *u);

/* ---- follow.c ---- */

void rw_follow_start(struct rw_uplink *u);
/* The next fetch, after news were published or the shards have started. */
void rw_follow_on(struct rw_uplink *u);

/* ---- publish.c ---- */

/* Applies u->news on every shard. */
void rw_publish(struct rw_uplink *u);

/* ---- member.c, registration.c ---- */

/* The images have changed. False: they must stand still, until rw_follow_on(). */
bool rw_member_review(struct rw_uplink *u);
/* The next request goes out now, or when the last one is answered. */
void rw_member_hurry(struct rw_uplink *u);
int64_t rw_member_interval_us(const struct rw_uplink *u);
/* In the member's arena. NULL: no memory. */
struct rw_broker_registration_request *rw_registration_request(struct rw_uplink *u);
/* Ends the broker, or lets it try again. */
void rw_registration_refused(struct rw_uplink *u, int16_t error);

/* ---- pulse.c ---- */

/* Before each heartbeat. False: this broker cannot do its work. */
bool rw_pulse_take(struct rw_uplink *u);
void rw_pulse_answered(struct rw_uplink *u, bool is_heard);

/* ---- lease.c ---- */

/* The controller has confirmed the heartbeat that was sent then. */
void rw_tenure_confirm(struct rw_uplink *u, int64_t asked_us);
void rw_tenure_give_up(struct rw_uplink *u);

/* ---- drain.c ---- */

/* Does nothing during a drain. A heartbeat is sent as soon as the drain is complete. */
void rw_uplink_begin_drain(struct rw_uplink *u);
/* Does nothing once the broker is stopping. */
void rw_uplink_end_drain(struct rw_uplink *u);

/* ---- requests.c ---- */

void rw_asks_found_controller(struct rw_uplink *u);
void rw_asks_image_moved(struct rw_uplink *u);
/* Nobody waits for a controller elsewhere any more. */
void rw_asks_give_up(struct rw_uplink *u);
