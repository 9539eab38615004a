/*
 * New disks. A node cannot tell from its empty folder whether the cluster is new or its disk is.
 * If it is the disk, the votes and records that are gone may have been part of a majority.
 *
 * So a new node neither votes nor becomes a candidate. It gets its vote only from responses to
 * requests that it has sent since its start, which tell the epoch and the log as they are after
 * the loss. A request that it receives proves nothing: it may be older than the cluster.
 *
 *   it asks      the response                                  so
 *   a leader     has a commit offset that covers the loss      it votes once it has copied that
 *                (catch_up.c)
 *   the voters   of each says that its log is empty            nothing was lost: it votes
 *
 * A node whose log is empty needs the same number of voters first to get its vote, and then to win
 * the election that bootstraps the cluster:
 *
 *   all                                       at once
 *   most, and nobody has told of records      after settings.founding_wait_us, if that is set
 */
#include "quorum/raft_private.h"
#include "quorum/stored.h"

void rw_raft_recall(struct rw_raft *r, bool is_new, int64_t committed)
{
    /* A log that ends below what it had committed has lost records, like a new one. */
    r->is_new = is_new || committed > rw_raft_end(r);
    rw_raft_commit(r, rw_min(committed, rw_raft_end(r)));
}

/* Copying records removes the evidence of a loss before the node has caught up. */
bool rw_raft_must_store_at_start(const struct rw_raft *r, bool was_new)
{
    return r->is_new && !was_new;
}

struct rw_raft_stored rw_raft_to_store(const struct rw_raft *r)
{
    /* A sole voter stores no commit offset: nobody could tell it to truncate its log. */
    const int64_t committed = rw_raft_is_alone(r) ? 0 : rw_min(r->committed, r->durable);
    return (struct rw_raft_stored){r->ballot, r->is_new, committed};
}

/* A node that kafka-storage has given its voters was told that the cluster is new. */
bool rw_raft_is_unfounded(const struct rw_raft *r)
{
    return rw_raft_end(r) == 0 && r->log.voters_end < 0;
}

bool rw_raft_found_is_agreed(struct rw_raft *r, size_t votes)
{
    if (votes == r->n_peers)
        return true;
    return votes >= rw_raft_majority(&r->log.voters) && !r->founding.is_ruled_out &&
           rw_raft_elect_has_waited(r, r->settings.founding_wait_us);
}

const struct rw_raft_voters *rw_raft_found_voters(struct rw_raft *r)
{
    if (!rw_raft_is_unfounded(r) || r->n_peers == 1)
        return NULL;
    /* A voter that does not name its disk is Apache Kafka. */
    for (size_t i = 0; i < r->n_peers; i++)
        if (r->peers[i].has_granted && rw_uuid_is_zero(r->peers[i].key.directory))
            return NULL;
    rw_raft_change_draft(r);
    return &r->change.voters;
}

/* Its old disk may have voted in this epoch, so that vote counts as given. */
void rw_raft_found_regain_vote(struct rw_raft *r, struct rw_raft_key given_to,
                               struct rw_raft_out *out)
{
    const bool may_have_voted = r->ballot.epoch > 0 && r->ballot.vote.id < 0;
    r->is_new = false;
    rw_raft_save(
        r, (struct rw_raft_ballot){r->ballot.epoch, may_have_voted ? given_to : r->ballot.vote},
        out);
}

void rw_raft_found_catch_up(struct rw_raft *r, struct rw_raft_out *out)
{
    if (r->is_new && r->has_fetched && r->leader_has_committed >= 0 &&
        r->committed >= r->leader_has_committed)
        rw_raft_found_regain_vote(r, (struct rw_raft_key){.id = r->leader}, out);
}
