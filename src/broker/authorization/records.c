/* Requests that write or read records, or ask where they end. */
#include "broker/authorization/admission.h"

static bool sift_topics(struct rw_request *req, const void *asked, const void *answer)
{
    return rw_sift(req, rw_asked(req, asked), rw_answered(req, answer), RW_ON_EACH(TOPIC));
}

bool rw_needs_for_produce(struct rw_request *req)
{
    struct rw_produce_request *in = req->in;
    struct rw_produce_response *out = req->out;
    in->unlimited = in->unlimited && rw_has_on_cluster(req, RW_OP_CLUSTER_ACTION);
    const bool passes = (in->transactional_id.n < 0 ||
                         rw_need(req, RW_ON_TRANSACTIONAL_ID, in->transactional_id)) &&
                        sift_topics(req, &in->topic_data, &out->responses);
    req->close_after |= !passes && in->acks == 0;
    return passes;
}

/* ---- Fetch. A session holds only topics that passed with the ACLs of its first request: it ends
 * when ACLs change, and none is opened while a topic is refused. The client then names all again.
 */

enum { OPENS_SESSION = 0, NO_SESSION = -1, NO_SESSION_ID = 0 };

bool rw_needs_for_fetch(struct rw_request *req)
{
    struct rw_fetch_request *in = req->in;
    struct rw_fetch_response *out = req->out;
    if (in->replica_id >= 0 || in->replica_state.replica_id >= 0 || in->is_repair) {
        if (rw_may(req->shard, req->principal, RW_OP_CLUSTER_ACTION, RW_ON_CLUSTER,
                   RW_CLUSTER_NAME))
            return true;
        rw_refuse_rows(req, rw_asked(req, &in->topics), rw_answered(req, &out->responses),
                       RW_KERR_TOPIC_AUTHORIZATION_FAILED);
        return false;
    }
    const bool is_full = in->session_epoch == OPENS_SESSION || in->session_epoch == NO_SESSION;
    const uint64_t changes = rw_access_changes(req->shard);
    const bool any_left = sift_topics(req, &in->topics, &out->responses);
    const bool any_refused = req->admission && req->admission->sifted;
    if (is_full && any_refused)
        in->session_epoch = NO_SESSION;
    if (in->session_epoch == OPENS_SESSION)
        req->conn->rights_seen.fetch = changes;
    if (is_full)
        return any_left;
    if (any_refused || req->conn->rights_seen.fetch != changes)
        in->session_id = NO_SESSION_ID;
    if (any_refused)
        req->admission->sifted = NULL;
    return true;
}

/* ---- ShareFetch. Its session lives in the group's cell and outlasts changes of ACLs, so that
 * these cost no acknowledgements. The answer is checked in its place. ---- */

/* The end of the connection closes the session and frees the records. */
static void check_delivered(struct rw_request *req)
{
    const struct rw_share_fetch_response *out = req->out;
    const struct rw_meta *image = rw_access_image(req->shard);
    for (int32_t i = 0; i < out->n_responses; i++) {
        const struct rw_meta_topic *t = rw_meta_topic_by_id(image, out->responses[i].topic_id);
        bool has_records = false;
        for (int32_t k = 0; k < out->responses[i].n_partitions; k++)
            has_records |= out->responses[i].partitions[k].records.n > 0;
        if (has_records && (!t || !rw_may_ask(req->shard, req->principal, rw_needs_of(req),
                                              RW_ON_TOPIC, rw_str(t->name))))
            req->close_after = true;
    }
}

bool rw_needs_for_share_fetch(struct rw_request *req)
{
    struct rw_share_fetch_request *in = req->in;
    struct rw_share_fetch_response *out = req->out;
    uint64_t *refused_at = &req->conn->rights_seen.share_refusal;
    if (!rw_need(req, RW_ON_GROUP, in->group_id))
        return false;
    /* A client names a topic once. One that was refused may be allowed now. */
    if (*refused_at && *refused_at != rw_access_changes(req->shard)) {
        *refused_at = 0;
        if (in->share_session_epoch > OPENS_SESSION)
            return rw_refuse(req, RW_KERR_SHARE_SESSION_NOT_FOUND);
    }
    const bool any_left = sift_topics(req, &in->topics, &out->responses);
    if (req->admission && req->admission->sifted)
        *refused_at = rw_access_changes(req->shard);
    rw_review(req, check_delivered);
    return any_left || in->share_session_epoch != OPENS_SESSION;
}

bool rw_needs_for_share_acknowledge(struct rw_request *req)
{
    struct rw_share_acknowledge_request *in = req->in;
    struct rw_share_acknowledge_response *out = req->out;
    if (!rw_need(req, RW_ON_GROUP, in->group_id))
        return false;
    (void)sift_topics(req, &in->topics, &out->responses);
    return true; /* also with nothing left: it is a step of the session */
}

/* ---- the others ---- */

bool rw_needs_for_list_offsets(struct rw_request *req)
{
    struct rw_list_offsets_request *in = req->in;
    struct rw_list_offsets_response *out = req->out;
    return sift_topics(req, &in->topics, &out->topics);
}

bool rw_needs_for_leader_epoch(struct rw_request *req)
{
    struct rw_offset_for_leader_epoch_request *in = req->in;
    struct rw_offset_for_leader_epoch_response *out = req->out;
    return sift_topics(req, &in->topics, &out->topics);
}

bool rw_needs_for_describe_producers(struct rw_request *req)
{
    struct rw_describe_producers_request *in = req->in;
    struct rw_describe_producers_response *out = req->out;
    return sift_topics(req, &in->topics, &out->topics);
}

bool rw_needs_for_delete_records(struct rw_request *req)
{
    struct rw_delete_records_request *in = req->in;
    struct rw_delete_records_response *out = req->out;
    return sift_topics(req, &in->topics, &out->topics);
}
