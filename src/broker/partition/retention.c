/*
 * Runs retention every log.retention.check.interval.ms, and at once when a log exceeds its size
 * limit, since a fast producer could fill the disk within one interval. The shard chooses the
 * segments; jobs read timestamps and delete files.
 *
 * Only a leader decides what goes, and for its age only what is old by another broker's clock too
 * (clocks.h). The other replicas delete what lies below the log start that the leader tells them.
 * The exception are topics that delete early (early_deletion.c). Their leader may lack the oldest
 * records, so their followers apply retention too.
 *
 * Of a tiered partition, retention.* gives up rows first and segments after them. Each replica also
 * drops the segments that the bucket has, by local.retention.*, which leaves the start where it is.
 */
#include "broker/partition/partitions_private.h"

#include <inttypes.h>
#include "base/order.h"
#include "broker/metadata/view.h"
#include "broker/partition/cold.h"
#include "broker/partition/shared_start.h"
#include "broker/partition/troubles.h"
#include "log/retention/trimmed.h"
#include "meta/prefix_bytes.h"
#include "log/retention/oldest.h"
#include "log/retention/tiered.h"

#define OVERDUE_MAX 8

/* ---- the shared start ---- */

void rw_shared_start_raise(struct rw_partition *p, int64_t offset)
{
    struct rw_isr *isr = &p->part.isr;
    if (!isr->has_shared_start || offset <= isr->shared_start)
        return;
    isr->shared_start = offset;
    rw_store_moved(p->shard->broker->store);
}

void rw_shared_start_hold(struct rw_partition *p, int64_t offset)
{
    p->part.isr.shared_start = rw_max(rw_shared_start(p), offset);
    p->part.isr.has_shared_start = !rw_partition_uses_bucket(p);
}

void rw_shared_start_review(struct rw_partition *p)
{
    struct rw_isr *isr = &p->part.isr;
    const bool is_held = isr->has_shared_start && !p->part.recovered;
    if (!isr->has_shared_start)
        isr->shared_start = rw_max(p->part.start, p->found.start);
    isr->has_shared_start =
        !rw_partition_uses_bucket(p) && (is_held || isr->shared_start < p->part.start ||
                                         rw_partition_pressure_retention_ms(p) >= 0);
    if (p->cold.awaited_void > p->part.start) /* replica/prefix.c reports that */
        return;
    if (p->part.role != RW_PART_LEADER || rw_shared_start_follows(p))
        rw_partition_trouble_end(p, RW_TROUBLE_LEADER_LACKS_RECORDS);
    else
        rw_partition_trouble_begin(p, RW_TROUBLE_LEADER_LACKS_RECORDS,
                                   "offsets %" PRId64 "-%" PRId64 " cannot be read while it leads",
                                   isr->shared_start, p->part.start - 1);
}

/* ---- open logs ---- */

static void unlink_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    rw_partition_cold_pruning(p);
    rw_log_check_times(p->log, rw_wall_ms(p->shard->env->clock));
    rw_log_unlink_deleted(p->log, p->work.hurry ? INT64_MAX : rw_wall_ms(p->shard->env->clock));
    RW_TELL_LISTENERS(p, pruned);
}

static bool retain(struct rw_partition *p);

static void unlink_done(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    const bool is_leaving = rw_partition_is_leaving(p);
    if (is_leaving)
        rw_overdue_end(p);
    else if (rw_log_state(p->log))
        rw_partition_failed(p, rw_log_state(p->log));
    rw_partition_files_step(p, RW_FILES_DONE);
    if (is_leaving || !p->overdue || p->files.state == RW_FILES_PRUNING)
        return;
    /* The first job has read what an index had only said: now it can be deleted. */
    if (p->overdue == RW_OVERDUE_LOOKS && retain(p)) {
        p->overdue = RW_OVERDUE_DELETES;
        return;
    }
    rw_overdue_end(p);
    (void)rw_partition_rest(p); /* not when somebody uses it by now */
}

void rw_partition_begin_prune(struct rw_partition *p)
{
    /* file.delete.delay.ms is a luxury on a disk that is nearly full, and where the space would
     * be paid for with records. */
    p->work.hurry =
        p->shard->partitions->disk.throttle_ms > 0 || rw_partition_pressure_retention_ms(p) >= 0;
    rw_partition_cold_before_prune(p);
    rw_partition_submit(p, RW_JOB_BACKGROUND, unlink_work, unlink_done);
}

static void prune(struct rw_partition *p)
{
    p->files.to_prune = true;
    rw_partition_files_step(p, RW_FILES_LOOK);
}

static bool may_retain(const struct rw_partition *p)
{
    return p->files.state == RW_FILES_OPEN && !rw_partition_log_error(p);
}

/* Segments wait for the rows that lie before them. */
static int64_t deletable_below(const struct rw_partition *p, int64_t start)
{
    if (p->part.role != RW_PART_LEADER)
        return p->part.isr.has_shared_start ? p->part.high_watermark : start;
    if (start == p->part.local_start)
        return p->part.high_watermark;
    const size_t next = rw_cold_rows_seek(p->rows, start);
    return p->rows && next < p->rows->n && p->rows->at[next].from < p->part.local_start
               ? start
               : p->part.high_watermark;
}

static int64_t start_by_rows(const struct rw_partition *p, int64_t now_ms)
{
    const struct rw_log_config *c = &p->config.log;
    if (p->part.role != RW_PART_LEADER || !c->cleanup_delete || !rw_partition_has_cold(p))
        return p->part.start;
    const int64_t age_max_ms = rw_log_age_max_ms(c, now_ms);
    return rw_cold_rows_retain(p->rows,
                               &(struct rw_cold_retention){.start = p->part.start,
                                                           .local_start = p->part.local_start,
                                                           .local_bytes = rw_partition_bytes(p),
                                                           .bytes_max = c->retention_bytes,
                                                           .age_max_ms = age_max_ms,
                                                           .now_ms = now_ms});
}

/* A disk that is nearly full keeps nothing that the bucket has. */
static struct rw_log_drop local_limits(const struct rw_partition *p)
{
    const struct rw_disk_pressure *disk = &p->shard->partitions->disk;
    return (struct rw_log_drop){
        .below = rw_min(p->cold.copied_below, rw_part_last_stable(&p->part)),
        .stamp = rw_cold_rows_stamp(p->rows),
        .age_max_ms = p->config.tier.local_ms,
        .bytes_max = rw_partition_is_short_of_room(p) ? 1 : p->config.tier.local_bytes,
        .rolls = p->part.role == RW_PART_LEADER && p->shard->broker->bucket && !disk->refuse};
}

static int delete_segments(struct rw_partition *p, int64_t *ret_start, int *ret_deleted)
{
    const int64_t now_ms = rw_clocks_now(p->shard).passed_ms;
    const int64_t start = start_by_rows(p, now_ms);
    int rc = rw_log_retain(p->log, now_ms, deletable_below(p, start), ret_deleted);
    *ret_start = rw_log_start(p->log) > p->part.local_start ? rw_log_start(p->log) : start;
    if (rc || !rw_partition_copies(p))
        return rc;
    const struct rw_log_drop drop = local_limits(p);
    return rw_log_drop(p->log, rw_shard_wall_ms(p->shard), &drop, ret_deleted);
}

/* Returns the bytes that the log has lost since it had so many. */
static int64_t count_deleted(const struct rw_partition *p, uint64_t bytes_before)
{
    const int64_t bytes = (int64_t)(bytes_before - rw_partition_bytes(p));
    p->shard->partitions->disk.deleted_bytes += bytes;
    return bytes;
}

/* False: the log has failed. */
static bool take_new_start(struct rw_partition *p, int code, int64_t start)
{
    if (code && rw_log_state(p->log)) {
        rw_partition_failed(p, code);
        return false;
    }
    if (code)
        rw_diag(p->shard->env->diag, RW_WARN, "retention", "could not delete old segments",
                rw_kv_str("dir", p->dir), rw_kv_code("error", code));
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_TRIMMED,
                                                .start = start,
                                                .local_start = rw_log_start(p->log)});
    return true;
}

/* True: a job is under way for it. */
static bool retain(struct rw_partition *p)
{
    int deleted = 0;
    int64_t start;
    if (!may_retain(p))
        return false;
    const uint64_t bytes = rw_partition_bytes(p);
    const int rc = delete_segments(p, &start, &deleted);
    count_deleted(p, bytes);
    const bool moves = start > p->part.start;
    if (moves)
        rw_shared_start_raise(p, start);
    if (!take_new_start(p, rc, start))
        return false;
    if (moves && p->part.isr.has_shared_start)
        RW_TELL_LISTENERS(p, deleted_early); /* before its leader, if it follows */
    if (deleted > 0)
        rw_diag(p->shard->env->diag, RW_INFO, "retention", "deleted old segments",
                rw_kv_str("dir", p->dir), rw_kv_int("segments", deleted),
                rw_kv_int("start", p->part.start), rw_kv_int("local_start", p->part.local_start));
    prune(p);
    return true;
}

/* A topic at its limit on bytes gets no more records, so its active segment would never fill up and
 * go. Without memory the segment stays until a later trim or retention. */
static int free_trimmed_under_limit(struct rw_partition *p)
{
    struct rw_arena arena = {0};
    struct rw_limit_set set;
    int deleted = 0;
    const bool is_limited = rw_limit_set_of(&p->shard->view->meta, &arena, &set) == RW_OK &&
                            rw_topic_has_byte_limit(&set, rw_str(p->topic));
    rw_arena_deinit(&arena);
    return is_limited ? rw_log_free_trimmed(p->log, &deleted) : RW_OK;
}

int rw_partition_trim(struct rw_partition *p, int64_t offset)
{
    const uint64_t bytes = rw_partition_bytes(p);
    int rc = rw_log_trim(p->log, offset);
    if (rc == RW_OK)
        rc = free_trimmed_under_limit(p);
    count_deleted(p, bytes);
    const bool is_for_others = offset <= p->part.start;
    rw_shared_start_raise(p, rw_min(offset, rw_log_start(p->log)));
    if (take_new_start(p, rc, rw_min(offset, rw_log_start(p->log))))
        prune(p);
    if (is_for_others)
        rw_partition_wake_copiers(p);
    return rc;
}

int64_t rw_retention_delete_before(struct rw_partition *p, int64_t before_ms, int64_t below)
{
    const uint64_t bytes = rw_partition_bytes(p);
    const int rc = rw_log_delete_before(p->log, before_ms, below, rw_shared_start_follows(p));
    const int64_t deleted = count_deleted(p, bytes), start = rw_log_start(p->log);
    if (rw_shared_start_follows(p))
        rw_shared_start_raise(p, start);
    if ((rc || start > p->part.local_start) && take_new_start(p, rc, start))
        prune(p);
    return deleted;
}

void rw_retention_apply(struct rw_partition *p)
{
    (void)retain(p);
}

void rw_retention_grown(struct rw_partition *p)
{
    if (may_retain(p) && rw_log_is_too_large(p->log, deletable_below(p, p->part.start)))
        (void)retain(p);
}

/* ---- logs at rest: opened when there is something to delete, some at a time ---- */

static void wake_overdue(struct rw_partitions *ps)
{
    struct rw_link *it;
    while (ps->overdue_now < OVERDUE_MAX && (it = rw_list_pop(&ps->overdue))) {
        struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
        ps->overdue_now++;
        p->overdue = RW_OVERDUE_LOOKS;
        rw_partition_files_step(p, RW_FILES_LOOK);
    }
}

void rw_overdue_end(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    if (!p->overdue)
        return;
    p->overdue = RW_OVERDUE_NO;
    ps->overdue_now--;
    if (!ps->stopped)
        wake_overdue(ps);
}

void rw_retain_woken(struct rw_partition *p)
{
    /* It stays open for the next round of early deletion. */
    p->used |= rw_partition_is_short_of_room(p) && rw_partition_pressure_retention_ms(p) >= 0;
    if (!rw_partition_log_error(p))
        prune(p);
    else
        rw_overdue_end(p);
}

static bool has_segment_to_drop(const struct rw_partition *p)
{
    const struct rw_log_drop drop = local_limits(p);
    const struct rw_log_config limits = {
        .cleanup_delete = true, .retention_ms = drop.age_max_ms, .retention_bytes = drop.bytes_max};
    const bool is_copied = p->summary.oldest_end > 0 && p->summary.oldest_end <= drop.below;
    return (is_copied || (drop.rolls && p->summary.oldest_bytes == p->summary.bytes)) &&
           rw_log_summary_is_due(&p->summary, &limits, rw_shard_wall_ms(p->shard));
}

static bool is_overdue(const struct rw_partition *p, int64_t now_ms)
{
    if (start_by_rows(p, now_ms) > p->part.start ||
        (rw_partition_copies(p) && has_segment_to_drop(p)))
        return true;
    const int64_t below = deletable_below(p, p->part.start);
    return below > 0 && below >= p->part.local_start &&
           rw_log_summary_is_due(&p->summary, &p->config.log, now_ms);
}

static void retain_resting(struct rw_partition *p, int64_t now_ms)
{
    struct rw_partitions *ps = p->shard->partitions;
    if (p->files.state == RW_FILES_CLOSED && rw_list_empty(&p->link) && is_overdue(p, now_ms))
        rw_list_push(&ps->overdue, &p->link);
}

void rw_retention_open(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    if (p->files.state == RW_FILES_CLOSED && rw_list_empty(&p->link))
        rw_list_push(&ps->overdue, &p->link);
    wake_overdue(ps);
}

bool rw_retention_drop_copies(struct rw_partition *p)
{
    const int64_t uncopied = rw_partition_uncopied(p);
    const bool are_confirmed = p->cold.copied_below >= uncopied;
    if (uncopied <= p->part.local_start || rw_partition_log_error(p))
        return true;
    if (!rw_partition_is_resting(p))
        return retain(p) && are_confirmed;
    if (!has_segment_to_drop(p))
        return are_confirmed;
    rw_retention_open(p);
    return false;
}

void rw_retention_now(struct rw_partitions *ps)
{
    struct rw_partition *p;
    const int64_t now_ms = rw_clocks_now(ps->shard).passed_ms;
    size_t at = 0;
    while ((p = rw_partitions_next(ps->shard, &at)))
        if (rw_partition_is_resting(p))
            retain_resting(p, now_ms);
        else
            (void)retain(p);
    wake_overdue(ps);
}

static void retention_due(struct rw_timer *t)
{
    struct rw_partitions *ps = RW_CONTAINER(t, struct rw_partitions, retention);
    if (ps->stopped)
        return;
    rw_retention_now(ps);
    rw_retention_start(ps);
}

void rw_retention_start(struct rw_partitions *ps)
{
    int64_t ms = rw_config_broker(ps->shard->broker->config)->retention_check_ms;
    if (ms > INT64_MAX / 2000)
        return;
    ps->retention.fire = retention_due;
    rw_timer_start_in(ps->shard->loop, &ps->retention, ms * 1000);
}
