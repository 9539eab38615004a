/*
 * A shard's followers of one leader: one connection, and one fetch session (KIP-227). A request
 * names only the replicas that have changed, so idle ones cost nothing. One that is not ready
 * leaves the session until it is, and holds up nobody.
 *
 *   fetcher.c         its members, and when the next request is due
 *   fetcher_names.c   what a request says of them
 *   fetcher_calls.c   requests and their answers
 *   fetcher_stream.c  several requests at once, where the leader offers that
 *
 * Without a stream, a round is: fetch, append, sync, and the next fetch says how far the syncs have
 * come. Replicas that are not in sync go by such rounds in a fetcher of their own, whose answers
 * are kept short (part/copy_budget.h). So no writer waits behind a copy.
 */
#pragma once

#include "broker/peer/peer.h"
#include "broker/replica/replicas_private.h"
#include "part/copy_budget.h"
#include "part/window.h"

struct rw_departed {
    struct rw_uuid topic_id;
    int32_t index;
};

struct rw_fetcher {
    struct rw_shard *shard;
    struct rw_link link;
    int32_t leader;
    bool catches_up; /* its members are not in sync */
    struct rw_link members, changed, throttled, lost, acknowledging;
    struct rw_departed *departed; /* still in the session */
    size_t n_members, n_departed, departed_cap;
    int32_t session_id, session_epoch; /* of the next request; epoch 0: it begins a session */
    struct rw_timer timer;             /* the next request, or a nudge */
    struct rw_timer patience;          /* with syncs that the next request waits for */
    bool is_taking;                    /* an answer */

    /* Rounds. */
    size_t syncing; /* members for whose syncs this one waits */
    struct rw_copy_budget budget;
    int64_t round_began_us, round_bytes; /* -1: the round says nothing of the budget */

    /* A stream. */
    bool streams;
    bool has_taken_records; /* of the last answer, and their sync is watched */
    struct rw_window window;

    /* Fetches are numbered from 1. */
    int64_t n_sent, n_answered;
    int64_t last_naming;    /* the last that has named members */
    int64_t last_given_up;  /* the last of a session that is over */
    struct rw_link fetches; /* under way */

    int64_t pause_us;    /* after a failure; else 0 */
    bool is_unreachable; /* its last fetch got no answer */
    char trouble[24];    /* the subject of the one that it has begun, or "" */
    struct rw_peer *peer;
    bool is_asking, is_nudging;
    struct rw_peer_request question, nudge; /* in the place of a fetch, and behind one */
    struct rw_arena arena, nudge_arena;
    struct rw_buf frame;
};

static inline bool rw_fetcher_is_busy(const struct rw_fetcher *f)
{
    return f->is_asking || f->n_answered < f->n_sent;
}

/* ---- fetcher.c ---- */

void rw_fetcher_look_soon(struct rw_fetcher *f);
void rw_fetcher_leave_session(struct rw_fetcher *f, struct rw_replica *r);
/* True: it belongs with other members by now, and has gone there. */
bool rw_fetcher_pass_on(struct rw_replica *r);

/* ---- fetcher_names.c ---- */

struct rw_fetch_request rw_fetcher_blank_request(const struct rw_fetcher *f);
/* Adds the members that have changed or gone, or all for a new session. False: no memory. */
bool rw_fetcher_name_members(struct rw_fetcher *f, struct rw_fetch_request *q);

/* ---- fetcher_calls.c ---- */

/* Before a request is made. False: the leader's address is not known, which counts as a failure. */
bool rw_fetcher_aim(struct rw_fetcher *f);
/* Completes it. False: no memory, likewise. */
bool rw_fetcher_send(struct rw_fetcher *f, struct rw_fetch_request *q);
/* The next request begins a session, after a pause. */
void rw_fetcher_fail(struct rw_fetcher *f, int code, int16_t error);
void rw_fetcher_begin_round(struct rw_fetcher *f);
void rw_fetcher_nudge(struct rw_fetcher *f);
/* Without their answers. */
void rw_fetcher_drop_calls(struct rw_fetcher *f);

/* ---- fetcher_stream.c ---- */

/* Tells the leader what is new, and fills the window. */
void rw_stream_go_on(struct rw_fetcher *f);
/* Of a member that is where the session has it. False: it has not taken the row, and the stream
 * goes on without it. */
bool rw_stream_take(struct rw_replica *r, const struct rw_fetch_response_partition *row);
