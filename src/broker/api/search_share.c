/* SearchShare: another broker's search, over partitions that are led here. */
#include "broker/api/api.h"
#include "broker/search/share.h"

struct asked {
    struct rw_share_call call;
    struct rw_request *req;
};

static void share_answered(struct rw_share_call *c)
{
    rw_request_done(RW_CONTAINER(c, struct asked, call)->req);
}

void rw_handle_search_share(struct rw_request *req)
{
    struct asked *a = rw_arena_alloc(&req->arena, sizeof(*a));
    if (!a) {
        rw_api_no_memory(req);
        return;
    }
    *a = (struct asked){{req->in, req->out, &req->arena, .done = share_answered}, req};
    rw_request_parks(req);
    rw_search_serve_share(req->shard, &a->call);
}
