/* What the files of the controller share. All of it is shard 0's. */
#pragma once

#include "broker/controller/controller.h"
#include "meta/removed.h"
#include "metalog/restored.h"
#include "broker/partition/clocks.h"
#include "broker/peer/peer.h"
#include "broker/quorum/quorum.h"
#include "meta/brokers.h"
#include "meta/reports.h"

/* Files that are written beside the log, one at a time (upkeep.c). */
struct rw_upkeep {
    struct rw_job job;
    int code;
    bool has_snapshot; /* it is captured, and waits for its records or for the job */
    struct rw_snapshot snapshot;
    bool is_trim_due;
    bool is_repair;         /* the snapshot was captured after damage was found */
    int64_t next_repair_us; /* not before then again */
    struct rw_removed_aging removed;
};

/* This controller's registration with the active one (registry.c). */
struct rw_registry {
    struct rw_uuid incarnation;
    struct rw_peer *peer;
    struct rw_peer_request call;
    struct rw_arena arena;
    bool is_asking, is_done;
    int64_t next_us;
};

/* For how long the log has waited for the disk (stall.c). */
struct rw_stall {
    struct rw_timer timer;
    int64_t durable;
    int32_t still_ms;
    int32_t outrun_ms; /* of that, while more was committed */
};

/* Brokers that cannot reach the active controller (seekers.c). */
struct rw_seekers {
    /* At the others. */
    int32_t n, ids[RW_UNREACHED_MAX];
    struct rw_timer timer;
    struct rw_peer *peer; /* while the active one is being told */
    struct rw_peer_request call;
    struct rw_arena arena;
    /* At the active one. */
    int resignations;
    int64_t resigned_us;
};

/* Decisions that wait for leaders to drain (planned_moves.c). */
struct rw_planned_moves {
    struct rw_link requests;
    bool is_balance_deferred;
    uint32_t n_ended; /* drains */
    struct rw_timer timer;
};

struct rw_controller {
    struct rw_broker *broker;
    struct rw_shard *shard; /* NULL before the start */
    struct rw_quorum quorum;
    int32_t active_epoch; /* of the quorum, while this is the active controller; else -1 */
    void (*failed)(struct rw_shard *zero, int code, const struct rw_err *err); /* may be NULL */
    struct rw_meta image; /* of the log's end, which may not be committed yet */
    uint64_t rights_lent; /* one more than its security_changes then; 0: never */
    struct rw_meta_policy policy;
    int32_t voters[RW_RAFT_VOTERS_MAX]; /* of the policy */
    struct rw_config *overlay; /* the settings with what was set for all brokers; may be NULL */
    struct rw_sessions sessions;
    struct rw_reports reports;
    bool watches_members; /* between rw_members_start() and rw_members_stop() */
    struct rw_link probes;
    struct rw_link waiting; /* asks whose answers wait for a commit */
    struct rw_timer session_timer, balance_timer, links_timer, trash_timer;
    int64_t session_timer_us; /* when it should fire */
    int64_t trash_grown_us;   /* no topic has come into the trash since */
    struct rw_planned_moves moves;
    struct rw_upkeep upkeep;
    struct rw_registry registry;
    struct rw_stall stall;
    struct rw_seekers seekers;
    int64_t producer_floor; /* producer_floor.h */
    struct rw_restored restored;
    bool is_stopping;
    void (*stopped)(struct rw_shard *zero);
};

static inline int64_t rw_controller_log_end(const struct rw_controller *c)
{
    return rw_log_end(c->quorum.store.log);
}

static inline int rw_controller_failed(const struct rw_controller *c)
{
    return c->quorum.failure.code;
}

static inline struct rw_roster rw_controller_roster(struct rw_controller *c)
{
    return (struct rw_roster){&c->image, &c->policy, &c->sessions, rw_shard_now_us(c->shard),
                              rw_controller_log_end(c)};
}

/* controller.c */
/* Decides a request that has arrived or was deferred, and responds after the commit. */
void rw_controller_serve(struct rw_controller *c, struct rw_controller_request *a);
/* Appends the records as one batch and applies them. After an error nothing has changed, or the log
 * has failed. */
RW_MUST int rw_controller_write(struct rw_controller *c, const struct rw_meta_records *list);
/* Answers those that waited for what is committed now. */
void rw_controller_review_waiting(struct rw_controller *c);

/* office.c */
extern const struct rw_quorum_hooks rw_controller_hooks;
/* What a log lacks that is new, or whose last leader did not finish. ret_err may be NULL. */
RW_MUST int rw_controller_decide_first(const struct rw_controller *c, struct rw_meta_records *list,
                                       struct rw_err *ret_err);

/* trash.c */
struct rw_times rw_controller_times(const struct rw_controller *c);
/* Topics may have come into the trash. */
void rw_controller_review_trash(struct rw_controller *c);

/* registry.c */
void rw_registry_go_on(struct rw_controller *c);
void rw_registry_stop(struct rw_controller *c);
RW_MUST int rw_registry_register(const struct rw_controller *c,
                                 const struct rw_controller_registration_request *in,
                                 struct rw_controller_registration_response *out,
                                 struct rw_meta_records *list);
RW_MUST int rw_registry_describe(const struct rw_controller *c, struct rw_controller_request *a);

/* members.c */
RW_MUST int rw_members_open(struct rw_controller *c);
void rw_members_start(struct rw_controller *c);
/* These set a->until. */
RW_MUST int rw_members_register(struct rw_controller *c, struct rw_controller_request *a);
RW_MUST int rw_members_heartbeat(struct rw_controller *c, struct rw_controller_request *a);
/* Elections that a changed setting may allow. */
void rw_members_elect_missing(struct rw_controller *c);
/* The broker's maintenance has ended. */
void rw_members_return_leaders(struct rw_controller *c, int32_t id);
/* Repeats the elections that rw_planned_moves_defer() has left incomplete. */
void rw_members_retry_elections(struct rw_controller *c);
/* Nobody listens where the broker with this epoch did. */
void rw_members_found_gone(struct rw_controller *c, int32_t id, int64_t epoch);
void rw_members_stop(struct rw_controller *c);

/* planned_moves.c */
/* Removes the moves whose leaders must drain first. True: there were some. */
bool rw_planned_moves_defer(struct rw_controller *c, struct rw_meta_records *list);
/* The controller is no longer the active one. */
void rw_planned_moves_cancel(struct rw_controller *c);

/* probes.c */
void rw_probe_begin(struct rw_controller *c, const struct rw_meta_broker *b);
void rw_probes_end(struct rw_controller *c);

/* seekers.c */
/* Of each request to the quorum. */
void rw_seekers_notice(struct rw_controller *c, const struct rw_controller_request *a);
/* The active controller is told of some. */
RW_MUST int rw_seekers_take(struct rw_controller *c, const struct rw_broker_heartbeat_request *in);
void rw_seekers_stop(struct rw_controller *c);

/* stall.c */
/* After each change of the quorum. */
void rw_stall_watch(struct rw_controller *c);

/* policy.c */
/* Makes c->policy from the settings and the image. RW_E_NOMEM. */
RW_MUST int rw_controller_configure(struct rw_controller *c);
/* Before a decision that depends on who the voters are. */
void rw_controller_note_voters(struct rw_controller *c);

/* upkeep.c */
/* Begins what is due and can be done now. */
void rw_upkeep_go_on(struct rw_controller *c);
bool rw_upkeep_is_snapshot_due(const struct rw_controller *c);
void rw_upkeep_tell_snapshot(const struct rw_controller *c, int code);
