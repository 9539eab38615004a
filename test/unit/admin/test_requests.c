/* What the builders make, also while memory runs out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "admin/access.h"
#include "admin/clients.h"
#include "admin/groups.h"
#include "admin/nodes.h"
#include "admin/quorum.h"
#include "admin/reassignments.h"
#include "admin/settings.h"
#include "admin/topics.h"
#include "admin/transactions.h"
#include "base/assert.h"
#include "wire/api.h"

static int32_t replicas[] = {2, 3};
static const struct rw_admin_partition list[] = {
    {{"a", 1}, 4, 40, replicas, 2}, {{"a", 1}, 5, 50, NULL, 0}, {{"b", 1}, 6, 60, replicas, 1}};

static void assert_encodes(struct rw_admin_request r)
{
    struct rw_writer w;
    rw_writer_init(&w);
    rw_api_find(r.api_key)->request_write(&w, r.version, r.body);
    assert_int_equal(rw_writer_code(&w), RW_OK);
    rw_writer_deinit(&w);
}

/* Returns how many got no memory. */
static int build_all(struct rw_arena *a)
{
    const struct rw_str name = RW_STR_LIT("name");
    struct rw_pair pair = {name, name};
    const struct rw_topic_spec topic = {name, 3, 2, &pair, 1};
    const struct rw_setting_change mark = rw_setting_marks_broker(a, 7, "key", true);
    const struct rw_acl acl = {RW_ON_TOPIC, RW_ACL_LITERAL, RW_OP_READ, RW_ACL_ALLOW,
                               name,        name,           name};
    const struct rw_rate_change rate = {name, 1, false};
    const struct rw_salted_password password = {4096, rw_slice("salt", 4), rw_slice("hash", 4)};
    const struct rw_quorum_member observer = {.id = 1}, voter = {.is_voter = true};
    const struct rw_describe_transactions_response_transaction_state txn = {.transactional_id =
                                                                                name};
    const struct rw_describe_producers_response_active_producer producer = {.producer_id = 1};
    const struct rw_admin_request all[] = {
        rw_build_create_topics(a, &topic, 1, true),
        rw_build_add_partitions(a, &topic, 1, false),
        rw_build_delete_topics(a, &name, 1, RW_ERASE_LATER),
        rw_build_erase_topics(a, &(struct rw_uuid){.b[0] = 1}, 1, RW_ERASE_TRASHED),
        rw_build_list_deleted_topics(a),
        rw_build_undelete_topic(a, name, (struct rw_uuid){0}, name),
        rw_build_delete_records(a, list, 3),
        rw_build_give_up(a, *list, 99),
        rw_build_describe_topics(a, &name, 1, true),
        rw_build_describe_topics(a, NULL, -1, false),
        rw_build_describe_partition(a, name, 1),
        rw_build_describe_broker(a, 7),
        rw_build_list_resources(a, RW_RESOURCE_GROUP),
        rw_build_alter_settings(a, &mark, 1, false),
        rw_build_describe_acls(a, &RW_ACL_FILTER_ALL),
        rw_build_create_acls(a, &acl, 1),
        rw_build_delete_acls(a, &acl, 1),
        rw_build_describe_quotas(a),
        rw_build_alter_quota(a, &pair, 1, &rate, 1),
        rw_build_describe_users(a),
        rw_build_alter_user(a, name, 1, &password),
        rw_build_alter_user(a, name, 1, NULL),
        rw_build_list_moves(a, 1),
        rw_build_move(a, list, 3, true, 1),
        rw_build_move(a, list, 3, false, 1),
        rw_build_elect(a, list, 3, false, 1),
        rw_build_elect(a, NULL, -1, true, 1),
        rw_build_describe_cluster(a, RW_WITH_FENCED),
        rw_build_describe_cluster(a, RW_WITH_FAULTS),
        rw_build_describe_clients(a, &(struct rw_client_query){.by = 1, .only = {name}}),
        rw_build_list_cold_states(a, (struct rw_uuid){{0}}),
        rw_build_describe_disks(a, true),
        rw_build_describe_sizes(a, name, 3),
        rw_build_list_features(a),
        rw_build_unregister(a, 7),
        rw_build_describe_quorum(a, false),
        rw_build_add_voter(a, &observer),
        rw_build_remove_voter(a, &voter),
        rw_build_list_open_transactions(a),
        rw_build_describe_transactions(a, &name, 1),
        rw_build_describe_producers(a, list, 3),
        rw_build_fence_producer(a, &txn),
        rw_build_abort_marker(a, name, 0, &producer),
        rw_build_list_groups(a, "Dead"),
        rw_build_describe_classic_groups(a, &name, 1),
        rw_build_describe_consumer_groups(a, &name, 1),
        rw_build_describe_queues(a, &name, 1),
        rw_build_delete_group(a, name),
        rw_build_list_group_offsets(a, &name, 1),
        rw_build_list_queue_offsets(a, &name, 1, list, 2),
        rw_build_set_queue_offsets(a, name, list, 3),
        rw_build_delete_queue_offsets(a, name, list, 3),
    };
    int missing = 0;
    for (size_t i = 0; i < RW_COUNT(all); i++) {
        missing += !all[i].body;
        if (all[i].body)
            assert_encodes(all[i]);
    }
    return missing;
}

static void a_request_is_whole_or_has_no_body(void **state)
{
    (void)state;
    size_t limit = 0;
    for (int missing = 1; missing > 0 && limit < 65536;) {
        struct rw_arena a;
        rw_arena_init(&a, limit += 8);
        missing = build_all(&a);
        rw_arena_deinit(&a);
    }
    assert_in_range(limit, 1000, 60000);
}

static void partitions_are_grouped_by_topic(void **state)
{
    (void)state;
    struct rw_arena a = {0};
    const struct rw_alter_partition_reassignments_request *m =
        rw_build_move(&a, list, 3, false, 1).body;
    assert_int_equal(m->n_topics, 2);
    assert_int_equal(m->topics[0].n_partitions, 2);
    assert_int_equal(m->topics[0].partitions[0].n_replicas, 2);
    assert_int_equal(m->topics[0].partitions[1].n_replicas, -1);
    assert_true(rw_str_is(m->topics[1].name, "b"));
    assert_int_equal(m->topics[1].partitions->partition_index, 6);
    rw_arena_deinit(&a);
}

static void an_election_of_no_partitions_is_not_one_of_all(void **state)
{
    (void)state;
    struct rw_arena a = {0};
    const struct rw_elect_leaders_request *none = rw_build_elect(&a, NULL, 0, true, 1).body;
    const struct rw_elect_leaders_request *all = rw_build_elect(&a, NULL, -1, true, 1).body;
    assert_int_equal(none->n_topic_partitions, 0);
    assert_int_equal(all->n_topic_partitions, -1);
    rw_arena_deinit(&a);
}

static void giving_up_deletes_nothing_at_another_broker(void **state)
{
    (void)state;
    struct rw_arena a = {0};
    const struct rw_delete_records_request *m = rw_build_give_up(&a, *list, 43).body;
    assert_int_equal(m->topics->partitions->offset, 0);
    assert_int_equal(m->topics->partitions->damage_from, 40);
    assert_int_equal(m->topics->partitions->damage_below, 43);
    rw_arena_deinit(&a);
}

static void changes_are_grouped_by_resource(void **state)
{
    (void)state;
    struct rw_arena a = {0};
    const struct rw_setting_change changes[] = {
        rw_setting_becomes(RW_OF_TOPIC("x"), rw_str("empty"), rw_str("")),
        rw_setting_becomes(RW_OF_TOPIC("x"), rw_str("gone"), RW_STR_NULL),
        rw_setting_becomes(RW_OF_GROUP("x"), rw_str("set"), rw_str("1"))};
    const struct rw_admin_request r = rw_build_alter_settings(&a, changes, 3, false);
    const struct rw_incremental_alter_configs_request *m = r.body;
    assert_int_equal(r.n_outcomes, 2);
    assert_int_equal(m->resources[0].n_configs, 2);
    assert_int_equal(m->resources[0].configs[0].config_operation, 0);
    assert_int_equal(m->resources[0].configs[1].config_operation, 1);
    assert_int_equal(m->resources[1].resource_type, 32);
    rw_arena_deinit(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_is_whole_or_has_no_body),
        cmocka_unit_test(partitions_are_grouped_by_topic),
        cmocka_unit_test(an_election_of_no_partitions_is_not_one_of_all),
        cmocka_unit_test(giving_up_deletes_nothing_at_another_broker),
        cmocka_unit_test(changes_are_grouped_by_resource),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
