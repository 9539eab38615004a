/* What handlers share; see api.h. */
#include "broker/api/api.h"

static void change_done(struct rw_change *c)
{
    struct rw_api_change *a = RW_CONTAINER(c, struct rw_api_change, change);
    a->then(a->req, c->code);
}

void rw_api_no_memory(struct rw_request *req)
{
    rw_diag(req->shard->env->diag, RW_WARN, "api", "closed: out of memory for an answer",
            rw_kv_str("peer", rw_conn_peer(req->conn)->text), rw_kv_str("api", req->api->name));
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

void rw_api_submit(struct rw_request *req,
                   int (*decide)(struct rw_change *c, const struct rw_meta *meta,
                                 const struct rw_meta_policy *policy),
                   void (*then)(struct rw_request *req, int code))
{
    struct rw_api_change *a = rw_arena_zalloc(&req->arena, sizeof(*a));
    if (!a) {
        then(req, RW_E_NOMEM);
        return;
    }
    a->req = req;
    a->then = then;
    a->change.decide = decide;
    a->change.list.arena = &req->arena;
    a->change.done = change_done;
    rw_request_parks(req);
    rw_metadata_submit(req->shard, &a->change);
}
