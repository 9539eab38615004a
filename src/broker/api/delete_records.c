/*
 * DeleteRecords (KIP-107): moves the log start offset; -1 stands for the high watermark. Nothing
 * above the high watermark can be deleted, and topics that are only compacted refuse. The
 * answer waits until the followers have the new log starts, and they are on disk here. For a
 * tiered partition it also waits for the bucket, from which the records could otherwise return.
 *
 * A row with a range of damage, which is our own, gives that up instead (replica/replicas.h).
 */
#include "base/order.h"
#include "broker/api/api.h"
#include "broker/cold/tier.h"
#include "broker/partition/fan_out.h"
#include "broker/partition/shared_start.h"
#include "broker/replica/replicas.h"

enum { BUCKET_WAIT_MAX_MS = 10000 };

struct delete_item {
    struct rw_fan_item base;
    struct rw_delete_records_response_partition *out;
    int64_t offset, low_watermark;
    struct rw_range damage;
    int64_t damaged_offsets;
    bool is_tiered;
    struct rw_buf why;
    struct rw_waiter waiter;
};

struct deletion {
    struct rw_fan fan;
    struct rw_checkpoint_wait wait;
};

static void item_finished(struct rw_fan_leg *leg)
{
    if (--leg->pending == 0)
        rw_fan_leg_done(leg->owner, leg);
}

static void mark_reached(struct rw_waiter *w)
{
    struct delete_item *item = RW_CONTAINER(w, struct delete_item, waiter);
    item->base.error = w->error;
    item_finished(item->base.leg);
}

static void wait_for_mark(struct rw_fan_leg *leg, struct delete_item *item, enum rw_mark mark,
                          int64_t offset)
{
    if (rw_partition_has_reached(item->base.partition, mark, offset))
        return;
    item->waiter = (struct rw_waiter){.offset = offset, .wake = mark_reached};
    rw_list_init(&item->waiter.link);
    item->base.leg = leg;
    leg->pending++;
    rw_partition_wait(item->base.partition, mark, &item->waiter);
}

static void marks_timed_out(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct rw_link *waiting = &RW_CONTAINER(i, struct delete_item, base)->waiter.link;
        if (!rw_list_empty(waiting))
            i->error = RW_KERR_REQUEST_TIMED_OUT;
        rw_list_remove(waiting);
    }
    rw_fan_leg_done(owner, leg);
}

static void stop_waiting(struct rw_request *req)
{
    req->cancel(req);
}

static void start_waiting(struct rw_fan *fan,
                          void (*wait)(struct rw_shard *owner, struct rw_fan_leg *leg),
                          void (*then)(struct rw_fan *fan))
{
    const struct rw_delete_records_request *in = fan->req->in;
    fan->run = wait;
    fan->halt = marks_timed_out;
    fan->done = then;
    fan->req->hurry = stop_waiting;
    rw_fan_start(fan, in->timeout_ms > 0 && !fan->given_up ? in->timeout_ms * INT64_C(1000) : 0);
}

/* ---- the leader ---- */

/* Until its followers have fetched, a new leader may know less than its predecessor acknowledged.
 * One with too few of them goes by what it knows: trimming may be what frees their disks. */
static bool is_too_early(const struct rw_part *part, int64_t offset)
{
    return (offset == -1 || offset > part->high_watermark) && !rw_part_knows_high_watermark(part) &&
           !rw_part_too_few_in_sync(part);
}

static void wait_for_high_watermarks(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    leg->pending = 1; /* ours, until every item is in */
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct delete_item *item = RW_CONTAINER(i, struct delete_item, base);
        if (item->damage.below <= 0 && rw_fan_resolve(owner, i) &&
            is_too_early(&i->partition->part, item->offset))
            wait_for_mark(leg, item, RW_MARK_COMMITTED, i->partition->part.epoch_start);
    }
    item_finished(leg);
}

static int16_t advance_log_start(struct rw_partition *p, int64_t offset)
{
    if (p->config.log.cleanup_compact && !p->config.log.cleanup_delete)
        return RW_KERR_POLICY_VIOLATION;
    if (is_too_early(&p->part, offset))
        return RW_KERR_LEADER_NOT_AVAILABLE;
    if (offset == -1)
        offset = p->part.high_watermark;
    if (offset < 0 || offset > p->part.high_watermark)
        return RW_KERR_OFFSET_OUT_OF_RANGE;
    if (offset <= rw_shared_start(p))
        return RW_KERR_NONE;
    int rc = rw_partition_trim(p, offset);
    return rc ? rw_kerr_from_code(rc) : (int16_t)RW_KERR_NONE;
}

/* Opening a log that has nothing to delete would also create the files of an empty one. */
static bool deletion_needs_no_log(struct rw_fan *fan, struct rw_fan_item *i)
{
    (void)fan;
    const struct delete_item *item = RW_CONTAINER(i, struct delete_item, base);
    const int64_t offset = item->offset == -1 ? i->partition->part.high_watermark : item->offset;
    return item->damage.below <= 0 && offset <= rw_shared_start(i->partition);
}

static void deletion_on_shard(struct rw_fan *fan, struct rw_fan_item *i)
{
    (void)fan;
    struct delete_item *item = RW_CONTAINER(i, struct delete_item, base);
    if (item->damage.below > 0) {
        item->damaged_offsets = rw_repair_give_up(i->partition, item->damage, &item->why);
        item->low_watermark = 0;
        i->error = (int16_t)(item->why.n ? RW_KERR_POLICY_VIOLATION : RW_KERR_NONE);
        return;
    }
    i->error = advance_log_start(i->partition, item->offset);
    if (i->error == 0)
        item->low_watermark = rw_shared_start(i->partition);
    item->is_tiered = i->partition->config.tier.is_enabled;
}

/* ---- the followers ---- */

static void wait_for_followers(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    leg->pending = 1; /* ours, until every item is in */
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct delete_item *item = RW_CONTAINER(i, struct delete_item, base);
        /* Giving up damage waits for nobody, and may have closed the log by now. */
        if (!i->error && item->low_watermark != 0 && rw_fan_resolve(owner, i))
            wait_for_mark(leg, item, RW_MARK_TRIMMED, item->low_watermark);
    }
    item_finished(leg);
}

/* ---- the bucket ---- */

static void wait_for_bucket(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    leg->pending = 1; /* ours, until every item is in */
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct delete_item *item = RW_CONTAINER(i, struct delete_item, base);
        if (i->error || !item->is_tiered || !rw_fan_resolve(owner, i))
            continue;
        item->waiter.offset = item->low_watermark;
        item->waiter.wake = mark_reached;
        i->leg = leg;
        leg->pending += rw_tier_wait_for_note(i->partition, &item->waiter);
    }
    item_finished(leg);
}

/* The records are deleted all the same, and the leader keeps trying. */
static void bucket_timed_out(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    for (struct rw_fan_item *i = leg->first; i; i = i->next)
        rw_list_remove(&RW_CONTAINER(i, struct delete_item, base)->waiter.link);
    rw_fan_leg_done(owner, leg);
}

/* ---- the answer ---- */

static void deletion_fill_row(struct rw_fan *fan, struct rw_fan_item *i)
{
    struct delete_item *item = RW_CONTAINER(i, struct delete_item, base);
    if (item->why.n && !item->why.failed)
        item->out->message = rw_arena_str(&fan->req->arena, rw_buf_cstr(&item->why));
    rw_buf_deinit(&item->why);
    item->out->damaged_offsets = item->damaged_offsets;
    item->out->error_code = i->error;
    item->out->low_watermark = i->error ? -1 : item->low_watermark;
}

static void deletion_answer(struct rw_checkpoint_wait *w)
{
    struct deletion *d = RW_CONTAINER(w, struct deletion, wait);
    struct rw_delete_records_response *out = d->fan.req->out;
    for (int32_t i = 0; w->code && i < out->n_topics; i++)
        for (int32_t k = 0; k < out->topics[i].n_partitions; k++) {
            struct rw_delete_records_response_partition *p = &out->topics[i].partitions[k];
            if (p->error_code)
                continue;
            p->error_code = RW_KERR_KAFKA_STORAGE_ERROR; /* deleted, but perhaps not for ever */
            p->low_watermark = -1;
        }
    rw_request_done(d->fan.req);
}

static void deletion_checkpoint(struct rw_fan *fan)
{
    struct deletion *d = RW_CONTAINER(fan, struct deletion, fan);
    for (int s = 0; s < fan->req->shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = fan->legs[s].first; i; i = i->next)
            deletion_fill_row(fan, i);
    d->wait.done = deletion_answer;
    rw_checkpoint_starts(fan->req->shard, &d->wait);
}

static void deletion_replicated(struct rw_fan *fan)
{
    const struct rw_delete_records_request *in = fan->req->in;
    const int64_t wait_ms = fan->given_up ? 0 : rw_min(in->timeout_ms / 2, BUCKET_WAIT_MAX_MS);
    bool has_tiered = false;
    for (int s = 0; s < fan->req->shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = fan->legs[s].first; i; i = i->next)
            has_tiered |= RW_CONTAINER(i, struct delete_item, base)->is_tiered;
    if (!has_tiered || wait_ms <= 0) {
        deletion_checkpoint(fan);
        return;
    }
    fan->run = wait_for_bucket;
    fan->halt = bucket_timed_out;
    fan->done = deletion_checkpoint;
    rw_fan_start(fan, wait_ms * 1000);
}

static void deletion_done_here(struct rw_fan *fan)
{
    start_waiting(fan, wait_for_followers, deletion_replicated);
}

static void deletion_begin(struct rw_fan *fan)
{
    fan->finish = deletion_done_here;
    fan->rests = deletion_needs_no_log;
    rw_fan_each(fan, deletion_on_shard, NULL, deletion_fill_row);
}

static bool deletion_add_items(struct rw_request *req, struct rw_fan *fan,
                               const struct rw_delete_records_request_topic *in,
                               struct rw_delete_records_response_topic *out)
{
    const bool gives_up = in->n_partitions == 1 && in->partitions->damage_below > 0;
    struct rw_api_topic topic = gives_up ? rw_api_find_topic(req, in->name, NULL)
                                         : rw_api_find_writable_topic(req, in->name, NULL);
    rw_delete_records_response_topic_init(out);
    out->name = in->name;
    out->partitions = rw_api_array(req, in->n_partitions, sizeof(*out->partitions));
    if (!out->partitions)
        return false;
    for (int32_t i = 0; i < in->n_partitions; i++) {
        struct rw_delete_records_response_partition *p = &out->partitions[out->n_partitions++];
        rw_delete_records_response_partition_init(p);
        p->partition_index = in->partitions[i].partition_index;
        p->error_code = topic.error;
        p->low_watermark = -1;
        if (topic.error)
            continue;
        struct delete_item *item =
            rw_fan_new_item(fan, sizeof(*item), topic.meta->id, p->partition_index, -1);
        if (!item)
            return false;
        item->offset = in->partitions[i].offset;
        item->damage =
            (struct rw_range){in->partitions[i].damage_from, in->partitions[i].damage_below};
        item->low_watermark = item->damaged_offsets = -1;
        item->out = p;
        rw_list_init(&item->waiter.link);
    }
    return true;
}

void rw_handle_delete_records(struct rw_request *req)
{
    const struct rw_delete_records_request *in = req->in;
    struct rw_delete_records_response *out = req->out;
    struct deletion *d = rw_arena_zalloc(&req->arena, sizeof(*d));
    out->topics = rw_api_array(req, in->n_topics, sizeof(*out->topics));
    bool fine = d && out->topics && rw_fan_init(&d->fan, req) == RW_OK;
    for (int32_t i = 0; fine && i < in->n_topics; i++)
        fine = deletion_add_items(req, &d->fan, &in->topics[i], &out->topics[out->n_topics++]);
    if (!fine) {
        rw_api_no_memory(req);
        return;
    }
    start_waiting(&d->fan, wait_for_high_watermarks, deletion_begin);
}
