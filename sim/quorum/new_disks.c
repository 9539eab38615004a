/* See new_disks.h. Each schedule chooses who is elected, who can fetch, and whose syncs hang. */
#include "sim/quorum/new_disks.h"

#include "sim/quorum/checks.h"
#include "sim/quorum/storm.h"

enum { NODE_1 = 1 << 1, NODE_2 = 1 << 2, NODE_3 = 1 << 3, NODE_4 = 1 << 4, NODE_5 = 1 << 5 };
enum { PATIENCE_MS = 60000 };

static struct script {
    int leader;         /* only messages from and to this node arrive, but see `electors` */
    unsigned electors;  /* nodes that get its Vote requests, and those of each other while new */
    unsigned unheard;   /* electors whose responses are lost */
    unsigned followers; /* nodes that exchange all other messages with it */
    int64_t fetch_min;  /* fetches from a lower offset are lost */
} script;

static bool passes(const struct rw_qsim_message *m)
{
    const unsigned founders = script.electors | 1u << script.leader;
    if (m->request.kind == RW_RAFT_VOTE && m->request.is_new)
        return (founders >> m->asker & founders >> m->server & 1) != 0;
    if (m->asker != script.leader && m->server != script.leader)
        return false;
    const unsigned other = 1u << (m->asker + m->server - script.leader);
    if (m->request.kind == RW_RAFT_VOTE)
        return m->asker == script.leader && (script.electors & other) &&
               (m->stage == RW_QSIM_REQUEST || !(script.unheard & other));
    return (script.followers & other) &&
           (m->request.kind != RW_RAFT_FETCH || m->request.mark.end >= script.fetch_min);
}

static void start_nodes(int n_nodes, int n_voters, int64_t founding_wait_us)
{
    rw_qsim_plan = (struct rw_qsim_plan){.n_nodes = n_nodes,
                                         .n_voters = n_voters,
                                         .timeout_us = RW_SIM_SECOND,
                                         .election_us = RW_SIM_SECOND,
                                         .founding_wait_us = founding_wait_us};
    rw_qsim_weather =
        (struct rw_qsim_weather){.latency_us = 100, .batches_max = 1, .passes = passes};
    rw_qsim_nodes_begin();
}

static void start_voters(int n_voters, int64_t founding_wait_us)
{
    start_nodes(n_voters, n_voters, founding_wait_us);
}

/* Returns a second after the election, before a leader without followers resigns. */
static struct rw_qsim_node *elect(struct script next)
{
    struct rw_qsim_node *n = rw_qsim_node(next.leader);
    script = next;
    for (int ms = 0; !rw_qsim_leads(n); ms++) {
        RW_SIM_CHECK(ms < PATIENCE_MS, "no progress: %d is not elected", n->id);
        rw_sim_world_run(RW_SIM_MS);
    }
    rw_sim_world_run(RW_SIM_SECOND);
    return n;
}

static void hang_leader_syncs(struct rw_qsim_node *n, enum rw_raft_action_kind kind)
{
    if (kind == RW_RAFT_WRITE_EPOCH || kind == RW_RAFT_WRITE_VOTERS)
        rw_sim_event_cancel(&n->flush);
}

/* The node loses all unsynced records, and starts again when the world next runs. */
static void power_cycle(struct rw_qsim_node *n)
{
    n->disk.last = n->disk.durable;
    rw_qsim_node_kill(n, true);
    rw_sim_event_in(&n->start, 0);
}

static void heal_and_end(void)
{
    rw_qsim_plan.notice = NULL;
    rw_qsim_weather.passes = NULL;
    rw_sim_world_run(PATIENCE_MS * RW_SIM_MS);
    const struct rw_qsim_node *leader = rw_qsim_leader();
    RW_SIM_CHECK(leader, "no progress: nobody is elected");
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++) {
        const struct rw_raft *r = &rw_qsim_node(id)->raft;
        RW_SIM_CHECK(r->committed == leader->disk.last->mark.end && rw_raft_is_voter(r) &&
                         !r->is_new,
                     "no progress: %d is behind or has no vote", id);
    }
    rw_qsim_nodes_end();
}

/* ---- bootstrap ---- */

/* Only node 3, which has not voted and so is still new, fetches before the leader loses power. */
void rw_qsim_first_batch_is_lost(void)
{
    start_voters(3, RW_SIM_SECOND);
    rw_qsim_plan.notice = hang_leader_syncs;
    power_cycle(elect((struct script){.leader = 1, .electors = NODE_2, .followers = NODE_3}));
    heal_and_end();
}

/* Node 1 and the new node 5 have a first batch. The next leader must not make node 1 truncate that
 * batch and then lose its own. */
void rw_qsim_second_bootstrap_is_lost(void)
{
    start_voters(5, RW_SIM_SECOND);
    elect((struct script){.leader = 1, .electors = NODE_2 | NODE_3, .followers = NODE_5});
    RW_SIM_CHECK(rw_qsim_node(5)->disk.last->mark.end > 0, "no progress: 5 gets no records");
    power_cycle(rw_qsim_node(1));
    rw_qsim_plan.notice = hang_leader_syncs;
    power_cycle(elect((struct script){
        .leader = 2, .electors = NODE_3 | NODE_4, .followers = NODE_1, .fetch_min = 1}));
    heal_and_end();
}

/* Voters that know of a leader bootstrap no other cluster, so they must not depend on its disk. */
void rw_qsim_first_sync_hangs(void)
{
    start_voters(3, -1);
    rw_qsim_plan.notice = hang_leader_syncs;
    struct rw_qsim_node *leader = elect(
        (struct script){.leader = 1, .electors = NODE_2 | NODE_3, .followers = NODE_2 | NODE_3});
    RW_SIM_CHECK(rw_raft_is_established(&leader->raft), "no progress: nothing is committed");
    power_cycle(leader);
    heal_and_end();
}

/* ---- lost disks and records ---- */

/* The first voters record has no directory id for node 3, and the second names its disk. That disk
 * acknowledges the second record and is replaced, and only then does the record commit. Node 2 and
 * the new disk lack it, and must not elect a leader. */
void rw_qsim_disk_is_replaced_during_change(void)
{
    start_voters(3, RW_SIM_SECOND);
    struct rw_qsim_node *leader = elect((struct script){
        .leader = 1, .electors = NODE_2 | NODE_3, .unheard = NODE_3, .followers = NODE_2});
    struct rw_qsim_node *replaced = rw_qsim_node(3);
    rw_qsim_plan.notice = hang_leader_syncs;
    script.followers = NODE_3;
    for (int ms = 0; replaced->disk.durable->mark.end <= leader->raft.committed; ms++) {
        RW_SIM_CHECK(ms < PATIENCE_MS, "no progress: no record names the disk of 3");
        rw_sim_world_run(RW_SIM_MS);
    }
    rw_sim_world_run(RW_SIM_MS);
    const struct rw_qsim_batch *change = leader->disk.last;
    power_cycle(replaced);
    rw_qsim_node_replace_disk(replaced);
    rw_sim_world_run(RW_SIM_SECOND);
    RW_SIM_CHECK(replaced->raft.has_fetched, "no progress: the new disk does not fetch");

    rw_qsim_plan.notice = NULL;
    script = (struct script){.leader = 2, .electors = NODE_3, .followers = NODE_3};
    rw_sim_event_in(&leader->flush, 0);
    rw_sim_world_run(20 * RW_SIM_SECOND);
    RW_SIM_CHECK(rw_qsim_committed() == change, "no progress: the change is lost");
    heal_and_end();
}

static void isolate_after_one_batch(struct rw_qsim_node *n, enum rw_raft_action_kind kind)
{
    if (n->id == 3 && kind == RW_RAFT_TAKE_RECORDS)
        script.followers = NODE_2;
}

/* Node 3 notices that its log ends below the stored commit offset, copies records up to that
 * offset, and restarts. It still lacks a later record that it had acknowledged. */
void rw_qsim_voter_restarts_during_catch_up(void)
{
    const struct script all = {
        .leader = 1, .electors = NODE_2 | NODE_3, .followers = NODE_2 | NODE_3};
    start_voters(3, -1);
    power_cycle(elect(all));
    elect(all); /* the commit offset is stored with the vote */
    struct rw_qsim_node *voter = rw_qsim_node(3);
    power_cycle(voter);
    rw_qsim_node_lose_tail(voter);
    rw_qsim_plan.notice = isolate_after_one_batch;
    rw_sim_world_run(5 * RW_SIM_SECOND);
    RW_SIM_CHECK(voter->disk.durable->before == &rw_qsim_empty_log,
                 "no progress: 3 has not copied the first batch");
    power_cycle(voter);
    rw_sim_world_run(RW_SIM_SECOND);
    RW_SIM_CHECK(voter->raft.is_new, "lost: 3 may vote, and lacks committed records");
    heal_and_end();
}

/* Node 1 truncates the batch of a failed bootstrap, and node 3 loses its disk. A storm must not do
 * that while a majority may bootstrap. If all voters must agree, nothing is lost. */
void rw_qsim_two_voters_are_empty(void)
{
    start_voters(3, RW_SIM_SECOND);
    struct rw_qsim_node *truncated = elect((struct script){.leader = 1, .electors = NODE_2});
    elect((struct script){.leader = 2, .electors = NODE_3, .followers = NODE_3});
    RW_SIM_CHECK(!rw_qsim_may_lose_disk(), "a storm may leave two voters empty");
    rw_qsim_plan.founding_wait_us = -1;
    RW_SIM_CHECK(rw_qsim_may_lose_disk(), "a storm omits a fault that the quorum must survive");

    script = (struct script){.leader = 2, .followers = NODE_1 | NODE_3, .fetch_min = 1};
    rw_sim_world_run(5 * RW_SIM_SECOND);
    RW_SIM_CHECK(truncated->disk.last == &rw_qsim_empty_log, "no progress: 1 does not truncate");
    power_cycle(truncated);
    power_cycle(rw_qsim_node(3));
    rw_qsim_node_replace_disk(rw_qsim_node(3));
    script = (struct script){.leader = 1, .electors = NODE_3, .followers = NODE_3};
    rw_sim_world_run(20 * RW_SIM_SECOND);
    heal_and_end();
}

/* ---- a stale leader ---- */

static void change_voters(enum rw_raft_event_kind kind, int id)
{
    struct rw_qsim_node *leader = rw_qsim_leader();
    const struct rw_raft_voter voter = rw_qsim_voter_of(rw_qsim_node(id));
    rw_qsim_node_ask(leader, kind, &voter);
    rw_sim_world_run(2 * RW_SIM_SECOND);
    RW_SIM_CHECK(rw_raft_voters_have(rw_qsim_committed()->voters, voter.key) ==
                     (kind == RW_RAFT_ADD_VOTER),
                 "no progress: the voters have not changed");
}

/* The node with the next id succeeds it. */
static void replace_paused_leader(unsigned others)
{
    const int id = script.leader;
    rw_qsim_node(id)->process.paused_until_us = rw_sim_now_us() + PATIENCE_MS * RW_SIM_MS;
    elect((struct script){.leader = id + 1, .electors = others, .followers = others});
    rw_sim_world_run(10 * RW_SIM_SECOND);
}

/* Only node 2 and this node have the last committed record. This node loses its log and copies
 * that of node 1, which has resumed and still acts as the leader. */
static void copy_stale_leader(int id)
{
    struct rw_qsim_node *n = rw_qsim_node(id);
    script.followers = 1u << id;
    rw_qsim_node_append(rw_qsim_node(2));
    rw_sim_world_run(rw_qsim_node(1)->process.paused_until_us - rw_sim_now_us());
    RW_SIM_CHECK(rw_qsim_committed() == n->disk.last, "no progress: the record is not committed");
    power_cycle(n);
    rw_qsim_node_lose_log(n);
    script = (struct script){.leader = 1, .followers = 1u << id};
    rw_sim_world_run(3 * RW_SIM_SECOND);
    RW_SIM_CHECK(n->disk.last->mark.end > 0, "no progress: %d does not copy the stale log", id);
    RW_SIM_CHECK(n->raft.is_new, "lost: %d may vote, and lacks committed records", id);
}

/* Node 4 becomes a voter while node 1 is paused, so node 1 still regards it as an observer. */
void rw_qsim_added_voter_meets_stale_leader(void)
{
    const unsigned others = NODE_2 | NODE_3 | NODE_4;
    start_nodes(4, 3, -1);
    elect((struct script){.leader = 1, .electors = others, .followers = others});
    replace_paused_leader(others);
    change_voters(RW_RAFT_ADD_VOTER, 4);
    change_voters(RW_RAFT_REMOVE_VOTER, 1);
    copy_stale_leader(4);
    rw_qsim_weather.passes = NULL;
    rw_sim_world_run(PATIENCE_MS * RW_SIM_MS);
    change_voters(RW_RAFT_ADD_VOTER, 1);
    heal_and_end();
}

static void isolate_when_caught_up(struct rw_qsim_node *n, enum rw_raft_action_kind kind)
{
    if (n->id == rw_qsim_plan.n_nodes && kind == RW_RAFT_SAVE && !n->raft.is_new)
        script.followers &= ~(1u << n->id);
}

/* The last node loses its log and catches up, and the leader never hears that it has. */
static void catch_up_unnoticed(void)
{
    struct rw_qsim_node *n = rw_qsim_node(rw_qsim_plan.n_nodes);
    power_cycle(n);
    rw_qsim_node_lose_log(n);
    rw_qsim_plan.notice = isolate_when_caught_up;
    rw_sim_world_run(5 * RW_SIM_SECOND);
    rw_qsim_plan.notice = NULL;
    RW_SIM_CHECK(!n->raft.is_new, "no progress: %d does not catch up", n->id);
}

/* Node 1 commits a record for the new node 3, and never hears that node 3 has caught up. That
 * record proves nothing when node 3 loses its log again. */
void rw_qsim_voter_meets_stale_leader_twice(void)
{
    const unsigned others = NODE_2 | NODE_3;
    start_voters(3, -1);
    elect((struct script){.leader = 1, .electors = others, .followers = others});
    catch_up_unnoticed();
    replace_paused_leader(others);
    copy_stale_leader(3);
    heal_and_end();
}

static void follow_resumed_leader(struct rw_qsim_node *n, int id)
{
    const struct rw_qsim_node *stale = rw_qsim_node(id);
    script = (struct script){.leader = id};
    rw_sim_world_run(stale->process.paused_until_us - rw_sim_now_us() - RW_SIM_MS);
    script.followers = 1u << n->id;
    rw_sim_world_run(3 * RW_SIM_SECOND);
    RW_SIM_CHECK(n->disk.last == stale->disk.last,
                 "no progress: %d does not copy the stale log of %d", n->id, id);
}

/* The same with node 2 as that leader. Node 5 first copies the log of node 1, which was replaced
 * even earlier, so node 2 gets no fetch from offset 0. */
void rw_qsim_voter_meets_two_stale_leaders(void)
{
    const unsigned last = NODE_4 | NODE_5, others = NODE_2 | NODE_3 | last;
    start_voters(5, -1);
    elect((struct script){.leader = 1, .electors = others, .followers = others});
    replace_paused_leader(NODE_3 | last);
    catch_up_unnoticed();
    replace_paused_leader(last);
    struct rw_qsim_node *n = rw_qsim_node(5);
    power_cycle(n);
    rw_qsim_node_lose_log(n);
    follow_resumed_leader(n, 1);
    follow_resumed_leader(n, 2);
    RW_SIM_CHECK(n->raft.is_new, "lost: 5 may vote, and lacks committed records");
    heal_and_end();
}

/* ---- requests from before the loss ---- */

static struct rw_qsim_message delayed;

static bool passes_but_first_fetch_of_3(const struct rw_qsim_message *m)
{
    const bool is_current = m->request.epoch == rw_qsim_node(1)->raft.ballot.epoch;
    if (m->asker != 3 || m->server != 1 || m->request.kind != RW_RAFT_FETCH || !is_current)
        return passes(m);
    delayed = *m;
    rw_qsim_weather.passes = passes;
    return false;
}

static void serve_delayed_fetch(struct rw_sim_event *e)
{
    struct rw_qsim_node *stale = rw_qsim_node(e->process->host);
    struct rw_qsim_message *m = rw_sim_new(sizeof(*m));
    RW_SIM_CHECK(rw_qsim_leads(stale) && rw_qsim_node(3)->disk.durable == stale->disk.last,
                 "no progress: 3 has not copied the stale log");
    *m = delayed;
    rw_qsim_node_serve(stale, m);
}

/* A fetch that node 3 sent with a diverging log arrives after node 3 has lost that log and copied
 * the stale leader's. The leader must neither count the copy nor send its commit offset. */
void rw_qsim_delayed_fetch_meets_stale_leader(void)
{
    const unsigned electors = NODE_1 | NODE_2, others = NODE_2 | NODE_3;
    start_voters(3, -1);
    elect((struct script){.leader = 3, .electors = electors, .followers = electors});
    script.followers = 0;
    rw_qsim_node_append(rw_qsim_node(3));
    struct rw_qsim_node *stale =
        elect((struct script){.leader = 1, .electors = NODE_2, .followers = NODE_2});
    rw_qsim_weather.passes = passes_but_first_fetch_of_3;
    script.followers = others;
    rw_sim_world_run(10 * RW_SIM_SECOND);
    RW_SIM_CHECK(rw_qsim_weather.passes == passes, "no progress: 3 does not fetch");

    replace_paused_leader(others);
    rw_qsim_node_append(stale);
    struct rw_sim_event arrival = {.run = serve_delayed_fetch, .process = &stale->process};
    rw_sim_event_in(&arrival, stale->process.paused_until_us - rw_sim_now_us() + RW_SIM_SECOND);
    copy_stale_leader(3);
    heal_and_end();
}

static bool passes_and_copies_vote(const struct rw_qsim_message *m)
{
    if (m->stage == RW_QSIM_REQUEST && m->asker == 1 && m->server == 3 &&
        m->request.kind == RW_RAFT_VOTE && !m->request.is_pre_vote) {
        delayed = *m;
        rw_qsim_weather.passes = passes;
    }
    return passes(m);
}

static void serve_delayed_vote(struct rw_sim_event *e)
{
    struct rw_qsim_message *m = rw_sim_new(sizeof(*m));
    *m = delayed;
    rw_qsim_node_serve(rw_qsim_node(e->process->host), m);
}

/* A Vote request of the election that bootstrapped the cluster reaches node 3 after it has lost
 * its log. If node 3 took that for a bootstrap, it would then elect node 1, which is behind. */
void rw_qsim_delayed_vote_meets_empty_voter(void)
{
    const unsigned others = NODE_2 | NODE_3;
    start_voters(3, -1);
    rw_qsim_weather.passes = passes_and_copies_vote;
    elect((struct script){.leader = 1, .electors = others, .followers = others});
    RW_SIM_CHECK(rw_qsim_weather.passes == passes, "no progress: 3 is not asked for its vote");
    elect((struct script){.leader = 2, .electors = NODE_3, .followers = NODE_3});

    struct rw_qsim_node *n = rw_qsim_node(3);
    power_cycle(n);
    rw_qsim_node_lose_log(n);
    script = (struct script){.leader = 1};
    rw_sim_world_run(RW_SIM_SECOND);
    struct rw_sim_event arrival = {.run = serve_delayed_vote, .process = &n->process};
    rw_sim_event_in(&arrival, 0);
    rw_sim_world_run(RW_SIM_SECOND);
    RW_SIM_CHECK(n->raft.ballot.epoch == delayed.request.epoch, "no progress: 3 gets no request");
    script = (struct script){.leader = 1, .electors = NODE_3, .followers = NODE_3};
    rw_sim_world_run(20 * RW_SIM_SECOND);
    RW_SIM_CHECK(n->raft.is_new, "lost: 3 may vote, and lacks committed records");
    heal_and_end();
}
