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
    [RW_SIM_SHARE_STATE] = {"__share_group_state", 1, true},
    [RW_SIM_SCHEMAS] = {"_schemas", 1, true},
};

struct rw_sim_plan rw_sim_plan;

enum rw_sim_topic rw_sim_topic_named(struct rw_str name)
{
    enum rw_sim_topic t = 0;
    while (t < RW_SIM_TOPICS && !rw_str_is(name, rw_sim_topics[t].name))
        t++;
    return t;
}

bool rw_sim_has(enum rw_sim_kind kind)
{
    return rw_sim_plan.kinds >> kind & 1;
}

bool rw_sim_is_controller(int node)
{
    return node > rw_sim_plan.n_nodes - rw_sim_plan.n_controllers;
}

int rw_sim_any_controller(void)
{
    return rw_sim_plan.n_nodes - rw_sim_below(rw_sim_plan.n_controllers);
}

/* Controllers are beside brokers, on their own, or some of each. */
static void choose_nodes(struct rw_sim_plan *p, int n_brokers, int n_voters)
{
    const bool has_odd_node = p->kinds & (RW_SIM_LIES | RW_SIM_SICKNESSES);
    const bool is_alone = rw_sim_has(RW_SIM_LONE_DISK) ||
                          (!has_odd_node && !rw_sim_has(RW_SIM_ALL_DISKS) && rw_sim_chance(8));
    const int brokers = is_alone ? 1 : 3 + rw_sim_chance(35);
    const int voters = rw_sim_chance(25) ? 1 : rw_sim_chance(75) ? 3 : 5;
    p->n_brokers = n_brokers ? n_brokers : brokers;
    p->n_voters = n_voters ? n_voters : p->n_brokers == 1 ? 1 : voters;
    p->changes_voters = !has_odd_node && p->n_brokers > 1 && rw_sim_chance(40);
    p->n_controllers = p->n_voters + (p->changes_voters ? rw_sim_below(3) : 0);
    const int least = p->n_brokers > p->n_controllers ? p->n_brokers : p->n_controllers;
    const int apart = p->n_brokers + p->n_controllers;
    p->n_nodes = least == 1 || rw_sim_chance(50) || least == RW_SIM_NODES
                     ? least
                     : (int)rw_sim_between(least + 1, apart < RW_SIM_NODES ? apart : RW_SIM_NODES);
}

/* The cluster must be able to do without it: three replicas, and a majority of other voters. */
static void choose_odd_node(struct rw_sim_plan *p)
{
    const int last = p->n_voters >= 3 ? p->n_nodes : p->n_nodes - p->n_voters;
    p->odd_node = 0;
    p->needs_odd_node = false;
    if (p->n_brokers < 3 || last == 0)
        p->kinds &= ~(unsigned)(RW_SIM_LIES | RW_SIM_SICKNESSES);
    if (!(p->kinds & (RW_SIM_LIES | RW_SIM_SICKNESSES)))
        return;
    p->odd_node = 1 + rw_sim_below(last > p->n_brokers && rw_sim_chance(70) ? p->n_brokers : last);
    if (p->kinds & RW_SIM_LIES) /* an unclean election may choose the damaged log */
        p->kinds &= ~(1u << RW_SIM_UNCLEAN_ELECTIONS);
    p->replicas = 3;
    p->in_sync_min = 2;
    rw_sim_tell("node %d is the odd one", p->odd_node);
}

/* Their budget has no room for an odd node, or for an election that gives records up. */
static void admit_decay(struct rw_sim_plan *p, int n_brokers)
{
    const unsigned all = 1u << RW_SIM_ALL_DISKS, lone = 1u << RW_SIM_LONE_DISK;
    if (p->kinds & (RW_SIM_LIES | RW_SIM_SICKNESSES) || n_brokers)
        p->kinds &= ~(all | lone);
    if (p->kinds & all)
        p->kinds &= ~lone;
    if (p->kinds & (all | lone))
        p->kinds &= ~(1u << RW_SIM_UNCLEAN_ELECTIONS);
}

void rw_sim_plan_choose(const struct rw_sim_wishes *wishes)
{
    struct rw_sim_plan *p = &rw_sim_plan;
    const unsigned chosen = rw_sim_kinds_choose();
    p->kinds = wishes->names_kinds ? wishes->kinds : chosen;
    admit_decay(p, wishes->n_brokers);
    choose_nodes(p, wishes->n_brokers, wishes->n_voters);
    p->replicas = p->n_brokers < 3 ? p->n_brokers : 2 + rw_sim_chance(85);
    p->in_sync_min = 1 + (rw_sim_chance(70) && p->replicas > 1);
    choose_odd_node(p);
    if (rw_sim_has(RW_SIM_ALL_DISKS)) {
        p->replicas = 3;
        p->in_sync_min = 2;
    }
    p->session_ms = rw_sim_between(rw_sim_has(RW_SIM_FAR) ? 800 : 300, 1000);
    p->storm_us = rw_sim_between(2 * RW_SIM_SECOND, 6 * RW_SIM_SECOND);
    /* One seed in sixteen, by a number that is drawn anyway: the others keep their stories. */
    if (!wishes->names_kinds && p->storm_us % 16 == 0)
        p->kinds |= 1u << RW_SIM_BALANCING;
    if (!wishes->names_kinds && p->storm_us / 16 % 8 == 0)
        p->kinds |= 1u << RW_SIM_TIERED;
    if (!wishes->names_kinds && p->storm_us / 128 % 8 == 0 && !p->odd_node)
        p->kinds |= 1u << RW_SIM_METADATA_ROT;
    if (!wishes->names_kinds && p->storm_us / 1024 % 16 == 0)
        p->kinds |= 1u << RW_SIM_REGISTRY;
    if (!wishes->names_kinds && p->storm_us / 16384 % 8 == 0)
        p->kinds |= 1u << RW_SIM_MANY_CORES;
    if (!wishes->names_kinds && p->storm_us % 7 < 5)
        p->kinds |= 1u << RW_SIM_SWITCHING;
    if (!wishes->names_kinds && p->storm_us % 11 < 2)
        p->kinds |= 1u << RW_SIM_UNDELETIONS;
    p->fault_every_us = rw_sim_between(300 * RW_SIM_MS, 1500 * RW_SIM_MS);
    p->think_us = rw_sim_between(150 * RW_SIM_MS, 600 * RW_SIM_MS);
    p->has_default_lag = rw_sim_chance(p->kinds & RW_SIM_SICKNESSES ? 50 : 10);
    p->has_txn_v2 = rw_sim_chance(50);
    p->has_consumer_protocol = rw_sim_chance(40);
    p->copies_alone = rw_sim_chance(35);
    rw_sim_tell("%d nodes: the first %d are brokers, the last %d controllers, of which %d vote; "
                "%d replicas, %d in sync; transactions v%d",
                p->n_nodes, p->n_brokers, p->n_controllers, p->n_voters, p->replicas,
                p->in_sync_min, 1 + p->has_txn_v2);
    for (enum rw_sim_kind kind = 0; kind < RW_SIM_KINDS; kind++)
        if (rw_sim_has(kind))
            rw_sim_tell("with %s", rw_sim_kind_name(kind));
}
