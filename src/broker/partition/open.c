/* The job that opens a partition's log, and recovers it after a crash. Blocking code. */
#include "broker/partition/partitions_private.h"

#include "broker/partition/cold.h"
#include "log/state/cut_file.h"
#include "log/state/damage.h"
#include "log/datadir/judge.h"
#include "log/repair/reopen.h"
#include "log/segment/segment.h"
#include "metalog/reserve.h"

/* What the checkpoints say of this name may be about an earlier topic: its log start would delete
 * the records of this one, its recovery point would keep what a crash left torn. They must not only
 * be ignored but go, or they are found after the next crash. */
static int forget_namesake(struct rw_partition *p)
{
    const struct rw_store *store = p->shard->broker->store;
    struct rw_uuid id;
    /* Made by a change, and the broker died before the directory was there. A summary is of this
     * very topic, so with one it is only the file that is lost. */
    if (!p->found.is_new && !p->found.is_summarized &&
        rw_partition_meta_load(p->shard->env, p->dir, &id) == RW_E_NOT_FOUND)
        p->found.is_new = true;
    int rc = RW_OK;
    for (int i = 0; p->found.is_new && i < RW_CHECKPOINTS && rc == RW_OK; i++)
        rc = rw_log_dir_set_checkpoint(store->dir, (enum rw_checkpoint)i, p->topic, p->index, -1);
    return rc;
}

/* The disk may have failed the deletion of an earlier topic's directory. */
static int set_namesake_aside(const struct rw_partition *p)
{
    struct rw_uuid id;
    const int rc =
        p->found.is_new ? rw_partition_meta_load(p->shard->env, p->dir, &id) : RW_E_NOT_FOUND;
    if (rc || rw_uuid_eq(id, p->topic_id))
        return rc == RW_E_IO ? rc : RW_OK;
    return rw_log_set_aside(p->shard->env, p->dir);
}

/* A log that was closed has what its summary says, or more. A replica that has less is opened
 * again as after a crash (reopen.c), and copies the rest. */
static int check_end(const struct rw_partition *p, const struct rw_log *log)
{
    const int64_t end = rw_log_end(log);
    const struct rw_log_verdict verdict = rw_log_judge(
        &(struct rw_log_facts){.closed_end = p->summary.end}, &(struct rw_log_found){.end = end});
    if (verdict.kind == RW_LOG_IS_WHOLE || (p->part.offline && p->found.has_replicas))
        return RW_OK;
    rw_diag(p->shard->env->diag, RW_ERROR, "partition",
            "records are missing from a log that was closed", rw_kv_str("dir", p->dir),
            rw_kv_int("end", end), rw_kv_int("expected", p->summary.end));
    return p->found.has_replicas ? RW_E_OFFLINE : RW_E_CORRUPT;
}

/* Opening would make new files where somebody took them away, and then they could not be put
 * back. */
static int check_files(const struct rw_partition *p)
{
    const struct rw_log_traces *traces = &p->summary.traces;
    const struct rw_env *env = p->shard->env;
    struct rw_stat st;
    if (p->summary.end == 0)
        return RW_OK;
    /* The open that has found a replica short may have replaced that segment. */
    int rc = traces->log_id && !(p->part.offline && p->found.has_replicas)
                 ? rw_segment_stat(env, p->dir, traces->base, &st)
                 : env->vfs->ops->stat(env->vfs, p->dir, &st);
    const struct rw_log_facts facts = {.summary_end = p->summary.end};
    const struct rw_log_found found = {.is_absent = rc == RW_E_NOT_FOUND, .claim = RW_CLAIM_HERE};
    if (rw_log_judge(&facts, &found).kind != RW_LOG_IS_MISSING)
        return RW_OK; /* opening it will tell more */
    rw_diag(p->shard->env->diag, RW_ERROR, "partition",
            "the directory of a partition is missing, or the newest of its files: put them back, "
            "or make an empty directory to go on without them, and start the broker again",
            rw_kv_str("dir", p->dir), rw_kv_int("end", p->summary.end));
    return RW_E_NOT_FOUND;
}

/* Some committed records may be durable in the journal only. */
static int64_t committed_in_files(const struct rw_partition *p)
{
    if (p->part.offline) /* it has failed in this process, which knows what it had synced */
        return 0;
    const struct rw_journal_recovery *journal = p->shard->broker->store->journal_recovery;
    return p->journal.needs_restore
               ? rw_journal_recovery_cover(journal, p->topic_id, p->index, p->found.high_watermark)
               : p->found.high_watermark;
}

/* A log that has no room for the records in the journal gets no leader, which would apply its
 * retention. Its own expired segments may be all that can make that room. */
static void delete_expired(const struct rw_partition *p)
{
    struct rw_log *log = p->work.log;
    int deleted = 0;
    rw_log_check_times(log, p->work.retention_now_ms);
    const int rc =
        rw_log_retain(log, p->work.retention_now_ms,
                      p->found.has_replicas ? p->found.high_watermark : rw_log_end(log), &deleted);
    rw_log_unlink_deleted(log, INT64_MAX);
    if (rc || deleted > 0)
        rw_diag(p->shard->env->diag, rc ? RW_WARN : RW_INFO, "retention",
                rc ? "could not delete old segments" : "deleted old segments",
                rw_kv_str("dir", p->dir), rw_kv_int("start", rw_log_start(log)),
                rw_kv_code("result", rc));
}

int rw_partition_settle_cuts(const struct rw_partition *p)
{
    const int rc = rw_log_remove_restored_cut(p->work.log);
    /* No other replica can tell whether what was cut had been acknowledged. */
    return rc || p->found.has_replicas ? rc : rw_log_quarantine_cuts(p->work.log);
}

/* A log is not short if the journal had all that its segments have lost. It is short if entries
 * remain beyond its end, because the journal takes a batch only after all earlier ones. That is
 * stored at once, before the journal is deleted. */
static int replay_journal(struct rw_partition *p)
{
    struct rw_journal_recovery *journal = p->shard->broker->store->journal_recovery;
    const int64_t missing_below = rw_log_missing_below(p->work.log);
    int rc = rw_journal_recovery_fill(journal, &p->work.log, p->index);
    if (rc == RW_OK)
        rc = rw_journal_recovery_restore(journal, p->work.log, p->index);
    if (rc)
        return rc;
    struct rw_log *log = p->work.log;
    if (p->found.has_replicas &&
        rw_journal_recovery_end(journal, log, p->index) > rw_log_end(log)) {
        rw_log_set_short(log, true);
        return rw_log_store_damage(log);
    }
    if (rw_log_end(log) >= missing_below)
        rw_log_set_short(log, false);
    return RW_OK;
}

/* Only a warning, because a follower's high watermark may have been ahead of its syncs. */
static void report_short_replica(const struct rw_partition *p, int64_t recovery_point)
{
    const int64_t end = rw_log_end(p->work.log), expected = rw_log_missing_below(p->work.log);
    const bool is_reported = end < recovery_point; /* by recovery, as an error */
    if (expected < INT64_MAX && end < expected && !is_reported)
        rw_diag(p->shard->env->diag, RW_WARN, "partition",
                "the replica lacks committed records that it had before the crash; if the machine "
                "did not lose power, check its disk",
                rw_kv_str("dir", p->dir), rw_kv_int("end", end), rw_kv_int("expected", expected));
}

static void try_open(struct rw_partition *p)
{
    const struct rw_store *store = p->shard->broker->store;
    p->work.has_former =
        p->found.has_replicas && rw_log_has_former(p->shard->env, p->dir, p->topic_id);
    p->work.other_id = (struct rw_uuid){0};
    p->work.code = p->trash.is_to_move_back ? rw_untrash_move_back(p) : p->trash.note_error;
    if (p->work.code == RW_OK)
        p->work.code = check_files(p);
    if (p->work.code == RW_OK)
        p->work.code = set_namesake_aside(p);
    if (p->work.code == RW_OK)
        p->work.code = forget_namesake(p);
    if (p->work.code)
        return;
    struct rw_log_open_args args = {
        .clean = p->found.clean && !p->found.is_new,
        .recovery_point = p->found.is_new ? 0 : p->found.recovery_point,
        .synced = p->found.is_new ? 0 : p->found.recovery_point,
        .committed = p->found.is_new ? 0 : committed_in_files(p),
        .start_offset = p->found.is_new ? 0 : p->found.start,
        .is_replica = p->found.has_replicas,
        .resumes = true,
        .parent_syncs = rw_log_dir_syncs(store->dir),
        .was_short = p->work.has_former, /* a crash may have come before the new log's manifest */
        .is_untiered = p->cold.work.is_untiered,
        .topic_id = p->topic_id,
        .topic_name = p->topic,
    };
    if (p->journal.needs_restore)
        args.journal_from =
            rw_journal_recovery_start(store->journal_recovery, p->topic_id, p->index);
    p->work.code = rw_partition_cold_read(p, &args.start_offset);
    if (p->work.code == RW_OK)
        p->work.code = rw_log_open(p->shard->env, p->dir, &p->work.config, &args, &p->work.log);
    if (p->work.code == RW_E_INVAL &&
        rw_partition_meta_load(p->shard->env, p->dir, &p->work.other_id) == RW_E_IO)
        p->work.code = RW_E_IO;
    if (p->work.code == RW_OK)
        p->work.code = check_end(p, p->work.log);
    if (p->work.code == RW_OK && rw_log_was_short(p->work.log))
        p->work.code = rw_log_store_damage(p->work.log);
    /* A recovery point above the end must go before the log grows past it with other records: after
     * the next crash it would be taken for their proof. */
    if (p->work.code == RW_OK && args.recovery_point > rw_log_end(p->work.log))
        p->work.code = rw_log_dir_set_checkpoint(store->dir, RW_CHECKPOINT_RECOVERY_POINT, p->topic,
                                                 p->index, rw_log_end(p->work.log));
    if (p->work.code == RW_OK && p->journal.needs_restore)
        p->work.code = replay_journal(p);
    if (p->work.code == RW_OK)
        report_short_replica(p, args.recovery_point);
    /* After a crash the end of the log may be in the page cache only. It was shown and acknowledged
     * before; it must be durable before anybody is told where the log ends. */
    if (p->work.code == RW_OK && rw_log_durable(p->work.log) < rw_log_end(p->work.log))
        p->work.code = rw_log_flush_now(p->work.log, NULL);
    if (p->work.code == RW_OK && !p->part.offline) /* reopen.c has yet to read the journal */
        p->work.code = rw_partition_settle_cuts(p);
    if (p->work.code == RW_OK && p->journal.needs_restore) {
        p->journal.needs_restore = false;
        rw_journal_recovery_release(store->journal_recovery);
    }
    if (p->work.code == RW_E_FULL && p->work.log && p->work.retention_now_ms >= 0)
        delete_expired(p);
    if (p->work.code && p->work.log) {
        (void)rw_log_close(p->work.log, false); /* the first failure is the one to report */
        p->work.log = NULL;
    }
}

/* Only an open log can be trimmed, so one that has records may use the reserve. */
void rw_partition_open_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    do
        try_open(p);
    while (!p->found.is_new && rw_reserve_spend_on_partition(p->shard->env, p->dir, p->work.code));
}
