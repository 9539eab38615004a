/*
 * Which brokers hold the replicas of which partitions. The controller places new partitions with
 * it, and the commands that move partitions plan with it. In the order of their weight:
 *
 *   1. The replicas of a partition lie in as many racks as possible (KIP-36).
 *   2. No broker has two replicas of a topic more than another, and none has two more of all
 *      topics together where handing one over would mend that. The same holds for first replicas,
 *      which lead.
 *   3. What lies somewhere stays there.
 *   4. The highest hash of partition and broker wins: rendezvous hashing (Thaler and Ravishankar).
 *
 * So the same cluster gives the same layout, and a layout that was made here is left as it is.
 */
#pragma once

#include "base/arena.h"
#include "base/code.h"

enum rw_host_state {
    RW_HOST_SERVES,
    RW_HOST_AWAY,  /* keeps what it has, and gets more only when too few serve */
    RW_HOST_LEAVES /* gives up what it has */
};

enum rw_load { RW_LOAD_REPLICAS, RW_LOAD_LEADERS, RW_LOADS };

struct rw_host {
    int32_t id;
    const char *rack; /* NULL: one of its own */
    enum rw_host_state state;
    int32_t in_cluster[RW_LOADS]; /* rw_layout_count() */
    /* layout.c's: */
    int32_t in_topic[RW_LOADS], rack_number;
};

struct rw_layout {
    struct rw_host *hosts; /* by id */
    int32_t n_hosts;
};

struct rw_placed {
    int32_t *ids; /* with room for the larger of the two numbers */
    int32_t n, wanted;
};

/* Partitions of one topic, numbered from `first`. */
struct rw_placed_topic {
    const char *name;
    struct rw_placed *partitions;
    int32_t first, n;
};

/* Sorts the hosts, of which it needs id, rack and state. */
void rw_layout_init(struct rw_layout *l, struct rw_host *hosts, int32_t n_hosts);
/* NULL: there is none. */
struct rw_host *rw_layout_host(const struct rw_layout *l, int32_t id);
/* Hosts that do not leave: no partition may want more replicas. */
int32_t rw_layout_staying(const struct rw_layout *l);
/* Every partition of the cluster is counted once, before any is changed. */
void rw_layout_count(struct rw_layout *l, const int32_t *ids, int32_t n);

/* Takes replicas off hosts that leave or are unknown, and gives each partition as many as it wants.
 * Of too many, the first replica is kept. */
void rw_layout_fill(struct rw_layout *l, struct rw_placed_topic *t);
/* Fills partitions that have no replicas yet, and evens them out. RW_E_NOMEM. */
RW_MUST int rw_layout_create(struct rw_layout *l, struct rw_placed_topic *t,
                             struct rw_arena *arena);
/* Moves replicas of filled topics until rules 1 and 2 hold. RW_E_NOMEM. */
RW_MUST int rw_layout_even(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics,
                           struct rw_arena *arena);
