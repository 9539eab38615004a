/*
 * This node's part in the metadata quorum: the machine of quorum/raft.h with a log, a network and a
 * clock. All of it is shard 0's.
 */
#pragma once

#include "broker/peer/piece.h"
#include "config/config.h"
#include "broker/partition/flusher.h"
#include "broker/quorum/request.h"
#include "metalog/metalog.h"
#include "metalog/state_file.h"
#include "log/datadir/identity.h"
#include "quorum/raft.h"
#include "wire/messages.h"

#define RW_QUORUM_TOPIC "__cluster_metadata"

struct rw_quorum;
struct rw_mending;

/* News for the controller. */
struct rw_quorum_hooks {
    /* The log has these batches too, or with `replace` these alone. An error ends the log. */
    int (*apply)(struct rw_quorum *q, struct rw_slice batches, bool replace,
                 struct rw_err *ret_err);
    /* The leader, what is committed, or q->failure may be different now. */
    void (*changed)(struct rw_quorum *q);
    /* A node has what is committed below the offset. */
    void (*fetched)(struct rw_quorum *q, int32_t id, int64_t offset);
};

/* A node that fetches here. */
struct rw_quorum_fetcher {
    struct rw_raft_key key;
    int64_t offset; /* the next that it needs */
    int64_t fetched_ms, caught_up_ms;
};

/* Files that the machine waits for (disk.c). */
struct rw_quorum_work {
    struct rw_job job;
    enum rw_raft_action_kind kind;
    bool is_running;
    bool is_awaited;    /* by an action, which has not seen its result yet */
    bool may_overwrite; /* a SAVE runs once more, for a full disk */
    int code;
    int64_t offset;
    struct rw_quorum_state state;
    struct rw_buf batches; /* all of the log, afterwards */
    int64_t retry_us;      /* of a SAVE that has failed */
};

struct rw_quorum {
    struct rw_broker *broker;
    struct rw_shard *shard; /* NULL before the start */
    const struct rw_quorum_hooks *hooks;
    const struct rw_log_dir_identity *self;
    struct rw_raft raft;
    struct rw_metalog store;
    struct rw_quorum_state state;
    struct rw_err failure;        /* of the log: every later change gets its code */
    struct rw_raft_voters former; /* if this start has begun the quorum anew: its voters before */
    bool is_pinned;               /* set by the controller while a job of its own uses the store */

    /* quorum.c */
    struct rw_raft_out out;
    size_t n_done;                         /* of out's actions */
    struct rw_controller_request *serving; /* gets the next three when the actions are done */
    struct rw_raft_reply reply;
    const char *why;
    int64_t hold_us;
    struct rw_quorum_call *replied;         /* whose reply caused `out` */
    struct rw_controller_request *changing; /* waits for CHANGED */
    struct rw_link asks, held, replies;
    struct rw_flusher flusher;
    struct rw_timer timer;
    struct rw_msg nudge;
    struct rw_quorum_sight {
        int64_t committed, end;
        int32_t epoch, leader;
        int stage;
    } reviewed; /* what the held fetches have seen */
    int64_t held_until_us;
    int64_t store_commit_us; /* not before then again */
    bool is_nudged, is_tick_due, is_resign_due, is_pin_due, is_state_due, ends_waits, is_stopping;

    /* disk.c */
    struct rw_quorum_work work;
    struct {
        struct rw_job job;
        bool is_running, is_due;
        int code;
    } mark; /* the sync of the synced mark */
    struct rw_buf download;

    /* calls.c */
    struct rw_link calls;
    struct rw_peer *wires[2 + RW_RAFT_VOTERS_MAX];
    uint32_t strangers; /* voters, by place, that belong to another cluster */
    struct rw_piece piece;
    uint32_t detours; /* voters of the settings, by place, that are called at the address there */
    int64_t warned_us;

    /* confirm.c */
    struct {
        struct rw_link current, next;    /* the requests of these rounds */
        int fetches[RW_RAFT_VOTERS_MAX]; /* in the current round, by the voter's place */
        int64_t voters_end;
    } confirm;

    /* founding.c */
    struct rw_uuid founding; /* zero: not known */
    int64_t tell_founding_us;

    /* forks.c */
    struct {
        int64_t leader_start; /* of its checksums */
        int32_t epoch;        /* whose leader has refused this node's */
        int64_t since_us;
    } fork;

    /* mend.c. Not NULL: the store is not open, and the machine takes no step. */
    struct rw_mending *mending;

    /* scrub.c */
    bool has_damage; /* in the files of the open store; a snapshot of the image replaces them */
    struct rw_quorum_scrub {
        struct rw_timer timer;
        struct rw_job job;
        bool is_running;
        struct rw_raft_mark kept; /* the log must be whole up to here */
        int64_t snapshot, start;  /* of the store, when it began */
        int64_t damaged_at;       /* -1: nowhere */
        size_t bytes;
    } scrub;

    /* serve.c, fetchers.c */
    int32_t told_leader, told_epoch; /* to the broker in this process */
    struct rw_quorum_fetcher *fetchers;
    size_t n_fetchers, cap_fetchers;
};

/* On the starting thread: reads the log, through hooks->apply(). A sole voter leads afterwards.
 * With a damaged log it is refused, and any other is q->mending.
 * rw_quorum_close() is due also after an error. (open.c) */
RW_MUST int rw_quorum_open(struct rw_quorum *q, struct rw_broker *b,
                           const struct rw_quorum_hooks *hooks, struct rw_err *ret_err);
/* What would keep that from opening, found without a write. `b` has only env and config,
 * `hooks` only apply(). q is zero before, and closed afterwards. */
RW_MUST int rw_quorum_inspect(struct rw_quorum *q, struct rw_broker *b,
                              const struct rw_log_dir_identity *self,
                              const struct rw_quorum_hooks *hooks, struct rw_err *ret_err);
/* Code: whether everything is on disk. */
int rw_quorum_close(struct rw_quorum *q);

void rw_quorum_start(struct rw_quorum *q, struct rw_shard *zero);
/* A leader hands over, fetches that wait are answered, and later ones do not wait. */
void rw_quorum_retire(struct rw_quorum *q);
/* hooks->changed() comes until rw_quorum_is_idle(). */
void rw_quorum_stop(struct rw_quorum *q);
/* No job of its own uses the store, and none is due. */
bool rw_quorum_is_at_rest(const struct rw_quorum *q);
bool rw_quorum_is_idle(const struct rw_quorum *q);

/* The requests that are the quorum's own. */
bool rw_quorum_serves(int16_t api_key);
void rw_quorum_take(struct rw_quorum *q, struct rw_controller_request *a);

/* It may append. */
bool rw_quorum_leads(const struct rw_quorum *q);
/* As one batch, which is then q->store.batch and on its way to the voters' disks. */
RW_MUST int rw_quorum_append(struct rw_quorum *q, const struct rw_meta_records *list);
/* Each of these takes effect in a moment, not within the call. */
void rw_quorum_resign(struct rw_quorum *q);
/* From now on this node, when it leads, writes the voters of the settings into the log. */
void rw_quorum_pin_voters(struct rw_quorum *q);
void rw_quorum_save_state(struct rw_quorum *q);
/* Also after the store's snapshot, its start, or is_pinned have changed. */
void rw_quorum_nudge(struct rw_quorum *q);
void rw_quorum_fail(struct rw_quorum *q, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Sends the prepared response when a majority has confirmed that this node leads. (confirm.c) */
void rw_quorum_respond_if_leader(struct rw_quorum *q, struct rw_controller_request *a);
/* It leads no more: those requests end with RW_E_CLOSED. */
void rw_quorum_cancel_confirmations(struct rw_quorum *q);

/* Reads the store's files now, and sets q->has_damage. For after the stop. (scrub.c) */
void rw_quorum_scrub_now(struct rw_quorum *q);
/* Whether the log may have a corrupt leader epoch, and no leader has confirmed its last one yet.
 * Sets q->has_damage, because as a leader this node would take intact logs for forked ones. */
bool rw_quorum_doubts_epochs(struct rw_quorum *q);
/* A snapshot has replaced the damaged files. */
void rw_quorum_note_repair(struct rw_quorum *q);

/* q->state gets the ballot. (disk.c) */
void rw_quorum_note_state(struct rw_quorum *q);
/* A node that has fetched since then has not reached this offset. (fetchers.c) */
bool rw_quorum_is_needed(const struct rw_quorum *q, int64_t offset, int64_t since_ms);
