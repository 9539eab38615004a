/* One seed of the quorum alone: a storm, healing, and progress; then a trial of its steadiness. */
#include "sim/run.h"

#include "base/assert.h"
#include "base/order.h"
#include "sim/quorum/checks.h"
#include "sim/quorum/deposed.h"
#include "sim/quorum/figure8.h"
#include "sim/quorum/new_disks.h"
#include "sim/quorum/rolled_back.h"
#include "sim/quorum/storm.h"

/* In time-outs. A node that has lost elections waits for up to sixteen at a time. */
enum { PATIENCE = 100 };

static void choose_plan(int n_voters)
{
    static const int sizes[] = {1, 2, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5};
    struct rw_qsim_plan *p = &rw_qsim_plan;
    const int chosen = sizes[rw_sim_below(sizeof(sizes) / sizeof(sizes[0]))];
    *p = (struct rw_qsim_plan){.n_voters = n_voters ? n_voters : chosen};
    p->n_nodes = p->n_voters + rw_sim_below(3);
    p->is_formatted = rw_sim_chance(50);
    p->hides_directories = rw_sim_chance(30);
    p->timeout_us = 100 * RW_SIM_MS;
    p->founding_wait_us = rw_sim_chance(50) ? -1 : rw_sim_spread(1, 2 * p->timeout_us);
    p->restart_wait_us = rw_sim_chance(50) ? 0 : rw_sim_spread(1, 2 * p->timeout_us);
    p->election_us = rw_sim_between(p->timeout_us / 4, p->timeout_us);
    p->down_us = rw_sim_spread(p->timeout_us, 8 * p->timeout_us);
    rw_qsim_weather = (struct rw_qsim_weather){.latency_us = rw_sim_spread(80, p->timeout_us / 20)};
    rw_qsim_weather.batches_max = (int)rw_sim_spread(1, 32);
    rw_sim_tell("%d nodes, of which %d vote by %s", p->n_nodes, p->n_voters,
                p->is_formatted ? "a snapshot" : "their settings");
}

/* A node that has not got the batch as committed, or 0. */
static int who_lacks(const struct rw_qsim_batch *b, int except)
{
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++) {
        const struct rw_qsim_node *n = rw_qsim_node(id);
        if (id != except && (!n->process.is_alive || n->raft.committed < b->mark.end))
            return id;
    }
    return 0;
}

/* A new record is committed on all nodes, but for one if `except` names it. */
static void demand_progress(int except)
{
    const struct rw_qsim_batch *b = NULL;
    const int64_t until_us = rw_sim_now_us() + PATIENCE * rw_qsim_plan.timeout_us;
    while (!b || !rw_qsim_log_has(rw_qsim_committed(), b) || who_lacks(b, except)) {
        struct rw_qsim_node *leader = rw_qsim_leader();
        RW_SIM_CHECK(rw_sim_now_us() < until_us, "no progress: the leader is %d, and %d is behind",
                     leader ? leader->id : -1, b ? who_lacks(b, except) : -1);
        if (leader && (!b || !rw_qsim_log_has(leader->disk.last, b))) {
            rw_qsim_node_append(leader);
            b = leader->disk.last;
        }
        rw_sim_world_run(rw_qsim_plan.timeout_us / 4);
    }
}

/* A voter whose seat has another disk or none, or 0. */
static int who_is_unseated(const struct rw_raft_voters *voters)
{
    for (size_t i = 0; i < voters->n; i++) {
        const struct rw_raft_key seat = voters->items[i].key;
        if (!rw_uuid_eq(seat.directory, rw_qsim_node(seat.id)->disk.key.directory))
            return seat.id;
    }
    return 0;
}

/* A new disk takes the place of the old one, and nobody asks for that. */
static void demand_seats(void)
{
    const int64_t until_us = rw_sim_now_us() + PATIENCE * rw_qsim_plan.timeout_us;
    for (int id;
         rw_qsim_committed()->voters && (id = who_is_unseated(rw_qsim_committed()->voters));) {
        RW_SIM_CHECK(rw_sim_now_us() < until_us, "no progress: the new disk of %d has no vote", id);
        rw_sim_world_run(rw_qsim_plan.timeout_us / 4);
    }
}

/* Voters that can be reached at their disks and addresses, without one node. */
static size_t voters_without(const struct rw_raft_voters *voters, int except)
{
    size_t n = 0;
    for (size_t i = 0; i < voters->n; i++) {
        const struct rw_raft_voter *v = &voters->items[i];
        const struct rw_qsim_node *node = rw_qsim_node(v->key.id);
        n += node->id != except && rw_raft_key_names(v->key, node->disk.key) &&
             v->at.port == node->port;
    }
    return n;
}

/* Thesis 9.6, KIP-996: a follower that is cut off and comes back unseats nobody. Thesis 6.2: a
 * leader that is cut off in some ways is replaced or goes on, but does not hold up the others. */
static void cut_one_node(void)
{
    const int64_t timeout_us = rw_qsim_plan.timeout_us;
    /* The storm's last messages and changes may still cause an election: a fetch that a voter sent
     * while it was new takes that voter out of the leader's majority until its next fetch. */
    const int64_t in_flight_us = rw_qsim_weather.last_arrival_us - rw_sim_now_us();
    rw_sim_world_run(rw_max(5 * timeout_us, in_flight_us + timeout_us));
    demand_progress(0);
    const struct rw_qsim_node *leader = rw_qsim_leader();
    if (!leader)
        return;
    const int victim = rw_sim_chance(50) ? leader->id : 1 + rw_sim_below(rw_qsim_plan.n_nodes);
    const int32_t epoch = leader->raft.ballot.epoch;
    const struct rw_raft_voters *voters = &leader->raft.log.voters;
    if (voters_without(voters, victim) < rw_raft_majority(voters))
        return;
    const bool inward = rw_sim_chance(70), outward = !inward || rw_sim_chance(50);
    const int64_t until_us =
        rw_sim_now_us() + (victim == leader->id ? 2 * PATIENCE : 4) * timeout_us;
    rw_sim_tell("node %d is cut off%s%s", victim, inward ? ", inward" : "",
                outward ? ", outward" : "");
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++) {
        rw_qsim_weather.cut_until_us[id][victim] = inward ? until_us : 0;
        rw_qsim_weather.cut_until_us[victim][id] = outward ? until_us : 0;
    }
    if (victim == leader->id) {
        rw_sim_world_run(3 * timeout_us);
        RW_SIM_CHECK(!rw_qsim_leads(leader), "no progress: %d leads without followers", victim);
        demand_progress(victim);
        return;
    }
    rw_sim_world_run(4 * timeout_us);
    demand_progress(0);
    RW_SIM_CHECK(rw_qsim_leads(leader) && leader->raft.ballot.epoch == epoch,
                 "unseated: %d has lost the lead because %d was cut off", leader->id, victim);
}

static uint64_t run_schedules(enum rw_level level)
{
    static void (*const schedules[])(void) = {rw_qsim_deposed,
                                              rw_qsim_rolled_back,
                                              rw_qsim_first_batch_is_lost,
                                              rw_qsim_second_bootstrap_is_lost,
                                              rw_qsim_first_sync_hangs,
                                              rw_qsim_disk_is_replaced_during_change,
                                              rw_qsim_voter_restarts_during_catch_up,
                                              rw_qsim_two_voters_are_empty,
                                              rw_qsim_added_voter_meets_stale_leader,
                                              rw_qsim_voter_meets_stale_leader_twice,
                                              rw_qsim_voter_meets_two_stale_leaders,
                                              rw_qsim_delayed_fetch_meets_stale_leader,
                                              rw_qsim_delayed_vote_meets_empty_voter};
    uint64_t trace = 0;
    for (int is_e = 0; is_e < 2; is_e++) {
        rw_sim_world_begin(0, level);
        rw_qsim_figure8(is_e);
        trace += rw_sim_world_end();
    }
    for (size_t i = 0; i < RW_COUNT(schedules); i++) {
        rw_sim_world_begin(0, level);
        schedules[i]();
        trace += rw_sim_world_end();
    }
    return trace;
}

uint64_t rw_sim_run(uint64_t seed, const struct rw_sim_wishes *wishes)
{
    if (seed == 0)
        return run_schedules(wishes->level);
    rw_sim_world_begin(seed, wishes->level);
    choose_plan(wishes->n_voters);
    rw_qsim_nodes_begin();
    rw_qsim_storm_begin();
    rw_sim_world_run(rw_sim_between(5, 25) * rw_qsim_plan.timeout_us);
    rw_qsim_storm_end();
    demand_progress(0);
    demand_seats();
    if (rw_sim_chance(15))
        cut_one_node();
    rw_qsim_nodes_end();
    return rw_sim_world_end();
}
