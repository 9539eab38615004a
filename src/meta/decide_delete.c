/*
 * DeleteTopics: by name, or by id from version 6 on. Also what is decided in one line: blocks of
 * producer ids, the registration of a broker.
 */
#include "meta/decide_private.h"

#include "base/same.h"
#include "meta/schemas.h"
#include "meta/trash.h"
#include "wire/erasure.h"
#include "wire/error.h"

typedef struct rw_delete_topics_response_topic topic_out;

static void refuse(topic_out *out, int16_t error, const char *why)
{
    out->error_code = error;
    out->error_message = rw_str(why);
}

/* True when it may go; else the error is set. Where there is such a topic, its name and id are. */
static bool judge(const struct rw_meta *meta, const struct rw_meta_policy *policy, bool is_trashed,
                  struct rw_arena *arena, topic_out *out)
{
    bool by_id = !rw_uuid_is_zero(out->topic_id);
    const struct rw_meta_topic *t = NULL;
    if (by_id && out->name.n >= 0) {
        refuse(out, RW_KERR_INVALID_REQUEST, "name and id of a topic exclude each other");
        return false;
    }
    if (!by_id && out->name.n < 0) {
        refuse(out, RW_KERR_INVALID_REQUEST, "neither name nor id of the topic is given");
        return false;
    }
    t = is_trashed ? rw_meta_trashed(meta, out->topic_id)
        : by_id    ? rw_meta_topic_by_id(meta, out->topic_id)
                   : rw_meta_topic(meta, out->name);
    if (!t) {
        refuse(out, by_id ? RW_KERR_UNKNOWN_TOPIC_ID : RW_KERR_UNKNOWN_TOPIC_OR_PARTITION,
               is_trashed ? RW_NOT_IN_TRASH : "This topic does not exist");
        return false;
    }
    out->name = rw_arena_str(arena, t->name); /* the image's is gone when the answer leaves */
    out->topic_id = t->id;
    if (is_trashed)
        return true;
    if (rw_topic_deletion_problem(t)) {
        refuse(out, RW_KERR_POLICY_VIOLATION, rw_topic_deletion_problem(t));
        return false;
    }
    if (rw_topic_is_registrys(t)) {
        refuse(out, RW_KERR_INVALID_TOPIC_EXCEPTION, RW_SCHEMAS_IS_KEPT);
        return false;
    }
    if (!policy->delete_enabled) {
        refuse(out, RW_KERR_TOPIC_DELETION_DISABLED, "delete.topic.enable is false");
        return false;
    }
    return true;
}

/* One row for each thing that was asked for, judged by itself. */
static int judge_all(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                     const struct rw_delete_topics_request *in,
                     struct rw_delete_topics_response *out, struct rw_arena *arena)
{
    int32_t n_names = in->n_topic_names > 0 ? in->n_topic_names : 0;
    int32_t n_topics = in->n_topics > 0 ? in->n_topics : 0;
    out->responses =
        rw_arena_array(arena, (size_t)n_names + (size_t)n_topics, sizeof(*out->responses));
    if (!out->responses && n_names + n_topics > 0)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n_names + n_topics; i++) {
        topic_out *t = &out->responses[out->n_responses++];
        rw_delete_topics_response_topic_init(t);
        t->name = i < n_names ? in->topic_names[i] : in->topics[i - n_names].name;
        if (i >= n_names)
            t->topic_id = in->topics[i - n_names].topic_id;
        if (judge(meta, policy, in->erasure == RW_ERASE_TRASHED, arena, t) && t->name.n < 0)
            return RW_E_NOMEM;
    }
    return RW_OK;
}

/* A topic may be named by its name and by its id: what was found counts. Who names it twice does
 * not know what he asks for: neither counts, as in Kafka. */
static int refuse_twice(struct rw_delete_topics_response *out, struct rw_arena *arena)
{
    int32_t n = out->n_responses, *same;
    struct rw_str *ids = rw_arena_array(arena, (size_t)n + 1, sizeof(*ids));
    if (!ids)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n; i++)
        ids[i] = out->responses[i].error_code
                     ? RW_STR_NULL
                     : (struct rw_str){(const char *)out->responses[i].topic_id.b,
                                       sizeof(out->responses[i].topic_id.b)};
    if (rw_find_same(ids, n, arena, &same))
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n; i++)
        if (same[i] >= 0)
            refuse(&out->responses[i], RW_KERR_INVALID_REQUEST,
                   "the request names this topic twice");
    return RW_OK;
}

static int add_deletion(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                        int8_t erasure, struct rw_uuid id, struct rw_meta_records *list)
{
    if (erasure == RW_ERASE_TRASHED)
        return rw_trash_add_erasure(rw_meta_trashed(meta, id), list);
    if (erasure != RW_ERASE_NOW &&
        rw_trash_add_keeping(meta, policy, rw_meta_topic_by_id(meta, id), list))
        return RW_E_NOMEM;
    struct rw_remove_topic_record *r = rw_meta_add(list, RW_REMOVE_TOPIC_RECORD);
    if (r)
        r->topic_id = id;
    return r ? RW_OK : RW_E_NOMEM;
}

int rw_decide_delete_topics(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                            const struct rw_delete_topics_request *in,
                            struct rw_delete_topics_response *out, struct rw_meta_records *list)
{
    int rc = judge_all(meta, policy, in, out, list->arena);
    if (rc == RW_OK)
        rc = refuse_twice(out, list->arena);
    for (int32_t i = 0; i < out->n_responses && rc == RW_OK; i++)
        if (!out->responses[i].error_code)
            rc = add_deletion(meta, policy, in->erasure, out->responses[i].topic_id, list);
    return rc;
}

int rw_decide_allocate_producer_ids(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    const struct rw_allocate_producer_ids_request *in,
                                    struct rw_allocate_producer_ids_response *out,
                                    struct rw_meta_records *list)
{
    enum { BLOCK = 1000 };
    (void)policy;
    if (!rw_meta_is_current(meta, in->broker_id, in->broker_epoch)) {
        out->error_code = RW_KERR_STALE_BROKER_EPOCH;
        return RW_OK;
    }
    struct rw_producer_ids_record *r = rw_meta_add(list, RW_PRODUCER_IDS_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->broker_id = in->broker_id;
    r->broker_epoch = in->broker_epoch;
    r->next_producer_id = meta->next_producer_id + BLOCK;
    out->producer_id_start = meta->next_producer_id;
    out->producer_id_len = BLOCK;
    return RW_OK;
}
