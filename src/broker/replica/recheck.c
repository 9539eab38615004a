/*
 * After a crash a log is read only from its resume point on. While another replica leads, damage
 * below that is left to the scrubber. But when the controller compares the logs of replicas that
 * have all crashed, an intact one must win: so the rest is read before this one is reported.
 */
#include "broker/replica/replicas_private.h"

#include <inttypes.h>
#include "base/mem.h"
#include "broker/partition/troubles.h"
#include "log/scrub.h"

enum { STEP_BYTES = 16 << 20 };

struct recheck {
    struct rw_job job;
    struct rw_partition *partition;
    struct rw_scrub scrub;
    int64_t below;
    int code;
};

static void read_some(struct rw_job *job)
{
    struct recheck *c = RW_CONTAINER(job, struct recheck, job);
    struct rw_log *log = c->partition->log;
    c->code = rw_scrub_step(log, &c->scrub, c->below, STEP_BYTES);
    if (c->code == RW_E_CORRUPT && c->scrub.damage_below <= rw_log_start(log)) {
        rw_scrub_skip_damage(&c->scrub);
        c->code = 1;
    }
}

static void conclude(struct rw_partition *p, const struct recheck *c)
{
    if (c->code == RW_E_CORRUPT) {
        rw_partition_trouble_begin(p, RW_TROUBLE_LOG_DAMAGED, "at offset %" PRId64,
                                   c->scrub.offset);
        rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_HOLE_FOUND});
    } else if (c->code == RW_E_IO) {
        rw_partition_failed(p, c->code);
    }
    if (c->code <= 0 && c->code != RW_E_NOMEM)
        p->resume.unread.below = 0;
    if (!p->replica || !p->shard->replicas)
        return;
    rw_directories_check(p->replica);
    rw_log_reports_check(p->replica);
}

static void read_done(struct rw_job *job)
{
    struct recheck *c = RW_CONTAINER(job, struct recheck, job);
    struct rw_partition *p = c->partition;
    const bool is_leaving = rw_partition_is_leaving(p);
    if (c->code == 1 && !is_leaving && p->part.role == RW_PART_NONE && !p->files.to_cut) {
        rw_shard_submit(p->shard, RW_JOB_RECOVER, job);
        return;
    }
    p->resume.is_rechecking = false;
    if (!is_leaving)
        conclude(p, c);
    rw_scrub_deinit(&c->scrub);
    rw_free(c);
    (void)rw_partition_release(p);
}

bool rw_recheck_is_due(const struct rw_partition *p)
{
    const struct rw_unread *u = &p->resume.unread;
    return p->part.role == RW_PART_NONE && !p->part.has_hole && u->below > u->from &&
           u->below > p->part.local_start;
}

void rw_recheck_begin(struct rw_partition *p)
{
    const struct rw_unread *u = &p->resume.unread;
    struct recheck *c = p->resume.is_rechecking ? NULL : rw_alloc(sizeof(*c));
    if (!c)
        return; /* the next report tries again */
    *c = (struct recheck){.job = {.work = read_some, .done = read_done},
                          .partition = p,
                          .scrub.offset =
                              u->from > p->part.local_start ? u->from : p->part.local_start,
                          .below = u->below < p->part.end ? u->below : p->part.end};
    p->held++;
    p->resume.is_rechecking = true;
    rw_shard_submit(p->shard, RW_JOB_RECOVER, &c->job);
}
