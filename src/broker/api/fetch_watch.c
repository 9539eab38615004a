/*
 * Step 3 of fetch.c: a client's partitions on one shard, and which of them are worth a look. An
 * item is in one of three states:
 *
 *   due      it was named, its partition has moved, or it was part of the last answer
 *   held     it has something to tell, but not enough to end the wait; its partition will wake it
 *   resting  the client knows all; its partition will wake it. Nothing else ever touches it
 *
 * So a request costs as much as has happened since the last one, however many items rest. An item
 * keeps no pointer to its partition that it trusts: partitions wake their waiters before they go.
 *
 * A held item counts towards min_bytes with some slack, and sleeps until its log has grown by more
 * than that. So writes cost it nothing, and the count is never too low. If the slack ends a round
 * too early, fetch.c begins another with less. What is missing shrinks by a constant factor from
 * round to round, so the rounds are logarithmic in min_bytes.
 */
#include "base/mem.h"
#include "base/order.h"
#include "broker/api/fetch.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/growth.h"

static void item_woken(struct rw_waiter *waiter);
static void look_again(struct rw_shard *owner, struct rw_msg *m);

static struct rw_fetch_item *item_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_fetch_item, link);
}

static struct rw_fetch_watch *watch_of(const struct rw_fan_leg *leg)
{
    return RW_CONTAINER(leg->first, struct rw_fetch_watch, anchor);
}

/* ---- on the request's shard ---- */

void rw_fetch_watch_init(struct rw_fetch_watch *w, struct rw_shard *owner)
{
    *w =
        (struct rw_fetch_watch){.owner = owner, .changes_end = &w->changes, .look.run = look_again};
    rw_list_init(&w->due);
    rw_list_init(&w->held);
}

void rw_fetch_item_ask(struct rw_fetch_item *item, const struct rw_fetch_request_partition *asked)
{
    item->base.index = asked->partition;
    item->base.leader_epoch = asked->current_leader_epoch;
    item->offset = item->named_offset = asked->fetch_offset;
    item->follower_start = asked->log_start_offset;
    item->copy_number = asked->copy_number;
    item->must_agree = asked->must_agree;
    item->max_bytes = asked->partition_max_bytes;
    item->last_epoch = asked->last_fetched_epoch;
}

void rw_fetch_watch_change(struct rw_fetch_item *item)
{
    struct rw_fetch_watch *w = item->watch;
    if (item->is_changed)
        return;
    item->is_changed = item->is_named = true;
    item->next_change = NULL;
    *w->changes_end = item;
    w->changes_end = &item->next_change;
}

void rw_fetch_watch_add(struct rw_fetch_watch *w, struct rw_fetch_item *item)
{
    item->watch = w;
    item->nearer = -1;
    item->waiter.wake = item_woken;
    rw_list_init(&item->waiter.link);
    rw_list_init(&item->link);
    w->n_items++;
    rw_fetch_watch_change(item);
}

/* ---- on the partitions' shard: a leg arrives ---- */

static void make_due(struct rw_fetch_item *item)
{
    rw_list_remove(&item->waiter.link);
    rw_list_remove(&item->link);
    rw_list_push(&item->watch->due, &item->link);
}

static void take_changes(struct rw_fetch_watch *w)
{
    for (struct rw_fetch_item *item; (item = w->changes);) {
        w->changes = item->next_change;
        item->is_changed = false;
        if (item->is_forgotten) {
            rw_list_remove(&item->waiter.link);
            rw_list_remove(&item->link);
            rw_free(item);
        } else if (rw_list_empty(&item->link)) {
            make_due(item);
        }
    }
    w->changes_end = &w->changes;
}

/* Those that gave records last time go behind the others, so that none starves. */
static void send_served_to_the_back(struct rw_fetch_watch *w)
{
    struct rw_link served;
    rw_list_init(&served);
    RW_LIST_EACH_SAFE (it, next, &w->due) {
        if (!item_of(it)->was_served)
            continue;
        item_of(it)->was_served = false;
        rw_list_remove(it);
        rw_list_push(&served, it);
    }
    rw_list_push_all(&w->due, &served);
}

static void set_waiting_leg(struct rw_fetch_watch *w, struct rw_fan_leg *leg)
{
    rw_metric_add(w->owner->metrics, RW_METRIC_WAITS, (leg != NULL) - (w->leg != NULL));
    w->leg = leg;
}

/* The wait is over: the leg reads all that do not rest. They stay due for the next leg. */
static void read_all(struct rw_fetch_watch *w, struct rw_fan_leg *leg)
{
    struct rw_fan_item *last = &w->anchor;
    set_waiting_leg(w, NULL);
    rw_list_push_all(&w->held, &w->due);
    rw_list_push_all(&w->due, &w->held);
    RW_LIST_EACH (it, &w->due) {
        rw_list_remove(&item_of(it)->waiter.link);
        item_of(it)->slack = 0;
        last = last->next = &item_of(it)->base;
    }
    last->next = NULL;
    rw_fetch_read(w->owner, leg);
}

/* True: the count has reached min_bytes. */
static bool add_found(struct rw_fetch *f, int64_t bytes)
{
    return atomic_fetch_add(&f->found, bytes) + bytes >= f->min_bytes;
}

/* The wait also ends when the partition has more than its limit. */
static int64_t slack_for(struct rw_fetch *f, const struct rw_fetch_item *item, int64_t grown)
{
    const int64_t wanted = rw_max(f->first_slack, 2 * grown);
    const int64_t below_limit = rw_min(item->max_bytes, f->max_bytes) - item->measured_bytes;
    const int64_t missing = f->min_bytes - atomic_load(&f->found);
    return f->wait && f->follower < 0
               ? rw_max(rw_min(rw_min(wanted, (missing - 1) / 2), below_limit), 0)
               : 0;
}

/* For an item that has records. Only a partition that has grown is measured again. */
static bool makes_enough(struct rw_shard *owner, struct rw_fetch *f, struct rw_fetch_item *item)
{
    const int64_t had = item->measured_bytes;
    if (item->is_cold)
        return true;
    if (item->measured_to != item->readable || item->is_unchecked) {
        const int64_t bytes = f->min_bytes <= 1 ? -1 : rw_fetch_measure(owner, f, item);
        if (bytes < 0)
            return true;
        const int64_t uncounted = bytes - had - item->slack;
        item->measured_to = item->readable;
        item->measured_bytes = bytes;
        item->slack = 0;
        if (add_found(f, uncounted))
            return true;
    }
    if (item->slack > 0)
        return false;
    item->slack = slack_for(f, item, item->measured_bytes - had);
    return item->slack > 0 && add_found(f, item->slack);
}

/* Records that are in the log, but not yet readable, use up the slack too. */
static void wait_for_news(const struct rw_fetch *f, struct rw_fetch_item *item)
{
    struct rw_partition *p = item->base.partition;
    const int64_t used = item->slack > 0 ? rw_fetch_measure_unreadable(item, item->slack) : -1;
    if (f->follower >= 0)
        rw_partition_wait_copyable(p, &item->waiter);
    else if (used < 0)
        rw_partition_wait_readable(p, &item->waiter);
    else
        rw_partition_wait_growth(p, rw_partition_bytes(p) + (uint64_t)(item->slack - used),
                                 &item->waiter);
}

static void look_at_due(struct rw_fetch_watch *w, struct rw_fan_leg *leg)
{
    struct rw_fetch *f = rw_fetch_of(leg);
    while (!rw_list_empty(&w->due)) {
        struct rw_fetch_item *item = item_of(w->due.next);
        const bool has_records = rw_fetch_check(w->owner, f, item);
        if (rw_fetch_item_is_urgent(f, item) || (has_records && makes_enough(w->owner, f, item))) {
            read_all(w, leg);
            return;
        }
        rw_list_remove(&item->link);
        if (has_records || item->is_throttled || item->is_loading || rw_fetch_item_has_news(item))
            rw_list_push(&w->held, &item->link);
        else
            item->measured_to = item->measured_bytes = 0;
        wait_for_news(f, item);
    }
    if (f->wait)
        set_waiting_leg(w, leg);
    else
        read_all(w, leg);
}

void rw_fetch_leg_arrives(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    (void)owner;
    struct rw_fetch_watch *w = watch_of(leg);
    const struct rw_fetch *f = rw_fetch_of(leg);
    take_changes(w);
    if (f->session)
        send_served_to_the_back(w);
    if (f->session || f->wait)
        look_at_due(w, leg);
    else
        read_all(w, leg); /* each gets a row anyway */
}

/* ---- while it waits ---- */

/* The look comes as a message: by then all that this turn appends is there, for one answer. */
static void item_woken(struct rw_waiter *waiter)
{
    struct rw_fetch_item *item = RW_CONTAINER(waiter, struct rw_fetch_item, waiter);
    struct rw_fetch_watch *w = item->watch;
    make_due(item);
    if (!w->leg || w->is_look_sent)
        return;
    w->is_look_sent = true;
    rw_shard_send(w->owner, &w->look);
}

static void look_again(struct rw_shard *owner, struct rw_msg *m)
{
    (void)owner;
    struct rw_fetch_watch *w = RW_CONTAINER(m, struct rw_fetch_watch, look);
    struct rw_fan_leg *leg = w->leg;
    const bool is_halted = w->is_halted;
    w->is_look_sent = w->is_halted = false;
    set_waiting_leg(w, NULL);
    if (is_halted)
        read_all(w, leg);
    else
        look_at_due(w, leg);
}

void rw_fetch_leg_halts(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    (void)owner;
    struct rw_fetch_watch *w = watch_of(leg);
    if (w->is_look_sent)
        w->is_halted = true; /* the leg must not leave before that message has arrived */
    else
        read_all(w, leg);
}

/* ---- the end of a session ---- */

static void watch_closed(struct rw_shard *owner, struct rw_msg *m)
{
    (void)owner;
    struct rw_fetch_watch *w = RW_CONTAINER(m, struct rw_fetch_watch, close);
    take_changes(w);
    rw_free(w);
}

void rw_fetch_watch_close(struct rw_fetch_watch *w)
{
    w->close.run = watch_closed;
    rw_shard_send(w->owner, &w->close);
}
