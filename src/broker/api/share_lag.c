/* The lag in an answer to DescribeShareGroupOffsets: the cells know positions, leaders the ends. */
#include "broker/api/ask.h"
#include "broker/partition/fan_out.h"
#include "broker/route/leader.h"
#include "broker/route/route.h"

enum { LATEST = -1, EARLIEST = -2, LIST_OFFSETS_VERSION = 7, PATIENCE_US = 10000000 };

struct lag_item {
    struct rw_fan_item base;
    struct rw_describe_share_group_offsets_response_partition *row;
};

struct lag_call {
    struct rw_fan fan;
    struct remote_item *remote; /* not asked yet */
    int away;
};

/* A partition that another broker leads. */
struct remote_item {
    struct lag_call *call;
    struct remote_item *next;
    struct rw_str topic;
    struct rw_describe_share_group_offsets_response_partition *row;
    int32_t broker;
    int64_t start; /* -1: it is asked for first */
    struct rw_route_ask ask;
};

static void settle_row(struct rw_describe_share_group_offsets_response_partition *row,
                       int64_t start, int64_t end, int32_t leader_epoch)
{
    const int64_t lag = row->lag + end, most = end - start;
    row->leader_epoch = leader_epoch;
    row->lag = lag < 0 ? 0 : lag < most ? lag : most;
    if (row->start_offset < start)
        row->start_offset = start;
}

/* ---- led by this broker ---- */

static bool needs_no_log(struct rw_fan *fan, struct rw_fan_item *item)
{
    (void)fan;
    (void)item;
    return true;
}

static void measure_lag(struct rw_fan *fan, struct rw_fan_item *base)
{
    const struct rw_part *part = &base->partition->part;
    (void)fan;
    settle_row(RW_CONTAINER(base, struct lag_item, base)->row, part->start, part->high_watermark,
               part->leader_epoch);
}

static void note_unknown_lag(struct rw_fan *fan, struct rw_fan_item *base)
{
    (void)fan;
    if (base->error)
        RW_CONTAINER(base, struct lag_item, base)->row->lag = -1;
}

/* ---- led by others: after those, when the arena is this shard's again ---- */

static void ask_leader(struct remote_item *item);

static void leader_answered(struct rw_route_ask *a)
{
    struct remote_item *item = RW_CONTAINER(a, struct remote_item, ask);
    const struct rw_list_offsets_response *out = a->response;
    const struct rw_list_offsets_response_partition *p =
        !a->code && out->n_topics == 1 && out->topics->n_partitions == 1 ? out->topics->partitions
                                                                         : NULL;
    if (!p || p->error_code || p->offset < 0) {
        item->row->lag = -1;
    } else if (item->start < 0) {
        item->start = p->offset;
        ask_leader(item);
        return;
    } else {
        settle_row(item->row, item->start, p->offset, p->leader_epoch);
    }
    if (--item->call->away == 0)
        rw_request_done(item->call->fan.req);
}

static void ask_leader(struct remote_item *item)
{
    struct rw_request *req = item->call->fan.req;
    struct rw_list_offsets_request_partition partition;
    rw_list_offsets_request_partition_init(&partition);
    partition.partition_index = item->row->partition_index;
    partition.timestamp = item->start < 0 ? EARLIEST : LATEST;
    struct rw_list_offsets_request_topic topic = {
        .name = item->topic, .n_partitions = 1, .partitions = &partition};
    const struct rw_list_offsets_request request = {
        .replica_id = -1, .n_topics = 1, .topics = &topic};
    item->ask = (struct rw_route_ask){.broker = item->broker,
                                      .lane = RW_LANE_QUICK,
                                      .api_key = RW_API_LIST_OFFSETS,
                                      .version = LIST_OFFSETS_VERSION,
                                      .request = &request,
                                      .arena = &req->arena,
                                      .timeout_us = PATIENCE_US,
                                      .done = leader_answered};
    rw_route_ask(req->shard, &item->ask);
    item->ask.request = NULL;
}

static void ask_leaders(struct rw_fan *fan)
{
    struct lag_call *call = RW_CONTAINER(fan, struct lag_call, fan);
    for (struct remote_item *item = call->remote; item; item = item->next) {
        call->away++;
        ask_leader(item);
    }
    if (call->away == 0)
        rw_request_done(fan->req);
}

/* ---- sorting them ---- */

static bool add_item(struct lag_call *call,
                     const struct rw_describe_share_group_offsets_response_topic *t,
                     struct rw_describe_share_group_offsets_response_partition *row)
{
    struct rw_request *req = call->fan.req;
    const struct rw_leader leader = rw_leader_of(
        req->shard, rw_meta_topic_by_id(rw_api_meta(req), t->topic_id), row->partition_index);
    if (leader.is_here || leader.broker == RW_META_NO_LEADER) {
        struct lag_item *item =
            rw_fan_new_item(&call->fan, sizeof(*item), t->topic_id, row->partition_index, -1);
        if (item)
            item->row = row;
        return item != NULL;
    }
    struct remote_item *item = rw_arena_alloc(&req->arena, sizeof(*item));
    if (!item)
        return false;
    *item =
        (struct remote_item){call, call->remote, t->topic_name, row, leader.broker, .start = -1};
    call->remote = item;
    return true;
}

static bool add_items(struct lag_call *call,
                      const struct rw_describe_share_group_offsets_response_topic *t)
{
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (t->partitions[i].start_offset >= 0 && !add_item(call, t, &t->partitions[i]))
            return false;
    return true;
}

void rw_api_measure_share_lags(struct rw_request *req)
{
    const struct rw_describe_share_group_offsets_response *out = req->out;
    struct lag_call *call = rw_arena_zalloc(&req->arena, sizeof(*call));
    bool fits = call && rw_fan_init(&call->fan, req) == RW_OK;
    for (int32_t i = 0; i < out->n_groups; i++)
        for (int32_t k = 0;
             fits && !rw_api_was_answered_elsewhere(req, i) && k < out->groups[i].n_topics; k++)
            fits = add_items(call, &out->groups[i].topics[k]);
    if (!fits) {
        rw_api_no_memory(req);
        return;
    }
    call->fan.rests = needs_no_log;
    call->fan.finish = ask_leaders;
    rw_fan_each(&call->fan, measure_lag, NULL, note_unknown_lag);
}
