/*
 * Reads a shard's replicas one after the other, within rollway.scrub.bytes.per.second, and has
 * repair.c mend the damage that it finds. Only committed records are looked at: those are the same
 * on every replica.
 *
 * After a round it rests 50 times as long as the round's budget lasted, and a day at most. Small
 * logs are so checked every few seconds and large ones daily. Damage that a reader has met, or
 * whose repair has failed, cannot wait that long: it interrupts the round.
 */
#include "broker/replica/scrubber.h"

#include "base/backoff.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/store.h"
#include "broker/partition/troubles.h"

#define FIRST_ROUND_US 2000000
#define REST_MIN_US    10000000
#define REST_MAX_US    (INT64_C(1000000) * 3600 * 24)
#define REST_FACTOR    50
#define RETRY_MIN_US   1000000 /* after a repair has failed */
#define RETRY_MAX_US   300000000
#define BUSY_US        50000
#define STEP_BYTES     (1 << 20)
#define OPEN_BYTES     (256 << 10) /* what opening a log counts as */

static int64_t cost_us(const struct rw_scrubber *s, uint64_t bytes)
{
    const int64_t rate = rw_config_broker(s->shard->config)->scrub_bytes_per_second;
    return (int64_t)((double)bytes * 1e6 * s->shard->broker->n_owners / (double)rate);
}

void rw_scrubber_go_on(struct rw_scrubber *s, uint64_t spent_bytes)
{
    s->round_bytes += spent_bytes;
    rw_timer_start_in(s->shard->loop, &s->timer, cost_us(s, spent_bytes));
}

static void leave_replica(struct rw_scrubber *s)
{
    rw_list_remove(&s->for_log.link);
    rw_scrub_deinit(&s->scrub);
    s->current = NULL;
}

/* ---- a job on the current replica ---- */

void rw_scrubber_submit(struct rw_scrubber *s, void (*work)(struct rw_job *),
                        void (*done)(struct rw_job *))
{
    s->held = s->current->partition;
    s->held->held++;
    s->job = (struct rw_job){.work = work, .done = done};
    rw_shard_submit(s->shard, RW_JOB_COMPACT, &s->job);
}

bool rw_scrubber_job_ended(struct rw_scrubber *s)
{
    struct rw_partition *p = s->held;
    const bool is_wanted = s->current != NULL;
    s->held = NULL;
    if (!is_wanted)
        leave_replica(s);
    if (s->is_stopped)
        rw_scrubber_free(s);
    else if (!is_wanted)
        rw_scrubber_go_on(s, 0);
    else if (rw_log_state(p->log))
        rw_partition_failed(p, rw_log_state(p->log));
    (void)rw_partition_release(p);
    return is_wanted;
}

static void read_some(struct rw_job *job)
{
    struct rw_scrubber *s = RW_CONTAINER(job, struct rw_scrubber, job);
    s->scrub.bytes_read = 0;
    s->code = rw_scrub_step(s->held->log, &s->scrub, s->below, STEP_BYTES);
}

/* A pass out of turn covers all known damage if it comes back to repairs that have failed. */
static void end_pass(struct rw_scrubber *s)
{
    struct rw_replica *r = s->current;
    const bool has_seen_all =
        !s->is_suspecting ||
        (r->damage.failed_repairs > 0 && !r->damage.due.armed && !r->partition->part.has_hole);
    if (s->has_left_damage) {
        r->damage.failed_repairs += r->damage.failed_repairs < INT16_MAX;
    } else if (has_seen_all) {
        r->damage.failed_repairs = 0;
        rw_partition_trouble_end(r->partition, RW_TROUBLE_LOG_DAMAGED);
    }
}

static void read_done(struct rw_job *job)
{
    struct rw_scrubber *s = RW_CONTAINER(job, struct rw_scrubber, job);
    if (!rw_scrubber_job_ended(s))
        return;
    rw_metric_add(s->shard->metrics, RW_METRIC_SCRUBBED_BYTES, (int64_t)s->scrub.bytes_read);
    s->round_bytes += s->code == RW_E_CORRUPT ? s->scrub.bytes_read : 0;
    if (s->code == RW_E_CORRUPT &&
        s->scrub.damage_below <= s->current->partition->part.local_start) {
        rw_scrub_skip_damage(&s->scrub); /* those records are deleted */
        s->code = 1;
    }
    if (s->code == RW_E_CORRUPT) {
        rw_repair_begin(s);
        return;
    }
    if (s->code < 0)
        rw_diag(s->shard->env->diag, RW_ERROR, "scrubber", "cannot read a log",
                rw_kv_str("dir", s->current->partition->dir), rw_kv_int("offset", s->scrub.offset),
                rw_kv_code("error", s->code));
    if (s->code == RW_OK)
        end_pass(s);
    if (s->code == RW_OK && !s->is_suspecting)
        s->current->partition->resume.unread.below = 0;
    if (s->code == RW_E_IO)
        rw_fitness_read_failed(s->current->partition, s->scrub.offset);
    if (s->code != 1)
        leave_replica(s);
    rw_scrubber_go_on(s, s->scrub.bytes_read);
}

/* ---- rounds ---- */

static void log_opened(struct rw_waiter *w)
{
    rw_scrubber_go_on(RW_CONTAINER(w, struct rw_scrubber, for_log), OPEN_BYTES);
}

static void enter_replica(struct rw_scrubber *s, struct rw_replica *r, int64_t offset)
{
    s->current = r;
    s->has_left_damage = false;
    s->scrub = (struct rw_scrub){.offset = offset};
}

/* False: the round is over. Partitions that come or go meanwhile may wait for the next one. */
static bool enter_next_replica(struct rw_scrubber *s)
{
    struct rw_partition *p;
    while ((p = rw_partitions_next(s->shard, &s->at))) {
        if (p->part.local_start >= p->part.high_watermark) {
            rw_partition_trouble_end(p, RW_TROUBLE_LOG_DAMAGED); /* it went with the records */
        } else if (p->replica && !p->part.offline) {
            enter_replica(s, p->replica, p->part.local_start);
            return true;
        }
    }
    return false;
}

static void rest(struct rw_scrubber *s)
{
    const int64_t us = cost_us(s, s->round_bytes) * REST_FACTOR;
    s->at = 0;
    s->round_bytes = 0;
    rw_timer_start_in(s->shard->loop, &s->timer,
                      us < REST_MIN_US   ? REST_MIN_US
                      : us < REST_MAX_US ? us
                                         : REST_MAX_US);
}

static void resume_round(struct rw_scrubber *s)
{
    s->is_suspecting = false;
    s->current = s->round.current;
    s->scrub = s->round.scrub;
    s->has_left_damage = s->round.has_left_damage;
    s->round.current = NULL;
    s->round.scrub = (struct rw_scrub){0};
    rw_timer_start_at(s->shard->loop, &s->timer, s->round.resume_us);
}

static void take_step(struct rw_timer *t)
{
    struct rw_scrubber *s = RW_CONTAINER(t, struct rw_scrubber, timer);
    if (s->current && rw_partition_log_error(s->current->partition))
        leave_replica(s);
    if (!s->current && s->is_suspecting) {
        resume_round(s);
        return;
    }
    if (!s->current && !enter_next_replica(s)) {
        rest(s);
        return;
    }
    struct rw_partition *p = s->current->partition;
    s->below = s->is_suspecting && s->suspect < p->part.high_watermark ? s->suspect + 1
                                                                       : p->part.high_watermark;
    if (p->log)
        rw_scrubber_submit(s, read_some, read_done);
    else
        rw_partition_wait_log(p, &s->for_log);
}

/* ---- out of turn ---- */

static void interrupt_round(struct rw_scrubber *s, struct rw_replica *r, int64_t from, int64_t to)
{
    s->round.current = s->current;
    s->round.scrub = s->scrub;
    s->round.has_left_damage = s->has_left_damage;
    s->round.resume_us = s->timer.at_us;
    enter_replica(s, r, from);
    s->is_suspecting = true;
    s->suspect = to;
    rw_scrubber_go_on(s, 0);
}

static void damage_due(struct rw_timer *t)
{
    struct rw_replica *r = RW_CONTAINER(t, struct rw_replica, damage.due);
    struct rw_scrubber *s = r->partition->shard->replicas->scrubber;
    if (s->timer.armed && !s->is_suspecting) /* between two steps of the round */
        interrupt_round(s, r, rw_max(r->damage.from, r->partition->part.local_start), r->damage.to);
    else
        rw_timer_start_in(s->shard->loop, t, BUSY_US);
}

static void come_back_to(struct rw_replica *r, int64_t from, int64_t to, int64_t in_us)
{
    struct rw_shard *shard = r->partition->shard;
    struct rw_timer *due = &r->damage.due;
    r->damage.from = due->armed ? rw_min(r->damage.from, from) : from;
    r->damage.to = due->armed ? rw_max(r->damage.to, to) : to;
    due->fire = damage_due;
    if (!due->armed || due->at_us > rw_shard_now_us(shard) + in_us)
        rw_timer_start_in(shard->loop, due, in_us);
}

void rw_scrubber_leave_damage(struct rw_scrubber *s)
{
    s->has_left_damage = true;
    rw_scrub_skip_damage(&s->scrub);
    rw_scrubber_go_on(s, s->scrub.damage_bytes);
}

void rw_scrubber_put_off_damage(struct rw_scrubber *s)
{
    come_back_to(s->current, s->scrub.offset, s->scrub.damage_below,
                 rw_backoff(RETRY_MIN_US, RETRY_MAX_US, s->current->damage.failed_repairs));
    rw_scrubber_leave_damage(s);
}

/* ---- for the room ---- */

struct rw_scrubber *rw_scrubber_new(struct rw_shard *shard)
{
    struct rw_scrubber *s = rw_alloc(sizeof(*s));
    if (!s)
        return NULL;
    *s = (struct rw_scrubber){.shard = shard, .timer.fire = take_step, .for_log.wake = log_opened};
    rw_list_init(&s->for_log.link);
    rw_list_init(&s->to_patch.link);
    rw_arena_init(&s->arena, 0);
    rw_timer_start_in(shard->loop, &s->timer, FIRST_ROUND_US);
    return s;
}

void rw_scrubber_forget(struct rw_scrubber *s, const struct rw_replica *r)
{
    if (s && s->round.current == r) {
        s->round.current = NULL;
        rw_scrub_deinit(&s->round.scrub);
    }
    if (!s || s->current != r)
        return;
    s->current = NULL;
    if (s->held)
        return;
    rw_repair_end(s);
    leave_replica(s);
    rw_scrubber_go_on(s, 0);
}

void rw_scrubber_suspect(struct rw_scrubber *s, struct rw_replica *r, int64_t offset)
{
    if (s && !s->current && !s->held && !s->is_suspecting)
        interrupt_round(s, r, offset, offset);
}

/* Up to the end, because in a compacted log the next batch may lie far behind the offset. */
static void reader_met_damage(struct rw_partition *p, int64_t offset)
{
    struct rw_scrubber *s = p->replica && p->shard->replicas ? p->shard->replicas->scrubber : NULL;
    if (s && s->is_suspecting && s->current == p->replica)
        s->suspect = p->part.high_watermark;
    else if (s)
        come_back_to(p->replica, offset, p->part.high_watermark, 0);
}

const struct rw_partition_listener rw_scrubber_listener = {.damaged = reader_met_damage};

void rw_scrubber_free(struct rw_scrubber *s)
{
    if (!s)
        return;
    s->is_stopped = true;
    s->current = NULL;
    rw_timer_stop(s->shard->loop, &s->timer);
    rw_scrub_deinit(&s->round.scrub);
    if (s->held)
        return;
    rw_repair_end(s);
    leave_replica(s);
    rw_arena_deinit(&s->arena);
    rw_free(s);
}
