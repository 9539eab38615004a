/* Where a marker goes: to a cell that runs here, the only writer of its log, or by route/. */
#include "broker/coordinator/transactions.h"

#include "wire/error.h"

static void marker_ended(struct rw_route_marker *route)
{
    struct rw_marker_write *w = RW_CONTAINER(route, struct rw_marker_write, route);
    struct rw_shard *s = w->origin;
    w->error = route->error;
    w->done(w);
    rw_cells_release(s);
}

static int16_t write_in_cell(struct rw_cell_ask *a, struct rw_partition *p)
{
    return rw_route_marker_write(&RW_CONTAINER(a, struct rw_marker_write, cell)->route, p);
}

static void cell_answered(struct rw_cell_ask *a)
{
    struct rw_route_marker *route = &RW_CONTAINER(a, struct rw_marker_write, cell)->route;
    route->error = a->ask.error;
    if (rw_kerr_retriable(route->error))
        route->error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    marker_ended(route);
}

/* False: it is an ordinary topic. */
static bool send_to_cell(struct rw_shard *s, struct rw_txn_partition to, struct rw_marker_write *w)
{
    for (enum rw_coordinator kind = 0; (int)kind < RW_COORDINATORS; kind++)
        if (rw_str_is(to.topic, rw_coordinator_topic(kind))) {
            w->cell = (struct rw_cell_ask){
                .kind = kind, .index = to.index, .with_log = write_in_cell, .done = cell_answered};
            rw_cell_ask(s, &w->cell);
            return true;
        }
    return false;
}

static struct rw_leader prepare_marker(struct rw_shard *s, struct rw_txn_partition to,
                                       struct rw_marker_write *w)
{
    w->origin = s;
    w->route = (struct rw_route_marker){.marker = w->marker, .done = marker_ended};
    rw_cells_hold(s);
    return rw_leader_of(s, rw_meta_topic(&s->view->meta, to.topic), to.index);
}

void rw_marker_send(struct rw_shard *s, struct rw_txn_partition to, struct rw_marker_write *w)
{
    const struct rw_leader leader = prepare_marker(s, to, w);
    w->route.leader_epoch = leader.epoch;
    if (!leader.exists)
        rw_route_marker_refuse(s, &w->route, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION);
    else if (!leader.is_here || !send_to_cell(s, to, w))
        rw_route_marker(s, to.topic, to.index, &w->route);
}

void rw_marker_receive(struct rw_shard *s, struct rw_txn_partition to, int32_t leader_epoch,
                       struct rw_marker_write *w)
{
    const struct rw_leader leader = prepare_marker(s, to, w);
    w->route.leader_epoch = leader_epoch;
    if (!leader.exists)
        rw_route_marker_refuse(s, &w->route, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION);
    else if (!leader.is_here)
        rw_route_marker_refuse(s, &w->route, RW_KERR_NOT_LEADER_OR_FOLLOWER);
    else if (!send_to_cell(s, to, w))
        rw_route_marker(s, to.topic, to.index, &w->route);
}
