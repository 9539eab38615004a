/* AlertRules: a request of another broker, or of a restore, for the ruler. */
#include "broker/alerting/alerting.h"
#include "broker/api/api.h"

struct asked {
    struct rw_ruler_call call;
    struct rw_request *req;
};

static void ruler_answered(struct rw_ruler_call *c)
{
    struct rw_request *req = RW_CONTAINER(c, struct asked, call)->req;
    *(struct rw_alert_rules_response *)req->out = c->out;
    if (!c->in.is_passed_on) /* otherwise the broker that took it does */
        rw_ruler_audit(c, req->principal, c->in.group, req->header.client_id);
    rw_request_done(req);
}

void rw_handle_alert_rules(struct rw_request *req)
{
    struct asked *a = rw_arena_zalloc(&req->arena, sizeof(*a));
    if (!a) {
        rw_api_no_memory(req);
        return;
    }
    a->req = req;
    a->call.in = *(const struct rw_alert_rules_request *)req->in;
    a->call.arena = &req->arena;
    a->call.done = ruler_answered;
    rw_request_parks(req);
    rw_ruler_ask(req->shard, &a->call);
}
