/* See runner.h. A task that can not report for lack of memory is repeated by the machine. */
#include "broker/share/runner.h"

#include <stdio.h>

#include "base/mem.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/store.h"
#include "broker/share/reader.h"
#include "mask/masks.h"

/* Goes there and back, so that the sending shard does not stop while the runner is in a mailbox. */
struct hop {
    struct rw_msg msg;
    struct rw_shard *from;
    struct rw_share_runner *runner;
};

void rw_share_cell_configure(struct rw_machine *m, const struct rw_config *config)
{
    const struct rw_share_settings *s = &rw_config_broker(config)->share;
    rw_share_configure(m, &(struct rw_share_config){s->session_ms, s->heartbeat_ms, s->lock_ms,
                                                    s->deliveries_max, s->locks_max, s->members_max,
                                                    s->sessions_max});
}

/* A task that has waited too long is repeated, at the broker that leads by then. */
static void limit_wait(struct rw_share_runner *r)
{
    r->wait_ends_us =
        r->wait_ends_us ? r->wait_ends_us : rw_shard_now_us(r->shard) + RW_SHARE_TASK_WAIT_US;
    rw_timer_start_at(r->shard->loop, &r->timeout, r->wait_ends_us);
}

static void wait_for_log(struct rw_share_runner *r, struct rw_partition *p)
{
    limit_wait(r);
    rw_partition_wait_log(p, &r->waiter);
}

static void run_step(struct rw_waiter *w)
{
    struct rw_share_runner *r = RW_CONTAINER(w, struct rw_share_runner, waiter);
    struct rw_partition *p =
        rw_cells_stopping(r->shard)
            ? NULL
            : rw_partition_find(r->shard, r->task->id.topic, r->task->id.partition);
    rw_timer_stop(r->shard->loop, &r->timeout);
    if (p && rw_partition_is_recovering(p))
        wait_for_log(r, p);
    else if (!p || rw_partition_error(p) || p->part.leader_epoch < r->task->leader_epoch)
        rw_share_runner_finish(r, p && p->part.offline ? RW_E_OFFLINE : RW_E_CANCELED);
    else
        r->step(r, p);
}

static void wait_timed_out(struct rw_timer *t)
{
    struct rw_share_runner *r = RW_CONTAINER(t, struct rw_share_runner, timeout);
    rw_list_remove(&r->waiter.link);
    r->task->n = 0; /* no letter was stored */
    rw_share_runner_finish(r, RW_OK);
}

void rw_share_runner_wait(struct rw_share_runner *r, struct rw_partition *p)
{
    if (!r->may_wait) { /* the machine pauses */
        rw_share_runner_finish(r, r->task->kind == RW_SHARE_SCAN ? RW_OK : RW_E_CANCELED);
        return;
    }
    rw_partition_wait_readable(p, &r->waiter);
    limit_wait(r);
}

static rw_share_step *first_step(const struct rw_share_runner *r)
{
    return r->task->kind == RW_SHARE_SCAN ? rw_share_scan : rw_share_send_dead_letters;
}

static void free_runner(struct rw_cell_ask *report)
{
    struct rw_share_runner *r = RW_CONTAINER(report, struct rw_share_runner, report);
    rw_buf_deinit(&r->found);
    rw_masks_release(r->masks);
    rw_free(r->task);
    rw_free(r);
}

static const char *topic_name(const struct rw_shard *s, struct rw_share_id id)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&s->view->meta, id.topic);
    return t ? t->name : "(deleted)";
}

/* The machine repeats a takeover that is not confirmed. */
static void confirm_takeover(struct rw_cell_ask *a)
{
    struct rw_share_runner *r = RW_CONTAINER(a, struct rw_share_runner, report);
    if (a->ask.error || rw_cells_stopping(r->shard)) {
        free_runner(a);
        return;
    }
    if (r->task->was_taken)
        rw_diag(r->shard->env->diag, RW_INFO, "share",
                "took over a queue's position from Apache Kafka",
                rw_kv_str("group", r->task->group.p),
                rw_kv_str("topic", topic_name(r->shard, r->task->id)),
                rw_kv_int("partition", r->task->id.partition), rw_kv_int("offset", r->task->next));
    a->ask.decide = rw_share_taken_over;
    a->index = r->task->origin;
    a->done = free_runner;
    rw_cell_ask(r->shard, a);
}

static void ask_group(struct rw_share_runner *r, rw_group_decision *decide,
                      void (*done)(struct rw_cell_ask *a))
{
    if (rw_cells_stopping(r->shard)) {
        free_runner(&r->report);
        return;
    }
    r->report =
        (struct rw_cell_ask){.ask = {.decide = decide, .in = r->task, .out = r->task},
                             .kind = RW_COORDINATOR_SHARE,
                             .index = rw_cell_index(r->shard, RW_COORDINATOR_SHARE, r->task->group),
                             .uncommitted = r->task->kind != RW_SHARE_TAKEOVER,
                             .done = done};
    rw_cell_ask(r->shard, &r->report);
}

static void hop_returned(struct rw_shard *s, struct rw_msg *m)
{
    rw_free(RW_CONTAINER(m, struct hop, msg));
    rw_cells_release(s);
}

static void hop_arrived(struct rw_shard *s, struct rw_msg *m)
{
    const struct hop *hop = RW_CONTAINER(m, struct hop, msg);
    hop->runner->shard = s;
    run_step(&hop->runner->waiter);
    m->run = hop_returned;
    rw_shard_send(hop->from, m);
}

static void visit_partition(struct rw_share_runner *r)
{
    const struct rw_broker *b = r->shard->broker;
    const struct rw_share_id id = r->task->id;
    r->step = first_step(r);
    struct hop *hop = rw_alloc(sizeof(*hop));
    if (!hop) {
        rw_share_runner_finish(r, RW_E_NOMEM);
        return;
    }
    *hop = (struct hop){.msg.run = hop_arrived, .from = r->shard, .runner = r};
    rw_cells_hold(r->shard);
    rw_shard_send(b->shards[rw_partition_shard(b, id.topic, id.partition)], &hop->msg);
}

/* NULL: no memory; the task is freed then. */
static struct rw_share_runner *runner_new(struct rw_shard *s, struct rw_share_task *take_task)
{
    struct rw_share_runner *r = rw_alloc(sizeof(*r));
    if (r)
        *r = (struct rw_share_runner){.task = take_task,
                                      .shard = s,
                                      .may_wait = true,
                                      .waiter.wake = run_step,
                                      .timeout.fire = wait_timed_out};
    else
        rw_free(take_task);
    return r;
}

static void warn_of_full_queue(struct rw_share_runner *r)
{
    const struct rw_share_task *t = r->task;
    rw_diag(r->shard->env->diag, RW_WARN, "share",
            "a queue is full of delayed or unfinished records, and later ones wait behind them; "
            "give long delays a topic of their own, or add partitions",
            rw_kv_str("group", t->group.p), rw_kv_str("topic", topic_name(r->shard, t->id)),
            rw_kv_int("partition", t->id.partition));
    free_runner(&r->report);
}

void rw_share_run_task(struct rw_shard *s, struct rw_effect *take_effect)
{
    struct rw_share_runner *r =
        runner_new(s, RW_CONTAINER(take_effect, struct rw_share_task, effect));
    if (!r)
        return;
    const struct rw_share_id id = r->task->id;
    const struct rw_leader leader =
        rw_leader_of(s, rw_meta_topic_by_id(&s->view->meta, id.topic), id.partition);
    r->task->leader_epoch = leader.epoch;
    if (r->task->kind == RW_SHARE_TAKEOVER)
        ask_group(r, rw_share_take_over, confirm_takeover);
    else if (r->task->kind == RW_SHARE_TELL_FULL)
        warn_of_full_queue(r);
    else if (leader.is_here || leader.broker == RW_META_NO_LEADER)
        visit_partition(r);
    else
        rw_share_runner_delegate(r, leader.broker);
}

int rw_share_run_guest(struct rw_shard *s, struct rw_share_task *take_task,
                       struct rw_share_guest *guest)
{
    struct rw_share_runner *r = runner_new(s, take_task);
    if (!r)
        return RW_E_NOMEM;
    guest->shard = s;
    r->guest = guest;
    r->may_wait = guest->may_wait;
    visit_partition(r);
    return RW_OK;
}

static void read_on_worker(struct rw_partition_job *job)
{
    struct rw_share_runner *r = RW_CONTAINER(job, struct rw_share_runner, job);
    r->code = r->read(r, job->partition);
    rw_cold_view_deinit(&r->cold);
}

/* A producer with a wrong format gets it wrong in every record, so a shard warns once a minute. */
static void report_unreadable_delays(const struct rw_share_runner *r)
{
    enum { QUIET_US = 60000000 };
    static __thread int64_t quiet_until_us;
    const struct rw_share_task *t = r->task;
    rw_metric_add(r->shard->metrics, RW_METRIC_SHARE_UNREADABLE_DELAYS, r->unreadable_delays);
    if (rw_shard_now_us(r->shard) < quiet_until_us)
        return;
    quiet_until_us = rw_shard_now_us(r->shard) + QUIET_US;
    rw_diag(r->shard->env->diag, RW_WARN, "share",
            "a header rollway.delay or rollway.deliver.at cannot be read and is ignored",
            rw_kv_str("group", t->group.p), rw_kv_str("topic", topic_name(r->shard, t->id)),
            rw_kv_int("partition", t->id.partition), rw_kv_int("offset", r->first_unreadable));
}

static void read_finished(struct rw_partition_job *job)
{
    struct rw_share_runner *r = RW_CONTAINER(job, struct rw_share_runner, job);
    if (r->unreadable_delays)
        report_unreadable_delays(r);
    if (r->code == RW_E_CORRUPT)
        rw_tell_damage(job->partition,
                       r->task->kind == RW_SHARE_SCAN ? r->task->next : r->task->entries->offset);
    if (r->code == RW_E_AGAIN) {
        r->code = RW_OK;
        r->step = first_step(r);
        rw_buf_clear(&r->found);
    }
    if (r->code || !r->step)
        rw_share_runner_finish(r, r->code);
    else
        run_step(&r->waiter);
}

void rw_share_runner_read(struct rw_share_runner *r, struct rw_partition *p,
                          int (*read)(struct rw_share_runner *r, const struct rw_partition *p),
                          rw_share_step *then)
{
    if (!p->log) {
        wait_for_log(r, p);
        return;
    }
    p->used = true;
    r->read = read;
    rw_cold_view_init(&r->cold, p);
    r->step = then;
    rw_partition_run(p, RW_JOB_READ, &r->job, read_on_worker, read_finished);
}

void rw_share_report_expired(struct rw_shard *s, struct rw_str group, struct rw_share_id id,
                             int64_t n)
{
    char name[256];
    if (n <= 0)
        return;
    snprintf(name, sizeof(name), "%.*s", group.n, group.p);
    rw_metric_add(s->metrics, RW_METRIC_SHARE_EXPIRED, n);
    rw_diag(s->env->diag, RW_WARN, "share", "records were deleted before a queue had finished them",
            rw_kv_str("group", name), rw_kv_str("topic", topic_name(s, id)),
            rw_kv_int("partition", id.partition), rw_kv_int("records", n));
}

static void report_failure(const struct rw_share_runner *r, int code)
{
    const struct rw_share_task *t = r->task;
    const struct rw_kv group = rw_kv_str("group", t->group.p), error = rw_kv_code("error", code);
    const bool is_scan = t->kind == RW_SHARE_SCAN;
    rw_metric_add(r->shard->metrics, RW_METRIC_SHARE_ERRORS, 1);
    if (t->is_retry)
        return;
    if (is_scan || code == RW_E_CORRUPT)
        rw_diag(r->shard->env->diag, RW_ERROR, "share", rw_share_read_failure(code), group,
                rw_kv_str("topic", topic_name(r->shard, t->id)),
                rw_kv_int("partition", t->id.partition),
                rw_kv_int("offset", is_scan ? t->next : t->entries->offset), error);
    else
        rw_diag(r->shard->env->diag, RW_WARN, "share",
                code == RW_E_RECORD ? "cannot store dead letters in a compacted topic; they wait"
                                    : "cannot store dead letters; they wait",
                group, rw_kv_str("topic", t->target.p),
                r->append.error ? rw_kv_str("error", r->append.why) : error);
}

static void guest_returned(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_share_runner *r = RW_CONTAINER(m, struct rw_share_runner, way_back);
    (void)s;
    r->guest->done(r->guest, r->task);
    free_runner(&r->report);
}

void rw_share_runner_finish(struct rw_share_runner *r, int code)
{
    if (code && code != RW_E_CANCELED && !rw_cells_stopping(r->shard))
        report_failure(r, code);
    r->task->failed = code != RW_OK;
    r->way_back.run = guest_returned;
    if (r->guest)
        rw_shard_send(r->guest->shard, &r->way_back);
    else
        ask_group(r, rw_share_task_finished, free_runner);
}
