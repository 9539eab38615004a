/*
 * Which brokers hold the replicas of which partitions. The controller places new partitions with
 * it, and the commands that move partitions plan with it. In the order of their weight:
 *
 *   1. No replica goes to a disk that has no room for it, if another broker can take it.
 *   2. The replicas of a partition lie in as many racks as possible (KIP-36).
 *   3. No disk is crowded: nearly full, and clearly fuller than the others.
 *   4. No broker has two replicas of a topic more than another, and none has two more of all
 *      topics together where handing one over would mend that. The same holds for first replicas,
 *      which lead.
 *   5. The brokers' replicas take about the same share of their disks.
 *   6. What lies somewhere stays there.
 *   7. The highest hash of partition and broker wins: rendezvous hashing (Thaler and Ravishankar).
 *
 * So the same cluster gives the same layout, and a layout that was made here is left as it is.
 */
#pragma once

#include "base/arena.h"
#include "base/code.h"
#include "meta/disk.h"

enum rw_host_state {
    RW_HOST_SERVES,
    RW_HOST_RESTS, /* runs and keeps what it has, but gets more only when too few serve */
    RW_HOST_AWAY,  /* the same, after those that rest */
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

    struct rw_disk disk;
    /* Bytes of replicas, after rw_layout_weigh(): those it has, those it is to have, and of the
     * latter those that must be copied. */
    int64_t held, planned, arriving;
};

struct rw_layout {
    struct rw_host *hosts; /* by id */
    int32_t n_hosts;
    /* Shares of a disk that are room. Between the two a host neither gives nor takes for the sake
     * of its disk, so that nothing goes back and forth. */
    double crowded_below, roomy_from;
    double tolerance; /* shares of their disks by which hosts may differ under rule 5 */
};

struct rw_placed {
    int32_t *ids; /* with room for the larger of the two numbers */
    int32_t n, wanted;
    int64_t bytes;          /* of one replica */
    const int32_t *holders; /* who has its records now */
    int32_t n_holders;
    bool stays; /* evening out and replacing leave it alone */
};

/* Partitions of one topic, numbered from `first`. */
struct rw_placed_topic {
    const char *name;
    struct rw_placed *partitions;
    int32_t first, n;
};

/* Sorts the hosts, of which it needs id, rack and state. */
void rw_layout_init(struct rw_layout *l, struct rw_host *hosts, int32_t n_hosts);
/* Those of these brokers that are no hosts yet become ones that are away. RW_E_NOMEM. */
RW_MUST int rw_layout_add_absent(struct rw_layout *l, const int32_t *ids, int32_t n,
                                 struct rw_arena *arena);
/* NULL: there is none. */
struct rw_host *rw_layout_host(const struct rw_layout *l, int32_t id);
/* Hosts that do not leave: no partition may want more replicas. */
int32_t rw_layout_staying(const struct rw_layout *l);
/* Every partition of the cluster is counted once, before any is changed. */
void rw_layout_count(struct rw_layout *l, const int32_t *ids, int32_t n);
/* A host, whose disk is set, has so many bytes of a partition. */
void rw_layout_take_size(struct rw_host *h, struct rw_placed *p, int64_t bytes);
/* Once, when the disks of the hosts and the bytes of all partitions are set, and before any is
 * changed. Without it, all partitions are taken to be empty. */
void rw_layout_weigh(struct rw_layout *l, const struct rw_placed_topic *topics, int32_t n_topics);
/* Beside all that is planned for it. What is to leave does not count: it goes last. */
static inline bool rw_host_has_room(const struct rw_host *h, int64_t bytes)
{
    return h->disk.size == 0 || h->disk.room - h->arriving > bytes;
}

/* Takes replicas off hosts that leave or are unknown, and gives each partition as many as it wants.
 * Of too many, the first replica is kept. */
void rw_layout_fill(struct rw_layout *l, struct rw_placed_topic *t);
/* Gives the replicas of hosts that leave to ones that serve and have room. Returns for how many
 * there is none: these stay. */
int32_t rw_layout_replace(struct rw_layout *l, struct rw_placed_topic *t);
/* Fills partitions that have no replicas yet, and evens them out. RW_E_NOMEM. */
RW_MUST int rw_layout_create(struct rw_layout *l, struct rw_placed_topic *t,
                             struct rw_arena *arena);
/* Moves replicas of filled topics until rules 2 to 5 hold. RW_E_NOMEM. */
RW_MUST int rw_layout_even(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics,
                           struct rw_arena *arena);
/* Of that, only rule 3. */
void rw_layout_relieve(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics);
/* Of that, only the first replicas that one host lacks. Nothing has to be copied. RW_E_NOMEM. */
RW_MUST int rw_layout_give_leaders(struct rw_layout *l, struct rw_placed_topic *topics,
                                   int32_t n_topics, int32_t id, struct rw_arena *arena);
