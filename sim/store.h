/*
 * env/store.h in the world: one store that outlasts all processes, and for each process a bucket
 * that leads to it. A PUT or REMOVE that was sent takes effect at a time of its own, whether its
 * sender has given up, was told of a failure, or has died by then.
 */
#pragma once

#include "env/store.h"
#include "sim/world/world.h"

struct rw_sim_object {
    const char *key;
    struct rw_slice bytes;
    int64_t modified_ms;
    int host; /* that wrote it */
};

/* All zero but the latency: a good store. May be changed at any time. */
struct rw_sim_store_faults {
    int64_t latency_us; /* at most, of an ordinary request */
    bool is_away;       /* every call fails, at once or after seconds */
    /* Of a hundred calls: */
    unsigned refused; /* fail, and nothing happens */
    unsigned slow;    /* take up to seconds, and end well */
    unsigned lost;    /* take effect, and fail */
    unsigned late;    /* fail, and take effect up to ten seconds later */
    unsigned damaged; /* GET: end well, with a wrong bit */
    unsigned paged;   /* LIST: give two keys at most, or none */
};

struct rw_sim_store {
    struct rw_sim_store_faults faults;
    struct rw_sim_object **objects; /* by their keys */
    size_t n_objects, cap;
    size_t n_changes; /* PUTs and REMOVEs that are on their way */
    /* Outside of any process, just before they take effect. May be NULL. */
    void (*before_put)(const struct rw_sim_object *o);
    void (*before_remove)(const struct rw_sim_object *o, int host);
};

struct rw_sim_bucket {
    struct rw_bucket bucket; /* first: the interface */
    struct rw_sim_process *process;
    struct rw_link requests; /* that have not ended */
    struct rw_bucket_counts counts;
};

/* At the beginning of a world: an empty store. */
void rw_sim_store_init(void);
struct rw_sim_store *rw_sim_store(void);
/* NULL: there is none. */
const struct rw_sim_object *rw_sim_store_find(const char *key);
/* At each start of the process. */
void rw_sim_bucket_init(struct rw_sim_bucket *b, struct rw_sim_process *p);
