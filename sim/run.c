/* Start, storm, healing; then every client must get on and the cluster must settle. */
#include "sim/run.h"

#include "sim/checks/metadata.h"
#include "sim/checks/quorum.h"
#include "sim/checks/replicas.h"
#include "sim/checks/settled.h"
#include "sim/clients/work.h"
#include "sim/cluster/faults.h"

/* Far more than any time-out that is set, and than those that cannot be. */
#define PATIENCE_US (120 * RW_SIM_SECOND)
#define LOOK_US     (50 * RW_SIM_MS)

static void shard_turned(struct rw_sim_node *n, struct rw_shard *s)
{
    rw_sim_check_controller(n, s);
    rw_sim_check_image(n, s);
    rw_sim_check_replicas(n, s);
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
    const char *unsettled = c ? rw_sim_why_unsettled() : NULL;
    return !c ? NULL : unsettled ? unsettled : c->process.name;
}

static const char *why_nodes_up(void)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (rw_sim_node(id)->process.is_alive)
            return "a node does not stop";
    return NULL;
}

static void settle_cluster(void)
{
    await(rw_sim_why_unsettled);
    rw_sim_check_settled();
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
    rw_sim_plan_choose(wishes->n_brokers, wishes->n_voters);
    rw_sim_net_init();
    rw_sim_histories_begin();
    rw_sim_quorum_checks_begin();
    rw_sim_nodes_begin(shard_turned);
    rw_sim_work_begin();
    if (rw_sim_chance(85))
        await(why_clients_busy);

    rw_sim_work_choose();
    rw_sim_storm_begin();
    rw_sim_world_run(rw_sim_plan.storm_us);
    rw_sim_storm_end();

    rw_sim_clients_finish();
    await(why_clients_busy);
    rw_sim_clients_end();
    settle_cluster();
    if (rw_sim_chance(20)) {
        for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
            rw_sim_node_kill(rw_sim_node(id), true);
        settle_cluster();
    }
    end_nodes(rw_sim_chance(20));
    return rw_sim_world_end();
}
