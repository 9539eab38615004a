/*
 * Metadata: brokers, topics, partitions and their leaders. Topics that are asked for by name and do
 * not exist are created first, where client and configuration allow it (the answer waits for it, so
 * that a client's first message finds its topic).
 *
 * Null topics ask for all, an empty list for none; in version 0 an empty list asks for all. Never
 * an answer without brokers: the own broker is always in it.
 *
 * A topic that may not be described is left out of "all". By name it gets the same error whether it
 * exists or not.
 *
 * A client asks as soon as it loses a leader, which is some milliseconds before that one is fenced.
 * If librdkafka is then told the dead leader, it asks again only at its next tick, up to a second
 * later. So while this broker has just lost a leader too, the answer waits for the image to follow.
 *
 * So it does after this broker has stood still. If librdkafka is told a former leader and the
 * present one a moment later, it may stay with the former for ever (its issues 3230 and 4976).
 */
#include "broker/authorization/needs.h"
#include "broker/api/api.h"
#include "broker/controller_link/creation.h"
#include "broker/partition/store.h"
#include "broker/standing/standing.h"

enum { FAILOVER_US = 250000, WAKING_MAX_US = 1000000, LOOK_US = 2000 };

typedef struct rw_metadata_response_topic topic_out;

static bool add_brokers(struct rw_request *req, struct rw_metadata_response *out)
{
    const struct rw_meta *meta = rw_api_meta(req);
    out->brokers = rw_arena_array(&req->arena, meta->n_brokers, sizeof(*out->brokers));
    if (!out->brokers)
        return false;
    for (size_t i = 0; i < meta->n_brokers; i++) {
        if (!rw_api_is_listed(req, meta->brokers[i].id))
            continue;
        struct rw_metadata_response_broker *b = &out->brokers[out->n_brokers++];
        rw_metadata_response_broker_init(b);
        b->node_id = meta->brokers[i].id;
        if (!rw_api_advertised(req, b->node_id, &b->host, &b->port))
            return false;
        b->rack = rw_arena_str(&req->arena, meta->brokers[i].rack);
    }
    return true;
}

static bool add_partitions(struct rw_request *req, const struct rw_meta_topic *t, topic_out *out)
{
    out->partitions =
        rw_arena_array(&req->arena, (size_t)t->n_partitions, sizeof(*out->partitions));
    if (!out->partitions && t->n_partitions > 0)
        return false;
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_meta_partition *from = &t->partitions[i];
        struct rw_metadata_response_partition *p = &out->partitions[out->n_partitions++];
        rw_metadata_response_partition_init(p);
        p->partition_index = i;
        p->leader_id = rw_api_is_listed(req, from->leader) ? from->leader : RW_META_NO_LEADER;
        p->leader_epoch = from->leader_epoch;
        if (p->leader_id == RW_META_NO_LEADER)
            p->error_code = RW_KERR_LEADER_NOT_AVAILABLE;
        if (!rw_api_copy_ids(req, from->replicas, from->n_replicas, &p->replica_nodes,
                             &p->n_replica_nodes) ||
            !rw_api_copy_ids(req, from->isr, from->n_isr, &p->isr_nodes, &p->n_isr_nodes) ||
            !rw_api_offline_replicas(req, from, &p->offline_replicas, &p->n_offline_replicas))
            return false;
    }
    return true;
}

static bool describe_topic(struct rw_request *req, const struct rw_meta_topic *t, topic_out *out)
{
    const struct rw_metadata_request *in = req->in;
    rw_metadata_response_topic_init(out);
    out->name = rw_arena_str(&req->arena, t->name);
    out->topic_id = t->id;
    out->is_internal = rw_topic_is_internal(out->name);
    if (in->include_topic_authorized_operations)
        out->topic_authorized_operations =
            rw_allowed_operations(req->shard, req->principal, RW_ON_TOPIC, out->name);
    return out->name.n >= 0 && add_partitions(req, t, out);
}

static bool add_all(struct rw_request *req, struct rw_metadata_response *out)
{
    size_t n;
    struct rw_meta_topic **all = rw_meta_topics(rw_api_meta(req), &req->arena, &n);
    out->topics = rw_arena_array(&req->arena, n + 1, sizeof(*out->topics));
    if ((n > 0 && !all) || !out->topics)
        return false;
    for (size_t i = 0; i < n; i++)
        if (rw_may_ask_quietly(req->shard, req->principal, &rw_needs[req->api->key], RW_ON_TOPIC,
                               rw_str(all[i]->name)) &&
            !describe_topic(req, all[i], &out->topics[out->n_topics++]))
            return false;
    return true;
}

static struct rw_api_topic find_asked(const struct rw_request *req,
                                      const struct rw_metadata_request_topic *asked)
{
    bool by_id = !rw_uuid_is_zero(asked->topic_id);
    struct rw_api_topic t = rw_api_find_topic(req, asked->name, by_id ? &asked->topic_id : NULL);
    if (t.error && !by_id && rw_topic_name_problem(asked->name))
        t.error = RW_KERR_INVALID_TOPIC_EXCEPTION;
    return t;
}

/* Of one that is missing. */
static bool would_be_created(const struct rw_request *req,
                             const struct rw_metadata_request_topic *asked)
{
    const struct rw_metadata_request *in = req->in;
    return in->allow_auto_topic_creation && asked->name.n >= 0 &&
           rw_uuid_is_zero(asked->topic_id) && rw_api_config(req)->auto_create_topics;
}

/* As find_asked(), for whom has the rights. */
static struct rw_api_topic find_permitted(const struct rw_request *req,
                                          const struct rw_metadata_request_topic *asked)
{
    const struct rw_api_topic t = find_asked(req, asked);
    const struct rw_str name = t.meta ? rw_str(t.meta->name) : asked->name;
    if (t.error == RW_KERR_UNKNOWN_TOPIC_ID ||
        (rw_may_ask(req->shard, req->principal, &rw_needs[req->api->key], RW_ON_TOPIC, name) &&
         (t.meta || !would_be_created(req, asked) ||
          rw_may_create_topic(req->shard, req->principal, name))))
        return t;
    return (struct rw_api_topic){.error = RW_KERR_TOPIC_AUTHORIZATION_FAILED};
}

/* Whether the automatic creation of this topic has broken a limit. The topics that were to be
 * created are in the order of the request, so *at only moves forward. */
static bool broke_limit(const struct rw_request *req, struct rw_str name, int32_t *at)
{
    const struct rw_create_topics_response *created = req->state;
    if (!created || *at >= created->n_topics || !rw_str_eq(created->topics[*at].name, name))
        return false;
    return created->topics[(*at)++].error_code == RW_KERR_POLICY_VIOLATION;
}

static bool add_asked(struct rw_request *req, struct rw_metadata_response *out)
{
    const struct rw_metadata_request *in = req->in;
    out->topics = rw_api_array(req, in->n_topics, sizeof(*out->topics));
    if (!out->topics)
        return false;
    for (int32_t i = 0, created = 0; i < in->n_topics; i++) {
        const struct rw_metadata_request_topic *asked = &in->topics[i];
        topic_out *t = &out->topics[out->n_topics++];
        struct rw_api_topic found = find_permitted(req, asked);
        if (broke_limit(req, asked->name, &created))
            found.error = RW_KERR_POLICY_VIOLATION;
        if (found.meta) {
            if (!describe_topic(req, found.meta, t))
                return false;
            continue;
        }
        rw_metadata_response_topic_init(t);
        t->error_code = found.error;
        t->topic_id = asked->topic_id;
        t->name = asked->name;
        t->is_internal = rw_topic_is_internal(asked->name);
        if (t->name.n < 0 && req->header.api_version < 12)
            t->name = RW_STR_LIT("");
    }
    return true;
}

static void metadata_answer(struct rw_request *req)
{
    const struct rw_metadata_request *in = req->in;
    struct rw_metadata_response *out = req->out;
    bool all = in->n_topics < 0 || (in->n_topics == 0 && req->header.api_version == 0);
    out->cluster_id = rw_str(req->shard->broker->store->identity.cluster_id);
    out->controller_id = rw_api_config(req)->node_id; /* every broker forwards */
    if (in->include_cluster_authorized_operations)
        out->cluster_authorized_operations =
            rw_allowed_operations(req->shard, req->principal, RW_ON_CLUSTER, RW_CLUSTER_NAME);
    if (!add_brokers(req, out) || !(all ? add_all(req, out) : add_asked(req, out)))
        rw_api_no_memory(req);
    else
        rw_request_done(req);
}

struct held_answer {
    struct rw_timer timer;
    struct rw_request *req;
};

/* Losses after the request's arrival can prolong its wait only up to the same limit. */
static bool is_failover_near(const struct rw_request *req)
{
    const struct rw_meta *meta = rw_api_meta(req);
    const int64_t since_us = rw_shard_now_us(req->shard) - FAILOVER_US;
    for (size_t i = 0; i < meta->n_brokers && req->arrived_us > since_us; i++)
        if (!meta->brokers[i].fenced && rw_vitals_is_lost_since(&req->shard->broker->store->vitals,
                                                                meta->brokers[i].id, since_us))
            return true;
    return false;
}

static bool must_wait(const struct rw_request *req)
{
    return is_failover_near(req) || (rw_standing_is_waking(req->shard) &&
                                     rw_shard_now_us(req->shard) - req->arrived_us < WAKING_MAX_US);
}

static void look_again(struct rw_timer *t)
{
    struct rw_request *req = RW_CONTAINER(t, struct held_answer, timer)->req;
    if (must_wait(req))
        rw_timer_start_in(req->shard->loop, t, LOOK_US);
    else
        rw_request_answer_in_turn(req, metadata_answer);
}

static void answer_in_turn(struct rw_request *req)
{
    struct held_answer *h = must_wait(req) ? rw_api_array(req, 1, sizeof(*h)) : NULL;
    if (!h) {
        rw_request_answer_in_turn(req, metadata_answer);
        return;
    }
    *h = (struct held_answer){.timer.fire = look_again, .req = req};
    rw_timer_start_in(req->shard->loop, &h->timer, LOOK_US);
}

/* Whether the topic is missing and may be created automatically. */
static bool should_create(struct rw_request *req, const struct rw_metadata_request_topic *asked)
{
    if (asked->name.n < 0 || !rw_uuid_is_zero(asked->topic_id) || find_asked(req, asked).meta)
        return false;
    return rw_may_ask_quietly(req->shard, req->principal, &rw_needs[req->api->key], RW_ON_TOPIC,
                              asked->name) &&
           rw_may_create_topic(req->shard, req->principal, asked->name) &&
           !rw_creation_refusal(req->shard, req->header.client_id, asked->name);
}

void rw_handle_metadata(struct rw_request *req)
{
    const struct rw_metadata_request *in = req->in;
    struct rw_str *missing = rw_api_array(req, in->n_topics, sizeof(*missing));
    int32_t n = 0;
    for (int32_t i = 0; missing && in->allow_auto_topic_creation && i < in->n_topics; i++)
        if (should_create(req, &in->topics[i]))
            missing[n++] = in->topics[i].name;
    if (n > 0)
        rw_api_create_missing(req, missing, n, answer_in_turn);
    else
        answer_in_turn(req);
}
