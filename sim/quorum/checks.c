/* The checks know what no node does: all disks, and all that was ever said. */
#include "sim/quorum/checks.h"

#include <inttypes.h>

static struct {
    const struct rw_qsim_batch *committed;
    int32_t committed_in; /* the epoch */
    struct rw_qsim_disk lost_disk;
    struct {
        int8_t node;
        int16_t incarnation;
    } leaders[RW_QSIM_EPOCHS];
    struct {
        int32_t epoch; /* the highest that it has named */
        int64_t committed;
        const struct rw_qsim_batch *owed; /* committed when its disk was lost, until it votes */
        int incarnation;
        int8_t votes[RW_QSIM_EPOCHS];
    } nodes[RW_QSIM_NODES + 1];
} seen;

void rw_qsim_checks_begin(const struct rw_qsim_batch *first)
{
    memset(&seen, 0, sizeof(seen));
    seen.committed = first;
}

const struct rw_qsim_batch *rw_qsim_committed(void)
{
    return seen.committed;
}

void rw_qsim_disk_is_lost(const struct rw_qsim_disk *d)
{
    seen.lost_disk = *d;
    memset(&seen.nodes[d->key.id], 0, sizeof(seen.nodes[0]));
    seen.nodes[d->key.id].owed = seen.committed;
}

void rw_qsim_disk_is_rolled_back(const struct rw_qsim_disk *d)
{
    rw_qsim_disk_is_lost(d);
    seen.nodes[d->key.id].owed = NULL;
}

/* ---- messages ---- */

static void check_epoch(const struct rw_qsim_node *n, int32_t epoch)
{
    RW_SIM_CHECK(epoch < RW_QSIM_EPOCHS, "spin: epoch %d", epoch);
    if (epoch > seen.nodes[n->id].epoch)
        seen.nodes[n->id].epoch = epoch;
}

static void check_vote(const struct rw_qsim_node *n, int32_t epoch, int candidate)
{
    RW_SIM_CHECK(n->disk.state.ballot.epoch > epoch || (n->disk.state.ballot.epoch == epoch &&
                                                        n->disk.state.ballot.vote.id == candidate),
                 "acknowledged early: its vote in epoch %d is not on its disk", epoch);
    int8_t *vote = &seen.nodes[n->id].votes[epoch];
    RW_SIM_CHECK(!*vote || *vote == candidate, "two votes: for %d and for %d in epoch %d", *vote,
                 candidate, epoch);
    *vote = (int8_t)candidate;
}

void rw_qsim_check_request(const struct rw_qsim_node *n, const struct rw_raft_request *q)
{
    check_epoch(n, q->epoch);
    if (q->kind == RW_RAFT_VOTE && !q->is_pre_vote)
        check_vote(n, q->epoch, n->id);
}

void rw_qsim_check_reply(const struct rw_qsim_node *n, const struct rw_qsim_message *m)
{
    check_epoch(n, m->reply.epoch);
    if (m->reply.is_granted && !m->request.is_pre_vote)
        check_vote(n, m->reply.epoch, m->asker);
}

/* ---- logs ---- */

/* A leader that has been replaced may still cut records from a node that has not been counted for
 * them, though they are committed by now. */
void rw_qsim_check_replacement(const struct rw_qsim_node *n, const struct rw_qsim_batch *next)
{
    const int64_t end = n->raft.ballot.epoch < seen.committed_in ? seen.nodes[n->id].committed
                                                                 : seen.committed->mark.end;
    const struct rw_qsim_batch *had = rw_qsim_batch_at(n->disk.durable, end);
    while (!rw_qsim_log_has(seen.committed, had))
        had = had->before;
    RW_SIM_CHECK(rw_qsim_log_has(next, had),
                 "lost: it gives up committed records between %" PRId64 " and %" PRId64,
                 next->mark.end, had->mark.end);
}

static bool counts_for(const struct rw_qsim_disk *d, const struct rw_raft_voters *voters,
                       const struct rw_qsim_batch *b)
{
    return d->durable && rw_raft_voters_have(voters, d->key) && rw_qsim_log_has(d->durable, b);
}

static void check_commit(const struct rw_qsim_node *n, const struct rw_qsim_batch *b)
{
    const struct rw_raft_voters *voters = &n->raft.log.voters, *before = &n->raft.log.previous;
    size_t copies = counts_for(&seen.lost_disk, voters, b);
    size_t copies_before = counts_for(&seen.lost_disk, before, b);
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++) {
        copies += counts_for(&rw_qsim_node(id)->disk, voters, b);
        copies_before += counts_for(&rw_qsim_node(id)->disk, before, b);
    }
    /* The step that has committed it may have written new voters too. */
    RW_SIM_CHECK(copies >= rw_raft_majority(voters) || (b->mark.end < n->raft.log.voters_end &&
                                                        copies_before >= rw_raft_majority(before)),
                 "committed early: %zu of %zu voters have synced up to %" PRId64, copies, voters->n,
                 b->mark.end);
    rw_sim_tell("commits up to %" PRId64, b->mark.end);
    seen.committed = b;
    if (n->raft.ballot.epoch > seen.committed_in)
        seen.committed_in = n->raft.ballot.epoch;
}

static void check_committed(const struct rw_qsim_node *n)
{
    const int64_t end = n->raft.committed;
    const struct rw_qsim_batch *b = rw_qsim_batch_at(n->disk.last, end);
    RW_SIM_CHECK(b->mark.end == end, "gap: no batch ends at %" PRId64 ", which is committed", end);
    RW_SIM_CHECK(rw_qsim_log_has(seen.committed, b) || rw_qsim_log_has(b, seen.committed),
                 "changed: it has other records below %" PRId64 " than were committed", end);
    if (end > seen.committed->mark.end)
        check_commit(n, b);
}

/* ---- nodes ---- */

static void check_leader(const struct rw_qsim_node *n)
{
    const int32_t epoch = n->raft.ballot.epoch;
    check_epoch(n, epoch);
    if (!seen.leaders[epoch].node) {
        rw_sim_tell("leads in epoch %d", epoch);
        seen.leaders[epoch].node = (int8_t)n->id;
        seen.leaders[epoch].incarnation = (int16_t)n->incarnation;
    }
    RW_SIM_CHECK(seen.leaders[epoch].node == n->id &&
                     seen.leaders[epoch].incarnation == n->incarnation,
                 "two leaders: a process of node %d has led in epoch %d too",
                 seen.leaders[epoch].node, epoch);
    RW_SIM_CHECK(epoch < seen.committed_in || rw_qsim_log_has(n->disk.last, seen.committed),
                 "lost: the leader of epoch %d lacks committed records below %" PRId64, epoch,
                 seen.committed->mark.end);
}

/* The loss itself would need further faults, which few seeds have. */
static void check_regained_vote(const struct rw_qsim_node *n)
{
    const struct rw_qsim_batch *owed = seen.nodes[n->id].owed;
    if (!owed || n->raft.is_new)
        return;
    RW_SIM_CHECK(rw_qsim_log_has(n->disk.durable, owed),
                 "lost: it may vote, and lacks committed records below %" PRId64, owed->mark.end);
    seen.nodes[n->id].owed = NULL;
}

static bool has_voters_of_log(const struct rw_qsim_node *n)
{
    const struct rw_raft_voters *due = n->disk.last->voters, *own = &n->raft.log.voters;
    if (!due)
        return n->raft.log.voters_end < 0;
    for (size_t i = 0; i < due->n; i++)
        if (due->items[i].key.id != own->items[i].key.id)
            return false;
    return due->n == own->n;
}

void rw_qsim_check_node(const struct rw_qsim_node *n)
{
    const struct rw_raft *r = &n->raft;
    const struct rw_raft_mark own = rw_raft_outline_last(&r->log), due = n->disk.last->mark;
    RW_SIM_CHECK(own.end == due.end && own.epoch == due.epoch && has_voters_of_log(n),
                 "gap: the machine does not know its log, which ends at %" PRId64, due.end);
    RW_SIM_CHECK(r->ballot.epoch >= seen.nodes[n->id].epoch,
                 "taken back: it was in epoch %d, and is in %d", seen.nodes[n->id].epoch,
                 r->ballot.epoch);
    if (r->role == RW_RAFT_LEADER)
        check_leader(n);
    check_regained_vote(n);
    const bool is_same_run = seen.nodes[n->id].incarnation == n->incarnation;
    if (is_same_run && r->committed == seen.nodes[n->id].committed)
        return;
    RW_SIM_CHECK(!is_same_run || r->committed > seen.nodes[n->id].committed,
                 "taken back: only what lies below %" PRId64 " is committed", r->committed);
    seen.nodes[n->id].incarnation = n->incarnation;
    seen.nodes[n->id].committed = r->committed;
    check_committed(n);
}
