/*
 * Quotas of Kafka's requests (KIP-219): the answer leaves at once and names a pause, during which
 * the connection is not read. A produce is stored first. A fetch that does not fit is answered
 * without its records. Partitions beyond their rate are refused where the client knows that error.
 */
#include "broker/authorization/admission.h"
#include "broker/metrics/usage.h"
#include "wire/own_reader.h"

/* Reading, decoding, encoding and sending are not timed: each request counts this much for them. */
#define AROUND_HANDLER_US 20
#define TIME_PAUSE_MAX_MS 1000 /* as Kafka: members of groups must not lose their sessions */

static struct rw_limit limit_of(const struct rw_request *req, enum rw_quota_key key)
{
    return rw_quota_of(req->shard, req->principal, req->header.client_id, key);
}

static void pause_for(struct rw_request *req, enum rw_quota_key key, int32_t ms)
{
    if (ms > 0 && req->conn->usage)
        rw_usage_throttle(req->conn->usage, key, ms, rw_shard_now_us(req->shard));
    struct rw_admission *a = ms > 0 ? rw_admission_of(req) : NULL;
    if (a && ms > a->pause_ms)
        a->pause_ms = ms;
}

/* ---- partitions that are made or deleted (KIP-599) ---- */

static int16_t spend_partitions(struct rw_request *req, int32_t n, int refused_since)
{
    const struct rw_limit limit = limit_of(req, RW_QUOTA_MUTATIONS);
    const bool is_strict = req->header.api_version >= refused_since;
    const int32_t before_ms = is_strict ? rw_quota_spend(req->shard, limit, 0) : 0;
    if (before_ms > 0) {
        pause_for(req, RW_QUOTA_MUTATIONS, before_ms);
        return RW_KERR_THROTTLING_QUOTA_EXCEEDED;
    }
    const int32_t after_ms = rw_quota_spend(req->shard, limit, n > 0 ? n : 0);
    pause_for(req, RW_QUOTA_MUTATIONS, is_strict ? 0 : after_ms);
    return RW_KERR_NONE;
}

static const struct rw_meta_topic *topic_named(const struct rw_request *req, struct rw_str name)
{
    return rw_meta_topic(rw_access_image(req->shard), name);
}

static int16_t judge_created(struct rw_request *req, void *item)
{
    const struct rw_create_topics_request_topic *t = item;
    const struct rw_broker_config *config = rw_config_broker(req->shard->config);
    const int32_t n = t->n_assignments > 0    ? t->n_assignments
                      : t->num_partitions < 0 ? config->num_partitions
                                              : t->num_partitions;
    if (topic_named(req, t->name) || n > config->topic_partitions_max)
        return RW_KERR_NONE; /* it has an error of its own */
    return spend_partitions(req, n, 6);
}

static int16_t judge_grown(struct rw_request *req, void *item)
{
    const struct rw_create_partitions_request_topic *asked = item;
    const struct rw_meta_topic *t = topic_named(req, asked->name);
    if (!t || asked->count <= t->n_partitions ||
        asked->count - t->n_partitions > rw_config_broker(req->shard->config)->topic_partitions_max)
        return RW_KERR_NONE;
    return spend_partitions(req, asked->count - t->n_partitions, 3);
}

static int16_t judge_deleted(struct rw_request *req, void *item)
{
    const struct rw_delete_topics_request *in = req->in;
    const struct rw_delete_topics_request_topic *asked = item;
    const struct rw_meta_topic *t;
    if (in->n_topics <= 0)
        t = topic_named(req, *(struct rw_str *)item);
    else if (asked->name.n >= 0)
        t = topic_named(req, asked->name);
    else
        t = rw_meta_topic_by_id(rw_access_image(req->shard), asked->topic_id);
    if (!t)
        return RW_KERR_NONE;
    return spend_partitions(req, t->n_partitions, 5);
}

static bool sift_by(struct rw_request *req, const void *asked, const void *answer,
                    int16_t (*judge)(struct rw_request *req, void *item))
{
    return limit_of(req, RW_QUOTA_MUTATIONS).rate <= 0 ||
           rw_sift(req, rw_asked(req, asked), rw_answered(req, answer),
                   (struct rw_rights_filter){.judge = judge});
}

static bool admit_creation(struct rw_request *req)
{
    struct rw_create_topics_request *in = req->in;
    struct rw_create_topics_response *out = req->out;
    return in->validate_only || sift_by(req, &in->topics, &out->topics, judge_created);
}

static bool admit_growth(struct rw_request *req)
{
    struct rw_create_partitions_request *in = req->in;
    struct rw_create_partitions_response *out = req->out;
    return in->validate_only || sift_by(req, &in->topics, &out->results, judge_grown);
}

static bool admit_deletion(struct rw_request *req)
{
    struct rw_delete_topics_request *in = req->in;
    struct rw_delete_topics_response *out = req->out;
    return sift_by(req, in->n_topics > 0 ? (void *)&in->topics : (void *)&in->topic_names,
                   &out->responses, judge_deleted);
}

/* ---- bytes ---- */

static void limit_fetch(struct rw_request *req, int32_t *max_bytes)
{
    const struct rw_limit limit = limit_of(req, RW_QUOTA_FETCH);
    struct rw_admission *a = limit.rate > 0 ? rw_admission_of(req) : NULL;
    if (!a)
        return;
    a->fetch_limit = limit;
    a->is_own_reader = rw_is_own_reader(req->header.client_id);
    const double portion = rw_quota_portion(req->shard, limit);
    if (portion < *max_bytes)
        *max_bytes = (int32_t)portion;
}

static void count_fetched(struct rw_request *req, struct rw_limit limit)
{
    const struct rw_fetch_response *out = req->out;
    double bytes = 0;
    for (int32_t i = 0; i < out->n_responses; i++)
        for (int32_t k = 0; k < out->responses[i].n_partitions; k++)
            bytes += (double)out->responses[i].partitions[k].records.n;
    const int32_t ms = rw_quota_try(req->shard, limit, bytes);
    pause_for(req, RW_QUOTA_FETCH, ms);
    for (int32_t i = 0; ms > 0 && i < out->n_responses; i++)
        for (int32_t k = 0; k < out->responses[i].n_partitions; k++) {
            struct rw_fetch_response_partition *row = &out->responses[i].partitions[k];
            row->records = (struct rw_wire_records){.p = (const uint8_t *)""};
            if (req->admission->is_own_reader)
                rw_own_reader_hold_back(row);
        }
}

/* These records are locked for the member, so they are sent in any case. */
static void count_acquired(struct rw_request *req, struct rw_limit limit)
{
    const struct rw_share_fetch_response *out = req->out;
    double bytes = 0;
    for (int32_t i = 0; i < out->n_responses; i++)
        for (int32_t k = 0; k < out->responses[i].n_partitions; k++)
            bytes += (double)out->responses[i].partitions[k].records.n;
    pause_for(req, RW_QUOTA_FETCH, rw_quota_spend(req->shard, limit, bytes));
}

/* ---- all of them ---- */

/* False: nothing is left for the handler. */
static bool admit_by_kind(struct rw_request *req)
{
    switch (req->api->key) {
    case RW_API_PRODUCE:
        pause_for(req, RW_QUOTA_PRODUCE,
                  rw_quota_spend(req->shard, limit_of(req, RW_QUOTA_PRODUCE),
                                 (double)rw_call_of(req)->frame_bytes));
        return true;
    case RW_API_FETCH:
        limit_fetch(req, &((struct rw_fetch_request *)req->in)->max_bytes);
        return true;
    case RW_API_SHARE_FETCH:
        limit_fetch(req, &((struct rw_share_fetch_request *)req->in)->max_bytes);
        return true;
    case RW_API_CREATE_TOPICS:
        return admit_creation(req);
    case RW_API_CREATE_PARTITIONS:
        return admit_growth(req);
    case RW_API_DELETE_TOPICS:
        return admit_deletion(req);
    default:
        return true;
    }
}

/* Logins, and what nodes ask each other. Kafka's brokers are known by their fetches only. */
static bool is_exempt(const struct rw_request *req, const struct rw_handler_row *row)
{
    const struct rw_fetch_request *fetch = req->api->key == RW_API_FETCH ? req->in : NULL;
    if (row->needs == rw_needs_nothing || row->needs == rw_needs_cluster_action)
        return true;
    return rw_is_from_node(req) ||
           (fetch && (fetch->replica_id >= 0 || fetch->replica_state.replica_id >= 0) &&
            req->conn->kind == RW_LISTENER_BROKERS);
}

void rw_quotas_admit(struct rw_request *req, const struct rw_handler_row *row)
{
    struct rw_shard *s = req->shard;
    if (is_exempt(req, row)) {
        row->handle(req);
        return;
    }
    const struct rw_limit time = limit_of(req, RW_QUOTA_TIME);
    const int32_t ms = rw_quota_spend(s, time, AROUND_HANDLER_US);
    pause_for(req, RW_QUOTA_TIME, ms < TIME_PAUSE_MAX_MS ? ms : TIME_PAUSE_MAX_MS);
    if (!admit_by_kind(req) || req->close_after) {
        rw_request_done(req);
        return;
    }
    if (req->admission) /* not only from its answer on: clients send many requests at a time */
        rw_conn_pause(req->conn, req->admission->pause_ms);
    const int64_t began_us = time.rate > 0 ? rw_mono_us(s->env->clock) : 0;
    row->handle(req);
    if (time.rate > 0) /* the next answer tells the pause */
        rw_quota_count(s, time, (double)(rw_mono_us(s->env->clock) - began_us));
}

void rw_quotas_finish(struct rw_request *req)
{
    const struct rw_admission *a = req->admission;
    if (a->fetch_limit.rate > 0 && req->api->key == RW_API_FETCH)
        count_fetched(req, a->fetch_limit);
    else if (a->fetch_limit.rate > 0)
        count_acquired(req, a->fetch_limit);
    if (a->pause_ms <= req->throttle_ms)
        return;
    const struct rw_field *told =
        rw_field_named(req->api->response, req->header.api_version, "throttle_time_ms");
    req->throttle_ms = a->pause_ms;
    if (told)
        memcpy((char *)req->out + told->offset, &a->pause_ms, sizeof(a->pause_ms));
}
