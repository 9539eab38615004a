/* Four brokers and one partition, of which each test changes something. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>
#include "health/judge.h"
#include "wire/error.h"

static int32_t ids[] = {1, 2, 3, 4};
static struct rw_health_broker brokers[4];
static struct rw_meta_partition partition;
static struct rw_health_topic topic;
static struct rw_health_facts facts;
static struct rw_health found;
static struct rw_arena arena;

static int set_up(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++)
        brokers[i] = (struct rw_health_broker){.id = ids[i]};
    partition = (struct rw_meta_partition){
        .leader = 1, .n_replicas = 3, .n_isr = 3, .replicas = ids, .isr = ids};
    topic = (struct rw_health_topic){"t", 2, .n_partitions = 1, .partitions = &partition};
    facts = (struct rw_health_facts){4, 1, .brokers = brokers, .topics = &topic};
    rw_arena_init(&arena, 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    rw_arena_deinit(&arena);
    return 0;
}

static const char *causes_of(const struct rw_health_findings *list)
{
    const char *all = "";
    for (int i = 0; i < list->n; i++)
        all = rw_arena_printf(&arena, "%s%s%s", all, i ? " " : "", list->of[i].cause);
    return all;
}

static void finds(const char *problems, const char *warnings)
{
    assert_int_equal(rw_health_judge(&facts, &arena, &found), RW_OK);
    assert_string_equal(causes_of(&found.problems), problems);
    assert_string_equal(causes_of(&found.warnings), warnings);
}

static void a_new_replica_hides_no_old_one_that_is_behind(void **state)
{
    (void)state;
    partition.n_replicas = 4;
    partition.n_adding = 1;
    partition.adding = &ids[3];
    finds("", "");
    partition.adding = &ids[2];
    finds("broker_behind under_replicated", "");
    assert_int_equal(found.problems.of[0].node, 4);
}

static void without_rights_only_what_is_certain_is_a_problem(void **state)
{
    (void)state;
    static const struct rw_describe_quorum_response denied = {
        .error_code = RW_KERR_CLUSTER_AUTHORIZATION_FAILED};
    facts.quorum = &denied;
    finds("", "not_permitted");
    partition.n_isr = 2;
    finds("", "not_permitted not_permitted");
    brokers[2].is_fenced = true;
    finds("broker_down under_replicated", "not_permitted");
}

static void a_wait_that_may_not_end_comes_with_advice(void **state)
{
    (void)state;
    partition = (struct rw_meta_partition){
        .leader = -1, .n_replicas = 3, .replicas = ids, .n_last_known = 2, .last_known = ids};
    finds("no_leader", "");
    assert_non_null(strstr(found.problems.of[0].text, "`rollway cluster elect --unclean`"));
    assert_non_null(strstr(found.problems.of[0].text, "still being recovered"));
    brokers[1].is_fenced = true;
    finds("broker_down no_leader", "");
    assert_non_null(strstr(found.problems.of[1].text, "must be compared with a second one; start"));
    assert_non_null(strstr(found.problems.of[1].text, "`rollway cluster elect --unclean`"));
}

static void hidden_topics_are_counted(void **state)
{
    (void)state;
    topic.name = NULL;
    partition.leader = -1;
    finds("no_leader", "");
    assert_string_equal(found.problems.of[0].text, "1 partition that you may not see: no leader");
}

static void warnings_come_only_where_something_better_is_possible(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++)
        brokers[i].rack = rw_str(i % 2 ? "a" : "b");
    finds("", "");
    brokers[3].rack = rw_str("c");
    finds("", "replicas_share_rack");
    partition.n_replicas = partition.n_isr = topic.in_sync_min = 1;
    finds("", "few_replicas");
    facts.n_brokers = 1;
    finds("", "");
}

static void a_lack_of_memory_is_no_verdict(void **state)
{
    (void)state;
    partition.leader = -1;
    arena.limit = 8;
    assert_int_equal(rw_health_judge(&facts, &arena, &found), RW_E_NOMEM);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_new_replica_hides_no_old_one_that_is_behind),
        TEST(without_rights_only_what_is_certain_is_a_problem),
        TEST(a_wait_that_may_not_end_comes_with_advice),
        TEST(hidden_topics_are_counted),
        TEST(warnings_come_only_where_something_better_is_possible),
        TEST(a_lack_of_memory_is_no_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
