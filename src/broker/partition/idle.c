/*
 * Closes idle logs (rollway.log.idle.ms) and reopens them on demand, in jobs. A partition with a
 * closed log is "at rest": it keeps its positions and summary, which answer whatever needs no
 * files. A partition that was never written has no directory.
 *
 * Invariants: at rest is a leader without a log; everything is durable then, when it was closed
 * cleanly. While a job closes or opens the log the partition is at rest for everybody. `link` is in
 * one list at most: open, tired, parched or overdue.
 */
#include "broker/partition/partitions_private.h"

#include "broker/connection/conn.h"

#define TELL_US     (60 * 1000000ll)
#define AGAIN_US    (100 * 1000)
#define CLOSING_MAX 4 /* at a time: other jobs have their turn in between */

bool rw_partition_is_resting(const struct rw_partition *p)
{
    return p->state == RW_PARTITION_OPEN && p->part.role == RW_PART_LEADER && !p->log;
}

uint64_t rw_partition_bytes(const struct rw_partition *p)
{
    return p->log ? rw_log_bytes(p->log) : p->summary.bytes;
}

/* ---- descriptors ---- */

static void count_files(struct rw_partition *p, int32_t files)
{
    struct rw_store *store = p->shard->broker->store;
    p->shard->partitions->files += files - p->files;
    atomic_fetch_add(&store->log_files, files - p->files);
    p->files = files;
}

/* A log that is being opened: about as many as it will have. */
static void count_opening(struct rw_partition *p)
{
    uint64_t segments = 1 + p->summary.bytes / (uint64_t)p->config.log.segment_bytes;
    count_files(p, (int32_t)(segments < INT32_MAX / 4 ? segments : INT32_MAX / 4) * RW_LOG_FILES);
}

void rw_idle_count(struct rw_partition *p)
{
    count_files(p, p->log ? (int32_t)rw_log_segments(p->log) * RW_LOG_FILES : 0);
}

/* Half of the descriptors are for logs; connections need theirs. A shard may have its share of that
 * half, whatever the others have. */
bool rw_idle_is_crowded(const struct rw_partitions *ps)
{
    const struct rw_broker *b = ps->shard->broker;
    const struct rw_store *store = b->store;
    const int64_t max = ps->shard->conns->limits->files_max / 2;
    return max > 0 && atomic_load(&store->log_files) > max && ps->files * b->n_shards > max;
}

/* ---- closing ---- */

static void close_some(struct rw_partitions *ps);
static void open_waiting_logs(struct rw_partitions *ps, size_t most);

static void close_work(struct rw_job *job)
{
    struct rw_partition *p = RW_CONTAINER(job, struct rw_partition, job);
    p->code = rw_log_close_traced(p->opened, &p->summary.traces);
}

static void close_done(struct rw_job *job)
{
    struct rw_partition *p = RW_CONTAINER(job, struct rw_partition, job);
    struct rw_partitions *ps = p->shard->partitions;
    p->busy = false;
    p->opened = NULL;
    rw_idle_count(p);
    ps->closing_logs--;
    if (rw_is_shortage(p->code)) {
        /* Nothing is lost, but not all of it could be written: it is opened as after a crash. */
        rw_diag(p->shard->env->diag, RW_WARN, "partition", "a log was not closed cleanly",
                rw_kv_str("dir", p->dir), rw_kv_code("error", p->code));
    } else if (p->code) {
        rw_partition_failed(p, p->code);
    } else {
        p->clean = p->is_traced = true;
        p->recovery_point = p->part.end;
        rw_partition_step(p,
                          &(struct rw_part_event){.kind = RW_PART_FLUSHED, .durable = p->part.end});
    }
    close_some(ps);
    open_waiting_logs(ps, 1);
    if (rw_idle_is_crowded(ps))
        rw_idle_make_room(ps);
    if (p->state == RW_PARTITION_CLOSING)
        rw_partition_retire_next(p); /* the set itself may be gone now */
    else
        rw_partition_serve(p);
}

/* Nobody works on the log, and nobody waits for what he did. On a full disk it stays open: to close
 * it and to open it again takes some space, and what is open can be read. */
static bool may_rest(const struct rw_partition *p)
{
    return !p->shard->partitions->disk.refuse && !p->used && rw_list_empty(&p->due) &&
           rw_list_empty(&p->appends) && rw_list_empty(&p->acks) && !p->busy && !p->held &&
           rw_flusher_idle(&p->flusher) && !rw_journal_has_member(p) && !rw_log_state(p->log);
}

bool rw_partition_rest(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    if (!may_rest(p))
        return false;
    rw_timer_stop(p->shard->loop, &p->flush_timer);
    rw_list_remove(&p->link);
    rw_cleaner_note_closing(p);
    RW_TELL_LISTENERS(p, resting);
    rw_log_summarize(p->log, &p->summary);
    /* Until it is closed the next start has to look at what is behind this. */
    p->recovery_point = rw_log_recovery_point(p->log);
    p->start_checkpoint = p->part.start;
    p->hw_checkpoint = p->part.high_watermark;
    p->clean = false;
    p->opened = p->log;
    p->log = NULL;
    p->busy = true;
    ps->closing_logs++;
    p->job = (struct rw_job){.work = close_work, .done = close_done};
    rw_shard_submit(p->shard, RW_JOB_BACKGROUND, &p->job);
    return true;
}

static void close_some(struct rw_partitions *ps)
{
    struct rw_link *it;
    while (ps->closing_logs < CLOSING_MAX && (it = rw_list_pop(&ps->tired))) {
        struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
        if (!rw_partition_rest(p))
            rw_list_push(&ps->open_logs, &p->link);
    }
}

/* Who was not used since the last time is closed; the others are asked again the next time. */
static void rest_now(struct rw_partitions *ps)
{
    RW_LIST_EACH_SAFE (it, next, &ps->open_logs) {
        struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
        /* A log with an open transaction expects a marker: it gives way only to other logs. */
        if (may_rest(p) && rw_log_first_txn(p->log) < 0) {
            rw_list_remove(&p->link);
            rw_list_push(&ps->tired, &p->link);
        }
        p->used = false;
    }
    close_some(ps);
}

void rw_idle_make_room(struct rw_partitions *ps)
{
    for (int round = 0; round < 2 && ps->closing_logs < CLOSING_MAX; round++)
        RW_LIST_EACH_SAFE (it, next, &ps->open_logs) {
            struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
            if (rw_partition_rest(p))
                return;
            p->used = false;
        }
}

static void make_room_due(struct rw_timer *t)
{
    rw_idle_make_room(RW_CONTAINER(t, struct rw_partitions, make_room));
}

/* For callers further up whose stack a log may be in use: it must not be closed under them. */
static void make_room_soon(struct rw_partitions *ps)
{
    ps->make_room.fire = make_room_due;
    if (!ps->make_room.armed)
        rw_timer_start_in(ps->shard->loop, &ps->make_room, 0);
}

static void idle_due(struct rw_timer *t)
{
    struct rw_partitions *ps = RW_CONTAINER(t, struct rw_partitions, idle);
    rest_now(ps);
    rw_idle_start(ps);
}

void rw_idle_start(struct rw_partitions *ps)
{
    int64_t ms = rw_config_broker(ps->shard->broker->config)->log_idle_ms;
    ps->idle.fire = idle_due;
    /* A little later than asked: in step with retention's timer it would find the logs busy every
     * time. */
    if (ms <= INT64_MAX / 2000)
        rw_timer_start_in(ps->shard->loop, &ps->idle, ms * 1000 + ms * 1000 / 16);
}

/* ---- opening ---- */

/* Has the log that its batches and its readers wait for opened, if they do. */
void rw_partition_serve(struct rw_partition *p)
{
    if (!rw_list_empty(&p->appends))
        rw_partition_write_soon(p);
    if (!rw_list_empty(&p->starters) || p->overdue)
        rw_partition_wake(p);
}

static void open_waiting_logs(struct rw_partitions *ps, size_t most)
{
    struct rw_link now, *it;
    rw_list_init(&now);
    rw_list_push_all(&now, &ps->parched);
    for (; most > 0 && (it = rw_list_pop(&now)); most--)
        rw_partition_serve(RW_CONTAINER(it, struct rw_partition, link));
    rw_list_push_all(&ps->parched, &now);
}

static void retry_waiting_opens(struct rw_timer *t);

static void start_again(struct rw_partitions *ps)
{
    ps->again.fire = retry_waiting_opens;
    if (!ps->again.armed)
        rw_timer_start_in(ps->shard->loop, &ps->again, AGAIN_US);
}

/* Those that are in use at one moment are not at another. */
static void shrink(struct rw_partitions *ps)
{
    if (!rw_idle_is_crowded(ps))
        return;
    make_room_soon(ps);
    start_again(ps);
}

static void retry_waiting_opens(struct rw_timer *t)
{
    struct rw_partitions *ps = RW_CONTAINER(t, struct rw_partitions, again);
    open_waiting_logs(ps, SIZE_MAX);
    shrink(ps);
}

void rw_idle_rolled(struct rw_partition *p)
{
    rw_idle_count(p);
    shrink(p->shard->partitions);
}

/* No space, open files or memory: others may have them to spare. Who waits goes on waiting. */
static void try_again(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    int64_t now = rw_shard_now_us(p->shard);
    if (now - ps->told_us > TELL_US) {
        ps->told_us = now;
        rw_diag(p->shard->env->diag, RW_WARN, "partition",
                p->code == RW_E_FULL
                    ? "no space to open a log: once more when there is some"
                    : "no open files or memory left to open a log: once more in a while",
                rw_kv_str("dir", p->dir), rw_kv_code("error", p->code));
    }
    if (p->code == RW_E_FULL)
        rw_partitions_found_full(p->shard);
    else
        make_room_soon(ps);
    rw_list_push(&ps->parched, &p->link);
    start_again(ps);
}

/* The files say what the partition says, or more (rw_partition_open_work). */
static void take_up(struct rw_partition *p)
{
    int64_t end = rw_log_end(p->log);
    rw_partition_begin(p);
    if (end > p->part.end)
        rw_partition_step(p, &(struct rw_part_event){.kind = RW_PART_APPENDED, .end = end});
    rw_partition_step(
        p, &(struct rw_part_event){.kind = RW_PART_FLUSHED, .durable = rw_log_durable(p->log)});
    rw_partition_step(
        p, &(struct rw_part_event){.kind = RW_PART_TRIMMED, .start = rw_log_start(p->log)});
}

static void open_done(struct rw_job *job)
{
    struct rw_partition *p = RW_CONTAINER(job, struct rw_partition, job);
    p->busy = false;
    p->log = p->opened;
    p->opened = NULL;
    rw_idle_count(p);
    if (p->state == RW_PARTITION_CLOSING) {
        rw_overdue_end(p);
        rw_partition_retire_next(p); /* the set itself may be gone now */
        return;
    }
    if (rw_is_shortage(p->code)) {
        try_again(p);
        return;
    }
    if (p->code)
        rw_partition_failed(p, p->code);
    else
        take_up(p);
    rw_partition_wake_starters(p);
    if (!rw_list_empty(&p->appends))
        rw_partition_write_soon(p);
    if (p->overdue)
        rw_retain_woken(p);
}

/* A log that a job holds, for a compaction of hours perhaps, can not give way. However large it is,
 * the others keep an eighth of the descriptors. */
static bool may_open_log(struct rw_partitions *ps)
{
    if (!rw_idle_is_crowded(ps))
        return true;
    int32_t held = 0;
    RW_LIST_EACH (it, &ps->open_logs) {
        const struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
        if (p->held && p->files > held)
            held = p->files;
    }
    const struct rw_shard *s = ps->shard;
    return (ps->files - held) * s->broker->n_shards < s->conns->limits->files_max / 8;
}

void rw_partition_wake(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    if (p->busy) /* with opening it, or with closing it: then it is opened right after */
        return;
    rw_list_remove(&p->link);
    if (!may_open_log(ps)) {
        p->code = RW_E_LIMIT;
        try_again(p);
        return;
    }
    count_opening(p);
    p->busy = true;
    p->has_files = true;
    p->is_traced = false;
    p->opening = p->config.log;
    p->job = (struct rw_job){.work = rw_partition_open_work, .done = open_done};
    rw_shard_submit(p->shard, RW_JOB_SYNC, &p->job);
}

void rw_partition_wait_log(struct rw_partition *p, struct rw_waiter *w)
{
    rw_list_push(&p->starters, &w->link);
    rw_partition_wake(p);
}

/* ---- at the start ---- */

void rw_partition_find_resting(struct rw_partition *p, const struct rw_log_summary *summary)
{
    p->summary = *summary;
    p->state = RW_PARTITION_OPEN;
    p->clean = true;
    p->recovery_point = p->hw_checkpoint = summary->end;
    p->start_checkpoint = summary->start;
    rw_partition_lead(p, summary->start, summary->end, summary->end);
}
