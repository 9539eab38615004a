/*
 * A replica that has lost its producer snapshots makes the first one again from the
 * batches in the bucket. It reads those that a client may still repeat, block by block through the
 * cache, beside the tier's other actions. Meanwhile its log holds back the batches that it cannot
 * judge (log/retention/tiered.h), for no longer than a client would repeat one.
 */
#include "broker/cold/tier_private.h"

#include "base/mem.h"
#include "base/order.h"
#include "batch/batch.h"
#include "broker/cold/loads.h"
#include "broker/cold/view.h"
#include "broker/partition/troubles.h"
#include "log/format/producers.h"

enum { POLL_US = 10000, REPORT_AFTER_US = 2000000, LOG_BYTES_MAX = 1 << 30 };

struct rw_cold_recall {
    struct rw_tier *tier; /* NULL: it ends with its job */
    struct rw_shard *shard;
    struct rw_timer timer;
    struct rw_job job;
    struct rw_cold_view view;
    struct rw_producers seen;
    int64_t at, below; /* at -1: it waits for rows */
    int64_t began_us;
    int code;
    bool is_reading;
};

static void recall_free(struct rw_cold_recall *r)
{
    struct rw_shard *s = r->shard;
    rw_timer_stop(s->loop, &r->timer);
    rw_producers_deinit(&r->seen);
    rw_free(r);
    rw_shard_release(s);
}

void rw_tier_cancel_recall(struct rw_tier *t)
{
    struct rw_cold_recall *r = t->recall;
    t->recall = NULL;
    if (r)
        rw_partition_trouble_end(t->partition, RW_TROUBLE_PRODUCERS_WAIT);
    if (r && r->is_reading)
        r->tier = NULL;
    else if (r)
        recall_free(r);
}

/* The producer ids of a restored topic's source mean nothing here. No row is too old before another
 * broker has confirmed the time. -1: rows are missing. */
static int64_t first_repeatable(const struct rw_partition *p)
{
    const int64_t since_ms = rw_clocks_now(p->shard).passed_ms - RW_PRODUCERS_SILENT_MS;
    int64_t at = p->part.local_start;
    for (uint64_t bytes = 0; at > p->part.start && bytes < LOG_BYTES_MAX;) {
        const struct rw_cold_row *row = rw_cold_rows_find(p->rows, at - 1);
        if (!row && bytes == 0)
            return -1;
        if (!row || row->is_foreign || row->put_ms < since_ms)
            break;
        bytes += row->object.log_bytes;
        at = row->from;
    }
    return at;
}

static int see_batch(struct rw_cold_recall *r, const struct rw_batch *b)
{
    const int64_t now_ms = rw_wall_ms(r->shard->env->clock);
    const int rc = rw_producers_reserve(&r->seen, b->producer_id);
    if (!rc && rw_batch_is_control(b))
        (void)rw_producers_end_txn(&r->seen, b, -1, now_ms);
    else if (!rc)
        rw_producers_add(&r->seen, b, now_ms);
    return rc;
}

/* After a failure it goes on behind the last batch that it has seen. */
static void read_block(struct rw_job *job)
{
    struct rw_cold_recall *r = RW_CONTAINER(job, struct rw_cold_recall, job);
    struct rw_cold_batches block = {0};
    struct rw_batch b;
    const int64_t from = r->at;
    int rc = rw_cold_read(&r->view, from, &block);
    for (size_t at = block.at; !rc && at < block.end; at += rc ? 0 : rw_batch_size(&b)) {
        rc = rw_batch_decode(block.bytes.p + at, block.end - at, &b);
        if (!rc && b.producer_id >= 0 && !(rc = see_batch(r, &b)))
            r->at = rw_batch_last_offset(&b) + 1;
    }
    if (!rc) {
        rw_cold_read_done(&r->view, from);
        r->at = block.to;
    }
    r->code = rc;
    rw_cold_batches_deinit(&block);
}

static void block_read(struct rw_job *job)
{
    struct rw_cold_recall *r = RW_CONTAINER(job, struct rw_cold_recall, job);
    r->is_reading = false;
    rw_cold_view_deinit(&r->view);
    if (r->tier)
        rw_timer_start_in(r->shard->loop, &r->timer, r->code ? POLL_US : 0);
    else
        recall_free(r);
}

static void hand_to_log(struct rw_cold_recall *r, struct rw_partition *p)
{
    if (p->direct || rw_log_take_producers(p->log, &r->seen)) {
        rw_timer_start_in(r->shard->loop, &r->timer, POLL_US);
        return;
    }
    if (r->seen.n > 0)
        rw_diag(p->shard->env->diag, RW_INFO, "cold",
                "a producer snapshot was made again from the bucket", rw_kv_str("dir", p->dir),
                rw_kv_uint("producers", r->seen.n));
    rw_tier_cancel_recall(r->tier);
}

static void go_on(struct rw_timer *timer)
{
    struct rw_cold_recall *r = RW_CONTAINER(timer, struct rw_cold_recall, timer);
    struct rw_partition *p = r->tier->partition;
    if (!p->log || rw_partition_log_error(p)) { /* it begins anew when the log is back */
        rw_tier_cancel_recall(r->tier);
        return;
    }
    if (r->at < 0)
        r->at = first_repeatable(p);
    if (r->at >= 0)
        r->at = rw_max(r->at, p->part.start);
    const int64_t waited_us = rw_shard_now_us(r->shard) - r->began_us;
    if (waited_us >= REPORT_AFTER_US && p->part.role == RW_PART_LEADER)
        rw_partition_trouble_begin(p, RW_TROUBLE_PRODUCERS_WAIT, "for at most ten minutes");
    else
        rw_partition_trouble_end(p, RW_TROUBLE_PRODUCERS_WAIT);
    if (waited_us >= RW_PRODUCERS_SILENT_MS * 1000 && r->at < r->below) {
        rw_producers_clear(&r->seen); /* it would refuse the batches that follow */
        r->at = r->below;
    }
    if (r->at >= r->below) {
        hand_to_log(r, p);
    } else if (r->at >= 0 && rw_cold_ask(p, r->at, true) > r->at) {
        rw_cold_view_init(&r->view, p);
        r->is_reading = true;
        r->job = (struct rw_job){.work = read_block, .done = block_read};
        rw_shard_submit(r->shard, RW_JOB_READ, &r->job);
    } else {
        rw_timer_start_in(r->shard->loop, timer, POLL_US);
    }
}

void rw_tier_recall(struct rw_tier *t)
{
    struct rw_partition *p = t->partition;
    const bool has_lost = p->log && rw_log_has_lost_producers(p->log);
    if (t->recall && (!has_lost || t->recall->below != p->part.local_start))
        rw_tier_cancel_recall(t);
    if (!has_lost || p->direct || rw_partition_log_error(p))
        return;
    const int64_t at = t->recall ? -1 : first_repeatable(p);
    if (at == p->part.local_start || !p->shard->broker->bucket) {
        rw_log_await_producers(p->log, false);
        return;
    }
    if (t->home->is_stopped) { /* or the close would store a snapshot that lacks them */
        rw_log_await_producers(p->log, true);
        return;
    }
    if (!t->recall && (t->recall = rw_alloc(sizeof(*t->recall)))) {
        *t->recall = (struct rw_cold_recall){.tier = t,
                                             .shard = p->shard,
                                             .timer.fire = go_on,
                                             .at = at,
                                             .below = p->part.local_start,
                                             .began_us = rw_shard_now_us(p->shard)};
        rw_producers_init(&t->recall->seen);
        rw_shard_hold(p->shard);
        rw_timer_start_in(p->shard->loop, &t->recall->timer, 0);
    }
    rw_log_await_producers(p->log, t->recall != NULL);
}
