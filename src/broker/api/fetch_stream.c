/*
 * A leader's side of streamed replication (docs/internals/design/replication.md).
 *
 * A follower leaves a `window` of requests in its session. They are answered in turn, and each
 * answer continues the one before it. So the offset from which a partition is sent vouches for
 * nothing: only one that the follower has named does, or one that it has `acknowledged`.
 * Acknowledgements count when they arrive, ahead of the requests that wait.
 */
#include "base/mem.h"
#include "broker/api/fetch.h"
#include "part/window.h"

/* On their way to the partitions of one shard. */
struct acknowledgements {
    struct rw_msg msg;
    int32_t follower, n;
    int64_t follower_epoch;
    struct rw_fetch_request_acknowledgement rows[];
};

/* It only ever adds to what a fetch has said of the same log: one from a connection that was given
 * up can arrive late. */
static void count_acknowledgement(struct rw_shard *owner, int32_t follower, int64_t follower_epoch,
                                  const struct rw_fetch_request_acknowledgement *row)
{
    struct rw_fan_item item = {
        .topic_id = row->topic_id, .index = row->partition, .leader_epoch = row->leader_epoch};
    if (row->leader_epoch < 0 || !rw_fan_resolve(owner, &item))
        return; /* the stream tells the follower why */
    const struct rw_part_follower *known = rw_isr_follower(&item.partition->part.isr, follower);
    if (known && known->broker_epoch == follower_epoch && known->copy_number == row->copy_number &&
        known->end < row->durable_offset)
        (void)rw_partition_follower_fetched(item.partition, follower, follower_epoch,
                                            row->copy_number, row->durable_offset, known->start);
}

static void acknowledgements_arrived(struct rw_shard *owner, struct rw_msg *m)
{
    struct acknowledgements *a = RW_CONTAINER(m, struct acknowledgements, msg);
    for (int32_t i = 0; i < a->n && owner->partitions; i++) /* no request holds up its stop */
        count_acknowledgement(owner, a->follower, a->follower_epoch, &a->rows[i]);
    rw_free(a);
}

static bool is_for(const struct rw_shard *owner, const struct rw_fetch_request_acknowledgement *row)
{
    return rw_partition_shard(owner->broker, row->topic_id, row->partition) == owner->index;
}

/* False: no memory. */
static bool send_acknowledgements(const struct rw_fetch *f, struct rw_shard *owner)
{
    const struct rw_fetch_request *in = f->fan.req->in;
    size_t n = 0;
    for (int32_t i = 0; i < in->n_acknowledged; i++)
        n += is_for(owner, &in->acknowledged[i]);
    if (n == 0)
        return true;
    struct acknowledgements *a = rw_alloc(sizeof(*a) + n * sizeof(a->rows[0]));
    if (!a)
        return false;
    *a = (struct acknowledgements){.msg.run = acknowledgements_arrived,
                                   .follower = f->follower,
                                   .follower_epoch = f->follower_epoch};
    for (int32_t i = 0; i < in->n_acknowledged; i++)
        if (is_for(owner, &in->acknowledged[i]))
            a->rows[a->n++] = in->acknowledged[i];
    rw_shard_send(owner, &a->msg);
    return true;
}

bool rw_fetch_stream_enter(struct rw_fetch *f)
{
    const struct rw_request *req = f->fan.req;
    const struct rw_fetch_request *in = req->in;
    const struct rw_broker *b = req->shard->broker;
    /* A connection that is full of requests is not read, and neither are its acknowledgements. */
    f->is_streamed =
        in->window > 0 && req->shard->conns->limits->in_flight_max >= RW_STREAM_FETCHES_MAX;
    if (!f->is_streamed)
        return true;
    for (int i = 0; i < b->n_owners; i++)
        if (!send_acknowledgements(f, b->shards[i]))
            return false;
    const bool has_names = in->n_topics > 0 || in->n_forgotten_topics_data > 0;
    rw_fetch_session_keep_waiting(req->conn, has_names ? 0 : in->window - 1);
    return true;
}

/* The log cannot diverge from what it has sent while the leader epoch lasts. */
void rw_fetch_stream_advance(struct rw_fetch_item *item, int64_t next_offset)
{
    item->row->from_offset = item->offset;
    item->row->next_offset = item->offset = next_offset;
    item->last_epoch = -1;
}
