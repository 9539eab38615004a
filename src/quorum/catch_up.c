/*
 * When a leader lets a new node finish catching up. The node votes once it has reached the commit
 * offset of a fetch response (found.c), so that offset must cover all that the node has lost.
 *
 * The leader may have been replaced without knowing it, and its successor may have made the node a
 * voter. So it withholds the offset until the others have committed a record that was written after
 * the node's first fetch. Each first fetch may follow another loss, and starts the wait again.
 *
 * A fetch that the node sent before its loss can arrive late, and then says that it is not new.
 * That is true only of that fetch, and never of another one that the leader has counted or holds.
 */
#include "base/assert.h"
#include "quorum/raft_private.h"

static bool is_entry_of(const struct rw_raft_newcomer *n, struct rw_raft_key key)
{
    return n->new_at > 0 && n->key.id == key.id && rw_uuid_eq(n->key.directory, key.directory);
}

/* No other node can be elected. */
static bool is_only_possible_leader(const struct rw_raft *r)
{
    return rw_raft_is_alone(r) && r->log.voters_end <= r->committed;
}

/* change.c writes the record that a new voter waits for, if the voters are in the log. */
static bool is_from_new_voter(const struct rw_raft *r, const struct rw_raft_request *q)
{
    return q->is_new && r->log.voters_end >= 0;
}

/* A node lets a fetch wait only after this leader has answered an earlier one (follow.c). The
 * offset would not tell: the node may have copied some records from another leader before. */
static bool is_first_fetch(const struct rw_raft_request *q)
{
    return q->wait_us == 0;
}

/* A new voter counts for no majority. */
static void note_voter(const struct rw_raft *r, struct rw_raft_peer *p,
                       const struct rw_raft_request *q)
{
    p->can_vote = !q->is_new;
    if (p->new_at >= 0 && !is_from_new_voter(r, q))
        p->end = -1;
    if (!is_from_new_voter(r, q))
        p->new_at = -1;
    else if (is_first_fetch(q))
        p->new_at = RW_RAFT_NEVER;
    else if (p->new_at < 0 || p->new_at == RW_RAFT_NEVER)
        p->new_at = rw_raft_end(r);
}

/* A node that finds the table full, or whose entry is reused, gets an entry at a later fetch. */
static void note_observer(struct rw_raft *r, const struct rw_raft_request *q)
{
    const bool is_copying = q->is_new && !is_first_fetch(q) && !is_only_possible_leader(r);
    struct rw_raft_newcomer *oldest = r->newcomers.items;
    for (size_t i = 0; i < RW_COUNT(r->newcomers.items); i++) {
        struct rw_raft_newcomer *n = &r->newcomers.items[i];
        if (is_entry_of(n, q->from.key)) {
            n->new_at = is_copying ? n->new_at : 0;
            return;
        }
        oldest = n->new_at < oldest->new_at ? n : oldest;
    }
    if (is_copying && oldest->new_at < r->committed)
        *oldest = (struct rw_raft_newcomer){q->from.key, rw_raft_end(r)};
}

void rw_raft_catch_up_fetched(struct rw_raft *r, struct rw_raft_peer *voter,
                              const struct rw_raft_request *q)
{
    if (voter)
        note_voter(r, voter, q);
    else
        note_observer(r, q);
}

bool rw_raft_catch_up_may_end(const struct rw_raft *r, const struct rw_raft_peer *voter,
                              const struct rw_raft_request *q)
{
    if (voter)
        return voter->new_at < 0 ? !is_from_new_voter(r, q) : voter->new_at < r->committed;
    if (!q->is_new || is_only_possible_leader(r))
        return true;
    for (size_t i = 0; i < RW_COUNT(r->newcomers.items); i++)
        if (is_entry_of(&r->newcomers.items[i], q->from.key))
            return r->newcomers.items[i].new_at < r->committed;
    return false;
}

/* The LeaderChange record is repeated. Unlike a Voters record, it is valid in a static quorum, and
 * while a change of the voters waits for this very node. */
bool rw_raft_catch_up_write(struct rw_raft *r, struct rw_raft_out *out)
{
    bool is_awaited = false;
    for (size_t i = 0; i < RW_COUNT(r->newcomers.items); i++)
        is_awaited |= r->newcomers.items[i].new_at == rw_raft_end(r);
    /* A failed write would fail a change that may still commit. */
    if (!is_awaited || r->change.stage == RW_RAFT_CHANGE_WRITTEN ||
        !rw_raft_is_free(r, &r->newcomers.write))
        return false;
    rw_raft_back_off(r, &r->newcomers.write);
    rw_raft_act(out, RW_RAFT_WRITE_EPOCH);
    return true;
}
