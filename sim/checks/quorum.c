/* An offset and an epoch name a record and all before it, so no record is read here. */
#include "sim/checks/quorum.h"

#include <inttypes.h>
#include "base/order.h"
#include "broker/controller/controller_private.h"

static struct {
    struct rw_raft_mark committed; /* the last record that a leader has committed */
    int32_t epoch;                 /* the highest that had a leader */
    int leader, incarnation;
    struct rw_raft_mark written[RW_SIM_NODES + 1], durable[RW_SIM_NODES + 1]; /* by node */
    int64_t kept[RW_SIM_NODES + 1]; /* by node: below this, committed and durable */
} seen;

void rw_sim_quorum_checks_begin(void)
{
    memset(&seen, 0, sizeof(seen));
}

static const struct rw_raft *machine_of(const struct rw_shard *s)
{
    return s && s->index == 0 && s->broker->controller ? &s->broker->controller->quorum.raft : NULL;
}

static bool has_committed(const struct rw_raft *r)
{
    const struct rw_raft_mark own = rw_raft_outline_end_of(&r->log, seen.committed.epoch);
    return r->log.snapshot.end >= seen.committed.end ||
           (own.epoch == seen.committed.epoch && own.end >= seen.committed.end);
}

static bool reaches(struct rw_raft_mark a, struct rw_raft_mark b)
{
    return a.epoch != b.epoch ? a.epoch > b.epoch : a.end >= b.end;
}

static void note_log(int node, const struct rw_raft *r)
{
    const struct rw_raft_mark last = rw_raft_outline_last(&r->log);
    /* A vote counts as the beginning of its epoch: who forgets it may vote again. */
    const struct rw_raft_mark own =
        last.epoch < r->ballot.epoch ? (struct rw_raft_mark){0, r->ballot.epoch} : last;
    if (reaches(own, seen.written[node]))
        seen.written[node] = own;
    if (r->durable == last.end)
        seen.durable[node] = last;
    seen.kept[node] = rw_max(seen.kept[node], rw_min(r->committed, r->durable));
}

bool rw_sim_quorum_has_committed(int node, int64_t below)
{
    return seen.kept[node] >= below;
}

bool rw_sim_quorum_can_spare(int node)
{
    int others = 0;
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        others +=
            id != node && rw_sim_is_controller(id) && reaches(seen.durable[id], seen.written[node]);
    return !rw_sim_is_controller(node) || others > rw_sim_plan.n_voters / 2;
}

void rw_sim_check_controller(const struct rw_sim_node *n, const struct rw_shard *s)
{
    const struct rw_raft *r = machine_of(s);
    if (r && r->log.n_epochs)
        note_log(n->id, r);
    if (!r || r->role != RW_RAFT_LEADER || r->ballot.epoch < seen.epoch)
        return;
    /* A sole voter's vote is its epoch's first record. Before that is durable it commits nothing,
     * and gives nobody a record. */
    if (rw_raft_outline_last(&r->log).epoch < r->ballot.epoch ||
        (rw_raft_is_alone(r) && r->durable <= r->epoch_start))
        return;
    if (r->ballot.epoch > seen.epoch)
        rw_sim_tell("leads the quorum of %zu in epoch %d, from %" PRId64, r->log.voters.n,
                    r->ballot.epoch, r->epoch_start);
    RW_SIM_CHECK(
        r->ballot.epoch > seen.epoch ||
            (seen.leader == n->id && (seen.incarnation == n->incarnation || r->settings.resumes)),
        "two leaders: a process of node %d has led the quorum in epoch %d too", seen.leader,
        seen.epoch);
    RW_SIM_CHECK(has_committed(r),
                 "lost: the quorum's leader lacks committed records below %" PRId64,
                 seen.committed.end);
    RW_SIM_CHECK(r->log.voters_end < 0 || s->broker->controller->quorum.store.quorum[1].n > 0,
                 "lost: the leader's next snapshot would lack the voters");
    seen.epoch = r->ballot.epoch;
    seen.leader = n->id;
    seen.incarnation = n->incarnation;
    if (rw_raft_is_established(r) && r->committed > seen.committed.end)
        seen.committed = (struct rw_raft_mark){r->committed, r->ballot.epoch};
}

const char *rw_sim_why_quorum_unsettled(void)
{
    bool has_leader = false;
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++) {
        const struct rw_raft *r = machine_of(rw_sim_node(id)->shards[0]);
        if (r && r->committed < seen.committed.end)
            return "a controller is behind the quorum's leader";
        has_leader |= r && rw_raft_is_established(r) && r->committed == rw_raft_end(r);
    }
    return has_leader ? NULL : "the quorum has no leader whose log is committed";
}
