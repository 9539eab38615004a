/* Each seed leaves some kinds out. Many blows wait for a node to vote, lead, cut or change. */
#include "sim/quorum/storm.h"

#include "base/assert.h"
#include "sim/quorum/checks.h"

static struct {
    struct rw_sim_event blow, aimed_blow, write, change;
    struct rw_qsim_node *target;          /* of the aimed blow */
    uint64_t kinds;                       /* a bit for each row of blows[] */
    int64_t blow_us, write_us, change_us; /* between two, at most */
    unsigned aim_percent;
    /* One node at most loses its disk or its address, and then there are three voters at least:
     * otherwise the quorum could be stuck with good reason. */
    bool may_displace;
    size_t voters_min;
} storm;

static struct rw_qsim_node *any_node(void)
{
    return rw_qsim_node(1 + rw_sim_below(rw_qsim_plan.n_nodes));
}

struct rw_qsim_node *rw_qsim_leader(void)
{
    struct rw_qsim_node *leader = NULL;
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++) {
        struct rw_qsim_node *n = rw_qsim_node(id);
        if (rw_qsim_leads(n) && (!leader || n->raft.ballot.epoch > leader->raft.ballot.epoch))
            leader = n;
    }
    return leader;
}

static int64_t in_a_while_us(void)
{
    const int64_t us = rw_qsim_plan.timeout_us;
    return rw_sim_now_us() +
           (rw_sim_chance(30) ? rw_sim_spread(100, us) : rw_sim_between(us / 2, 5 * us));
}

/* ---- faults ---- */

static void kill_node(struct rw_qsim_node *n)
{
    rw_qsim_node_kill(n, false);
}

static void cut_power(struct rw_qsim_node *n)
{
    rw_qsim_node_kill(n, true);
}

static void cut_all_power(struct rw_qsim_node *n)
{
    (void)n;
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++)
        cut_power(rw_qsim_node(id));
}

static void die_between_actions(struct rw_qsim_node *n)
{
    n->dies_at = (int)rw_sim_spread(1, 30);
}

static void stop_node(struct rw_qsim_node *n)
{
    rw_qsim_node_ask(n, RW_RAFT_RETIRE, NULL);
    kill_node(n);
}

static void resign(struct rw_qsim_node *n)
{
    rw_qsim_node_ask(n, RW_RAFT_RESIGN, NULL);
}

static void pause_node(struct rw_qsim_node *n)
{
    n->process.paused_until_us = in_a_while_us();
    rw_sim_tell("node %d is paused until %.3f", n->id, (double)n->process.paused_until_us / 1e6);
}

static void cut_way(int from, int to, int64_t until_us)
{
    rw_sim_tell("the way from %d to %d is cut until %.3f", from, to, (double)until_us / 1e6);
    rw_qsim_weather.cut_until_us[from][to] = until_us;
}

/* side: a bit for each node. */
static void cut_off(uint64_t side, bool inward, bool outward)
{
    const int64_t until_us = in_a_while_us();
    for (int from = 1; from <= rw_qsim_plan.n_nodes; from++)
        for (int to = 1; to <= rw_qsim_plan.n_nodes; to++)
            if ((side >> from ^ side >> to) & 1 && (side >> from & 1 ? outward : inward))
                cut_way(from, to, until_us);
}

static void cut_one_way(struct rw_qsim_node *n)
{
    cut_way(any_node()->id, n->id, in_a_while_us());
}

static void isolate_node(struct rw_qsim_node *n)
{
    const int how = rw_sim_below(4);
    cut_off(1u << n->id, how != 0, how != 1);
}

static void split_nodes(struct rw_qsim_node *n)
{
    cut_off(1u << n->id | 1u << any_node()->id | (rw_sim_chance(30) ? rw_sim_random() : 0), true,
            true);
}

static void slow_disk_down(struct rw_qsim_node *n)
{
    n->slow_until_us = in_a_while_us();
}

static void fill_disk(struct rw_qsim_node *n)
{
    n->full_until_us = in_a_while_us();
}

/* NULL: no batch is durable. */
static const struct rw_qsim_batch *first_batch_of(int id)
{
    const struct rw_qsim_batch *first = NULL;
    for (const struct rw_qsim_batch *b = rw_qsim_node(id)->disk.durable; b->before; b = b->before)
        first = b;
    return first;
}

/* While a voter is new, a lost disk would be the second one without a vote.
 *
 * A majority of empty voters cannot tell a silent voter that has records from one that was never
 * started. Unless founding_wait_us is -1, they are configured to bootstrap a cluster without it
 * (docs/operations/quorum.md). So no other voter may then be empty, or become empty by
 * truncating the batch of a failed bootstrap. */
bool rw_qsim_may_lose_disk(void)
{
    for (int id = 1; id <= rw_qsim_plan.n_voters; id++) {
        const bool may_be_empty = !first_batch_of(id) || first_batch_of(id) != first_batch_of(1);
        if (rw_qsim_node(id)->disk.state.is_new ||
            (rw_qsim_plan.founding_wait_us >= 0 && may_be_empty))
            return false;
    }
    return true;
}

static void pin_voters(struct rw_qsim_node *n)
{
    rw_qsim_node_ask(n, RW_RAFT_PIN_VOTERS, NULL);
}

static void displace_node(struct rw_qsim_node *n)
{
    if (!storm.may_displace || !rw_qsim_may_lose_disk())
        return;
    storm.may_displace = false;
    cut_power(n);
    if (rw_sim_chance(25)) {
        rw_qsim_node_lose_tail(n);
    } else if (rw_sim_chance(40)) {
        rw_qsim_node_lose_log(n);
    } else if (rw_sim_chance(60) || !rw_qsim_plan.is_formatted) {
        rw_qsim_node_replace_disk(n);
    } else {
        rw_sim_tell("node %d gets another address", n->id);
        n->port += RW_QSIM_PORT_STEP;
    }
}

/* ---- users ---- */

/* The node is added if its id does not vote, and the voter with its id is removed if it does. */
static void change_voters(struct rw_qsim_node *leader)
{
    if (!rw_qsim_leads(leader) || !storm.change_us)
        return;
    const struct rw_raft_voters *voters = &leader->raft.log.voters;
    struct rw_raft_voter v = rw_qsim_voter_of(any_node());
    const struct rw_raft_voter *known = rw_raft_voter_of(voters, v.key.id);
    if (known && voters->n <= storm.voters_min && rw_raft_key_names(known->key, v.key))
        return;
    v = known ? *known : v;
    rw_sim_tell("node %d is asked to %s %d", leader->id, known ? "remove" : "add", v.key.id);
    rw_qsim_node_ask(leader, known ? RW_RAFT_REMOVE_VOTER : RW_RAFT_ADD_VOTER, &v);
}

static void change_due(struct rw_sim_event *e)
{
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++)
        change_voters(rw_qsim_node(id));
    rw_sim_event_in(e, rw_sim_spread(storm.change_us / 64, storm.change_us));
}

static void write_due(struct rw_sim_event *e)
{
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++)
        rw_qsim_node_append(rw_qsim_node(id));
    rw_sim_event_in(e, rw_sim_chance(30) ? rw_sim_spread(10, storm.write_us)
                                         : rw_sim_between(0, storm.write_us));
}

/* ---- the storm ---- */

static void (*const blows[])(struct rw_qsim_node *n) = {kill_node,
                                                        cut_power,
                                                        cut_power,
                                                        cut_all_power,
                                                        die_between_actions,
                                                        stop_node,
                                                        resign,
                                                        pause_node,
                                                        cut_one_way,
                                                        isolate_node,
                                                        isolate_node,
                                                        split_nodes,
                                                        split_nodes,
                                                        slow_disk_down,
                                                        fill_disk,
                                                        displace_node,
                                                        pin_voters,
                                                        rw_qsim_node_take_snapshot,
                                                        rw_qsim_node_take_snapshot};

static void strike(struct rw_qsim_node *n)
{
    int kind;
    do
        kind = rw_sim_below(RW_COUNT(blows));
    while (!(storm.kinds >> kind & 1));
    blows[kind](n);
}

static void blow_due(struct rw_sim_event *e)
{
    struct rw_qsim_node *leader = rw_qsim_leader();
    strike(leader && rw_sim_chance(40) ? leader : any_node());
    rw_sim_event_in(e, rw_sim_between(0, storm.blow_us));
}

static void aimed_blow_due(struct rw_sim_event *e)
{
    (void)e;
    strike(storm.target);
}

static void notice_action(struct rw_qsim_node *n, enum rw_raft_action_kind kind)
{
    const int64_t soon_us = rw_sim_spread(1, 4 * rw_qsim_weather.latency_us + n->sync_us);
    if (kind == RW_RAFT_WRITE_EPOCH && storm.change_us && rw_sim_chance(50))
        rw_sim_event_within(&storm.change, 1);
    if (!rw_sim_chance(kind == RW_RAFT_TAKE_RECORDS || kind == RW_RAFT_SAVE ? storm.aim_percent / 8
                                                                            : storm.aim_percent))
        return;
    storm.target = n;
    rw_sim_event_in(&storm.aimed_blow, soon_us);
}

static unsigned some_per_thousand(int64_t max)
{
    return rw_sim_chance(50) ? (unsigned)rw_sim_spread(max / 16, max) : 0;
}

void rw_qsim_storm_begin(void)
{
    struct rw_qsim_plan *p = &rw_qsim_plan;
    struct rw_qsim_weather *w = &rw_qsim_weather;
    w->lost = some_per_thousand(100);
    w->late = some_per_thousand(300);
    w->doubled = some_per_thousand(200);
    w->reset = some_per_thousand(100);
    storm.kinds = rw_sim_random() | UINT64_C(1) << rw_sim_below(RW_COUNT(blows));
    storm.blow_us = rw_sim_spread(p->timeout_us / 2, 4 * p->timeout_us);
    storm.write_us = rw_sim_spread(p->timeout_us / 2, 4 * p->timeout_us);
    storm.change_us = rw_sim_chance(60) ? rw_sim_spread(p->timeout_us, 8 * p->timeout_us) : 0;
    storm.aim_percent = (unsigned)rw_sim_below(100);
    storm.may_displace = !p->hides_directories && p->n_voters >= 3 && rw_sim_chance(50);
    storm.voters_min = storm.may_displace ? 3 : 1;
    storm.blow = (struct rw_sim_event){.run = blow_due};
    storm.aimed_blow = (struct rw_sim_event){.run = aimed_blow_due};
    storm.write = (struct rw_sim_event){.run = write_due};
    storm.change = (struct rw_sim_event){.run = change_due};
    p->notice = notice_action;
    rw_sim_event_in(&storm.blow, rw_sim_between(0, storm.blow_us));
    rw_sim_event_in(&storm.write, rw_sim_between(0, storm.write_us));
    if (storm.change_us)
        rw_sim_event_in(&storm.change, rw_sim_between(0, storm.change_us));
}

void rw_qsim_storm_end(void)
{
    struct rw_qsim_weather *w = &rw_qsim_weather;
    rw_sim_tell("the storm is over");
    *w = (struct rw_qsim_weather){.latency_us = w->latency_us,
                                  .batches_max = w->batches_max,
                                  .last_arrival_us = w->last_arrival_us};
    rw_qsim_plan.notice = NULL;
    rw_sim_event_cancel(&storm.blow);
    rw_sim_event_cancel(&storm.aimed_blow);
    rw_sim_event_cancel(&storm.write);
    rw_sim_event_cancel(&storm.change);
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++) {
        struct rw_qsim_node *n = rw_qsim_node(id);
        n->dies_at = 0;
        n->slow_until_us = n->full_until_us = n->process.paused_until_us = 0;
        if (!n->process.is_alive)
            rw_sim_event_within(&n->start, rw_sim_spread(10, rw_qsim_plan.timeout_us));
    }
}
