/*
 * See lease.h. The lease ends by both clocks: the monotonic one does not count the time in which a
 * machine was suspended. A wall clock that jumps only makes acknowledgements wait for followers.
 */
#include "broker/controller_link/lease.h"

#include "base/order.h"
#include "broker/controller_link/uplink.h"

static void look_at_clocks(struct rw_uplink *u)
{
    struct rw_tenure *t = &u->tenure;
    const int64_t now_us = rw_shard_now_us(u->zero), wall_ms = rw_wall_ms(u->zero->env->clock);
    rw_lease_look(&t->lease, now_us,
                  rw_max(now_us - t->looked_us, (wall_ms - t->looked_wall_ms) * 1000));
    t->looked_us = now_us;
    t->looked_wall_ms = wall_ms;
}

static void tell_shards(struct rw_tenure *t)
{
    const int64_t until_us = rw_lease_holds_until(&t->lease, t->looked_us);
    atomic_store(&t->until_us, until_us);
    atomic_store(&t->until_wall_ms, t->looked_wall_ms + (until_us - t->looked_us) / 1000);
}

static void look_due(struct rw_timer *timer)
{
    struct rw_uplink *u = RW_CONTAINER(timer, struct rw_uplink, tenure.timer);
    look_at_clocks(u);
    tell_shards(&u->tenure);
    rw_uplink_timer(u, timer, u->tenure.lease.look_every_us);
}

void rw_tenure_confirm(struct rw_uplink *u, int64_t asked_us)
{
    struct rw_tenure *t = &u->tenure;
    if (!u->config->is_clustered)
        return;
    if (!t->timer.fire) { /* however long the start took, it led nothing meanwhile */
        t->lease = rw_lease_for(u->config->short_session_ms * 1000, rw_member_interval_us(u));
        t->looked_us = rw_shard_now_us(u->zero);
        t->looked_wall_ms = rw_wall_ms(u->zero->env->clock);
        t->timer.fire = look_due;
        rw_uplink_timer(u, &t->timer, t->lease.look_every_us);
    }
    look_at_clocks(u);
    rw_lease_confirm(&t->lease, t->looked_us, asked_us);
    tell_shards(t);
}

void rw_tenure_give_up(struct rw_uplink *u)
{
    rw_lease_give_up(&u->tenure.lease, rw_shard_now_us(u->zero));
    atomic_store(&u->tenure.until_us, 0);
}

void rw_link_confirm_by_brokers(struct rw_shard *zero, int64_t asked_us, bool has_answer)
{
    struct rw_uplink *u = zero->broker->uplink;
    if (!u->tenure.timer.fire)
        return;
    look_at_clocks(u);
    if (has_answer || !u->tenure.lease.has_slept) {
        rw_tenure_confirm(u, asked_us);
        rw_uplink_end_drain(u); /* the controller that asked for it is gone */
    }
}

bool rw_link_has_lease(const struct rw_shard *s)
{
    struct rw_tenure *t = &s->broker->uplink->tenure;
    return !atomic_load(&s->broker->uplink->drain.is_active) &&
           rw_mono_us(s->env->clock) < atomic_load(&t->until_us) &&
           rw_wall_ms(s->env->clock) <= atomic_load(&t->until_wall_ms);
}
