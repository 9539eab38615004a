/*
 * Makes appends durable by group commit. While a sync runs on a worker, further requests only set a
 * flag. A partition's syncs start in the broker's rounds (sync_rounds.h).
 *
 * Invariant: a failed sync is never retried, because a second fsync would report success for lost
 * pages; the log goes offline. A sync that could not even start, for lack of descriptors or memory,
 * is retried on a timer without holding a worker.
 */
#include "broker/partition/flusher.h"

#include "base/assert.h"
#include "base/order.h"
#include "broker/connection/conn.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/store.h"
#include "broker/partition/sync_rounds.h"

#define AGAIN_US   (100 * 1000)
#define TELL_EVERY 100

static void sync_work(struct rw_job *job)
{
    struct rw_flusher *f = RW_CONTAINER(job, struct rw_flusher, job);
    f->bytes.syncing = atomic_load(&f->bytes.appended);
    f->code = rw_log_flush_now(f->log, &f->durable);
    f->ended_us = rw_mono_us(f->shard->env->clock);
}

static void sync_begin(struct rw_flusher *f)
{
    f->wanted = false;
    f->wanted_end = 0;
    f->running = true;
    f->began_us = rw_mono_us(f->shard->env->clock);
    if (f->rounds)
        rw_sync_rounds_join(f);
    else
        rw_shard_submit(f->shard, RW_JOB_SYNC, &f->job);
}

static bool may_go_on(const struct rw_flusher *f)
{
    return !f->canceled && !rw_log_state(f->log) && !f->shard->conns->stopping;
}

static void sync_finished(struct rw_flusher *f)
{
    int code = f->code;
    int64_t durable = f->durable;
    f->running = false;
    f->tries = 0;
    rw_metric_flush(f->shard->metrics, f->ended_us - f->began_us);
    rw_store_synced(f->shard->broker->store, f->began_us, f->ended_us);
    if (code) {
        rw_metric_add(f->shard->metrics, RW_METRIC_FLUSH_ERRORS, 1);
        rw_flusher_cancel(f);
        f->failed = true;
    } else if (f->wanted || f->wanted_end > durable) {
        rw_list_remove(&f->link);
        sync_begin(f);
        if (f->rounds) /* before the waiters are woken, so that the disk stays busy */
            rw_sync_rounds_submit_due(f->rounds, f->shard);
    }
    f->flushed(f, code, durable);
}

static void sync_retry(struct rw_timer *t)
{
    struct rw_flusher *f = RW_CONTAINER(t, struct rw_flusher, again);
    if (may_go_on(f))
        sync_begin(f);
    else
        sync_finished(f);
}

static void sync_done(struct rw_job *job)
{
    struct rw_flusher *f = RW_CONTAINER(job, struct rw_flusher, job);
    const int64_t gained = rw_max(f->bytes.syncing - f->bytes.durable, 0);
    f->bytes.synced = f->bytes.syncing;
    f->bytes.durable += gained;
    if (f->rounds)
        rw_sync_rounds_leave(f, gained);
    if (!f->code || !may_go_on(f)) {
        sync_finished(f);
        return;
    }
    if (f->tries++ % TELL_EVERY == 0)
        rw_diag(f->shard->env->diag, RW_WARN, "flush",
                "no open files or memory left to begin a sync: once more in a while",
                rw_kv_str("dir", rw_log_dir(f->log)), rw_kv_code("error", f->code));
    rw_timer_start_in(f->shard->loop, &f->again, AGAIN_US);
}

void rw_flusher_init(struct rw_flusher *f, struct rw_shard *s, struct rw_log *log,
                     void (*flushed)(struct rw_flusher *f, int code, int64_t durable))
{
    *f = (struct rw_flusher){.shard = s, .log = log, .flushed = flushed};
    f->job.work = sync_work;
    f->job.done = sync_done;
    f->again.fire = sync_retry;
    rw_list_init(&f->link);
    rw_list_init(&f->round.link);
}

void rw_flusher_request(struct rw_flusher *f)
{
    RW_ASSERT(!f->failed);
    if (f->wanted)
        return;
    f->wanted = true;
    if (!f->running)
        rw_list_push(&f->shard->flushes_due, &f->link);
}

void rw_flusher_request_below(struct rw_flusher *f, int64_t end)
{
    if (f->running)
        f->wanted_end = end;
    else
        rw_flusher_request(f);
}

bool rw_flusher_idle(const struct rw_flusher *f)
{
    return !f->running && !f->wanted;
}

void rw_flusher_cancel(struct rw_flusher *f)
{
    f->wanted = false;
    f->wanted_end = 0;
    f->canceled = true;
    rw_list_remove(&f->link);
}

bool rw_flushers_begin_due(struct rw_hook *h)
{
    struct rw_shard *s = RW_CONTAINER(h, struct rw_shard, flush_hook);
    struct rw_link *it;
    bool any = false;
    while ((it = rw_list_pop(&s->flushes_due))) {
        sync_begin(RW_CONTAINER(it, struct rw_flusher, link));
        any = true;
    }
    return any;
}
