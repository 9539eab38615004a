/*
 * Runs the machine of a partition's files (part/files.h): its queues, and the jobs that open, close
 * and delete logs. The jobs that cut and prune are in cut.c and retention.c, and those for a log
 * that has failed in reopen.c.
 *
 * A partition's `link` is in to_recover or no_room while QUEUED, in open_logs or tired while OPEN,
 * in to_end while it waits for its last job, and in overdue while retention has it on its list.
 */
#include "broker/partition/partitions_private.h"

#include "config/threads.h"
#include "log/retention/tiered.h"
#include "broker/partition/cold.h"
#include "log/repair/reopen.h"
#include "log/repair/write_again.h"

#define WIDE_TOPIC       32 /* partitions */
#define TELL_US          (60 * 1000000ll)
#define AGAIN_US         100000
#define SOON_US          2000
#define RECOVER_AGAIN_US 3000000 /* on a full disk; each attempt scans the end of the log */

static struct rw_partition *partition_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_partition, link);
}

void rw_partition_submit(struct rw_partition *p, enum rw_job_class class,
                         void (*work)(struct rw_job *), void (*done)(struct rw_job *))
{
    p->work.job = (struct rw_job){.work = work, .done = done};
    rw_shard_submit(p->shard, class, &p->work.job);
}

/* ---- waiting for a turn, or for room ---- */

/* Only some at a time, so that a crash does not start thousands of scans at once. */
static void recover_some(struct rw_partitions *ps)
{
    const int threads = rw_config_threads(ps->shard->config, RW_THREADS_RECOVERY);
    const int slots = (threads - 1) / ps->shard->broker->n_owners;
    while (ps->recovering_now <= slots && !rw_list_empty(&ps->to_recover))
        rw_partition_files_step(partition_of(rw_list_pop(&ps->to_recover)), RW_FILES_TURN);
}

bool rw_partitions_may_recover(const struct rw_partitions *ps)
{
    return !ps->disk.refuse ||
           rw_shard_now_us(ps->shard) - ps->recovery_failed_us > RECOVER_AGAIN_US;
}

void rw_partitions_retry_open(struct rw_partitions *ps, size_t most)
{
    struct rw_link now, *it;
    rw_list_init(&now);
    rw_list_push_all(&now, &ps->no_room);
    for (; most > 0 && (it = rw_list_pop(&now)); most--)
        if (!rw_partitions_may_recover(ps) && rw_partition_is_unrecovered(partition_of(it)))
            rw_list_push(&ps->no_room, it);
        else
            rw_partition_files_step(partition_of(it), RW_FILES_DEQUEUE);
    rw_list_push_all(&ps->no_room, &now);
}

static void retry_due(struct rw_timer *t)
{
    struct rw_partitions *ps = RW_CONTAINER(t, struct rw_partitions, again);
    rw_partitions_retry_open(ps, SIZE_MAX);
    rw_idle_shrink(ps);
}

void rw_partitions_retry_in(struct rw_partitions *ps, int64_t us)
{
    ps->again.fire = retry_due;
    if (!ps->again.armed || ps->again.at_us > rw_shard_now_us(ps->shard) + us)
        rw_timer_start_in(ps->shard->loop, &ps->again, us);
}

/* No space, open files or memory: others may have them to spare. Who waits goes on waiting. */
void rw_partition_wait_for_room(struct rw_partition *p, int code)
{
    struct rw_partitions *ps = p->shard->partitions;
    const int64_t now = rw_shard_now_us(p->shard);
    if (!ps->told_us || now - ps->told_us > TELL_US) {
        ps->told_us = now;
        rw_diag(p->shard->env->diag, RW_WARN, "partition",
                code == RW_E_FULL ? "no space to open a log: once more when there is some"
                : !rw_is_shortage(code)
                    ? "cannot bring a log back from the trash: trying again"
                    : "no open files or memory left to open a log: once more in a while",
                rw_kv_str("dir", p->dir), rw_kv_code("error", code));
    }
    if (rw_partition_is_unrecovered(p))
        ps->recovery_failed_us = now;
    if (code == RW_E_FULL) {
        rw_partitions_found_full(p->shard);
        RW_TELL_LISTENERS(p, found_full);
    } else {
        rw_idle_make_room_soon(ps);
    }
    rw_list_push(&ps->no_room, &p->link);
    rw_partitions_retry_in(ps, AGAIN_US);
}

void rw_partition_queue_to_open(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    rw_list_remove(&p->link);
    RW_TELL_LISTENERS(p, working);
    const bool must_recover = rw_partition_is_unrecovered(p) || p->part.offline;
    const bool reads_note = p->trash.awaits_offsets && !p->trash.note_error;
    if (reads_note ? !rw_untrash_may_begin(p)
                   : !must_recover && !p->files.exist && !rw_tidy_for(p)) {
        rw_list_push(&ps->no_room, &p->link);
        rw_partitions_retry_in(ps, SOON_US);
    } else if (reads_note) {
        rw_untrash_begin(p);
    } else if (must_recover) {
        rw_list_push(&ps->to_recover, &p->link);
        recover_some(ps);
    } else if (rw_idle_is_crowded(ps)) {
        rw_partition_wait_for_room(p, RW_E_LIMIT);
    } else {
        rw_partition_files_step(p, RW_FILES_TURN);
    }
}

/* ---- open ---- */

static void open_done(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    struct rw_partitions *ps = p->shard->partitions;
    const int code = p->work.code;
    const bool was_unrecovered = rw_partition_is_unrecovered(p);
    const enum rw_files_event event = !code                  ? RW_FILES_DONE
                                      : rw_is_shortage(code) ? RW_FILES_NO_ROOM
                                                             : RW_FILES_FAILED;
    p->log = p->work.log;
    p->work.log = NULL;
    /* Not in the job, because checkpoints read it meanwhile. A shutdown writes them once more. */
    if (p->found.is_new && (was_unrecovered || rw_partition_is_leaving(p)))
        p->found.high_watermark = -1;
    rw_idle_count(p);
    if (rw_partition_is_leaving(p)) {
        /* The close must not store a snapshot that lacks producers which the bucket may have. */
        if (p->log && rw_log_has_lost_producers(p->log))
            rw_log_await_producers(p->log, true);
        rw_overdue_end(p);
        rw_partition_files_step(p, event);
        return;
    }
    if (event == RW_FILES_NO_ROOM) {
        rw_partition_wait_for_room(p, code);
        rw_partition_files_step(p, event);
        return;
    }
    ps->unrecovered -= was_unrecovered;
    if (code)
        rw_partition_failed(p, code);
    else
        rw_partition_take_up(p, was_unrecovered ? RW_PART_RECOVERED : RW_PART_APPENDED);
    rw_partition_files_step(p, event);
    if (!rw_partition_is_recovering(p))
        rw_partition_wake_for_log(p);
    if (p->overdue)
        rw_retain_woken(p);
    if (was_unrecovered && p->log &&
        rw_idle_is_crowded(ps)) { /* the next ones need the descriptors */
        p->used = false;
        (void)rw_partition_rest(p);
    }
}

static void recovery_done(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    p->trash.note_error = RW_OK;
    p->shard->partitions->recovering_now--;
    recover_some(p->shard->partitions);
    if (p->part.offline)
        rw_reopen_open_ended(p);
    else
        open_done(job);
}

static void begin_open(struct rw_partition *p)
{
    p->found.is_traced = false;
    p->work.config = p->config.log;
    p->work.retention_now_ms = p->work.code == RW_E_FULL && !rw_partition_uses_bucket(p)
                                   ? rw_clocks_now(p->shard).passed_ms
                                   : -1;
    if (p->part.offline) {
        rw_reopen_before_open(p);
        p->shard->partitions->recovering_now++;
        rw_partition_submit(p, RW_JOB_RECOVER, rw_reopen_open_work, recovery_done);
        return;
    }
    rw_partition_cold_before_open(p);
    if (rw_partition_is_unrecovered(p)) {
        p->shard->partitions->recovering_now++;
        rw_partition_submit(p, RW_JOB_RECOVER, rw_partition_open_work, recovery_done);
        return;
    }
    rw_idle_count_opening(p);
    RW_TELL_LISTENERS(p, working);
    rw_partition_submit(p, RW_JOB_SYNC, rw_partition_open_work, open_done);
}

/* ---- close, to rest ---- */

void rw_partition_hand_over(struct rw_partition *p)
{
    rw_timer_stop(p->shard->loop, &p->flush_timer);
    rw_timer_stop(p->shard->loop, &p->resume.timer);
    rw_list_remove(&p->link);
    rw_log_summarize(p->log, &p->summary);
    /* Until the job has ended, the next start has to look at what is behind this. */
    p->found.recovery_point = rw_log_recovery_point(p->log);
    p->found.start = rw_partition_cold_start(p, p->summary.start);
    if (p->part.recovered || p->part.end > 0)
        p->found.high_watermark = rw_part_checkpoint(&p->part);
    p->found.clean = false;
    rw_partition_save_memo(p);
    p->work.log = p->log;
    p->log = NULL;
}

void rw_partition_take_back(struct rw_partition *p)
{
    p->log = p->work.log;
    p->work.log = NULL;
    if (!rw_partition_is_leaving(p))
        rw_list_push(&p->shard->partitions->open_logs, &p->link);
}

static void close_log(struct rw_partition *p)
{
    p->work.code = rw_log_close_traced(p->work.log, &p->summary.traces);
    p->work.log = NULL;
}

/* A log that fails to sync stays open, so that its end can be written again. */
static void close_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    p->work.code = rw_log_flush_now(p->work.log, NULL);
    if (!rw_log_state(p->work.log))
        close_log(p);
}

static void note_closed(struct rw_partition *p)
{
    rw_idle_count(p);
    p->found.clean = p->found.is_traced = p->work.code == RW_OK;
    if (p->found.clean)
        p->found.recovery_point = p->summary.end;
}

static void close_done(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    struct rw_partitions *ps = p->shard->partitions;
    ps->closing_now--;
    if (p->work.log) {
        rw_partition_take_back(p);
        rw_partition_failed(p, rw_log_state(p->log));
        rw_idle_closed(ps);
        rw_partition_files_step(p, RW_FILES_FAILED);
        return;
    }
    note_closed(p);
    if (rw_is_shortage(p->work.code))
        /* Nothing is lost, but not all of it could be written: it is opened as after a crash. */
        rw_diag(p->shard->env->diag, RW_WARN, "partition", "a log was not closed cleanly",
                rw_kv_str("dir", p->dir), rw_kv_code("error", p->work.code));
    else if (p->work.code)
        rw_partition_failed(p, p->work.code);
    else
        rw_partition_step(p,
                          (struct rw_part_event){.kind = RW_PART_FLUSHED, .durable = p->part.end});
    rw_idle_closed(ps);
    rw_partition_files_step(p, RW_FILES_DONE);
}

static void begin_close(struct rw_partition *p)
{
    if (p->part.offline) {
        rw_reopen_begin_close(p);
        return;
    }
    rw_cleaner_note_closing(p);
    RW_TELL_LISTENERS(p, resting);
    RW_TELL_LISTENERS(p, working);
    rw_partition_hand_over(p);
    p->shard->partitions->closing_now++;
    rw_partition_submit(p, RW_JOB_BACKGROUND, close_work, close_done);
}

/* ---- close for good, trash or delete ---- */

/* Deleted while it waited to be opened, or because it could not be. What lies there under its name
 * may be somebody else's, which was the reason then. */
static int destroy_unopened(const struct rw_partition *p)
{
    const struct rw_env *env = p->shard->env;
    struct rw_uuid id;
    int rc = rw_partition_meta_load(env, p->dir, &id);
    if (rc == RW_OK && !rw_uuid_eq(id, p->topic_id)) {
        rw_diag(env->diag, RW_WARN, "partition", "directory of an unknown topic, left alone",
                rw_kv_str("dir", p->dir));
        return RW_OK;
    }
    if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    if (!p->files.is_kept || rc)
        return rw_log_remove(env, p->dir);
    rw_diag(env->diag, RW_WARN, "partition",
            "a log that may have the only copy of records is renamed to *-stray",
            rw_kv_str("dir", p->dir));
    return rw_log_set_aside(env, p->dir);
}

/* Also after a close that has failed, the files hold what could be written. */
static int destroy(const struct rw_partition *p)
{
    if (p->work.log && !p->files.is_kept)
        return rw_log_destroy(p->work.log);
    const int closed = rw_log_close(p->work.log, true), rc = destroy_unopened(p);
    return rc ? rc : closed;
}

/* A new topic of this name would rewrite the checkpoints once for each partition
 * (forget_namesake). Narrow topics are left to that, so that deleting many of them rewrites
 * nothing. */
static void forget_wide_topic(const struct rw_partition *p)
{
    const struct rw_store *store = p->shard->broker->store;
    int rc =
        p->index < WIDE_TOPIC ? RW_OK : rw_log_dir_forget_topic(store->dir, p->topic, p->index);
    if (rc)
        rw_diag(p->shard->env->diag, RW_WARN, "checkpoint", "could not write a checkpoint",
                rw_kv_code("error", rc));
}

static void end_work(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    if (p->files.fate == RW_FATE_CLOSE) {
        const int rc = rw_log_state(p->work.log) ? rw_log_write_again(p->work.log) : RW_OK;
        close_log(p);
        p->work.code = rc ? rc : p->work.code;
        return;
    }
    p->work.code = p->files.fate == RW_FATE_TRASH ? rw_trash_move_work(p) : destroy(p);
    p->work.log = NULL;
    if (p->work.code == RW_OK && p->damage.has_former && p->files.fate == RW_FATE_DELETE &&
        !p->files.is_kept)
        p->work.code =
            rw_log_remove_former(p->shard->env, p->dir, p->topic_id, 0, (struct rw_range){0});
    if (p->work.code == RW_OK)
        p->work.code = rw_journal_delete_saved(p);
    forget_wide_topic(p);
    if (p->journal.needs_restore) /* or the old journal stays, and no log of it can be cut */
        rw_journal_recovery_release(p->shard->broker->store->journal_recovery);
}

static void end_done(struct rw_job *job);

/* Most of such a job is waiting for the disk: several wait together, and leave workers to
 * producers' syncs. */
static void end_some(struct rw_partitions *ps)
{
    const int threads = rw_config_threads(ps->shard->config, RW_THREADS_SYNC);
    const int together = threads * 3 / 4 / ps->shard->broker->n_owners;
    while (ps->ending_now < (together > 1 ? together : 1) && !rw_list_empty(&ps->to_end)) {
        ps->ending_now++;
        rw_partition_submit(partition_of(rw_list_pop(&ps->to_end)), RW_JOB_SYNC, end_work,
                            end_done);
    }
}

static void end_done(struct rw_job *job)
{
    struct rw_partition *p = rw_partition_of_job(job);
    static const char *const failures[] = {
        [RW_FATE_CLOSE] = "could not close a log cleanly",
        [RW_FATE_DELETE] = "could not delete a log",
        [RW_FATE_TRASH] = "could not move a log to the trash, so it may not be undeleted whole"};
    p->shard->partitions->ending_now--;
    end_some(p->shard->partitions);
    note_closed(p);
    if (p->work.code)
        rw_diag(p->shard->env->diag, RW_ERROR, "partition", failures[p->files.fate],
                rw_kv_str("dir", p->dir), rw_kv_code("error", p->work.code));
    rw_partition_files_step(p, RW_FILES_DONE);
}

static void begin_end(struct rw_partition *p)
{
    if (p->log)
        rw_partition_hand_over(p);
    if (p->files.fate == RW_FATE_TRASH)
        rw_trash_begin_move(p);
    rw_list_push(&p->shard->partitions->to_end, &p->link);
    end_some(p->shard->partitions);
}

/* ---- the step ---- */

static struct rw_files_use use_of(const struct rw_partition *p)
{
    const bool writes = !rw_list_empty(&p->appends) && !rw_partitions_disk_full(p->shard);
    /* If a close has failed for want of room, only opening the log syncs what it has left. */
    const bool is_unsynced = p->part.durable < p->part.end;
    return (struct rw_files_use){
        .wanted = !p->part.recovered || !rw_list_empty(&p->for_log) || writes || is_unsynced ||
                  p->overdue || rw_part_can_agree(&p->part) ||
                  rw_partition_must_store_short_flag(p),
        .busy = p->held || !rw_list_empty(&p->due) || (p->log && !rw_flusher_idle(&p->flusher)),
        .in_journal = rw_journal_may_have(p),
        .offline = p->part.offline};
}

void rw_partition_files_step(struct rw_partition *p, enum rw_files_event event)
{
    switch (rw_files_step(&p->files, event, use_of(p))) {
    case RW_FILES_WAIT:
        break;
    case RW_FILES_QUEUE:
        rw_partition_queue_to_open(p);
        break;
    case RW_FILES_BEGIN_OPEN:
        begin_open(p);
        break;
    case RW_FILES_BEGIN_PRUNE:
        rw_partition_begin_prune(p);
        break;
    case RW_FILES_EMPTY_JOURNAL:
        rw_journal_erase_entries(p);
        break;
    case RW_FILES_BEGIN_CUT:
        rw_partition_begin_cut(p);
        break;
    case RW_FILES_BEGIN_CLOSE:
        begin_close(p);
        break;
    case RW_FILES_BEGIN_END:
        begin_end(p);
        break;
    case RW_FILES_FORGET:
        rw_partition_forget(p);
        break;
    }
}
