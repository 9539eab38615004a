/*
 * A follower names its log start to the leader only when that is on disk. DeleteRecords is answered
 * after that, so the records stay deleted whichever replica leads after a crash. All followers of a
 * shard share one write of the checkpoint.
 */
#include "broker/replica/replicas_private.h"

#include "base/mem.h"
#include "broker/partition/checkpoint.h"
#include "broker/partition/shared_start.h"

enum { AGAIN_US = 1000000 };

/* It outlives the shard's replicas when they stop during a write. */
struct rw_starts {
    struct rw_shard *shard; /* NULL: stopped */
    struct rw_link due, writing;
    struct rw_timer timer;
    struct rw_checkpoint_wait wait;
    bool is_writing;
};

static void starts_written(struct rw_checkpoint_wait *w)
{
    struct rw_starts *s = RW_CONTAINER(w, struct rw_starts, wait);
    s->is_writing = false;
    if (!s->shard) {
        rw_free(s);
        return;
    }
    if (w->code)
        rw_list_push_all(&s->due, &s->writing);
    for (struct rw_link *it; (it = rw_list_pop(&s->writing));) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, storing);
        r->stored_start = r->storing_start;
        if (r->fetcher)
            rw_fetcher_changed(r);
    }
    if (!rw_list_empty(&s->due))
        rw_timer_start_in(s->shard->loop, &s->timer, w->code ? AGAIN_US : 0);
}

static void write_starts(struct rw_timer *t)
{
    struct rw_starts *s = RW_CONTAINER(t, struct rw_starts, timer);
    RW_LIST_EACH (it, &s->due) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, storing);
        r->storing_start = rw_shared_start(r->partition);
    }
    rw_list_push_all(&s->writing, &s->due);
    s->is_writing = true;
    rw_checkpoint_starts(s->shard, &s->wait);
}

int64_t rw_starts_stored(struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    struct rw_starts *s = p->shard->replicas->starts;
    if (r->stored_start >= rw_shared_start(p))
        return rw_shared_start(p);
    if (rw_list_empty(&r->storing))
        rw_list_push(&s->due, &r->storing);
    if (!s->is_writing && !s->timer.armed)
        rw_timer_start_in(s->shard->loop, &s->timer, 0);
    return r->stored_start;
}

struct rw_starts *rw_starts_new(struct rw_shard *shard)
{
    struct rw_starts *s = rw_alloc(sizeof(*s));
    if (!s)
        return NULL;
    *s =
        (struct rw_starts){.shard = shard, .timer.fire = write_starts, .wait.done = starts_written};
    rw_list_init(&s->due);
    rw_list_init(&s->writing);
    return s;
}

void rw_starts_free(struct rw_starts *s)
{
    if (!s)
        return;
    rw_timer_stop(s->shard->loop, &s->timer);
    s->shard = NULL;
    if (!s->is_writing)
        rw_free(s);
}
