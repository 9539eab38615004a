/* See orders.h. */
#include "meta/orders.h"

#include "meta/decide_private.h"

enum { SET = 0, DELETE = 1, CONTROLLER_MS = 10000 };

static void *rows_in(struct rw_orders *o, size_t n, size_t size)
{
    void *rows = rw_arena_array(o->arena, n, size);
    o->has_failed |= !rows;
    return rows;
}

static struct rw_str copy_of(struct rw_orders *o, const char *text)
{
    const struct rw_str copy = rw_arena_str(o->arena, text);
    o->has_failed |= copy.n < 0;
    return copy;
}

void rw_orders_init(struct rw_orders *o, struct rw_arena *arena)
{
    *o = (struct rw_orders){
        .moves.timeout_ms = CONTROLLER_MS, .elections.timeout_ms = CONTROLLER_MS, .arena = arena};
    o->settings.resources = rows_in(o, RW_ORDERS_MAX, sizeof(*o->settings.resources));
    o->moves.topics = rows_in(o, RW_ORDERS_MAX, sizeof(*o->moves.topics));
    o->move_rows = rows_in(o, RW_ORDERS_MAX, sizeof(*o->move_rows));
    o->elections.topic_partitions =
        rows_in(o, RW_ORDERS_MAX, sizeof(*o->elections.topic_partitions));
    o->election_rows = rows_in(o, RW_ORDERS_MAX, sizeof(*o->election_rows));
}

void rw_orders_mark(struct rw_orders *o, int32_t broker, const char *key, bool is_set)
{
    struct rw_incremental_alter_configs_request_config *c = rows_in(o, 1, sizeof(*c));
    const char *name = rw_arena_printf(o->arena, "%d", broker);
    o->has_failed |= !name;
    if (o->has_failed || o->settings.n_resources == RW_ORDERS_MAX)
        return;
    *c = (struct rw_incremental_alter_configs_request_config){rw_str(key), is_set ? SET : DELETE,
                                                              rw_str(is_set ? "true" : NULL)};
    o->settings.resources[o->settings.n_resources++] =
        (struct rw_incremental_alter_configs_request_resource){RW_RESOURCE_BROKER, rw_str(name),
                                                               .n_configs = 1, .configs = c};
}

void rw_orders_move(struct rw_orders *o, const char *topic, int32_t index, const int32_t *ids,
                    int32_t n)
{
    struct rw_alter_partition_reassignments_request *r = &o->moves;
    if (o->has_failed || o->n_moves == RW_ORDERS_MAX)
        return;
    struct rw_alter_partition_reassignments_request_partition *row = &o->move_rows[o->n_moves++];
    if (r->n_topics == 0 || !rw_str_is(r->topics[r->n_topics - 1].name, topic))
        r->topics[r->n_topics++] = (struct rw_alter_partition_reassignments_request_topic){
            .name = copy_of(o, topic), .partitions = row};
    r->topics[r->n_topics - 1].n_partitions++;
    *row = (struct rw_alter_partition_reassignments_request_partition){
        index, .n_replicas = ids ? n : -1,
        .replicas = ids ? rw_meta_copy_ids(o->arena, ids, n) : NULL};
    o->has_failed |= ids && !row->replicas;
}

void rw_orders_elect(struct rw_orders *o, const char *topic, int32_t index)
{
    struct rw_elect_leaders_request *r = &o->elections;
    if (o->has_failed || o->n_elections == RW_ORDERS_MAX)
        return;
    int32_t *row = &o->election_rows[o->n_elections++];
    if (r->n_topic_partitions == 0 ||
        !rw_str_is(r->topic_partitions[r->n_topic_partitions - 1].topic, topic))
        r->topic_partitions[r->n_topic_partitions++] =
            (struct rw_elect_leaders_request_topic_partition){.topic = copy_of(o, topic),
                                                              .partitions = row};
    r->topic_partitions[r->n_topic_partitions - 1].n_partitions++;
    *row = index;
}
