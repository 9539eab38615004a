/* A machine that runs the real server, and starts it again whenever it has ended. */
#pragma once

#include "broker/server.h"
#include "sim/plan.h"
#include "sim/store.h"
#include "sim/world/jobs.h"
#include "sim/world/net.h"

struct rw_sim_node {
    int id;
    struct rw_sim_process process;
    struct rw_sim_volume volume;
    struct rw_sim_jobs jobs;
    struct rw_sim_bucket bucket;
    struct rw_sim_loop loops[RW_SIM_SHARDS];
    struct rw_loop *loop_list[RW_SIM_SHARDS];
    int n_shards;
    struct rw_shard *shards[RW_SIM_SHARDS]; /* between their start and their stop; else NULL */
    struct rw_config *config;
    struct rw_server *server;
    struct rw_sim_event start, exit; /* the world's */
    struct rw_sim_event step;        /* of the main thread */
    int incarnation;
    int64_t images_seen[RW_SIM_SHARDS]; /* by the checks: offsets in the metadata log */
    bool is_ready, is_stopping, has_served;
    bool has_ended_in_start;      /* an earlier process did, whose registration may be on its way */
    bool dies_by_power;           /* when its disk cuts it off */
    bool is_starved, was_starved; /* its disk is full; it was since the process began */
    bool was_ever_starved;
    bool stays_full;
    bool has_bad_disk; /* it has lied or failed, so the node may refuse to work */
    bool has_failed;   /* this process could not start, has ended by itself, or has a failed log */
    int n_failed_runs; /* of processes, in a row */
    bool is_tended;    /* an operator does what the node asks for */
    int64_t clock_ahead_ms; /* also after a start */
    int64_t held_until_us;
    void (*before_start)(struct rw_sim_node *n); /* may be NULL */
};

/* Makes and starts the plan's nodes. turned() is called after each turn of a shard that serves. */
void rw_sim_nodes_begin(void (*turned)(struct rw_sim_node *n, struct rw_shard *s));
void rw_sim_nodes_stay_down(void);
/* It does not start again before then. */
void rw_sim_node_hold(struct rw_sim_node *n, int64_t until_us);
/* Notes a failure of the node. False: it had no reason. */
bool rw_sim_node_excuse_failure(struct rw_sim_node *n);
/* The one that started last. */
int rw_sim_youngest_node(void);
struct rw_sim_node *rw_sim_node(int id);
/* These do nothing to a node that is down. */
void rw_sim_node_kill(struct rw_sim_node *n, bool lost_power);
void rw_sim_node_stop(struct rw_sim_node *n);
