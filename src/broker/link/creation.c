/* A nearly full disk refuses here; meta/decide_create.c decides the rest on shard 0. */
#include "broker/link/creation.h"

#include <stdio.h>
#include "wire/error.h"

#define REFUSALS_EVERY_US 10000000

static const char *shortened(char *buf, size_t size, struct rw_str s)
{
    snprintf(buf, size, "%.*s", s.n > 0 ? s.n : 0, s.n > 0 ? s.p : "");
    return buf;
}

/* Tells the operator, at a limited rate, why a client waits in vain. `s` is the running shard. */
static void log_refusal(struct rw_shard *s, struct rw_str client_id, struct rw_str name,
                        struct rw_str why)
{
    char topic[101], client[101], reason[512];
    struct rw_view *v = s->view;
    int64_t now = rw_shard_now_us(s);
    if (v->refusals_from_us && now - v->refusals_from_us < REFUSALS_EVERY_US) {
        v->refusals_untold++;
        return;
    }
    rw_diag(s->env->diag, RW_WARN, "metadata", "a topic that a client asked for was not created",
            rw_kv_str("topic", shortened(topic, sizeof(topic), name)),
            rw_kv_str("client_id", shortened(client, sizeof(client), client_id)),
            rw_kv_str("reason", shortened(reason, sizeof(reason), why)),
            rw_kv_uint("others_since_last", v->refusals_untold));
    v->refusals_from_us = now;
    v->refusals_untold = 0;
}

const char *rw_creation_refusal(struct rw_shard *s, struct rw_str client_id, struct rw_str name)
{
    const char *why = rw_topic_name_problem(name);
    if (!why && !rw_config_broker(s->config)->auto_create_topics)
        why = "auto.create.topics.enable is false";
    if (why)
        log_refusal(s, client_id, name, rw_str(why));
    return why;
}

static int creation_decide(struct rw_change *change, const struct rw_meta *meta,
                           const struct rw_meta_policy *policy)
{
    struct rw_creation *c = RW_CONTAINER(change, struct rw_creation, change);
    struct rw_meta_policy rules = *policy;
    if (c->unlimited) {
        rules.partitions_max = INT32_MAX;
        rules.request_partitions_max = INT32_MAX;
    }
    int rc = rw_decide_create_topics(meta, &rules, c->in, c->out, &change->list);
    for (int32_t i = 0; c->automatic && rc == RW_OK && i < c->out->n_topics; i++) {
        const struct rw_create_topics_response_topic *t = &c->out->topics[i];
        if (t->error_code && t->error_code != RW_KERR_TOPIC_ALREADY_EXISTS)
            log_refusal(change->origin->broker->shards[0], c->client_id, t->name, t->error_message);
    }
    return rc;
}

static void refuse_for_full_disk(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_creation *c = RW_CONTAINER(m, struct rw_creation, change.msg);
    for (int32_t i = 0; c->automatic && i < c->in->n_topics; i++)
        log_refusal(s, c->client_id, c->in->topics[i].name,
                    RW_STR_LIT("the disk with the data is nearly full"));
    c->change.code = RW_E_FULL;
    c->change.done(&c->change);
}

void rw_creation_submit(struct rw_shard *s, struct rw_creation *c)
{
    if (!c->unlimited && !c->in->validate_only && rw_partitions_disk_full(s)) {
        c->change.msg.run = refuse_for_full_disk;
        rw_shard_send(s, &c->change.msg);
    } else {
        c->change.decide = creation_decide;
        rw_metadata_submit(s, &c->change);
    }
}
