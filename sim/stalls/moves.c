/* See moves.h. Each script moves the partition that its node leads at first. */
#include "sim/stalls/moves.h"

#include "broker/controller_link/lease.h"
#include "meta/maintenance.h"
#include "sim/clients/work.h"
#include "sim/stalls/rig.h"

#define DISTANCE_US (50 * RW_SIM_MS)
#define MOVE_US     (4 * RW_SIM_SECOND)

enum { RESOURCE_BROKER = 4 };

static int next_of(int id)
{
    return id % RW_RIG_BROKERS + 1;
}

/* ---- the operator ---- */

static int home_of(const struct rw_sim_client *c)
{
    return c->role.partition + 1;
}

/* The first n of: the two other brokers, then the partition's first leader. */
static void reassign(struct rw_sim_client *c, int32_t n)
{
    int32_t ids[] = {next_of(home_of(c)), next_of(next_of(home_of(c))), home_of(c)};
    struct rw_alter_partition_reassignments_request_partition row = {
        .partition_index = c->role.partition, .replicas = ids, .n_replicas = n};
    struct rw_alter_partition_reassignments_request_topic topic = {
        .name = rw_str(rw_sim_topics[RW_SIM_SOURCE].name), .n_partitions = 1, .partitions = &row};
    const struct rw_alter_partition_reassignments_request request = {
        .timeout_ms = 30000,
        .allow_replication_factor_change = true,
        .n_topics = 1,
        .topics = &topic};
    (void)rw_sim_call(c, ids[0], RW_API_ALTER_PARTITION_REASSIGNMENTS, 0, &request);
}

static void remove_leader(struct rw_sim_client *c)
{
    reassign(c, RW_RIG_BROKERS - 1);
}

static void elect_next(struct rw_sim_client *c)
{
    const struct rw_elect_leaders_request request = {.n_topic_partitions = -1, .timeout_ms = 30000};
    reassign(c, RW_RIG_BROKERS);
    (void)rw_sim_call(c, next_of(home_of(c)), RW_API_ELECT_LEADERS, 2, &request);
}

static void set_maintenance(struct rw_sim_client *c, const char *mode)
{
    const char id[] = {(char)('0' + home_of(c)), 0};
    struct rw_incremental_alter_configs_request_config setting = {
        .name = RW_STR_LIT(RW_MAINTENANCE_KEY), .value = rw_str(mode)};
    struct rw_incremental_alter_configs_request_resource broker = {.resource_type = RESOURCE_BROKER,
                                                                   .resource_name = rw_str(id),
                                                                   .n_configs = 1,
                                                                   .configs = &setting};
    const struct rw_incremental_alter_configs_request request = {.n_resources = 1,
                                                                 .resources = &broker};
    (void)rw_sim_call(c, home_of(c), RW_API_INCREMENTAL_ALTER_CONFIGS, 1, &request);
}

static void begin_maintenance(struct rw_sim_client *c)
{
    set_maintenance(c, "true");
}

static void end_maintenance(struct rw_sim_client *c)
{
    set_maintenance(c, "false");
}

/* ---- the scripts ---- */

static void add_distance(void)
{
    rw_sim_weather()->n_far = rw_sim_plan.n_nodes;
    rw_sim_weather()->distance_us = DISTANCE_US;
    rw_sim_world_run(RW_SIM_SECOND);
}

static void operate(const struct rw_sim_node *n, void (*work)(struct rw_sim_client *c))
{
    add_distance();
    rw_sim_client_add(
        (struct rw_sim_role){.name = "operator", .work = work, .partition = n->id - 1});
}

static void expect_leader(const struct rw_sim_node *home, int leader)
{
    rw_sim_world_run(MOVE_US);
    RW_SIM_CHECK(rw_rig_acked_us(leader, home->id, RW_RIG_ACKS_1) > rw_sim_now_us() - RW_SIM_SECOND,
                 "no progress: node %d does not lead the partition", leader);
}

static void expect_lossless_move(const struct rw_sim_node *home, int leader)
{
    expect_leader(home, leader);
    RW_SIM_CHECK(rw_rig_overwritten() == 0, "lost: %d acknowledged records", rw_rig_overwritten());
    for (int id = 1; id <= RW_RIG_BROKERS; id++) {
        const struct rw_shard *s = rw_sim_node(id)->shards[0];
        RW_SIM_CHECK(!s || rw_link_has_lease(s), "acks=1 still waits for followers at node %d", id);
    }
}

void rw_moves_by_election(struct rw_sim_node *n)
{
    operate(n, elect_next);
    expect_lossless_move(n, next_of(n->id));
}

void rw_moves_by_reassignment(struct rw_sim_node *n)
{
    operate(n, remove_leader);
    expect_lossless_move(n, next_of(n->id));
}

void rw_moves_by_maintenance(struct rw_sim_node *n)
{
    operate(n, begin_maintenance);
    expect_lossless_move(n, next_of(n->id));
    operate(n, end_maintenance);
    expect_lossless_move(n, n->id);
}

void rw_moves_by_shutdown(struct rw_sim_node *n)
{
    add_distance();
    rw_sim_node_stop(n);
    expect_lossless_move(n, next_of(n->id));
}

void rw_moves_from_a_vanished_leader(struct rw_sim_node *n)
{
    operate(n, elect_next);
    rw_sim_node_kill(n, true);
    rw_sim_world_run(MOVE_US);
    expect_leader(n, next_of(n->id));
}

void rw_moves_without_their_controller(struct rw_sim_node *n)
{
    operate(n, elect_next);
    for (int64_t us = 0; rw_link_has_lease(n->shards[0]); us += RW_SIM_MS) {
        RW_SIM_CHECK(us < MOVE_US, "node %d is not asked to drain", n->id);
        rw_sim_world_run(RW_SIM_MS);
    }
    rw_sim_node_kill(rw_rig_active_controller(), true);
    expect_leader(n, n->id);
}
