/* The usage table at its limits and over time, its summaries, and the metrics by user. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "base/mem.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/usage.h"

#define SECOND INT64_C(1000000)
#define START  (3000 * SECOND)

static struct rw_usage table;
static struct rw_arena arena;
static const rw_client_row *rows;
static int32_t n_rows;

static int set_up(void **state)
{
    (void)state;
    rw_usage_init(&table);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    rw_usage_deinit(&table);
    rw_arena_deinit(&arena);
    arena = (struct rw_arena){0};
    return 0;
}

static const char *numbered(int i)
{
    return rw_arena_printf(&arena, "n%d", i);
}

static struct rw_usage_connection *connect_to(struct rw_usage *u, const char *user, const char *id,
                                              int64_t now_us)
{
    return rw_usage_connect(u, (struct rw_usage_name){rw_str(user), rw_str(id), RW_STR_NULL},
                            now_us);
}

static uint8_t incarnation; /* of all topics */

static void count(struct rw_usage_connection *c, const char *topic,
                  enum rw_usage_direction direction, size_t bytes, int64_t now_us)
{
    const uint64_t hash = rw_hash_str(rw_str(topic));
    struct rw_uuid id = {{incarnation}};
    memcpy(id.b + 8, &hash, sizeof(hash));
    struct rw_usage_flow *f = rw_usage_flow_of(c, &id);
    rw_usage_count(f ? f : rw_usage_open_flow(c, rw_str(topic), &id, now_us), direction, bytes,
                   now_us);
}

static void list(const char *by, struct rw_client_query query, int64_t now_us)
{
    struct rw_err err;
    assert_int_equal(rw_client_query_complete(&query, rw_str(by), &err), RW_OK);
    struct rw_client_summary summary = {.arena = &arena, .query = query};
    rw_usage_summarize(&table, 0, now_us, &summary);
    rows = rw_client_summary_finish(&summary, &n_rows);
    assert_non_null(rows);
}

#define ALL ((struct rw_client_query){.with_idle = true})

static const rw_client_row *row_with(enum rw_client_key key, const char *name)
{
    for (int32_t i = 0; i < n_rows; i++)
        if (rw_str_is(rw_client_name(&rows[i], key), name))
            return &rows[i];
    return NULL;
}

static void rates_cover_a_minute_and_idle_rows_are_hidden(void **state)
{
    (void)state;
    struct rw_usage_connection *c = connect_to(&table, "ann", "a", START);
    for (int64_t t = 0; t < 100; t++)
        count(c, "t", RW_USAGE_IN, 1024, START + t * SECOND);
    rw_usage_throttle(c, RW_QUOTA_FETCH, 5000, START + 100 * SECOND);
    rw_usage_disconnect(c, START + 100 * SECOND);
    list("", (struct rw_client_query){.only_throttled = true}, START + 100 * SECOND);
    assert_int_equal(n_rows, 1);
    assert_in_range(rw_client_rate(rows->rate_in), 1024, 1025);
    assert_int_equal(rows->throttled_by, 1 << RW_QUOTA_FETCH);
    list("", (struct rw_client_query){0}, START + 170 * SECOND);
    assert_int_equal(rw_client_rate(rows->rate_in), 0);
    assert_int_equal(rows->throttled_by, 0);
    list("", (struct rw_client_query){0}, START + 701 * SECOND);
    assert_int_equal(n_rows, 0);
    list("", ALL, START + 701 * SECOND);
    assert_int_equal(rows->bytes_in, 100 * 1024);
    assert_int_equal(rows->throttles, 1);
}

static void a_connection_counts_once_in_each_row(void **state)
{
    (void)state;
    struct rw_usage_connection *c = connect_to(&table, "ann", "a", START);
    count(c, "shop.a", RW_USAGE_IN, 1, START);
    count(c, "shop.b", RW_USAGE_OUT, 20, START);
    count(c, "staff", RW_USAGE_IN, 300, START);
    assert_non_null(connect_to(&table, "ann", "a", START));
    list("user", ALL, START);
    assert_true(n_rows == 1 && rows->connections == 2 && rows->bytes_in == 301);
    list("user", (struct rw_client_query){.only[RW_CLIENT_TOPIC] = RW_STR_LIT("shop.*")}, START);
    assert_true(rows->connections == 1 && rows->bytes_in == 1 && rows->bytes_out == 20);
    incarnation++;
    count(c, "staff", RW_USAGE_IN, 300, START);
    list("Topic, user", ALL, START);
    assert_true(n_rows == 3 && rows->connections == 1 && rw_str_is(rows->topic, "staff"));
    rw_usage_disconnect(c, START);
    list("topic", ALL, START);
    assert_true(n_rows == 3 && rows->connections == 0);
}

static void clients_beyond_the_limit_count_for_their_user(void **state)
{
    (void)state;
    enum { MANY = 3 * RW_USAGE_CLIENTS_MAX };
    for (int i = 0; i < MANY; i++) { /* the first third disconnects, and is evicted */
        struct rw_usage_connection *c =
            connect_to(&table, i % 2 ? "ann" : "bob", numbered(i), START);
        count(c, "t", RW_USAGE_IN, 1, START);
        if (i < RW_USAGE_CLIENTS_MAX)
            rw_usage_disconnect(c, START);
    }
    assert_int_equal(table.clients.n, RW_USAGE_CLIENTS_MAX + 2);
    list("user,topic", ALL, START);
    assert_int_equal(n_rows, 2);
    assert_int_equal(rows->bytes_in, MANY / 2);
    assert_int_equal(rows->connections, RW_USAGE_CLIENTS_MAX);
    list("client-id", ALL, START);
    assert_null(row_with(RW_CLIENT_ID, "n0"));
    assert_int_equal(row_with(RW_CLIENT_ID, RW_CLIENT_OTHER)->bytes_in, 2 * RW_USAGE_CLIENTS_MAX);
}

static void old_flows_make_room_for_new_ones(void **state)
{
    (void)state;
    struct rw_usage_connection *c = connect_to(&table, "ann", "a", START);
    for (int i = 0; i < RW_USAGE_FLOWS_MAX + 5; i++)
        count(c, numbered(i), RW_USAGE_IN, 1, START);
    count(c, "n0", RW_USAGE_IN, 1, START + 100 * SECOND);
    count(c, "new", RW_USAGE_IN, 1, START + 100 * SECOND);
    assert_int_equal(table.flows.n, RW_USAGE_FLOWS_MAX);
    list("topic", ALL, START + 100 * SECOND);
    assert_true(row_with(RW_CLIENT_TOPIC, "new") && row_with(RW_CLIENT_TOPIC, "n0"));
    assert_null(row_with(RW_CLIENT_TOPIC, "n1"));
    assert_int_equal(row_with(RW_CLIENT_TOPIC, RW_CLIENT_OTHER)->bytes_in, 6);
}

static void bytes_are_counted_beyond_the_limit_of_uses(void **state)
{
    (void)state;
    for (int i = 0; i < RW_USAGE_USES_MAX + 5; i++)
        count(connect_to(&table, "ann", "a", START), "t", RW_USAGE_IN, 1, START);
    list("topic", ALL, START);
    assert_int_equal(rows->connections, RW_USAGE_USES_MAX);
    assert_int_equal(rows->bytes_in, RW_USAGE_USES_MAX + 5);
}

static void responses_are_summed_within_a_limit_and_gaps_are_explained(void **state)
{
    (void)state;
    enum { MANY = RW_CLIENT_ROWS_MAX + 7 };
    struct rw_client_summary summary = {.arena = &arena, .query.by = 1U << RW_CLIENT_USER};
    struct rw_describe_cluster_response m;
    rw_describe_cluster_response_init(&m); /* as from a broker that ignores the question */
    assert_non_null(strstr(rw_client_summary_add_response(&summary, false, &m), "older"));
    assert_non_null(strstr(rw_client_summary_add_response(&summary, true, NULL), "down"));
    m.clients = rw_arena_array(&arena, MANY, sizeof(*m.clients));
    for (m.n_clients = 0; m.n_clients < MANY; m.n_clients++)
        m.clients[m.n_clients] = (rw_client_row){rw_str(numbered(m.n_clients)), .connections = 1};
    assert_null(rw_client_summary_add_response(&summary, false, &m));
    assert_null(rw_client_summary_add_response(&summary, false, &m));
    rows = rw_client_summary_finish(&summary, &n_rows);
    assert_int_equal(n_rows, RW_CLIENT_ROWS_MAX + 1);
    assert_int_equal(row_with(RW_CLIENT_USER, "n3")->connections, 2);
    assert_int_equal(row_with(RW_CLIENT_USER, RW_CLIENT_OTHER)->connections, 14);
}

static void the_first_users_get_labels(void **state)
{
    (void)state;
    struct rw_metrics *shard = rw_metrics_new(), *sum = rw_metrics_new();
    struct rw_buf text = {0};
    int series = 0;
    for (int i = 0; i < 3000; i++) {
        struct rw_usage_connection *c =
            connect_to(rw_metrics_usage(shard), i ? numbered(i) : "a\"b\xff", "a", START + i);
        count(c, "t", RW_USAGE_OUT, 2, START + i);
    }
    assert_int_equal(rw_metrics_usage(shard)->n_remainders, RW_USAGE_USERS_MAX + 1);
    assert_int_equal(rw_metrics_merge(sum, shard), RW_OK);
    rw_metrics_render(&text, sum, &(struct rw_metrics_host){.version = "0"}, RW_METRICS_OWN, false);
    const char *all = rw_buf_cstr(&text);
    for (const char *at = all; (at = strstr(at, "\nrollway_user_connections{")); at++)
        series++;
    assert_int_equal(series, 501);
    assert_non_null(strstr(all, "connections{rollway_user=\"a\\\"b\"} 1\n"));
    assert_non_null(strstr(all, "connections{rollway_user=\"n499\"} 1\n"));
    assert_non_null(strstr(all, "{rollway_user=\"(other)\",rollway_request=\"consume\"} 5000\n"));
    rw_buf_deinit(&text);
    rw_metrics_free(shard);
    rw_metrics_free(sum);
}

static void lack_of_memory_loses_only_detail(void **state)
{
    for (uint64_t failing = 1; failing < 11; failing++) {
        rw_mem_fail_at(failing, false);
        struct rw_usage_connection *c = connect_to(&table, "ann", "a", START);
        if (c) {
            count(c, "t", RW_USAGE_IN, 5, START);
            rw_usage_disconnect(c, START);
        }
        rw_mem_fail_at(0, false);
        list("user", ALL, START);
        assert_int_equal(n_rows ? rows->bytes_in : 0, c ? 5 : 0);
        tear_down(state);
        set_up(state);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rates_cover_a_minute_and_idle_rows_are_hidden),
        TEST(a_connection_counts_once_in_each_row),
        TEST(clients_beyond_the_limit_count_for_their_user),
        TEST(old_flows_make_room_for_new_ones),
        TEST(bytes_are_counted_beyond_the_limit_of_uses),
        TEST(responses_are_summed_within_a_limit_and_gaps_are_explained),
        TEST(the_first_users_get_labels),
        TEST(lack_of_memory_loses_only_detail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
