/*
 * Receive: the call is a member of a share group, and has a share session with each leader. A
 * record is acknowledged through the session that has delivered it, with that session's next fetch.
 * A session has a connection to itself, whose end frees its records for other workers.
 */
#include <inttypes.h>
#include <stdlib.h>
#include "base/mem.h"
#include "broker.pb-c.h"
#include "broker/rpc/member.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/records.h"
#include "share/share.h"

enum { DELIVERIES = 1, CONFIRMED = 2, LOST = 3, DELIVERY_RECORD = 1, DELIVERY_ATTEMPT = 2 };
enum { SHARE_FETCH_VERSION = 2, BY_RECORD_LIMIT = 1, HELD = 100, HELD_MAX = 1000 };
/* An acknowledgement waits as long as the fetch before it; so does a leader whose turn it is not.
 */
enum { WAIT_MS = 200, TURN_MS = 20 };
enum { FETCH_BYTES = 1 << 20, PROGRESS_MS = 60000 };
/* Acknowledgements are read however much waits to be sent. Only those of records that the client
 * does not hold could make that grow without end, so it may send just so many without reading. */
enum { STRAYS_MAX = 10 * HELD_MAX };

struct delivery {
    int32_t partition, node;
    int64_t offset;
    enum { WITH_CLIENT, ANSWERED, SENT, OVER } phase;
    int8_t ack; /* enum rw_share_ack; RW_SHARE_GAP: there is no record, and no client knows of it */
};

struct share_session {
    int32_t node, epoch;
    struct rw_peer *line;
    struct rw_rpc_request *ask;
    int32_t may_bring;
    int64_t ask_at_us;
};

struct receiving {
    struct rw_rpc_member member;
    int32_t held_max;
    struct delivery *held;
    size_t n_held, cap_held;
    struct share_session *sessions;
    size_t n_sessions, cap_sessions, turn;
    struct rw_records records;
    size_t begun; /* the message that is being written */
    bool has_joined;
    int32_t strays, lock_ms;
    int64_t progress_us; /* its last acknowledgement, or when it last held nothing */
};

/* ---- what the client holds ---- */

static void report_ack(struct rw_rpc_call *call, unsigned field, const struct delivery *h)
{
    if (h->ack == RW_SHARE_GAP)
        return;
    const size_t opened = rw_pb_open(&call->out, field);
    rw_pb_put_int(&call->out, 1, h->partition);
    rw_pb_put_int(&call->out, 2, h->offset);
    rw_pb_put_int(&call->out, 3, h->ack); /* Outcome has Kafka's numbers */
    rw_pb_close(&call->out, opened);
}

static struct delivery *with_client(const struct receiving *r, int32_t partition, int64_t offset)
{
    for (struct delivery *h = r->held; h < r->held + r->n_held; h++)
        if (h->offset == offset && h->partition == partition && h->phase == WITH_CLIENT)
            return h;
    return NULL;
}

static size_t count_held(const struct receiving *r, unsigned phases)
{
    size_t n = 0;
    for (size_t i = 0; i < r->n_held; i++)
        n += phases >> r->held[i].phase & 1;
    return n;
}

static void take_acks(struct rw_rpc_call *call, struct receiving *r, const Pb__ReceiveRequest *in)
{
    if (in->n_acknowledgements > HELD_MAX)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "a message has %d acknowledgements at most",
                    HELD_MAX);
    for (size_t i = 0; i < in->n_acknowledgements && !call->has_ended; i++) {
        const Pb__Acknowledgement *a = in->acknowledgements[i];
        const int8_t ack = (int8_t)(a->outcome ? (int)a->outcome : RW_SHARE_ACCEPT);
        struct delivery *h = with_client(r, a->partition, a->offset);
        r->progress_us = rw_rpc_now_us(call);
        if ((unsigned)a->outcome > PB__OUTCOME__OUTCOME_REJECT) {
            rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "there is no such outcome");
        } else if (h) {
            h->phase = ANSWERED;
            h->ack = ack;
        } else {
            r->strays++;
            report_ack(call, LOST,
                       &(struct delivery){a->partition, .offset = a->offset, .ack = ack});
        }
    }
}

static void take_requests(struct rw_rpc_call *call, struct receiving *r)
{
    if (!rw_rpc_is_full(call))
        r->strays = 0;
    for (struct rw_rpc_message *m;
         (r->strays < STRAYS_MAX || !rw_rpc_is_full(call)) && (m = rw_rpc_next(call));) {
        const Pb__ReceiveRequest *in = m->in;
        if (rw_rpc_member_check(call, &r->member, in->group, in->topic))
            take_acks(call, r, in);
        rw_rpc_message_free(call, m);
    }
}

/* A worker that hangs would keep partitions that no other reads, and use up deliveries. */
static void check_progress(struct rw_rpc_call *call, struct receiving *r)
{
    const Pb__ReceiveRequest *in = call->in;
    const size_t held = count_held(r, 1 << WITH_CLIENT);
    const int64_t usual_ms = r->lock_ms > PROGRESS_MS / 2 ? INT64_C(2) * r->lock_ms : PROGRESS_MS;
    const int64_t timeout_ms = in->progress_timeout_ms ? in->progress_timeout_ms : usual_ms;
    if (!held)
        r->progress_us = rw_rpc_now_us(call);
    else if (rw_rpc_is_time(call, r->progress_us + timeout_ms * 1000))
        rw_rpc_fail(call, RW_RPC_ABORTED,
                    "the worker has acknowledged none of its %zu records for %" PRId64
                    " ms (progress_timeout_ms), and has lost them",
                    held, timeout_ms);
}

/* partition -1: all. */
static void settle_sent(struct rw_rpc_call *call, struct receiving *r, int32_t node,
                        int32_t partition, unsigned field)
{
    for (struct delivery *h = r->held; h < r->held + r->n_held; h++)
        if (h->phase == SENT && h->node == node && (partition < 0 || h->partition == partition)) {
            report_ack(call, field, h);
            h->phase = OVER;
        }
}

static void forget_settled(struct receiving *r)
{
    size_t kept = 0;
    for (size_t i = 0; i < r->n_held; i++)
        if (r->held[i].phase != OVER)
            r->held[kept++] = r->held[i];
    r->n_held = kept;
}

static void hold_record(struct rw_rpc_call *call, struct receiving *r, struct delivery h)
{
    struct delivery *all = rw_array_grow(r->held, r->n_held, &r->cap_held, sizeof(h));
    if (!all) {
        rw_rpc_no_memory(call);
        return;
    }
    r->held = all;
    struct delivery *known =
        with_client(r, h.partition, h.offset); /* its lock has ended meanwhile */
    *(known ? known : &all[r->n_held++]) = h;
}

/* ---- deliveries ---- */

/* The acquired offsets of a partition, in their order. */
struct acquired {
    const struct rw_share_fetch_response_acquired_range *range, *end;
    int64_t next;
};

static void step_acquired(struct acquired *a)
{
    if (a->next++ == a->range->last_offset && ++a->range < a->end)
        a->next = a->range->first_offset;
}

/* What is acquired and has no record must be acknowledged too. */
static void pass_gaps(struct rw_rpc_call *call, struct receiving *r, struct acquired *a,
                      struct delivery gap, int64_t below)
{
    for (gap.phase = ANSWERED; a->range < a->end && a->next < below; step_acquired(a)) {
        gap.offset = a->next;
        hold_record(call, r, gap);
    }
}

static void deliver_record(struct rw_rpc_call *call, struct receiving *r, int32_t partition,
                           const struct rw_record *record, int attempt)
{
    const size_t opened = rw_pb_open(&call->out, DELIVERIES);
    rw_rpc_record_write(&call->out, DELIVERY_RECORD, partition, record);
    rw_pb_put_int(&call->out, DELIVERY_ATTEMPT, attempt);
    rw_pb_close(&call->out, opened);
    if (call->out.n - r->begun < RW_RPC_MESSAGE_BYTES)
        return;
    rw_rpc_send(call, r->begun);
    r->begun = rw_rpc_begin(call);
}

static void deliver_row(struct rw_rpc_call *call, struct receiving *r, int32_t node,
                        const struct rw_share_fetch_response_partition *row)
{
    struct acquired a = {row->acquired_records, row->acquired_records + row->n_acquired_records,
                         row->acquired_records->first_offset};
    struct delivery h = {row->partition_index, node, .ack = RW_SHARE_GAP};
    struct rw_record record;
    int code = RW_OK;
    for (size_t at = 0; code == RW_OK && at < row->records.n;
         at += rw_batch_size(&r->records.batch)) {
        code = rw_records_open(&r->records, row->records.p + at, row->records.n - at);
        while (code == RW_OK && !rw_batch_is_control(&r->records.batch) &&
               (code = rw_records_next(&r->records, &record)) == 1) {
            code = RW_OK;
            pass_gaps(call, r, &a, h, record.offset);
            if (a.range == a.end || a.next != record.offset)
                continue;
            h.offset = record.offset;
            hold_record(call, r, h);
            deliver_record(call, r, h.partition, &record, a.range->delivery_count);
            step_acquired(&a);
        }
    }
    if (code)
        rw_rpc_fail(call, RW_RPC_DATA_LOSS, "partition %d cannot be read at offset %" PRId64 ": %s",
                    h.partition, a.next, rw_code_text(code));
    else
        pass_gaps(call, r, &a, h, INT64_MAX);
}

static void take_fetch_answer(struct rw_rpc_call *call, struct receiving *r,
                              struct share_session *s)
{
    const struct rw_share_fetch_response *m = s->ask->response;
    const bool has_failed = !m || m->error_code;
    bool pauses = has_failed;
    size_t bytes = 0;
    if (m && m->error_code && !rw_kerr_retriable(m->error_code))
        rw_rpc_fail_kafka(call, m->error_code, m->error_message);
    if (!has_failed && m->acquisition_lock_timeout_ms > 0)
        r->lock_ms = m->acquisition_lock_timeout_ms;
    for (int32_t i = 0; !has_failed && m->n_responses > 0 && i < m->responses->n_partitions; i++) {
        const struct rw_share_fetch_response_partition *row = &m->responses->partitions[i];
        settle_sent(call, r, s->node, row->partition_index,
                    row->acknowledge_error_code ? LOST : CONFIRMED);
        if (row->error_code && !rw_kerr_retriable(row->error_code))
            rw_rpc_fail_kafka(call, row->error_code, row->error_message);
        if (row->n_acquired_records > 0)
            deliver_row(call, r, s->node, row);
        pauses |= row->error_code != 0;
        bytes += row->records.n;
    }
    settle_sent(call, r, s->node, -1, has_failed ? LOST : CONFIRMED);
    /* A session that is opened again keeps its locks, if the other broker still has them. */
    s->epoch = has_failed ? 0 : s->epoch == INT32_MAX ? 1 : s->epoch + 1;
    rw_rpc_charge(call, RW_QUOTA_FETCH, r->member.topic, bytes);
    if (pauses)
        s->ask_at_us = rw_rpc_now_us(call) + RW_RPC_PAUSE_US;
    for (struct delivery *h = r->held; !m && h < r->held + r->n_held; h++)
        if (h->phase == ANSWERED && h->node == s->node) { /* the connection has ended */
            report_ack(call, LOST, h);
            h->phase = OVER;
        }
    s->may_bring = 0;
    rw_rpc_drop(&s->ask);
    rw_records_deinit(&r->records);
    r->records = (struct rw_records){0};
}

/* ---- fetches ---- */

static int by_place(const void *a, const void *b)
{
    const struct delivery *x = a, *y = b;
    if (x->partition != y->partition)
        return x->partition - y->partition;
    return (x->offset > y->offset) - (x->offset < y->offset);
}

static bool serves_partition(const struct receiving *r, const struct rw_meta_topic *t,
                             int32_t index, int32_t node)
{
    return t->partitions[index].leader == node && rw_rpc_member_has(&r->member, index);
}

/* Lists the session's partitions with their acknowledgements, and forgets all others. */
static void list_session(struct receiving *r, const struct rw_meta_topic *t,
                         const struct share_session *s, struct rw_share_fetch_request *request,
                         struct rw_share_fetch_request_acknowledgement_batch *acks)
{
    struct rw_share_fetch_request_topic *topic = request->topics;
    struct rw_share_fetch_request_forgotten_topic *others = request->forgotten_topics_data;
    struct delivery *h = r->held;
    for (int32_t i = 0; i < t->n_partitions; i++) {
        struct rw_share_fetch_request_partition row = {i, .acknowledgement_batches = acks};
        for (; h < r->held + r->n_held && h->partition == i; h++) {
            if (h->phase != ANSWERED || h->node != s->node || s->epoch == 0)
                continue;
            h->phase = SENT;
            *acks++ = (struct rw_share_fetch_request_acknowledgement_batch){h->offset, h->offset, 1,
                                                                            &h->ack};
            row.n_acknowledgement_batches++;
        }
        if (!serves_partition(r, t, i, s->node))
            others->partitions[others->n_partitions++] = i;
        if (serves_partition(r, t, i, s->node) || row.n_acknowledgement_batches)
            topic->partitions[topic->n_partitions++] = row;
    }
    request->n_forgotten_topics_data = others->n_partitions && s->epoch;
}

static void send_fetch(struct rw_rpc_call *call, struct receiving *r, const struct rw_meta_topic *t,
                       struct share_session *s, int32_t wait_ms)
{
    const size_t n = (size_t)t->n_partitions;
    struct rw_share_fetch_request_topic topic = {
        t->id, .partitions = rw_alloc_array(n, sizeof(*topic.partitions))};
    struct rw_share_fetch_request_forgotten_topic others = {
        t->id, .partitions = rw_alloc_array(n, sizeof(*others.partitions))};
    struct rw_share_fetch_request_acknowledgement_batch *acks =
        rw_alloc_array(r->n_held + 1, sizeof(*acks));
    struct rw_share_fetch_request request = {rw_str(r->member.group),
                                             rw_str(r->member.id),
                                             s->epoch,
                                             wait_ms,
                                             .min_bytes = 1,
                                             .max_bytes = FETCH_BYTES,
                                             .max_records = s->may_bring,
                                             .batch_size = s->may_bring,
                                             .share_acquire_mode = BY_RECORD_LIMIT,
                                             .n_topics = 1,
                                             .topics = &topic,
                                             .forgotten_topics_data = &others};
    if (r->n_held)
        qsort(r->held, r->n_held, sizeof(*r->held), by_place);
    if (topic.partitions && others.partitions && acks)
        list_session(r, t, s, &request, acks);
    else
        rw_rpc_no_memory(call);
    s->ask = rw_rpc_ask_over(call, &s->line, s->node, RW_API_SHARE_FETCH, SHARE_FETCH_VERSION,
                             &request, RW_RPC_WRITE_US);
    rw_free(topic.partitions);
    rw_free(others.partitions);
    rw_free(acks);
}

static void open_sessions(struct rw_rpc_call *call, struct receiving *r,
                          const struct rw_meta_topic *t)
{
    for (int32_t i = 0; i < r->member.n_assigned && r->member.assigned[i] < t->n_partitions; i++) {
        const int32_t node = t->partitions[r->member.assigned[i]].leader;
        size_t k = 0;
        while (k < r->n_sessions && r->sessions[k].node != node)
            k++;
        if (node < 0 || k < r->n_sessions)
            continue;
        struct share_session *all = rw_array_grow(r->sessions, k, &r->cap_sessions, sizeof(*all));
        if (!all) {
            rw_rpc_no_memory(call);
            return;
        }
        r->sessions = all;
        all[r->n_sessions++] = (struct share_session){.node = node};
    }
}

static bool has_partitions(const struct receiving *r, const struct rw_meta_topic *t, int32_t node)
{
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (serves_partition(r, t, i, node))
            return true;
    return false;
}

static bool has_acks(const struct receiving *r, int32_t node)
{
    for (const struct delivery *h = r->held; h < r->held + r->n_held; h++)
        if (h->phase == ANSWERED && h->node == node)
            return true;
    return false;
}

/* The room that the client has is divided among the leaders, which take turns if it is too small.
 */
static void send_fetches(struct rw_rpc_call *call, struct receiving *r,
                         const struct rw_meta_topic *t)
{
    int32_t room = r->held_max - (int32_t)count_held(r, 1 << WITH_CLIENT), leaders = 0;
    for (size_t i = 0; i < r->n_sessions; i++) {
        room -= r->sessions[i].may_bring;
        leaders += has_partitions(r, t, r->sessions[i].node);
    }
    if (call->is_left || rw_rpc_is_full(call) || !rw_rpc_has_room(call) ||
        !rw_rpc_is_within_quota(call, RW_QUOTA_FETCH))
        room = 0;
    const int32_t share = leaders && r->held_max > leaders ? r->held_max / leaders : 1;
    const size_t first = r->turn;
    for (size_t i = 0; i < r->n_sessions && !call->has_ended; i++) {
        struct share_session *s = &r->sessions[(first + i) % r->n_sessions];
        const bool acks = has_acks(r, s->node);
        if (s->ask || !rw_rpc_is_time(call, s->ask_at_us))
            continue;
        if (room > 0 && has_partitions(r, t, s->node)) {
            room -= s->may_bring = room < share ? room : share;
            r->turn = first + i + 1;
        }
        /* Who waits for an acknowledgement to be confirmed does not wait for new records too. */
        if (s->may_bring || acks)
            send_fetch(call, r, t, s, acks ? 0 : r->held_max < leaders ? TURN_MS : WAIT_MS);
    }
}

/* ---- the call ---- */

static void serve_worker(struct rw_rpc_call *call)
{
    struct receiving *r = call->state;
    const struct rw_meta_topic *t = rw_rpc_same_topic(call, r->member.topic, r->member.topic_id);
    if (!t || (!rw_rpc_member_beat(call, &r->member, NULL, 0) && !r->has_joined))
        return;
    r->begun = rw_rpc_begin(call);
    if (!r->has_joined) {
        r->has_joined = call->settles = true;
        rw_rpc_send(call, r->begun);
        r->begun = rw_rpc_begin(call);
    }
    take_requests(call, r);
    check_progress(call, r);
    for (size_t i = 0; i < r->n_sessions; i++)
        if (r->sessions[i].ask && r->sessions[i].ask->is_done)
            take_fetch_answer(call, r, &r->sessions[i]);
    rw_rpc_send_any(call, r->begun);
    forget_settled(r);
    if (!count_held(r, 1 << ANSWERED | 1 << SENT))
        rw_rpc_end_if_left(call);
    open_sessions(call, r, t);
    send_fetches(call, r, t);
}

static void leave_queue(struct rw_rpc_call *call)
{
    rw_rpc_member_leave(call, &((struct receiving *)call->state)->member);
}

static void release_receiving(struct rw_rpc_call *call)
{
    struct receiving *r = call->state;
    for (size_t i = 0; i < r->n_sessions; i++)
        rw_peer_free(r->sessions[i].line);
    rw_rpc_member_deinit(&r->member);
    rw_free(r->sessions);
    rw_free(r->held);
}

void rw_rpc_receive(struct rw_rpc_call *call)
{
    const Pb__ReceiveRequest *in = call->in;
    const struct rw_meta_topic *t = rw_rpc_topic(call, in->topic);
    struct receiving *r = rw_rpc_array(call, 1, sizeof(*r));
    if (in->max_held < 0 || in->max_held > HELD_MAX || in->n_acknowledgements)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "max_held must be from 0 to %d, and the first message cannot acknowledge",
                    HELD_MAX);
    if (in->progress_timeout_ms < 0)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "progress_timeout_ms must not be negative");
    if (call->has_ended)
        return;
    r->member = (struct rw_rpc_member){in->group, in->topic, t->id, .is_worker = true};
    r->held_max = in->max_held ? in->max_held : HELD;
    call->state = r;
    call->ending = leave_queue;
    call->release = release_receiving;
    rw_rpc_repeat(call, serve_worker);
}
