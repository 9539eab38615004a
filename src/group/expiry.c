/*
 * How offsets end: by retention (KIP-211), or by OffsetDelete. Retention counts
 * from the commit or from when the group became empty, whichever is later. An offset stays while a
 * member subscribes to its topic, while the group rebalances, and while a commit is pending for it.
 */
#include "base/mem.h"
#include "group/classic.h"
#include "group/consumer.h"

/* The topics that a group's members subscribe to. */
struct interest {
    bool everything; /* the subscriptions can not be read */
    struct rw_map names;
};

static void add_classic_interest(struct rw_machine *m, const struct rw_classic *c,
                                 struct interest *to)
{
    RW_LIST_EACH (it, &c->by_age) {
        struct rw_consumer_protocol_subscription s;
        const struct rw_classic_member *member = rw_classic_member_of(it);
        const struct rw_slice *chosen = rw_protocols_find(member->protocols, c->protocol);
        if (!rw_str_is(c->protocol_type, "consumer") ||
            !rw_subscription_read(m, chosen ? *chosen : member->protocols.items[0].metadata, &s)) {
            to->everything = true;
            return;
        }
        for (int32_t i = 0; i < s.n_topics; i++)
            rw_named_ensure(m, &to->names, s.topics[i], sizeof(struct rw_str));
    }
}

static struct interest find_interest(struct rw_machine *m, const struct rw_group *g)
{
    struct interest found = {0};
    struct rw_subscriptions s;
    if (g->classic)
        add_classic_interest(m, g->classic, &found);
    else if (g->consumer && rw_subscriptions_resolve(m, g->consumer, &s))
        for (size_t i = 0; i < s.n_topics; i++)
            rw_named_ensure(m, &found.names, s.topics[i]->name, sizeof(struct rw_str));
    return found;
}

static bool is_subscribed(const struct rw_machine *m, const struct interest *in,
                          struct rw_str topic)
{
    return in->everything || rw_named_get(m, &in->names, topic);
}

static void free_interest(struct interest *in)
{
    void *name;
    for (size_t at = 0; (name = rw_map_next(&in->names, &at));)
        rw_free(name);
    rw_map_deinit(&in->names);
}

/* ---- retention ---- */

static bool is_overdue(const struct rw_machine *m, const struct rw_group *g,
                       const struct rw_offset *o)
{
    const int64_t limit_ms = rw_machine_passed_ms(m) - rw_group_config_of(m)->retention_ms;
    int64_t changed_ms = g->consumer  ? g->consumer->changed_ms
                         : g->classic ? g->classic->changed_ms
                                      : -1;
    if (!rw_list_empty(&o->pending) || rw_offset_is_in_trash(o))
        return false;
    if (o->committed->expiry_ms != -1)
        return o->committed->expiry_ms <= rw_machine_passed_ms(m);
    return o->committed->time_ms <= limit_ms && (rw_group_size(g) > 0 || changed_ms <= limit_ms);
}

static bool is_rebalancing(const struct rw_classic *c)
{
    return c && (c->state == RW_CLASSIC_PREPARING || c->state == RW_CLASSIC_COMPLETING ||
                 c->promised.n > 0);
}

static void expire_group(struct rw_machine *m, struct rw_group *g)
{
    if (is_rebalancing(g->classic))
        return;
    struct interest interest = find_interest(m, g);
    const size_t before = g->offsets.n;
    for (void *const *it = rw_group_items(m, &g->offsets, NULL); *it; it++) {
        const struct rw_offset *o = *it;
        if (is_overdue(m, g, o) && !is_subscribed(m, &interest, o->topic))
            rw_offset_write(m, g->id, o->topic, o->partition, NULL);
        rw_machine_may_split(m);
    }
    free_interest(&interest);
    if (g->offsets.n < before)
        rw_group_log(m, g, "offsets expired (offsets.retention.minutes)", RW_STR_NULL, RW_STR_NULL);
    if (g->offsets.n == 0 && rw_group_size(g) == 0)
        rw_group_erase(m, g);
}

static void expire_groups(struct rw_machine *m, struct rw_deadline *d)
{
    (void)d;
    for (void *const *it = rw_group_items(m, &rw_groups_of(m)->groups, NULL); *it; it++)
        expire_group(m, *it);
    rw_expiry_start(m);
}

void rw_expiry_start(struct rw_machine *m)
{
    struct rw_groups *all = rw_groups_of(m);
    rw_deadline_start(m, &all->expiry, all->config.retention_check_ms, expire_groups);
}

/* ---- at the limit of ids ---- */

static bool is_unused(struct rw_link *use)
{
    const struct rw_group *g = RW_CONTAINER(use, struct rw_group, use);
    const struct rw_offset *o;
    if (rw_group_size(g) > 0 || is_rebalancing(g->classic))
        return false;
    for (size_t at = 0; (o = rw_map_next(&g->offsets, &at));)
        if (!rw_list_empty(&o->pending))
            return false;
    return true;
}

bool rw_expire_oldest_group(struct rw_machine *m)
{
    struct rw_link *use = rw_machine_find_unused(&rw_groups_of(m)->bare_by_use, is_unused);
    if (!use && !(use = rw_machine_find_unused(&rw_groups_of(m)->by_use, is_unused)))
        return false;
    struct rw_group *g = RW_CONTAINER(use, struct rw_group, use);
    if (g->offsets.n > 0)
        rw_group_log(m, g, "offsets expired early (rollway.coordinator.ids.max)", RW_STR_NULL,
                     RW_STR_NULL);
    rw_group_erase(m, g);
    return true;
}

/* ---- deletion ---- */

static int16_t delete_offset(struct rw_machine *m, const struct rw_group *g,
                             const struct interest *interest, struct rw_str topic, int32_t index)
{
    const struct rw_meta_topic *t = rw_meta_topic(m->meta, topic);
    if (!t || index < 0 || index >= t->n_partitions)
        return RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (is_subscribed(m, interest, topic))
        return RW_KERR_GROUP_SUBSCRIBED_TO_TOPIC;
    if (rw_offset_find(m, g, topic, index))
        rw_offset_write(m, g->id, topic, index, NULL);
    rw_machine_may_split(m);
    return RW_KERR_NONE;
}

void rw_group_offset_delete(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_offset_delete_request *in = a->in;
    struct rw_offset_delete_response *out = a->out;
    const struct rw_group *g = rw_group_find(m, in->group_id);
    if (in->group_id.n == 0)
        out->error_code = RW_KERR_INVALID_GROUP_ID;
    else if (!g)
        out->error_code = RW_KERR_GROUP_ID_NOT_FOUND;
    else if (g->classic && rw_group_size(g) && !rw_str_is(g->classic->protocol_type, "consumer"))
        out->error_code = RW_KERR_NON_EMPTY_GROUP;
    if (!g || out->error_code)
        return;
    struct interest interest = find_interest(m, g);
    out->topics = rw_ask_array(a, (size_t)in->n_topics, sizeof(*out->topics));
    for (; out->topics && out->n_topics < in->n_topics; out->n_topics++) {
        const struct rw_offset_delete_request_topic *asked = &in->topics[out->n_topics];
        struct rw_offset_delete_response_topic *t = &out->topics[out->n_topics];
        t->name = asked->name;
        t->partitions = rw_ask_array(a, (size_t)asked->n_partitions, sizeof(*t->partitions));
        for (int32_t i = 0; t->partitions && i < asked->n_partitions; i++) {
            int32_t index = asked->partitions[i].partition_index;
            t->partitions[t->n_partitions++] = (struct rw_offset_delete_response_partition){
                index, delete_offset(m, g, &interest, t->name, index)};
        }
    }
    free_interest(&interest);
}
