/* See spared_topics.h. */
#include "broker/authorization/spared_topics.h"

#include "broker/authorization/admission.h"
#include "meta/schemas.h"
#include "meta/trash.h"

static int16_t judge_topic(struct rw_request *req, const struct rw_meta_topic *t)
{
    const char *protection =
        req->api->key == RW_API_DELETE_TOPICS ? rw_topic_deletion_problem(t) : NULL;
    if (!protection && !rw_topic_is_registrys(t))
        return RW_KERR_NONE;
    struct rw_admission *a = rw_admission_of(req);
    if (a)
        a->why = protection ? protection : RW_SCHEMAS_IS_KEPT;
    return protection ? RW_KERR_POLICY_VIOLATION : RW_KERR_INVALID_TOPIC_EXCEPTION;
}

static int16_t judge_name(struct rw_request *req, void *item)
{
    return judge_topic(req, rw_meta_topic(&req->shard->view->meta, *(struct rw_str *)item));
}

static int16_t judge_deleted(struct rw_request *req, void *item)
{
    struct rw_delete_topics_request_topic *t = item;
    if (t->name.n >= 0)
        return judge_name(req, &t->name);
    return judge_topic(req, rw_meta_topic_by_id(&req->shard->view->meta, t->topic_id));
}

static int16_t judge_grown(struct rw_request *req, void *item)
{
    return judge_name(req, &((struct rw_create_partitions_request_topic *)item)->name);
}

bool rw_spare_topics(struct rw_request *req)
{
    if (req->api->key == RW_API_CREATE_PARTITIONS) {
        struct rw_create_partitions_request *in = req->in;
        struct rw_create_partitions_response *out = req->out;
        return rw_sift(req, rw_asked(req, &in->topics), rw_answered(req, &out->results),
                       (struct rw_rights_filter){.judge = judge_grown});
    }
    struct rw_delete_topics_request *in = req->in;
    struct rw_delete_topics_response *out = req->out;
    const bool has_rows = in->n_topics > 0;
    return rw_sift(req, rw_asked(req, has_rows ? (void *)&in->topics : (void *)&in->topic_names),
                   rw_answered(req, &out->responses),
                   (struct rw_rights_filter){.judge = has_rows ? judge_deleted : judge_name});
}
