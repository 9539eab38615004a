/*
 * Reads a shard's logs one after the other, within rollway.scrub.bytes.per.second, so that damage
 * is found while another copy still has the records. repair.c does the rest.
 *
 * After a round it rests 50 times as long as the round's budget lasted, and a day at most. Small
 * logs are so checked every few seconds and large ones daily.
 *
 * A log that is offline or being recovered at its turn is the most likely one to be corrupt. It is
 * postponed, and tried again every few seconds until the next round.
 *
 * A round goes by topic id and partition, so that a stored place means the same after a restart.
 * The first round is what was left from that place on, and no rest follows it.
 */
#include "broker/replica/replicas_private.h"

#include <stdlib.h>
#include "base/mem.h"
#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/troubles.h"
#include "broker/replica/scrub_place.h"
#include "log/repair/scrub.h"

#define FIRST_ROUND_US 2000000
#define POSTPONE_US    2000000
#define REST_MIN_US    10000000
#define REST_MAX_US    (INT64_C(1000000) * 3600 * 24)
#define STORE_EVERY_US 1000000 /* of the budget, so a round over small logs writes nothing */
#define REST_FACTOR    50
#define STEP_BYTES     (1 << 20)
#define OPEN_BYTES     (256 << 10) /* what opening a log counts as */

struct rw_scrubber {
    struct rw_shard *shard;
    struct rw_timer timer;
    struct rw_scrub_place *round; /* where it is to begin in each log; NULL between rounds */
    size_t round_n, at;
    size_t postponed_n;                 /* these have been moved to the front of `round` */
    int64_t next_round_us;              /* 0: not set before each log has had its turn */
    uint64_t round_bytes, stored_bytes; /* the latter: of the round when its place was stored */
    struct rw_scrub_place resumed;
    bool is_resumed, is_stopped;

    struct rw_partition *current; /* NULL: none */
    struct rw_scrub scrub;
    int64_t below;
    struct rw_waiter for_log;
    struct rw_partition_job job;
    bool is_reading; /* the job has `scrub` */
    bool must_seek, must_store;
    int code, store_code;
};

static int64_t cost_us(const struct rw_scrubber *s, uint64_t bytes)
{
    const int64_t rate = rw_config_broker(s->shard->config)->scrub_bytes_per_second;
    return (int64_t)((double)bytes * 1e6 * s->shard->broker->n_owners / (double)rate);
}

/* Takes the next step when the budget allows it. */
static void go_on(struct rw_scrubber *s, uint64_t spent_bytes)
{
    s->round_bytes += spent_bytes;
    rw_timer_start_in(s->shard->loop, &s->timer, cost_us(s, spent_bytes));
}

static void leave_log(struct rw_scrubber *s)
{
    rw_list_remove(&s->for_log.link);
    rw_scrub_deinit(&s->scrub);
    s->current = NULL;
}

/* ---- a piece of the current log ---- */

static void store_place(struct rw_scrubber *s, const struct rw_partition *p)
{
    const int rc = rw_scrub_place_store(
        s->shard, &(struct rw_scrub_place){p->topic_id, p->index, s->scrub.offset});
    if (rc && rc != s->store_code)
        rw_diag(s->shard->env->diag, RW_WARN, "scrubber",
                "cannot store its place: after a restart it reads some logs again",
                rw_kv_code("error", rc));
    s->store_code = rc;
}

static void read_some(struct rw_partition_job *job)
{
    struct rw_scrubber *s = RW_CONTAINER(job, struct rw_scrubber, job);
    if (s->must_seek)
        rw_scrub_seek(job->partition->log, &s->scrub, s->scrub.offset);
    s->must_seek = false;
    s->scrub.bytes_read = 0;
    s->code = rw_scrub_step(job->partition->log, &s->scrub, s->below, STEP_BYTES);
    if (s->must_store)
        store_place(s, job->partition);
}

/* Without other replicas there is no ailment that would say so. */
static void note_readability(const struct rw_scrubber *s, struct rw_partition *p)
{
    if (s->code == RW_E_IO && p->replica)
        rw_fitness_read_failed(p, s->scrub.offset);
    else if (s->code == RW_E_IO && !rw_repair_lost_segment(p))
        rw_partition_trouble_begin(p, RW_TROUBLE_LOG_FAILED, "a read at offset %lld fails",
                                   (long long)s->scrub.offset);
    else if (s->code == RW_OK && !p->replica && !p->part.offline)
        rw_partition_trouble_end(p, RW_TROUBLE_LOG_FAILED);
}

static void take_result(struct rw_scrubber *s, struct rw_partition *p)
{
    rw_metric_add(s->shard->metrics, RW_METRIC_SCRUBBED_BYTES, (int64_t)s->scrub.bytes_read);
    if (s->code == RW_E_CORRUPT) {
        rw_tell_damage(p, s->scrub.offset);
        s->scrub.bytes_read += s->scrub.damage_bytes;
        rw_scrub_skip_damage(&s->scrub);
        return;
    }
    if (s->code < 0)
        rw_diag(s->shard->env->diag, RW_ERROR, "scrubber", "cannot read a log",
                rw_kv_str("dir", p->dir), rw_kv_int("offset", s->scrub.offset),
                rw_kv_code("error", s->code));
    note_readability(s, p);
    if (s->code != 1)
        leave_log(s);
    if (rw_log_state(p->log))
        rw_partition_failed(p, rw_log_state(p->log));
}

static void read_done(struct rw_partition_job *job)
{
    struct rw_scrubber *s = RW_CONTAINER(job, struct rw_scrubber, job);
    s->is_reading = false;
    if (s->current)
        take_result(s, job->partition);
    else
        leave_log(s);
    if (s->is_stopped)
        rw_scrubber_free(s);
    else
        go_on(s, s->scrub.bytes_read);
}

/* ---- rounds ---- */

static void log_opened(struct rw_waiter *w)
{
    go_on(RW_CONTAINER(w, struct rw_scrubber, for_log), OPEN_BYTES);
}

static int order_logs(const void *a, const void *b)
{
    const struct rw_scrub_place *x = a, *y = b;
    const int order = memcmp(x->topic_id.b, y->topic_id.b, sizeof(x->topic_id.b));
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static bool has_records_from(const struct rw_partition *p, int64_t offset)
{
    return rw_max(p->part.local_start, offset) < p->part.end;
}

static bool is_unavailable(const struct rw_partition *p)
{
    return p->part.offline || rw_partition_is_recovering(p);
}

static void postpone_log(struct rw_scrubber *s)
{
    s->round[s->postponed_n++] = s->round[s->at - 1];
}

/* Partitions that come later, or for which memory is short, wait for the next round. */
static void plan_round(struct rw_scrubber *s)
{
    size_t at = 0, cap = 0;
    for (const struct rw_partition *p; (p = rw_partitions_each(s->shard, &at));) {
        const struct rw_scrub_place start = {p->topic_id, p->index, 0};
        const int order = s->is_resumed ? order_logs(&start, &s->resumed) : 1;
        if (order < 0 || !(is_unavailable(p) || has_records_from(p, 0)))
            continue;
        struct rw_scrub_place *round = rw_array_grow(s->round, s->round_n, &cap, sizeof(*round));
        if (!round)
            break;
        s->round = round;
        round[s->round_n++] = order == 0 ? s->resumed : start;
    }
    if (s->round)
        qsort(s->round, s->round_n, sizeof(*s->round), order_logs);
}

/* False: the round is over. */
static bool enter_next_log(struct rw_scrubber *s)
{
    if (!s->round)
        plan_round(s);
    while (s->round && s->at < s->round_n) {
        const struct rw_scrub_place *next = &s->round[s->at++];
        struct rw_partition *p = rw_partition_find(s->shard, next->topic_id, next->partition);
        if (p && is_unavailable(p)) {
            postpone_log(s);
        } else if (p && has_records_from(p, next->offset)) {
            s->current = p;
            s->scrub = (struct rw_scrub){.offset = rw_max(p->part.local_start, next->offset)};
            s->must_seek = next->offset > p->part.local_start;
            s->below = p->part.end; /* or a fast writer would keep it here for ever */
            return true;
        }
    }
    return false;
}

static void rest(struct rw_scrubber *s)
{
    const int64_t us = cost_us(s, s->round_bytes) * REST_FACTOR;
    const int64_t now_us = rw_shard_now_us(s->shard);
    if (!s->next_round_us)
        s->next_round_us =
            now_us + (s->is_resumed ? 0 : rw_min(rw_max(us, REST_MIN_US), REST_MAX_US));
    s->round_n = s->postponed_n;
    s->postponed_n = s->at = 0;
    if (s->round_n > 0 && now_us + POSTPONE_US < s->next_round_us) {
        rw_timer_start_in(s->shard->loop, &s->timer, POSTPONE_US);
        return;
    }
    rw_timer_start_at(s->shard->loop, &s->timer, s->next_round_us);
    rw_free(s->round);
    s->round = NULL;
    s->round_n = 0;
    s->next_round_us = 0;
    s->round_bytes = s->stored_bytes = 0;
    s->is_resumed = false;
}

/* Else each crash would make it skip the rest of the log that it was in. */
static bool awaits_recovery(const struct rw_scrubber *s)
{
    const struct rw_partition *p =
        s->is_resumed && !s->round
            ? rw_partition_find(s->shard, s->resumed.topic_id, s->resumed.partition)
            : NULL;
    return p && rw_partition_is_recovering(p);
}

static void take_step(struct rw_timer *t)
{
    struct rw_scrubber *s = RW_CONTAINER(t, struct rw_scrubber, timer);
    if (s->current && s->current->part.offline) {
        postpone_log(s);
        leave_log(s);
    }
    if (awaits_recovery(s)) {
        rw_timer_start_in(s->shard->loop, &s->timer, FIRST_ROUND_US);
    } else if (!s->current && !enter_next_log(s)) {
        rest(s);
    } else if (!s->current->log || rw_partition_is_recovering(s->current)) {
        rw_partition_wait_log(s->current, &s->for_log);
    } else {
        s->is_reading = true;
        s->must_store = cost_us(s, s->round_bytes - s->stored_bytes) >= STORE_EVERY_US;
        if (s->must_store)
            s->stored_bytes = s->round_bytes;
        rw_partition_run(s->current, RW_JOB_COMPACT, &s->job, read_some, read_done);
    }
}

/* ---- for the room ---- */

struct rw_scrubber *rw_scrubber_new(struct rw_shard *shard)
{
    struct rw_scrubber *s = rw_alloc(sizeof(*s));
    if (!s)
        return NULL;
    *s = (struct rw_scrubber){.shard = shard, .timer.fire = take_step, .for_log.wake = log_opened};
    rw_list_init(&s->for_log.link);
    s->is_resumed = rw_scrub_place_load(shard, &s->resumed);
    rw_timer_start_in(shard->loop, &s->timer, FIRST_ROUND_US);
    return s;
}

static void forget_log(struct rw_partition *p)
{
    struct rw_scrubber *s = p->shard->replicas ? p->shard->replicas->scrubber : NULL;
    if (!s || s->current != p)
        return;
    s->current = NULL;
    if (s->is_reading)
        return;
    leave_log(s);
    go_on(s, 0);
}

/* It reads that segment again. */
static void log_cut(struct rw_partition *p)
{
    struct rw_scrubber *s = p->shard->replicas ? p->shard->replicas->scrubber : NULL;
    if (s && s->current == p)
        rw_scrub_deinit(&s->scrub);
}

const struct rw_partition_listener rw_scrubber_listener = {.cut = log_cut, .leaving = forget_log};

void rw_scrubber_free(struct rw_scrubber *s)
{
    if (!s)
        return;
    s->is_stopped = true;
    s->current = NULL;
    rw_timer_stop(s->shard->loop, &s->timer);
    if (s->is_reading)
        return;
    leave_log(s);
    rw_free(s->round);
    rw_free(s);
}
