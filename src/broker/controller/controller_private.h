/* What the files of the controller share. All of it is shard 0's. */
#pragma once

#include "broker/controller/controller.h"
#include "broker/partition/flusher.h"
#include "broker/quorum/serve.h"
#include "broker/quorum/state_file.h"
#include "meta/brokers.h"

/* Files that are written beside the log, one at a time (upkeep.c). */
struct rw_upkeep {
    struct rw_job job;
    bool is_running;
    int code;
    bool is_state_due;
    struct rw_quorum_state state; /* the job's copy */
    bool has_snapshot;            /* it is captured, and waits for its records or for the job */
    struct rw_snapshot snapshot;
    bool is_trim_due;
};

struct rw_controller {
    struct rw_broker *broker;
    struct rw_shard *shard; /* NULL before the start */
    struct rw_quorum quorum;
    struct rw_quorum_state state;
    struct rw_flusher flusher;
    struct rw_meta image; /* of the log's end, which may not be committed yet */
    struct rw_meta_policy policy;
    struct rw_config *overlay; /* the settings with what was set for all brokers; may be NULL */
    struct rw_sessions sessions;
    bool watches_members; /* between rw_members_start() and rw_members_stop() */
    struct rw_link probes;
    struct rw_link waiting; /* asks whose answers wait for a commit */
    struct rw_link polls;   /* Fetches that wait for records */
    struct rw_timer poll_timer, session_timer, balance_timer;
    int64_t session_timer_us; /* when it should fire */
    struct rw_upkeep upkeep;
    bool ends_waits, is_stopping;
    void (*stopped)(struct rw_shard *zero);
    int failure; /* of the log: every later change gets it */
};

static inline int64_t rw_controller_log_end(const struct rw_controller *c)
{
    return rw_log_end(c->quorum.store.log);
}

/* controller.c */
/* Appends the records as one batch, applies them and asks for a sync. After an error nothing has
 * changed, or c->failure is set. */
RW_MUST int rw_controller_write(struct rw_controller *c, const struct rw_meta_records *list);
void rw_controller_answer(struct rw_controller_ask *a, int code);
/* Answers when the log is committed below a->until. */
void rw_controller_answer_committed(struct rw_controller *c, struct rw_controller_ask *a);
/* A job has ended: a stop may go on. */
void rw_controller_settle(struct rw_controller *c);

/* polls.c */
void rw_polls_take(struct rw_controller *c, struct rw_controller_ask *a);
/* Answers those that have news or have waited long enough. */
void rw_polls_review(struct rw_controller *c);
void rw_polls_timer(struct rw_timer *t);

/* members.c */
RW_MUST int rw_members_open(struct rw_controller *c);
void rw_members_start(struct rw_controller *c);
/* These set a->until. */
RW_MUST int rw_members_register(struct rw_controller *c, struct rw_controller_ask *a);
RW_MUST int rw_members_heartbeat(struct rw_controller *c, struct rw_controller_ask *a);
/* Elections that a changed setting may allow. */
void rw_members_elect_missing(struct rw_controller *c);
/* Nobody listens where the broker with this epoch did. */
void rw_members_found_gone(struct rw_controller *c, int32_t id, int64_t epoch);
void rw_members_stop(struct rw_controller *c);

/* probes.c */
void rw_probe_begin(struct rw_controller *c, const struct rw_meta_broker *b);
void rw_probes_end(struct rw_controller *c);

/* policy.c */
/* Makes c->policy from the settings and the image. RW_E_NOMEM. */
RW_MUST int rw_controller_configure(struct rw_controller *c);

/* upkeep.c */
/* Begins what is due and can be done now. */
void rw_upkeep_go_on(struct rw_controller *c);
bool rw_upkeep_is_snapshot_due(const struct rw_controller *c);
void rw_upkeep_tell_snapshot(const struct rw_controller *c, int code);
