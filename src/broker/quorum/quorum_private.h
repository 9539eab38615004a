/* What the files of this room share. */
#pragma once

#include "base/assert.h"
#include "broker/peer/peer.h"
#include "broker/peer/piece.h"
#include "metalog/control.h"
#include "broker/quorum/quorum.h"
#include "metalog/remains.h"
#include "wire/api.h"
#include "wire/error.h"

/* A request to another node, and then its reply. */
struct rw_quorum_call {
    struct rw_quorum *quorum;
    struct rw_link link; /* in q->calls, then in q->replies */
    struct rw_peer_request call;
    struct rw_arena arena;
    struct rw_raft_voter to;
    bool is_detour;
    uint64_t number;
    int64_t offset; /* that it has asked for */
    int64_t sent_us;
    bool has_reply;
    struct rw_raft_reply reply;
    struct rw_slice bytes; /* records, or a piece of a snapshot */
};

static inline const char *rw_quorum_listener(const struct rw_quorum *q)
{
    return q->raft.settings.self.at.listener;
}

/* ---- open.c ---- */

/* Makes the machine and the image from the batches of a store that was opened after the start. */
RW_MUST int rw_quorum_take_up(struct rw_quorum *q, struct rw_slice batches, struct rw_err *ret_err);

/* ---- mend.c ---- */

/* Kafka's replica id of a reader that may fetch from followers too. */
enum { RW_QUORUM_MENDER_ID = -2 };

/* Sets q->mending. RW_E_NOMEM. */
RW_MUST int rw_mend_begin(struct rw_quorum *q, struct rw_remains *take_own);
/* In place of the machine's steps. */
void rw_mend_go_on(struct rw_quorum *q);
/* What it has to offer to other voters. */
const struct rw_remains *rw_mend_remains(const struct rw_quorum *q);
void rw_mend_free(struct rw_quorum *q);

/* ---- scrub.c ---- */

void rw_quorum_scrub_start(struct rw_quorum *q);
/* A reader has met damage there. */
void rw_quorum_note_damage(struct rw_quorum *q, int64_t offset);

/* ---- quorum.c ---- */

/* The store is open, and there is a shard. */
void rw_quorum_begin_steps(struct rw_quorum *q);

/* Replaces q->out, whose actions are all done. */
void rw_quorum_step(struct rw_quorum *q, struct rw_raft_event e);
/* Goes on until it has to wait. Not from a hook. */
void rw_quorum_run(struct rw_quorum *q);

/* ---- disk.c ---- */

/* One action that is about the log or the ballot. False: it is not done, and is to be given again
 * after a job or at work.retry_us. */
bool rw_quorum_store(struct rw_quorum *q, const struct rw_raft_action *a);
/* quorum-state, while the machine goes on. */
void rw_quorum_store_state(struct rw_quorum *q);
/* After each step: the mark in quorum-state follows what is durable. */
void rw_quorum_note_synced(struct rw_quorum *q);
/* Notes batches in an outline: those of the snapshot that it has, if any, then those of the log.
 * RW_E_CORRUPT, RW_E_NOMEM, RW_E_LIMIT. */
RW_MUST int rw_quorum_outline(const struct rw_quorum *q, struct rw_slice batches,
                              struct rw_raft_outline *o);

/* ---- calls.c ---- */

/* The call ends up in q->replies. False: no memory. */
bool rw_quorum_call(struct rw_quorum *q, const struct rw_raft_action *a);
void rw_quorum_call_free(struct rw_quorum_call *c); /* c may be NULL */
void rw_quorum_calls_end(struct rw_quorum *q);
/* True: calls to the node have failed at *at, which becomes its address in the settings. */
bool rw_quorum_take_detour(const struct rw_quorum *q, int32_t id, struct rw_raft_address *at);

/* ---- founding.c ---- */

struct rw_uuid rw_quorum_new_founding(const struct rw_quorum *q);
/* Both after each step. */
void rw_quorum_note_founding(struct rw_quorum *q);
void rw_quorum_tell_of_founding(struct rw_quorum *q); /* waiting.c */
/* Kafka's error for a request that is not of this cluster and founding, or 0. */
int16_t rw_quorum_check_origin(const struct rw_quorum *q, struct rw_str cluster_id,
                               struct rw_uuid founding);
void rw_quorum_fail_as_other_founding(struct rw_quorum *q, const struct rw_raft_address *at);

/* ---- forks.c ---- */

/* Gives a fetch the checksum of the log below `end`. */
void rw_quorum_sum_up(const struct rw_quorum *q, int64_t end, struct rw_fetch_request *m);
/* Whether a fetch of the metadata log has the leader's epochs, but other records. */
bool rw_quorum_has_forked(const struct rw_quorum *q, const struct rw_fetch_request *in);
/* After each call; error: that of its whole answer. */
void rw_quorum_note_fork(struct rw_quorum *q, const struct rw_quorum_call *c, int16_t error);

/* ---- serve.c, serve_fetch.c: each either answers the ask, or steps the machine with it ---- */

/* True: the machine was stepped, and rw_quorum_reply() is due after the actions. */
bool rw_quorum_serve(struct rw_quorum *q, struct rw_controller_request *a);
void rw_quorum_reply(struct rw_quorum *q, struct rw_controller_request *a);
void rw_quorum_reply_changed(struct rw_controller_request *a, int16_t error, const char *why);
bool rw_quorum_is_stranger(const struct rw_quorum *q, struct rw_str cluster_id);
bool rw_quorum_serve_fetch(struct rw_quorum *q, struct rw_controller_request *a);
void rw_quorum_reply_fetch(struct rw_quorum *q, struct rw_controller_request *a,
                           const struct rw_raft_reply *reply, int64_t hold_us);
bool rw_quorum_serve_snapshot(struct rw_quorum *q, struct rw_controller_request *a);
void rw_quorum_reply_snapshot(struct rw_quorum *q, struct rw_controller_request *a,
                              const struct rw_raft_reply *reply);

/* ---- confirm.c ---- */

/* For each Fetch that is served without an error. True: it must not wait for records. */
bool rw_quorum_confirm_by_fetch(struct rw_quorum *q, const struct rw_controller_request *fetch,
                                struct rw_raft_key sender);

/* ---- fetchers.c ---- */

void rw_quorum_note_fetch(struct rw_quorum *q, struct rw_raft_key who, int64_t offset);
RW_MUST int rw_quorum_describe(const struct rw_quorum *q, struct rw_controller_request *a);
