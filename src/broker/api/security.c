/* ACLs, SCRAM users and quotas: described from this shard's image, changed by the controller. */
#include "broker/authorization/access.h"
#include "broker/api/api.h"
#include "broker/api/safeguards.h"
#include "broker/authorization/rights.h"
#include "meta/decide_security.h"

void rw_handle_change_of_security(struct rw_request *req)
{
    if (!rw_safeguards_pass(req))
        rw_request_done(req);
    else
        rw_api_forward(req, RW_API_NO_TIMEOUT_MS, rw_api_end_whole);
}

static bool has_authorizer(struct rw_request *req)
{
    if (rw_api_config(req)->access.has_authorizer)
        return true;
    rw_answer_with_error(req, RW_KERR_SECURITY_DISABLED, RW_STR_LIT(RW_NO_AUTHORIZER));
    rw_request_done(req);
    return false;
}

void rw_handle_change_of_acls(struct rw_request *req)
{
    if (has_authorizer(req))
        rw_handle_change_of_security(req);
}

void rw_handle_describe_acls(struct rw_request *req)
{
    if (has_authorizer(req))
        rw_api_answer(req, rw_meta_describe_acls(rw_access_image(req->shard), req->in, req->out,
                                                 &req->arena) == RW_OK);
}

void rw_handle_describe_user_scram_credentials(struct rw_request *req)
{
    rw_api_answer(req, rw_meta_describe_users(rw_access_image(req->shard), req->in, req->out,
                                              &req->arena) == RW_OK);
}

void rw_handle_describe_client_quotas(struct rw_request *req)
{
    rw_api_answer(req, rw_meta_describe_quotas(rw_access_image(req->shard), req->in, req->out,
                                               &req->arena) == RW_OK);
}
