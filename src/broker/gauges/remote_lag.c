/*
 * The lag of groups in partitions of which this broker has no replica in sync: their leaders are
 * asked for start and end. That gives records, and a time only when there are none.
 */
#include "base/mem.h"
#include "broker/gauges/gauges.h"
#include "broker/metrics/metrics_private.h"
#include "broker/route/leader.h"
#include "broker/route/list_offsets.h"

enum { ANSWER_US = 2000000 };

struct remote_lags {
    struct rw_list_offsets offsets;
    struct rw_arena arena;
    struct rw_shard *shard;
    struct rw_msg *then;
};

static void offsets_listed(struct rw_list_offsets *l)
{
    struct remote_lags *all = RW_CONTAINER(l, struct remote_lags, offsets);
    for (size_t i = 0; i < l->n; i++) {
        struct rw_position_row *c = l->rows[i].item;
        const int64_t readable = rw_position_measure(c, l->rows[i].start, l->rows[i].end);
        c->lag_seconds = readable == 0 && !c->is_of_queue ? 0 : -1;
    }
    rw_shard_send(all->shard, all->then);
    rw_arena_deinit(&all->arena);
    rw_free(all);
}

/* A log of this broker that could not be measured is being opened, or offline: no scrape waits. */
static bool is_wanted(const struct rw_shard *s, const struct rw_position_row *c)
{
    return c->lag < 0 &&
           !rw_leader_of(s, rw_meta_topic_by_id(&s->view->meta, c->topic_id), c->partition).is_here;
}

void rw_gauges_ask_leaders(struct rw_shard *s, struct rw_metrics *sum, struct rw_msg *then)
{
    const struct rw_position_rows *commits = &sum->groups.commits;
    size_t n = 0;
    for (size_t i = 0; s->view && i < commits->n; i++)
        n += is_wanted(s, &commits->rows[i]);
    struct remote_lags *all = n > 0 ? rw_alloc(sizeof(*all)) : NULL;
    if (!all) {
        rw_shard_send(s, then);
        return;
    }
    struct rw_list_offsets *l = &all->offsets;
    *all = (struct remote_lags){
        {.arena = &all->arena, RW_LANE_ALONE, ANSWER_US, offsets_listed}, .shard = s, .then = then};
    l->rows = rw_arena_array(&all->arena, n, sizeof(*l->rows));
    for (struct rw_position_row *c = commits->rows; l->rows && l->n < n; c++)
        if (is_wanted(s, c))
            l->rows[l->n++] = (struct rw_offsets_row){c->topic_id, c->partition, .item = c};
    rw_route_list_offsets(s, l);
}
