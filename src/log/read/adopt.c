/*
 * Adoption gives entries to the batches of an open log that have none: those of another program or
 * an earlier release, and those whose entries are corrupt. A broker adopts a segment when its
 * scrubber or the first reader comes to it.
 */
#include "log/read/walk.h"

/* False: there is nothing to do, or no way to do it. */
static bool begin_adoption(struct rw_walk *w, bool only_old)
{
    struct rw_log *log = w->log;
    struct rw_segment *s = w->segment;
    rw_log_lock(log);
    while (s->adoption == RW_ADOPTION_RUNNING)
        (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex, -1);
    const bool is_due = s->adoption == RW_ADOPTION_POSSIBLE && !log->read_only &&
                        !(only_old && s->batches.is_complete);
    if (is_due)
        s->adoption = RW_ADOPTION_RUNNING;
    w->size = s->size;
    w->below = s->sealed ? s->next_base : INT64_MAX;
    rw_log_unlock(log);
    return is_due;
}

/* The closing entry declares the index complete, so the breaks must be durable before it is. */
static int store_entries(struct rw_log *log, struct rw_segment *s)
{
    int rc = rw_batch_index_write(log, s);
    if (!rc && ((rc = rw_batch_index_sync_breaks(log, s)) != RW_OK ||
                (rc = rw_batch_index_sync(log, s)) != RW_OK))
        rc = rw_log_fail(log, rc, "syncing a batch index", s->base);
    return rc ? rc : rw_log_sync_directory(log);
}

int rw_log_adopt(struct rw_log *log, struct rw_segment *s, bool only_old)
{
    struct rw_walk w = {.log = log, .segment = s, .mode = RW_WALK_ADOPT, .mark = INT64_MAX};
    if (rw_log_state(log) || !begin_adoption(&w, only_old))
        return RW_OK;
    int rc = rw_walk_begin(&w, 0);
    while (!rc && (rc = rw_walk_next(&w)) == 1)
        rc = RW_OK;
    rw_walk_deinit(&w);
    if (!rc)
        rc = store_entries(log, s);
    rw_log_lock(log);
    s->batches.is_complete |= rc == RW_OK;
    s->adoption =
        rc == RW_E_FULL || w.lacks_slots || w.is_lost ? RW_ADOPTION_FAILED : RW_ADOPTION_POSSIBLE;
    log->env->sync->broadcast(log->env->sync, log->flushed);
    rw_log_unlock(log);
    if (!rc)
        rw_log_note_adopted(log);
    return rc == RW_E_FULL ? RW_OK : rc; /* the headers must still ascend (scan.c) */
}
