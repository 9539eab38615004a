/* RecentTraffic: one message visits every shard, and adds up what it counted in the last minutes.
 */
#include "broker/api/api.h"
#include "broker/metrics/traffic.h"

struct tour {
    struct rw_msg msg;
    struct rw_request *req;
    int64_t first_step;
};

static void traffic_collected(struct rw_shard *home, struct rw_msg *m)
{
    (void)home;
    rw_request_done(RW_CONTAINER(m, struct tour, msg)->req);
}

static void add_traffic_of_shard(struct rw_shard *shard, struct rw_msg *m)
{
    const struct tour *tour = RW_CONTAINER(m, struct tour, msg);
    struct rw_recent_traffic_response *out = tour->req->out;
    for (int32_t i = 0; i < out->n_records_in; i++) {
        const struct rw_traffic t = rw_traffic_of(shard->metrics, tour->first_step + i);
        out->records_in[i] += t.records_in;
        out->bytes_in[i] += t.bytes_in;
        out->bytes_out[i] += t.bytes_out;
        if (shard->index == 0) /* the disk is measured about once a step, so some have missed it */
            out->free_bytes[i] = t.free_bytes < 0 && i > 0 ? out->free_bytes[i - 1] : t.free_bytes;
    }
    const int next = shard->index + 1;
    if (next == shard->broker->n_shards)
        m->run = traffic_collected;
    rw_shard_send(next < shard->broker->n_shards ? shard->broker->shards[next] : tour->req->shard,
                  m);
}

void rw_handle_recent_traffic(struct rw_request *req)
{
    enum { KEPT = RW_TRAFFIC_STEPS - 1 };
    struct rw_recent_traffic_response *out = req->out;
    const int64_t now_us = rw_shard_now_us(req->shard), step = now_us / RW_TRAFFIC_STEP_US;
    const int64_t lived = step - req->shard->broker->started_us / RW_TRAFFIC_STEP_US;
    const int32_t n = lived < KEPT ? (int32_t)lived : KEPT;
    int64_t(*rows)[KEPT] = rw_arena_zalloc(&req->arena, 4 * sizeof(*rows));
    struct tour *tour = rw_arena_zalloc(&req->arena, sizeof(*tour));
    if (!rows || !tour) {
        rw_api_no_memory(req);
        return;
    }
    out->end_ms = rw_shard_wall_ms(req->shard) - now_us % RW_TRAFFIC_STEP_US / 1000;
    out->step_ms = RW_TRAFFIC_STEP_US / 1000;
    out->records_in = rows[0];
    out->bytes_in = rows[1];
    out->bytes_out = rows[2];
    out->free_bytes = rows[3];
    out->n_records_in = out->n_bytes_in = out->n_bytes_out = out->n_free_bytes = n;
    *tour = (struct tour){.msg.run = add_traffic_of_shard, .req = req, .first_step = step - n};
    rw_request_parks(req);
    rw_shard_send(req->shard->broker->shards[0], &tour->msg);
}
