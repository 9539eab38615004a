/*
 * Whether the directories of deleted logs are gone. A topic that is made again has the names of the
 * old one's, and its partitions lie on other shards. So each shard counts the removals of topics,
 * and publishes up to which of them it has deleted everything.
 */
#include "broker/partition/partitions_private.h"

#include "base/mem.h"

#define POLL_US 2000

struct wait {
    struct rw_link link;
    uint64_t removals;
    struct rw_msg *then;
};

static bool all_shards_reached(const struct rw_broker *b, uint64_t removals)
{
    for (int i = 0; i < b->n_shards; i++)
        if (atomic_load(&b->store->tidy[i]) < removals)
            return false;
    return true;
}

/* A replica that moved away and came back has its predecessor on the same shard. */
bool rw_tidy_for(const struct rw_partition *p)
{
    const struct rw_partitions *ps = p->shard->partitions;
    return ps->deletion_rounds >= p->found.deletion_round &&
           all_shards_reached(p->shard->broker, p->found.removals);
}

static void answer_waits(struct rw_timer *t)
{
    struct rw_partitions *ps = RW_CONTAINER(t, struct rw_partitions, tidy_poll);
    RW_LIST_EACH_SAFE (it, next, &ps->tidy_waits) {
        struct wait *w = RW_CONTAINER(it, struct wait, link);
        if (!ps->stopped && !all_shards_reached(ps->shard->broker, w->removals)) {
            t->fire = answer_waits;
            rw_timer_start_in(ps->shard->loop, t, POLL_US);
            return;
        }
        rw_list_remove(it);
        rw_shard_send(ps->shard, w->then);
        rw_free(w);
    }
}

void rw_tidy_update(struct rw_partitions *ps)
{
    if (ps->deleting > 0)
        return;
    ps->deletion_rounds++;
    atomic_store(&ps->shard->broker->store->tidy[ps->shard->index],
                 ps->stopped ? UINT64_MAX : ps->removals);
    answer_waits(&ps->tidy_poll);
}

void rw_partitions_topics_removed(struct rw_shard *s)
{
    s->partitions->removals++;
    rw_tidy_update(s->partitions);
}

void rw_partitions_when_tidy(struct rw_shard *s, struct rw_msg *m)
{
    struct wait *w = s->partitions ? rw_alloc(sizeof(*w)) : NULL;
    if (!w) { /* the deletion is certain all the same */
        rw_shard_send(s, m);
        return;
    }
    *w = (struct wait){.removals = s->partitions->removals, .then = m};
    rw_list_push(&s->partitions->tidy_waits, &w->link);
    answer_waits(&s->partitions->tidy_poll);
}
