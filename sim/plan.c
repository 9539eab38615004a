/* The topics of every seed, and the choices of one. */
#include "sim/plan.h"

const struct rw_sim_topic_kind rw_sim_topics[RW_SIM_TOPICS] = {
    [RW_SIM_SOURCE] = {"source", 2, false},
    [RW_SIM_COPY] = {"copy", 2, false},
    [RW_SIM_MIXED] = {"mixed", 2, false},
    [RW_SIM_KEYED] = {"keyed", 1, true},
    [RW_SIM_TRIMMED] = {"trimmed", 1, false},
    [RW_SIM_SCRATCH] = {"scratch", 1, false},
    [RW_SIM_OFFSETS] = {"__consumer_offsets", 2, true},
    [RW_SIM_TXN_STATE] = {"__transaction_state", 2, true},
};

struct rw_sim_plan rw_sim_plan;

enum rw_sim_topic rw_sim_topic_named(struct rw_str name)
{
    enum rw_sim_topic t = 0;
    while (t < RW_SIM_TOPICS && !rw_str_is(name, rw_sim_topics[t].name))
        t++;
    return t;
}

void rw_sim_plan_choose(int n_brokers)
{
    struct rw_sim_plan *p = &rw_sim_plan;
    int chosen = rw_sim_chance(10) ? 1 : 3 + rw_sim_chance(35);
    p->n_brokers = n_brokers ? n_brokers : chosen;
    p->n_nodes = p->n_brokers + (rw_sim_chance(60) && p->n_brokers > 1);
    p->controller = p->n_nodes;
    p->replicas = p->n_brokers < 3 ? p->n_brokers : 2 + rw_sim_chance(85);
    p->in_sync_min = 1 + (rw_sim_chance(70) && p->replicas > 1);
    p->session_ms = rw_sim_between(300, 1000);
    p->storm_us = rw_sim_between(2 * RW_SIM_SECOND, 6 * RW_SIM_SECOND);
    p->fault_every_us = rw_sim_between(300 * RW_SIM_MS, 1500 * RW_SIM_MS);
    p->think_us = rw_sim_between(150 * RW_SIM_MS, 600 * RW_SIM_MS);
    p->has_txn_v2 = rw_sim_chance(50);
    p->has_consumer_protocol = rw_sim_chance(40);
    p->copies_alone = rw_sim_chance(35);
    rw_sim_tell("%d brokers, the controller is node %d; %d replicas, %d in sync; transactions v%d",
                p->n_brokers, p->controller, p->replicas, p->in_sync_min, 1 + p->has_txn_v2);
}
