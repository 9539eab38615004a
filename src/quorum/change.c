/*
 * Changes of the voters (thesis 4, KIP-853): one voter at a time, so that any majority of the old
 * set and any of the new have a voter in common. The first change of a quorum whose voters came
 * from the settings writes them down, each with the disk that it has fetched with.
 *
 * A voter's new disk takes the place of the old one in two changes: the seat becomes vacant, and
 * then it is the new disk's. In one, a deposed leader and the new disk would be a majority.
 */
#include <string.h>
#include "quorum/raft_private.h"

static const char too_few[] = "Too few of the other voters are up to go on without this one: start "
                              "them, or remove those that are down first";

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

void rw_raft_change_draft(struct rw_raft *r)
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
    for (size_t i = 0; i < r->n_peers; i++) /* its disk may be gone since it last fetched */
        r->peers[i].can_vote = false;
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
                      "A voter has this node id already; a new disk takes its place by itself");
    if (r->log.voters.n == RW_RAFT_VOTERS_MAX)
        return refuse(out, RW_KERR_INVALID_REQUEST, "A quorum has at most 9 voters");
    rw_raft_change_draft(r);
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
    rw_raft_change_draft(r);
    const size_t i = (size_t)(rw_raft_voter_of(next, e->voter->key.id) - next->items);
    memmove(next->items + i, next->items + i + 1, (--next->n - i) * sizeof(*next->items));
    if (!rw_raft_lead_hears_most(r, next))
        return refuse(out, RW_KERR_INVALID_REQUEST, too_few);
    return begin_change(r, e->timeout_us, true);
}

static bool differs(const struct rw_raft *r, const struct rw_raft_voter *voter)
{
    const struct rw_raft_voter *known = rw_raft_voter_of(&r->log.voters, voter->key.id);
    return r->log.voters_end >= 0 && known && rw_raft_key_names(known->key, voter->key) &&
           voter->at.host[0] && !rw_raft_same_addresses(known, voter);
}

bool rw_raft_change_is_due(const struct rw_raft *r)
{
    const bool has_other_disk =
        rw_raft_voter_of(&r->log.voters, r->settings.self.key.id) && !rw_raft_is_voter(r);
    return !r->is_new && (has_other_disk || differs(r, &r->settings.self));
}

/* An old disk that still fetches keeps its seat: then two nodes have one id. */
static int16_t replace_disk(struct rw_raft *r, size_t seat, const struct rw_raft_voter *voter)
{
    const bool is_vacant = rw_uuid_eq(r->log.voters.items[seat].key.directory, RW_RAFT_VACANT);
    if (voter->key.id == r->settings.self.key.id || rw_uuid_is_zero(voter->key.directory) ||
        !voter->at.host[0])
        return RW_KERR_VOTER_NOT_FOUND;
    if (r->change.stage != RW_RAFT_NO_CHANGE ||
        (!is_vacant && r->now_us - r->peers[seat].heard_us < r->settings.fetch_timeout_us))
        return RW_KERR_REQUEST_TIMED_OUT;
    rw_raft_change_draft(r);
    r->change.voters.items[seat] = *voter;
    if (!is_vacant)
        r->change.voters.items[seat].key.directory = RW_RAFT_VACANT;
    r->change.joiner = voter->key;
    return begin_change(r, r->settings.fetch_timeout_us, false);
}

int16_t rw_raft_change_update(struct rw_raft *r, const struct rw_raft_voter *voter)
{
    const struct rw_raft_voter *known = rw_raft_voter_of(&r->log.voters, voter->key.id);
    if (!known)
        return RW_KERR_VOTER_NOT_FOUND;
    if (!rw_raft_key_names(known->key, voter->key))
        return replace_disk(r, (size_t)(known - r->log.voters.items), voter);
    if (!differs(r, voter))
        return 0;
    if (r->change.stage != RW_RAFT_NO_CHANGE)
        return RW_KERR_REQUEST_TIMED_OUT;
    rw_raft_change_draft(r);
    for (size_t i = 0; i < r->change.voters.n; i++)
        if (r->change.voters.items[i].key.id == voter->key.id) {
            r->change.voters.items[i].at = voter->at;
            r->change.voters.items[i].also = voter->also;
        }
    return begin_change(r, r->settings.fetch_timeout_us, false);
}

/* The log knows a voter by its id alone, and its disk is known by now. */
static bool can_pin_more(const struct rw_raft *r)
{
    const bool are_written = r->log.voters_end >= 0;
    for (size_t i = 0; i < r->n_peers; i++) {
        const struct rw_raft_key seat = r->log.voters.items[i].key;
        const struct rw_raft_key known =
            are_written && rw_raft_is_self(r, seat) ? r->settings.self.key : r->peers[i].key;
        if (rw_uuid_is_zero(seat.directory) && !rw_uuid_is_zero(known.directory))
            return are_written || r->pins_voters;
    }
    return false;
}

/* See catch_up.c. The same voters, written again, are such a record. */
static bool is_record_awaited(const struct rw_raft *r)
{
    for (size_t i = 0; i < r->n_peers; i++)
        if (r->peers[i].new_at == rw_raft_end(r))
            return true;
    return false;
}

static void change_unasked(struct rw_raft *r)
{
    const bool has_moved = differs(r, &r->settings.self);
    if (!(has_moved || can_pin_more(r) || is_record_awaited(r)) ||
        !rw_raft_is_due(r, r->update.next_us))
        return;
    r->update.next_us = r->now_us + r->settings.fetch_timeout_us;
    if (has_moved) {
        (void)rw_raft_change_update(r, &r->settings.self);
    } else {
        rw_raft_change_draft(r);
        (void)begin_change(r, r->settings.fetch_timeout_us, false);
    }
}

/* New disks vote only after a leader has filled them, so the next leader must not need them. */
static bool can_most_vote(struct rw_raft *r, const struct rw_raft_voters *next)
{
    size_t n = 0;
    for (size_t i = 0; i < next->n; i++) {
        const struct rw_raft_key key = next->items[i].key;
        const struct rw_raft_peer *p = rw_raft_peer_of(r, key);
        const bool is_joiner = !p && !rw_uuid_eq(key.directory, RW_RAFT_VACANT);
        n += rw_raft_is_self(r, key) || is_joiner || (p && p->can_vote);
    }
    return n >= rw_raft_majority(next);
}

/* Some may have fetched for the first time since the draft. */
static void name_disks(struct rw_raft *r, struct rw_raft_voters *next)
{
    for (size_t i = 0; i < next->n; i++) {
        struct rw_raft_key *key = &next->items[i].key;
        const struct rw_raft_peer *p = rw_raft_peer_of(r, *key);
        if (p && rw_uuid_is_zero(key->directory))
            *key = p->key;
    }
}

void rw_raft_change_poll(struct rw_raft *r, struct rw_raft_out *out)
{
    if (r->change.stage == RW_RAFT_NO_CHANGE && !rw_raft_is_alone(r))
        change_unasked(r);
    if (r->change.stage == RW_RAFT_NO_CHANGE)
        return;
    const bool waits = r->change.stage == RW_RAFT_CHANGE_WAITS;
    /* Thesis 4.1: only when the change before is committed. Its erratum of 2015: and a record of
     * this epoch, or a change of an earlier leader that this one lacks could still win. */
    if (waits && r->change.joiner.id < 0 && can_most_vote(r, &r->change.voters) &&
        r->log.voters_end <= r->committed && rw_raft_is_established(r)) {
        name_disks(r, &r->change.voters);
        r->change.stage = RW_RAFT_CHANGE_WRITTEN;
        rw_raft_act(out, RW_RAFT_WRITE_VOTERS);
    } else if (waits && r->change.voters.n < r->log.voters.n &&
               !rw_raft_lead_hears_most(r, &r->change.voters)) {
        rw_raft_change_end(r, RW_KERR_INVALID_REQUEST, too_few, out);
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
