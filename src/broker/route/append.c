/*
 * See append.h. In a cluster the batches go out a window at a time, and a window is repeated as a
 * whole until it is committed.
 *
 * Each batch of a window borrows a producer id of its own, in that id's next epoch and with
 * sequence 0. So the leader knows a repeated batch, a refused one leaves no gap for those behind
 * it, and nothing has to be remembered about partitions.
 *
 * A single broker has no other leader to try, and stamps and repeats nothing.
 */
#include "broker/route/append.h"

#include "base/assert.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/traffic.h"
#include "broker/route/leader.h"
#include "broker/route/prefix_usage.h"
#include "broker/route/routes_private.h"
#include "broker/route/to_leaders.h"
#include "meta/apache.h"
#include "meta/restoring.h"
#include "meta/schemas.h"
#include "wire/messages.h"
#include "wire/produce_error.h"

enum { WINDOW_BATCHES = 64, WINDOW_BYTES = 4 << 20, PRODUCE_VERSION = 13 };
enum { PAUSE_STEP_US = 10000, PAUSE_STEPS_MAX = 20 };

static void attempt_window(struct rw_route_append *a);

static bool is_idempotent(const struct rw_route_append *a)
{
    return rw_config_broker(a->shard->config)->is_clustered;
}

/* ---- producers ---- */

static void stamp_batch(struct rw_route_batch *b, struct rw_own_producer producer)
{
    b->producer = producer;
    rw_batch_set_producer(b->bytes, b->n, producer.id, producer.epoch, 0);
    if (b->check && rw_batch_decode(b->bytes, b->n, &b->header) == RW_OK)
        b->check->result.batch = b->header;
}

/* False: a new id is needed, and none is at hand. */
static bool number_window(struct rw_route_append *a)
{
    struct rw_buf *spare = &a->shard->routes->spare_producers;
    for (struct rw_own_producer producer; a->numbered < a->end; a->numbered++) {
        if (spare->n > 0) {
            spare->n -= sizeof(producer);
            memcpy(&producer, spare->p + spare->n, sizeof(producer));
        } else {
            producer = (struct rw_own_producer){rw_producer_id_take(a->shard), 0};
        }
        if (producer.id < 0)
            return false;
        stamp_batch(&a->batches[a->numbered], producer);
    }
    return true;
}

/* Without memory an id is lost, and another one is taken in its place. */
static void return_producers(struct rw_route_append *a, size_t end)
{
    for (size_t i = a->first; i < end && a->shard->routes; i++) {
        struct rw_buf *spare = &a->shard->routes->spare_producers;
        struct rw_own_producer producer = a->batches[i].producer;
        if (++producer.epoch < INT16_MAX)
            rw_buf_add(spare, &producer, sizeof(producer));
        spare->failed = false;
    }
}

/* ---- windows ---- */

static void next_window(struct rw_route_append *a)
{
    size_t bytes = 0;
    a->first = a->numbered = a->end;
    a->attempts = 0;
    if (!is_idempotent(a))
        a->end = a->n;
    while (a->end < a->n && a->end - a->first < WINDOW_BATCHES && bytes < WINDOW_BYTES)
        bytes += a->batches[a->end++].n;
    attempt_window(a);
}

static bool is_worth_another_attempt(const struct rw_route_append *a, int16_t error)
{
    const bool nothing_was_written =
        error == RW_KERR_NOT_ENOUGH_REPLICAS && a->first == 0 && a->attempts == 1;
    return a->shard->routes && is_idempotent(a) && rw_kerr_retriable(error) &&
           error != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION && !nothing_was_written &&
           rw_shard_now_us(a->shard) - a->began_us < a->timeout_us;
}

static const char *words_for(int16_t error)
{
    switch (error) {
    case RW_KERR_UNKNOWN_TOPIC_OR_PARTITION:
        return "it was deleted";
    case RW_KERR_NOT_LEADER_OR_FOLLOWER:
        return "the partition has no leader that can be reached";
    case RW_KERR_NOT_ENOUGH_REPLICAS:
    case RW_KERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND:
        return "fewer replicas are in sync than min.insync.replicas";
    case RW_KERR_REQUEST_TIMED_OUT:
        return "the other replicas did not confirm the records in time";
    case RW_KERR_KAFKA_STORAGE_ERROR:
        return "the partition is offline, or its disk is full";
    case RW_KERR_COORDINATOR_NOT_AVAILABLE:
        return "the controller does not answer";
    default:
        return rw_kerr_text(error);
    }
}

static void attempt_ended(struct rw_route_append *a, int16_t error)
{
    if (error && is_worth_another_attempt(a, error)) {
        const int64_t steps = a->attempts < PAUSE_STEPS_MAX ? a->attempts : PAUSE_STEPS_MAX;
        rw_timer_start_in(a->shard->loop, &a->pause, steps * PAUSE_STEP_US);
        return;
    }
    return_producers(a, a->numbered);
    if (!error && a->end < a->n) {
        next_window(a);
        return;
    }
    a->error = error;
    if (error)
        a->why = a->code ? rw_code_text(a->code) : words_for(error);
    if (error == RW_KERR_NOT_ENOUGH_REPLICAS && rw_topic_is_over_byte_limit(a->shard, a->topic_id))
        a->why = RW_PREFIX_IS_FULL;
    a->done(a);
}

static void pause_ended(struct rw_timer *t)
{
    attempt_window(RW_CONTAINER(t, struct rw_route_append, pause));
}

static void id_arrived(struct rw_id_waiter *w, int64_t id)
{
    struct rw_route_append *a = RW_CONTAINER(w, struct rw_route_append, for_id);
    if (id < 0) {
        attempt_ended(a, RW_KERR_COORDINATOR_NOT_AVAILABLE);
        return;
    }
    stamp_batch(&a->batches[a->numbered++], (struct rw_own_producer){id, 0});
    a->attempts--;
    attempt_window(a);
}

/* ---- at this broker ---- */

static void count_written(struct rw_partition *p, const struct rw_append *written)
{
    const uint64_t records = (uint64_t)(written->info.last_offset - written->info.first_offset + 1);
    if (written->info.duplicate)
        return;
    rw_traffic_add_written(p->shard->metrics, rw_shard_now_us(p->shard), records, written->n);
    if (!p->metrics)
        return;
    p->metrics->produce_bytes += written->n;
    p->metrics->records += records;
}

static void batch_written(struct rw_partition_append *pending)
{
    struct rw_route_append *a = RW_CONTAINER(pending, struct rw_route_batch, pending)->all;
    const struct rw_append *written = &pending->append;
    struct rw_partition *p = a->visit.partition;
    if (written->code == RW_OK)
        count_written(p, written);
    if (written->code == RW_OK && written->info.last_offset >= a->written_end)
        a->written_end = written->info.last_offset + 1;
    if (a->code == RW_OK)
        a->code = written->code;
    if (--a->unwritten > 0)
        return;
    if (a->code == RW_OK)
        rw_visit_await_commit(&a->visit, a->written_end);
    else if (rw_code_class(a->code) == RW_CLASS_REJECT)
        rw_visit_end(&a->visit, rw_kerr_from_code(a->code));
    else
        rw_visit_end(&a->visit, RW_KERR_KAFKA_STORAGE_ERROR);
}

static void write_window(struct rw_visit *v, struct rw_partition *p)
{
    struct rw_route_append *a = RW_CONTAINER(v, struct rw_route_append, visit);
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    const struct rw_schema_rules rules = rw_schema_rules_of(t);
    if (rw_topic_is_registrys(t)) {
        rw_visit_end(v, RW_KERR_INVALID_TOPIC_EXCEPTION);
        return;
    }
    /* As for a Produce request: max.message.bytes=0 alone does not stop unlimited batches. */
    if (rw_topic_is_being_restored(t)) {
        rw_visit_end(v, RW_KERR_NOT_ENOUGH_REPLICAS);
        return;
    }
    if (rw_schema_rules_demand(rules) && !rw_schema_rules_eq(rules, a->passed)) {
        rw_visit_end(v, RW_KERR_INVALID_RECORD);
        return;
    }
    a->unwritten = a->end - a->first;
    a->written_end = 0;
    for (size_t i = a->first; i < a->end; i++) {
        struct rw_route_batch *b = &a->batches[i];
        struct rw_append_args args = {.allow_zstd = true, .check = b->check};
        if (a->unlimited && rw_batch_decode(b->bytes, b->n, &b->header) == RW_OK)
            args = (struct rw_append_args){.built = &b->header, .internal = true};
        b->all = a;
        b->pending = (struct rw_partition_append){
            .append = {.bytes = b->bytes, .n = b->n, .args = args}, .done = batch_written};
        rw_partition_append(p, &b->pending);
    }
}

static void visit_ended(struct rw_visit *v)
{
    attempt_ended(RW_CONTAINER(v, struct rw_route_append, visit), v->error);
}

/* ---- at another ---- */

static void leader_answered(struct rw_leader_request *r)
{
    struct rw_route_append *a = r->query->owner;
    const size_t sent = r->n;
    int16_t error = RW_KERR_NONE;
    for (size_t i = 0; i < sent && !error; i++) {
        error = (int16_t)(r->rows[i].answer ? r->rows[i].error : RW_KERR_NOT_LEADER_OR_FOLLOWER);
        if (rw_produce_outcome(error) == RW_PRODUCE_STORED)
            error = RW_KERR_NONE;
        else if (error == RW_KERR_NOT_ENOUGH_REPLICAS && i > 0)
            error = RW_KERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND;
    }
    rw_arena_deinit(&a->arena);
    if (error || a->first + sent == a->end) {
        attempt_ended(a, error);
        return;
    }
    return_producers(a, a->first + sent);
    a->first += sent;
    a->attempts = 0;
    attempt_window(a);
}

/* Apache Kafka takes one batch for a partition in a request, so there they go one after another. */
static void produce_window(struct rw_route_append *a, const struct rw_meta_topic *t, int32_t leader)
{
    struct rw_shard *s = a->shard;
    const size_t n =
        rw_meta_is_apache(rw_meta_broker(&s->view->meta, leader)) ? 1 : a->end - a->first;
    const struct rw_produce_request request = {RW_STR_NULL, .acks = -1, RW_COMMIT_PATIENCE_MS,
                                               .unlimited = a->unlimited};
    struct rw_leader_query *q =
        rw_leader_query_new(s, &a->arena, RW_API_PRODUCE, PRODUCE_VERSION, n);
    if (q) {
        for (size_t i = a->first; i < a->first + n; i++) {
            struct rw_produce_request_partition *p = rw_leader_query_add(q, t, a->index, NULL);
            p->records = (struct rw_wire_records){.p = a->batches[i].bytes, .n = a->batches[i].n};
        }
        q->lane = RW_LANE_APPENDS;
        q->timeout_us = RW_ROUTE_WRITE_TIMEOUT_US;
        q->answered = leader_answered;
        q->owner = a;
    }
    if (q && rw_route_to_leaders(q, &request))
        return;
    rw_arena_deinit(&a->arena);
    rw_visit_refuse(s, &a->visit, RW_KERR_NOT_LEADER_OR_FOLLOWER);
}

/* ---- an attempt ---- */

static void attempt_window(struct rw_route_append *a)
{
    struct rw_shard *s = a->shard;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&s->view->meta, a->topic_id);
    const struct rw_leader leader = rw_leader_of(s, t, a->index);
    a->attempts++;
    a->code = RW_OK;
    /* An attempt at this broker has written its offsets into them, which no leader takes. */
    for (size_t i = a->first; i < a->end && a->attempts > 1; i++)
        rw_batch_set_base_offset(a->batches[i].bytes, 0);
    a->visit = (struct rw_visit){
        .topic_id = a->topic_id, .index = a->index, .write = write_window, .done = visit_ended};
    if (!leader.exists)
        rw_visit_refuse(s, &a->visit, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION);
    else if (leader.broker == RW_META_NO_LEADER || !s->routes)
        rw_visit_refuse(s, &a->visit, RW_KERR_NOT_LEADER_OR_FOLLOWER);
    else if (a->first == 0 && a->attempts == 1 && rw_topic_is_over_byte_limit(s, a->topic_id))
        rw_visit_refuse(s, &a->visit, RW_KERR_NOT_ENOUGH_REPLICAS); /* before any of it is stored */
    else if (is_idempotent(a) && !number_window(a))
        rw_producer_id_wait(s, &a->for_id);
    else if (leader.is_here)
        rw_visit_begin(s, &a->visit);
    else
        produce_window(a, t, leader.broker);
}

void rw_route_append(struct rw_shard *s, struct rw_route_append *a)
{
    RW_ASSERT(a->n > 0);
    a->shard = s;
    a->began_us = rw_shard_now_us(s);
    a->end = 0;
    a->for_id.done = id_arrived;
    a->pause.fire = pause_ended;
    next_window(a);
}
