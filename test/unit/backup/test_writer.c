/* backup/writer.h, against two fake brokers that accept a batch only at the log end offset. */
#include "../client/fake_broker.h"

#include "backup/writer.h"
#include "batch/gap_marker.h"
#include "wire/error.h"

enum { BATCHES = 6, SPAN = 2, LARGE = 300000, THROTTLE_MS = 100000, ATTEMPTS_MAX = 3 };

enum fault {
    LOST_REQUEST,
    LOST_RESPONSE,
    LEADER_CHANGE,
    TIMEOUT_AFTER_APPEND,
    THROTTLE,
    /* These are not retriable. */
    OMITTED_PARTITION,
    OTHER_OFFSET,
    DENIED,
    FAULTS
};

static struct {
    struct fake_broker broker;
    struct rw_dial_ops ops;
    const struct rw_dial_ops *fake_ops;
    struct rw_cluster *cluster;
    struct rw_batch_writer writer;
    struct rw_write_partition out[FAKE_PARTITIONS];
    int64_t ends[FAKE_PARTITIONS];
    int32_t leaders[FAKE_PARTITIONS];
    enum fault fault;
    int fault_at; /* the number of a Produce, from 1 */
    int n_markers;
    unsigned most_in_flight;
    bool rejects_markers;
} m;

/* ---- the brokers ---- */

static bool strikes(enum fault fault)
{
    return m.fault == fault && m.broker.requests[RW_API_PRODUCE] == m.fault_at;
}

static int16_t append(int32_t node, const struct rw_produce_request_partition *row)
{
    struct rw_batch b;
    assert_int_equal(rw_batch_check(row->records.p, row->records.n, &b), RW_OK);
    assert_int_equal(rw_batch_size(&b), row->records.n);
    if (node != m.leaders[row->index])
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    if (strikes(DENIED))
        return RW_KERR_TOPIC_AUTHORIZATION_FAILED;
    if (m.rejects_markers && (b.attributes || b.producer_id != RW_NO_PRODUCER_ID))
        return RW_KERR_INVALID_RECORD;
    if (b.base_offset != m.ends[row->index])
        return RW_KERR_INVALID_REQUEST;
    if (b.records_count > 0 && !b.attributes)
        assert_int_equal(b.max_timestamp, row->index);
    m.ends[row->index] = rw_batch_last_offset(&b) + 1;
    m.n_markers += rw_batch_is_gap_marker(&b, row->records.p);
    return strikes(TIMEOUT_AFTER_APPEND) ? RW_KERR_REQUEST_TIMED_OUT : RW_KERR_NONE;
}

static bool produce(int32_t node, const struct rw_produce_request *q, struct rw_produce_response *r)
{
    const struct rw_produce_request_topic *t = q->topic_data;
    const unsigned in_flight = rw_cluster_node(m.cluster, node)->conn->sent_n + 1;
    m.most_in_flight = in_flight > m.most_in_flight ? in_flight : m.most_in_flight;
    assert_true(q->n_topic_data == 1 && q->acks == -1 && q->unlimited);
    if (strikes(LOST_REQUEST))
        return false;
    if (strikes(LEADER_CHANGE))
        m.leaders[t->partition_data->index] = 3 - node;
    for (int32_t i = 0; i < t->n_partition_data; i++) {
        struct rw_produce_response_partition *row = &r->responses->partition_responses[i];
        row->base_offset = m.ends[row->index] + strikes(OTHER_OFFSET);
        row->error_code = append(node, &t->partition_data[i]);
    }
    r->responses->topic_id = t->topic_id;
    r->responses->n_partition_responses -= strikes(OMITTED_PARTITION);
    r->throttle_time_ms = strikes(THROTTLE) ? THROTTLE_MS : 0;
    return !strikes(LOST_RESPONSE);
}

static bool amend(int32_t node, int16_t api_key, const void *request, struct rw_arena *arena,
                  void *response)
{
    (void)arena;
    if (api_key == RW_API_METADATA) {
        const struct rw_metadata_response *r = response;
        for (int i = 0; i < FAKE_PARTITIONS; i++)
            r->topics->partitions[i].leader_id = m.leaders[i];
    }
    return api_key != RW_API_PRODUCE || produce(node, request, response);
}

/* ---- a caller ---- */

static void begin(enum fault fault, int fault_at)
{
    memset(&m, 0, sizeof(m));
    fake_broker_init(&m.broker);
    m.broker.twins = true;
    m.broker.few_replicas = ~0U; /* the fake itself stores nothing */
    m.broker.amend = amend;
    m.fault = fault;
    m.fault_at = fault_at;
    for (int i = 0; i < FAKE_PARTITIONS; i++)
        m.leaders[i] = 1 + i % 2;
    m.cluster = fake_cluster(&m.broker);
    rw_batch_writer_init(&m.writer, m.cluster);
}

static void end(void)
{
    rw_batch_writer_deinit(&m.writer);
    rw_cluster_free(m.cluster);
    fake_broker_deinit(&m.broker);
}

static void open_all(void)
{
    const char *name = "t";
    assert_int_equal(rw_cluster_refresh(m.cluster, &name, 1, false, NULL), RW_OK);
    for (int i = 0; i < FAKE_PARTITIONS; i++)
        rw_write_partition_open(&m.out[i], rw_cluster_topic(m.cluster, name), i, m.ends[i]);
}

/* A size of 0 makes a gap marker. A record has its partition as its timestamp. */
static void add_up_to(struct rw_write_partition *p, int64_t n_batches, size_t size)
{
    static const char value[LARGE];
    struct rw_builder b;
    struct rw_slice batch = {0};
    rw_builder_init(&b);
    for (int rc = RW_OK; !rc && p->next < n_batches * SPAN;) {
        const struct rw_record r = {p->next + SPAN - 1, p->index, .value = rw_slice(value, size)};
        rw_builder_reset(&b, p->next);
        rc = size ? rw_builder_copy(&b, &r)
                  : rw_gap_marker_build(&b, r.offset, RW_CONTROL_COMMIT, 0, 0);
        assert_int_equal(rc ? rc : rw_builder_finish(&b, &batch), RW_OK);
        rc = rw_batch_writer_add(&m.writer, p, batch);
        assert_true(m.writer.queued_bytes <= RW_WRITER_QUEUED_BYTES_MAX);
    }
    rw_builder_deinit(&b);
}

/* Returns the number of attempts, or 0 after a failure that is not retriable. */
static int write_all(int64_t n_batches, size_t size)
{
    for (int attempt = 1;; attempt++) {
        int64_t before[FAKE_PARTITIONS];
        bool has_failed = false;
        assert_true(attempt <= ATTEMPTS_MAX);
        memcpy(before, m.ends, sizeof(before));
        open_all();
        for (int i = 0; i < FAKE_PARTITIONS; i++)
            add_up_to(&m.out[i], n_batches, size);
        rw_batch_writer_flush(&m.writer);
        for (int i = 0; i < FAKE_PARTITIONS; i++) {
            const struct rw_write_partition *p = &m.out[i];
            assert_true(p->end <= m.ends[i] && (p->may_have_stored || m.ends[i] == before[i]));
            assert_true(p->err.code || p->end == n_batches * SPAN);
            if (p->err.code && !p->is_retriable)
                return 0;
            has_failed |= p->err.code != RW_OK;
        }
        if (!has_failed)
            return attempt;
        assert_int_equal(rw_cluster_backoff(m.cluster, attempt), RW_OK);
    }
}

/* ---- the tests ---- */

static void each_fault_at_each_request(void **state)
{
    const size_t sizes[] = {1, LARGE};
    (void)state;
    for (size_t i = 0; i < RW_COUNT(sizes); i++) {
        begin(FAULTS, 0);
        assert_int_equal(write_all(BATCHES, sizes[i]), 1);
        const int n_requests = m.broker.requests[RW_API_PRODUCE];
        end();
        for (int k = 0; k < FAULTS * n_requests; k++) {
            begin((enum fault)(k % FAULTS), 1 + k / FAULTS);
            assert_int_equal(write_all(BATCHES, sizes[i]),
                             m.fault < THROTTLE ? 2 : m.fault == THROTTLE);
            end();
        }
    }
}

static void partitions_share_requests_that_are_pipelined(void **state)
{
    (void)state;
    begin(FAULTS, 0);
    assert_int_equal(write_all(200, 1), 1);
    assert_int_equal(m.broker.requests[RW_API_PRODUCE], 400);
    assert_int_equal(m.most_in_flight, RW_CONN_PIPELINE_MAX);
    end();
}

/* Responses arrive only for a caller that waits, and after a throttle only for a patient one. */
static int slow_recv(struct rw_stream *s, void *p, size_t n, int64_t timeout_us, size_t *ret_n)
{
    const bool is_muted = m.fault == THROTTLE && m.broker.requests[RW_API_PRODUCE] > m.fault_at;
    return timeout_us <= (is_muted ? THROTTLE_MS * 1000 : 0)
               ? RW_E_TIMEOUT
               : m.fake_ops->recv(s, p, n, timeout_us, ret_n);
}

static void write_to_slow_broker(int64_t n_batches)
{
    struct rw_client_conn *conn = NULL;
    open_all();
    assert_int_equal(rw_cluster_conn(m.cluster, 1, &conn, NULL), RW_OK);
    m.fake_ops = conn->stream->ops;
    m.ops = *m.fake_ops;
    m.ops.recv = slow_recv;
    conn->stream->ops = &m.ops;
    add_up_to(m.out, n_batches, LARGE);
    rw_batch_writer_flush(&m.writer);
    assert_int_equal(m.out->end, n_batches * SPAN);
}

static void a_slow_broker_does_not_make_the_queue_grow(void **state)
{
    (void)state;
    begin(FAULTS, 0);
    write_to_slow_broker(100);
    end();
}

static void a_throttle_may_outlast_the_request_timeout(void **state)
{
    (void)state;
    begin(THROTTLE, 1);
    write_to_slow_broker(2);
    end();
}

static void nothing_is_written_behind_foreign_records(void **state)
{
    (void)state;
    begin(FAULTS, 0);
    open_all();
    m.ends[0] = SPAN;
    add_up_to(m.out, BATCHES, 1);
    rw_batch_writer_flush(&m.writer);
    assert_int_equal(m.ends[0], SPAN);
    assert_true(m.out->is_retriable && !m.out->may_have_stored && m.out->end == 0);
    end();
}

static void a_missing_leader_fails_only_its_partitions(void **state)
{
    (void)state;
    for (int32_t leader = -1; leader <= 2; leader += 3) {
        begin(FAULTS, 0);
        m.leaders[1] = m.leaders[2] = leader;
        open_all();
        m.broker.refuse_connects = 1; /* a second attempt would succeed, and must not be made */
        for (int i = 0; i < FAKE_PARTITIONS; i++)
            add_up_to(&m.out[i], BATCHES, LARGE);
        rw_batch_writer_flush(&m.writer);
        assert_true(!m.out[0].err.code && m.out[1].is_retriable && m.out[2].is_retriable);
        end();
    }
}

static void a_rejected_gap_marker_is_an_error(void **state)
{
    (void)state;
    begin(FAULTS, 0);
    assert_int_equal(write_all(1, 0), 1);
    assert_int_equal(m.n_markers, FAKE_PARTITIONS);
    m.rejects_markers = true;
    assert_int_equal(write_all(2, 0), 0);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_fault_at_each_request),
        cmocka_unit_test(partitions_share_requests_that_are_pipelined),
        cmocka_unit_test(a_slow_broker_does_not_make_the_queue_grow),
        cmocka_unit_test(a_throttle_may_outlast_the_request_timeout),
        cmocka_unit_test(nothing_is_written_behind_foreign_records),
        cmocka_unit_test(a_missing_leader_fails_only_its_partitions),
        cmocka_unit_test(a_rejected_gap_marker_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
