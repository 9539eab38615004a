/* Start, storm, healing; then every client must get on, without any help for the odd node. When
 * that is cured too, the cluster must settle. */
#include "sim/run.h"

#include "sim/checks/cold.h"
#include "sim/checks/metadata.h"
#include "sim/checks/quorum.h"
#include "sim/checks/replicas.h"
#include "sim/checks/settled.h"
#include "sim/clients/work.h"
#include "sim/cluster/ambush.h"
#include "sim/cluster/bucket.h"
#include "sim/cluster/decay.h"
#include "sim/cluster/faults.h"
#include "sim/cluster/lies.h"
#include "sim/cluster/metadata_rot.h"
#include "sim/cluster/outage.h"
#include "sim/cluster/sickness.h"

/* Far more than any time-out that is set, and than those that cannot be. The longest ones pass only
 * for a node that is sick. */
#define PATIENCE_US ((rw_sim_plan.kinds & RW_SIM_SICKNESSES ? 120 : 50) * RW_SIM_SECOND)
#define OPERATOR_US (20 * RW_SIM_SECOND)
#define LOOK_US     (50 * RW_SIM_MS)
#define SCRUB_US    (15 * RW_SIM_SECOND) /* a round of the scrubber, and its rest */

static void shard_turned(struct rw_sim_node *n, struct rw_shard *s)
{
    rw_sim_check_controller(n, s);
    rw_sim_check_image(n, s);
    rw_sim_check_replicas(n, s);
    rw_sim_sickness_watch(n, s);
    rw_sim_storm_watch_deletions();
}

/* Runs the world until why() has no more reason. */
static void await(const char *(*why)(void))
{
    for (int64_t waited_us = 0; why(); waited_us += LOOK_US) {
        RW_SIM_CHECK(waited_us < PATIENCE_US, "no progress: %s", why());
        rw_sim_world_run(LOOK_US);
    }
}

static const char *why_clients_busy(void)
{
    const struct rw_sim_client *c = rw_sim_busy_client(NULL);
    return c ? rw_sim_why_waiting(c->process.name) : NULL;
}

static int64_t election_waited_us;

/* The operator brings the node back for an election that waits for it, but only after any timer in
 * the controller would have expired. */
static const char *why_odd_node_must_wait(void)
{
    election_waited_us = rw_sim_election_needs_odd_node() ? election_waited_us + LOOK_US : 0;
    return rw_sim_plan.needs_odd_node || election_waited_us > OPERATOR_US ? NULL
                                                                          : why_clients_busy();
}

static const char *why_nodes_up(void)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (rw_sim_node(id)->process.is_alive)
            return "a node does not stop";
    return NULL;
}

static void tend_nodes(int but)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        rw_sim_node(id)->is_tended = id != but;
}

/* The scrubber pauses for 10 s after a round, and for longer if it had to open several logs of one
 * shard: about 10 s for each on a node with six shards. */
static int64_t time_to_scrub_us(void)
{
    const struct rw_sim_node *n = rw_sim_plan.odd_node ? rw_sim_node(rw_sim_plan.odd_node) : NULL;
    const bool has_bad_disk = n && n->has_bad_disk;
    const bool has_rot = has_bad_disk && rw_sim_disk_has_rot(n->volume.disk);
    if (has_rot && rw_sim_has(RW_SIM_SCRUBBING))
        return 5 * SCRUB_US;
    /* Compaction takes a wrong epoch along into its new file. */
    const bool may_have_damage =
        rw_sim_has_decay() || has_rot ||
        (has_bad_disk && (rw_sim_has(RW_SIM_CUT_FILES) || rw_sim_has(RW_SIM_LOST_FOLDERS) ||
                          rw_sim_has(RW_SIM_WRONG_HEADERS)));
    return may_have_damage ? SCRUB_US : 0;
}

static void settle_cluster(void)
{
    await(rw_sim_why_unsettled);
    /* Damage that nobody reads may stay, so the audit decides. */
    for (int64_t waited_us = 0; waited_us < time_to_scrub_us(); waited_us += LOOK_US)
        rw_sim_world_run(LOOK_US);
    await(rw_sim_why_unsettled);
    rw_sim_check_settled();
    await(rw_sim_why_bucket_unsettled);
}

static void end_nodes(bool in_order)
{
    rw_sim_nodes_stay_down();
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (in_order)
            rw_sim_node_stop(rw_sim_node(id));
        else
            rw_sim_node_kill(rw_sim_node(id), false);
    await(why_nodes_up);
}

uint64_t rw_sim_run(uint64_t seed, const struct rw_sim_wishes *wishes)
{
    rw_sim_world_begin(seed, wishes->level);
    rw_sim_plan_choose(wishes);
    rw_sim_net_init();
    rw_sim_histories_begin();
    rw_sim_quorum_checks_begin();
    rw_sim_nodes_begin(shard_turned);
    rw_sim_cold_checks_begin();
    rw_sim_work_begin();
    if (rw_sim_plan.odd_node || rw_sim_chance(85))
        await(why_clients_busy);
    if (rw_sim_plan.odd_node)
        await(rw_sim_why_unsettled); /* a node that has yet to join would be a second odd one */

    rw_sim_work_add();
    rw_sim_storm_begin();
    rw_sim_lies_begin();
    rw_sim_metadata_rot_begin();
    rw_sim_decay_begin();
    rw_sim_sickness_begin();
    rw_sim_bucket_storm_begin();
    rw_sim_world_run(rw_sim_plan.storm_us);
    rw_sim_storm_end();
    rw_sim_bucket_storm_end();
    while (rw_sim_is_outage())
        rw_sim_world_run(LOOK_US);

    tend_nodes(rw_sim_plan.odd_node);
    rw_sim_clients_finish();
    election_waited_us = 0;
    await(why_odd_node_must_wait);
    rw_sim_sickness_end();
    tend_nodes(0);
    await(why_clients_busy);
    rw_sim_clients_end();
    rw_sim_ambush_await(); /* now no later write mends what they do */
    settle_cluster();
    if (rw_sim_chance(20)) {
        for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
            rw_sim_node_kill(rw_sim_node(id), true);
        settle_cluster();
    }
    end_nodes(rw_sim_chance(20));
    return rw_sim_world_end();
}
