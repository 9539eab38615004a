/*
 * Fetch, for consumers and followers: whole batches, as ranges of log files that leave by sendfile.
 *
 *   step                      runs on            in
 *   1 which partitions?       request's shard    fetch_list.c, or with a session fetch_session.c
 *   2 a leg to each shard     request's shard    here, by partition/fan_out.c
 *   3 wait for enough         partition's shard  fetch_watch.c
 *   4 read                    partition's shard  fetch_read.c; data not in memory by a job
 *   5 is it enough?           request's shard    here; with too little, back to 2
 *   6 answer                  request's shard    fetch_answer.c
 *
 * The request waits until its partitions have min_bytes, one has an error, or max_wait_ms is over.
 * The first leg that comes back calls the others back.
 *
 * Followers of this program leave several requests at once, and get a stream: fetch_stream.c.
 *
 * Cold records are read from the cache (cold/loads.h). Until they are there, their partition has
 * nothing to give, and holds no other up.
 *
 * A partition gives the batch that contains the offset, whole; the first partition with data gives
 * at least one batch whatever the limits (KIP-74).
 */
#include "broker/api/fetch.h"

#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "broker/replica/fitness.h"
#include "wire/own_reader.h"

#define DEBUGGING_CONSUMER (-2) /* as a replica id */

static void fetch_round_finished(struct rw_fan *fan);

/* ---- 1. Who asks for what ---- */

/* Only a broker may read what is not committed, and move the high watermark. An authorizer has
 * demanded ClusterAction for a replica id; without one, a client's replica id means nothing. */
static bool may_be_broker(const struct rw_request *req)
{
    const struct rw_broker_config *config = rw_api_config(req);
    return rw_conn_kind(req->conn) == RW_LISTENER_BROKERS ||
           (config->is_clustered && config->access.has_authorizer);
}

static bool is_repair(const struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    return in->is_repair && in->n_topics == 1 && in->topics->n_partitions == 1 &&
           may_be_broker(req);
}

static void identify_follower(struct rw_fetch *f, const struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    int32_t id = f->version >= 15 ? in->replica_state.replica_id : in->replica_id;
    f->follower = id >= 0 && may_be_broker(req) ? id : -1;
    f->any_replica = id == DEBUGGING_CONSUMER;
    f->is_own_reader = !f->any_replica && rw_is_own_reader(req->header.client_id);
    f->follower_epoch = f->version >= 15 ? in->replica_state.replica_epoch : -1;
    if (f->follower >= 0)
        rw_fitness_hear(req->shard->broker->store, f->follower, rw_shard_now_us(req->shard));
}

static void set_limits(struct rw_fetch *f, const struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    int64_t limit = rw_api_config(req)->fetch_bytes_max;
    f->committed = in->isolation_level == 1 && f->follower < 0;
    f->max_bytes = in->max_bytes < 0 ? 0 : in->max_bytes < limit ? in->max_bytes : (int32_t)limit;
    f->min_bytes = in->min_bytes < f->max_bytes ? in->min_bytes : f->max_bytes;
    /* A peer that says nothing for connections.max.idle.ms is gone; not while it waits for us. */
    int64_t wait_us = in->max_wait_ms > 0 ? in->max_wait_ms * INT64_C(1000) : 0;
    if (wait_us > req->shard->conns->limits->idle_us)
        wait_us = req->shard->conns->limits->idle_us;
    f->began_us = rw_shard_now_us(req->shard);
    f->deadline_us = f->began_us + wait_us;
}

void rw_fetch_hurry(struct rw_fetch *f)
{
    f->is_hurried = true;
    rw_fan_stop(&f->fan);
}

static void fetch_hurry(struct rw_request *req)
{
    rw_fetch_hurry(RW_CONTAINER(req->state, struct rw_fetch, fan));
}

/* A follower that has got new partitions ends the wait of its last request with an empty one. */
static bool is_nudge(const struct rw_fetch *f, const struct rw_fetch_request *in)
{
    return f->follower >= 0 && in->n_topics == 0 && in->session_id == 0 && in->session_epoch == -1;
}

void rw_handle_fetch(struct rw_request *req)
{
    if (is_repair(req)) {
        rw_fetch_for_repair(req);
        return;
    }
    struct rw_fetch *f = rw_arena_zalloc(&req->arena, sizeof(*f));
    if (!f || rw_fan_init(&f->fan, req) != RW_OK) {
        rw_api_no_memory(req);
        return;
    }
    f->version = req->header.api_version;
    f->fan.run = rw_fetch_leg_arrives;
    f->fan.halt = rw_fetch_leg_halts;
    f->fan.done = fetch_round_finished;
    identify_follower(f, req);
    set_limits(f, req);
    rw_fetch_note_rack(f, req);
    if (is_nudge(f, req->in)) {
        rw_pipeline_hurry(req->conn);
        rw_request_done(req);
        return;
    }
    if (f->follower >= 0 && !rw_fetch_stream_enter(f)) {
        rw_api_no_memory(req);
        return;
    }
    req->state = &f->fan;
    req->hurry = req->cancel = fetch_hurry;
    if (rw_fetch_session_is_free(f))
        rw_fetch_begin(f);
}

/* ---- 2. Send the legs ---- */

/* 0: none. */
static int64_t time_left_us(const struct rw_fetch *f)
{
    int64_t left_us = f->deadline_us - rw_shard_now_us(f->fan.req->shard);
    bool may_wait = f->min_bytes > 0 && !f->has_errors && !f->is_hurried && !f->fan.given_up;
    return may_wait && left_us > 0 ? left_us : 0;
}

/* While it waits, often for long, only the names of the topics are needed of the frame: a consumer
 * that has nothing to read holds no chunk. Without memory for them the frame stays. */
static void drop_frame(struct rw_request *req)
{
    struct rw_fetch_response *out = req->out;
    if (!req->in)
        return; /* it has waited before */
    for (int32_t i = 0; i < out->n_responses; i++) {
        struct rw_str *name = &out->responses[i].topic;
        if (name->n <= 0)
            continue;
        const char *copy = rw_arena_cstr(&req->arena, *name);
        if (!copy)
            return;
        name->p = copy;
    }
    rw_request_drop_frame(req);
}

/* Together, half of what is missing. */
static int64_t slack_of_each(struct rw_fetch *f)
{
    int64_t n_items = 0;
    for (int s = 0; s < f->fan.req->shard->broker->n_shards; s++)
        n_items += f->watches[s] ? (int64_t)f->watches[s]->n_items : 0;
    return (f->min_bytes - atomic_load(&f->found)) / (2 * rw_max(n_items, 1));
}

static void send_legs(struct rw_fetch *f, int64_t wait_us)
{
    f->first_slack = slack_of_each(f);
    f->wait = f->fan.first_ends = wait_us > 0;
    if (f->wait)
        drop_frame(f->fan.req);
    rw_fan_start(&f->fan, f->wait ? wait_us : -1);
}

void rw_fetch_begin(struct rw_fetch *f)
{
    struct rw_request *req = f->fan.req;
    struct rw_fetch_response *out = req->out;
    out->error_code = rw_fetch_session_enter(f);
    rw_metric_error(req->shard->metrics, RW_API_FETCH, out->error_code);
    if (out->error_code || (!f->session && !rw_fetch_list(f))) {
        rw_api_answer(req, out->error_code != 0);
        return;
    }
    int n_legs = 0;
    for (int s = 0; s < req->shard->broker->n_shards; s++) {
        struct rw_fetch_watch *w = f->watches[s];
        if (w && (w->n_items > 0 || w->changes)) {
            f->fan.legs[s].first = &w->anchor;
            n_legs++;
        }
    }
    f->is_hurried |= n_legs == 0;
    /* Calling a waiting leg back costs two messages, so a consumer's legs only look at first. A
     * follower's wait at once: it has just been given all there was. */
    send_legs(f, n_legs == 1 || f->follower >= 0 ? time_left_us(f) : 0);
}

/* ---- 5. Back on the request's shard ---- */

static bool is_enough(const struct rw_fetch *f)
{
    int64_t bytes = 0;
    for (int s = 0; s < f->fan.req->shard->broker->n_shards; s++)
        RW_FETCH_EACH (item, &f->fan.legs[s]) {
            /* min_bytes is not reached when whole batches only nearly fill the limits, and at the
             * end of a segment: waiting would not bring more. */
            if (item->more || rw_fetch_item_is_urgent(f, item))
                return true;
            bytes += (int64_t)item->range.n;
        }
    return bytes >= f->min_bytes;
}

static void keep_only_sizes(struct rw_fetch *f)
{
    int64_t bytes = 0;
    for (int s = 0; s < f->fan.req->shard->broker->n_shards; s++)
        RW_FETCH_EACH (item, &f->fan.legs[s]) {
            item->measured_to = item->readable;
            item->measured_bytes = (int64_t)item->range.n;
            bytes += item->measured_bytes;
            rw_fetch_item_drop_range(item);
        }
    atomic_store(&f->found, bytes);
}

static bool has_only_loads(const struct rw_fetch *f)
{
    bool any = false;
    for (int s = 0; s < f->fan.req->shard->broker->n_shards; s++)
        RW_FETCH_EACH (item, &f->fan.legs[s]) {
            if (item->range.n > 0)
                return false;
            any |= item->is_loading;
        }
    return any;
}

/* A client that does not want to wait expects records that exist all the same (KIP-405). */
static void wait_for_cold(struct rw_fetch *f)
{
    const struct rw_request *req = f->fan.req;
    const bool was_canceled = f->fan.given_up && rw_shard_now_us(req->shard) < f->deadline_us;
    if (f->waits_for_cold || was_canceled || time_left_us(f) > 0 || !has_only_loads(f))
        return;
    f->waits_for_cold = true;
    f->fan.given_up = false;
    f->min_bytes = 1;
    f->deadline_us = f->began_us + rw_api_config(req)->cold.fetch_wait_ms * 1000;
}

static void fetch_round_finished(struct rw_fan *fan)
{
    struct rw_fetch *f = RW_CONTAINER(fan, struct rw_fetch, fan);
    if (fan->req->shard->broker->bucket)
        wait_for_cold(f);
    int64_t left_us = time_left_us(f);
    if (left_us > 0 && !is_enough(f)) {
        keep_only_sizes(f);
        send_legs(f, left_us);
        return;
    }
    bool complete = rw_fetch_answer(f);
    if (f->session && f->is_streamed)
        ((struct rw_fetch_response *)fan->req->out)->waited_us =
            (int32_t)rw_min(rw_shard_now_us(fan->req->shard) - f->began_us, INT32_MAX);
    if (f->session)
        rw_fetch_session_leave(f, complete);
    rw_api_answer(fan->req, complete);
}
