/* Calls to the controller when that is another by now. */
#include "fake_broker.h"

#include "admin/topics.h"
#include "client/admin/admin.h"
#include "client/admin/retry.h"

/* Deletes "t"; the error that comes back, and how often it was asked and learnt anew. */
static int16_t delete_topic(int refusals, int *ret_asked, int *ret_learnt)
{
    struct fake_broker broker;
    struct rw_client_err err = {0};
    struct rw_arena arena;
    void *response;
    struct rw_str name = RW_STR_LIT("t");
    fake_broker_init(&broker);
    broker.not_controller = refusals;
    struct rw_cluster *cluster = fake_cluster(&broker);
    rw_arena_init(&arena, 1 << 20);
    struct rw_admin admin = {cluster, .err = &err};
    assert_int_equal(rw_cluster_connect(cluster, &err), RW_OK);
    int before = broker.requests[RW_API_METADATA];
    assert_int_equal(rw_admin_ask(&admin, RW_CONTROLLER,
                                  rw_build_delete_topics(&arena, &name, 1, RW_ERASE_LATER),
                                  &response),
                     RW_OK);
    const struct rw_delete_topics_response *m = response;
    int16_t error = m->responses[0].error_code;
    *ret_asked = broker.requests[RW_API_DELETE_TOPICS];
    *ret_learnt = broker.requests[RW_API_METADATA] - before;
    rw_arena_deinit(&arena);
    rw_cluster_free(cluster);
    fake_broker_deinit(&broker);
    return error;
}

static void asks_the_new_one(void **state)
{
    (void)state;
    int asked, learnt;
    assert_int_equal(delete_topic(0, &asked, &learnt), 0);
    assert_int_equal(asked, 1);
    assert_int_equal(learnt, 0);
    assert_int_equal(delete_topic(2, &asked, &learnt), 0);
    assert_int_equal(asked, 3);
    assert_int_equal(learnt, 2);
}

static void gives_up(void **state)
{
    (void)state;
    int asked, learnt;
    assert_int_equal(delete_topic(1000, &asked, &learnt), RW_KERR_NOT_CONTROLLER);
    assert_in_range(asked, 2, 20);
}

/* How long tries go on that all fail. */
static int64_t patience_ms(enum rw_patience patience, int64_t deadline_ms)
{
    struct fake_broker broker;
    fake_broker_init(&broker);
    const int64_t began_us = broker.now_us;
    struct rw_retry retry = rw_retry(fake_cluster(&broker), patience);
    retry.cluster->options.backoff_us = 50000;
    retry.cluster->deadline_us = began_us + deadline_ms * 1000;
    while (rw_retry_again(&retry))
        continue;
    assert_int_equal(retry.code, RW_E_TIMEOUT);
    const int64_t ms = (broker.now_us - began_us) / 1000;
    rw_cluster_free(retry.cluster);
    fake_broker_deinit(&broker);
    return ms;
}

static void tries_end_with_the_patience_or_the_deadline(void **state)
{
    (void)state;
    assert_in_range(patience_ms(RW_FOR_AN_ELECTION, 100000), 21000, 22000);
    assert_in_range(patience_ms(RW_FOR_AN_ELECTION, 5000), 5000, 5010);
    assert_in_range(patience_ms(RW_UNTIL_THE_DEADLINE, 100000), 100000, 100010);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(asks_the_new_one),
        cmocka_unit_test(gives_up),
        cmocka_unit_test(tries_end_with_the_patience_or_the_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
