/* ListTopics and GetTopic: the image, with offsets and sizes from the leaders. */
#include <stdlib.h>
#include "admin.pb-c.h"
#include "admin/nodes.h"
#include "batch/letter.h"
#include "broker/registry/schemas.h"
#include "broker/rpc/cold.h"
#include "broker/rpc/to_brokers.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/partition.h"
#include "broker/rpc/settings.h"
#include "health/replicas.h"
#include "meta/decide.h"

struct topic_survey {
    Pb__Topic **topics;
    size_t n_topics;
    Pb__Partition **partitions; /* of GetTopic */
    /* All partitions of all topics, in their order. */
    struct rw_list_offsets offsets;
    int64_t *bytes;
    size_t *first_rows; /* of each topic */
    struct rw_rpc_round disks;
    struct rw_rpc_request *settings;
};

/* Its own value, or else this broker's default. */
static const char *setting_of(struct rw_rpc_call *call, const struct rw_meta_topic *t,
                              const char *name)
{
    struct rw_buf computed = {0};
    enum rw_config_source source;
    const char *value =
        rw_topic_config_value(call->shard->config, rw_config_find(RW_SCOPE_TOPIC, rw_str(name)),
                              t->configs, t->n_configs, &computed, &source);
    if (computed.failed)
        rw_rpc_no_memory(call);
    value = rw_rpc_text(call, rw_str(value));
    rw_buf_deinit(&computed);
    return value;
}

static void describe_retention(struct rw_rpc_call *call, Pb__Topic *topic,
                               const struct rw_meta_topic *t)
{
    RW_PB_SET(topic, cleanup_policy, setting_of(call, t, "cleanup.policy"));
    RW_PB_SET(topic, retention_ms, strtoll(setting_of(call, t, "retention.ms"), NULL, 10));
    RW_PB_SET(topic, retention_bytes, strtoll(setting_of(call, t, "retention.bytes"), NULL, 10));
}

static void describe_topic(struct rw_rpc_call *call, struct topic_survey *s,
                           const struct rw_meta_topic *t)
{
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(t->id, id);
    s->first_rows[s->n_topics] = s->offsets.n;
    Pb__Topic *topic = s->topics[s->n_topics++];
    topic->name = rw_rpc_text(call, rw_str(t->name));
    topic->id = rw_rpc_text(call, rw_str(id));
    topic->dead_letters = rw_dead_is_topic_name(t->name);
    topic->internal = rw_topic_is_internal(rw_str(t->name));
    topic->partitions = t->n_partitions;
    topic->cold = rw_rpc_cold_of(call, t, t->n_partitions);
    if (rw_rpc_may(call, RW_API_DESCRIBE_CONFIGS, RW_ON_TOPIC, t->name))
        describe_retention(call, topic, t);
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_meta_partition *p = &t->partitions[i];
        if (i == 0)
            topic->replication_factor = p->n_replicas - p->n_adding;
        topic->under_replicated += rw_is_under_replicated(p);
        topic->offline += p->leader < 0;
        s->bytes[s->offsets.n] = -1;
        s->offsets.rows[s->offsets.n++] = (struct rw_offsets_row){t->id, .partition = i};
    }
}

/* The topics are in the order of their names. */
static struct topic_survey *begin_survey(struct rw_rpc_call *call,
                                         const struct rw_meta_topic *const *all, size_t n,
                                         struct rw_admin_request sizes)
{
    struct topic_survey *s = call->state = rw_rpc_array(call, 1, sizeof(*s));
    size_t n_rows = 0;
    for (size_t i = 0; i < n; i++)
        n_rows += (size_t)all[i]->n_partitions;
    if (!s)
        return NULL;
    s->topics = rw_rpc_list(call, &pb__topic__descriptor, n);
    s->first_rows = rw_rpc_array(call, n, sizeof(*s->first_rows));
    s->offsets = (struct rw_list_offsets){rw_rpc_array(call, n_rows, sizeof(*s->offsets.rows)),
                                          .arena = &call->arena, .timeout_us = RW_RPC_LOOK_US};
    s->bytes = rw_rpc_array(call, n_rows, sizeof(*s->bytes));
    if (call->has_ended)
        return NULL;
    for (size_t i = 0; i < n; i++)
        describe_topic(call, s, all[i]);
    rw_rpc_list_offsets(call, &s->offsets);
    rw_rpc_ask_all(call, &s->disks, sizes);
    return s;
}

static int compare_to_topic(const void *name, const void *topic)
{
    return strcmp(name, (*(Pb__Topic *const *)topic)->name);
}

/* Apache Kafka may have several directories, and a second copy that is moving between them. */
static void take_sizes(struct rw_rpc_call *call, struct topic_survey *s, int32_t node,
                       const struct rw_describe_log_dirs_response_topic *t)
{
    Pb__Topic **found = (Pb__Topic **)bsearch(rw_rpc_text(call, t->name), (void *)s->topics,
                                              s->n_topics, sizeof(Pb__Topic *), compare_to_topic);
    for (int32_t i = 0; found && i < t->n_partitions; i++) {
        const struct rw_describe_log_dirs_response_partition *p = &t->partitions[i];
        const size_t at = s->first_rows[found - s->topics] + (size_t)p->partition_index;
        if (p->partition_index < 0 || p->partition_index >= (*found)->partitions ||
            s->offsets.rows[at].leader != node || p->is_future_key)
            continue;
        s->bytes[at] = p->partition_size;
        rw_rpc_cold_add((*found)->cold, p);
        if (s->partitions)
            rw_rpc_cold_add(s->partitions[at]->cold, p);
    }
}

/* -1: one of them is not known. */
static int64_t add_known(int64_t sum, int64_t value)
{
    return sum < 0 || value < 0 ? -1 : (int64_t)((uint64_t)sum + (uint64_t)value);
}

static void finish_survey(struct rw_rpc_call *call, struct topic_survey *s)
{
    for (size_t b = 0; b < s->disks.n; b++) {
        const struct rw_describe_log_dirs_response *m = s->disks.asks[b]->response;
        for (int32_t d = 0; m && d < m->n_results; d++)
            for (int32_t i = 0; i < m->results[d].n_topics; i++)
                take_sizes(call, s, s->disks.asks[b]->node, &m->results[d].topics[i]);
    }
    for (size_t i = 0, at = 0; i < s->n_topics; i++) {
        Pb__Topic *t = s->topics[i];
        int64_t bytes = 0, starts = 0, ends = 0;
        for (int32_t k = 0; k < t->partitions; k++, at++) {
            bytes = add_known(bytes, s->bytes[at]);
            starts = add_known(starts, s->offsets.rows[at].start);
            ends = add_known(ends, s->offsets.rows[at].end);
        }
        if (bytes >= 0)
            RW_PB_SET(t, bytes, bytes);
        if (starts >= 0)
            RW_PB_SET(t, start_offsets, starts);
        if (ends >= 0)
            RW_PB_SET(t, end_offsets, ends);
    }
}

/* ---- ListTopics ---- */

static void answer_list(struct rw_rpc_call *call)
{
    struct topic_survey *s = call->state;
    Pb__ListTopicsResponse out = PB__LIST_TOPICS_RESPONSE__INIT;
    finish_survey(call, s);
    out.topics = s->topics;
    out.n_topics = s->n_topics;
    rw_rpc_reply(call, &out);
}

void rw_rpc_list_topics(struct rw_rpc_call *call)
{
    size_t n, n_seen = 0;
    struct rw_meta_topic **all = rw_meta_topics(rw_rpc_meta(call), &call->arena, &n);
    if (!all && n) {
        rw_rpc_no_memory(call);
        return;
    }
    for (size_t i = 0; i < n; i++)
        if (rw_rpc_may(call, RW_API_METADATA, RW_ON_TOPIC, all[i]->name))
            all[n_seen++] = all[i];
    begin_survey(call, (const struct rw_meta_topic *const *)all, n_seen,
                 rw_build_describe_disks(&call->arena, false));
    rw_rpc_then(call, answer_list);
}

/* ---- GetTopic ---- */

static void add_schema_ids(const struct rw_broker *b, Pb__GetTopicResponse *out)
{
    const struct rw_str topic = rw_str(out->topic->name);
    const int32_t key = rw_schemas_latest_in_topic(b, topic, RW_RECORD_KEY);
    const int32_t value = rw_schemas_latest_in_topic(b, topic, RW_RECORD_VALUE);
    if (key >= 0)
        RW_PB_SET(out, key_schema_id, key);
    if (value >= 0)
        RW_PB_SET(out, value_schema_id, value);
}

static void answer_topic(struct rw_rpc_call *call)
{
    struct topic_survey *s = call->state;
    Pb__GetTopicResponse out = PB__GET_TOPIC_RESPONSE__INIT;
    finish_survey(call, s);
    out.topic = s->topics[0];
    out.partitions = s->partitions;
    add_schema_ids(call->shard->broker, &out);
    for (size_t i = 0; i < s->offsets.n; i++) {
        Pb__Partition *p = out.partitions[out.n_partitions++];
        if (s->offsets.rows[i].start >= 0)
            RW_PB_SET(p, start, s->offsets.rows[i].start);
        if (s->offsets.rows[i].end >= 0)
            RW_PB_SET(p, end, s->offsets.rows[i].end);
        if (s->bytes[i] >= 0)
            RW_PB_SET(p, bytes, s->bytes[i]);
    }
    if (s->settings)
        out.settings = rw_rpc_settings_of(call, s->settings, &out.n_settings);
    rw_rpc_reply(call, &out);
}

Pb__Partition *rw_rpc_partition_of(struct rw_rpc_call *call, const struct rw_meta_topic *t,
                                   int32_t index)
{
    const struct rw_meta_partition *from = &t->partitions[index];
    Pb__Partition *p = rw_rpc_new(call, &pb__partition__descriptor);
    if (!p)
        return NULL;
    p->index = index;
    if (from->leader >= 0)
        RW_PB_SET(p, leader, from->leader);
    p->replicas = rw_rpc_ids(call, from->replicas, from->n_replicas, &p->n_replicas);
    p->in_sync = rw_rpc_ids(call, from->isr, from->n_isr, &p->n_in_sync);
    p->adding = rw_rpc_ids(call, from->adding, from->n_adding, &p->n_adding);
    p->removing = rw_rpc_ids(call, from->removing, from->n_removing, &p->n_removing);
    return p;
}

void rw_rpc_get_topic(struct rw_rpc_call *call)
{
    const Pb__GetTopicRequest *in = call->in;
    const struct rw_meta_topic *t = rw_rpc_topic(call, in->topic);
    if (!t)
        return;
    struct topic_survey *s = begin_survey(
        call, &t, 1, rw_build_describe_sizes(&call->arena, rw_str(in->topic), t->n_partitions));
    if (!s)
        return;
    s->partitions = rw_rpc_array(call, (size_t)t->n_partitions, sizeof(Pb__Partition *));
    for (int32_t i = 0; s->partitions && i < t->n_partitions; i++)
        if ((s->partitions[i] = rw_rpc_partition_of(call, t, i)))
            s->partitions[i]->cold = rw_rpc_cold_of(call, t, 1);
    if (rw_rpc_may(call, RW_API_DESCRIBE_CONFIGS, RW_ON_TOPIC, in->topic))
        s->settings = rw_rpc_ask_settings(call, RW_OF_TOPIC(in->topic));
    rw_rpc_then(call, answer_topic);
}
