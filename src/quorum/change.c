/*
 * Changes of the voters (thesis 4, KIP-853): one voter at a time, so that any majority of the old
 * set and any of the new have a voter in common. The first change of a quorum whose voters came
 * from the settings writes them down, each with the disk that it has fetched with.
 */
#include <string.h>
#include "quorum/raft_private.h"

static int16_t refuse(struct rw_raft_out *out, int16_t error, const char *why)
{
    out->why = why;
    return error;
}

void rw_raft_change_end(struct rw_raft *r, int16_t error, const char *why, struct rw_raft_out *out)
{
    if (r->change.stage != RW_RAFT_NO_CHANGE && r->change.is_asked) {
        struct rw_raft_action *a = rw_raft_act(out, RW_RAFT_CHANGED);
        a->error = error;
        a->why = why;
    }
    r->change.stage = RW_RAFT_NO_CHANGE;
}

static int16_t check_is_free(const struct rw_raft *r, struct rw_raft_out *out)
{
    if (r->role != RW_RAFT_LEADER)
        return refuse(out, RW_KERR_NOT_LEADER_OR_FOLLOWER, "This node does not lead the quorum");
    if (r->change.stage != RW_RAFT_NO_CHANGE)
        return refuse(out, RW_KERR_REQUEST_TIMED_OUT,
                      "Another change of the voters is under way: try again after it");
    return 0;
}

/* r->change.voters becomes those of now, for the caller to change. */
static void draft(struct rw_raft *r)
{
    r->change.voters = r->log.voters;
    r->change.joiner.id = RW_RAFT_NOBODY;
    for (size_t i = 0; i < r->n_peers; i++) {
        struct rw_raft_key *key = &r->change.voters.items[i].key;
        *key = rw_raft_is_self(r, *key) ? r->settings.self.key : r->peers[i].key;
    }
}

static int16_t begin_change(struct rw_raft *r, int64_t timeout_us, bool is_asked)
{
    r->change.stage = RW_RAFT_CHANGE_WAITS;
    r->change.deadline_us = r->now_us + timeout_us;
    r->change.is_asked = is_asked;
    return 0;
}

int16_t rw_raft_change_add(struct rw_raft *r, const struct rw_raft_event *e,
                           struct rw_raft_out *out)
{
    const struct rw_raft_voter *v = e->voter;
    const int16_t error = check_is_free(r, out);
    if (error)
        return error;
    if (v->key.id < 0 || rw_uuid_is_zero(v->key.directory) || !v->at.host[0] || !v->at.port)
        return refuse(out, RW_KERR_INVALID_REQUEST,
                      "A voter needs a node id, a directory id and an address");
    if (rw_raft_voter_of(&r->log.voters, v->key.id))
        return refuse(out, RW_KERR_DUPLICATE_VOTER,
                      "A voter has this node id already; if its disk is new, remove it first");
    if (r->log.voters.n == RW_RAFT_VOTERS_MAX)
        return refuse(out, RW_KERR_INVALID_REQUEST, "A quorum has at most 9 voters");
    draft(r);
    r->change.voters.items[r->change.voters.n++] = *v;
    r->change.joiner = v->key;
    return begin_change(r, e->timeout_us, true);
}

int16_t rw_raft_change_remove(struct rw_raft *r, const struct rw_raft_event *e,
                              struct rw_raft_out *out)
{
    struct rw_raft_voters *next = &r->change.voters;
    const int16_t error = check_is_free(r, out);
    if (error)
        return error;
    if (!rw_raft_voters_have(&r->log.voters, e->voter->key))
        return refuse(out, RW_KERR_VOTER_NOT_FOUND, "No voter has this node id and directory id");
    if (r->log.voters.n == 1)
        return refuse(out, RW_KERR_INVALID_REQUEST, "The only voter cannot be removed");
    draft(r);
    const size_t i = (size_t)(rw_raft_voter_of(next, e->voter->key.id) - next->items);
    memmove(next->items + i, next->items + i + 1, (--next->n - i) * sizeof(*next->items));
    if (!rw_raft_lead_hears_most(r, next))
        return refuse(out, RW_KERR_INVALID_REQUEST,
                      "Too few of the other voters are up to go on without this one: start them, "
                      "or remove those that are down first");
    return begin_change(r, e->timeout_us, true);
}

static bool differs(const struct rw_raft *r, const struct rw_raft_voter *voter)
{
    const struct rw_raft_voter *known = rw_raft_voter_of(&r->log.voters, voter->key.id);
    return r->log.voters_end >= 0 && known && rw_raft_key_names(known->key, voter->key) &&
           voter->at.host[0] && !rw_raft_address_eq(&known->at, &voter->at);
}

bool rw_raft_change_has_moved(const struct rw_raft *r)
{
    return differs(r, &r->settings.self);
}

int16_t rw_raft_change_update(struct rw_raft *r, const struct rw_raft_voter *voter)
{
    if (!rw_raft_voters_have(&r->log.voters, voter->key))
        return RW_KERR_VOTER_NOT_FOUND;
    if (!differs(r, voter))
        return 0;
    if (r->change.stage != RW_RAFT_NO_CHANGE)
        return RW_KERR_REQUEST_TIMED_OUT;
    draft(r);
    for (size_t i = 0; i < r->change.voters.n; i++)
        if (r->change.voters.items[i].key.id == voter->key.id)
            r->change.voters.items[i].at = voter->at;
    return begin_change(r, r->settings.fetch_timeout_us, false);
}

void rw_raft_change_poll(struct rw_raft *r, struct rw_raft_out *out)
{
    if (r->change.stage == RW_RAFT_NO_CHANGE && !rw_raft_is_alone(r) &&
        rw_raft_change_has_moved(r) && rw_raft_is_due(r, r->update.next_us)) {
        r->update.next_us = r->now_us + r->settings.fetch_timeout_us;
        (void)rw_raft_change_update(r, &r->settings.self);
    }
    if (r->change.stage == RW_RAFT_NO_CHANGE)
        return;
    const bool waits = r->change.stage == RW_RAFT_CHANGE_WAITS;
    /* Thesis 4.1: only when the change before is committed. Its erratum of 2015: and a record of
     * this epoch, or a change of an earlier leader that this one lacks could still win. */
    if (waits && r->change.joiner.id < 0 && r->log.voters_end <= r->committed &&
        rw_raft_is_established(r)) {
        r->change.stage = RW_RAFT_CHANGE_WRITTEN;
        rw_raft_act(out, RW_RAFT_WRITE_VOTERS);
    } else if (rw_raft_is_due(r, r->change.deadline_us)) {
        rw_raft_change_end(
            r, RW_KERR_REQUEST_TIMED_OUT,
            waits && r->change.joiner.id >= 0
                ? "No node with this id and directory id has caught up with the metadata "
                  "log: start it as a controller that looks for this quorum"
                : "Most voters have not confirmed the change yet: see who the voters are",
            out);
    }
}
