/*
 * A follower takes away the end of its log, or all of it. A repair has the log to itself
 * in the same way. The replica counts as recovering from the wish until the job has ended, so
 * nothing is read, written or promised in between; part/files.c says what the job waits for.
 */
#include "broker/partition/partitions_private.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/cold.h"
#include "log/state/damage.h"
#include "log/repair/reopen.h"
#include "log/repair/splice.h"
#include "log/retention/tiered.h"

void rw_partition_cut(struct rw_partition *p, struct rw_cut cut)
{
    RW_ASSERT(p->part.role == RW_PART_FOLLOWER || p->cold.work.seed ||
              rw_cut_rule(cut.reason).keeps == RW_KEEPS_ALL);
    RW_ASSERT(!rw_partition_log_error(p));
    p->work.cut = cut;
    p->files.to_cut = true;
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_CUTTING});
    rw_partition_files_step(p, RW_FILES_LOOK);
}

void rw_partition_mend(struct rw_partition *p, struct rw_splice *take_splice, int64_t offset)
{
    rw_splice_free(p->work.splice); /* of a job that a failure has kept from running */
    p->work.splice = take_splice;
    rw_partition_cut(p, (struct rw_cut){.reason = RW_CUT_MENDING, .offset = offset});
}

/* KIP-101, KIP-279: up to where the epoch ends in both logs, they are equal or will be found to
 * differ by the next fetch. */
int64_t rw_partition_common_end(const struct rw_partition *p, struct rw_cut cut)
{
    struct rw_log *log = p->log;
    int32_t epoch;
    int64_t own_end;
    rw_log_epoch_end(log, cut.epoch, &epoch, &own_end);
    if (own_end < 0)
        own_end = rw_log_end(log);
    return own_end < cut.offset ? own_end : cut.offset;
}

/* A number above the cut would vouch for the records that come to lie there. */
static int lower_checkpoints(const struct rw_partition *p, int64_t offset)
{
    struct rw_log_dir *dir = p->shard->broker->store->dir;
    int rc = RW_OK;
    for (int i = 0; i < RW_CHECKPOINTS && rc == RW_OK; i++) {
        const int64_t stored =
            rw_log_dir_checkpoint(dir, (enum rw_checkpoint)i, p->topic, p->index);
        /* Also when it stays: numbers that are being collected are outdated by this. */
        rc = rw_log_dir_set_checkpoint(dir, (enum rw_checkpoint)i, p->topic, p->index,
                                       stored < offset ? stored : offset);
    }
    return rc;
}

/* The name follows from the cut, so that another attempt goes on with the same copy. */
static int keep_copy(const struct rw_partition *p, int64_t offset)
{
    struct rw_uuid id = p->topic_id;
    rw_store_be64(id.b + 8, (uint64_t)offset << 20 ^ (uint64_t)p->summary.latest_epoch);
    return rw_log_copy_aside(p->work.log, offset, id);
}

/* The epoch of the records that go may have spared the log an agreement (part/part.h). */
static int keep_latest_epoch(const struct rw_partition *p, int64_t offset)
{
    struct rw_log *log = p->work.log;
    int32_t before;
    int64_t start;
    rw_log_epoch_end(log, p->summary.latest_epoch - 1, &before, &start);
    if (start < offset || offset == 0)
        return RW_OK;
    rw_log_agree(log, p->summary.latest_epoch);
    return rw_log_flush_now(log, NULL);
}

/* Nobody has deleted the records from the shared start on, and the leader will not send those below
 * the new start again. This may be their last copy. */
static bool drops_undeleted_records(const struct rw_partition *p, struct rw_cut cut)
{
    const int64_t shared_start = p->cold.work.start;
    return cut.everything && rw_max(shared_start, rw_log_start(p->work.log)) <
                                 rw_min(cut.offset, rw_log_end(p->work.log));
}

static int take_away(struct rw_partition *p, struct rw_cut cut)
{
    const struct rw_cold_seed *seed = p->cold.work.seed;
    if (seed)
        return rw_log_begin_at(p->work.log, cut.offset,
                               rw_slice(seed->snapshot.p, seed->snapshot.n));
    if (drops_undeleted_records(p, cut))
        return rw_log_reset_to_stray(&p->work.log, cut.offset);
    if (rw_cut_rule(cut.reason).keeps == RW_KEEPS_FORMER_COPY)
        return rw_log_reset_aside(&p->work.log, cut.offset);
    return cut.everything ? rw_log_reset(p->work.log, cut.offset)
                          : rw_log_truncate(p->work.log, cut.offset);
}

static void cut_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    const struct rw_cut cut = p->work.cut;
    RW_TELL_LISTENERS(p, cutting);
    p->work.code =
        rw_cut_rule(cut.reason).keeps == RW_KEEPS_A_COPY ? keep_copy(p, cut.offset) : RW_OK;
    if (p->work.code == RW_OK && !cut.everything)
        p->work.code = keep_latest_epoch(p, cut.offset);
    if (p->work.code == RW_OK && rw_log_was_short(p->work.log))
        p->work.code = rw_log_store_damage(p->work.log);
    if (p->work.code == RW_OK)
        p->work.code = lower_checkpoints(p, cut.offset);
    if (p->work.code == RW_OK)
        p->work.code = rw_partition_cold_cutting(p);
    if (p->work.code == RW_OK)
        p->work.code = take_away(p, cut);
    p->work.has_former =
        cut.everything ? rw_log_has_former(p->shard->env, p->dir, p->topic_id) : p->work.has_former;
}

static void put_off_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    p->work.code = rw_log_demand_copy(p->work.log);
}

static void mend_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    RW_TELL_LISTENERS(p, cutting);
    p->work.code = rw_log_mend(&p->work.log, p->work.splice);
    rw_splice_free(p->work.splice);
    p->work.splice = NULL;
}

static void report_cut(const struct rw_partition *p)
{
    const int code = p->work.code;
    const struct rw_cut_rule rule = rw_cut_rule(p->work.cut.reason);
    if (code && !rule.words)
        rw_diag(p->shard->env->diag, RW_WARN, "replica", "could not mend a log",
                rw_kv_str("dir", p->dir), rw_kv_code("error", code));
    if (!rule.words)
        return;
    rw_diag(p->shard->env->diag, code || rule.keeps == RW_KEEPS_A_COPY ? RW_WARN : RW_INFO,
            "replica", code ? "could not cut a log to follow its leader" : rule.words,
            rw_kv_str("dir", p->dir), rw_kv_int("old_end", p->part.end),
            rw_kv_int("end", p->summary.end), rw_kv_code("result", code));
    rw_metric_add(p->shard->metrics, RW_METRIC_TRUNCATIONS, 1);
    if (p->summary.end < p->part.end)
        rw_metric_add(p->shard->metrics, RW_METRIC_TRUNCATED_RECORDS, p->part.end - p->summary.end);
}

static void cut_done(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    const int code = p->work.code;
    p->log = p->work.log;
    p->work.log = NULL;
    rw_log_summarize(p->log, &p->summary);
    rw_idle_count(p);
    p->journal.alone_until = 0;
    report_cut(p);
    if (rw_partition_is_leaving(p)) {
        rw_partition_files_step(p, RW_FILES_DONE);
        return;
    }
    if (rw_log_state(p->log))
        rw_partition_failed(p, rw_log_state(p->log));
    else
        rw_partition_take_up(p, RW_PART_CUT);
    /* Nobody repairs damage in records that the leader lacks. */
    if (code == RW_E_CORRUPT && p->replica)
        rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_HOLE_FOUND});
    RW_TELL_LISTENERS(p, cut);
    rw_partition_files_step(p, RW_FILES_DONE);
    rw_partition_wake_for_log(p);
}

static void lower(int64_t *number, int64_t to)
{
    *number = *number < to ? *number : to;
}

void rw_partition_begin_cut(struct rw_partition *p)
{
    struct rw_cut *cut = &p->work.cut;
    if (rw_cut_rule(cut->reason).keeps == RW_KEEPS_ALL) {
        p->cold.work.removes_file = false;
        rw_partition_hand_over(p);
        rw_partition_submit(p, RW_JOB_SYNC,
                            cut->reason == RW_CUT_MENDING ? mend_work : put_off_work, cut_done);
        return;
    }
    if (!cut->everything)
        cut->offset = rw_partition_common_end(p, *cut);
    rw_partition_cold_before_cut(p);
    cut->everything |= cut->offset < rw_log_start(p->log);
    /* That leader's log continues this one, so no earlier election has given up its records. */
    if (rw_cut_rule(cut->reason).keeps == RW_KEEPS_FORMER_COPY)
        rw_log_agree(p->log, p->part.told_epoch);
    if (cut->reason == RW_CUT_ANEW && !p->part.is_outside && cut->offset < p->part.end)
        rw_log_set_short(p->log, true);
    rw_partition_hand_over(p);
    lower(&p->found.recovery_point, cut->offset);
    lower(&p->found.start, cut->offset);
    lower(&p->found.high_watermark, cut->offset);
    lower(&p->summary.end, cut->offset);
    rw_partition_submit(p, RW_JOB_SYNC, cut_work, cut_done);
}
