/* The clients in DescribeCluster: one message visits the shards in turn, and sums their usage
 * tables in the request's arena, which nothing else uses meanwhile. */
#include "broker/api/describe_clients.h"

#include "broker/api/api.h"
#include "broker/metrics/usage.h"

struct tour {
    struct rw_msg msg;
    struct rw_request *req;
    struct rw_client_summary summary;
};

static void clients_collected(struct rw_shard *home, struct rw_msg *m)
{
    struct tour *tour = RW_CONTAINER(m, struct tour, msg);
    struct rw_describe_cluster_response *out = tour->req->out;
    (void)home;
    out->clients = rw_client_summary_finish(&tour->summary, &out->n_clients);
    rw_api_answer(tour->req, out->clients != NULL);
}

static void add_clients_of_shard(struct rw_shard *shard, struct rw_msg *m)
{
    struct tour *tour = RW_CONTAINER(m, struct tour, msg);
    const struct rw_broker *b = shard->broker;
    const int next = shard->index + 1;
    rw_usage_summarize(rw_metrics_usage(shard->metrics), b->started_us, rw_shard_now_us(shard),
                       &tour->summary);
    if (next == b->n_shards)
        m->run = clients_collected;
    rw_shard_send(next < b->n_shards ? b->shards[next] : tour->req->shard, m);
}

void rw_api_answer_with_clients(struct rw_request *req)
{
    struct tour *tour = rw_arena_alloc(&req->arena, sizeof(*tour));
    if (!tour) {
        rw_api_no_memory(req);
        return;
    }
    *tour = (struct tour){.msg.run = add_clients_of_shard,
                          .req = req,
                          .summary = {.arena = &req->arena, .query = rw_client_query_of(req->in)}};
    rw_request_parks(req);
    rw_shard_send(req->shard->broker->shards[0], &tour->msg);
}
