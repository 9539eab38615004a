/*
 * Runs a follower's large appends past the page cache (log/write/direct.h): nobody will read them
 * soon, and new pages cost more CPU time than all else.
 *
 * Invariant: while p->direct is set the partition is held, does not serve as a leader, and its log
 * does not grow. The batches count only if the replica still follows in the same leader epoch when
 * they are written; otherwise they are cut off, as if they had never come.
 */
#include "broker/partition/partitions_private.h"

#include "base/mem.h"
#include "broker/metadata/view.h"
#include "log/write/direct.h"
#include "meta/log_topics.h"

struct rw_direct {
    struct rw_link link; /* in partitions.direct_spares */
    struct rw_partition_job job;
    struct rw_log_direct append;
    int32_t leader_epoch;
    bool has_markers;
    int code;
};

static struct rw_direct *direct_of(struct rw_partition_job *job)
{
    return RW_CONTAINER(job, struct rw_direct, job);
}

/* ---- memory: it is used again, because its pages are there already ---- */

static struct rw_direct *take_spare(struct rw_partitions *ps)
{
    struct rw_link *spare = rw_list_pop(&ps->direct_spares);
    if (spare)
        return RW_CONTAINER(spare, struct rw_direct, link);
    struct rw_direct *d = rw_zalloc(sizeof(*d));
    if (d)
        d->append.pool = &ps->shard->broker->store->pool;
    return d;
}

static void keep_spare(struct rw_partitions *ps, struct rw_direct *d)
{
    rw_list_insert_before(ps->direct_spares.next, &d->link);
    rw_tails_sweep_later(ps);
}

void rw_direct_free_spares(struct rw_partitions *ps)
{
    for (struct rw_link *it; (it = rw_list_pop(&ps->direct_spares));) {
        struct rw_direct *d = RW_CONTAINER(it, struct rw_direct, link);
        rw_log_direct_deinit(&d->append);
        rw_free(d);
    }
}

/* ---- the append ---- */

static void append_ended(struct rw_partition_job *job)
{
    struct rw_direct *d = direct_of(job);
    struct rw_partition *p = d->job.partition;
    const bool has_markers = d->has_markers;
    const size_t n = d->append.n;
    p->direct = NULL;
    p->direct_code = d->code;
    keep_spare(p->shard->partitions, d);
    if (!rw_partition_is_leaving(p)) {
        rw_partition_copied_directly(p, n, p->direct_code, has_markers);
        rw_partition_wake_for_log(p);
    }
}

static void undo_batches(struct rw_partition_job *job)
{
    rw_log_direct_undo(&direct_of(job)->append);
}

static bool still_follows(const struct rw_direct *d)
{
    const struct rw_partition *p = d->job.partition;
    return p->part.role == RW_PART_FOLLOWER && p->part.leader_epoch == d->leader_epoch &&
           !rw_partition_log_error(p);
}

static void batches_written(struct rw_partition_job *job)
{
    struct rw_direct *d = direct_of(job);
    const bool is_written = d->code == RW_OK;
    if (is_written)
        d->code = still_follows(d) ? rw_log_direct_commit(&d->append) : RW_E_CANCELED;
    if (is_written && d->code)
        rw_partition_run(job->partition, RW_JOB_SYNC, job, undo_batches, append_ended);
    else
        append_ended(job);
}

static void write_batches(struct rw_partition_job *job)
{
    struct rw_direct *d = direct_of(job);
    d->code = rw_log_direct_write(&d->append);
}

/* The cleaner, the indexer and consumers that read from followers want the pages. */
static bool is_worth_it(const struct rw_partition *p, size_t n)
{
    const struct rw_broker_config *config = rw_config_broker(p->shard->config);
    return (int64_t)n >= config->direct_bytes_min && p->part.durable_policy && !p->is_internal &&
           !p->config.log.cleanup_compact && p->config.search != RW_SEARCH_ON &&
           !p->search.is_logs && !config->replica_selector &&
           !rw_topic_has_logs_mark(rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id));
}

void rw_direct_spare_pages(struct rw_partition *p, size_t n)
{
    if (is_worth_it(p, n))
        rw_log_give_up_pages(p->log, n);
}

bool rw_partition_copy_directly(struct rw_partition *p, const uint8_t *batches, size_t n,
                                struct rw_copied kinds)
{
    struct rw_direct *d = is_worth_it(p, n) ? take_spare(p->shard->partitions) : NULL;
    if (!d)
        return false;
    if (!rw_log_direct_begin(&d->append, p->log, batches, n, rw_shard_wall_ms(p->shard))) {
        keep_spare(p->shard->partitions, d);
        return false;
    }
    d->leader_epoch = p->part.leader_epoch;
    d->has_markers = kinds.has_markers;
    p->direct = d;
    rw_partition_run(p, RW_JOB_SYNC, &d->job, write_batches, batches_written);
    return true;
}
