/* Membership and administration of share groups. src/share decides; compare groups.c. */
#include "broker/api/ask.h"
#include "broker/partition/fan_out.h"
#include "share/share.h"

/* ---- ShareGroupHeartbeat ---- */

static void refuse_heartbeat(struct rw_ask *a, int16_t error)
{
    struct rw_share_group_heartbeat_response *out = a->out;
    rw_share_group_heartbeat_response_init(out);
    out->error_code = error;
    if (error == RW_KERR_GROUP_ID_NOT_FOUND)
        out->error_message = RW_STR_LIT("This id belongs to a consumer group.");
}

void rw_handle_share_group_heartbeat(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_SHARE, rw_share_heartbeat,
                                          .refuse = refuse_heartbeat,
                                          .id_taken = RW_KERR_GROUP_ID_NOT_FOUND};
    const struct rw_share_group_heartbeat_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

/* ---- ShareGroupDescribe ---- */

static void refuse_describe(struct rw_ask *a, int16_t error)
{
    const struct rw_share_group_describe_request *in = a->in;
    const struct rw_share_group_describe_response *out = a->out;
    rw_share_group_describe_response_group_init(&out->groups[a->item]);
    out->groups[a->item].group_id = in->group_ids[a->item];
    out->groups[a->item].error_code = error;
}

void rw_handle_share_group_describe(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_SHARE, rw_share_describe,
                                          .refuse = refuse_describe};
    const struct rw_share_group_describe_request *in = req->in;
    struct rw_share_group_describe_response *out = req->out;
    out->n_groups = in->n_group_ids;
    if (!(out->groups = rw_api_array(req, in->n_group_ids, sizeof(*out->groups)))) {
        rw_api_no_memory(req);
    } else if (rw_meta_topic(rw_api_meta(req), rw_str(rw_coordinator_topic(how.kind)))) {
        rw_api_ask_each(req, &how, in->group_ids, in->n_group_ids);
    } else { /* a tool that tries every type of group shall not create the topic */
        for (int32_t i = 0; i < in->n_group_ids; i++)
            refuse_describe(&(struct rw_ask){.in = in, .out = out, .item = i},
                            RW_KERR_GROUP_ID_NOT_FOUND);
        rw_request_done(req);
    }
}

/* ---- DescribeShareGroupOffsets: the cells, then the partitions for the lag ---- */

struct lag_item {
    struct rw_fan_item base;
    struct rw_describe_share_group_offsets_response_partition *row;
};

static bool needs_no_log(struct rw_fan *fan, struct rw_fan_item *item)
{
    (void)fan;
    (void)item;
    return true;
}

static void measure_lag(struct rw_fan *fan, struct rw_fan_item *base)
{
    const struct lag_item *item = RW_CONTAINER(base, struct lag_item, base);
    const struct rw_part *part = &base->partition->part;
    const int64_t lag = item->row->lag + part->high_watermark;
    const int64_t most = part->high_watermark - part->start;
    (void)fan;
    item->row->leader_epoch = part->leader_epoch;
    item->row->lag = lag < 0 ? 0 : lag < most ? lag : most;
    if (item->row->start_offset < part->start)
        item->row->start_offset = part->start;
}

static void note_unknown_lag(struct rw_fan *fan, struct rw_fan_item *base)
{
    (void)fan;
    if (base->error)
        RW_CONTAINER(base, struct lag_item, base)->row->lag = -1;
}

static bool add_lag_items(struct rw_fan *fan,
                          const struct rw_describe_share_group_offsets_response_topic *t)
{
    for (int32_t i = 0; i < t->n_partitions; i++) {
        if (t->partitions[i].start_offset < 0)
            continue;
        struct lag_item *item =
            rw_fan_new_item(fan, sizeof(*item), t->topic_id, t->partitions[i].partition_index, -1);
        if (!item)
            return false;
        item->row = &t->partitions[i];
    }
    return true;
}

static void measure_lags(struct rw_request *req)
{
    const struct rw_describe_share_group_offsets_response *out = req->out;
    struct rw_fan *fan = rw_arena_alloc(&req->arena, sizeof(*fan));
    bool fits = fan && rw_fan_init(fan, req) == RW_OK;
    for (int32_t i = 0; i < out->n_groups; i++)
        for (int32_t k = 0; fits && k < out->groups[i].n_topics; k++)
            fits = add_lag_items(fan, &out->groups[i].topics[k]);
    if (!fits) {
        rw_api_no_memory(req);
        return;
    }
    fan->rests = needs_no_log;
    rw_fan_each(fan, measure_lag, NULL, note_unknown_lag);
}

static void refuse_describe_offsets(struct rw_ask *a, int16_t error)
{
    const struct rw_describe_share_group_offsets_request *in = a->in;
    const struct rw_describe_share_group_offsets_response *out = a->out;
    rw_describe_share_group_offsets_response_group_init(&out->groups[a->item]);
    out->groups[a->item].group_id = in->groups[a->item].group_id;
    out->groups[a->item].error_code = error;
}

void rw_handle_describe_share_group_offsets(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_SHARE, rw_share_describe_offsets,
                                          refuse_describe_offsets, .then = measure_lags};
    const struct rw_describe_share_group_offsets_request *in = req->in;
    struct rw_describe_share_group_offsets_response *out = req->out;
    struct rw_str *ids = rw_api_array(req, in->n_groups, sizeof(*ids));
    if (!ids || !(out->groups = rw_api_array(req, in->n_groups, sizeof(*out->groups)))) {
        rw_api_no_memory(req);
        return;
    }
    for (; out->n_groups < in->n_groups; out->n_groups++)
        ids[out->n_groups] = in->groups[out->n_groups].group_id;
    rw_api_ask_each(req, &how, ids, in->n_groups);
}

/* ---- AlterShareGroupOffsets, DeleteShareGroupOffsets ---- */

static void refuse_alter_offsets(struct rw_ask *a, int16_t error)
{
    struct rw_alter_share_group_offsets_response *out = a->out;
    rw_alter_share_group_offsets_response_init(out);
    out->error_code = error;
    if (error == RW_KERR_GROUP_ID_NOT_FOUND)
        out->error_message = RW_STR_LIT("This id belongs to a consumer group.");
}

void rw_handle_alter_share_group_offsets(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_SHARE, rw_share_alter_offsets,
                                          refuse_alter_offsets, .needs_space = true,
                                          .id_taken = RW_KERR_GROUP_ID_NOT_FOUND};
    const struct rw_alter_share_group_offsets_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

static void refuse_delete_offsets(struct rw_ask *a, int16_t error)
{
    struct rw_delete_share_group_offsets_response *out = a->out;
    rw_delete_share_group_offsets_response_init(out);
    out->error_code = error;
}

void rw_handle_delete_share_group_offsets(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_SHARE, rw_share_delete_offsets,
                                          refuse_delete_offsets, .needs_space = true};
    const struct rw_delete_share_group_offsets_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}
