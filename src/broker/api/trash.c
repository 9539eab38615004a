/* ListDeletedTopics and UndeleteTopic. */
#include "broker/api/api.h"
#include "broker/authorization/access.h"
#include "meta/trash.h"

void rw_handle_list_deleted_topics(struct rw_request *req)
{
    const struct rw_meta *meta = rw_api_meta(req);
    struct rw_list_deleted_topics_response *out = req->out;
    struct rw_meta_topic **all = rw_meta_trash(meta, &req->arena);
    out->topics = rw_api_array(req, (int32_t)meta->trash.n, sizeof(*out->topics));
    bool fine = all && out->topics;
    for (size_t i = 0; fine && i < meta->trash.n; i++) {
        const struct rw_meta_topic *t = all[i];
        if (!rw_may_quietly(req->shard, req->principal, RW_OP_DESCRIBE, RW_ON_TOPIC,
                            rw_str(t->name)))
            continue;
        const struct rw_str name = rw_arena_str(&req->arena, t->name);
        out->topics[out->n_topics++] = (struct rw_list_deleted_topics_response_topic){
            name, t->id, t->n_partitions, t->trash.deleted_ms, t->trash.erase_ms};
        fine = name.n >= 0;
    }
    rw_api_answer(req, fine);
}

/* A controller that keeps no trash would close the connection instead of answering. */
void rw_handle_undelete_topic(struct rw_request *req)
{
    const struct rw_undelete_topic_request *in = req->in;
    struct rw_undelete_topic_response *out = req->out;
    if (rw_meta_trashed_as(rw_api_meta(req), in->topic)) {
        rw_api_forward(req, in->timeout_ms, rw_api_end_whole);
        return;
    }
    out->error_code = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    out->error_message = RW_STR_LIT(RW_NOT_IN_TRASH);
    rw_request_done(req);
}
