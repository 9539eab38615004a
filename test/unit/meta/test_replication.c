/* The default replication factor and minimum ISR. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "cluster.h"
#include "meta/kafka_only_records.h"
#include "meta/replication.h"

static void register_controller(struct cluster *c, int32_t id, bool is_broker)
{
    struct rw_register_controller_record_feature feature = {RW_STR_LIT(RW_BROKER_FEATURE), 0, 1};
    struct rw_register_controller_record *r =
        rw_meta_add(&c->rig.list, RW_REGISTER_CONTROLLER_RECORD);
    struct rw_buf bytes = {0};
    r->controller_id = id;
    r->features = &feature;
    r->n_features = is_broker;
    assert_int_equal(rw_meta_record_encode(&c->rig.list.items[--c->rig.list.n], &bytes), RW_OK);
    assert_int_equal(
        rw_meta_keep(&c->rig.meta, RW_REGISTER_CONTROLLER_RECORD, rw_slice(bytes.p, bytes.n)),
        RW_OK);
    rw_buf_deinit(&bytes);
}

static void a_broker_that_is_down_lowers_nothing(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 3);
    assert_int_equal(rig_create(&c->rig, "u", 1, -1), 0);
    const struct rw_meta_topic *t = rw_meta_topic(&c->rig.meta, RW_STR_LIT("u"));
    assert_int_equal(t->partitions[0].n_replicas, 3);
    assert_int_equal(rw_topic_default_min_isr(t), 2);
    assert_int_equal(t->n_configs, 0);
}

static void nor_does_a_voter_that_is_still_starting(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 1);
    start(c, 2);
    c->rig.policy.node_id = 1;
    c->rig.policy.is_broker = true;
    c->rig.policy.voters = (int32_t[]){1, 2, 3};
    c->rig.policy.n_voters = 3;
    assert_int_equal(rig_create(&c->rig, "t", 1, -1), RW_KERR_INVALID_REPLICATION_FACTOR);
    register_controller(c, 3, true);
    assert_int_equal(rig_create(&c->rig, "t", 1, -1), RW_KERR_INVALID_REPLICATION_FACTOR);
    register_controller(c, 3, false);
    assert_int_equal(rig_create(&c->rig, "t", 1, -1), 0);
    assert_int_equal(topic(c)->partitions[0].n_replicas, 2);
    assert_int_equal(rw_topic_default_min_isr(topic(c)), 1);
}

static void the_minimum_follows_the_replication_factor(void **test_state)
{
    struct cluster *c = *test_state, copy;
    assert_int_equal(reassign(c, "12"), 0);
    assert_int_equal(rw_topic_default_min_isr(topic(c)), 1);
    assert_int_equal(reassign(c, "123"), 0);
    cluster_init(&copy);
    commit(&copy, rw_meta_snapshot(&c->rig.meta, &copy.rig.list));
    assert_int_equal(rw_topic_default_min_isr(topic(&copy)), 2);
    cluster_deinit(&copy);
}

static void a_topic_of_an_earlier_release_keeps_its_minimum_when_it_moves(void **test_state)
{
    struct cluster *c = *test_state;
    commit(c, rw_meta_add_default_min_isr(topic(c), false, &c->rig.list));
    start(c, 4);
    assert_int_equal(reassign(c, "124"), 0);
    assert_int_equal(rw_topic_default_min_isr(topic(c)), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_broker_that_is_down_lowers_nothing, three_brokers,
                                        end_cluster),
        cmocka_unit_test_setup_teardown(nor_does_a_voter_that_is_still_starting, no_brokers,
                                        end_cluster),
        cmocka_unit_test_setup_teardown(the_minimum_follows_the_replication_factor, three_brokers,
                                        end_cluster),
        cmocka_unit_test_setup_teardown(
            a_topic_of_an_earlier_release_keeps_its_minimum_when_it_moves, three_brokers,
            end_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
