/* What handlers share; see api.h. */
#include "broker/api/api.h"

#include "broker/authorization/rights.h"

void rw_api_no_memory(struct rw_request *req)
{
    rw_diag(req->shard->env->diag, RW_WARN, "api", "closed: out of memory for an answer",
            rw_kv_str("peer", rw_conn_peer(req->conn)->text), rw_kv_str("api", req->api->name),
            rw_kv_int("limit_bytes", (int64_t)req->arena.limit),
            rw_kv_str("hint", "if the response exceeds that limit, name fewer topics, partitions "
                              "or groups in one request"));
    req->close_after = true;
    rw_request_done(req);
}

void rw_api_answer(struct rw_request *req, bool complete)
{
    if (complete)
        rw_request_done(req);
    else
        rw_api_no_memory(req);
}

bool rw_api_copy_ids(struct rw_request *req, const int32_t *ids, int32_t n, int32_t **ret,
                     int32_t *ret_n)
{
    *ret = rw_api_array(req, n, sizeof(**ret));
    if (!*ret)
        return false;
    if (n > 0)
        memcpy(*ret, ids, (size_t)n * sizeof(*ids));
    *ret_n = n;
    return true;
}

struct rw_api_failure rw_api_failure(int code)
{
    const char *why = "The metadata log has failed: nothing changes until the broker is restarted, "
                      "see its log";
    if (code == RW_E_TIMEOUT || code == RW_E_CLOSED)
        return (struct rw_api_failure){
            RW_KERR_REQUEST_TIMED_OUT,
            RW_STR_LIT("No controller has answered: this may or may not have been done")};
    if (code == RW_E_BROKER)
        why = "The controller does not take this request from this broker: see the broker's log";
    if (code == RW_E_FULL)
        why = "No space left on the disk with the data: nothing was changed, try again when there "
              "is some";
    return (struct rw_api_failure){rw_kerr_from_code(code), rw_str(why)};
}

void rw_api_end(struct rw_request *req, int code,
                bool (*fail)(struct rw_request *req, struct rw_api_failure f))
{
    if (code == RW_E_NOMEM || (code && !fail(req, rw_api_failure(code))))
        rw_api_no_memory(req);
    else
        rw_request_done(req);
}

void rw_api_end_whole(struct rw_request *req, int code)
{
    if (code && code != RW_E_NOMEM)
        rw_answer_with_error(req, rw_api_failure(code).error, rw_api_failure(code).why);
    rw_api_answer(req, code != RW_E_NOMEM);
}
