/*
 * Fan-out of a request to the shards of its partitions. Invariants: `waiting` counts messages on
 * their way, go and stop alike, so that nothing refers to the request's memory when done() runs;
 * each leg is answered exactly once per round. Messages between two shards keep their order, so a
 * stop can not overtake its go.
 */
#include "broker/partition/fan_out.h"

#include "base/assert.h"
#include "broker/metadata/view.h"
#include "broker/partition/store.h"
#include "wire/error.h"

/* So long rw_fan_each() waits for logs to be open. Clients wait for 30 s and more: whoever asks
 * again must be told so before. */
#define OPEN_WAIT_US 25000000
/* A log at rest may lack descriptors or space for good: that must not hold a request, or a stop. */
#define WAKE_WAIT_US 10000000

int rw_fan_init(struct rw_fan *f, struct rw_request *req)
{
    int n = req->shard->broker->n_shards;
    *f = (struct rw_fan){.req = req};
    f->legs = rw_arena_array(&req->arena, (size_t)n, sizeof(*f->legs));
    if (!f->legs)
        return RW_E_NOMEM;
    for (int i = 0; i < n; i++) {
        f->legs[i].fan = f;
        f->legs[i].owner = req->shard->broker->shards[i];
    }
    return RW_OK;
}

void rw_fan_add(struct rw_fan *f, struct rw_fan_item *item)
{
    struct rw_fan_leg *leg =
        &f->legs[rw_partition_shard(f->req->shard->broker, item->topic_id, item->index)];
    item->next = NULL;
    if (leg->last)
        leg->last->next = item;
    else
        leg->first = item;
    leg->last = item;
}

void *rw_fan_new_item(struct rw_fan *f, size_t size, struct rw_uuid topic_id, int32_t index,
                      int32_t leader_epoch)
{
    struct rw_fan_item *item = rw_arena_zalloc(&f->req->arena, size);
    if (!item)
        return NULL;
    *item =
        (struct rw_fan_item){.topic_id = topic_id, .index = index, .leader_epoch = leader_epoch};
    rw_fan_add(f, item);
    return item;
}

static void fan_message_returned(struct rw_fan *f)
{
    if (--f->waiting > 0)
        return;
    rw_timer_stop(f->req->shard->loop, &f->timer);
    f->done(f);
}

static void go_back(struct rw_shard *self, struct rw_msg *m)
{
    (void)self;
    struct rw_fan *f = RW_CONTAINER(m, struct rw_fan_leg, go)->fan;
    if (f->first_ends && f->waiting > 1)
        rw_fan_stop(f);
    fan_message_returned(f);
}

static void stop_back(struct rw_shard *self, struct rw_msg *m)
{
    (void)self;
    fan_message_returned(RW_CONTAINER(m, struct rw_fan_leg, stop)->fan);
}

static void leg_run(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_fan_leg *leg = RW_CONTAINER(m, struct rw_fan_leg, go);
    leg->woke = false;
    leg->fan->run(self, leg);
}

static void leg_stop(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_fan_leg *leg = RW_CONTAINER(m, struct rw_fan_leg, stop);
    if (!leg->answered && !leg->reading) {
        RW_ASSERT(leg->fan->halt);
        leg->fan->halt(self, leg);
    }
    leg->stop.run = stop_back;
    rw_shard_send(leg->fan->req->shard, &leg->stop);
}

void rw_fan_leg_done(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    (void)owner;
    RW_ASSERT(!leg->answered);
    leg->answered = true;
    leg->go.run = go_back;
    rw_shard_send(leg->fan->req->shard, &leg->go);
}

static struct rw_fan_item *first_in_window(const struct rw_fan_leg *leg)
{
    return leg->window.from ? leg->window.from : leg->first;
}

static void read_work(struct rw_job *job)
{
    struct rw_fan_leg *leg = RW_CONTAINER(job, struct rw_fan_leg, job);
    leg->read(leg);
}

static void read_done(struct rw_job *job)
{
    struct rw_fan_leg *leg = RW_CONTAINER(job, struct rw_fan_leg, job);
    for (struct rw_fan_item *i = first_in_window(leg); i != leg->window.to; i = i->next) {
        if (!i->reads)
            continue;
        i->reads = false;
        if (rw_partition_release(i->partition))
            i->partition = NULL;
    }
    leg->reading = false;
    leg->then(leg->owner, leg);
}

void rw_fan_leg_read(struct rw_shard *owner, struct rw_fan_leg *leg,
                     void (*read)(struct rw_fan_leg *leg),
                     void (*then)(struct rw_shard *owner, struct rw_fan_leg *leg))
{
    RW_ASSERT(!leg->reading && !leg->answered);
    for (struct rw_fan_item *i = first_in_window(leg); i != leg->window.to; i = i->next)
        if (i->reads)
            rw_partition_hold(i->partition);
    leg->read = read;
    leg->then = then;
    leg->reading = true;
    leg->job = (struct rw_job){.work = read_work, .done = read_done};
    rw_shard_submit(owner, RW_JOB_READ, &leg->job);
}

static void stop_waiting_for_logs(struct rw_timer *t)
{
    struct rw_fan_leg *leg = RW_CONTAINER(t, struct rw_fan_leg, patience);
    rw_timer_stop(leg->owner->loop, t);
    for (struct rw_fan_item *i = first_in_window(leg); leg->waking > 0; i = i->next)
        if (i->opener.wake) {
            i->opener.wake = NULL;
            rw_list_remove(&i->opener.link);
            leg->waking--;
        }
    leg->reading = false;
    leg->then(leg->owner, leg);
}

static void log_opened(struct rw_waiter *w)
{
    struct rw_fan_leg *leg = RW_CONTAINER(w, struct rw_fan_item, opener)->leg;
    w->wake = NULL;
    if (--leg->waking == 0)
        stop_waiting_for_logs(&leg->patience);
}

bool rw_fan_leg_open(struct rw_fan_leg *leg,
                     void (*then)(struct rw_shard *owner, struct rw_fan_leg *leg))
{
    RW_ASSERT(!leg->reading && !leg->answered);
    leg->then = then;
    for (struct rw_fan_item *i = first_in_window(leg); i != leg->window.to; i = i->next) {
        if (!i->reads)
            continue;
        i->partition->used = true;
        if (!rw_partition_is_resting(i->partition))
            continue;
        i->reads = false;
        if (leg->woke || leg->waking == RW_FAN_OPENS)
            continue;
        leg->waking++;
        i->leg = leg;
        i->opener = (struct rw_waiter){.wake = log_opened};
        rw_partition_wait_log(i->partition, &i->opener);
    }
    leg->woke = leg->reading = leg->waking > 0;
    leg->patience.fire = stop_waiting_for_logs;
    if (leg->reading)
        rw_timer_start_in(leg->owner->loop, &leg->patience, WAKE_WAIT_US);
    return leg->reading;
}

void rw_fan_stop(struct rw_fan *f)
{
    if (f->stopped || f->waiting == 0)
        return;
    f->stopped = true;
    struct rw_broker *b = f->req->shard->broker;
    for (int i = 0; i < b->n_shards; i++) {
        if (!f->legs[i].first)
            continue;
        f->waiting++;
        f->legs[i].stop.run = leg_stop;
        rw_shard_send(b->shards[i], &f->legs[i].stop);
    }
}

static void fan_timed_out(struct rw_timer *t)
{
    struct rw_fan *f = RW_CONTAINER(t, struct rw_fan, timer);
    f->given_up = true;
    rw_fan_stop(f);
}

static void fan_canceled(struct rw_request *req)
{
    struct rw_fan *f = req->state;
    f->given_up = true;
    rw_fan_stop(f);
}

void rw_fan_start(struct rw_fan *f, int64_t timeout_us)
{
    struct rw_shard *s = f->req->shard;
    rw_request_parks(f->req);
    f->stopped = false;
    f->waiting = 1; /* ours, so that nothing ends while legs are still being sent */
    f->timer.fire = fan_timed_out;
    f->req->state = f;
    f->req->cancel = fan_canceled;
    for (int i = 0; i < s->broker->n_shards; i++) {
        struct rw_fan_leg *leg = &f->legs[i];
        if (!leg->first)
            continue;
        f->waiting++;
        leg->answered = false;
        leg->go.run = leg_run;
        rw_shard_send(s->broker->shards[i], &leg->go);
    }
    if (timeout_us >= 0 && f->halt)
        rw_timer_start_in(s->loop, &f->timer, timeout_us);
    fan_message_returned(f);
}

static void each_look(struct rw_fan_leg *leg)
{
    for (struct rw_fan_item *i = first_in_window(leg); i != leg->window.to; i = i->next)
        if (i->reads)
            leg->fan->look(leg->fan, i);
}

static bool needs_log(struct rw_fan *f, struct rw_fan_item *i)
{
    return !f->rests || !f->rests(f, i);
}

static void each_some(struct rw_shard *owner, struct rw_fan_leg *leg);

/* The logs of the next items were opened. Where there are few descriptors some are closed again by
 * now: they have another turn, unless `last`. False: nothing was done. */
static bool work_on_open(struct rw_shard *owner, struct rw_fan_leg *leg, bool last, bool *ret_reads)
{
    bool any = false;
    int n = 0;
    for (struct rw_fan_item *i = leg->next; i && n < RW_FAN_OPENS; i = i->next) {
        if (i->worked)
            continue;
        n++;
        i->reads = false;
        bool found = rw_fan_resolve(owner, i);
        if (found && rw_partition_is_resting(i->partition) && needs_log(leg->fan, i)) {
            if (!last)
                continue;
            i->error = RW_KERR_KAFKA_STORAGE_ERROR;
        } else if (found) {
            leg->fan->work(leg->fan, i);
        }
        i->worked = any = true;
        *ret_reads |= i->reads;
    }
    return any;
}

static void each_next(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    bool reads = false;
    if (!work_on_open(owner, leg, false, &reads))
        (void)work_on_open(owner, leg, true, &reads);
    while (leg->next && leg->next->worked)
        leg->next = leg->next->next;
    if (reads)
        rw_fan_leg_read(owner, leg, each_look, each_some);
    else
        each_some(owner, leg);
}

static void each_some(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    leg->window.from = leg->window.to = leg->next;
    if (!leg->next) {
        rw_fan_leg_done(owner, leg);
        return;
    }
    int n = 0;
    for (struct rw_fan_item *i = leg->next; i && n < RW_FAN_OPENS; i = i->next) {
        i->reads = !i->worked && rw_fan_resolve(owner, i) && needs_log(leg->fan, i);
        n += !i->worked;
        leg->window.to = i->next;
    }
    leg->woke = false;
    if (!rw_fan_leg_open(leg, each_next))
        each_next(owner, leg);
}

static void each_work(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    leg->next = leg->first;
    each_some(owner, leg);
}

static void each_opened(struct rw_waiter *w);

/* Goes on at leg->next. A log that begins to recover behind it gets its error at once. */
static void await_recoveries(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    rw_list_init(&leg->opening.link);
    for (; leg->next; leg->next = leg->next->next) {
        struct rw_partition *p = rw_partition_find(owner, leg->next->topic_id, leg->next->index);
        if (!p || !rw_partition_is_recovering(p))
            continue;
        leg->opening.wake = each_opened;
        rw_partition_wait_log(p, &leg->opening);
        return;
    }
    each_work(owner, leg);
}

static void each_opened(struct rw_waiter *w)
{
    struct rw_fan_leg *leg = RW_CONTAINER(w, struct rw_fan_leg, opening);
    await_recoveries(leg->owner, leg);
}

static void each_run(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    leg->next = leg->first;
    await_recoveries(owner, leg);
}

static void each_halt(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    rw_list_remove(&leg->opening.link);
    each_work(owner, leg);
}

static void each_done(struct rw_fan *f)
{
    for (int s = 0; s < f->req->shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = f->legs[s].first; i; i = i->next)
            f->answer(f, i);
    if (f->finish)
        f->finish(f);
    else
        rw_request_done(f->req);
}

void rw_fan_each(struct rw_fan *f, void (*work)(struct rw_fan *fan, struct rw_fan_item *item),
                 void (*look)(struct rw_fan *fan, struct rw_fan_item *item),
                 void (*answer)(struct rw_fan *fan, struct rw_fan_item *item))
{
    f->run = each_run;
    f->done = each_done;
    f->work = work;
    f->look = look;
    f->answer = answer;
    f->halt = each_halt;
    f->req->hurry = fan_canceled;
    rw_fan_start(f, OPEN_WAIT_US);
}

/* It has not learned who leads in its place. Consumers would wait here for records for ever, and
 * what is written with acks=1 would be lost. */
static bool is_deposed(const struct rw_shard *s)
{
    const int64_t at = atomic_load_explicit(&s->broker->store->fenced_at, memory_order_relaxed);
    return at > 0 && s->view->offset < at;
}

bool rw_fan_resolve(struct rw_shard *owner, struct rw_fan_item *item)
{
    struct rw_partition *p = rw_partition_find(owner, item->topic_id, item->index);
    item->partition = p;
    item->error = p ? rw_partition_log_error(p)
                    : rw_partition_absent_error(owner, item->topic_id, item->index);
    if (item->error)
        return false;
    switch (rw_part_check_epoch(&p->part, item->leader_epoch)) {
    case RW_EPOCH_FINE:
        if (!item->any_role)
            item->error =
                is_deposed(owner) ? (int16_t)RW_KERR_NOT_LEADER_OR_FOLLOWER : rw_partition_error(p);
        return !item->error;
    case RW_EPOCH_FENCED:
        item->error = RW_KERR_FENCED_LEADER_EPOCH;
        return false;
    case RW_EPOCH_UNKNOWN:
        item->error = RW_KERR_UNKNOWN_LEADER_EPOCH;
        return false;
    }
    return false;
}
