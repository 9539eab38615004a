/* A backup's readers against the fake broker. */
#include "../client/fake_broker.h"
#include "backup/create/reader.h"

enum { N = FAKE_PARTITIONS, END = 6 };

static struct fake_broker broker;
static struct rw_client_err err;
static struct rw_admin admin = {.err = &err};
static struct rw_partition_reader readers[N];
static char value[300000];

static void append(int partition, size_t bytes)
{
    const struct rw_record record = {.offset = broker.end[partition]++,
                                     .value = rw_slice(value, bytes)};
    struct rw_builder b;
    struct rw_slice batch;
    rw_builder_init(&b);
    rw_builder_reset(&b, record.offset);
    assert_int_equal(rw_builder_add(&b, &record, NULL, 0), RW_OK);
    assert_int_equal(rw_builder_finish(&b, &batch), RW_OK);
    rw_buf_add(&broker.log[partition], batch.p, batch.n);
    rw_builder_deinit(&b);
}

static void list_offsets(const struct rw_list_offsets_request_topic *q,
                         struct rw_list_offsets_response *r)
{
    static struct rw_list_offsets_response_partition rows[N];
    static struct rw_list_offsets_response_topic topic = {.partitions = rows};
    for (int32_t i = 0; i < q->n_partitions; i++) {
        const int32_t p = rows[i].partition_index = q->partitions[i].partition_index;
        rows[i].offset = q->partitions[i].timestamp == -1 ? broker.end[p] : 0;
    }
    topic.name = q->name;
    topic.n_partitions = q->n_partitions;
    r->topics = &topic;
    r->n_topics = 1;
}

/* All batches of a log have the same size. */
static void fetch(const struct rw_fetch_request_topic *q, struct rw_fetch_response *r)
{
    static struct rw_fetch_response_partition rows[N];
    static struct rw_fetch_response_topic topic = {.partitions = rows};
    for (int32_t i = 0; i < q->n_partitions; i++) {
        rw_fetch_response_partition_init(&rows[i]);
        const int32_t p = rows[i].partition_index = q->partitions[i].partition;
        const size_t at =
            broker.log[p].n / (size_t)broker.end[p] * (size_t)q->partitions[i].fetch_offset;
        rows[i].high_watermark = broker.end[p];
        rows[i].records.p = broker.log[p].p + at;
        rows[i].records.n = broker.log[p].n - at;
    }
    topic.topic = q->topic;
    topic.topic_id = q->topic_id;
    topic.n_partitions = q->n_partitions;
    r->responses = &topic;
    r->n_responses = 1;
}

static bool respond(int32_t node, int16_t api_key, const void *q, struct rw_arena *arena, void *r)
{
    (void)node, (void)arena;
    if (api_key == RW_API_LIST_OFFSETS)
        list_offsets(((const struct rw_list_offsets_request *)q)->topics, r);
    if (api_key == RW_API_FETCH)
        fetch(((const struct rw_fetch_request *)q)->topics, r);
    return true;
}

static void open_all(size_t bytes, unsigned leaderless)
{
    struct rw_topic *t = NULL;
    fake_broker_init(&broker);
    broker.amend = respond;
    admin.cluster = fake_cluster(&broker);
    assert_int_equal(rw_cluster_get_topic(admin.cluster, "t", false, &t, &err), RW_OK);
    for (int i = 0; i < N; i++) {
        readers[i] = (struct rw_partition_reader){&admin, "t", t->id, i, .needs_later_end = true};
        while (broker.end[i] < END)
            append(i, bytes);
        if (leaderless & 1U << i)
            t->partitions[i].leader = -1;
    }
    assert_int_equal(rw_readers_open(readers, N, RW_READER_START), RW_OK);
}

static void expect_rest(struct rw_partition_reader *r, int64_t from, int64_t end)
{
    assert_int_equal(rw_partition_reader_open(r, RW_READER_START), RW_OK);
    for (r->at = from; from < end; from++) {
        assert_int_equal(rw_partition_reader_next(r), 1);
        assert_int_equal(r->batch.header.base_offset, from);
    }
    assert_int_equal(rw_partition_reader_next(r), 0);
}

static void expect_later_end(struct rw_partition_reader *r, int64_t end)
{
    assert_int_equal(rw_partition_reader_later_end(r, &r->end), RW_OK);
    assert_int_equal(r->end, end);
}

static void close_all(void)
{
    for (int i = 0; i < N; i++)
        rw_partition_reader_close(&readers[i]);
    rw_cluster_free(admin.cluster);
    fake_broker_deinit(&broker);
}

static void small_partitions_share_all_requests(void **state)
{
    (void)state;
    open_all(1, 0);
    for (int i = 0; i < N; i++) {
        assert_int_equal(rw_readers_read_ahead(&readers[i], N - i), RW_OK);
        expect_rest(&readers[i], 4, END);
        expect_rest(&readers[i], 0, END);
        expect_later_end(&readers[i], END);
    }
    assert_int_equal(broker.requests[RW_API_FETCH], 1);
    assert_int_equal(broker.requests[RW_API_LIST_OFFSETS], 3);
    close_all();
}

static void a_large_partition_is_buffered_only_in_part(void **state)
{
    (void)state;
    open_all(sizeof(value), 0);
    readers[1].at = 1;
    readers[2].is_compacted = true;
    assert_int_equal(rw_readers_read_ahead(readers, N), RW_OK);
    assert_in_range(readers[0].ahead.n, 1, (1 << 20) + sizeof(value));
    assert_int_equal(readers[2].ahead.n, 0);
    for (int i = 0; i < 2 * N; i++)
        expect_rest(&readers[i / 2], 0, END);
    close_all();
}

static void what_fails_together_is_requested_alone(void **state)
{
    (void)state;
    open_all(1, 2);
    assert_false(readers[1].is_open);
    broker.mute_fetch = true;
    assert_int_equal(rw_readers_read_ahead(readers, N), RW_OK);
    broker.mute_fetch = false;
    for (int i = 0; i < N; i++)
        expect_rest(&readers[i], 0, END);
    close_all();
}

static void corruption_is_not_taken_for_the_end(void **state)
{
    (void)state;
    open_all(1, 0);
    broker.log[0].p[broker.log[0].n - 1] ^= 1;
    assert_int_equal(rw_readers_read_ahead(readers, N), RW_OK);
    readers[0].at = END - 1;
    assert_int_equal(rw_partition_reader_next(readers), RW_E_CORRUPT);
    expect_rest(&readers[1], 0, END);
    close_all();
}

static void the_later_end_is_newer_than_every_batch_read(void **state)
{
    (void)state;
    open_all(1, 0);
    append(0, 1);
    readers[1].at = 1;
    assert_int_equal(rw_readers_read_ahead(readers, N), RW_OK);
    append(0, 1);
    append(1, 1);
    expect_rest(&readers[0], 0, END);
    expect_later_end(&readers[0], END + 1);
    expect_rest(&readers[0], END, END + 1);
    expect_later_end(&readers[0], END + 2);
    expect_rest(&readers[1], 0, END);
    expect_later_end(&readers[1], END + 1);
    close_all();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_partitions_share_all_requests),
        cmocka_unit_test(a_large_partition_is_buffered_only_in_part),
        cmocka_unit_test(what_fails_together_is_requested_alone),
        cmocka_unit_test(corruption_is_not_taken_for_the_end),
        cmocka_unit_test(the_later_end_is_newer_than_every_batch_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
