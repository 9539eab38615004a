/*
 * Keeps the resume point (log/write/resume.h) of a growing log close to its end. A point is noted a
 * moment after it has become due, so that a burst gets one at its end and a stream ten a second.
 */
#include "broker/partition/partitions_private.h"

enum { NOTE_AFTER_US = 100000 };

static void partition_moved(struct rw_partition *p);

static void store_work(struct rw_partition_job *job)
{
    const struct rw_partition *p = job->partition;
    const int rc = rw_resume_store(p->log);
    if (rc)
        rw_diag(p->shard->env->diag, RW_DEBUG, "partition", "could not store a resume point",
                rw_kv_str("dir", p->dir), rw_kv_code("error", rc));
}

static void store_done(struct rw_partition_job *job)
{
    job->partition->resume.is_storing = false;
    partition_moved(job->partition);
}

static bool may_go_on(const struct rw_partition *p)
{
    return p->log && !p->resume.is_storing && !p->part.offline && !rw_partition_is_leaving(p);
}

static void take_step(struct rw_timer *t)
{
    struct rw_partition *p = RW_CONTAINER(t, struct rw_partition, resume.timer);
    if (!may_go_on(p) || rw_log_state(p->log))
        return;
    if (rw_resume_is_due(p->log))
        rw_resume_note(p->log);
    if (!rw_resume_is_ready(p->log))
        return;
    p->resume.is_storing = true;
    rw_partition_run(p, RW_JOB_BACKGROUND, &p->resume.job, store_work, store_done);
}

static void partition_moved(struct rw_partition *p)
{
    if (p->resume.timer.armed || !may_go_on(p))
        return;
    const bool is_ready = rw_resume_is_ready(p->log);
    if (!is_ready && !rw_resume_is_due(p->log))
        return;
    p->resume.timer.fire = take_step;
    rw_timer_start_in(p->shard->loop, &p->resume.timer, is_ready ? 0 : NOTE_AFTER_US);
}

const struct rw_partition_listener rw_resume_listener = {.moved = partition_moved};
