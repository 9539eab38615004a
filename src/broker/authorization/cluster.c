/* Requests that need a right on the cluster, or none. */
#include "broker/authorization/admission.h"

bool rw_needs_nothing(struct rw_request *req)
{
    (void)req;
    return true;
}

bool rw_needs_cluster_action(struct rw_request *req)
{
    return rw_need_on_cluster(req, RW_OP_CLUSTER_ACTION);
}

bool rw_needs_right_on_cluster(struct rw_request *req)
{
    return rw_need(req, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

static void tell_cluster_operations(struct rw_request *req)
{
    struct rw_describe_cluster_response *out = req->out;
    out->cluster_authorized_operations =
        rw_allowed_operations(req->shard, req->principal, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

bool rw_needs_for_describe_cluster(struct rw_request *req)
{
    const struct rw_describe_cluster_request *in = req->in;
    if (in->include_cluster_authorized_operations)
        rw_review(req, tell_cluster_operations);
    return !in->clients_by || rw_need(req, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

/* Before version 3 the refusal is an answer without directories. */
bool rw_needs_for_describe_log_dirs(struct rw_request *req)
{
    struct rw_describe_log_dirs_response *out = req->out;
    if (rw_may_ask(req->shard, req->principal, rw_needs_of(req), RW_ON_CLUSTER, RW_CLUSTER_NAME))
        return true;
    out->error_code = RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
    return false;
}

/* The request has its topics by directory, the answer has them in one list. */
bool rw_needs_for_alter_replica_log_dirs(struct rw_request *req)
{
    struct rw_alter_replica_log_dirs_request *in = req->in;
    struct rw_alter_replica_log_dirs_response *out = req->out;
    if (rw_may_ask(req->shard, req->principal, rw_needs_of(req), RW_ON_CLUSTER, RW_CLUSTER_NAME))
        return true;
    const struct rw_desc *dir = rw_asked(req, &in->dirs).field->sub;
    for (int32_t i = 0; i < in->n_dirs && !req->close_after; i++)
        rw_refuse_rows(req, rw_rows_of(dir, &in->dirs[i], &in->dirs[i].topics),
                       rw_answered(req, &out->results), RW_KERR_CLUSTER_AUTHORIZATION_FAILED);
    return false;
}

/* What a call needs depends on its route, so the registry asks for that. */
bool rw_needs_for_schema_registry(struct rw_request *req)
{
    const struct rw_schema_registry_request *in = req->in;
    return (!in->is_passed_on && rw_uuid_is_zero(in->position_of)) ||
           rw_need_on_cluster(req, RW_OP_CLUSTER_ACTION);
}
