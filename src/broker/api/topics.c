/*
 * CreateTopics, DeleteTopics and CreatePartitions: sent to shard 0, where meta/decide.h decides.
 * This file completes the answers.
 */
#include "broker/api/api.h"

/* Nothing could be stored. These APIs have no error for the whole: each item gets it that has no
 * other. Items that were decided are in the answer already, all of them or none. False: no
 * memory. */
static bool fail_create(struct rw_request *req, struct rw_api_failure f)
{
    const struct rw_create_topics_request *in = req->in;
    struct rw_create_topics_response *out = req->out;
    if (out->n_topics != in->n_topics) {
        out->topics = rw_arena_array(&req->arena, (size_t)in->n_topics, sizeof(*out->topics));
        if (!out->topics)
            return false;
        for (out->n_topics = 0; out->n_topics < in->n_topics; out->n_topics++) {
            rw_create_topics_response_topic_init(&out->topics[out->n_topics]);
            out->topics[out->n_topics].name = in->topics[out->n_topics].name;
        }
    }
    for (int32_t i = 0; i < out->n_topics; i++) {
        out->topics[i].topic_id = (struct rw_uuid){0}; /* was never given */
        if (out->topics[i].error_code)
            continue;
        out->topics[i].error_code = f.error;
        out->topics[i].error_message = f.why;
    }
    return true;
}

static bool fail_delete(struct rw_request *req, struct rw_api_failure f)
{
    const struct rw_delete_topics_request *in = req->in;
    struct rw_delete_topics_response *out = req->out;
    int32_t n_names = in->n_topic_names > 0 ? in->n_topic_names : 0;
    int32_t n = n_names + (in->n_topics > 0 ? in->n_topics : 0);
    if (out->n_responses != n) {
        out->responses = rw_arena_array(&req->arena, (size_t)n, sizeof(*out->responses));
        if (!out->responses)
            return false;
        for (out->n_responses = 0; out->n_responses < n; out->n_responses++) {
            int32_t i = out->n_responses;
            rw_delete_topics_response_topic_init(&out->responses[i]);
            out->responses[i].name =
                i < n_names ? in->topic_names[i] : in->topics[i - n_names].name;
            if (i >= n_names)
                out->responses[i].topic_id = in->topics[i - n_names].topic_id;
        }
    }
    for (int32_t i = 0; i < n; i++) {
        if (out->responses[i].error_code)
            continue;
        out->responses[i].error_code = f.error;
        out->responses[i].error_message = f.why;
    }
    return true;
}

static bool fail_grow(struct rw_request *req, struct rw_api_failure f)
{
    const struct rw_create_partitions_request *in = req->in;
    struct rw_create_partitions_response *out = req->out;
    if (out->n_results != in->n_topics) {
        out->results = rw_arena_array(&req->arena, (size_t)in->n_topics, sizeof(*out->results));
        if (!out->results)
            return false;
        for (out->n_results = 0; out->n_results < in->n_topics; out->n_results++) {
            rw_create_partitions_response_topic_init(&out->results[out->n_results]);
            out->results[out->n_results].name = in->topics[out->n_results].name;
        }
    }
    for (int32_t i = 0; i < out->n_results; i++) {
        if (out->results[i].error_code)
            continue;
        out->results[i].error_code = f.error;
        out->results[i].error_message = f.why;
    }
    return true;
}

static bool is_shown(const struct rw_config_key *key)
{
    return key->scope == RW_SCOPE_TOPIC && !(key->flags & RW_CONFIG_UNLISTED);
}

/* From version 5 on the answer shows all settings of the topic that was made, or would be; until
 * here it has the topic's own. */
static bool add_configs(struct rw_request *req, struct rw_create_topics_response_topic *out)
{
    size_t n_keys, n_own = (size_t)out->n_configs, n_shown = 0;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    struct rw_pair *own = rw_arena_array(&req->arena, n_own + 1, sizeof(*own));
    for (size_t i = 0; own && i < n_own; i++)
        own[i] = (struct rw_pair){out->configs[i].name, out->configs[i].value};
    for (size_t i = 0; i < n_keys; i++)
        n_shown += is_shown(&keys[i]);
    out->configs = rw_arena_array(&req->arena, n_shown, sizeof(*out->configs));
    out->n_configs = 0;
    if (!own || !out->configs)
        return false;
    for (size_t i = 0; i < n_keys; i++) {
        if (!is_shown(&keys[i]))
            continue;
        struct rw_create_topics_response_config *c = &out->configs[out->n_configs++];
        enum rw_config_source source;
        rw_create_topics_response_config_init(c);
        c->name = rw_str(keys[i].name);
        if (!rw_api_topic_value(req, &req->arena, &keys[i], own, n_own, &c->value, &source))
            return false;
        c->config_source = (int8_t)source;
    }
    return true;
}

static void create_topics_answer(struct rw_request *req, int code)
{
    struct rw_create_topics_response *out = req->out;
    bool room = true;
    for (int32_t i = 0; i < out->n_topics; i++) {
        bool is_fine =
            code == RW_OK && out->topics[i].error_code == 0 && req->header.api_version >= 5;
        if (is_fine && room)
            room = add_configs(req, &out->topics[i]);
        /* Thousands of topics: not knowing all their settings is better than not knowing whether
         * they were made. */
        if (!is_fine || !room)
            out->topics[i].n_configs = room ? 0 : -1;
    }
    rw_api_end(req, code, fail_create);
}

void rw_handle_create_topics(struct rw_request *req)
{
    struct rw_create_topics_request *in = req->in;
    for (int32_t i = 0; i < in->n_topics; i++)
        if (!rw_api_internal_topic(req->shard->config, &req->arena, &in->topics[i])) {
            create_topics_answer(req, RW_E_NOMEM);
            return;
        }
    rw_api_create_topics(req, create_topics_answer);
}

static int decide_delete(struct rw_change *c, const struct rw_meta *meta,
                         const struct rw_meta_policy *policy)
{
    struct rw_request *req = rw_api_change_request(c);
    return rw_decide_delete_topics(meta, policy, req->in, req->out, &c->list);
}

static void delete_topics_answer(struct rw_request *req, int code)
{
    rw_api_end(req, code, fail_delete);
}

void rw_handle_delete_topics(struct rw_request *req)
{
    rw_api_submit(req, decide_delete, delete_topics_answer);
}

static int decide_grow(struct rw_change *c, const struct rw_meta *meta,
                       const struct rw_meta_policy *policy)
{
    struct rw_request *req = rw_api_change_request(c);
    return rw_decide_create_partitions(meta, policy, req->in, req->out, &c->list);
}

static void create_partitions_answer(struct rw_request *req, int code)
{
    rw_api_end(req, code, fail_grow);
}

void rw_handle_create_partitions(struct rw_request *req)
{
    const struct rw_create_partitions_request *in = req->in;
    if (!in->validate_only && rw_partitions_disk_full(req->shard))
        create_partitions_answer(req, RW_E_FULL);
    else
        rw_api_submit(req, decide_grow, create_partitions_answer);
}
