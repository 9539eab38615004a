/*
 * A restore offers a backup to this broker's replica of one partition, whatever its role
 * (replica/repair_backup.h). It needs the permissions of a restored batch.
 *
 *   the answer                  the restore
 *   no `damaged_offsets`        is done
 *   POLICY_VIOLATION            is done, and the message says why damage stays
 *   a `base_offset`             sends that as `repair_offset`, and its batches from there on
 *   none of these               asks again
 */
#include "broker/api/produce_repair.h"

#include "broker/api/api.h"
#include "broker/partition/fan_out.h"
#include "broker/registry/masked_keys.h"
#include "broker/replica/repair_backup.h"
#include "broker/route/masks.h"

struct repair_produce {
    struct rw_fan_item base;
    struct rw_fan fan;
    struct rw_offer_answer answer;
    struct rw_produce_response_partition row;
};

static void offer_on_shard(struct rw_fan *fan, struct rw_fan_item *item)
{
    struct rw_offer_answer *answer = &RW_CONTAINER(item, struct repair_produce, base)->answer;
    const struct rw_produce_request *in = fan->req->in;
    struct rw_partition *p = item->partition;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    struct rw_backup_offer offer = {in->repair_id, in->repair_offset, in->repair_batches,
                                    .keys =
                                        rw_schemas_key_judge(p->shard->broker, rw_str(p->topic))};
    if (!t) {
        item->error = RW_KERR_UNKNOWN_TOPIC_ID;
        return;
    }
    if (rw_topic_masks(p->shard, t, &offer.masks))
        *answer = (struct rw_offer_answer){.why = RW_MASKS_UNUSABLE};
    else
        *answer = rw_repair_offer(p, &offer);
    rw_masks_release(offer.masks);
    if (*answer->why)
        item->error = RW_KERR_POLICY_VIOLATION;
    else if (answer->damaged_offsets == 0 && p->damage.repair) /* its last steps are to come */
        item->error = RW_KERR_REQUEST_TIMED_OUT;
}

static void offer_fill_row(struct rw_fan *fan, struct rw_fan_item *item)
{
    struct repair_produce *r = RW_CONTAINER(item, struct repair_produce, base);
    struct rw_produce_response *out = fan->req->out;
    out->damaged_offsets = r->answer.damaged_offsets;
    r->row.error_code = item->error;
    r->row.error_message = *r->answer.why ? rw_str(r->answer.why) : RW_STR_NULL;
    r->row.base_offset = item->error ? -1 : r->answer.wanted;
}

void rw_produce_for_repair(struct rw_request *req)
{
    const struct rw_produce_request *in = req->in;
    const struct rw_produce_request_topic *topic = in->topic_data;
    struct rw_produce_response *out = req->out;
    if (in->n_topic_data != 1 || topic->n_partition_data != 1) { /* as when the topic is denied */
        rw_request_done(req);
        return;
    }
    struct repair_produce *r = rw_arena_zalloc(&req->arena, sizeof(*r));
    out->responses = rw_api_array(req, 1, sizeof(*out->responses));
    if (!r || !out->responses || rw_fan_init(&r->fan, req) != RW_OK) {
        rw_api_no_memory(req);
        return;
    }
    rw_produce_response_partition_init(&r->row);
    r->row.index = topic->partition_data->index;
    out->responses[out->n_responses++] = (struct rw_produce_response_topic){
        .topic_id = topic->topic_id, .n_partition_responses = 1, .partition_responses = &r->row};
    if (!in->unlimited) {
        r->row.error_code = RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
        rw_request_done(req);
        return;
    }
    r->base = (struct rw_fan_item){
        .topic_id = topic->topic_id, .index = r->row.index, .leader_epoch = -1, .any_role = true};
    rw_fan_add(&r->fan, &r->base);
    rw_fan_each(&r->fan, offer_on_shard, NULL, offer_fill_row);
}
