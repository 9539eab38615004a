/*
 * One voter stops, the other two commit a record, and then they stop too. The disk of one of those
 * is put back to before that record. The only voter that has it starts last, and must be elected.
 */
#include "sim/quorum/rolled_back.h"

#include "sim/quorum/checks.h"
#include "sim/quorum/storm.h"

void rw_qsim_rolled_back(void)
{
    rw_qsim_plan = (struct rw_qsim_plan){.n_nodes = 3,
                                         .n_voters = 3,
                                         .is_formatted = true,
                                         .timeout_us = RW_SIM_SECOND,
                                         .election_us = RW_SIM_SECOND,
                                         .restart_wait_us = 5 * RW_SIM_SECOND};
    rw_qsim_weather = (struct rw_qsim_weather){.latency_us = 100, .batches_max = 8};
    rw_qsim_nodes_begin();
    rw_sim_world_run(10 * RW_SIM_SECOND);
    struct rw_qsim_node *intact = rw_qsim_leader();
    RW_SIM_CHECK(intact, "no progress: nobody is elected");
    struct rw_qsim_node *behind = rw_qsim_node(intact->id % 3 + 1);
    struct rw_qsim_node *rolled_back = rw_qsim_node(behind->id % 3 + 1);

    const struct rw_qsim_disk snapshot = rolled_back->disk;
    rw_qsim_node_kill(behind, true);
    rw_qsim_node_append(intact);
    const struct rw_qsim_batch *record = intact->disk.last;
    rw_sim_world_run(RW_SIM_SECOND);
    RW_SIM_CHECK(rw_qsim_log_has(rw_qsim_committed(), record), "no progress: nothing is committed");
    rw_qsim_node_kill(intact, true);
    rw_qsim_node_kill(rolled_back, true);

    rw_sim_tell("the disk of %d is put back", rolled_back->id);
    rw_qsim_disk_is_rolled_back(&rolled_back->disk);
    rolled_back->disk = snapshot;
    rw_sim_event_in(&behind->start, 0);
    rw_sim_event_in(&rolled_back->start, 0);
    rw_sim_event_in(&intact->start, 3 * RW_SIM_SECOND);
    rw_sim_world_run(10 * RW_SIM_SECOND);
    RW_SIM_CHECK(rw_qsim_leader() == intact, "lost: %d has the record, and does not lead",
                 intact->id);
    rw_qsim_nodes_end();
}
