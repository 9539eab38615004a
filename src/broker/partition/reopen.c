/*
 * Brings a partition back whose log the disk has failed
 * (docs/internals/design/recovery.md). It stays offline during these steps, and
 * one that fails is repeated after a pause:
 *
 *   1. What the log has not synced is written again. When that works, the log is closed as a crash
 *      would close it.
 *   2. It is recovered from its synced mark. What the page cache had given up comes from the
 *      journal, if that has it.
 *   3. Records that are gone all the same were never synced. A replica then steps back
 *      (part/part.c). A log without replicas goes on behind the offsets that it has shown.
 */
#include "broker/partition/partitions_private.h"

#include "base/backoff.h"
#include "base/order.h"
#include "broker/metadata/view.h"
#include "broker/partition/troubles.h"
#include "log/repair/write_again.h"
#include "meta/trash.h"

enum {
    FIRST_PAUSE_US = 200000,
    PAUSE_MAX_US = 2000000,
    FORGIVEN_US = 60000000 /* a log that fails sooner after its return goes on with longer pauses */
};

/* ---- when to try ---- */

static void pause_ended(struct rw_timer *t);

static void try_in(struct rw_partition *p, int64_t us)
{
    p->reopen.timer.fire = pause_ended;
    rw_timer_start_in(p->shard->loop, &p->reopen.timer, us);
}

static void pause_ended(struct rw_timer *t)
{
    struct rw_partition *p = RW_CONTAINER(t, struct rw_partition, reopen.timer);
    const enum rw_files_state before = p->files.state;
    rw_partition_files_step(p, RW_FILES_RETRY);
    if (p->files.state == before) /* a job still uses the log */
        try_in(p, FIRST_PAUSE_US);
}

/* Files that are missing or damaged need the operator, and must not be opened while they are being
 * put back. RW_E_PERM is also a file system that has turned read-only. */
static bool may_pass(int code)
{
    return code == RW_E_IO || code == RW_E_OFFLINE || code == RW_E_PERM || code == RW_E_AGAIN ||
           rw_is_shortage(code);
}

/* The survey at the start removes such a directory, unless the disk fails it. A node alone touches
 * only that of a deleted topic: any other may be its only copy, with a wrong byte in the id. */
static bool has_met_namesake(const struct rw_partition *p)
{
    const struct rw_uuid id = p->work.other_id;
    const struct rw_meta *meta = &p->shard->view->meta;
    return !rw_uuid_is_zero(id) && !rw_uuid_eq(id, p->topic_id) && !p->found.is_summarized &&
           p->part.end == 0 &&
           (rw_config_broker(p->shard->config)->is_clustered || rw_meta_was_removed(meta, id) ||
            rw_meta_trashed(meta, id));
}

static void try_later(struct rw_partition *p, int code)
{
    if (has_met_namesake(p)) { /* the next open sets it aside, and forgets its checkpoints */
        p->found.is_new = true;
        p->found.recovery_point = p->found.start = 0;
        p->found.high_watermark = -1;
        code = RW_E_AGAIN;
    }
    /* A log that is open has a known format, so then it is the file system that has refused. */
    p->reopen.needs_restart = !may_pass(code) && !(p->log && code == RW_E_UNSUPPORTED);
    rw_partition_trouble_begin(
        p, RW_TROUBLE_LOG_FAILED, "partition is offline: %s; %s", rw_code_text(code),
        p->reopen.needs_restart ? "it needs a restart" : "it returns when the disk works");
    if (p->reopen.needs_restart || rw_partition_is_leaving(p))
        return;
    p->reopen.pause_us = rw_backoff_after(FIRST_PAUSE_US, PAUSE_MAX_US, p->reopen.pause_us);
    try_in(p, p->reopen.pause_us);
}

void rw_reopen_plan(struct rw_partition *p, int code)
{
    const bool is_cutting = p->files.state == RW_FILES_CUTTING;
    if (rw_shard_now_us(p->shard) - p->reopen.returned_us > FORGIVEN_US)
        p->reopen.pause_us = 0;
    p->reopen.cut_at = is_cutting ? p->work.cut.offset : INT64_MAX;
    p->reopen.end = p->log ? rw_min(rw_log_end(p->log), p->reopen.cut_at) : 0;
    p->found.clean = false;
    try_later(p, code);
    if (is_cutting && p->work.cut.everything && p->replica) /* replica/replicas.c replaces it */
        rw_timer_stop(p->shard->loop, &p->reopen.timer);
}

/* ---- closing the failed log ---- */

static void write_again_and_close(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    p->work.code = rw_log_write_again(p->work.log);
    if (p->reopen.cut_at < INT64_MAX && !may_pass(p->work.code))
        p->work.code = RW_OK; /* the cut has taken those files */
    if (p->work.code)
        return;
    (void)rw_log_close(p->work.log, false); /* it only says again that the log has failed */
    p->work.log = NULL;
}

static void close_ended(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    if (p->work.code) {
        rw_partition_take_back(p);
        try_later(p, p->work.code);
        rw_partition_files_step(p, RW_FILES_FAILED);
        return;
    }
    rw_idle_count(p);
    if (!rw_partition_is_leaving(p))
        try_in(p, 0);
    rw_partition_files_step(p, RW_FILES_DONE);
}

void rw_reopen_begin_close(struct rw_partition *p)
{
    rw_partition_hand_over(p);
    p->found.recovery_point = rw_min(p->found.recovery_point, p->reopen.cut_at);
    p->found.start = rw_min(p->found.start, p->reopen.cut_at);
    p->summary.end = p->found.recovery_point; /* the open demands no more than was synced */
    rw_partition_submit(p, RW_JOB_RECOVER, write_again_and_close, close_ended);
}

/* ---- opening it ---- */

void rw_reopen_before_open(struct rw_partition *p)
{
    const bool had_positions = p->part.recovered || p->part.end > 0;
    if (had_positions)
        p->found.high_watermark = rw_min(rw_part_checkpoint(&p->part), p->reopen.cut_at);
    p->reopen.shown = had_positions && !p->found.has_replicas ? p->part.high_watermark : 0;
    p->reopen.lacks_shown = false;
}

/* RW_E_AGAIN: there are entries that do not continue the log. After a power cut they could take the
 * place of the records that get their offsets. */
static int restore_from_journal(const struct rw_partition *p)
{
    struct rw_journal_recovery *journal = NULL;
    struct rw_log *log = p->work.log;
    int rc = rw_journal_recovery_load(p->shard->env, rw_log_dir_path(p->shard->broker->store->dir),
                                      1, &journal);
    if (rc == RW_OK)
        rc = rw_journal_recovery_restore(journal, log, p->index);
    if (rc == RW_OK)
        rc = rw_log_flush_now(log, NULL);
    if (rc == RW_OK && rw_journal_recovery_end(journal, log, p->index) > rw_log_end(log))
        rc = RW_E_AGAIN;
    rw_journal_recovery_free(journal);
    return rc;
}

void rw_reopen_open_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    rw_partition_open_work(job);
    struct rw_log *log = p->work.log;
    if (p->work.code)
        return;
    int rc = rw_log_end(log) < p->reopen.end ? restore_from_journal(p) : RW_OK;
    if (rc == RW_OK)
        rc = rw_partition_settle_cuts(p);
    const int deleted = rc == RW_OK || rc == RW_E_AGAIN ? rw_journal_delete_saved(p) : RW_OK;
    rc = deleted ? deleted : rc;
    if (rc == RW_OK && rw_log_end(log) >= p->reopen.shown)
        return;
    const int closed = rw_log_close(log, rc == RW_OK);
    p->work.log = NULL;
    p->work.code = rc ? rc : closed;
    p->reopen.lacks_shown = p->work.code == RW_OK;
}

static void return_to_service(struct rw_partition *p)
{
    rw_journal_forget(p); /* the log has synced all that the journal has of it */
    p->journal.saved_id = 0;
    p->journal.alone_until = 0;
    p->work.cut = (struct rw_cut){0};
    p->reopen.returned_us = rw_shard_now_us(p->shard);
    rw_partition_trouble_end(p, RW_TROUBLE_LOG_FAILED);
    rw_partition_take_up(p, RW_PART_RECOVERED);
    RW_TELL_LISTENERS(p, cut); /* offsets may get other records, as after a cut */
    RW_TELL_LISTENERS(p, reopened);
}

/* A log that was closed below its recovery point reports the records as missing, and goes on behind
 * them. */
static void open_behind_shown(struct rw_partition *p)
{
    const bool is_repeated = p->found.clean;
    p->found.clean = true;
    p->found.recovery_point = p->reopen.shown;
    try_in(p, is_repeated ? PAUSE_MAX_US : 0);
}

void rw_reopen_open_ended(struct rw_partition *p)
{
    p->log = p->work.log;
    p->work.log = NULL;
    rw_idle_count(p);
    if (rw_partition_is_leaving(p)) {
        /* Nothing is left to try. */
    } else if (p->log) {
        return_to_service(p);
    } else if (p->reopen.lacks_shown) {
        open_behind_shown(p);
    } else {
        p->found.clean = false;
        try_later(p, p->work.code);
    }
    if (p->work.code == RW_E_AGAIN && !rw_partition_is_leaving(p)) {
        rw_journal_forget(p);
        rw_journal_erase_entries(p);
    }
    if (p->work.code == RW_E_LIMIT)
        rw_idle_make_room_soon(p->shard->partitions);
    rw_partition_files_step(p, p->log ? RW_FILES_DONE : RW_FILES_FAILED);
}
