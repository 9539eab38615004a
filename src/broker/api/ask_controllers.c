/* See ask_controllers.h. */
#include "broker/api/ask_controllers.h"

#include "broker/api/api.h"
#include "broker/peer/peer.h"

enum { ENDPOINT_CONTROLLERS = 2 };

struct relay {
    struct rw_request *req;
    void (*take)(struct rw_request *req, const struct rw_describe_cluster_response *m);
    int awaited;
    struct line {
        struct relay *relay;
        struct rw_peer *peer;
        struct rw_peer_request call;
    } lines[RW_VOTERS_MAX];
};

static void controller_answered(struct rw_node_request *c)
{
    struct line *line = RW_CONTAINER(c, struct line, call.base);
    struct relay *r = line->relay;
    rw_peer_free(line->peer);
    if (!c->code)
        r->take(r->req, c->response);
    if (--r->awaited == 0)
        rw_request_done(r->req);
}

static void ask_controller(struct relay *r, const struct rw_voter *at,
                           const struct rw_describe_cluster_request *question, int64_t timeout_us)
{
    struct line *line = &r->lines[r->awaited];
    *line = (struct line){.relay = r,
                          .peer = rw_peer_new_to_controller(r->req->shard, "health"),
                          .call = {.base = {RW_API_DESCRIBE_CLUSTER, 1, question, &r->req->arena,
                                            timeout_us, .done = controller_answered}}};
    if (!line->peer)
        return;
    r->awaited++;
    rw_peer_aim(line->peer, at->host, (uint16_t)at->port);
    rw_peer_call(line->peer, &line->call);
}

void rw_api_ask_controllers(struct rw_request *req, struct rw_describe_cluster_request question,
                            int64_t timeout_us,
                            void (*take)(struct rw_request *req,
                                         const struct rw_describe_cluster_response *m))
{
    const struct rw_broker_config *config = rw_api_config(req);
    struct relay *r = rw_arena_zalloc(&req->arena, sizeof(*r));
    if (!r) {
        rw_api_no_memory(req);
        return;
    }
    r->req = req;
    r->take = take;
    question.endpoint_type = ENDPOINT_CONTROLLERS;
    for (size_t i = 0; config->is_clustered && i < config->n_voters; i++)
        if (!rw_meta_broker(rw_api_meta(req), config->voters[i].id))
            ask_controller(r, &config->voters[i], &question, timeout_us);
    if (r->awaited > 0)
        rw_request_parks(req);
    else
        rw_request_done(req);
}
