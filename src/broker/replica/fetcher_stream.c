/*
 * A follower's side of streamed replication; broker/api/fetch_stream.c is the leader's.
 *
 * The leader sends on from where its last answer ended. A member that does not take a row, or has
 * other news, has left the stream: it takes no more rows until a fetch has named it again, and only
 * those that answer this fetch or a later one.
 */
#include "broker/replica/fetcher.h"

#include "base/order.h"
#include "wire/error.h"

bool rw_stream_is_on(const struct rw_fetcher *f)
{
    return f && f->streams;
}

bool rw_stream_has(const struct rw_replica *r)
{
    return rw_stream_is_on(r->fetcher) && r->in_session && rw_list_empty(&r->changed) &&
           r->told_epoch == r->partition->part.leader_epoch && !r->told_must_agree;
}

/* ---- records ---- */

static bool may_take(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    const bool continues = !row->error_code && row->diverging_epoch.end_offset < 0;
    if (!rw_list_empty(&r->changed))
        return false;
    /* A row that was missed would look like a gap of compaction. */
    if (row->records.n > 0 && row->from_offset != rw_max(r->told_end, r->follower.fetch_from))
        return false;
    if (!continues || !rw_stream_has(r))
        return rw_copy_prepare_fetch(r);
    return rw_copy_step(r, (struct rw_follower_event){.kind = RW_FOLLOWER_SENT_ON}) ==
           RW_FOLLOWER_TAKE;
}

bool rw_stream_take(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    if (!may_take(r, row))
        return false;
    rw_copy_take(r, row);
    if (row->records.n == 0)
        return true;
    r->told_end = row->next_offset;
    return r->told_end == r->partition->part.end;
}

/* ---- acknowledgements ---- */

static void acknowledge_soon(struct rw_replica *r)
{
    if (rw_list_empty(&r->acknowledging))
        rw_list_push(&r->fetcher->acknowledging, &r->acknowledging);
    rw_fetcher_look_soon(r->fetcher);
}

static void sync_ended(struct rw_waiter *w)
{
    acknowledge_soon(RW_CONTAINER(w, struct rw_replica, for_sync));
}

/* False: all is durable. */
static bool wait_for_next_sync(struct rw_replica *r)
{
    struct rw_partition *p = r->partition;
    const int64_t durable = rw_part_mark(&p->part, RW_MARK_DURABLE);
    if (durable < p->part.end && rw_list_empty(&r->for_sync.link)) {
        r->for_sync.wake = sync_ended;
        r->for_sync.offset = durable + 1;
        rw_partition_wait(p, RW_MARK_DURABLE, &r->for_sync);
    }
    return durable < p->part.end;
}

void rw_stream_watch_sync(struct rw_replica *r)
{
    r->fetcher->has_taken_records = true;
    if (!wait_for_next_sync(r))
        acknowledge_soon(r);
}

/* False: no memory. */
static bool add_acknowledgements(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    size_t n = 1;
    RW_LIST_EACH (it, &f->acknowledging)
        n++;
    q->acknowledged = rw_arena_array(&f->arena, n, sizeof(*q->acknowledged));
    for (struct rw_link *it; q->acknowledged && (it = rw_list_pop(&f->acknowledging));) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, acknowledging);
        const struct rw_partition *p = r->partition;
        if (rw_copy_step(r, (struct rw_follower_event){.kind = RW_FOLLOWER_SYNCED}) !=
            RW_FOLLOWER_ACKNOWLEDGE)
            continue;
        q->acknowledged[q->n_acknowledged++] = (struct rw_fetch_request_acknowledgement){
            .topic_id = p->topic_id,
            .partition = p->index,
            .leader_epoch = p->part.leader_epoch,
            .copy_number = r->copy_number,
            .durable_offset = rw_part_mark(&p->part, RW_MARK_DURABLE)};
        (void)wait_for_next_sync(r);
    }
    return q->acknowledged != NULL;
}

/* ---- the window ---- */

/* Names end the wait of all fetches before them, and do not wait either. */
static int64_t count_waiting(const struct rw_fetcher *f)
{
    return f->n_sent - rw_max(f->n_answered, f->last_naming);
}

static bool has_room(const struct rw_fetcher *f)
{
    return f->n_sent - f->n_answered < RW_STREAM_FETCHES_MAX - 1; /* and a nudge */
}

/* False: the stream has failed. */
static bool send_next(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    const bool has_names = q->n_topics > 0 || q->n_forgotten_topics_data > 0;
    q->max_wait_ms =
        has_names ? 0 : (int32_t)rw_config_broker(f->shard->config)->replica_fetch_wait_ms;
    if (has_names)
        f->last_naming = f->n_sent + 1;
    return rw_fetcher_send(f, q);
}

void rw_stream_go_on(struct rw_fetcher *f)
{
    struct rw_fetch_request q = rw_fetcher_blank_request(f);
    const bool may_name = f->n_answered >= f->last_naming;
    rw_timer_stop(f->shard->loop, &f->patience);
    if (!has_room(f) || !rw_fetcher_aim(f))
        return;
    if (!rw_list_empty(&f->lost)) { /* only a round can ask for their starts */
        rw_fetcher_fail(f, RW_OK, RW_KERR_OFFSET_OUT_OF_RANGE);
        return;
    }
    if (!add_acknowledgements(f, &q) || (may_name && !rw_fetcher_name_members(f, &q))) {
        rw_fetcher_fail(f, RW_E_NOMEM, RW_KERR_NONE);
        return;
    }
    bool has_news = q.n_acknowledged > 0 || q.n_topics > 0 || q.n_forgotten_topics_data > 0;
    while ((has_news || count_waiting(f) < f->window.fetches) && has_room(f) && send_next(f, &q)) {
        has_news = false;
        q = rw_fetcher_blank_request(f);
    }
}
