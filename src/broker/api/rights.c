/* Rights on the cluster. */
#include "broker/api/rights.h"

#include "broker/access/access.h"

bool rw_needs_nothing(struct rw_request *req)
{
    (void)req;
    return true;
}

bool rw_needs_cluster_action(struct rw_request *req)
{
    return rw_may(req->shard, req->principal, RW_OP_CLUSTER_ACTION, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

bool rw_needs_alter_cluster(struct rw_request *req)
{
    return rw_may(req->shard, req->principal, RW_OP_ALTER, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

bool rw_needs_describe_cluster(struct rw_request *req)
{
    return rw_may(req->shard, req->principal, RW_OP_DESCRIBE, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

void rw_api_admit(struct rw_request *req, const struct rw_handler_row *row)
{
    if (rw_access_is_checked(req->shard) && !row->needs(req)) {
        req->close_after = true;
        rw_request_done(req);
        return;
    }
    row->handle(req);
}
