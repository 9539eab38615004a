/*
 * CreateTopics, DeleteTopics and CreatePartitions: the controller decides, and this file completes
 * the answers.
 */
#include "broker/api/api.h"
#include "broker/authorization/spared_topics.h"
#include "broker/controller_link/creation.h"
#include "broker/controller_link/limits.h"
#include "broker/controller_link/own_keys.h"
#include "meta/replication.h"

/* The controller has given no answer. These APIs have no error for the whole: each item gets it.
 * False: no memory. */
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
    size_t n_keys, n_told = out->n_configs > 0 ? (size_t)out->n_configs : 0, n_own = 0, n_shown = 0;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    struct rw_pair *own = rw_arena_array(&req->arena, n_told + 1, sizeof(*own));
    for (size_t i = 0; own && i < n_told; i++) /* Kafka's controller adds its own defaults */
        if (out->configs[i].config_source <= RW_SOURCE_TOPIC && out->configs[i].value.n >= 0)
            own[n_own++] = (struct rw_pair){out->configs[i].name, out->configs[i].value};
    for (size_t i = 0; i < n_keys; i++)
        n_shown += is_shown(&keys[i]);
    out->configs = rw_arena_array(&req->arena, n_shown, sizeof(*out->configs));
    out->n_configs = 0;
    if (!own || !out->configs)
        return false;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(rw_api_meta(req), out->topic_id);
    const bool is_2 =
        t ? t->has_default_isr_of_2 : rw_replicas_get_isr_of_2(out->replication_factor);
    for (size_t i = 0; i < n_keys; i++) {
        if (!is_shown(&keys[i]))
            continue;
        struct rw_create_topics_response_config *c = &out->configs[out->n_configs++];
        enum rw_config_source source;
        rw_create_topics_response_config_init(c);
        c->name = rw_str(keys[i].name);
        if (!rw_api_topic_value(req, &req->arena, &keys[i], own, n_own, is_2, &c->value, &source))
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
        if (!rw_creation_of_internal_topic(req->shard, &req->arena, &in->topics[i])) {
            create_topics_answer(req, RW_E_NOMEM);
            return;
        }
    rw_api_create_topics(req, create_topics_answer);
}

/* ---- DeleteTopics ---- */

struct deletion {
    struct rw_request *req;
    struct rw_own_edits own_keys; /* of the topics that were asked for */
    struct rw_msg tidy;
    int shard; /* whose directories are waited for */
};

/* The answer waits until the directories here are gone, shard by shard. */
static void shard_is_tidy(struct rw_shard *s, struct rw_msg *m);

static void wait_until_tidy(struct rw_shard *s, struct rw_msg *m)
{
    m->run = shard_is_tidy;
    rw_partitions_when_tidy(s, m);
}

static void all_are_tidy(struct rw_shard *s, struct rw_msg *m)
{
    (void)s;
    rw_request_done(RW_CONTAINER(m, struct deletion, tidy)->req);
}

static void shard_is_tidy(struct rw_shard *s, struct rw_msg *m)
{
    struct deletion *d = RW_CONTAINER(m, struct deletion, tidy);
    const bool is_last = d->shard == s->broker->n_shards;
    m->run = is_last ? all_are_tidy : wait_until_tidy;
    rw_shard_send(is_last ? d->req->shard : s->broker->shards[d->shard++], m);
}

/* A key that stays behind does no harm: no other topic gets that id. */
static void own_keys_removed(struct rw_node_request *a)
{
    struct deletion *d = RW_CONTAINER(a, struct deletion, own_keys.ask.base);
    shard_is_tidy(d->req->shard, &d->tidy);
}

static void topics_deleted(struct rw_request *req, int code)
{
    struct deletion *d = req->state;
    struct rw_incremental_alter_configs_request_resource *keys = &d->own_keys.brokers;
    if (code) {
        rw_api_end(req, code, fail_delete);
        return;
    }
    int32_t n = 0;
    for (int32_t i = 0; i < keys->n_configs; i++) {
        struct rw_own_key own;
        if (rw_own_key_parse(keys->configs[i].name, &own) &&
            !rw_meta_topic_by_id(rw_api_meta(req), own.topic_id))
            keys->configs[n++] = keys->configs[i];
    }
    keys->n_configs = n;
    if (rw_own_edits_are_due(&d->own_keys))
        rw_own_edits_send(req->shard, &d->own_keys, &req->arena, own_keys_removed);
    else
        shard_is_tidy(req->shard, &d->tidy);
}

static bool note_own_keys(struct deletion *d, const struct rw_meta_topic *t)
{
    for (size_t i = 0; t && rw_own_keys_travel_apart(d->req->shard) && i < t->n_configs; i++) {
        const struct rw_own_key own = {t->configs[i].name, RW_STR_NULL, t->id};
        if (rw_key_is_own(own.key) &&
            !rw_own_edits_add(&d->own_keys, &own, RW_STR_NULL, &d->req->arena))
            return false;
    }
    return true;
}

void rw_handle_delete_topics(struct rw_request *req)
{
    const struct rw_delete_topics_request *in = req->in;
    const struct rw_meta *meta = rw_api_meta(req);
    if (!rw_spare_topics(req)) {
        rw_request_done(req);
        return;
    }
    struct deletion *d = req->state = rw_arena_zalloc(&req->arena, sizeof(*d));
    bool fine = d != NULL;
    if (fine)
        d->req = req;
    for (int32_t i = 0; fine && i < in->n_topic_names; i++)
        fine = note_own_keys(d, rw_meta_topic(meta, in->topic_names[i]));
    for (int32_t i = 0; fine && i < in->n_topics; i++)
        fine = note_own_keys(d, in->topics[i].name.n >= 0
                                    ? rw_meta_topic(meta, in->topics[i].name)
                                    : rw_meta_topic_by_id(meta, in->topics[i].topic_id));
    if (fine)
        rw_api_forward(req, in->timeout_ms, topics_deleted);
    else
        rw_api_no_memory(req);
}

/* ---- CreatePartitions ---- */

static void create_partitions_answer(struct rw_request *req, int code)
{
    rw_api_end(req, code, fail_grow);
}

void rw_handle_create_partitions(struct rw_request *req)
{
    const struct rw_create_partitions_request *in = req->in;
    const struct rw_api_failure limit = {RW_KERR_POLICY_VIOLATION,
                                         rw_link_growth_problem(req->shard, in, &req->arena)};
    if (limit.why.p)
        rw_api_answer(req, fail_grow(req, limit));
    else if (!rw_spare_topics(req))
        rw_request_done(req);
    else if (!in->validate_only && !rw_api_config(req)->is_clustered &&
             rw_partitions_disk_full(req->shard))
        create_partitions_answer(req, RW_E_FULL);
    else
        rw_api_forward(req, in->timeout_ms, create_partitions_answer);
}
