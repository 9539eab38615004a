/* A node that does not lead, voter or not: finds the leader, and makes its log the leader's. */
#include "quorum/raft_private.h"

/* A connection that ends may have been idle for too long; if the next one fails too, nobody is
 * there. That is known in a millisecond, and time-outs remain for hosts that fall silent. */
enum { FAILURES_MAX = 2 };

static void lose_leader(struct rw_raft *r, struct rw_raft_out *out)
{
    if (r->followed.id != r->leader || r->followed.epoch != r->ballot.epoch) {
        r->followed.id = r->leader;
        r->followed.epoch = r->ballot.epoch;
        r->followed.heard_us = r->now_us;
    }
    if (rw_raft_elect_may_stand(r))
        rw_raft_elect_stand(r, out);
    else
        rw_raft_become(r, RW_RAFT_UNATTACHED, 0, out);
}

/* KIP-595: the first that the leader has named stands at once, the others after it. */
void rw_raft_follow_epoch_ended(struct rw_raft *r, const struct rw_raft_request *q)
{
    size_t place = 0;
    if (r->role != RW_RAFT_FOLLOWER || r->leader != q->from.key.id)
        return;
    while (place < q->n_successors && !rw_raft_is_self(r, q->successors[place]))
        place++;
    r->has_fetched = false;
    r->fetch = (struct rw_raft_line){.next_us = RW_RAFT_NEVER};
    r->deadline_us = r->now_us + (int64_t)place * r->settings.election_timeout_us / 4;
}

/* ---- asking ---- */

/* Any node that knows the leader names it in its answer to a fetch. */
void rw_raft_follow_search(struct rw_raft *r, struct rw_raft_out *out)
{
    const struct rw_raft_voters *voters = &r->log.voters, *seeds = &r->settings.seeds;
    const size_t n = voters->n + seeds->n;
    if (r->durable < rw_raft_end(r) || !rw_raft_is_free(r, &r->fetch))
        return;
    for (size_t tries = 0; tries < n; tries++) {
        const size_t i = r->next_seed++ % n;
        const struct rw_raft_voter *to =
            i < voters->n ? &voters->items[i] : &seeds->items[i - voters->n];
        if (to->key.id == r->settings.self.key.id)
            continue;
        r->asked_at = to->at;
        rw_raft_send(r, &r->fetch, RW_RAFT_FETCH, to, out);
        /* A voter that is gone must not hold up the search for longer than an election takes. */
        out->actions[out->n - 1].timeout_us =
            rw_min(r->settings.fetch_timeout_us, 2 * r->settings.election_timeout_us);
        return;
    }
}

void rw_raft_follow_poll(struct rw_raft *r, struct rw_raft_out *out)
{
    /* KIP-595: a fetch vouches for all below its offset. The leader is not to blame for the wait.
     */
    if (r->durable < rw_raft_end(r))
        return;
    if (rw_raft_is_due(r, r->deadline_us)) {
        lose_leader(r, out);
        return;
    }
    rw_raft_found_catch_up(r, out);
    const struct rw_raft_voter leader = {.key.id = r->leader, .at = r->leader_at};
    if (r->has_fetched && rw_raft_change_is_due(r) && rw_raft_is_free(r, &r->update))
        rw_raft_send(r, &r->update, RW_RAFT_UPDATE_VOTER, &leader, out);
    if (!rw_raft_is_free(r, &r->fetch))
        return;
    if (r->download.snapshot.end < 0) { /* the first fetch must not wait: see catch_up.c */
        rw_raft_send(r, &r->fetch, RW_RAFT_FETCH, &leader, out)->wait_us =
            r->has_fetched ? rw_raft_fetch_wait_us(r) : 0;
        return;
    }
    struct rw_raft_request *q = rw_raft_send(r, &r->fetch, RW_RAFT_FETCH_SNAPSHOT, &leader, out);
    q->mark = r->download.snapshot;
    q->position = r->download.position;
}

/* ---- taking ---- */

/* Paper 5.3, KIP-595: what is left may still differ, so a cut commits nothing. */
static void cut(struct rw_raft *r, struct rw_raft_mark diverging, struct rw_raft_out *out)
{
    const struct rw_raft_mark own = rw_raft_outline_end_of(&r->log, diverging.epoch);
    /* The end of an epoch that this log lacks may lie inside of a batch. The next fetch tells. */
    const int64_t end = own.epoch == diverging.epoch ? rw_min(diverging.end, own.end) : own.end;
    if (end < r->committed) {
        r->has_retired = true;
        rw_raft_act(out, RW_RAFT_LOST);
        return;
    }
    rw_raft_outline_cut(&r->log, end);
    rw_raft_match_peers(r);
    r->durable = end;
    rw_raft_act(out, RW_RAFT_CUT)->offset = end;
}

static void take_piece(struct rw_raft *r, const struct rw_raft_reply *a, struct rw_raft_out *out)
{
    if (a->position <= r->download.position || a->position > a->size) {
        rw_raft_follow_installed(r, NULL);
        return;
    }
    rw_raft_act(out, RW_RAFT_TAKE_PIECE)->offset = r->download.position;
    r->download.position = a->position;
    if (a->position == a->size)
        rw_raft_act(out, RW_RAFT_INSTALL);
}

static void take_fetched(struct rw_raft *r, const struct rw_raft_reply *a, struct rw_raft_out *out)
{
    r->leader_has_committed = -1;
    if (a->diverging.end >= 0) {
        cut(r, a->diverging, out);
    } else if (a->snapshot.epoch > r->ballot.epoch) { /* no leader can have that */
        rw_raft_back_off(r, &r->fetch);
    } else if (a->snapshot.end >= r->committed) {
        r->download.snapshot = a->snapshot;
        r->download.position = 0;
    } else if (a->snapshot.end >= 0) {
        r->has_retired = true;
        rw_raft_act(out, RW_RAFT_LOST);
    } else {
        /* Paper, figure 2: only as far as this log is known to be the leader's. */
        r->leader_has_committed = a->committed;
        rw_raft_commit(r, rw_min(a->committed, rw_raft_end(r)));
        if (a->below > rw_raft_end(r))
            rw_raft_act(out, RW_RAFT_TAKE_RECORDS);
        else
            r->fetch.pause_us = 0;
    }
}

void rw_raft_follow_written(struct rw_raft *r, bool is_done)
{
    rw_raft_commit(r, rw_min(r->leader_has_committed, rw_raft_end(r)));
    if (is_done)
        r->fetch.pause_us = 0;
    else
        rw_raft_back_off(r, &r->fetch);
}

/* KIP-630: a snapshot has only committed records. */
void rw_raft_follow_installed(struct rw_raft *r, const struct rw_raft_entry *snapshot)
{
    r->download.snapshot = RW_RAFT_NO_MARK;
    if (!snapshot) {
        rw_raft_back_off(r, &r->fetch);
        return;
    }
    rw_raft_outline_reset(&r->log, snapshot->mark, snapshot->voters);
    rw_raft_match_peers(r);
    r->durable = snapshot->mark.end;
    rw_raft_commit(r, snapshot->mark.end);
}

static void search_replied(struct rw_raft *r, const struct rw_raft_reply *a,
                           struct rw_raft_out *out)
{
    rw_raft_back_off(r, &r->fetch);
    if (a) /* without an error it is the leader itself, at an address that is known to work */
        rw_raft_learn(r, a->epoch, a->leader, a->error ? &a->leader_at : &r->asked_at, out);
}

void rw_raft_follow_replied(struct rw_raft *r, const struct rw_raft_reply *a,
                            struct rw_raft_out *out)
{
    if (r->role != RW_RAFT_FOLLOWER) {
        search_replied(r, a, out);
    } else if (!a) {
        if (++r->failures >= FAILURES_MAX)
            lose_leader(r, out);
    } else if (a->epoch > r->ballot.epoch) {
        rw_raft_learn(r, a->epoch, a->leader, &a->leader_at, out);
    } else if (a->error == RW_KERR_NOT_LEADER_OR_FOLLOWER ||
               a->error == RW_KERR_UNKNOWN_LEADER_EPOCH) {
        lose_leader(r, out); /* it has resigned or restarted */
    } else if (a->error) {
        rw_raft_follow_installed(r, NULL);
    } else {
        r->failures = 0;
        r->has_fetched = true;
        r->deadline_us = r->now_us + r->settings.fetch_timeout_us;
        r->followed.id = r->leader;
        r->followed.epoch = r->ballot.epoch;
        r->followed.heard_us = r->now_us;
        if (r->download.snapshot.end >= 0)
            take_piece(r, a, out);
        else
            take_fetched(r, a, out);
    }
}
