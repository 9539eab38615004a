/* What the files of the machine share. */
#pragma once

#include "base/order.h"
#include "quorum/raft.h"
#include "wire/error.h"

static inline bool rw_raft_is_self(const struct rw_raft *r, struct rw_raft_key key)
{
    return rw_raft_key_names(key, r->settings.self.key);
}

/* ---- raft.c ---- */

struct rw_raft_action *rw_raft_act(struct rw_raft_out *out, enum rw_raft_action_kind kind);
void rw_raft_become(struct rw_raft *r, enum rw_raft_role role, int64_t for_us,
                    struct rw_raft_out *out);
void rw_raft_save(struct rw_raft *r, struct rw_raft_ballot ballot, struct rw_raft_out *out);
/* What a message says of an epoch and its leader. at: may be NULL. */
void rw_raft_learn(struct rw_raft *r, int32_t epoch, int32_t leader,
                   const struct rw_raft_address *at, struct rw_raft_out *out);
int64_t rw_raft_election_us(struct rw_raft *r);
void rw_raft_commit(struct rw_raft *r, int64_t offset);
/* NULL: it is no voter. */
struct rw_raft_peer *rw_raft_peer_of(struct rw_raft *r, struct rw_raft_key node);
/* After the voters may have changed. */
void rw_raft_match_peers(struct rw_raft *r);
/* True when the time has come; otherwise the machine is woken then. */
int64_t rw_raft_fetch_wait_us(const struct rw_raft *r);
bool rw_raft_is_due(struct rw_raft *r, int64_t at_us);
bool rw_raft_is_free(struct rw_raft *r, const struct rw_raft_line *line);
/* The caller fills in what belongs to the kind. line may be NULL: no reply counts. */
struct rw_raft_request *rw_raft_send(struct rw_raft *r, struct rw_raft_line *line,
                                     enum rw_raft_kind kind, const struct rw_raft_voter *to,
                                     struct rw_raft_out *out);
/* The next request waits, each time longer. */
void rw_raft_back_off(const struct rw_raft *r, struct rw_raft_line *line);
void rw_raft_blank_reply(const struct rw_raft *r, struct rw_raft_reply *ret_reply);

/* ---- elect.c ---- */

bool rw_raft_elect_may_stand(const struct rw_raft *r);
void rw_raft_elect_stand(struct rw_raft *r, struct rw_raft_out *out);
/* Most voters would elect it: has it waited so long for the rest? -1: for ever. */
bool rw_raft_elect_has_waited(struct rw_raft *r, int64_t wait_us);
void rw_raft_elect_poll(struct rw_raft *r, struct rw_raft_out *out);
int16_t rw_raft_elect_asked(struct rw_raft *r, const struct rw_raft_request *q,
                            struct rw_raft_out *out);
void rw_raft_elect_replied(struct rw_raft *r, struct rw_raft_peer *p, const struct rw_raft_reply *a,
                           struct rw_raft_out *out);

/* ---- found.c ---- */

/* Whether so many votes are enough for a node whose log is empty. */
bool rw_raft_found_is_agreed(struct rw_raft *r, size_t votes);
/* Of a candidate that has won: the voters for its first batch, or NULL. */
const struct rw_raft_voters *rw_raft_found_voters(struct rw_raft *r);
/* Of a new node. given_to: whom it counts as having voted for in this epoch. */
void rw_raft_found_regain_vote(struct rw_raft *r, struct rw_raft_key given_to,
                               struct rw_raft_out *out);
/* Of a follower whose log is durable. */
void rw_raft_found_catch_up(struct rw_raft *r, struct rw_raft_out *out);

/* ---- lead.c ---- */

void rw_raft_lead_begin(struct rw_raft *r, struct rw_raft_out *out);
void rw_raft_lead_resign(struct rw_raft *r, struct rw_raft_out *out);
void rw_raft_lead_poll(struct rw_raft *r, struct rw_raft_out *out);
void rw_raft_lead_commit(struct rw_raft *r);
/* Whether most of these voters have been heard of late. */
bool rw_raft_lead_has_heard_most(const struct rw_raft *r, const struct rw_raft_voters *voters,
                                 int64_t since_us);
bool rw_raft_lead_hears_most(const struct rw_raft *r, const struct rw_raft_voters *voters);
int16_t rw_raft_lead_fetched(struct rw_raft *r, const struct rw_raft_request *q, bool is_repeat,
                             struct rw_raft_out *out);
int16_t rw_raft_lead_snapshot_fetched(struct rw_raft *r, const struct rw_raft_request *q);

/* ---- follow.c ---- */

void rw_raft_follow_poll(struct rw_raft *r, struct rw_raft_out *out);
void rw_raft_follow_search(struct rw_raft *r, struct rw_raft_out *out);
void rw_raft_follow_replied(struct rw_raft *r, const struct rw_raft_reply *a,
                            struct rw_raft_out *out);
void rw_raft_follow_written(struct rw_raft *r, bool is_done);
void rw_raft_follow_installed(struct rw_raft *r, const struct rw_raft_entry *snapshot);
void rw_raft_follow_epoch_ended(struct rw_raft *r, const struct rw_raft_request *q);

/* ---- change.c ---- */

/* r->change.voters becomes those of now, for the caller to change. */
void rw_raft_change_draft(struct rw_raft *r);
int16_t rw_raft_change_add(struct rw_raft *r, const struct rw_raft_event *e,
                           struct rw_raft_out *out);
int16_t rw_raft_change_remove(struct rw_raft *r, const struct rw_raft_event *e,
                              struct rw_raft_out *out);
int16_t rw_raft_change_update(struct rw_raft *r, const struct rw_raft_voter *voter);
/* The voters' record has another address or disk for this node than its settings. */
bool rw_raft_change_is_due(const struct rw_raft *r);
void rw_raft_change_poll(struct rw_raft *r, struct rw_raft_out *out);
void rw_raft_change_end(struct rw_raft *r, int16_t error, const char *why, struct rw_raft_out *out);

/* ---- catch_up.c; voter: the sender of the fetch, or NULL if it is not a voter ---- */

void rw_raft_catch_up_fetched(struct rw_raft *r, struct rw_raft_peer *voter,
                              const struct rw_raft_request *q);
/* Whether the response may include the commit offset. */
bool rw_raft_catch_up_may_end(const struct rw_raft *r, const struct rw_raft_peer *voter,
                              const struct rw_raft_request *q);
/* True: it appends a record, which must be the last action of the step. */
bool rw_raft_catch_up_write(struct rw_raft *r, struct rw_raft_out *out);
