/* See cohort.h. It only chooses the moment: the engine's flush decides what is durable. */
#include "lib/cohort.h"

int rollway_cohort_init(struct rollway_cohort *c, struct rw_sync *sync)
{
    *c = (struct rollway_cohort){0};
    int rc = sync->mutex_new(sync, &c->mutex);
    if (!rc)
        rc = sync->cond_new(sync, &c->complete);
    return rc ? rc : sync->cond_new(sync, &c->synced);
}

void rollway_cohort_deinit(struct rollway_cohort *c, struct rw_sync *sync)
{
    if (c->synced)
        sync->cond_free(sync, c->synced);
    if (c->complete)
        sync->cond_free(sync, c->complete);
    if (c->mutex)
        sync->mutex_free(sync, c->mutex);
}

/* The mutex is held, and released during the sync. */
static int lead(struct rollway_cohort *c, struct rollway_log *writer)
{
    struct rw_sync *sync = writer->env->sync;
    int64_t now = rw_mono_us(writer->env->clock);
    c->has_leader = true;
    for (const int64_t until = now + c->last_us / 2; c->waiting < c->expected && now < until;) {
        (void)sync->wait(sync, c->complete, c->mutex, until - now);
        now = rw_mono_us(writer->env->clock);
    }
    const int covered = c->waiting;
    c->waiting = 0;
    c->begun++;
    sync->unlock(sync, c->mutex);
    const int rc = rw_log_flush(writer->log, NULL);
    sync->lock(sync, c->mutex);
    c->last_us = rw_mono_us(writer->env->clock) - now;
    c->expected = covered + c->waiting;
    c->ended++;
    c->has_leader = false;
    return rc;
}

int rollway_cohort_sync(struct rollway_cohort *c, struct rollway_log *writer, int64_t offset)
{
    struct rw_sync *sync = writer->env->sync;
    sync->lock(sync, c->mutex);
    const uint64_t own = c->begun + 1;
    if (++c->waiting == c->expected)
        sync->broadcast(sync, c->complete);
    while (c->has_leader && c->ended < own)
        (void)sync->wait(sync, c->synced, c->mutex, -1);
    if (c->ended >= own) {
        sync->unlock(sync, c->mutex);
        return rw_log_durable(writer->log) > offset ? RW_OK : rw_log_flush(writer->log, NULL);
    }
    const int rc = lead(c, writer);
    sync->unlock(sync, c->mutex);
    sync->broadcast(sync, c->synced);
    return rc;
}
