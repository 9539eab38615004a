/* env/loop.h in the world: each turn is one event of the loop's process. */
#pragma once

#include "env/loop.h"
#include "sim/world/world.h"

/* A socket or a listener that has something to tell its loop. */
struct rw_sim_source {
    struct rw_link link; /* in `ready`, or pointing to itself */
    void (*poll)(struct rw_sim_source *s);
};

struct rw_sim_loop {
    struct rw_loop loop; /* first: the interface */
    struct rw_sim_event turn;
    struct rw_post *first_post, *last_post;
    struct rw_timers timers;
    struct rw_link hooks, ready;
    struct rw_link polled; /* in this turn; not on a stack, which a death leaves behind */
    bool is_turning, is_stopped;
    int64_t stall_us_max; /* now and then its thread gets no core for so long; 0: never */
    void (*turned)(struct rw_sim_loop *l); /* after each turn; may be NULL */
};

void rw_sim_loop_init(struct rw_sim_loop *l, struct rw_sim_process *p);
/* s->poll() is called once in the next turn. */
void rw_sim_loop_notify(struct rw_loop *loop, struct rw_sim_source *s);
