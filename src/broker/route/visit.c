/* See visit.h. */
#include "broker/route/visit.h"

#include "wire/error.h"

static void visit_returned(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_visit *v = RW_CONTAINER(m, struct rw_visit, msg);
    (void)s;
    v->done(v);
}

static void send_home(struct rw_visit *v, int16_t error)
{
    v->error = error;
    v->msg.run = visit_returned;
    rw_shard_send(v->origin, &v->msg);
}

void rw_visit_refuse(struct rw_shard *s, struct rw_visit *v, int16_t error)
{
    v->origin = s;
    send_home(v, error);
}

/* That a partition is not here says nothing of whether it exists: only the image can. */
void rw_visit_end(struct rw_visit *v, int16_t error)
{
    if (error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION)
        error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    send_home(v, error);
}

static void wait_ended(struct rw_waiter *w)
{
    struct rw_visit *v = RW_CONTAINER(w, struct rw_visit, waiter);
    rw_timer_stop(v->partition->shard->loop, &v->patience);
    rw_visit_end(v, w->error);
}

static void patience_ended(struct rw_timer *t)
{
    struct rw_visit *v = RW_CONTAINER(t, struct rw_visit, patience);
    if (!rw_partition_has_reached(v->partition, RW_MARK_DURABLE, v->waiter.offset)) {
        rw_timer_start_in(v->partition->shard->loop, t, RW_COMMIT_PATIENCE_MS * 1000L);
        return;
    }
    rw_list_remove(&v->waiter.link);
    rw_visit_end(v, RW_KERR_REQUEST_TIMED_OUT);
}

void rw_visit_await_commit(struct rw_visit *v, int64_t offset)
{
    struct rw_partition *p = v->partition;
    if (rw_partition_error(p) || rw_partition_has_reached(p, RW_MARK_COMMITTED, offset)) {
        rw_visit_end(v, rw_partition_error(p));
        return;
    }
    v->waiter = (struct rw_waiter){.offset = offset, .wake = wait_ended};
    v->patience = (struct rw_timer){.fire = patience_ended};
    rw_timer_start_in(p->shard->loop, &v->patience, RW_COMMIT_PATIENCE_MS * 1000L);
    rw_partition_wait(p, RW_MARK_COMMITTED, &v->waiter);
}

static void write_when_open(struct rw_waiter *w)
{
    struct rw_visit *v = RW_CONTAINER(w, struct rw_visit, waiter);
    struct rw_partition *p = v->partition;
    w->wake = write_when_open;
    if (rw_partition_is_recovering(p) || (!rw_partition_error(p) && rw_partition_is_resting(p)))
        rw_partition_wait_log(p, w);
    else if (rw_partition_error(p))
        rw_visit_end(v, rw_partition_error(p));
    else if (rw_partition_too_few_in_sync(p))
        rw_visit_end(v, RW_KERR_NOT_ENOUGH_REPLICAS);
    else
        v->write(v, p);
}

static void visit_arrived(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_visit *v = RW_CONTAINER(m, struct rw_visit, msg);
    v->partition = s->partitions ? rw_partition_find(s, v->topic_id, v->index) : NULL;
    if (v->partition)
        write_when_open(&v->waiter);
    else
        rw_visit_end(v, RW_KERR_NOT_LEADER_OR_FOLLOWER);
}

void rw_visit_begin(struct rw_shard *s, struct rw_visit *v)
{
    v->origin = s;
    v->msg.run = visit_arrived;
    rw_shard_send(s->broker->shards[rw_partition_shard(s->broker, v->topic_id, v->index)], &v->msg);
}
