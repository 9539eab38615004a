/* See census.h. */
#include "meta/census.h"

#include <stdlib.h>
#include "base/text.h"
#include "meta/maintenance.h"

/* ---- brokers ---- */

static enum rw_host_state state_of(const struct rw_meta *meta, const struct rw_meta_broker *b)
{
    if (!rw_meta_is_active(b) || rw_meta_is_drained(meta, b->id))
        return RW_HOST_AWAY;
    return rw_meta_in_maintenance(meta, b->id) ? RW_HOST_RESTS : RW_HOST_SERVES;
}

static int take_hosts(struct rw_census *c, const struct rw_meta *meta, struct rw_arena *arena)
{
    struct rw_host *hosts = rw_arena_array(arena, meta->n_brokers + 1, sizeof(*hosts));
    if (!hosts)
        return RW_E_NOMEM;
    for (size_t i = 0; i < meta->n_brokers; i++) {
        const struct rw_meta_broker *b = &meta->brokers[i];
        hosts[i] = (struct rw_host){b->id, rw_arena_cstr(arena, rw_str(b->rack)),
                                    .state = state_of(meta, b)};
        if (b->rack && !hosts[i].rack)
            return RW_E_NOMEM;
    }
    rw_layout_init(&c->layout, hosts, (int32_t)meta->n_brokers);
    return RW_OK;
}

/* ---- partitions ---- */

/* NULL: no memory. */
static int32_t *replicas_without(const struct rw_meta_partition *p, const int32_t *left_out,
                                 int32_t n_left_out, struct rw_arena *arena, int32_t *ret_n)
{
    int32_t *ids = rw_arena_array(arena, (size_t)p->n_replicas + 1, sizeof(*ids)), n = 0;
    for (int32_t i = 0; ids && i < p->n_replicas; i++)
        if (!rw_meta_has_id(left_out, n_left_out, p->replicas[i]))
            ids[n++] = p->replicas[i];
    *ret_n = n;
    return ids;
}

static int take_partition(struct rw_census *c, const struct rw_meta_partition *from,
                          struct rw_arena *arena, struct rw_placed *p)
{
    p->ids = replicas_without(from, from->removing, from->n_removing, arena, &p->n);
    p->holders = replicas_without(from, from->adding, from->n_adding, arena, &p->n_holders);
    p->wanted = p->n;
    p->stays = !rw_partition_can_move(from);
    c->n_moving += rw_partition_is_moving(from);
    if (!p->ids || !p->holders ||
        rw_layout_add_absent(&c->layout, from->replicas, from->n_replicas, arena))
        return RW_E_NOMEM;
    rw_layout_count(&c->layout, p->ids, p->n);
    return RW_OK;
}

static int take_topic(struct rw_census *c, const struct rw_meta_topic *from, struct rw_arena *arena)
{
    struct rw_placed_topic *t = &c->topics[c->n_topics];
    c->topic_ids[c->n_topics++] = from->id;
    t->name = rw_arena_cstr(arena, rw_str(from->name));
    t->partitions = rw_arena_array(arena, (size_t)from->n_partitions + 1, sizeof(*t->partitions));
    int rc = t->name && t->partitions ? RW_OK : RW_E_NOMEM;
    for (; rc == RW_OK && t->n < from->n_partitions; t->n++)
        rc = take_partition(c, &from->partitions[t->n], arena, &t->partitions[t->n]);
    return rc;
}

int rw_census_take(struct rw_census *c, const struct rw_meta *meta, struct rw_arena *arena)
{
    size_t n;
    struct rw_meta_topic **all = rw_meta_topics(meta, arena, &n);
    *c = (struct rw_census){.topics = rw_arena_array(arena, n + 1, sizeof(*c->topics)),
                            .topic_ids = rw_arena_array(arena, n + 1, sizeof(*c->topic_ids))};
    if ((n > 0 && !all) || !c->topics || !c->topic_ids)
        return RW_E_NOMEM;
    int rc = take_hosts(c, meta, arena);
    for (size_t i = 0; i < n && rc == RW_OK; i++)
        rc = take_topic(c, all[i], arena);
    return rc;
}

/* ---- sizes ---- */

static int compare_name(const void *name, const void *topic)
{
    return rw_text_compare(*(const struct rw_str *)name,
                           rw_str(((const struct rw_placed_topic *)topic)->name));
}

static void add_sizes_of_topic(struct rw_census *c, struct rw_host *h,
                               const struct rw_describe_log_dirs_response_topic *told)
{
    const struct rw_placed_topic *t =
        bsearch(&told->name, c->topics, (size_t)c->n_topics, sizeof(*c->topics), compare_name);
    for (int32_t i = 0; t && i < told->n_partitions; i++) {
        const int32_t index = told->partitions[i].partition_index;
        if (index >= 0 && index < t->n)
            rw_layout_take_size(h, &t->partitions[index], told->partitions[i].partition_size);
    }
}

void rw_census_add_sizes(struct rw_census *c, int32_t broker,
                         const struct rw_describe_log_dirs_response *told)
{
    struct rw_host *h = rw_layout_host(&c->layout, broker);
    if (!h)
        return;
    const bool throttles = told && told->n_results == 1 && told->results->writable_bytes > 0;
    if (!throttles && h->state == RW_HOST_SERVES)
        h->state = RW_HOST_RESTS;
    if (told)
        h->disk = rw_disk_told(told);
    for (int32_t d = 0; told && d < told->n_results; d++)
        for (int32_t t = 0; t < told->results[d].n_topics; t++)
            add_sizes_of_topic(c, h, &told->results[d].topics[t]);
}
