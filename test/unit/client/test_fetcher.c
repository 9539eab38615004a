/* client/fetcher.h against two fake nodes with fetch sessions. A log is a text with a character for
 * each offset: r is a batch of one record, L one too large to follow another in a response, and .
 * is a gap. A response has at most one batch of each partition. */
#include "fake_broker.h"

#include "client/fetcher.h"
#include "wire/error.h"

enum { N = FAKE_PARTITIONS, THROTTLE_MS = 300, SECOND_US = 1000000 };
enum fault { NONE, DISCONNECT, NEW_LEADER, NEW_EPOCH, THROTTLE, THROTTLE_ROWS, EVICTION, FAULTS };

struct node {
    int32_t session_id, session_epoch;
    struct rw_fetch_request_partition wanted[N];
    bool has[N];
    int64_t throttled_until_us;
};

static struct fake_broker broker;
static struct world {
    const char *logs[N];
    struct node nodes[2];
    int32_t leader_shift, epoch;
    uint8_t topic_id;
    int64_t local_start, open_offsets;
    int32_t bucket_ms;   /* a read below local_start needs a fetch that waits so long */
    int16_t error;       /* of partition 0 */
    int64_t opens_at_us; /* until then a fetch waits 10 s for the logs, and gets nothing */
    bool flips_bits;
    bool prefers_followers;
    int64_t follower_lag; /* offsets */
    enum fault fault;
    int fault_from, fault_to, requests, named_partitions;

    struct rw_cluster *cluster;
    struct rw_fetcher *fetcher;
    struct rw_fetch_partition *parts[N];
    int64_t next[N];
    int ends;
    struct rw_client_err err;
} w;

/* ---- the nodes ---- */

static int32_t leader_of(int32_t partition)
{
    return 1 + (partition / 2 + w.leader_shift) % 2;
}

static int64_t end_of(int32_t partition)
{
    return (int64_t)strlen(w.logs[partition]);
}

static int64_t skip_gap(int32_t partition, int64_t offset)
{
    return offset + (int64_t)strspn(w.logs[partition] + offset, ".");
}

static struct rw_wire_records build_batch(struct rw_arena *a, int64_t offset)
{
    struct rw_builder b;
    struct rw_slice batch;
    rw_builder_init(&b);
    rw_builder_reset(&b, offset);
    assert_int_equal(rw_builder_copy(&b, &(struct rw_record){.offset = offset}), RW_OK);
    assert_int_equal(rw_builder_finish(&b, &batch), RW_OK);
    uint8_t *bytes = memcpy(rw_arena_alloc(a, batch.n), batch.p, batch.n);
    bytes[batch.n - 1] ^= w.flips_bits;
    rw_builder_deinit(&b);
    return (struct rw_wire_records){.p = bytes, .n = batch.n};
}

static int16_t enter_session(struct node *n, const struct rw_fetch_request *q)
{
    if (q->session_epoch <= 0)
        *n = (struct node){.session_id = q->session_epoch == 0 ? w.requests : 0};
    else if (q->session_id != n->session_id)
        return RW_KERR_FETCH_SESSION_ID_NOT_FOUND;
    else
        assert_int_equal(q->session_epoch, ++n->session_epoch);
    for (int32_t i = 0; i < q->n_topics; i++)
        for (int32_t k = 0; k < q->topics[i].n_partitions; k++) {
            const struct rw_fetch_request_partition *p = &q->topics[i].partitions[k];
            assert_int_equal(q->topics[i].topic_id.b[0], 1);
            n->wanted[p->partition] = *p;
            n->has[p->partition] = true;
            w.named_partitions++;
        }
    return 0;
}

static int16_t check_partition(int32_t node, const struct rw_fetch_request *q,
                               const struct rw_fetch_request_partition *p)
{
    if (w.topic_id != 1)
        return RW_KERR_UNKNOWN_TOPIC_ID;
    const bool is_follower = node != leader_of(p->partition);
    if (is_follower && q->replica_id != -2 && !w.prefers_followers)
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    if (p->current_leader_epoch >= 0 && p->current_leader_epoch != w.epoch)
        return RW_KERR_FENCED_LEADER_EPOCH;
    if (p->fetch_offset > end_of(p->partition) - (is_follower ? w.follower_lag : 0))
        return RW_KERR_OFFSET_OUT_OF_RANGE;
    return (int16_t)(p->partition == 0 ? w.error : 0);
}

static void fill_rows(int32_t node, const struct rw_fetch_request *q, struct rw_arena *a,
                      struct rw_fetch_response *r)
{
    const struct node *n = &w.nodes[node - 1];
    struct rw_fetch_response_topic *t = r->responses = rw_arena_zalloc(a, sizeof(*t));
    const bool is_open = broker.now_us >= w.opens_at_us;
    bool has_records = false, has_room = true;
    r->n_responses = 1;
    t->topic_id.b[0] = 1;
    t->partitions = rw_arena_array(a, N, sizeof(*t->partitions));
    for (int32_t i = 0; i < N; i++) {
        struct rw_fetch_response_partition *row = &t->partitions[t->n_partitions];
        if (!n->has[i])
            continue;
        rw_fetch_response_partition_init(row);
        row->partition_index = i;
        row->error_code = check_partition(node, q, &n->wanted[i]);
        row->high_watermark = end_of(i) - (node == leader_of(i) ? 0 : w.follower_lag);
        row->last_stable_offset = row->high_watermark - w.open_offsets;
        const bool redirects = w.prefers_followers && node == leader_of(i) && !row->error_code;
        row->preferred_read_replica = redirects ? 3 - node : -1;
        const int64_t end = q->isolation_level ? row->last_stable_offset : row->high_watermark;
        const int64_t at =
            row->error_code || redirects ? end : skip_gap(i, n->wanted[i].fetch_offset);
        /* As in Kafka, a tiered read that expires has used up the response's byte limit. */
        has_room &= at >= w.local_start || q->max_wait_ms >= w.bucket_ms;
        if (at < end && !r->throttle_time_ms && !(has_records && w.logs[i][at] == 'L') &&
            has_room && is_open)
            row->records = build_batch(a, at);
        has_records |= row->records.n > 0;
        t->n_partitions +=
            q->session_epoch <= 0 || row->error_code || row->records.n > 0 || redirects;
    }
    broker.now_us += is_open ? 0 : INT64_C(10) * SECOND_US;
    broker.now_us += has_records ? 0 : q->max_wait_ms * INT64_C(1000);
}

static void fetch(int32_t node, enum fault fault, const struct rw_fetch_request *q,
                  struct rw_arena *a, struct rw_fetch_response *r)
{
    struct node *n = &w.nodes[node - 1];
    assert_true(broker.now_us >= n->throttled_until_us);
    n->session_id = fault == EVICTION ? 0 : n->session_id;
    r->error_code = enter_session(n, q);
    r->session_id = n->session_id;
    r->throttle_time_ms = fault == THROTTLE || fault == THROTTLE_ROWS ? THROTTLE_MS : 0;
    if (!r->error_code && fault != THROTTLE)
        fill_rows(node, q, a, r);
    n->throttled_until_us = broker.now_us + r->throttle_time_ms * INT64_C(1000);
}

static void list_local_start(const struct rw_list_offsets_request *q, struct rw_arena *a,
                             struct rw_list_offsets_response *r)
{
    struct rw_list_offsets_response_partition *p = rw_arena_zalloc(a, sizeof(*p));
    assert_int_equal(q->topics->partitions->timestamp, -4);
    p->partition_index = q->topics->partitions->partition_index;
    p->offset = w.local_start;
    r->n_topics = 1;
    r->topics = rw_arena_zalloc(a, sizeof(*r->topics));
    *r->topics = (struct rw_list_offsets_response_topic){RW_STR_LIT("t"), 1, p};
}

static void name_leaders(struct rw_metadata_response *r)
{
    assert_int_equal(r->n_topics, 1);
    r->topics->topic_id.b[0] = w.topic_id;
    for (int32_t i = 0; i < N; i++) {
        if (r->topics->partitions[i].leader_id >= 0)
            r->topics->partitions[i].leader_id = leader_of(i);
        r->topics->partitions[i].leader_epoch = w.epoch;
    }
}

static bool amend(int32_t node, int16_t api_key, const void *q, struct rw_arena *a, void *r)
{
    assert_true(++w.requests < 10000);
    const enum fault fault =
        w.requests >= w.fault_from && w.requests <= w.fault_to ? w.fault : NONE;
    w.leader_shift += fault == NEW_LEADER;
    w.epoch += fault == NEW_LEADER || fault == NEW_EPOCH;
    if (api_key == RW_API_FETCH)
        fetch(node, fault, q, a, r);
    else if (api_key == RW_API_LIST_OFFSETS)
        list_local_start(q, a, r);
    else if (api_key == RW_API_METADATA)
        name_leaders(r);
    return fault != DISCONNECT;
}

/* ---- the reader ---- */

static void begin(struct rw_fetcher_options options, bool has_ends)
{
    struct rw_topic *t = NULL;
    w = (struct world){{"rrrrrr.r", "rLr..", "..rr"}, .epoch = 1, .topic_id = 1};
    fake_broker_init(&broker);
    broker.twins = true;
    broker.amend = amend;
    w.cluster = fake_cluster(&broker);
    options.max_bytes = 1 << 20;
    options.max_wait_ms = has_ends ? 0 : 500;
    assert_int_equal(rw_cluster_get_topic(w.cluster, "t", false, &t, &w.err), RW_OK);
    assert_int_equal(rw_fetcher_new(w.cluster, &options, &w.fetcher, &w.err), RW_OK);
    for (int32_t i = 0; i < N; i++) {
        const struct rw_fetch_range all = {t, i, .end = has_ends ? end_of(i) : RW_FETCH_NO_END};
        assert_int_equal(rw_fetcher_assign(w.fetcher, &all, &w.parts[i], &w.err), RW_OK);
    }
    w.requests = 0;
}

static void end(void)
{
    rw_fetcher_free(w.fetcher);
    rw_cluster_free(w.cluster);
    fake_broker_deinit(&broker);
}

/* Every batch comes once, and in order. */
static void check_event(const struct rw_fetch_event *e)
{
    const int32_t i = e->partition->range.partition;
    w.ends += e->kind == RW_FETCH_END;
    if (e->kind != RW_FETCH_BATCH)
        return;
    assert_int_equal(e->batch.header.base_offset, skip_gap(i, w.next[i]));
    w.next[i] = e->batch.header.base_offset + 1;
    assert_int_equal(e->partition->position, w.next[i]);
}

static void read_for(int64_t seconds)
{
    struct rw_fetch_event e;
    for (const int64_t until_us = broker.now_us + seconds * SECOND_US; broker.now_us < until_us;) {
        assert_true(rw_fetcher_poll(w.fetcher, SECOND_US, &w.err) >= 0);
        while (rw_fetcher_next_buffered(w.fetcher, &e))
            check_event(&e);
    }
}

static void read_to_the_ends(void)
{
    struct rw_fetch_event e;
    int rc;
    while ((rc = rw_fetcher_next(w.fetcher, &e, &w.err)) == 1)
        check_event(&e);
    assert_int_equal(rc, 0);
}

static void end_complete(int32_t first)
{
    for (int32_t i = first; i < N; i++) {
        assert_int_equal(w.parts[i]->err.code, RW_OK);
        assert_int_equal(skip_gap(i, w.next[i]), end_of(i));
        assert_int_equal(w.parts[i]->position, end_of(i));
    }
    end();
}

static void expect_failure(int code, const char *text)
{
    read_to_the_ends();
    assert_int_equal(w.parts[0]->err.code, code);
    assert_non_null(strstr(w.parts[0]->err.text, text));
    assert_int_equal(w.parts[0]->position, w.next[0]);
}

/* ---- tests ---- */

static const struct rw_fetcher_options plain = {0}, prefetching = {.prefetches = true};

/* A follower cannot prove a gap at the end. */
static void prefer_followers(void)
{
    w.prefers_followers = true;
    w.logs[1] = "rL..r";
}

static void each_fault_at_every_request(void **state)
{
    (void)state;
    for (int mode = 0; mode < 16; mode++)
        for (enum fault fault = DISCONNECT; fault < FAULTS; fault++)
            for (int at = 1; at == 1 || at <= w.requests; at++) {
                begin(mode & 1 ? prefetching : plain, mode & 2);
                if (mode & 8)
                    prefer_followers();
                w.fault = fault;
                w.fault_from = at;
                w.fault_to = at + (mode & 4 ? 1 : 0);
                read_for(mode & 8 ? 30 : 15);
                assert_int_equal(w.ends, mode & 2 ? N : 0);
                end_complete(0);
            }
}

static void idle_requests_name_no_partition(void **state)
{
    (void)state;
    begin(prefetching, false);
    read_for(15);
    const int64_t idle_ms = rw_wall_ms(&broker.clock);
    w.named_partitions = 0;
    read_for(5);
    assert_int_equal(w.named_partitions, 0);
    assert_true(w.parts[0]->requested_ms > idle_ms);
    w.logs[1] = "rLr..r";
    read_for(5);
    assert_int_equal(w.named_partitions, 1);
    end_complete(0);
}

static void seek_and_pause_after_every_event(void **state)
{
    (void)state;
    struct rw_fetch_event e;
    for (int events = 0; events < 14; events++) {
        begin(prefetching, true);
        for (int i = 0; i < events && rw_fetcher_next(w.fetcher, &e, &w.err) == 1; i++)
            check_event(&e);
        const int64_t paused_at = w.next[1];
        rw_fetcher_pause(w.parts[1]);
        rw_fetcher_seek(w.parts[0], w.next[0] = 0, 7);
        read_to_the_ends();
        assert_true(w.next[0] == 6 && w.parts[0]->position == 7 && w.next[1] == paused_at);
        rw_fetcher_remove(w.parts[0]);
        rw_fetcher_seek(w.parts[1], w.parts[1]->position, end_of(1));
        read_to_the_ends();
        end_complete(1);
    }
}

static void a_slow_bucket_gets_a_longer_wait(void **state)
{
    (void)state;
    begin(plain, true);
    w.local_start = 3;
    w.bucket_ms = 3000;
    read_to_the_ends();
    end_complete(0);
}

static void local_records_behind_a_slow_bucket_are_no_gap(void **state)
{
    (void)state;
    begin(plain, true);
    w.local_start = 1;
    w.bucket_ms = 3000;
    rw_fetcher_seek(w.parts[1], w.next[1] = 1, end_of(1));
    read_to_the_ends();
    end_complete(0);
}

static void a_log_that_opens_slowly_is_no_gap(void **state)
{
    (void)state;
    begin(plain, true);
    w.opens_at_us = broker.now_us + INT64_C(100) * SECOND_US;
    read_to_the_ends();
    end_complete(0);
    begin(plain, true);
    w.opens_at_us = INT64_MAX;
    expect_failure(RW_E_TIMEOUT, "in time");
    end();
}

static void withheld_records_are_an_error(void **state)
{
    (void)state;
    begin(plain, true);
    w.local_start = 3;
    w.bucket_ms = INT32_MAX;
    expect_failure(RW_E_TIMEOUT, "bucket");
    end();
    begin(plain, true);
    w.fault = THROTTLE;
    w.fault_to = INT32_MAX;
    expect_failure(RW_E_BROKER, "quota");
    end();
}

static void one_partition_fails_alone(void **state)
{
    (void)state;
    static const int16_t cases[][2] = {{RW_KERR_OFFSET_OUT_OF_RANGE, RW_E_RANGE},
                                       {RW_KERR_CORRUPT_MESSAGE, RW_E_CORRUPT},
                                       {RW_KERR_TOPIC_AUTHORIZATION_FAILED, RW_E_AUTH},
                                       {RW_KERR_NOT_LEADER_OR_FOLLOWER, RW_E_BROKER}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        begin(plain, true);
        w.error = cases[i][0];
        expect_failure(cases[i][1], rw_kerr_name(w.error));
        end_complete(1);
    }
    begin(plain, true);
    w.logs[0] = "rr";
    expect_failure(RW_E_BROKER, "truncated");
    end_complete(1);
}

static void damage_a_new_topic_and_the_deadline(void **state)
{
    (void)state;
    begin(prefetching, true);
    w.flips_bits = true;
    expect_failure(RW_E_CORRUPT, "corrupt");
    end();
    begin(plain, true);
    w.topic_id = 2;
    expect_failure(RW_E_NOT_FOUND, "deleted");
    end();
    begin(plain, true);
    broker.mute_fetch = true;
    w.cluster->deadline_us = SECOND_US;
    expect_failure(RW_E_TIMEOUT, "in time");
    assert_true(broker.now_us < INT64_C(2) * SECOND_US);
    end();
}

static void without_an_end_it_waits_for_a_leader(void **state)
{
    (void)state;
    begin(plain, false);
    w.epoch++;
    broker.leaderless = ~0U;
    read_for(100);
    broker.leaderless = 0;
    read_for(15);
    end_complete(0);
}

static void a_lagging_follower_ends_no_range(void **state)
{
    (void)state;
    for (int64_t start = 0; start <= 7; start += 7) { /* 7 is beyond the follower's end */
        begin((struct rw_fetcher_options){.read_committed = true}, true);
        prefer_followers();
        w.follower_lag = 2;
        rw_fetcher_seek(w.parts[0], w.next[0] = start, end_of(0));
        read_for(5);
        assert_true(w.ends == 0 && w.parts[0]->high_watermark == end_of(0));
        w.follower_lag = 0;
        read_to_the_ends();
        end_complete(0);

        begin(plain, true);
        prefer_followers();
        w.follower_lag = 2;
        rw_fetcher_seek(w.parts[0], w.next[0] = start, end_of(0));
        expect_failure(start ? RW_E_BROKER : RW_E_TIMEOUT, "to which its leader sends readers");
        end();
    }
}

static void an_isolated_follower_is_left(void **state)
{
    (void)state;
    begin((struct rw_fetcher_options){.never_retries = true}, false);
    prefer_followers();
    w.logs[0] = "rr";
    read_for(5);
    w.logs[0] = "rrrr";
    w.logs[1] = "rL..rrr";
    w.logs[2] = "..rrrr";
    w.follower_lag = 2;
    read_for(15);
    assert_true(w.parts[0]->position == 2 && w.parts[0]->high_watermark == 4);
    w.follower_lag = 0;
    read_for(15);
    end_complete(0);
}

static void the_options_of_a_mirror(void **state)
{
    (void)state;
    begin((struct rw_fetcher_options){.never_retries = true}, false);
    w.parts[1]->has_no_gaps = true;
    read_for(60);
    assert_int_equal(w.parts[1]->position, 3);
    w.epoch++;
    expect_failure(RW_E_BROKER, "FENCED_LEADER_EPOCH");
    end();
}

static void isolation_and_replica(void **state)
{
    (void)state;
    begin((struct rw_fetcher_options){.read_committed = true}, true);
    w.open_offsets = 3;
    read_to_the_ends();
    assert_true(w.ends == N && w.parts[0]->position == 5);
    end();
    begin((struct rw_fetcher_options){.reads_replica = true, .replica = 2}, true);
    read_to_the_ends();
    assert_int_equal(w.nodes[0].throttled_until_us, 0); /* it has got no Fetch */
    end_complete(0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_fault_at_every_request),
        cmocka_unit_test(idle_requests_name_no_partition),
        cmocka_unit_test(seek_and_pause_after_every_event),
        cmocka_unit_test(a_slow_bucket_gets_a_longer_wait),
        cmocka_unit_test(local_records_behind_a_slow_bucket_are_no_gap),
        cmocka_unit_test(a_log_that_opens_slowly_is_no_gap),
        cmocka_unit_test(withheld_records_are_an_error),
        cmocka_unit_test(one_partition_fails_alone),
        cmocka_unit_test(damage_a_new_topic_and_the_deadline),
        cmocka_unit_test(without_an_end_it_waits_for_a_leader),
        cmocka_unit_test(a_lagging_follower_ends_no_range),
        cmocka_unit_test(an_isolated_follower_is_left),
        cmocka_unit_test(the_options_of_a_mirror),
        cmocka_unit_test(isolation_and_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
