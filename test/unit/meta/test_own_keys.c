/* Rollway's own keys are stored for all brokers, and seen with their topic or group. */
#include "meta/own_keys.h"
#include "cluster.h"
#include "meta/group_configs.h"
#include "meta/levels.h"

enum { TOPIC = 2, BROKER = 4, GROUP = 32 };

/* NULL deletes. Checks the form in which it is stored. */
static int16_t set_key(struct cluster *c, int8_t type, const char *of, struct rw_str key,
                       const char *value)
{
    struct rw_incremental_alter_configs_request_config config = {key, (int8_t)!value,
                                                                 rw_str(value)};
    struct rw_incremental_alter_configs_request_resource resource = {type, rw_str(of), 1, &config};
    const struct rw_incremental_alter_configs_request in = {.n_resources = 1,
                                                            .resources = &resource};
    struct rw_incremental_alter_configs_response out = {0};
    int rc =
        rw_decide_incremental_alter_configs(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list);
    for (size_t i = 0; i < c->rig.list.n; i++)
        assert_int_equal(((struct rw_config_record *)c->rig.list.items[i].m)->resource_type,
                         BROKER);
    commit(c, rc);
    assert_int_equal(c->rig.meta.n_broker_configs, 0);
    return out.responses->error_code;
}

static void both_names_mean_the_same(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_own_key own = {RW_STR_LIT("rollway.search"), RW_STR_NULL, topic(c)->id};
    const struct rw_str stored = rw_own_key_name(&own, &c->rig.arena);
    assert_int_equal(set_key(c, TOPIC, "t", own.key, "on"), 0);
    assert_int_equal(c->rig.delta.changes[0].kind, RW_META_TOPIC_CONFIGURED);
    assert_true(rw_str_eq(topic(c)->configs[0].name, own.key));
    assert_int_equal(set_key(c, BROKER, "", stored, "bad"), RW_KERR_INVALID_CONFIG);
    assert_int_equal(set_key(c, BROKER, "", stored, "off"), 0);
    assert_true(rw_str_is(topic(c)->configs[0].value, "off"));
    assert_int_equal(set_key(c, BROKER, "", stored, NULL), 0);
    assert_int_equal(topic(c)->n_configs, 0);
}

static void they_and_a_reassignment_outlast_a_snapshot(void **test_state)
{
    struct cluster *c = *test_state;
    struct cluster copy;
    assert_int_equal(set_key(c, TOPIC, "t", RW_STR_LIT("rollway.search"), "on"), 0);
    assert_int_equal(set_key(c, GROUP, "a@topic:b", RW_STR_LIT("rollway.retry.backoff.ms"), "7"),
                     0);
    start(c, 4);
    assert_int_equal(reassign(c, "124"), 0);
    (void)heartbeat(c, 1, true);
    cluster_init(&copy);
    commit(&copy, rw_meta_snapshot(&c->rig.meta, &copy.rig.list));
    assert_string_equal(state(c), state(&copy));
    assert_int_equal(topic(&copy)->n_configs, 1);
    assert_int_equal(rw_meta_group_number(&copy.rig.meta, RW_STR_LIT("a@topic:b"),
                                          "rollway.retry.backoff.ms", 0),
                     7);
    assert_int_equal(copy.rig.meta.n_broker_configs, 0);
    assert_true(broker(&copy, 1)->in_controlled_shutdown && rw_meta_is_active(broker(&copy, 2)));
    assert_true(rw_uuid_eq(topic(&copy)->partitions[0].directories[2], disk_of(c, 4)));
    cluster_deinit(&copy);
}

static void assert_snapshot_keeps_untiered_at(struct cluster *c)
{
    struct cluster copy;
    ((struct rw_meta_topic *)(uintptr_t)topic(c))->untiered_at = 60;
    cluster_init(&copy);
    commit(&copy, rw_meta_snapshot(&c->rig.meta, &copy.rig.list));
    assert_int_equal(topic(&copy)->untiered_at, 60);
    assert_int_equal(topic(&copy)->n_configs, topic(c)->n_configs);
    cluster_deinit(&copy);
}

static void a_snapshot_tells_when_tiering_was_switched_off(void **test_state)
{
    struct cluster *c = *test_state;
    c->rig.meta.level = RW_LEVEL_COLD;
    assert_snapshot_keeps_untiered_at(c);
}

static void it_does_at_any_level_if_tiering_is_on_again(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_meta_resource of = {TOPIC, RW_STR_LIT("t"), topic(c)->id};
    c->rig.meta.level = 0;
    commit(c, rw_meta_add_config(&c->rig.list, &of, RW_STR_LIT("remote.storage.enable"),
                                 RW_STR_LIT("true")));
    assert_snapshot_keeps_untiered_at(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(three_brokers, both_names_mean_the_same),
        WITH(three_brokers, they_and_a_reassignment_outlast_a_snapshot),
        WITH(three_brokers, a_snapshot_tells_when_tiering_was_switched_off),
        WITH(three_brokers, it_does_at_any_level_if_tiering_is_on_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
