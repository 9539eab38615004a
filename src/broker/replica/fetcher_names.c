/* What a fetch says of its members: see fetcher.h. */
#include "broker/replica/fetcher.h"

struct rw_fetch_request rw_fetcher_blank_request(const struct rw_fetcher *f)
{
    struct rw_fetch_request q;
    rw_fetch_request_init(&q);
    q.replica_state.replica_id = f->shard->replicas->self;
    q.replica_state.replica_epoch = f->shard->view->broker_epoch;
    return q;
}

/* An epoch above the leader's is corrupt, and the leader would reject it. Once that leader has
 * compared the logs, this one is a prefix of the leader's and needs no further check. */
static int32_t last_fetched_epoch(const struct rw_partition *p)
{
    const struct rw_part *part = &p->part;
    const int32_t epoch = part->local_start < part->end ? rw_partition_latest_epoch(p) : -1;
    return epoch > part->leader_epoch && part->told_epoch == part->leader_epoch ? -1 : epoch;
}

static void name_position(struct rw_replica *r, struct rw_fetch_request *q,
                          struct rw_fetch_request_partition *row)
{
    const struct rw_partition *p = r->partition;
    rw_fetch_request_partition_init(row);
    row->partition = p->index;
    row->current_leader_epoch = r->told_epoch = p->part.leader_epoch;
    r->told_end = p->part.end;
    r->named_in = r->fetcher->n_sent + 1;
    row->fetch_offset = r->follower.fetch_from > p->part.end ? r->follower.fetch_from : p->part.end;
    row->copy_number = r->copy_number;
    row->must_agree = r->told_must_agree = p->part.must_agree;
    row->last_fetched_epoch = last_fetched_epoch(p);
    row->log_start_offset = rw_starts_stored(r);
    row->partition_max_bytes = (int32_t)rw_config_broker(p->shard->config)->replica_fetch_bytes;
    if (!rw_list_empty(&r->throttled) ||
        (p->part.local_start == p->part.end && rw_throttle_holds_self(r->partition)))
        row->partition_max_bytes =
            rw_throttle_portion(p->shard, RW_THROTTLE_FOLLOWER, row->partition_max_bytes);
    r->in_session = true;
    if (q->n_topics == 0 || !rw_uuid_eq(q->topics[q->n_topics - 1].topic_id, p->topic_id)) {
        rw_fetch_request_topic_init(&q->topics[q->n_topics]);
        q->topics[q->n_topics].topic_id = p->topic_id;
        q->topics[q->n_topics++].partitions = row;
    }
    q->topics[q->n_topics - 1].n_partitions++;
}

/* While the broker is over its rate, the throttled members stay out of the session. */
static void hold_throttled(struct rw_fetcher *f)
{
    const int64_t us =
        rw_list_empty(&f->throttled) ? 0 : rw_throttle_wait_us(f->shard, RW_THROTTLE_FOLLOWER);
    if (us == 0)
        return;
    RW_LIST_EACH (it, &f->throttled) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, throttled);
        if (r->pause.armed || !rw_throttle_holds_self(r->partition))
            continue;
        rw_copy_pause(r, us);
        if (rw_list_empty(&r->changed))
            rw_list_push(&f->changed, &r->changed);
    }
}

static bool name_changed(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    size_t n = 1;
    RW_LIST_EACH (it, &f->changed)
        n++;
    struct rw_fetch_request_partition *row = rw_arena_array(&f->arena, n, sizeof(*row));
    q->topics = rw_arena_array(&f->arena, n, sizeof(*q->topics));
    if (!row || !q->topics)
        return false;
    for (struct rw_link *it; --n > 0 && (it = rw_list_pop(&f->changed));) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, changed);
        /* It moves only while no request with names is under way: that could undo what the next
         * fetcher says. */
        if (!rw_copy_prepare_fetch(r))
            rw_fetcher_leave_session(f, r);
        else if (!rw_fetcher_pass_on(r))
            name_position(r, q, row++);
    }
    return true;
}

static bool name_departed(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    q->forgotten_topics_data =
        rw_arena_array(&f->arena, f->n_departed + 1, sizeof(*q->forgotten_topics_data));
    for (size_t i = 0; q->forgotten_topics_data && i < f->n_departed; i++) {
        struct rw_departed *d = &f->departed[i];
        const struct rw_partition *p = rw_partition_find(f->shard, d->topic_id, d->index);
        if (p && p->replica && p->replica->fetcher == f && p->replica->in_session)
            continue; /* it has come back */
        struct rw_fetch_request_forgotten_topic *t =
            &q->forgotten_topics_data[q->n_forgotten_topics_data++];
        rw_fetch_request_forgotten_topic_init(t);
        t->topic_id = d->topic_id;
        t->partitions = &d->index;
        t->n_partitions = 1;
    }
    f->n_departed = 0;
    return q->forgotten_topics_data != NULL;
}

static void begin_session(struct rw_fetcher *f)
{
    f->n_departed = 0;
    RW_LIST_EACH (it, &f->members) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, member);
        r->in_session = false;
        if (rw_list_empty(&r->changed))
            rw_list_push(&f->changed, &r->changed);
    }
}

bool rw_fetcher_name_members(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    if (f->session_epoch == 0)
        begin_session(f);
    hold_throttled(f);
    return name_changed(f, q) && name_departed(f, q);
}
