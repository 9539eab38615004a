/*
 * The broker's side of a drain (meta/leader_drain.h). The controller asks for one before a planned
 * move. A broker that stops begins one by itself, so that works with any controller.
 *
 * The lease is suspended before the shards are asked. A shard that is drained therefore stays so.
 */
#include "broker/controller_link/uplink.h"
#include "broker/partition/partitions.h"

enum { RETRY_US = 10000 };

/* On each shard. */
static int check_shard(struct rw_shard *s, struct rw_err *ret_err)
{
    const struct rw_partition *p;
    (void)ret_err;
    for (size_t at = 0; s->partitions && (p = rw_partitions_each(s, &at));)
        if (!rw_part_is_drained(&p->part))
            return RW_E_AGAIN;
    return RW_OK;
}

static void shards_checked(struct rw_uplink *u, const struct rw_err *lagging)
{
    struct rw_drain *d = &u->drain;
    if (!atomic_load(&d->is_active))
        return;
    d->is_complete = !lagging && !d->was_interrupted;
    if (d->is_complete)
        rw_member_hurry(u);
    else
        rw_uplink_timer(u, &d->timer, RETRY_US);
}

static void check_shards(struct rw_timer *t)
{
    struct rw_drain *d = RW_CONTAINER(t, struct rw_drain, timer);
    if (d->round.waiting > 0)
        return;
    d->was_interrupted = false;
    rw_uplink_round(&d->round, check_shard, shards_checked);
}

void rw_uplink_begin_drain(struct rw_uplink *u)
{
    if (atomic_exchange(&u->drain.is_active, true))
        return;
    u->drain.timer.fire = check_shards;
    rw_uplink_timer(u, &u->drain.timer, 0);
}

void rw_uplink_end_drain(struct rw_uplink *u)
{
    if (u->member.stage >= RW_STAGE_LEAVING)
        return;
    atomic_store(&u->drain.is_active, false);
    u->drain.is_complete = false;
    u->drain.was_interrupted = true;
    rw_timer_stop(u->zero->loop, &u->drain.timer);
}
