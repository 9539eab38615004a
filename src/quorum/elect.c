/*
 * Elections. A node first asks whether it would be elected (pre-vote, KIP-996), which changes
 * nothing anywhere; so one that was cut off or is merely slow unseats nobody.
 *
 * When a leader dies, all its followers notice at once. They do not split the votes, since of two
 * that ask each other only the one with the better log, or else the lower id, goes on.
 */
#include "quorum/raft_private.h"

/* Thesis 4.2.2: a node whose removal may not be committed can be the only one with the record of
 * it, and so the only one that can be elected. */
bool rw_raft_elect_may_stand(const struct rw_raft *r)
{
    if (r->has_retired || r->ballot.epoch >= INT32_MAX - 1 ||
        (r->is_new && !rw_raft_is_unfounded(r)))
        return false;
    return rw_raft_is_voter(r) || (r->log.voters_end > r->committed &&
                                   rw_raft_voters_have(&r->log.previous, r->settings.self.key));
}

void rw_raft_elect_stand(struct rw_raft *r, struct rw_raft_out *out)
{
    rw_raft_become(r, RW_RAFT_PROSPECTIVE, rw_raft_election_us(r), out);
}

static size_t count_votes(const struct rw_raft *r)
{
    size_t votes = 0;
    for (size_t i = 0; i < r->n_peers; i++)
        votes += r->peers[i].has_granted || rw_raft_is_self(r, r->log.voters.items[i].key);
    return votes;
}

bool rw_raft_elect_has_waited(struct rw_raft *r, int64_t wait_us)
{
    r->most_since_us = rw_min(r->most_since_us, r->now_us);
    return wait_us >= 0 && rw_raft_is_due(r, r->most_since_us + wait_us);
}

/* A disk that comes back from a snapshot looks whole. After a stop of all voters, it and a voter
 * that was behind would be a majority without the committed records. So the first election since a
 * start waits a little for every vote, and meanwhile the voter with the best log gets them. */
static bool has_won(struct rw_raft *r)
{
    const size_t votes = count_votes(r);
    if (rw_raft_is_unfounded(r))
        return rw_raft_found_is_agreed(r, votes);
    return votes >= rw_raft_majority(&r->log.voters) &&
           (r->has_known_leader || r->role == RW_RAFT_CANDIDATE || votes == r->n_peers ||
            rw_raft_elect_has_waited(r, r->settings.restart_wait_us));
}

static void ask_voters(struct rw_raft *r, struct rw_raft_out *out)
{
    for (size_t i = 0; i < r->n_peers; i++) {
        const struct rw_raft_voter *v = &r->log.voters.items[i];
        struct rw_raft_peer *p = &r->peers[i];
        if (v->key.id != r->settings.self.key.id && !p->has_granted && rw_raft_is_free(r, &p->line))
            rw_raft_send(r, &p->line, RW_RAFT_VOTE, v, out)->is_pre_vote =
                r->role == RW_RAFT_PROSPECTIVE;
    }
}

void rw_raft_elect_poll(struct rw_raft *r, struct rw_raft_out *out)
{
    if (has_won(r) && r->role == RW_RAFT_CANDIDATE) {
        r->has_known_leader = true;
        rw_raft_lead_begin(r, out);
    } else if (has_won(r) && r->is_new) {
        rw_raft_found_regain_vote(r, r->settings.self.key, out);
        rw_raft_become(r, RW_RAFT_UNATTACHED, 0, out);
    } else if (has_won(r)) {
        /* Paper 5.2: each candidacy has a new epoch, and the candidate's own vote. */
        rw_raft_save(r, (struct rw_raft_ballot){r->ballot.epoch + 1, r->settings.self.key}, out);
        rw_raft_become(r, RW_RAFT_CANDIDATE, rw_raft_election_us(r), out);
    } else if (rw_raft_is_due(r, r->deadline_us)) {
        /* An empty node that has waited to get its vote does not wait again for the same voters. */
        if (count_votes(r) < rw_raft_majority(&r->log.voters) &&
            (r->is_new || !rw_raft_is_unfounded(r)))
            r->most_since_us = RW_RAFT_NEVER;
        for (size_t i = 0; i < r->n_peers; i++)
            r->founding.has_agreed[i] = r->peers[i].has_granted;
        r->lost_elections += r->role == RW_RAFT_CANDIDATE && r->lost_elections < INT16_MAX;
        rw_raft_become(r, RW_RAFT_UNATTACHED, 1 + rw_raft_election_us(r) / 4, out);
    } else {
        ask_voters(r, out);
    }
}

void rw_raft_elect_replied(struct rw_raft *r, struct rw_raft_peer *p, const struct rw_raft_reply *a,
                           struct rw_raft_out *out)
{
    const int32_t epoch = r->ballot.epoch;
    /* Others go on naming a dead leader until they have noticed too. */
    const bool is_hearsay = a && a->epoch == r->followed.epoch && a->leader == r->followed.id &&
                            a->leader != p->key.id && a->epoch == epoch;
    rw_raft_back_off(r, &p->line);
    if (!a)
        return;
    r->founding.is_ruled_out |= a->knows_records;
    /* A new node asks only whether the others are empty. One that is new too grants nothing. */
    const bool agrees = a->is_granted || (r->is_new && a->is_empty && a->leader < 0);
    if (!a->error && agrees && a->epoch == epoch) {
        p->has_granted = r->founding.has_agreed[p - r->peers] = true;
        if (rw_raft_is_unfounded(r))
            p->key.directory = a->directory;
    } else if (!is_hearsay) {
        rw_raft_learn(r, a->epoch, a->leader, &a->leader_at, out);
    }
}

/* ---- voting ---- */

/* Paper 5.4.1: the later last epoch is the better log, and then the longer one. */
static int compare_with_own(const struct rw_raft *r, struct rw_raft_mark theirs)
{
    const struct rw_raft_mark own = rw_raft_outline_last(&r->log);
    if (theirs.epoch != own.epoch)
        return theirs.epoch > own.epoch ? 1 : -1;
    return (theirs.end > own.end) - (theirs.end < own.end);
}

/* The rival is up and has no leader either. */
static void ask_again(struct rw_raft *r, struct rw_raft_key rival)
{
    struct rw_raft_peer *p = rw_raft_peer_of(r, rival);
    if (p)
        p->line.next_us = r->now_us;
}

static bool grant_pre_vote(struct rw_raft *r, const struct rw_raft_request *q,
                           struct rw_raft_out *out)
{
    const int order = compare_with_own(r, q->mark);
    /* KIP-996: not while it has a leader that works. */
    if (r->role == RW_RAFT_LEADER || r->has_fetched)
        return false;
    if (r->role != RW_RAFT_PROSPECTIVE)
        return order >= 0;
    if (order > 0 || (order == 0 && q->from.key.id < r->settings.self.key.id)) {
        rw_raft_become(r, RW_RAFT_UNATTACHED, rw_raft_election_us(r) / 2, out);
        return true;
    }
    ask_again(r, q->from.key);
    return false;
}

static bool grant_vote(struct rw_raft *r, const struct rw_raft_request *q, struct rw_raft_out *out)
{
    /* Paper 5.2: one vote in an epoch, for whoever asks first. */
    if (r->ballot.vote.id >= 0)
        return rw_raft_key_names(r->ballot.vote, q->from.key);
    if (r->leader >= 0 || compare_with_own(r, q->mark) < 0)
        return false;
    rw_raft_save(r, (struct rw_raft_ballot){r->ballot.epoch, q->from.key}, out);
    rw_raft_become(r, RW_RAFT_UNATTACHED, rw_raft_election_us(r), out);
    return true;
}

/* Thesis 4.1: a node votes even if its own log does not make it, or the candidate, a voter. */
int16_t rw_raft_elect_asked(struct rw_raft *r, const struct rw_raft_request *q,
                            struct rw_raft_out *out)
{
    if (q->mark.end < 0 || q->mark.epoch < 0 || q->mark.epoch > q->epoch - !q->is_pre_vote)
        return RW_KERR_INVALID_REQUEST;
    rw_raft_learn(r, q->epoch, RW_RAFT_NOBODY, NULL, out);
    r->founding.is_ruled_out |= q->mark.end > 0;
    out->reply.knows_records = r->founding.is_ruled_out || rw_raft_end(r) > 0;
    out->reply.is_empty = rw_raft_end(r) == 0;
    out->reply.directory = r->settings.self.key.directory;
    /* KIP-853: the disk that was meant may have voted already. */
    if (q->to.id >= 0 && !rw_raft_is_self(r, q->to))
        return RW_KERR_INVALID_VOTER_KEY;
    if (r->is_new) { /* see found.c */
        if (out->reply.is_empty && q->mark.end == 0)
            ask_again(r, q->from.key);
        return 0;
    }
    out->reply.is_granted = q->is_pre_vote ? grant_pre_vote(r, q, out) : grant_vote(r, q, out);
    return 0;
}
