/*
 * The leader: answers fetches, and takes each as the word that the fetcher has all below it on its
 * disk (KIP-595). Voters get records at once, while the leader's own sync runs. Everybody else gets
 * only what is committed, and so never has to take anything back.
 */
#include "quorum/raft_private.h"

void rw_raft_lead_begin(struct rw_raft *r, struct rw_raft_out *out)
{
    const struct rw_raft_voters *founders = rw_raft_found_voters(r);
    bool granted[RW_RAFT_VOTERS_MAX] = {false};
    for (size_t i = 0; i < r->n_peers; i++)
        granted[i] = r->peers[i].has_granted;
    rw_raft_become(r, RW_RAFT_LEADER, 0, out);
    for (size_t i = 0; i < r->n_peers; i++)
        r->peers[i].has_granted = granted[i];
    r->leader = r->settings.self.key.id;
    r->leader_at = r->settings.self.at;
    r->lost_elections = 0;
    r->newcomers = (struct rw_raft_newcomers){0};
    r->epoch_start = rw_raft_end(r);
    /* Paper 8: a first record of its own, which commits all before it. */
    rw_raft_act(out, RW_RAFT_WRITE_EPOCH)->voters = founders;
}

static int64_t end_of_voter(const struct rw_raft *r, size_t i)
{
    if (r->peers[i].new_at >= 0)
        return -1;
    return rw_raft_is_self(r, r->log.voters.items[i].key) ? r->durable : r->peers[i].end;
}

void rw_raft_lead_commit(struct rw_raft *r)
{
    int64_t ends[RW_RAFT_VOTERS_MAX] = {0};
    for (size_t i = 0; i < r->n_peers; i++)
        ends[i] = end_of_voter(r, i);
    for (size_t i = 0; i < r->n_peers; i++) {
        const int64_t end = ends[i];
        size_t have = 0;
        for (size_t k = 0; k < r->n_peers; k++)
            have += ends[k] >= end;
        /* Paper 5.4.2, figure 8: copies are counted only for records of the leader's own epoch. */
        if (have >= rw_raft_majority(&r->log.voters) && end > r->epoch_start)
            rw_raft_commit(r, end);
    }
}

/* KIP-595: it names the others, best log first, so that one stands without a time-out. */
void rw_raft_lead_resign(struct rw_raft *r, struct rw_raft_out *out)
{
    size_t order[RW_RAFT_VOTERS_MAX], n = 0;
    for (size_t i = 0; i < r->n_peers; i++) {
        if (r->peers[i].key.id == r->settings.self.key.id)
            continue;
        size_t at = n++;
        for (; at > 0 && r->peers[order[at - 1]].end < r->peers[i].end; at--)
            order[at] = order[at - 1];
        order[at] = i;
    }
    for (size_t i = 0; i < n; i++) {
        struct rw_raft_request *q =
            rw_raft_send(r, NULL, RW_RAFT_END_EPOCH, &r->log.voters.items[order[i]], out);
        for (; q->n_successors < n; q->n_successors++)
            q->successors[q->n_successors] = r->log.voters.items[order[q->n_successors]].key;
    }
    rw_raft_become(r, RW_RAFT_UNATTACHED, rw_raft_election_us(r), out);
}

bool rw_raft_lead_has_heard_most(const struct rw_raft *r, const struct rw_raft_voters *voters,
                                 int64_t since_us)
{
    size_t heard = 0;
    for (size_t i = 0; i < r->n_peers; i++) {
        const struct rw_raft_key key = r->log.voters.items[i].key;
        if (rw_raft_voter_of(voters, key.id) && r->peers[i].new_at < 0)
            heard += rw_raft_is_self(r, key) || r->peers[i].heard_us > since_us;
    }
    return heard >= rw_raft_majority(voters);
}

bool rw_raft_lead_hears_most(const struct rw_raft *r, const struct rw_raft_voters *voters)
{
    return rw_raft_lead_has_heard_most(r, voters, r->now_us - r->settings.fetch_timeout_us * 3 / 2);
}

/* KIP-595: voters that do not fetch are told who leads. */
static void announce(struct rw_raft *r, struct rw_raft_out *out)
{
    for (size_t i = 0; i < r->n_peers; i++) {
        struct rw_raft_peer *p = &r->peers[i];
        if (p->key.id == r->settings.self.key.id || !rw_raft_is_free(r, &p->line))
            continue;
        rw_raft_send(r, &p->line, RW_RAFT_BEGIN_EPOCH, &r->log.voters.items[i], out);
        p->line.next_us = r->now_us + r->settings.fetch_timeout_us / 2;
    }
}

void rw_raft_lead_poll(struct rw_raft *r, struct rw_raft_out *out)
{
    rw_raft_lead_commit(r);
    const bool are_voters_committed = r->log.voters_end <= r->committed;
    if (r->change.stage == RW_RAFT_CHANGE_WRITTEN && are_voters_committed)
        rw_raft_change_end(r, 0, NULL, out);
    /* Thesis 4.2.2: a leader that has removed itself leads until that is committed. Thesis 6.2:
     * one that most voters do not reach gives way, so that its brokers look for another. */
    if ((!rw_raft_is_voter(r) && are_voters_committed) ||
        !rw_raft_lead_hears_most(r, &r->log.voters)) {
        rw_raft_lead_resign(r, out);
        return;
    }
    announce(r, out);
    if (!rw_raft_catch_up_write(r, out))
        rw_raft_change_poll(r, out);
}

/* ---- fetches ---- */

/* Paper 5.3: two logs that have a record of the same epoch at the same offset are the same up to
 * there. True: the fetcher's log is a beginning of this one. */
static bool goes_on(const struct rw_raft_outline *log, struct rw_raft_mark from,
                    struct rw_raft_reply *reply)
{
    const struct rw_raft_mark common =
        rw_raft_outline_end_of(log, from.epoch < 0 ? INT32_MAX : from.epoch);
    /* KIP-630: what it lacks, or what would show where the logs part, is only in the snapshot. */
    if (log->snapshot.end > 0 && (from.end == 0 || from.end < log->start || common.end < 0)) {
        reply->snapshot = log->snapshot;
        return false;
    }
    if (from.end == 0 || ((from.epoch < 0 || from.epoch == common.epoch) && from.end <= common.end))
        return true;
    reply->diverging = common;
    return false;
}

void rw_raft_read(const struct rw_raft *r, struct rw_raft_mark from,
                  struct rw_raft_reply *ret_reply)
{
    rw_raft_blank_reply(r, ret_reply);
    ret_reply->leader = r->leader;
    ret_reply->leader_at = r->leader_at;
    ret_reply->committed = r->committed;
    if (goes_on(&r->log, from, ret_reply))
        ret_reply->below = r->committed;
}

/* The voter that a fetch comes from, or NULL. */
static struct rw_raft_peer *hear_voter(struct rw_raft *r, const struct rw_raft_request *q,
                                       bool is_repeat)
{
    struct rw_raft_peer *p = rw_raft_peer_of(r, q->from.key);
    if (!p || q->epoch < 0 || q->mark.epoch < 0 || p->key.id == r->settings.self.key.id)
        return NULL;
    if (is_repeat)
        return p;
    if (!rw_uuid_eq(p->key.directory, q->from.key.directory))
        p->end = -1;
    p->key = q->from.key;
    p->heard_us = p->fetched_us = r->now_us;
    p->line.pause_us = 0;
    p->line.next_us = r->now_us + r->settings.fetch_timeout_us / 2;
    return p;
}

/* A new node that has records cannot be elected, and prevents another bootstrap (found.c). If
 * only new nodes had records, nobody could ever lead. So while a power cut could take all of the
 * leader's log, new nodes get no records, and no other node is told to truncate its own. The
 * voters that elected the leader are not new, and do not wait for its disk. */
static bool must_await_first_sync(const struct rw_raft *r, bool is_new, bool is_in_line)
{
    return r->durable == 0 && r->committed == 0 && (is_new || !is_in_line);
}

int16_t rw_raft_lead_fetched(struct rw_raft *r, const struct rw_raft_request *q, bool is_repeat,
                             struct rw_raft_out *out)
{
    struct rw_raft_reply *reply = &out->reply;
    if (q->mark.end < 0)
        return RW_KERR_INVALID_REQUEST;
    struct rw_raft_peer *voter = hear_voter(r, q, is_repeat);
    if (!is_repeat)
        rw_raft_catch_up_fetched(r, voter, q);
    const bool is_in_line = goes_on(&r->log, q->mark, reply);
    if (voter && is_in_line && !is_repeat) {
        voter->end = q->mark.end;
        rw_raft_lead_commit(r);
    }
    /* A new leader may know less of what is committed than its followers do. */
    const int64_t committed = rw_raft_is_established(r) ? r->committed : -1;
    reply->committed = rw_raft_catch_up_may_end(r, voter, q) ? committed : -1;
    if (must_await_first_sync(r, q->is_new, is_in_line))
        reply->diverging = RW_RAFT_NO_MARK;
    else if (is_in_line)
        reply->below = voter ? rw_raft_end(r) : committed;
    else
        return 0;
    bool has_news = reply->below > q->mark.end;
    int64_t wait_us = q->wait_us;
    if (voter) {
        has_news |= reply->committed > voter->told; /* KIP-1166 */
        has_news |= is_repeat && r->change.stage == RW_RAFT_CHANGE_WAITS && !voter->can_vote;
        voter->told = reply->committed;
        wait_us = rw_min(wait_us, rw_raft_fetch_wait_us(r));
    } else if (r->change.stage == RW_RAFT_CHANGE_WAITS &&
               rw_raft_key_names(r->change.joiner, q->from.key)) {
        /* Thesis 4.2.1: it has caught up. A fetch that has waited does not show that it lives. */
        if (is_in_line && !is_repeat && !has_news && !q->is_new)
            r->change.joiner.id = RW_RAFT_NOBODY;
        has_news |= is_repeat;
    }
    if (!has_news && wait_us > 0)
        out->hold_us = r->now_us + wait_us;
    return 0;
}

int16_t rw_raft_lead_snapshot_fetched(struct rw_raft *r, const struct rw_raft_request *q)
{
    const struct rw_raft_mark own = r->log.snapshot;
    (void)hear_voter(r, q, false);
    return own.end > 0 && own.end == q->mark.end && own.epoch == q->mark.epoch
               ? 0
               : RW_KERR_SNAPSHOT_NOT_FOUND;
}
