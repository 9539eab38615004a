/* See demotion.h. */
#include "meta/demotion.h"

#include "meta/census.h"
#include "meta/maintenance.h"
#include "meta/plan.h"

/* ---- handing over ---- */

static bool can_lead(const struct rw_meta *meta, const struct rw_meta_partition *p, int32_t id)
{
    return rw_meta_has_id(p->isr, p->n_isr, id) && rw_meta_is_active(rw_meta_broker(meta, id)) &&
           !rw_meta_in_maintenance(meta, id);
}

/* RW_NO_BROKER: there is none, or the partition needs none. */
static int32_t heir_of(const struct rw_meta *meta, const struct rw_meta_partition *p)
{
    if (p->leader < 0 || p->n_replicas > RW_REPLICAS_MAX ||
        (!rw_meta_in_maintenance(meta, p->leader) && !rw_meta_in_maintenance(meta, p->replicas[0])))
        return RW_NO_BROKER;
    if (can_lead(meta, p, p->leader))
        return p->leader;
    for (int32_t i = 0; i < p->n_replicas; i++)
        if (can_lead(meta, p, p->replicas[i]))
            return p->replicas[i];
    return RW_NO_BROKER;
}

static struct rw_ids order_under(const struct rw_meta *meta, const struct rw_meta_partition *p,
                                 int32_t heir)
{
    struct rw_ids order = {1, {heir}};
    for (int is_last = 0; is_last < 2; is_last++)
        for (int32_t i = 0; i < p->n_replicas; i++)
            if (p->replicas[i] != heir && rw_meta_in_maintenance(meta, p->replicas[i]) == is_last)
                order.id[order.n++] = p->replicas[i];
    return order;
}

/* A new order would end a move that is under way, so that is waited for. */
static void hand_over(const struct rw_meta *meta, const struct rw_meta_topic *t, int32_t index,
                      struct rw_orders *o)
{
    const struct rw_meta_partition *p = &t->partitions[index];
    const int32_t heir = heir_of(meta, p);
    if (heir < 0 || (p->replicas[0] != heir && rw_partition_is_moving(p)))
        return;
    if (p->replicas[0] != heir) {
        const struct rw_ids order = order_under(meta, p, heir);
        rw_orders_move(o, t->name, index, order.id, order.n);
    }
    if (p->leader != heir)
        rw_orders_elect(o, t->name, index);
}

static bool loses_a_first_place(const struct rw_meta *meta, int32_t id)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++)
            if (heir_of(meta, &t->partitions[i]) >= 0 && t->partitions[i].replicas[0] == id)
                return true;
    return false;
}

/* The marks come first, in a step of their own: no broker loses a place without one. */
static void demote(const struct rw_meta *meta, struct rw_orders *o)
{
    const struct rw_meta_topic *t;
    for (size_t i = 0; i < meta->n_brokers; i++) {
        const int32_t id = meta->brokers[i].id;
        if (rw_meta_in_maintenance(meta, id) && !rw_meta_is_demoted(meta, id) &&
            loses_a_first_place(meta, id))
            rw_orders_mark(o, id, RW_DEMOTED_KEY, true);
    }
    if (!rw_orders_are_empty(o))
        return;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions && o->n_moves < RW_ORDERS_MAX; i++)
            hand_over(meta, t, i, o);
}

/* ---- giving back ---- */

static bool is_owed(const struct rw_meta *meta, const struct rw_meta_broker *b)
{
    return rw_meta_is_active(b) && rw_meta_is_demoted(meta, b->id) &&
           !rw_meta_in_maintenance(meta, b->id);
}

static void give_back(const struct rw_meta *meta, int32_t id, struct rw_orders *o)
{
    struct rw_census c;
    if (rw_census_take(&c, meta, o->arena) ||
        rw_layout_give_leaders(&c.layout, c.topics, c.n_topics, id, o->arena)) {
        o->has_failed = true;
        return;
    }
    for (int32_t t = 0; t < c.n_topics; t++)
        for (int32_t i = 0; i < c.topics[t].n && o->n_moves < RW_ORDERS_MAX; i++) {
            const struct rw_placed *p = &c.topics[t].partitions[i];
            if (!rw_placed_changes(p))
                continue;
            rw_orders_move(o, c.topics[t].name, i, p->ids, p->n);
            if (can_lead(meta, rw_meta_partition(meta, c.topic_ids[t], i), id))
                rw_orders_elect(o, c.topics[t].name, i);
        }
    if (rw_orders_are_empty(o))
        rw_orders_mark(o, id, RW_DEMOTED_KEY, false);
}

/* ---- both ---- */

static bool is_any_in_maintenance(const struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (rw_meta_in_maintenance(meta, meta->brokers[i].id))
            return true;
    return false;
}

bool rw_demotion_is_at_work(const struct rw_meta *meta, bool controller_knows)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (is_owed(meta, &meta->brokers[i]))
            return true;
    return !controller_knows && is_any_in_maintenance(meta);
}

void rw_demotion_decide(const struct rw_meta *meta, bool controller_knows, struct rw_orders *o)
{
    if (!controller_knows && is_any_in_maintenance(meta))
        demote(meta, o);
    for (size_t i = 0; i < meta->n_brokers && rw_orders_are_empty(o); i++)
        if (is_owed(meta, &meta->brokers[i]))
            give_back(meta, meta->brokers[i].id, o);
}
