/* What the default time-outs bear, and what a leader acknowledges that may have been replaced. */
#include <stdio.h>
#include <string.h>
#include "base/assert.h"
#include "broker/partition/partitions.h"
#include "log/recovery/recovery.h"
#include "sim/clients/work.h"
#include "sim/stalls/moves.h"
#include "sim/stalls/rig.h"

#define STALL_US    (3 * RW_SIM_SECOND)
#define REPLACED_US (6 * RW_SIM_SECOND)

enum { SEEDS = 2 }; /* for each victim */

static void pause_for(struct rw_sim_node *n, int64_t us)
{
    n->process.paused_until_us = rw_sim_now_us() + us;
}

static void cut_between(int a, int b)
{
    rw_sim_weather()->is_cut[a][b] = rw_sim_weather()->is_cut[b][a] = a != b;
}

static void cut_off(const struct rw_sim_node *n)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        cut_between(n->id, id);
}

static void kill_all_but(const struct rw_sim_node *n)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (id != n->id)
            rw_sim_node_kill(rw_sim_node(id), false);
}

static void expect_replacement(const struct rw_sim_node *n, int64_t within_us)
{
    const int64_t took_us = rw_rig_await_writes_without(n);
    printf("# writes go on after %lld ms\n", (long long)(took_us / RW_SIM_MS));
    RW_SIM_CHECK(took_us <= within_us, "node %d is replaced too late", n->id);
}

/* ---- a stall costs only its pause ---- */

static void process_stalls(struct rw_sim_node *n)
{
    pause_for(n, STALL_US);
    rw_rig_expect_calm(3 * STALL_US);
}

/* The simulated disk notices only after half a second that it may go on. */
static void disk_stalls(struct rw_sim_node *n)
{
    n->volume.hangs = true;
    rw_rig_expect_calm(STALL_US);
    n->volume.hangs = false;
    rw_rig_expect_calm(2 * STALL_US);
}

/* ---- what stays away is replaced ---- */

static void process_is_killed(struct rw_sim_node *n)
{
    rw_sim_node_kill(n, false);
    expect_replacement(n, RW_SIM_SECOND / 2);
}

static void machine_vanishes(struct rw_sim_node *n)
{
    rw_sim_node_kill(n, true);
    expect_replacement(n, REPLACED_US);
}

static void disk_hangs(struct rw_sim_node *n)
{
    n->volume.hangs = true;
    expect_replacement(n, REPLACED_US);
}

/* ---- a leader that was replaced acknowledges nothing ---- */

static void expect_no_acks_since(const struct rw_sim_node *n, int64_t since_us)
{
    rw_sim_world_run(2 * REPLACED_US);
    for (enum rw_rig_acks acks = 0; acks < RW_RIG_ACKS; acks++)
        RW_SIM_CHECK(rw_rig_acked_us(n->id, n->id, acks) < since_us,
                     "lost: node %d has acknowledged a record after it was replaced", n->id);
}

static void sleep_until_replaced(struct rw_sim_node *n)
{
    pause_for(n, REPLACED_US + RW_SIM_SECOND);
    expect_replacement(n, REPLACED_US);
    rw_rig_excuse_kept_records(n);
}

static void leader_wakes(struct rw_sim_node *n)
{
    sleep_until_replaced(n);
    expect_no_acks_since(n, rw_sim_now_us());
}

static void leader_wakes_cut_off(struct rw_sim_node *n)
{
    sleep_until_replaced(n);
    cut_off(n);
    expect_no_acks_since(n, rw_sim_now_us());
}

static void leader_wakes_alone(struct rw_sim_node *n)
{
    sleep_until_replaced(n);
    kill_all_but(n);
    expect_no_acks_since(n, rw_sim_now_us());
}

static void leader_is_cut_off(struct rw_sim_node *n)
{
    cut_off(n);
    expect_replacement(n, REPLACED_US);
    expect_no_acks_since(n, rw_sim_now_us() - RW_SIM_SECOND / 2);
}

/* ---- without a controller, a leader that nobody can have replaced goes on ---- */

static void expect_steady_acks(const struct rw_sim_node *n)
{
    for (int look = 0; look < 30; look++) {
        const int64_t since_us = rw_sim_now_us();
        rw_sim_world_run(RW_SIM_SECOND / 2);
        RW_SIM_CHECK(rw_rig_acked_us(n->id, n->id, RW_RIG_ACKS_1) > since_us,
                     "no progress: node %d does not acknowledge with acks=1", n->id);
    }
}

static void controller_vanishes(struct rw_sim_node *n)
{
    rw_sim_node_kill(rw_rig_active_controller(), true);
    expect_steady_acks(n);
}

static void others_are_killed(struct rw_sim_node *n)
{
    kill_all_but(n);
    expect_steady_acks(n);
}

/* Its in-sync set is too small to commit anything, so only the lease ends the wait. */
static void last_replica_stalls(struct rw_sim_node *n)
{
    for (int id = 1; id <= RW_RIG_BROKERS; id++)
        if (id != n->id)
            rw_sim_node_kill(rw_sim_node(id), false);
    rw_sim_world_run(RW_SIM_SECOND);
    pause_for(n, STALL_US);
    rw_sim_world_run(REPLACED_US);
    expect_steady_acks(n);
}

/* ---- a node that may have stale metadata calls no schema unknown ---- */

static int schema_status; /* 0: no response yet */

static void get_schema(struct rw_sim_client *c)
{
    struct rw_schema_registry_request request;
    rw_schema_registry_request_init(&request);
    request.method = RW_STR_LIT("GET");
    request.target = RW_STR_LIT("/schemas/ids/1");
    const struct rw_schema_registry_response *r =
        rw_sim_call(c, c->role.partition, RW_API_SCHEMA_REGISTRY, 0, &request);
    schema_status = r ? r->status : 0;
}

static int schema_status_after(const struct rw_sim_node *n, int64_t us)
{
    schema_status = 0;
    rw_sim_client_add(
        (struct rw_sim_role){.name = "reader", .work = get_schema, .partition = n->id});
    rw_sim_world_run(us);
    return schema_status;
}

static void registry_is_isolated(struct rw_sim_node *n)
{
    RW_SIM_CHECK(schema_status_after(n, RW_SIM_SECOND / 5) == 404, "a look-up takes too long");
    cut_off(n);
    RW_SIM_CHECK(schema_status_after(n, 2 * REPLACED_US) >= 500,
                 "lost: the isolated node %d responds with %d", n->id, schema_status);
}

/* ---- the scrubber returns to a log that was offline ---- */

static void fail_logs(void *node)
{
    const struct rw_sim_node *n = node;
    struct rw_partition *p = NULL;
    for (int i = 0; i < n->n_shards; i++)
        for (size_t at = 0; (p = rw_partitions_each(n->shards[i], &at));)
            rw_partition_failed(p, RW_E_IO);
}

/* Rounds begin 2, 12 and 22 seconds after the start, and retries at even seconds. The bit flips
 * after recovery, which would find it too. */
static void logs_miss_their_scrub(struct rw_sim_node *n)
{
    rw_sim_world_run(11 * RW_SIM_SECOND - rw_sim_now_us());
    n->volume.hangs = true;
    rw_sim_process_call(&n->process, fail_logs, n);
    rw_sim_world_run(3200 * RW_SIM_MS);
    n->volume.hangs = false;
    rw_sim_world_run(1700 * RW_SIM_MS);
    const char *segment = "/data/source-0/00000000000000000000.log";
    RW_SIM_CHECK(rw_sim_disk_rot(n->volume.disk, segment, 30, 1) == RW_OK, "no segment");
    rw_sim_world_run(5 * RW_SIM_SECOND);
    RW_SIM_CHECK(!rw_sim_disk_has_rot(n->volume.disk), "node %d has not scrubbed its log", n->id);
}

/* ---- a topic does not inherit the checkpoints of a deleted one ---- */

static void stop_cleanly(struct rw_sim_node *n)
{
    rw_sim_node_stop(n);
    rw_sim_world_run(REPLACED_US);
    RW_SIM_CHECK(!n->process.is_alive, "node %d does not stop", n->id);
}

/* Returns as soon as the node has the first partition of the topic. */
static const struct rw_partition *start_with(struct rw_sim_node *n, struct rw_uuid topic_id)
{
    const struct rw_partition *p = NULL;
    rw_sim_event_in(&n->start, 0);
    for (int64_t us = 0; !p; us += 10) {
        RW_SIM_CHECK(us < REPLACED_US, "node %d does not start", n->id);
        rw_sim_world_run(10);
        for (int i = 0; !p && i < n->n_shards; i++)
            if (n->shards[i] && n->shards[i]->partitions)
                p = rw_partition_find(n->shards[i], topic_id, 0);
    }
    return p;
}

static void topic_is_replaced(struct rw_sim_node *n)
{
    stop_cleanly(n);
    const struct rw_uuid topic_id = rw_rig_replace_topic();
    const struct rw_partition *p = start_with(n, topic_id);
    RW_SIM_CHECK(p->found.high_watermark <= 0, "node %d has the old high watermark", n->id);
    stop_cleanly(n);
    RW_SIM_CHECK(!rw_part_is_short(&start_with(n, topic_id)->part), "node %d reports a loss",
                 n->id);
}

/* ---- a former copy does not prove a loss ---- */

/* The replica is a candidate for an election, as it is the first of three to restart. */
static void empty_replica_has_a_former_copy(struct rw_sim_node *n)
{
    struct rw_vfs *vfs = rw_sim_disk_vfs(n->volume.disk);
    const char *dir = "/data/source-0";
    struct rw_path former;
    rw_rig_stop_writers();
    const struct rw_uuid topic_id = rw_rig_replace_topic();
    rw_sim_world_run(RW_SIM_SECOND);
    rw_sim_node_kill(n, false);
    RW_ASSERT(vfs->ops->mkdir(vfs, dir) == RW_OK); /* a partition without records has none */
    start_with(n, topic_id);
    rw_sim_world_run(REPLACED_US);
    for (int id = 1; id <= RW_RIG_BROKERS; id++)
        rw_sim_node_kill(rw_sim_node(id), false);
    RW_ASSERT(rw_log_name_aside(dir, topic_id, "stray", &former) == RW_OK);
    RW_ASSERT(vfs->ops->mkdir(vfs, former.s) == RW_OK);
    const struct rw_partition *p = start_with(n, topic_id);
    for (int64_t us = 0; us < RW_SIM_SECOND; us += 10) {
        RW_SIM_CHECK(!p->part.was_short, "node %d reports a loss", n->id);
        rw_sim_world_run(10);
    }
    RW_SIM_CHECK(p->damage.has_former, "node %d has not opened its log", n->id);
}

static const struct script {
    const char *name;
    void (*run)(struct rw_sim_node *victim);
    bool has_own_controller;
} scripts[] = {{"a process stalls", process_stalls, false},
               {"a process stalls beside a controller", process_stalls, true},
               {"a disk stalls", disk_stalls, false},
               {"a process is killed", process_is_killed, false},
               {"a machine vanishes", machine_vanishes, false},
               {"a disk hangs", disk_hangs, false},
               {"a leader wakes", leader_wakes, false},
               {"a leader wakes beside a controller", leader_wakes, true},
               {"a leader wakes, and is cut off", leader_wakes_cut_off, false},
               {"a leader wakes, and the others have ended", leader_wakes_alone, false},
               {"a leader is cut off", leader_is_cut_off, false},
               {"the only controller vanishes", controller_vanishes, true},
               {"two of three nodes are killed", others_are_killed, false},
               {"the last replica in sync stalls", last_replica_stalls, true},
               {"a move by a preferred election", rw_moves_by_election, false},
               {"a move by a reassignment", rw_moves_by_reassignment, false},
               {"a move by maintenance, and back", rw_moves_by_maintenance, false},
               {"a move by a shutdown", rw_moves_by_shutdown, false},
               {"a move from a leader that vanishes", rw_moves_from_a_vanished_leader, true},
               {"a move whose controller vanishes", rw_moves_without_their_controller, true},
               {"the schema registry is isolated", registry_is_isolated, false},
               {"logs are offline at their turn to be scrubbed", logs_miss_their_scrub, true},
               {"a topic is replaced while a node is down", topic_is_replaced, true},
               {"an empty replica has a former copy", empty_replica_has_a_former_copy, true}};

int main(int argc, char **argv)
{
    int n_run = 0;
    setvbuf(stdout, NULL, _IOLBF, 0);
    for (const struct script *s = scripts; s < scripts + RW_COUNT(scripts); s++) {
        if (argc > 1 && !strstr(s->name, argv[1]))
            continue;
        for (int turn = 0; turn < (s->has_own_controller ? SEEDS : 2 * SEEDS); turn++) {
            rw_rig_begin((uint64_t)(s - scripts) * 100 + (uint64_t)turn,
                         argc > 1 ? RW_INFO : RW_FATAL, s->has_own_controller);
            const int active = rw_rig_active_controller()->id;
            s->run(rw_sim_node(turn < SEEDS ? active % RW_RIG_BROKERS + 1 : active));
            rw_rig_end();
        }
        printf("ok %d - %s\n", ++n_run, s->name);
    }
    printf("1..%d\n", n_run);
    return 0;
}
