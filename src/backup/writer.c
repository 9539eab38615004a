/* See writer.h. A batch is in its partition's queue, and then a row of a request in flight. */
#include "backup/writer.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "batch/batch.h"
#include "client/produce_rows.h"
#include "wire/error.h"

enum {
    PRODUCE_BY_TOPIC_ID = 13,
    WRITE_MS = 25000,
    REQUEST_BYTES = 512 << 10,
    REQUEST_ROWS = 256,
    LARGE_BATCH_BYTES = 64 << 10
};

struct batch {
    struct rw_link link;
    struct rw_write_partition *partition;
    int64_t base_offset, end;
    struct rw_buf bytes; /* until it is sent */
};

struct leader {
    struct rw_link link;
    int32_t node;
    struct rw_link partitions;   /* those with queued batches */
    size_t added_bytes;          /* since the last send */
    struct rw_link in_flight;    /* batches, in the order of their requests and rows */
    struct rw_client_conn *conn; /* valid only while some are in flight */
    int32_t throttle_ms;         /* of the last response */
    struct rw_client_err err;    /* why the connection has failed */
    int64_t reconnect_us;
};

/* ---- failures ---- */

static struct batch *pop_batch(struct rw_link *list)
{
    RW_ASSERT(!rw_list_empty(list));
    return RW_CONTAINER(rw_list_pop(list), struct batch, link);
}

static void release_bytes(struct rw_batch_writer *w, struct batch *b)
{
    w->queued_bytes -= b->bytes.n;
    if (b->bytes.n >= LARGE_BATCH_BYTES && w->n_spares < RW_COUNT(w->spares))
        w->spares[w->n_spares++] = b->bytes;
    else
        rw_buf_deinit(&b->bytes);
}

static void fail_partition(struct rw_batch_writer *w, struct rw_write_partition *p,
                           const struct rw_client_err *err, bool is_retriable)
{
    if (p->err.code)
        return;
    p->err = *err;
    p->is_retriable = is_retriable;
    rw_list_remove(&p->link);
    while (!rw_list_empty(&p->queue)) {
        struct batch *b = pop_batch(&p->queue);
        release_bytes(w, b);
        rw_free(b);
    }
}

static void fail_leader(struct rw_batch_writer *w, struct leader *l)
{
    const bool is_retriable = rw_code_is_connection(l->err.code);
    if (!rw_list_empty(&l->in_flight))
        rw_cluster_drop(w->cluster, l->conn);
    while (!rw_list_empty(&l->in_flight)) {
        struct batch *b = pop_batch(&l->in_flight);
        b->partition->n_in_flight--;
        b->partition->may_have_stored = true;
        fail_partition(w, b->partition, &l->err, is_retriable);
        rw_free(b);
    }
    RW_LIST_EACH_SAFE (it, later, &l->partitions)
        fail_partition(w, RW_CONTAINER(it, struct rw_write_partition, link), &l->err, is_retriable);
}

/* ---- responses ---- */

static void complete_batch(struct rw_batch_writer *w, const struct batch *b,
                           const struct rw_produce_response_partition *row)
{
    struct rw_write_partition *p = b->partition;
    const int16_t error = row->error_code;
    /* The leader has yet to learn that the topic is closed, or its log ends elsewhere. */
    const bool is_misplaced = error == RW_KERR_POLICY_VIOLATION || error == RW_KERR_INVALID_REQUEST;
    struct rw_client_err err;
    p->n_in_flight--;
    p->may_have_stored |= !is_misplaced;
    if (error == RW_KERR_MESSAGE_TOO_LARGE || (!error && row->base_offset != b->base_offset)) {
        rw_client_fail(&err, RW_E_UNSUPPORTED,
                       "its leader does not preserve the offsets: that needs ClusterAction on the "
                       "cluster, and brokers of this version");
        fail_partition(w, p, &err, false);
    } else if (error) {
        rw_client_fail_kafka(&err, error, row->error_message.p, row->error_message.n, "a write");
        fail_partition(w, p, &err, rw_kerr_retriable(error) || is_misplaced);
    } else if (!p->err.code) {
        RW_ASSERT(b->base_offset == p->end && b->end > p->end);
        p->end = b->end;
    }
}

static int complete_request(struct rw_batch_writer *w, struct leader *l,
                            const struct rw_produce_response *m, const struct batch *last)
{
    struct rw_produce_cursor at = {0};
    l->throttle_ms = m->throttle_time_ms;
    for (bool is_last = false; !is_last;) {
        const struct batch *b = RW_CONTAINER(l->in_flight.next, struct batch, link);
        const struct rw_produce_response_partition *row =
            rw_produce_find_row(m, &at, RW_STR_NULL, b->partition->topic_id, b->partition->index);
        if (!row)
            return rw_client_fail(&l->err, RW_E_BROKER, "a Produce response omits a partition");
        complete_batch(w, b, row);
        is_last = b == last;
        rw_free(pop_batch(&l->in_flight));
    }
    return RW_OK;
}

/* A broker reads no request during the throttle time (KIP-219), which is not a failure. */
static int64_t timeout_us(const struct rw_batch_writer *w, const struct leader *l)
{
    const int64_t left_us = rw_max(0, w->cluster->deadline_us - rw_cluster_now(w->cluster));
    return rw_min(left_us, rw_cluster_request_us(w->cluster) + rw_max(0, l->throttle_ms) * 1000);
}

/* Takes the responses that have arrived. `waits`: for the first one. */
static void receive(struct rw_batch_writer *w, struct leader *l, bool waits)
{
    for (; !rw_list_empty(&l->in_flight); waits = false) {
        struct rw_conn_reply reply;
        void *response = NULL;
        rw_arena_reset(&w->arena);
        const int rc =
            rw_conn_receive(l->conn, &w->arena, waits ? timeout_us(w, l) : 0, &reply, &l->err);
        if (rc == RW_E_TIMEOUT && !waits)
            return;
        if (rc || rw_conn_decode(l->conn, &reply, &response, &l->err) ||
            complete_request(w, l, response, reply.request.tag))
            fail_leader(w, l);
    }
}

/* ---- requests ---- */

/* A broker that is down costs one connect timeout, and not one for each of its partitions. */
static int connect_leader(struct rw_batch_writer *w, struct leader *l)
{
    const int64_t began_us = rw_cluster_now(w->cluster);
    if (!rw_cluster_node(w->cluster, l->node))
        return rw_client_fail(&l->err, RW_E_REFUSED, "it has no leader");
    if (began_us < l->reconnect_us)
        return l->err.code;
    const int rc = rw_cluster_conn(w->cluster, l->node, &l->conn, &l->err);
    const int64_t now_us = rw_cluster_now(w->cluster);
    if (rc)
        l->reconnect_us = now_us + rw_max(now_us - began_us, w->cluster->options.backoff_us);
    return rc;
}

/* A partition's first batch travels alone. If a producer has taken exactly its offsets before the
 * topic was closed, the second batch would be accepted, and would hide the foreign records. */
static bool may_send(const struct rw_write_partition *p)
{
    return p->n_in_flight == 0 || p->may_have_stored;
}

/* A request has at most one batch for each partition. */
static int32_t take_batches(struct leader *l, struct batch *batches[REQUEST_ROWS])
{
    int32_t n = 0;
    size_t bytes = 0;
    RW_LIST_EACH_SAFE (it, later, &l->partitions) {
        struct rw_write_partition *p = RW_CONTAINER(it, struct rw_write_partition, link);
        if (!may_send(p))
            continue;
        bytes += RW_CONTAINER(p->queue.next, struct batch, link)->bytes.n;
        if (n == REQUEST_ROWS || (n > 0 && bytes > REQUEST_BYTES))
            break;
        batches[n] = pop_batch(&p->queue);
        rw_list_push(&l->in_flight, &batches[n++]->link);
        p->n_in_flight++;
        if (rw_list_empty(&p->queue))
            rw_list_remove(it);
    }
    return n;
}

static int send_request(struct rw_batch_writer *w, struct leader *l, struct batch **batches,
                        int32_t n)
{
    struct rw_produce_request_partition rows[REQUEST_ROWS];
    struct rw_produce_request_topic topics[REQUEST_ROWS];
    struct rw_produce_request m = {.transactional_id = RW_STR_NULL,
                                   .acks = -1,
                                   .timeout_ms = WRITE_MS,
                                   .topic_data = topics,
                                   .unlimited = true};
    for (int32_t i = 0; i < n; i++) {
        const struct rw_write_partition *p = batches[i]->partition;
        rows[i] = (struct rw_produce_request_partition){
            .index = p->index, .records = {.p = batches[i]->bytes.p, .n = batches[i]->bytes.n}};
        if (i == 0 || !rw_uuid_eq(p->topic_id, batches[i - 1]->partition->topic_id))
            topics[m.n_topic_data++] = (struct rw_produce_request_topic){
                .topic_id = p->topic_id, .partition_data = &rows[i]};
        topics[m.n_topic_data - 1].n_partition_data++;
    }
    const int rc = rw_conn_send(l->conn, RW_API_PRODUCE, PRODUCE_BY_TOPIC_ID, &m, batches[n - 1],
                                true, timeout_us(w, l), &l->err);
    for (int32_t i = 0; i < n; i++)
        release_bytes(w, batches[i]);
    return rc;
}

/* Sends whatever needs no response first. */
static void send_queued(struct rw_batch_writer *w, struct leader *l)
{
    struct batch *batches[REQUEST_ROWS];
    int32_t n = 0;
    l->added_bytes = 0;
    if (rw_list_empty(&l->partitions))
        return;
    int rc = connect_leader(w, l);
    while (!rc && l->conn->sent_n < RW_CONN_PIPELINE_MAX && (n = take_batches(l, batches)) > 0)
        rc = send_request(w, l, batches, n);
    if (rc)
        fail_leader(w, l);
}

/* Sends to all leaders, and waits for a response from each. False: nothing was left to do. */
static bool exchange(struct rw_batch_writer *w)
{
    bool has_waited = false;
    RW_LIST_EACH (it, &w->leaders)
        send_queued(w, RW_CONTAINER(it, struct leader, link));
    RW_LIST_EACH (it, &w->leaders) {
        struct leader *l = RW_CONTAINER(it, struct leader, link);
        has_waited |= !rw_list_empty(&l->in_flight);
        receive(w, l, true);
    }
    RW_ASSERT(has_waited || w->queued_bytes == 0);
    return has_waited;
}

/* ---- the interface ---- */

static struct leader *find_leader(struct rw_batch_writer *w, int32_t node)
{
    RW_LIST_EACH (it, &w->leaders)
        if (RW_CONTAINER(it, struct leader, link)->node == node)
            return RW_CONTAINER(it, struct leader, link);
    struct leader *l = rw_zalloc(sizeof(*l));
    l->node = node;
    rw_list_init(&l->partitions);
    rw_list_init(&l->in_flight);
    rw_list_push(&w->leaders, &l->link);
    return l;
}

void rw_batch_writer_init(struct rw_batch_writer *w, struct rw_cluster *cluster)
{
    *w = (struct rw_batch_writer){.cluster = cluster};
    rw_list_init(&w->leaders);
}

void rw_batch_writer_deinit(struct rw_batch_writer *w)
{
    RW_LIST_EACH_SAFE (it, later, &w->leaders) {
        struct leader *l = RW_CONTAINER(it, struct leader, link);
        RW_ASSERT(rw_list_empty(&l->partitions) && rw_list_empty(&l->in_flight));
        rw_free(l);
    }
    while (w->n_spares > 0)
        rw_buf_deinit(&w->spares[--w->n_spares]);
    rw_arena_deinit(&w->arena);
}

void rw_write_partition_open(struct rw_write_partition *p, const struct rw_topic *topic,
                             int32_t index, int64_t end)
{
    RW_ASSERT(p->n_in_flight == 0 && (p->err.code || p->end == p->next));
    const int32_t leader = index < topic->n_partitions ? topic->partitions[index].leader : -1;
    *p = (struct rw_write_partition){
        .end = end, .next = end, .topic_id = topic->id, .index = index, .leader = leader};
    rw_list_init(&p->queue);
    rw_list_init(&p->link);
}

static void enqueue(struct rw_batch_writer *w, struct leader *l, struct rw_write_partition *p,
                    struct rw_slice batch)
{
    struct rw_batch header;
    const int rc = rw_batch_decode(batch.p, batch.n, &header);
    RW_ASSERT(rc == RW_OK && header.base_offset == p->next);
    struct batch *b = rw_zalloc(sizeof(*b));
    if (batch.n >= LARGE_BATCH_BYTES && w->n_spares > 0)
        b->bytes = w->spares[--w->n_spares];
    rw_buf_clear(&b->bytes);
    rw_buf_add(&b->bytes, batch.p, batch.n);
    b->partition = p;
    b->base_offset = p->next;
    b->end = p->next = rw_batch_last_offset(&header) + 1;
    if (rw_list_empty(&p->queue))
        rw_list_push(&l->partitions, &p->link);
    rw_list_push(&p->queue, &b->link);
    w->queued_bytes += b->bytes.n;
    l->added_bytes += b->bytes.n;
}

int rw_batch_writer_add(struct rw_batch_writer *w, struct rw_write_partition *p,
                        struct rw_slice batch)
{
    RW_ASSERT(w->queued_bytes <= RW_WRITER_QUEUED_BYTES_MAX);
    if (p->err.code)
        return p->err.code;
    struct leader *l = find_leader(w, p->leader);
    enqueue(w, l, p, batch);
    if (l->added_bytes >= REQUEST_BYTES) {
        receive(w, l, false);
        send_queued(w, l);
    }
    while (w->queued_bytes > RW_WRITER_QUEUED_BYTES_MAX)
        exchange(w);
    return p->err.code;
}

void rw_batch_writer_flush(struct rw_batch_writer *w)
{
    while (exchange(w))
        continue;
}
