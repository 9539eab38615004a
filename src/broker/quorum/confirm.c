/*
 * Confirms that this node still leads, for a read that must not be stale (Raft thesis 6.4). A
 * leader that is isolated or was paused learns only later that it has been replaced.
 *
 * A round ends when a majority of the voters has fetched twice in this epoch since it began. The
 * first fetch may have been delayed on its way, and the second follows the response to the first.
 * Requests that arrive during a round share the next one. Nothing is written.
 */
#include "broker/quorum/quorum_private.h"

enum { FETCHES_NEEDED = 2 };

/* The place among the voters of the sender of a valid Fetch; -1: it has none, or does not count. */
static int voter_place(const struct rw_quorum *q, const struct rw_fetch_request *in,
                       struct rw_raft_key key)
{
    if (rw_uuid_is_zero(key.directory) ||
        in->topics->partitions->current_leader_epoch != q->raft.ballot.epoch)
        return -1;
    for (size_t i = 0; i < q->raft.n_peers; i++)
        if (rw_raft_key_names(q->raft.log.voters.items[i].key, key) && q->raft.peers[i].new_at < 0)
            return (int)i;
    return -1;
}

static bool has_majority(const struct rw_quorum *q)
{
    const struct rw_raft_voters *voters = &q->raft.log.voters;
    size_t n = 0;
    for (size_t i = 0; i < voters->n; i++)
        n += voters->items[i].key.id == q->raft.settings.self.key.id ||
             q->confirm.fetches[i] >= FETCHES_NEEDED;
    return n >= rw_raft_majority(voters);
}

static void begin_round(struct rw_quorum *q)
{
    rw_list_push_all(&q->confirm.current, &q->confirm.next);
    memset(q->confirm.fetches, 0, sizeof(q->confirm.fetches));
    q->confirm.voters_end = q->raft.log.voters_end;
    if (has_majority(q)) {
        rw_controller_answer_all(&q->confirm.current, RW_OK);
        return;
    }
    q->held_until_us = 0; /* the waiting fetches are served again */
    rw_quorum_nudge(q);
}

void rw_quorum_respond_if_leader(struct rw_quorum *q, struct rw_controller_request *a)
{
    rw_list_push(&q->confirm.next, &a->link);
    if (rw_list_empty(&q->confirm.current))
        begin_round(q);
}

bool rw_quorum_confirm_by_fetch(struct rw_quorum *q, const struct rw_controller_request *fetch,
                                struct rw_raft_key sender)
{
    if (rw_list_empty(&q->confirm.current))
        return false;
    const int place = voter_place(q, fetch->base.body, sender);
    if (q->confirm.voters_end != q->raft.log.voters_end) /* the places have changed */
        begin_round(q);
    if (place < 0)
        return false;
    q->confirm.fetches[place] += fetch->until == 0; /* else it has been waiting here */
    if (has_majority(q)) {
        rw_controller_answer_all(&q->confirm.current, RW_OK);
        if (!rw_list_empty(&q->confirm.next))
            begin_round(q);
    }
    return q->confirm.fetches[place] < FETCHES_NEEDED;
}

void rw_quorum_cancel_confirmations(struct rw_quorum *q)
{
    rw_controller_answer_all(&q->confirm.current, RW_E_CLOSED);
    rw_controller_answer_all(&q->confirm.next, RW_E_CLOSED);
}
