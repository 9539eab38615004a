/*
 * Produce: one batch per partition. The file reads in the order in which things happen.
 *
 *   step                      runs on            called by
 *   1 rw_handle_produce       request's shard    connection/pipeline.c, with the decoded request
 *   2 produce_recompress_*    a job              partition/recompress.c, for codecs and masks
 *     produce_validate        a job              registry/validation.c, for schemas in doubt
 *   3 produce_on_shard        partition's shard  partition/fan_out.c, once for each shard
 *   4 produce_append_finished partition's shard  partition/appends.c: written, or refused
 *   5 produce_acked           partition's shard  partition/partition.c, at its mark
 *   6 produce_answer          request's shard    partition/fan_out.c, when all shards are done
 *
 * A batch that would open a transaction goes from step 4 to txn_verify.c, and is appended again.
 *
 * acks=1 is answered when the batch is durable here, acks=all when it is committed. acks=0 gets no
 * answer, and an error closes the connection, as in Kafka. After REQUEST_TIMED_OUT the records may
 * still become durable. A broker without its lease may have been replaced, so there acks=1 also
 * waits, until the batch is committed or the lease is back.
 *
 * Producers wait while a log is being opened: see partition/gaps.c for what a refusal costs.
 */
#include "broker/api/api.h"
#include "broker/api/produce_gaps.h"
#include "broker/api/produce_repair.h"
#include "broker/api/produce_restored.h"
#include "broker/api/successor.h"
#include "broker/partition/fan_out.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/traffic.h"
#include "broker/metrics/usage.h"
#include "broker/partition/precheck.h"
#include "broker/partition/recompress.h"
#include "broker/coordinator/transactions.h"
#include "broker/partition/lack_of_room.h"
#include "broker/registry/checker.h"
#include "broker/registry/masked_keys.h"
#include "broker/registry/validation.h"
#include "broker/route/masks.h"
#include "broker/route/prefix_usage.h"
#include "base/order.h"

#define TIMEOUT_MIN_MS      500
#define ERROR_MESSAGE_SINCE 8 /* the first version with error messages */
#define ABORTABLE_SINCE     11
#define TXN_V2_SINCE        12
#define LEASE_LOOK_US       50000

struct produce_item {
    struct rw_fan_item base;
    struct rw_fan_leg *leg;
    /* The batch, with what was checked on the request's shard. The frame is ours until the answer
     * has left: offset and epoch are patched in place. */
    struct rw_partition_append in;
    struct rw_txn_held held;
    struct rw_waiter waiter;              /* until the log is open; then until it is acknowledged */
    struct rw_timer lease_look;           /* while it waits for the lease too */
    struct rw_recompress *recompression;  /* NULL: the batch stays as it is */
    struct rw_validated_batch *validated; /* NULL: it needs no schemas, or plainly has them */
    struct rw_produce_response_partition *out;
    int64_t base_offset, append_time, log_start;
    int32_t throttle_ms;
    const char *why; /* a static error message */
    struct rw_produce_place place;
    bool is_repeat; /* a duplicate, and its producer wants to know */
    bool is_restored;
    int16_t refusal; /* it has not passed the topic's guards, and must not reach the log */
};

struct produce {
    struct rw_fan fan;
    bool allow_zstd;
    bool txn_v2;
    int16_t acks;
    struct rw_str transactional_id;
    /* compression.type and masks */
    struct rw_recompress *recompressions, **recompressions_end;
    struct rw_recompressor *tool;
    struct rw_recompress_ticket ticket;
    struct rw_job job;
    struct rw_validation *validation; /* NULL: no batch needs it */
};

static void produce_recompress_begin(struct rw_recompress_ticket *t);
static void produce_recompress_job(struct rw_job *job);
static void produce_recompress_finished(struct rw_job *job);
static void produce_validate(struct produce *produce);
static void produce_validated(struct rw_validation *v);
static void produce_start(struct produce *produce);
static void produce_on_shard(struct rw_shard *owner, struct rw_fan_leg *leg);
static bool produce_append(struct rw_shard *owner, struct produce *produce,
                           struct produce_item *item);
static void produce_log_opened(struct rw_waiter *w);
static void produce_append_begins(struct rw_partition_append *a);
static void produce_append_finished(struct rw_partition_append *a);
static void produce_acked(struct rw_waiter *w);
static void produce_lease_looked(struct rw_timer *t);
static void produce_item_finished(struct rw_fan_leg *leg);
static void produce_timed_out(struct rw_shard *owner, struct rw_fan_leg *leg);
static void produce_answer(struct rw_fan *fan);
static int16_t refusal_of(const struct rw_append *a);

static struct produce *produce_of(struct rw_fan_leg *leg)
{
    return RW_CONTAINER(leg->fan, struct produce, fan);
}

static int16_t error_of(int code)
{
    switch (code) {
    case RW_E_TOO_BIG:
        return RW_KERR_MESSAGE_TOO_LARGE;
    case RW_E_UNSUPPORTED:
        return RW_KERR_UNSUPPORTED_COMPRESSION_TYPE;
    case RW_E_SEQUENCE:
        return RW_KERR_OUT_OF_ORDER_SEQUENCE_NUMBER;
    case RW_E_FENCED:
        return RW_KERR_INVALID_PRODUCER_EPOCH;
    case RW_E_REFUSED:
        return RW_KERR_INVALID_TXN_STATE;
    case RW_E_SHORT:
        return RW_KERR_CORRUPT_MESSAGE;
    case RW_E_NOMEM: /* must be retriable; there is no better word */
        return RW_KERR_KAFKA_STORAGE_ERROR;
    default:
        return rw_kerr_from_code(code);
    }
}

/* ---- 1. Check the request and group its batches by shard ---- */

static int16_t request_error(const struct rw_produce_request *in)
{
    if (in->acks < -1 || in->acks > 1)
        return RW_KERR_INVALID_REQUIRED_ACKS;
    return RW_KERR_NONE;
}

/* Another broker's dead letters count as if they had been built here. False: these are none. */
static bool take_as_own(struct rw_request *req, struct rw_append *a)
{
    const struct rw_produce_request *in = req->in;
    if (!in->unlimited || rw_conn_kind(req->conn) != RW_LISTENER_BROKERS)
        return false;
    struct rw_batch *header = rw_arena_alloc(&req->arena, sizeof(*header));
    if (!header || rw_batch_check(a->bytes, a->n, header) || rw_batch_size(header) != a->n ||
        (header->attributes & (RW_ATTR_CONTROL | RW_ATTR_TRANSACTIONAL)))
        return false;
    a->args.built = header;
    a->args.internal = true;
    return true;
}

/* Takes the masks. False: no memory. */
static bool plan_rebuilding(struct rw_request *req, struct produce *produce,
                            struct produce_item *item, struct rw_recompress plan)
{
    item->recompression = rw_arena_alloc(&req->arena, sizeof(*item->recompression));
    if (!item->recompression) {
        rw_masks_release(plan.masks);
        return false;
    }
    *item->recompression = plan;
    *produce->recompressions_end = item->recompression;
    produce->recompressions_end = &item->recompression->next;
    return true;
}

static void release_masks(const struct produce *produce)
{
    for (const struct rw_recompress *r = produce ? produce->recompressions : NULL; r; r = r->next)
        rw_masks_release(r->masks);
}

/* The log would check the batch again if the topic's settings have changed, and might take it. */
static void refuse_unchecked(struct produce_item *item)
{
    struct rw_append *a = &item->in.append;
    a->code = a->args.check ? a->args.check->code : RW_E_NOMEM;
    item->why = a->args.check ? a->args.check->result.why : NULL;
    item->refusal = refusal_of(a);
}

/* Restored records and dead letters keep their codec. */
static int plan_for_own(const struct rw_shard *s, const struct rw_meta_topic *topic,
                        const struct rw_append *a, struct rw_recompress *plan)
{
    struct rw_topic_config config;
    const int rc = rw_topic_config_of(s->config, topic, &config);
    plan->codec = rw_batch_codec(a->args.built);
    plan->level = RW_LEVEL_DEFAULT;
    plan->is_compacted = rc == RW_OK && config.log.cleanup_compact;
    return rc;
}

struct produce_validation {
    struct rw_validation base;
    struct produce *produce;
};

/* False: no memory. */
static bool plan_validation(struct rw_request *req, struct produce *produce,
                            const struct rw_meta_topic *topic, struct produce_item *item)
{
    if (!produce->validation) {
        struct produce_validation *v = rw_arena_alloc(&req->arena, sizeof(*v));
        if (!v)
            return false;
        *v =
            (struct produce_validation){{.arena = &req->arena, .done = produce_validated}, produce};
        produce->validation = &v->base;
    }
    const struct rw_str name = rw_arena_str(&req->arena, topic->name);
    item->validated = name.p ? rw_arena_alloc(&req->arena, sizeof(*item->validated)) : NULL;
    if (!item->validated)
        return false;
    *item->validated = (struct rw_validated_batch){
        .next = produce->validation->first, .topic = name, .rules = rw_schema_rules_of(topic)};
    produce->validation->first = item->validated;
    return true;
}

/* True: the batch has the schemas that `rules` demand, as far as that is quickly seen. */
static bool precheck(struct rw_request *req, const struct rw_meta_topic *topic,
                     struct rw_schema_rules rules, struct rw_append *a,
                     struct rw_recode *ret_recode)
{
    struct rw_schema_checker checker;
    const bool is_watched = rw_schema_rules_demand(rules);
    if (is_watched)
        rw_schema_checker_init(&checker, req->shard->broker, rw_str(topic->name), rules, false);
    a->args.check =
        rw_partition_precheck(req->shard, topic, rw_slice(a->bytes, a->n), a->args.allow_zstd,
                              is_watched ? &checker.watch : NULL, &req->arena, ret_recode);
    if (is_watched)
        rw_schema_checker_deinit(&checker);
    return !is_watched || checker.has_no_doubt;
}

/* RW_E_NOT_FOUND: the lines were routed from a topic that is gone, and with it its masks. */
static int find_masks(struct rw_request *req, const struct rw_meta_topic *topic,
                      struct rw_masks **ret_masks)
{
    const struct rw_str from = ((const struct rw_produce_request *)req->in)->routed_from;
    const struct rw_meta_topic *named =
        from.n > 0 ? rw_meta_topic(&req->shard->view->meta, from) : NULL;
    return from.n > 0 && !named ? RW_E_NOT_FOUND
                                : rw_routed_masks(req->shard, named, topic, ret_masks);
}

static const char *words_for_unchecked(int code)
{
    if (code == RW_E_NOT_FOUND)
        return "the topic that the lines were routed from does not exist";
    return code == RW_E_INVAL ? RW_MASKS_UNUSABLE : "out of memory";
}

/* On the request's shard: what can be done before the partition is asked. False: no memory. */
static bool produce_check(struct rw_request *req, struct produce *produce,
                          const struct rw_meta_topic *topic, struct produce_item *item)
{
    struct rw_append *a = &item->in.append;
    struct rw_recompress plan = {.bytes = rw_slice(a->bytes, a->n)};
    struct rw_recode recode = {0};
    item->is_restored = rw_produce_is_restored(req, a);
    if (item->is_restored && (item->why = rw_produce_check_restored(req, a)))
        return true;
    if (item->is_restored && rw_batch_is_control(a->args.built))
        return true; /* masks would destroy a gap marker */
    /* Restored records may be older than the rules, and their schemas may be restored later. */
    const struct rw_schema_rules rules = rw_schema_rules_of(item->is_restored ? NULL : topic);
    const bool needs_schemas = rw_schema_rules_demand(rules);
    const bool needs_check = !item->is_restored && !take_as_own(req, a);
    int rc = find_masks(req, topic, &plan.masks);
    if (needs_check && plan.masks)
        a->args.check = plan.deferred = rw_partition_defer_check(
            req->shard, topic, plan.bytes, a->args.allow_zstd, &req->arena, &recode);
    const bool has_schemas =
        needs_check && !plan.deferred && precheck(req, topic, rules, a, &recode);
    plan.check = a->args.check;
    plan.codec = recode.codec;
    /* The producer's own level is not known, and ingestion takes zstd's fastest too. */
    plan.level = !recode.needed && recode.codec == RW_CODEC_ZSTD ? 1 : recode.level;
    plan.is_compacted = plan.check && plan.check->rules.compacted;
    if (plan.masks)
        plan.keys =
            rw_schemas_key_judge(req->shard->broker, rw_arena_str(&req->arena, topic->name));
    if (plan.masks && !plan.keys.topic.p)
        rc = RW_E_NOMEM;
    else if (plan.masks && a->args.built)
        rc = plan_for_own(req->shard, topic, a, &plan);
    if (rc) {
        item->refusal = RW_KERR_NOT_ENOUGH_REPLICAS; /* every client retries this one */
        item->why = words_for_unchecked(rc);
    } else if ((plan.masks || needs_schemas) && !a->args.built && !plan.deferred &&
               (!plan.check || plan.check->code)) {
        refuse_unchecked(item);
    } else if (needs_schemas && (plan.masks || !has_schemas) &&
               !plan_validation(req, produce, topic, item)) {
        rw_masks_release(plan.masks);
        return false;
    } else if (plan.masks || recode.needed) {
        return plan_rebuilding(req, produce, item, plan);
    }
    rw_masks_release(plan.masks);
    return true;
}

/* As received, like the quota: also batches that will be rejected or found to be duplicates. */
static void attribute_received(const struct rw_request *req,
                               const struct rw_produce_request_topic *t,
                               const struct rw_meta_topic *topic)
{
    struct rw_usage_flow *flow = rw_usage_flow_of(req->conn->usage, &topic->id);
    size_t bytes = 0;
    if (!flow)
        flow =
            rw_usage_open_flow(req->conn->usage, rw_str(topic->name), &topic->id, req->arrived_us);
    for (int32_t i = 0; i < t->n_partition_data; i++)
        bytes += t->partition_data[i].records.n;
    rw_usage_count(flow, RW_USAGE_IN, bytes, req->arrived_us);
}

static bool produce_add_items(struct rw_request *req, struct produce *produce,
                              const struct rw_produce_request_topic *t,
                              struct rw_produce_response_topic *out)
{
    int16_t wrong = request_error(req->in);
    struct rw_api_topic topic = rw_api_find_writable_topic(
        req, t->name, req->header.api_version >= 13 ? &t->topic_id : NULL);
    if (topic.meta && req->conn->usage)
        attribute_received(req, t, topic.meta);
    rw_produce_response_topic_init(out);
    out->name = t->name;
    out->topic_id = t->topic_id;
    out->partition_responses =
        rw_api_array(req, t->n_partition_data, sizeof(*out->partition_responses));
    if (!out->partition_responses)
        return false;
    for (int32_t i = 0; i < t->n_partition_data; i++) {
        struct rw_produce_response_partition *r =
            &out->partition_responses[out->n_partition_responses++];
        const struct rw_produce_request_partition *p = &t->partition_data[i];
        rw_produce_response_partition_init(r);
        r->index = p->index;
        if (wrong || topic.error) {
            r->error_code = wrong ? wrong : topic.error;
            r->base_offset = -1;
            if (r->error_code == RW_KERR_INVALID_TOPIC_EXCEPTION)
                r->error_message = RW_STR_LIT("Cannot append to an internal topic");
            rw_metric_error(req->shard->metrics, RW_API_PRODUCE, r->error_code);
            if (!rw_produce_place_nowhere(req, t, p, r->error_code))
                return false;
            continue;
        }
        struct produce_item *item =
            rw_fan_new_item(&produce->fan, sizeof(*item), topic.meta->id, p->index, -1);
        if (!item)
            return false;
        item->in.append.bytes = (uint8_t *)(uintptr_t)p->records.p;
        item->in.append.n = p->records.n;
        item->out = r;
        item->in.append.args.allow_zstd = produce->allow_zstd;
        if (!rw_produce_place_find(req, t, p, topic.meta->id, &item->place) ||
            (p->records.n && !produce_check(req, produce, topic.meta, item)))
            return false;
    }
    return true;
}

static bool any_error(const struct rw_produce_response *out)
{
    for (int32_t i = 0; i < out->n_responses; i++)
        for (int32_t k = 0; k < out->responses[i].n_partition_responses; k++)
            if (out->responses[i].partition_responses[k].error_code)
                return true;
    return false;
}

void rw_handle_produce(struct rw_request *req)
{
    const struct rw_produce_request *in = req->in;
    struct rw_produce_response *out = req->out;
    if (in->repair_id) {
        rw_produce_for_repair(req);
        return;
    }
    struct produce *produce = rw_arena_zalloc(&req->arena, sizeof(*produce));
    out->responses = rw_api_array(req, in->n_topic_data, sizeof(*out->responses));
    bool fine = produce && out->responses && rw_fan_init(&produce->fan, req) == RW_OK;
    if (fine) {
        produce->allow_zstd = req->header.api_version >= 7;
        produce->txn_v2 = req->header.api_version >= TXN_V2_SINCE;
        produce->transactional_id = in->transactional_id;
        produce->recompressions_end = &produce->recompressions;
    }
    for (int32_t i = 0; fine && i < in->n_topic_data; i++)
        fine = produce_add_items(req, produce, &in->topic_data[i],
                                 &out->responses[out->n_responses++]);
    if (!fine) {
        release_masks(produce);
        rw_api_no_memory(req);
        return;
    }
    produce->acks = in->acks;
    produce->fan.run = produce_on_shard;
    produce->fan.halt = produce_timed_out;
    produce->fan.done = produce_answer;
    if (in->acks == 0 && any_error(out))
        req->close_after = true;
    if (!produce->recompressions && !produce->validation) {
        produce_start(produce);
        return;
    }
    /* What this connection sends next must not be appended before. */
    rw_conn_mute(req->conn, RW_MUTE_ORDER, true);
    if (!produce->recompressions) {
        produce_validate(produce);
        return;
    }
    produce->ticket.begin = produce_recompress_begin;
    rw_recompress_queue(rw_partitions_recompressors(req->shard), req->shard->memory,
                        &produce->ticket);
}

/* ---- 2. Rebuild, if the topic has masks or a codec of its own; then check the schemas ---- */

static void produce_resume(struct produce *produce)
{
    struct rw_conn *conn = produce->fan.req->conn;
    if (conn->sock) /* else it is dead, and its requests only come to their end */
        rw_conn_mute(conn, RW_MUTE_ORDER, false);
    produce_start(produce);
}

static void produce_recompress_begin(struct rw_recompress_ticket *t)
{
    struct produce *produce = RW_CONTAINER(t, struct produce, ticket);
    struct rw_shard *s = produce->fan.req->shard;
    produce->tool = rw_recompressor_take(rw_partitions_recompressors(s));
    produce->job =
        (struct rw_job){.work = produce_recompress_job, .done = produce_recompress_finished};
    rw_shard_submit(s, RW_JOB_COMPUTE, &produce->job);
}

static void produce_recompress_job(struct rw_job *job)
{
    struct produce *produce = RW_CONTAINER(job, struct produce, job);
    rw_recompress_all(produce->tool, produce->recompressions, &produce->fan.req->arena);
}

static void produce_recompress_finished(struct rw_job *job)
{
    struct produce *produce = RW_CONTAINER(job, struct produce, job);
    struct rw_request *req = produce->fan.req;
    struct rw_recompressors *r = rw_partitions_recompressors(req->shard);
    rw_recompressor_give(r, produce->tool);
    release_masks(produce);
    rw_request_parks(req);
    rw_recompress_worked(r, req->shard->memory);
    for (int s = 0; s < req->shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = produce->fan.legs[s].first; i; i = i->next) {
            struct produce_item *item = RW_CONTAINER(i, struct produce_item, base);
            if (item->recompression && item->recompression->deferred &&
                item->recompression->deferred->code)
                refuse_unchecked(item);
            if (!item->recompression || item->recompression->code)
                continue;
            struct rw_append *a = &item->in.append;
            a->bytes = (uint8_t *)(uintptr_t)item->recompression->bytes.p;
            a->n = item->recompression->bytes.n;
            a->args.check = item->recompression->check;
            a->args.allow_zstd = true; /* the topic's codec, not the client's */
            if (a->args.built)
                a->args.built = &item->recompression->header;
        }
    if (produce->validation)
        produce_validate(produce);
    else
        produce_resume(produce);
}

/* Of the bytes that will be stored, since masks may have changed them. */
static void produce_validate(struct produce *produce)
{
    struct rw_shard *shard = produce->fan.req->shard;
    for (int s = 0; s < shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = produce->fan.legs[s].first; i; i = i->next) {
            struct produce_item *item = RW_CONTAINER(i, struct produce_item, base);
            if (item->validated && !(item->recompression && item->recompression->code))
                item->validated->bytes = rw_slice(item->in.append.bytes, item->in.append.n);
        }
    rw_validation_begin(shard, produce->validation);
}

static void produce_validated(struct rw_validation *v)
{
    struct produce *produce = RW_CONTAINER(v, struct produce_validation, base)->produce;
    rw_request_parks(produce->fan.req);
    produce_resume(produce);
}

/* ---- 3. Go to the partitions' shards and append ---- */

/* The way to the partition's shard and a sync take their time: a request that gives them none would
 * be told that it failed when it did not. */
static void produce_start(struct produce *produce)
{
    const struct rw_produce_request *in = produce->fan.req->in;
    int64_t timeout_ms = in->timeout_ms > TIMEOUT_MIN_MS ? in->timeout_ms : TIMEOUT_MIN_MS;
    rw_fan_start(&produce->fan, timeout_ms * 1000);
}

static void refuse_for_restore(struct produce_item *item)
{
    item->base.error = RW_KERR_NOT_ENOUGH_REPLICAS; /* every client retries this one */
    item->why = "the topic is being restored or mirrored";
}

static void note_refusal(struct produce_item *item)
{
    const struct rw_fan_item *i = &item->base;
    struct rw_partition *p =
        i->error ? rw_partition_find(item->leg->owner, i->topic_id, i->index) : NULL;
    if (p && i->error == RW_KERR_MESSAGE_TOO_LARGE &&
        rw_produce_has_met_restore(p, &item->in.append))
        refuse_for_restore(item);
    rw_produce_place_refused(&item->place, p, i->error);
}

static void produce_on_shard(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    struct produce *produce = produce_of(leg);
    leg->pending = 1; /* ours, until every item is in */
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct produce_item *item = RW_CONTAINER(i, struct produce_item, base);
        rw_list_init(&item->waiter.link);
        rw_list_init(&item->in.link);
        rw_list_init(&item->held.link);
        item->leg = leg;
        rw_produce_place_arrived(&item->place);
        if (produce_append(owner, produce, item))
            note_refusal(item);
        else
            leg->pending++;
    }
    produce_item_finished(leg);
}

/* A batch that is too short for its header is refused by the log. */
static bool is_transactional(const struct rw_append *a)
{
    return a->n >= RW_BATCH_HEADER_SIZE &&
           (rw_load_be16(a->bytes + RW_BATCH_CRC_FROM) & RW_ATTR_TRANSACTIONAL);
}

/* True when the item is finished; false: it waits. */
static bool produce_append(struct rw_shard *owner, struct produce *produce,
                           struct produce_item *item)
{
    item->base_offset = item->log_start = item->append_time = -1;
    struct rw_partition *p = rw_partition_find(owner, item->base.topic_id, item->base.index);
    if (p && rw_partition_is_recovering(p)) {
        item->base.partition = p;
        item->waiter.wake = produce_log_opened;
        rw_partition_wait_log(p, &item->waiter);
        return false;
    }
    if (!rw_fan_resolve(owner, &item->base))
        return true;
    p = item->base.partition;
    item->log_start = p->part.start;
    item->throttle_ms = rw_partition_throttle_ms(p);
    if (produce->acks == -1 && rw_partition_too_few_in_sync(p)) {
        item->base.error = RW_KERR_NOT_ENOUGH_REPLICAS;
        return true;
    }
    if (item->in.append.n == 0) {
        item->base.error = RW_KERR_INVALID_RECORD;
        item->why = "a produce request must have a record batch for each partition";
        return true;
    }
    if (!item->is_restored && rw_produce_awaits_restore(p, &item->in.append)) {
        refuse_for_restore(item);
        return true;
    }
    if ((item->base.error = item->refusal))
        return true;
    if (rw_topic_is_over_byte_limit(owner, item->base.topic_id)) {
        item->base.error = RW_KERR_NOT_ENOUGH_REPLICAS; /* every client retries this one */
        item->why = RW_PREFIX_IS_FULL;
        return true;
    }
    if (item->is_restored) {
        item->base.error =
            item->why ? RW_KERR_INVALID_RECORD : rw_produce_admit_restored(p, &item->why);
        if (item->base.error)
            return true;
    } else if (produce->transactional_id.n >= 0) {
        struct rw_append_args *args = &item->in.append.args;
        args->txn_v2 = produce->txn_v2;
        args->txn_verify = produce->txn_v2 || rw_config_broker(owner->config)->txn_verification;
        args->txn_token = RW_TXN_NO_TOKEN;
    } else if (is_transactional(&item->in.append)) {
        item->base.error = error_of(RW_E_RECORD);
        item->why = "the batch belongs to a transaction, but the request has no transactional id";
        return true;
    }
    if (item->recompression && item->recompression->code == RW_E_OFFLINE) {
        item->base.error = RW_KERR_NOT_ENOUGH_REPLICAS; /* every client retries this one */
        item->why = "masks cannot tell whether a key has a schema, until _schemas is loaded";
        return true;
    }
    if (item->recompression && item->recompression->code) {
        item->base.error = error_of(item->recompression->code);
        return true;
    }
    if (item->validated && item->validated->code == RW_E_RECORD) {
        item->base.error = RW_KERR_INVALID_RECORD;
        return true;
    }
    if (item->validated && item->validated->code) {
        item->base.error = RW_KERR_NOT_ENOUGH_REPLICAS; /* every client retries this one */
        item->why = item->validated->code == RW_E_NOMEM ? "out of memory" : RW_SCHEMAS_UNSURE;
        return true;
    }
    item->in.begin = produce_append_begins;
    item->in.done = produce_append_finished;
    rw_partition_append(p, &item->in);
    return false;
}

static void produce_log_opened(struct rw_waiter *w)
{
    struct produce_item *item = RW_CONTAINER(w, struct produce_item, waiter);
    if (!produce_append(item->base.partition->shard, produce_of(item->leg), item))
        return;
    note_refusal(item);
    produce_item_finished(item->leg);
}

/* An earlier batch may have been refused while this one was in the queue. */
static void produce_append_begins(struct rw_partition_append *a)
{
    struct produce_item *item = RW_CONTAINER(a, struct produce_item, in);
    a->append.args.from_zero = rw_produce_place_is_doubted(&item->place, a->written_by);
    a->append.args.awaits_repair = a->written_by->damage.may_lack_producers;
    if (item->is_restored && !rw_produce_restored_continues(a->written_by, &a->append)) {
        item->why = "a restored batch must begin where the log ends";
        a->append.n = 0; /* the log refuses that */
    }
}

/* ---- 4. The batch was written, or refused ---- */

/* What the log says of a batch. A message format before 2 is a bad record to Kafka, not an unknown
 * codec. */
static int16_t refusal_of(const struct rw_append *a)
{
    bool old = a->code == RW_E_UNSUPPORTED && a->bytes[RW_BATCH_MAGIC_AT] < RW_BATCH_MAGIC;
    return old ? RW_KERR_INVALID_RECORD : error_of(a->code);
}

static void count_appended(struct rw_partition *p, const struct rw_append_info *info, size_t bytes)
{
    uint64_t records = (uint64_t)(info->last_offset - info->first_offset + 1);
    if (info->duplicate)
        return;
    rw_metric_add(p->shard->metrics, RW_METRIC_RECORDS_IN, (int64_t)records);
    rw_traffic_add_written(p->shard->metrics, rw_shard_now_us(p->shard), records, bytes);
    if (p->metrics) {
        p->metrics->produce_bytes += bytes;
        p->metrics->records += records;
    }
}

/* gRPC's producers have ids from 2^62 on, and compare a duplicate with what is stored. */
static bool is_of_grpc(const struct rw_append *a)
{
    const int64_t first_id = INT64_C(1) << 62;
    struct rw_batch batch;
    return rw_batch_decode(a->bytes, a->n, &batch) == RW_OK && batch.producer_id >= first_id;
}

static void produce_refused_by_coordinator(struct rw_txn_held *h, int16_t error)
{
    struct produce_item *item = RW_CONTAINER(h, struct produce_item, held);
    const int16_t version = item->leg->fan->req->header.api_version;
    if (error == RW_KERR_PRODUCER_FENCED) {
        error = RW_KERR_INVALID_PRODUCER_EPOCH;
        item->why = "the transaction has timed out, or a newer producer has its transactional id";
    } else if (error == RW_KERR_TRANSACTION_ABORTABLE) {
        error = version < ABORTABLE_SINCE ? RW_KERR_INVALID_TXN_STATE : error;
        item->why = "the partition was not added to the transaction";
    } else if (error == RW_KERR_CONCURRENT_TRANSACTIONS || rw_kerr_retriable(error)) {
        error = RW_KERR_NOT_ENOUGH_REPLICAS; /* every client retries this one */
        item->why = "the transaction coordinator is not ready";
    }
    item->base.error = error;
    note_refusal(item);
    produce_item_finished(item->leg);
}

static void produce_append_finished(struct rw_partition_append *a)
{
    struct produce_item *item = RW_CONTAINER(a, struct produce_item, in);
    struct rw_partition *p = a->written_by;
    const struct rw_append_info *info = &a->append.info;
    if (a->append.code == RW_E_AGAIN && a->append.args.txn_verify) {
        item->held.append = a;
        item->held.refused = produce_refused_by_coordinator;
        rw_txn_verify(p, produce_of(item->leg)->transactional_id, &item->held);
        return;
    }
    if (a->append.code == RW_E_SEQUENCE &&
        rw_produce_place_is_behind(&item->place, p, a->append.args.from_zero)) {
        rw_produce_place_refused_behind(&item->place, p);
        item->base.error = RW_KERR_NOT_ENOUGH_REPLICAS; /* every client retries this one */
        item->why = "an earlier batch may have been refused, and has to come first";
        produce_item_finished(item->leg);
        return;
    }
    if (a->append.code == RW_E_SEQUENCE &&
        (a->append.args.awaits_repair || rw_may_have_successor(p))) {
        item->base.error = RW_KERR_NOT_ENOUGH_REPLICAS;
        item->why = a->append.args.awaits_repair
                        ? "its earlier batches may lie in damage that waits for another replica"
                        : "a newer leader may have its earlier batches";
        produce_item_finished(item->leg);
        return;
    }
    bool refused = a->append.code && a->append.code != RW_E_OFFLINE;
    /* What was written well is lost to its producer all the same, if the log failed right behind
     * it. */
    item->base.error = refused ? refusal_of(&a->append) : rw_partition_error(p);
    if (item->base.error) {
        item->why = item->is_restored && item->why ? item->why : info->why;
        note_refusal(item);
        produce_item_finished(item->leg);
        return;
    }
    rw_produce_place_written(&item->place, p);
    count_appended(p, info, a->append.n);
    item->base_offset = info->first_offset;
    item->append_time = info->log_append_time;
    item->is_repeat = info->duplicate && is_of_grpc(&a->append);
    const int16_t acks = produce_of(item->leg)->acks;
    const enum rw_mark mark = acks == -1 ? RW_MARK_COMMITTED : RW_MARK_DURABLE;
    item->waiter.offset = info->last_offset + 1;
    item->waiter.error = RW_KERR_NONE;
    item->waiter.wake = produce_acked;
    if (acks == 0)
        produce_item_finished(item->leg);
    else if (rw_partition_has_reached(p, mark, item->waiter.offset))
        produce_acked(&item->waiter);
    else
        rw_partition_wait(p, mark, &item->waiter);
}

/* ---- 5. The batch is durable or committed, or the time is up ---- */

/* Another replica may lead by now, and lack the batch. */
static bool may_be_replaced(const struct produce_item *item)
{
    const struct rw_partition *p = item->in.written_by;
    return !rw_partition_has_reached(p, RW_MARK_COMMITTED, item->waiter.offset) &&
           rw_may_have_successor(p);
}

static void produce_acked(struct rw_waiter *w)
{
    struct produce_item *item = RW_CONTAINER(w, struct produce_item, waiter);
    struct rw_loop *loop = item->leg->owner->loop;
    rw_timer_stop(loop, &item->lease_look);
    if (produce_of(item->leg)->acks == 1 && w->error == RW_KERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND)
        w->error = RW_KERR_NONE;
    if (!w->error && may_be_replaced(item)) {
        item->lease_look.fire = produce_lease_looked;
        rw_timer_start_in(loop, &item->lease_look, LEASE_LOOK_US);
        rw_partition_wait(item->in.written_by, RW_MARK_COMMITTED, w);
        return;
    }
    if (!w->error)
        rw_part_acknowledge(&item->in.written_by->part, w->offset);
    item->base.error = w->error;
    note_refusal(item); /* the next leader may cut it off */
    produce_item_finished(item->leg);
}

static void produce_lease_looked(struct rw_timer *t)
{
    struct produce_item *item = RW_CONTAINER(t, struct produce_item, lease_look);
    if (may_be_replaced(item)) {
        rw_timer_start_in(item->leg->owner->loop, t, LEASE_LOOK_US);
        return;
    }
    rw_list_remove(&item->waiter.link);
    produce_acked(&item->waiter);
}

static void produce_item_finished(struct rw_fan_leg *leg)
{
    if (--leg->pending == 0)
        rw_fan_leg_done(leg->owner, leg);
}

static void produce_timed_out(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct produce_item *item = RW_CONTAINER(i, struct produce_item, base);
        if (rw_list_empty(&item->waiter.link) && rw_list_empty(&item->in.link) &&
            rw_list_empty(&item->held.link))
            continue;
        rw_timer_stop(owner->loop, &item->lease_look);
        rw_list_remove(&item->waiter.link);
        rw_list_remove(&item->in.link);
        rw_list_remove(&item->held.link);
        item->base.error = RW_KERR_REQUEST_TIMED_OUT;
        note_refusal(item);
    }
    rw_fan_leg_done(owner, leg);
}

/* ---- 6. Answer, on the request's shard ---- */

static void name_refused(struct rw_request *req, const struct rw_refused_record *refused, int32_t n,
                         struct rw_produce_response_partition *out)
{
    out->error_message = rw_str(n > 0 ? rw_arena_printf(&req->arena, "record %d of the batch: %s",
                                                        refused->index, refused->why)
                                      : NULL);
    out->record_errors = rw_api_array(req, n, sizeof(*out->record_errors));
    for (int32_t i = 0; out->record_errors && i < n; i++) {
        struct rw_produce_response_record_error *e = &out->record_errors[out->n_record_errors++];
        rw_produce_response_record_error_init(e);
        e->batch_index = refused[i].index;
        e->batch_index_error_message = rw_str(refused[i].why);
    }
}

static void explain_refusal(struct rw_request *req, const struct produce_item *item)
{
    int code = item->in.append.code;
    const struct rw_recompress *rebuilt = item->recompression;
    const struct rw_validated_batch *validated = item->validated;
    item->out->error_message = rw_str(item->why);
    if (rebuilt && rebuilt->n_refused > 0 && item->base.error == RW_KERR_INVALID_RECORD)
        name_refused(req, rebuilt->refused, rebuilt->n_refused, item->out);
    if (validated && validated->code == RW_E_RECORD && item->base.error == RW_KERR_INVALID_RECORD)
        name_refused(req, validated->refused, validated->n_refused, item->out);
    if (item->why && (code == RW_E_RECORD || code == RW_E_TIMESTAMP))
        rw_api_name_records(req, &item->in.append, item->base.topic_id, item->out);
}

static bool produce_fill_row(struct rw_request *req, struct produce_item *item,
                             struct rw_api_nodes *nodes)
{
    struct rw_produce_response_partition *out = item->out;
    out->index = item->base.index;
    out->error_code = item->base.error;
    out->base_offset = item->base.error ? -1 : item->base_offset;
    out->log_append_time_ms = item->base.error ? -1 : item->append_time;
    out->log_start_offset = item->log_start;
    rw_metric_error(req->shard->metrics, RW_API_PRODUCE, item->base.error);
    rw_produce_place_answered(req, &item->place);
    if (item->base.error && req->header.api_version >= ERROR_MESSAGE_SINCE)
        explain_refusal(req, item);
    else if (item->is_repeat)
        out->error_message = RW_STR_LIT("a batch with these sequence numbers was stored before");
    if (item->base.error == RW_KERR_NOT_LEADER_OR_FOLLOWER)
        rw_api_current_leader(req, item->base.topic_id, item->base.index, nodes,
                              &out->current_leader.leader_id, &out->current_leader.leader_epoch);
    return item->base.error == 0;
}

/* KIP-951. Without memory the client asks for the metadata, as older ones do. */
static void name_leaders(struct rw_request *req, const struct rw_api_nodes *nodes)
{
    struct rw_produce_response *out = req->out;
    if (nodes->n == 0)
        return;
    out->node_endpoints = rw_api_array(req, nodes->n, sizeof(*out->node_endpoints));
    for (int32_t i = 0; out->node_endpoints && i < nodes->n; i++)
        out->node_endpoints[out->n_node_endpoints++] =
            (struct rw_produce_response_node_endpoint){.node_id = nodes->items[i].id,
                                                       .host = nodes->items[i].host,
                                                       .port = nodes->items[i].port,
                                                       .rack = nodes->items[i].rack};
}

static void produce_answer(struct rw_fan *fan)
{
    struct produce *produce = RW_CONTAINER(fan, struct produce, fan);
    struct rw_request *req = fan->req;
    struct rw_api_nodes nodes = {0};
    bool fine = true;
    int32_t throttle_ms = rw_partitions_throttle_ms(req->shard);
    for (int s = 0; s < req->shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = fan->legs[s].first; i; i = i->next) {
            struct produce_item *item = RW_CONTAINER(i, struct produce_item, base);
            fine &= produce_fill_row(req, item, &nodes);
            throttle_ms = (int32_t)rw_max(throttle_ms, item->throttle_ms);
        }
    name_leaders(req, &nodes);
    if (produce->acks == 0) {
        req->no_response = true;
        req->close_after |= !fine;
    }
    struct rw_produce_response *out = req->out;
    out->throttle_time_ms = req->throttle_ms = throttle_ms;
    if (produce->recompressions)
        rw_recompress_answered(rw_partitions_recompressors(req->shard), req->shard->memory);
    rw_request_done(req);
}
