/*
 * Which logs are closed: those that nobody has used for rollway.log.idle.ms, and more when
 * descriptors are short. A partition with a closed log is "at rest": it keeps its positions and
 * summary, which answer whatever needs no files. One that was never written has no directory.
 */
#include "broker/partition/partitions_private.h"

#include "broker/connection/conn.h"
#include "log/descriptors.h"

#define AGAIN_US    100000
#define WATCH_US    1000000
#define CLOSING_MAX 4 /* at a time: other jobs have their turn in between */

/* ---- descriptors ---- */

static void count_files(struct rw_partition *p, int32_t files)
{
    struct rw_store *store = p->shard->broker->store;
    p->shard->partitions->descriptors += files - p->descriptors;
    atomic_fetch_add(&store->log_files, files - p->descriptors);
    p->descriptors = files;
}

/* A log that is being opened: about as many as it will have. */
void rw_idle_count_opening(struct rw_partition *p)
{
    uint64_t segments = 1 + p->summary.bytes / (uint64_t)p->config.log.segment_bytes;
    count_files(p, rw_log_descriptors(segments));
}

void rw_idle_count(struct rw_partition *p)
{
    count_files(p, p->log ? rw_log_descriptors(rw_log_segments(p->log)) : 0);
}

/* Half of the descriptors are for logs; connections need theirs. A shard may have its share of that
 * half, whatever the others have. */
static bool exceeds_its_share(const struct rw_partitions *ps)
{
    const int64_t max = ps->shard->conns->limits->files_max / 2;
    return max > 0 && ps->descriptors * ps->shard->broker->n_owners > max;
}

bool rw_idle_is_crowded(const struct rw_partitions *ps)
{
    return exceeds_its_share(ps) && atomic_load(&ps->shard->broker->store->log_files) >
                                        ps->shard->conns->limits->files_max / 2;
}

/* ---- closing ---- */

static bool has_waiters(const struct rw_partition *p)
{
    return !rw_list_empty(&p->appends) || !rw_list_empty(&p->for_mark[RW_MARK_DURABLE]) ||
           !rw_list_empty(&p->for_mark[RW_MARK_COMMITTED]);
}

/* On a full disk it stays open: to close it and to open it again takes some space, and what is open
 * can be read. */
static bool may_rest(const struct rw_partition *p)
{
    return p->files.state == RW_FILES_OPEN && !rw_partitions_disk_full(p->shard) && !p->used &&
           !p->damage.holds_log && !has_waiters(p) && !rw_journal_has_member(p) &&
           !rw_log_state(p->log) && !rw_partition_log_error(p);
}

bool rw_partition_rest(struct rw_partition *p)
{
    if (may_rest(p))
        rw_partition_files_step(p, RW_FILES_IDLE);
    return p->files.state == RW_FILES_CLOSING;
}

static void close_some(struct rw_partitions *ps)
{
    struct rw_link *it;
    while (ps->closing_now < CLOSING_MAX && (it = rw_list_pop(&ps->tired))) {
        struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
        if (!rw_partition_rest(p))
            rw_list_push(&ps->open_logs, &p->link);
    }
}

/* Such a log gives way only to other logs. An open transaction gets its marker. A follower drops
 * a response that finds its log closed, and on a slow link each one might. */
static bool expects_records(const struct rw_partition *p)
{
    return rw_log_first_txn(p->log) >= 0 ||
           (p->part.role == RW_PART_FOLLOWER && (p->part.is_outside || p->has_dropped_records));
}

/* Who was not used since the last time is closed; the others are asked again the next time. */
static void rest_now(struct rw_partitions *ps)
{
    RW_LIST_EACH_SAFE (it, next, &ps->open_logs) {
        struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
        if (may_rest(p) && !expects_records(p)) {
            rw_list_remove(&p->link);
            rw_list_push(&ps->tired, &p->link);
        }
        p->used = false;
    }
    close_some(ps);
}

void rw_idle_make_room(struct rw_partitions *ps)
{
    for (int round = 0; round < 2 && ps->closing_now < CLOSING_MAX; round++)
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
void rw_idle_make_room_soon(struct rw_partitions *ps)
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

/* Those that are in use at one moment are not at another. */
void rw_idle_shrink(struct rw_partitions *ps)
{
    if (rw_idle_is_crowded(ps)) {
        rw_idle_make_room_soon(ps);
        rw_partitions_retry_in(ps, AGAIN_US);
    } else if (exceeds_its_share(ps)) { /* it is crowded as soon as other shards take theirs */
        rw_partitions_retry_in(ps, WATCH_US);
    }
}

void rw_idle_closed(struct rw_partitions *ps)
{
    close_some(ps);
    rw_partitions_retry_open(ps, 1);
    if (rw_idle_is_crowded(ps))
        rw_idle_make_room(ps);
}
