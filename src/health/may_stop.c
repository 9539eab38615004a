/* See may_stop.h. */
#include "health/may_stop.h"

#include "base/assert.h"
#include "base/order.h"

/* The leader also notes a fetch when it answers one that it has held, whose sender may be gone. */
enum { HELD_MS = 600 };

static bool has_fetched_again(const struct rw_stop_facts *f, const struct rw_quorum_member *m)
{
    return m->silent_ms >= 0 && m->silent_ms + HELD_MS <= f->waited_us / 1000 && m->lag >= 0 &&
           f->quorum.committed - m->lag >= f->committed;
}

bool rw_stop_has_heard(const struct rw_stop_facts *f, int32_t node)
{
    for (int32_t i = 0; i < f->quorum.n; i++)
        if (f->quorum.members[i].id == node && has_fetched_again(f, &f->quorum.members[i]))
            return true;
    return false;
}

void rw_stop_judge_quorum(const struct rw_stop_facts *f, struct rw_stop_verdict *v)
{
    int32_t others = 0;
    RW_ASSERT(f->committed > 0);
    v->voters = v->voters_left = 0;
    for (int32_t i = 0; i < f->quorum.n; i++) {
        const struct rw_quorum_member *m = &f->quorum.members[i];
        v->is_member |= m->id == f->node;
        v->voters += m->is_voter;
        others += m->is_voter && m->id != f->node;
        v->voters_left += m->is_voter && m->id != f->node && has_fetched_again(f, m);
    }
    v->voters_needed = v->voters / 2 + 1;
    v->is_quorum_unavoidable = v->voters_left == others && others < v->voters_needed;
}

static bool can_write(const struct rw_stop_facts *f, int32_t id)
{
    const struct rw_health_broker *b = rw_health_broker(&f->cluster, id);
    return b && b->told && !b->is_stranger && !b->is_fenced && rw_stop_has_heard(f, id) &&
           !rw_health_has_trouble(b->told, id, "disk_full") &&
           !rw_health_has_trouble(b->told, id, "sync_overdue") &&
           !rw_health_has_trouble(b->told, id, "shard_hangs");
}

/* A node that is out of sync is needed too if the others are too few: it may be the first back. */
static void judge_partition(const struct rw_stop_facts *f, const struct rw_health_topic *t,
                            int32_t index, struct rw_stop_verdict *v)
{
    const struct rw_meta_partition *p = &t->partitions[index];
    int32_t holders = 0, left = 0;
    if (!rw_meta_has_id(p->replicas, p->n_replicas, f->node))
        return;
    v->is_member = true;
    for (int32_t i = 0; i < p->n_replicas; i++)
        holders += !rw_meta_has_id(p->adding, p->n_adding, p->replicas[i]);
    for (int32_t i = 0; i < p->n_isr; i++)
        left += p->isr[i] != f->node && can_write(f, p->isr[i]);
    const int32_t needed = (int32_t)rw_min(t->in_sync_min, holders);
    if (left < needed)
        v->partitions[v->n_partitions++] =
            (struct rw_stopped_partition){t->name, index, left, needed, left == p->n_replicas - 1};
}

int rw_stop_judge(const struct rw_stop_facts *f, struct rw_arena *arena, struct rw_stop_verdict *v)
{
    size_t n = 1;
    for (int32_t i = 0; i < f->cluster.n_topics; i++)
        n += (size_t)f->cluster.topics[i].n_partitions;
    if (!(v->partitions = rw_arena_array(arena, n, sizeof(*v->partitions))))
        return RW_E_NOMEM;
    v->n_partitions = 0;
    v->is_member = rw_health_broker(&f->cluster, f->node) != NULL;
    rw_stop_judge_quorum(f, v);
    for (int32_t i = 0; i < f->cluster.n_topics; i++)
        for (int32_t k = 0; k < f->cluster.topics[i].n_partitions; k++)
            judge_partition(f, &f->cluster.topics[i], k, v);
    return RW_OK;
}

bool rw_stop_is_allowed(const struct rw_stop_verdict *v, bool accepts_unavoidable)
{
    if (v->doubt)
        return false;
    for (int32_t i = 0; i < v->n_partitions; i++)
        if (!(accepts_unavoidable && v->partitions[i].is_unavoidable))
            return false;
    return v->voters_left >= v->voters_needed || (accepts_unavoidable && v->is_quorum_unavoidable);
}

bool rw_stop_has_unavoidable(const struct rw_stop_verdict *v)
{
    bool has = v->is_quorum_unavoidable;
    for (int32_t i = 0; i < v->n_partitions; i++)
        has |= v->partitions[i].is_unavoidable;
    return has && !v->doubt;
}
