/* See balancer.h. */
#include "meta/balancer.h"

#include "base/mem.h"
#include "base/order.h"
#include "meta/decide_private.h"
#include "meta/maintenance.h"

#define ORDERS_EVERY_US INT64_C(2000000)
/* Retention makes sizes rise and fall by whole segments. So bytes are evened out seldom, and only
 * between brokers whose shares of their disks differ by a point. */
#define BYTES_EVERY_US INT64_C(3600000000)
#define TOLERANCE      0.01

void rw_balancer_init(struct rw_balancer *b)
{
    *b = (struct rw_balancer){0};
    rw_arena_init(&b->arena, 0);
}

void rw_balancer_deinit(struct rw_balancer *b)
{
    rw_free(b->brokers);
    rw_arena_deinit(&b->arena);
}

int32_t rw_balancer_broker(const struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (rw_meta_is_active(&meta->brokers[i]) &&
            rw_meta_highest_level(&meta->brokers[i], RW_BALANCER_FEATURE) > 0)
            return meta->brokers[i].id;
    return -1;
}

void rw_balancer_start_over(struct rw_balancer *b)
{
    rw_arena_reset(&b->arena);
    b->steps = NULL;
    b->n_steps = b->n_waiting = b->n_sent = b->n_stranded = 0;
    b->has_moves_to_watch = b->is_half_down = false;
    b->plan_due_us = b->now_us;
}

/* ---- who is there ---- */

static const struct rw_attendance *attendance_of(const struct rw_balancer *b, int32_t id)
{
    for (size_t i = 0; i < b->n_brokers; i++)
        if (b->brokers[i].id == id)
            return &b->brokers[i];
    return NULL;
}

/* One that was unregistered with its replicas will not come back. */
static enum rw_presence presence_of(const struct rw_balancer *b,
                                    const struct rw_balance_rules *rules, int32_t id)
{
    const struct rw_attendance *a = attendance_of(b, id);
    return a ? a->presence : rules->dead_us >= 0 ? RW_DEAD : RW_DOWN;
}

/* Maintenance says that an absence is meant. */
static struct rw_attendance attend(const struct rw_meta *meta, const struct rw_meta_broker *broker,
                                   const struct rw_balance_rules *rules, int64_t absent_us)
{
    struct rw_attendance a = {.id = broker->id};
    if (rw_meta_in_maintenance(meta, a.id)) {
        a.presence = RW_IN_MAINTENANCE;
    } else if (rw_meta_is_active(broker)) {
        a.presence = rw_meta_is_drained(meta, a.id) ? RW_PRESENT_DRAINED : RW_PRESENT;
    } else {
        a.absent_us = absent_us;
        a.presence = rules->dead_us >= 0 && absent_us >= rules->dead_us ? RW_DEAD : RW_DOWN;
    }
    return a;
}

int rw_balancer_look(struct rw_balancer *b, const struct rw_meta *meta,
                     const struct rw_balance_rules *rules, int64_t passed_us)
{
    struct rw_attendance *now = rw_alloc_array(meta->n_brokers + 1, sizeof(*now));
    bool has_changed = meta->n_brokers != b->n_brokers;
    if (!now)
        return RW_E_NOMEM;
    for (size_t i = 0; i < meta->n_brokers; i++) {
        const struct rw_attendance *was = attendance_of(b, meta->brokers[i].id);
        const bool was_absent = was && was->presence >= RW_DOWN;
        now[i] =
            attend(meta, &meta->brokers[i], rules, was_absent ? was->absent_us + passed_us : 0);
        has_changed |= !was || was->presence != now[i].presence;
    }
    rw_free(b->brokers);
    b->brokers = now;
    b->n_brokers = meta->n_brokers;
    b->now_us += passed_us;
    if (has_changed) {
        b->changed_us = b->now_us;
        rw_balancer_start_over(b);
    }
    if (b->plan_due_us > b->now_us + rules->interval_us) /* it was shortened */
        b->plan_due_us = b->now_us + rules->interval_us;
    return RW_OK;
}

enum rw_balancer_task rw_balancer_task(const struct rw_balancer *b)
{
    if (b->now_us >= b->orders_due_us && (b->n_waiting + b->n_sent > 0 || b->has_moves_to_watch))
        return RW_BALANCE_ORDER;
    return b->n_waiting == 0 && b->now_us >= b->plan_due_us ? RW_BALANCE_PLAN : RW_BALANCE_NOTHING;
}

/* ---- a plan ---- */

/* Brokers that are gone, and whose replicas were all replaced, are not missed. */
struct head_count {
    int32_t up, down;
    int32_t missed; /* of the latter, those that are not in maintenance */
    int32_t dead;
};

static struct head_count count_heads(const struct rw_balancer *b,
                                     const struct rw_balance_rules *rules,
                                     const struct rw_layout *l)
{
    struct head_count n = {0};
    for (const struct rw_host *h = l->hosts; h < l->hosts + l->n_hosts; h++) {
        const enum rw_presence presence = presence_of(b, rules, h->id);
        const bool is_up = h->state != RW_HOST_AWAY || presence == RW_PRESENT_DRAINED;
        n.up += is_up;
        if (is_up || h->in_cluster[RW_LOAD_REPLICAS] == 0)
            continue;
        n.down++;
        n.missed += presence != RW_IN_MAINTENANCE;
        n.dead += presence == RW_DEAD;
    }
    return n;
}

/* Returns how many of their replicas no other broker can take. */
static int32_t empty_hosts(const struct rw_balancer *b, const struct rw_balance_rules *rules,
                           struct rw_census *c, enum rw_presence which)
{
    int32_t stranded = 0;
    for (struct rw_host *h = c->layout.hosts; h < c->layout.hosts + c->layout.n_hosts; h++)
        if (h->state == RW_HOST_AWAY && presence_of(b, rules, h->id) == which)
            h->state = RW_HOST_LEAVES;
    for (int32_t t = 0; t < c->n_topics; t++)
        stranded += rw_layout_replace(&c->layout, &c->topics[t]);
    return stranded;
}

static int even_out(struct rw_balancer *b, const struct rw_balance_rules *rules,
                    struct rw_census *c)
{
    c->layout.tolerance = b->now_us >= b->bytes_due_us ? TOLERANCE : 1;
    (void)empty_hosts(b, rules, c, RW_PRESENT_DRAINED);
    return rw_layout_even(&c->layout, c->topics, c->n_topics, &b->arena);
}

/* A partition that has a replica on a dead broker cannot wait. */
static bool is_urgent(const struct rw_balancer *b, const struct rw_balance_rules *rules,
                      const struct rw_placed *p)
{
    for (int32_t i = 0; i < p->n_holders; i++)
        if (presence_of(b, rules, p->holders[i]) == RW_DEAD)
            return true;
    return false;
}

static int add_steps(struct rw_balancer *b, const struct rw_balance_rules *rules,
                     const struct rw_census *c, bool urgent)
{
    for (int32_t t = 0; t < c->n_topics; t++)
        for (int32_t i = 0; i < c->topics[t].n; i++) {
            const struct rw_placed *p = &c->topics[t].partitions[i];
            if (!rw_placed_changes(p) || is_urgent(b, rules, p) != urgent)
                continue;
            struct rw_step *s = &b->steps[b->n_steps++];
            *s = (struct rw_step){.topic_id = c->topic_ids[t],
                                  .index = i,
                                  .n = p->n,
                                  .from = rw_meta_copy_ids(&b->arena, p->holders, p->n),
                                  .to = rw_meta_copy_ids(&b->arena, p->ids, p->n),
                                  .bytes = p->bytes};
            if (!s->from || !s->to)
                return RW_E_NOMEM;
        }
    return RW_OK;
}

static int keep_steps(struct rw_balancer *b, const struct rw_balance_rules *rules,
                      const struct rw_census *c)
{
    size_t n = 1;
    for (int32_t t = 0; t < c->n_topics; t++)
        for (int32_t i = 0; i < c->topics[t].n; i++)
            n += rw_placed_changes(&c->topics[t].partitions[i]);
    b->steps = rw_arena_array(&b->arena, n, sizeof(*b->steps));
    const bool is_whole =
        b->steps && !add_steps(b, rules, c, true) && !add_steps(b, rules, c, false);
    b->n_steps = b->n_waiting = is_whole ? b->n_steps : 0;
    return is_whole ? RW_OK : RW_E_NOMEM;
}

int rw_balancer_plan(struct rw_balancer *b, const struct rw_balance_rules *rules,
                     struct rw_census *c)
{
    const struct head_count n = count_heads(b, rules, &c->layout);
    const bool is_calm =
        n.missed == 0 && c->n_moving == 0 && b->now_us - b->changed_us >= rules->interval_us;
    rw_balancer_start_over(b);
    b->plan_due_us = b->now_us + rules->interval_us;
    b->orders_due_us = b->now_us;
    if (n.down >= n.up) {
        b->is_half_down = n.dead > 0;
        return RW_OK;
    }
    b->has_moves_to_watch = c->n_moving > 0;
    rw_layout_weigh(&c->layout, c->topics, c->n_topics);
    b->n_stranded = empty_hosts(b, rules, c, RW_DEAD);
    if (rules->evens_out && !is_calm)
        rw_layout_relieve(&c->layout, c->topics, c->n_topics);
    int rc = rules->evens_out && is_calm ? even_out(b, rules, c) : RW_OK;
    rc = rc ? rc : keep_steps(b, rules, c);
    if (is_calm && b->n_steps > 0)
        b->bytes_due_us = b->now_us + BYTES_EVERY_US;
    return rc;
}

/* ---- orders ---- */

/* The new replica that keeps a move from ending. -1: there is none. */
static int32_t obstacle_of(const struct rw_balancer *b, const struct rw_balance_rules *rules,
                           const struct rw_layout *l, const struct rw_meta_partition *p)
{
    for (int32_t i = 0; i < p->n_adding; i++)
        if (!rw_meta_has_id(p->isr, p->n_isr, p->adding[i]) &&
            (presence_of(b, rules, p->adding[i]) == RW_DEAD ||
             rw_disk_is_full(rw_layout_host(l, p->adding[i])->disk)))
            return p->adding[i];
    return -1;
}

/* A new replica that is in sync may have the second copy of the latest records, and Kafka's
 * controllers would drop it all the same. */
static bool is_safe_to_cancel(const struct rw_meta_partition *p)
{
    int32_t old_in_sync = p->n_isr;
    for (int32_t i = 0; i < p->n_adding; i++)
        old_in_sync -= rw_meta_has_id(p->isr, p->n_isr, p->adding[i]);
    if (old_in_sync < p->n_isr && old_in_sync < rw_min(2, p->n_replicas - p->n_adding))
        return false;
    return p->leader >= 0 && !rw_meta_has_id(p->adding, p->n_adding, p->leader);
}

static void cancel_stuck_moves(struct rw_balancer *b, const struct rw_meta *meta,
                               const struct rw_balance_rules *rules, const struct rw_census *c,
                               struct rw_orders *o)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; c->n_moving > 0 && (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++)
            if (obstacle_of(b, rules, &c->layout, &t->partitions[i]) >= 0 &&
                is_safe_to_cancel(&t->partitions[i])) {
                rw_orders_move(o, t->name, i, NULL, 0);
                b->plan_due_us = b->now_us;
            }
}

struct rw_stuck_moves rw_balancer_find_stuck(const struct rw_balancer *b,
                                             const struct rw_meta *meta,
                                             const struct rw_balance_rules *rules,
                                             const struct rw_census *c)
{
    struct rw_stuck_moves stuck = {0};
    const struct rw_meta_topic *t;
    for (size_t at = 0; c->n_moving > 0 && (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++) {
            const int32_t id = obstacle_of(b, rules, &c->layout, &t->partitions[i]);
            if (id >= 0 && !is_safe_to_cancel(&t->partitions[i]))
                stuck = (struct rw_stuck_moves){stuck.n + 1, t->name, i, id,
                                                presence_of(b, rules, id) == RW_DEAD};
        }
    return stuck;
}

static bool has_replicas(const struct rw_meta_partition *p, const int32_t *ids, int32_t n)
{
    return p->n_replicas == n && memcmp(p->replicas, ids, (size_t)n * sizeof(*ids)) == 0;
}

/* The host that gets a copy for this slot; NULL: it has one. */
static struct rw_host *receiver_in(const struct rw_layout *l, const struct rw_step *s, int32_t slot)
{
    return rw_meta_has_id(s->from, s->n, s->to[slot]) ? NULL : rw_layout_host(l, s->to[slot]);
}

/* The plan may be hours old. */
static bool still_fits(const struct rw_layout *l, const struct rw_step *s,
                       const struct rw_meta_partition *p)
{
    for (int32_t i = 0; i < s->n; i++) {
        const struct rw_host *h = receiver_in(l, s, i);
        if (h && (h->state != RW_HOST_SERVES || !rw_host_has_room(h, s->bytes)))
            return false;
    }
    return rw_partition_can_move(p) && has_replicas(p, s->from, s->n);
}

/* False: it copies nothing, and ends at once. */
static bool reserve_room(struct rw_layout *l, const struct rw_step *s)
{
    bool copies = false;
    for (int32_t i = 0; i < s->n; i++) {
        struct rw_host *h = receiver_in(l, s, i);
        if (h)
            h->arriving += s->bytes;
        copies |= h != NULL;
    }
    return copies;
}

static void finish_step(struct rw_step *s, const struct rw_meta_topic *t, struct rw_orders *o)
{
    const struct rw_meta_partition *p = &t->partitions[s->index];
    s->state = RW_STEP_OVER;
    if (has_replicas(p, s->to, s->n) && p->leader != s->to[0] &&
        rw_meta_has_id(p->isr, p->n_isr, s->to[0]))
        rw_orders_elect(o, t->name, s->index);
}

void rw_balancer_order(struct rw_balancer *b, const struct rw_meta *meta,
                       const struct rw_balance_rules *rules, struct rw_census *c,
                       struct rw_orders *o)
{
    int32_t under_way = c->n_moving;
    rw_layout_weigh(&c->layout, c->topics, c->n_topics);
    cancel_stuck_moves(b, meta, rules, c, o);
    b->n_waiting = b->n_sent = 0;
    for (int32_t i = 0; i < b->n_steps; i++) {
        struct rw_step *s = &b->steps[i];
        const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, s->topic_id);
        const bool has_turn =
            s->state == RW_STEP_WAITS && under_way < rules->moves_max && o->n_moves < RW_ORDERS_MAX;
        if (!t || (has_turn && !still_fits(&c->layout, s, &t->partitions[s->index]))) {
            s->state = RW_STEP_OVER;
        } else if (has_turn) {
            s->state = RW_STEP_SENT;
            under_way += reserve_room(&c->layout, s);
            rw_orders_move(o, t->name, s->index, s->to, s->n);
        } else if (s->state == RW_STEP_SENT && !rw_partition_is_moving(&t->partitions[s->index])) {
            finish_step(s, t, o);
        }
        b->n_waiting += s->state == RW_STEP_WAITS;
        b->n_sent += s->state == RW_STEP_SENT;
    }
    b->has_moves_to_watch = false;
    b->orders_due_us =
        b->now_us + (rules->interval_us < ORDERS_EVERY_US ? rules->interval_us : ORDERS_EVERY_US);
}
