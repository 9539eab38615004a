/* The order within a turn, and the limits on its rounds, are those of os/loop_uv.c. */
#include "sim/world/loop.h"

#define POST_ROUNDS 4
#define HOOK_ROUNDS 8

static struct rw_sim_loop *loop_of(struct rw_loop *l)
{
    return (struct rw_sim_loop *)l;
}

static void wake_loop(struct rw_sim_loop *l)
{
    if (l->is_stopped)
        return;
    bool stalls = l->stall_us_max && rw_sim_below(300) == 0;
    rw_sim_event_within(&l->turn,
                        stalls ? rw_sim_spread(100, l->stall_us_max) : 1 + rw_sim_below(40));
}

static void set_alarm(struct rw_sim_loop *l)
{
    const struct rw_timer *first = rw_timers_first(&l->timers);
    if (first && !l->is_stopped)
        rw_sim_event_within(&l->turn, rw_sim_process_delay_us(l->turn.process, first->at_us) + 1 +
                                          rw_sim_below(1000));
}

static void loop_post(struct rw_loop *loop, struct rw_post *p)
{
    struct rw_sim_loop *l = loop_of(loop);
    p->next = NULL;
    if (l->first_post) {
        l->last_post->next = p;
    } else {
        l->first_post = p;
        if (!l->is_turning)
            wake_loop(l);
    }
    l->last_post = p;
}

static void loop_timer_stop(struct rw_loop *loop, struct rw_timer *t)
{
    rw_timers_remove(&loop_of(loop)->timers, t);
}

static void loop_timer_start(struct rw_loop *loop, struct rw_timer *t, int64_t at_us)
{
    rw_timer_stop(loop, t);
    t->at_us = at_us;
    rw_timers_add(&loop_of(loop)->timers, t);
}

static void loop_hook_add(struct rw_loop *loop, struct rw_hook *h)
{
    rw_list_push(&loop_of(loop)->hooks, &h->link);
}

static void loop_hook_remove(struct rw_loop *loop, struct rw_hook *h)
{
    (void)loop;
    rw_list_remove(&h->link);
}

static void loop_stop(struct rw_loop *loop)
{
    loop_of(loop)->is_stopped = true;
}

void rw_sim_loop_notify(struct rw_loop *loop, struct rw_sim_source *s)
{
    struct rw_sim_loop *l = loop_of(loop);
    if (!rw_list_empty(&s->link))
        return;
    rw_list_push(&l->ready, &s->link);
    if (!l->is_turning)
        wake_loop(l);
}

static void poll_sources(struct rw_sim_loop *l)
{
    rw_list_push_all(&l->polled, &l->ready);
    for (struct rw_link *link; (link = rw_list_pop(&l->polled));) {
        struct rw_sim_source *s = RW_CONTAINER(link, struct rw_sim_source, link);
        s->poll(s);
    }
}

static void run_posts(struct rw_sim_loop *l)
{
    for (int i = 0; i < POST_ROUNDS && !l->is_stopped && l->first_post; i++) {
        struct rw_post *next = l->first_post;
        l->first_post = NULL;
        while (next) {
            struct rw_post *p = next;
            next = p->next;
            p->run(&l->loop, p);
        }
    }
}

static void run_timers(struct rw_sim_loop *l)
{
    struct rw_timer *t;
    while ((t = rw_timers_first(&l->timers)) && t->at_us <= l->loop.now_us) {
        rw_timers_remove(&l->timers, t);
        t->fire(t);
    }
}

static bool run_hooks(struct rw_sim_loop *l)
{
    bool busy = true;
    for (int i = 0; busy && i < HOOK_ROUNDS; i++) {
        busy = false;
        RW_LIST_EACH_SAFE (link, next, &l->hooks) {
            struct rw_hook *h = RW_CONTAINER(link, struct rw_hook, link);
            busy |= h->run(h);
        }
    }
    return busy;
}

static void take_turn(struct rw_sim_event *e)
{
    struct rw_sim_loop *l = RW_CONTAINER(e, struct rw_sim_loop, turn);
    l->loop.now_us = e->process->clock.mono_us;
    l->is_turning = true;
    poll_sources(l);
    run_posts(l);
    run_timers(l);
    bool busy = run_hooks(l);
    l->is_turning = false;
    if (busy || l->first_post || !rw_list_empty(&l->ready))
        wake_loop(l);
    else
        set_alarm(l);
    if (l->turned)
        l->turned(l);
}

void rw_sim_loop_init(struct rw_sim_loop *l, struct rw_sim_process *p)
{
    static const struct rw_loop_ops ops = {.post = loop_post,
                                           .timer_start = loop_timer_start,
                                           .timer_stop = loop_timer_stop,
                                           .hook_add = loop_hook_add,
                                           .hook_remove = loop_hook_remove,
                                           .stop = loop_stop};
    *l = (struct rw_sim_loop){.loop = {.ops = &ops, .now_us = p->clock.mono_us},
                              .turn = {.run = take_turn, .process = p}};
    rw_list_init(&l->hooks);
    rw_list_init(&l->ready);
    rw_list_init(&l->polled);
    wake_loop(l);
}
