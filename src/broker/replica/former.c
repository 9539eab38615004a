/* Deletes a replica's former copy (log/repair/reopen.h) when the new one is whole. */
#include "broker/replica/replicas_private.h"

#include "base/mem.h"
#include "broker/partition/shared_start.h"
#include "log/repair/reopen.h"

struct removal {
    struct rw_partition_job job;
    int32_t unclean_epoch;
    struct rw_range not_copied; /* nobody deleted them for all, but the new log starts later */
    int code;
};

static void remove_former(struct rw_partition_job *job)
{
    struct removal *r = RW_CONTAINER(job, struct removal, job);
    const struct rw_partition *p = job->partition;
    r->code =
        rw_log_remove_former(p->shard->env, p->dir, p->topic_id, r->unclean_epoch, r->not_copied);
}

static void former_removed(struct rw_partition_job *job)
{
    struct removal *r = RW_CONTAINER(job, struct removal, job);
    const struct rw_partition *p = job->partition;
    if (r->code) /* health shows the directory, and the next open tries again */
        rw_diag(p->shard->env->diag, RW_WARN, "replica", "cannot delete the former copy of a log",
                rw_kv_str("dir", p->dir), rw_kv_code("error", r->code));
    rw_free(r);
}

/* One that has begun anew within the in-sync set may not have been taken out of it yet. */
static bool is_whole(const struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    const struct rw_part *part = &p->part;
    const bool has_all = part->role == RW_PART_LEADER
                             ? rw_part_knows_high_watermark(part)
                             : part->role == RW_PART_FOLLOWER &&
                                   part->told_epoch == part->leader_epoch &&
                                   rw_part_mark(part, RW_MARK_DURABLE) >= r->leaders_high_watermark;
    return has_all && r->fitness.is_in_sync && !part->is_outside && !rw_partition_log_error(p) &&
           !rw_part_is_short(part) && !part->has_hole && !p->damage.repair;
}

void rw_former_check(struct rw_replica *replica)
{
    struct rw_partition *p = replica->partition;
    if (!p->damage.has_former || !is_whole(replica))
        return;
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    struct removal *r = m ? rw_alloc(sizeof(*r)) : NULL;
    if (!r)
        return;
    r->unclean_epoch = m->unclean_epoch;
    r->not_copied = (struct rw_range){rw_shared_start(p), p->part.start};
    p->damage.has_former = false;
    rw_partition_run(p, RW_JOB_BACKGROUND, &r->job, remove_former, former_removed);
}
