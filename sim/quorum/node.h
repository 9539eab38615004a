/* A node: the real machine of src/quorum in the least shell that keeps the terms of raft.h. */
#pragma once

#include "quorum/stored.h"
#include "sim/quorum/batch.h"
#include "sim/world/world.h"

/* Nodes have the ids 1 to n_nodes. */
enum { RW_QSIM_NODES = 7, RW_QSIM_EPOCHS = 512 };

struct rw_qsim_disk {
    struct rw_raft_key key;
    struct rw_raft_stored state;
    const struct rw_qsim_batch *snapshot, *durable, *last;
};

struct rw_qsim_node {
    int id;
    uint16_t port; /* its address */
    bool has_power;
    bool is_changing; /* CHANGED is due */
    struct rw_qsim_disk disk;
    struct rw_sim_process process;
    struct rw_sim_event start;
    int incarnation;
    int dies_at;           /* it loses power before that many more actions are done; 0: never */
    int64_t sync_us;       /* at most */
    int64_t slow_until_us; /* syncs take as long as time-outs */
    int64_t full_until_us; /* writes fail */
    /* From here on all is forgotten when it ends. */
    struct rw_raft raft;
    struct rw_sim_event tick, flush;
    const struct rw_qsim_batch *flushing;
    struct rw_link calls; /* wire.c */
    struct rw_link held;  /* fetches */
    const struct rw_qsim_batch *download;
    int64_t downloaded;
};

extern struct rw_qsim_plan {
    int n_nodes, n_voters;
    /* The first voters are in a snapshot, with their directories. Otherwise they are in the
     * settings, without. */
    bool is_formatted;
    bool hides_directories; /* in votes, as Apache Kafka does: the founding writes no voters */
    int64_t timeout_us, election_us, founding_wait_us, restart_wait_us;
    int64_t down_us; /* a node that has ended starts again within that; 0: not by itself */
    /* Told of a node that has just done something which a fault should meet. May be NULL. */
    void (*notice)(struct rw_qsim_node *n, enum rw_raft_action_kind kind);
} rw_qsim_plan;

struct rw_qsim_message;

/* Makes the plan's nodes, which start soon. */
void rw_qsim_nodes_begin(void);
void rw_qsim_nodes_end(void);
struct rw_qsim_node *rw_qsim_node(int id);
struct rw_raft_voter rw_qsim_voter_of(const struct rw_qsim_node *n);
bool rw_qsim_leads(const struct rw_qsim_node *n);

/* The rest is for the world to call. Each does nothing to a node that is down. */
void rw_qsim_node_kill(struct rw_qsim_node *n, bool lost_power);
/* Of a node that is down. The second keeps its directory id. */
void rw_qsim_node_replace_disk(struct rw_qsim_node *n);
void rw_qsim_node_lose_log(struct rw_qsim_node *n);
/* Only if it can notice that, by the commit offset that it has stored. */
void rw_qsim_node_lose_tail(struct rw_qsim_node *n);
/* RESIGN, RETIRE, PIN_VOTERS, ADD_VOTER or REMOVE_VOTER. */
void rw_qsim_node_ask(struct rw_qsim_node *n, enum rw_raft_event_kind kind,
                      const struct rw_raft_voter *voter);
/* If it leads. */
void rw_qsim_node_append(struct rw_qsim_node *n);
void rw_qsim_node_take_snapshot(struct rw_qsim_node *n);

/* For wire.c, as the node's process. */
void rw_qsim_node_serve(struct rw_qsim_node *n, struct rw_qsim_message *take_message);
/* m NULL: no reply has come. */
void rw_qsim_node_replied(struct rw_qsim_node *n, uint64_t number, const struct rw_qsim_message *m);
