/* The active controller erases the topics in the trash when their time has come. */
#include "base/order.h"
#include "broker/controller/controller_private.h"
#include "meta/trash.h"

enum {
    SOON_MS = 100, /* so that many deletions share one review */
    RETRY_MS = 1000,
    LONGEST_MS = 60000 /* the wall clock may be set meanwhile */
};

/* Only a broker compares its clock with others. */
struct rw_times rw_controller_times(const struct rw_controller *c)
{
    const int64_t own_ms = rw_shard_wall_ms(c->shard);
    return c->policy.is_broker ? rw_clocks_now(c->shard)
                               : (struct rw_times){own_ms, own_ms, .passed_ms = own_ms};
}

static void erase_due_topics(struct rw_timer *timer)
{
    struct rw_controller *c = RW_CONTAINER(timer, struct rw_controller, trash_timer);
    const int64_t age_ms = (rw_shard_now_us(c->shard) - c->trash_grown_us) / 1000;
    int64_t wait_ms = INT64_MAX;
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = rw_decide_trash_expiry(&c->image, rw_controller_times(c).passed_ms, age_ms, &list,
                                    &wait_ms);
    if (rc == RW_OK)
        rc = rw_controller_write(c, &list);
    if (rc == RW_OK && list.n > 0)
        rw_diag(c->broker->env->diag, RW_INFO, "controller",
                "erased deleted topics whose delay has passed, or for which the trash has no room",
                rw_kv_int("topics", (int64_t)list.n));
    rw_arena_deinit(&arena);
    if (c->watches_members && c->image.trash.n > 0 && !rw_controller_failed(c))
        rw_timer_start_in(c->shard->loop, timer,
                          1000 * (rc ? RETRY_MS : rw_min(wait_ms, LONGEST_MS)));
}

void rw_controller_review_trash(struct rw_controller *c)
{
    const int64_t soon_us = rw_shard_now_us(c->shard) + INT64_C(1000) * SOON_MS;
    c->trash_grown_us = rw_shard_now_us(c->shard);
    c->trash_timer.fire = erase_due_topics;
    if (c->watches_members && c->image.trash.n > 0 &&
        (!c->trash_timer.armed || c->trash_timer.at_us > soon_us))
        rw_timer_start_at(c->shard->loop, &c->trash_timer, soon_us);
}
