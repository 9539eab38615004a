/*
 * ShareFetch and ShareAcknowledge (KIP-932). The group's cell takes the acknowledgements and locks
 * records for the member; then these are read on their partitions' shards. What can not be read
 * goes back to the cell, because a client would acknowledge it as a gap.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "broker/api/to_coordinator.h"
#include "broker/cold/loads.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/traffic.h"
#include "broker/partition/fan_out.h"
#include "broker/share/exchange.h"
#include "broker/share/reader.h"
#include "broker/share/runner.h"

enum { SESSIONS_PER_CONNECTION = 64 };

struct share_call {
    struct rw_request *req;
    struct rw_share_trip trip;
    struct rw_fan fan;
    struct rw_wire_records *records; /* of each part */
    bool has_undelivered;
};

struct read_item {
    struct rw_fan_item base;
    struct rw_share_part *part;
    struct rw_buf bytes;
    struct rw_cold_view cold; /* while a job reads */
    int64_t expired;          /* missing records below the start of the log */
    int64_t last_stable;      /* -1: transactions do not matter */
    bool was_read;
};

/* Closes a session when its connection ends, so that a dead consumer's records are free at once. */
struct session_watch {
    struct rw_conn_watch base;
    struct rw_share_trip trip;
    struct rw_arena arena;
    char names[];
};

static void exchange_decided(struct rw_share_trip *trip);
static void send_answer(struct rw_share_trip *trip);

/* ---- the connection ---- */

static void free_watch(struct rw_share_trip *trip)
{
    struct session_watch *w = RW_CONTAINER(trip, struct session_watch, trip);
    rw_arena_deinit(&w->arena);
    rw_free(w);
}

static void connection_closed(struct rw_shard *s, struct rw_conn_watch *base)
{
    struct session_watch *w = RW_CONTAINER(base, struct session_watch, base);
    if (s->conns->stopping) /* the broker's stop is no failure of a delivery */
        rw_free(w);
    else
        rw_share_trip_begin(s, &w->trip, RW_SHARE_STEP_DISCONNECTED);
}

static bool watch_connection(struct rw_conn *conn, struct rw_share_exchange *x)
{
    int n = 0;
    for (struct rw_conn_watch *it = conn->watches; it; it = it->next, n++) {
        const struct rw_share_exchange *known =
            &RW_CONTAINER(it, struct session_watch, base)->trip.exchange;
        x->connection = known->connection;
        if (rw_str_eq(known->group, x->group) && rw_str_eq(known->member, x->member))
            return true;
    }
    struct session_watch *w = n < SESSIONS_PER_CONNECTION
                                  ? rw_zalloc(sizeof(*w) + (size_t)x->group.n + (size_t)x->member.n)
                                  : NULL;
    if (!w)
        return false;
    x->connection = rw_rand_u64(conn->shard->env->rand);
    w->trip.exchange = (struct rw_share_exchange){
        .group = {memcpy(w->names, x->group.p, (size_t)x->group.n), x->group.n},
        .member = {memcpy(w->names + x->group.n, x->member.p, (size_t)x->member.n), x->member.n},
        .connection = x->connection};
    w->trip.arena = &w->arena;
    w->trip.done = free_watch;
    w->base = (struct rw_conn_watch){conn->watches, connection_closed};
    conn->watches = &w->base;
    return true;
}

/* ---- to the cell ---- */

static void cancel_wait(struct rw_request *req)
{
    struct share_call *call = RW_CONTAINER(req->state, struct share_call, fan);
    rw_share_trip_cancel(&call->trip);
}

static void begin_exchange(struct rw_request *req, const struct rw_share_exchange *x)
{
    struct share_call *call = rw_arena_alloc(&req->arena, sizeof(*call));
    if (!call || !x->parts) {
        rw_api_no_memory(req);
        return;
    }
    *call = (struct share_call){
        .req = req, .trip = {.exchange = *x, .arena = &req->arena, .done = exchange_decided}};
    if (x->group.n <= 0 || x->member.n <= 0 || x->group.n > INT16_MAX || x->member.n > INT16_MAX)
        call->trip.exchange.error = RW_KERR_INVALID_REQUEST;
    else if (x->epoch == RW_SHARE_OPEN_EPOCH && !watch_connection(req->conn, &call->trip.exchange))
        call->trip.exchange.error = RW_KERR_SHARE_SESSION_LIMIT_REACHED;
    if (call->trip.exchange.error) {
        send_answer(&call->trip);
        return;
    }
    req->state = &call->fan;
    req->cancel = req->hurry = cancel_wait;
    rw_request_parks(req);
    rw_share_trip_begin(req->shard, &call->trip,
                        x->fetch ? RW_SHARE_STEP_FETCH : RW_SHARE_STEP_ACKNOWLEDGE);
}

void rw_handle_share_fetch(struct rw_request *req)
{
    const struct rw_share_fetch_request *in = req->in;
    struct rw_share_exchange x = {in->group_id, in->member_id, in->share_session_epoch,
                                  .fetch = in};
    int32_t n = RW_SHARE_FETCH_PARTITIONS;
    for (int32_t i = 0; i < in->n_topics; i++)
        n += in->topics[i].n_partitions;
    x.parts = rw_api_array(req, n, sizeof(*x.parts));
    for (int32_t i = 0; x.parts && i < in->n_topics; i++)
        for (int32_t k = 0; k < in->topics[i].n_partitions; k++) {
            const struct rw_share_fetch_request_partition *p = &in->topics[i].partitions[k];
            x.parts[x.n_parts++] =
                (struct rw_share_part){.id = {in->topics[i].topic_id, p->partition_index},
                                       .acks = p->acknowledgement_batches,
                                       .n_acks = p->n_acknowledgement_batches};
        }
    begin_exchange(req, &x);
}

static bool add_acknowledged_part(struct rw_request *req, struct rw_share_exchange *x,
                                  struct rw_uuid topic,
                                  const struct rw_share_acknowledge_request_partition *p)
{
    const int32_t n = p->n_acknowledgement_batches;
    struct rw_share_fetch_request_acknowledgement_batch *acks = rw_api_array(req, n, sizeof(*acks));
    for (int32_t i = 0; acks && i < n; i++) {
        acks[i].first_offset = p->acknowledgement_batches[i].first_offset;
        acks[i].last_offset = p->acknowledgement_batches[i].last_offset;
        acks[i].n_acknowledge_types = p->acknowledgement_batches[i].n_acknowledge_types;
        acks[i].acknowledge_types = p->acknowledgement_batches[i].acknowledge_types;
    }
    x->parts[x->n_parts++] =
        (struct rw_share_part){.id = {topic, p->partition_index}, .acks = acks, .n_acks = n};
    return acks != NULL;
}

void rw_handle_share_acknowledge(struct rw_request *req)
{
    const struct rw_share_acknowledge_request *in = req->in;
    struct rw_share_exchange x = {in->group_id, in->member_id, .epoch = in->share_session_epoch};
    int32_t n = 0;
    for (int32_t i = 0; i < in->n_topics; i++)
        n += in->topics[i].n_partitions;
    x.parts = rw_api_array(req, n, sizeof(*x.parts));
    for (int32_t i = 0; i < in->n_topics; i++)
        for (int32_t k = 0; x.parts && k < in->topics[i].n_partitions; k++)
            if (!add_acknowledged_part(req, &x, in->topics[i].topic_id,
                                       &in->topics[i].partitions[k]))
                x.parts = NULL;
    begin_exchange(req, &x);
}

/* ---- to the partitions ---- */

/* The scan has brought them into the cache. What has left it since is loaded again, and its records
 * go back to the queue meanwhile. */
static void ask_for_cold(struct rw_partition *p, const struct rw_share_part *part)
{
    int64_t has_below = 0;
    for (size_t i = 0; i < part->n_acquired; i++) {
        const int64_t offset = part->acquired[i].offset;
        if (offset >= has_below && rw_cold_has(p, offset) &&
            (has_below = rw_cold_ask(p, offset, true)) == offset)
            return;
    }
}

static void request_read(struct rw_fan *fan, struct rw_fan_item *base)
{
    struct read_item *item = RW_CONTAINER(base, struct read_item, base);
    const struct rw_part *p = &base->partition->part;
    const bool read_committed =
        RW_CONTAINER(fan, struct share_call, fan)->trip.exchange.read_committed;
    item->last_stable = read_committed ? rw_part_last_stable(p) : -1;
    if (p->leader_epoch < item->part->leader_epoch) /* deposed, and has not heard of it */
        base->error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    else
        base->reads = true;
    if (!base->reads)
        return;
    ask_for_cold(base->partition, item->part);
    rw_cold_view_init(&item->cold, base->partition);
}

static void read_records(struct rw_fan *fan, struct rw_fan_item *base)
{
    struct read_item *item = RW_CONTAINER(base, struct read_item, base);
    const struct rw_partition *p = base->partition;
    (void)fan;
    int rc = rw_share_read_acquired(p->log, &item->cold, item->last_stable, item->part->acquired,
                                    item->part->n_acquired, &item->bytes);
    item->was_read = rc == RW_OK;
    const int64_t start = rw_cold_view_start(&item->cold, p->log);
    rw_cold_view_deinit(&item->cold);
    for (size_t i = 0; !rc && i < item->part->n_acquired; i++)
        item->expired += item->part->acquired[i].missing && item->part->acquired[i].offset < start;
    if (rc)
        rw_diag(p->shard->env->diag, RW_ERROR, "share", rw_share_read_failure(rc),
                rw_kv_str("dir", p->dir), rw_kv_int("offset", item->part->acquired->offset),
                rw_kv_code("error", rc));
}

static void collect_records(struct rw_fan *fan, struct rw_fan_item *base)
{
    struct share_call *call = RW_CONTAINER(fan, struct share_call, fan);
    struct read_item *item = RW_CONTAINER(base, struct read_item, base);
    struct rw_share_part *part = item->part;
    struct rw_arena *arena = &call->req->arena;
    const size_t n = item->was_read ? item->bytes.n : 0;
    if (arena->limit) /* it bounds what requests make us allocate, not the size of a record */
        arena->limit += n;
    void *copy = n ? rw_arena_alloc(arena, n) : NULL;
    if (copy)
        call->records[part - call->trip.exchange.parts] =
            (struct rw_wire_records){.p = memcpy(copy, item->bytes.p, n), .n = n};
    rw_buf_deinit(&item->bytes);
    struct rw_shard *shard = call->req->shard;
    rw_traffic_now(shard->metrics, rw_shard_now_us(shard))->bytes_out += (int64_t)n;
    /* Consumers look for the leader after the first code, and retry after the other. */
    if (base->error == RW_KERR_NOT_LEADER_OR_FOLLOWER ||
        base->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION)
        part->error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    else if (!item->was_read || (n && !copy))
        part->error = RW_KERR_KAFKA_STORAGE_ERROR;
    rw_metric_add(call->req->shard->metrics, RW_METRIC_SHARE_ERRORS,
                  part->error == RW_KERR_KAFKA_STORAGE_ERROR);
    rw_share_report_expired(call->req->shard, call->trip.exchange.group, part->id, item->expired);
    for (size_t i = 0; i < part->n_acquired; i++)
        call->has_undelivered |= part->error || part->acquired[i].missing;
}

static void return_undelivered(struct rw_fan *fan)
{
    struct share_call *call = RW_CONTAINER(fan, struct share_call, fan);
    call->req->cancel = call->req->hurry = cancel_wait;
    call->trip.done = send_answer;
    if (call->has_undelivered)
        rw_share_trip_begin(call->req->shard, &call->trip, RW_SHARE_STEP_UNDELIVERED);
    else
        send_answer(&call->trip);
}

static int compare_topics(const void *a, const void *b)
{
    const struct rw_share_part *x = a, *y = b;
    return memcmp(&x->id.topic, &y->id.topic, sizeof(x->id.topic));
}

static void exchange_decided(struct rw_share_trip *trip)
{
    struct share_call *call = RW_CONTAINER(trip, struct share_call, trip);
    struct rw_share_exchange *x = &call->trip.exchange;
    if (trip->is_lost) /* clients know no coordinator here; this makes them start over */
        x->error = RW_KERR_SHARE_SESSION_NOT_FOUND;
    if (x->error) {
        send_answer(trip);
        return;
    }
    qsort(x->parts, x->n_parts, sizeof(*x->parts), compare_topics);
    call->records = rw_api_array(call->req, (int32_t)x->n_parts, sizeof(*call->records));
    bool fits = call->records && rw_fan_init(&call->fan, call->req) == RW_OK;
    for (struct rw_share_part *part = x->parts; fits && part < x->parts + x->n_parts; part++) {
        if (part->n_acquired == 0)
            continue;
        struct read_item *item =
            rw_fan_new_item(&call->fan, sizeof(*item), part->id.topic, part->id.partition, -1);
        if ((fits = item != NULL))
            item->part = part;
    }
    call->fan.finish = return_undelivered;
    if (fits)
        rw_fan_each(&call->fan, request_read, read_records, collect_records);
    else
        rw_api_no_memory(call->req);
}

/* ---- the answer ---- */

/* How many parts from `first` on belong to its topic. */
static int32_t topic_parts(const struct rw_share_exchange *x, size_t first)
{
    size_t end = first + 1;
    while (end < x->n_parts && compare_topics(&x->parts[first], &x->parts[end]) == 0)
        end++;
    return (int32_t)(end - first);
}

static void *array_per_part(const struct share_call *call, size_t size)
{
    return rw_api_array(call->req, (int32_t)call->trip.exchange.n_parts, size);
}

static bool list_acquired(struct rw_request *req, const struct rw_share_part *part,
                          struct rw_share_fetch_response_partition *to)
{
    struct rw_share_fetch_response_acquired_range *last = NULL;
    to->acquired_records = rw_api_array(req, (int32_t)part->n_acquired, sizeof(*last));
    for (size_t i = 0; to->acquired_records && !part->error && i < part->n_acquired; i++) {
        const struct rw_share_entry *e = &part->acquired[i];
        if (e->missing)
            continue;
        if (!last || last->last_offset + 1 != e->offset ||
            last->delivery_count != e->failures + 1) {
            last = &to->acquired_records[to->n_acquired_records++];
            last->first_offset = e->offset;
            last->delivery_count = (int16_t)(e->failures + 1);
        }
        last->last_offset = e->offset;
    }
    return to->acquired_records != NULL;
}

static struct rw_share_fetch_response_partition *fetched_partitions(const struct share_call *call)
{
    struct rw_share_fetch_response_partition *to = array_per_part(call, sizeof(*to));
    for (size_t i = 0; to && i < call->trip.exchange.n_parts; i++) {
        const struct rw_share_part *part = &call->trip.exchange.parts[i];
        rw_share_fetch_response_partition_init(&to[i]);
        to[i].partition_index = part->id.partition;
        to[i].error_code = part->error;
        to[i].acknowledge_error_code = part->ack_error;
        to[i].current_leader.leader_id = to[i].current_leader.leader_epoch = -1;
        if (call->records[i].n)
            to[i].records = call->records[i];
        if (!list_acquired(call->req, part, &to[i]))
            return NULL;
    }
    return to;
}

static struct rw_share_acknowledge_response_partition *acknowledged_partitions(
    const struct share_call *call)
{
    const struct rw_share_part *parts = call->trip.exchange.parts;
    struct rw_share_acknowledge_response_partition *to = array_per_part(call, sizeof(*to));
    for (size_t i = 0; to && i < call->trip.exchange.n_parts; i++)
        to[i] = (struct rw_share_acknowledge_response_partition){
            parts[i].id.partition, parts[i].ack_error, RW_STR_NULL, {-1, -1}};
    return to;
}

/* A macro, because the two responses have the same fields in different generated types. */
#define DEFINE_FILL_RESPONSE(name, type, make_partitions)                                          \
    static bool name(const struct share_call *call)                                                \
    {                                                                                              \
        const struct rw_share_exchange *x = &call->trip.exchange;                                  \
        struct type *out = call->req->out;                                                         \
        struct type##_partition *rows = make_partitions(call);                                     \
        out->error_code = x->error;                                                                \
        out->acquisition_lock_timeout_ms = x->lock_ms;                                             \
        out->responses = array_per_part(call, sizeof(*out->responses));                            \
        for (size_t i = 0; rows && out->responses && i < x->n_parts;) {                            \
            const int32_t n = topic_parts(x, i);                                                   \
            out->responses[out->n_responses++] = (struct type##_topic){                            \
                .topic_id = x->parts[i].id.topic, .partitions = &rows[i], .n_partitions = n};      \
            i += (size_t)n;                                                                        \
        }                                                                                          \
        return rows && out->responses;                                                             \
    }

DEFINE_FILL_RESPONSE(fill_fetch_response, rw_share_fetch_response, fetched_partitions)
DEFINE_FILL_RESPONSE(fill_acknowledge_response, rw_share_acknowledge_response,
                     acknowledged_partitions)

static void send_answer(struct rw_share_trip *trip)
{
    struct share_call *call = RW_CONTAINER(trip, struct share_call, trip);
    if (call->trip.exchange.error)
        call->trip.exchange.n_parts = 0;
    if (call->trip.exchange.fetch ? fill_fetch_response(call) : fill_acknowledge_response(call))
        rw_request_done(call->req);
    else
        rw_api_no_memory(call->req);
}
