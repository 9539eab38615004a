/*
 * Gives the memory of tails (log/read/tail.h) and of direct writes back to the pool when the
 * writing has ended. A shard that has none has no timer.
 */
#include "broker/partition/partitions_private.h"

#define SWEEP_US 2000000

static void sweep(struct rw_timer *t)
{
    struct rw_partitions *ps = RW_CONTAINER(t, struct rw_partitions, sweep);
    bool has_tails = false;
    RW_LIST_EACH (it, &ps->open_logs)
        has_tails |= rw_log_age_tail(RW_CONTAINER(it, struct rw_partition, link)->log);
    rw_direct_free_spares(ps);
    if (has_tails)
        rw_tails_sweep_later(ps);
}

void rw_tails_sweep_later(struct rw_partitions *ps)
{
    ps->sweep.fire = sweep;
    if (!ps->sweep.armed)
        rw_timer_start_in(ps->shard->loop, &ps->sweep, SWEEP_US);
}
