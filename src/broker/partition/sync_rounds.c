/* Runs part/sync_schedule.h and part/sync_policy.h for all shards. See sync_rounds.h. */
#include "broker/partition/sync_rounds.h"

#include "base/mem.h"
#include "base/order.h"
#include "config/threads.h"
#include "part/sync_schedule.h"

/* Only its shard uses it. */
struct shard_state {
    struct rw_sync_rounds *rounds;
    struct rw_shard *shard;
    struct rw_hook end_of_turn;
    struct rw_timer due; /* armed while any flusher of this shard is in the queue */
    bool has_changed;
    int64_t appended_bytes; /* not yet added to the schedule */
};

struct rw_sync_rounds {
    const struct rw_env *env;
    _Atomic enum rw_sync_target preferred; /* a copy of the policy's */
    struct rw_mutex *mutex;                /* guards all that follows, except `shards` */
    struct rw_sync_policy policy;
    struct rw_sync_schedule schedule;
    struct rw_link queue; /* flushers */
    int queued;
    struct shard_state shards[];
};

static void lock_rounds(struct rw_sync_rounds *r)
{
    r->env->sync->lock(r->env->sync, r->mutex);
}

static void unlock_rounds(struct rw_sync_rounds *r)
{
    atomic_store_explicit(&r->preferred, r->policy.preferred, memory_order_relaxed);
    r->env->sync->unlock(r->env->sync, r->mutex);
}

static struct rw_flusher *queued_flusher(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_flusher, round.link);
}

/* Moves the flushers that may start now to `starting`. Returns when to look at the others. */
static int64_t admit_queued(struct rw_sync_rounds *r, int most, struct rw_link *starting)
{
    int64_t due_us;
    if (r->queued == 0)
        return INT64_MAX;
    const int64_t now_us = rw_mono_us(r->env->clock);
    const int n =
        rw_sync_schedule_start(&r->schedule, &r->policy, r->queued, most, now_us, &due_us);
    for (int i = 0; i < n; i++) {
        struct rw_link *link = rw_list_pop(&r->queue);
        queued_flusher(link)->round.number = r->schedule.number;
        queued_flusher(link)->round.submitted_us = now_us;
        rw_list_push(starting, link);
    }
    r->queued -= n;
    return r->queued > 0 ? due_us : INT64_MAX;
}

void rw_sync_rounds_submit_due(struct rw_sync_rounds *r, struct rw_shard *s)
{
    struct shard_state *own = &r->shards[s->index];
    /* The journal and the metadata log use the same workers, and should find one free. */
    const int most = (int)rw_max(rw_config_threads(s->config, RW_THREADS_SYNC) * 7 / 8, 1);
    struct rw_link starting;
    rw_list_init(&starting);
    lock_rounds(r);
    r->schedule.appended_bytes += own->appended_bytes;
    const int64_t due_us = admit_queued(r, most, &starting);
    unlock_rounds(r);
    own->has_changed = false;
    own->appended_bytes = 0;
    for (struct rw_link *it; (it = rw_list_pop(&starting));)
        rw_shard_submit(queued_flusher(it)->shard, RW_JOB_SYNC, &queued_flusher(it)->job);
    if (due_us < INT64_MAX)
        rw_timer_start_at(s->loop, &own->due, due_us);
    else
        rw_timer_stop(s->loop, &own->due);
}

static bool start_due_syncs(struct rw_hook *h)
{
    struct shard_state *own = RW_CONTAINER(h, struct shard_state, end_of_turn);
    if (own->has_changed)
        rw_sync_rounds_submit_due(own->rounds, own->shard);
    return false;
}

static void round_is_due(struct rw_timer *t)
{
    RW_CONTAINER(t, struct shard_state, due)->has_changed = true;
}

void rw_sync_rounds_note_append(struct rw_flusher *f, int64_t bytes)
{
    struct shard_state *own = &f->rounds->shards[f->shard->index];
    own->appended_bytes += bytes;
    own->has_changed |= f->running;
}

void rw_sync_rounds_join(struct rw_flusher *f)
{
    struct rw_sync_rounds *r = f->rounds;
    r->shards[f->shard->index].has_changed = true;
    lock_rounds(r);
    rw_list_push(&r->queue, &f->round.link);
    r->queued++;
    unlock_rounds(r);
}

void rw_sync_rounds_leave(struct rw_flusher *f, int64_t bytes)
{
    struct rw_sync_rounds *r = f->rounds;
    r->shards[f->shard->index].has_changed = true;
    lock_rounds(r);
    rw_sync_schedule_end(&r->schedule, &r->policy, f->round.number,
                         (struct rw_sync_round){bytes, f->ended_us - f->round.submitted_us},
                         rw_mono_us(r->env->clock));
    unlock_rounds(r);
}

void rw_sync_rounds_note_journal(struct rw_sync_rounds *r, struct rw_sync_round round)
{
    lock_rounds(r);
    rw_sync_policy_note(&r->policy, RW_SYNC_JOURNAL, round);
    unlock_rounds(r);
}

enum rw_sync_target rw_sync_rounds_preferred(const struct rw_sync_rounds *r)
{
    return atomic_load_explicit(&r->preferred, memory_order_relaxed);
}

/* ---- start and stop ---- */

struct rw_sync_rounds *rw_sync_rounds_new(const struct rw_broker *b)
{
    struct rw_sync_rounds *r = rw_zalloc(sizeof(*r) + (size_t)b->n_shards * sizeof(r->shards[0]));
    if (!r || b->env->sync->mutex_new(b->env->sync, &r->mutex)) {
        rw_free(r);
        return NULL;
    }
    r->env = b->env;
    r->policy = rw_sync_policy_new();
    r->preferred = r->policy.preferred;
    rw_list_init(&r->queue);
    return r;
}

void rw_sync_rounds_free(struct rw_sync_rounds *r)
{
    if (!r)
        return;
    r->env->sync->mutex_free(r->env->sync, r->mutex);
    rw_free(r);
}

void rw_sync_rounds_start(struct rw_sync_rounds *r, struct rw_shard *s)
{
    struct shard_state *own = &r->shards[s->index];
    *own = (struct shard_state){
        .rounds = r, .shard = s, .end_of_turn.run = start_due_syncs, .due.fire = round_is_due};
    rw_loop_hook_add(s->loop, &own->end_of_turn);
}

void rw_sync_rounds_stop(struct rw_sync_rounds *r, struct rw_shard *s)
{
    struct shard_state *own = &r->shards[s->index];
    rw_loop_hook_remove(s->loop, &own->end_of_turn);
    rw_timer_stop(s->loop, &own->due);
}
