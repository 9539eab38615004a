/* Rollway's own feature level: when it is raised, and whom it keeps out. */
#include "cluster.h"
#include "meta/too_old.h"

static struct rw_broker_registration_request with_level(struct cluster *c, int32_t id,
                                                        int16_t level)
{
    struct rw_broker_registration_request in = registration(c, id);
    struct rw_broker_registration_request_feature *features =
        rw_arena_array(&c->rig.arena, (size_t)in.n_features + 2, sizeof(*features));
    memcpy(features, in.features, (size_t)in.n_features * sizeof(*features));
    features[in.n_features++] =
        (struct rw_broker_registration_request_feature){RW_STR_LIT(RW_SESSION_FEATURE), 0, 1500};
    if (level > 0)
        features[in.n_features++] =
            (struct rw_broker_registration_request_feature){RW_STR_LIT(RW_OWN_FEATURE), 0, level};
    in.features = features;
    in.replaced_epoch = broker(c, id) ? broker(c, id)->epoch : -1;
    return in;
}

static void upgrade(struct cluster *c, int32_t id)
{
    crash(c, id);
    assert_int_equal(register_with(c, with_level(c, id, RW_LEVEL_LATEST)), 0);
}

static int16_t review(struct cluster *c)
{
    commit(c, rw_decide_level(&c->rig.meta, &c->rig.policy, &c->rig.list));
    return rw_meta_level(&c->rig.meta);
}

/* The words of the refusal; "": there is none. */
static const char *update(struct cluster *c, int16_t level, bool validate_only)
{
    struct rw_update_features_request_feature_update one = {.feature = RW_STR_LIT(RW_OWN_FEATURE),
                                                            .max_version_level = level};
    const struct rw_update_features_request in = {
        .n_feature_updates = 1, .feature_updates = &one, .validate_only = validate_only};
    struct rw_update_features_response out = {0};
    commit(c, rw_decide_update_features(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
    return out.error_code ? out.error_message.p : "";
}

static void the_level_waits_for_every_broker_and_voter(void **test_state)
{
    struct cluster *c = *test_state;
    const int32_t voters[] = {CONTROLLER, 1, 101};
    c->rig.policy.voters = voters;
    c->rig.policy.n_voters = 3;
    upgrade(c, 1);
    upgrade(c, 2);
    crash(c, 3);
    assert_int_equal(review(c), 0);
    assert_non_null(strstr(update(c, RW_LEVEL_LATEST, false), "node 3"));
    upgrade(c, 3);
    assert_int_equal(review(c), 0);
    assert_non_null(strstr(update(c, RW_LEVEL_LATEST, false), "node 101"));
    c->rig.policy.n_voters = 2;
    assert_int_equal(review(c), RW_LEVEL_LATEST);
    assert_int_equal(rw_meta_feature(&c->rig.meta, RW_OWN_FEATURE), RW_LEVEL_LATEST);
    assert_null(rw_meta_broker_configs(&c->rig.meta, RW_META_ALL_BROKERS));
    (void)review(c);
    assert_int_equal(c->written, 0);
}

static void an_operator_raises_it_and_cannot_lower_it(void **test_state)
{
    struct cluster *c = *test_state;
    for (int32_t id = 1; id <= 3; id++)
        upgrade(c, id);
    assert_non_null(strstr(update(c, RW_LEVEL_LATEST + 1, false), "no such level"));
    assert_string_equal(update(c, RW_LEVEL_LATEST, true), "");
    assert_int_equal(rw_meta_level(&c->rig.meta), 0);
    assert_string_equal(update(c, RW_LEVEL_LATEST, false), "");
    assert_non_null(strstr(update(c, 0, false), "cannot be lowered"));
    assert_int_equal(rw_meta_level(&c->rig.meta), RW_LEVEL_LATEST);
}

static void it_keeps_older_programs_out_and_lets_apache_kafka_in(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(register_with(c, with_level(c, 4, 0)), 0);
    commit(c, rw_meta_add_level(&c->rig.list, RW_LEVEL_LATEST));
    assert_int_equal(register_with(c, with_level(c, 5, 0)), RW_KERR_UNSUPPORTED_VERSION);
    assert_int_equal(register_with(c, registration(c, 6)), 0);
}

static void a_broker_before_0_6_0_cannot_register_at_any_level(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_broker_registration_request old = with_level(c, 4, RW_LEVEL_LATEST);
    old.replaced_epoch = 0;
    assert_int_equal(register_with(c, old), RW_KERR_UNSUPPORTED_VERSION);
    assert_null(broker(c, 4));
    assert_int_equal(register_with(c, with_level(c, 4, RW_LEVEL_LATEST)), 0);
    assert_int_equal(register_with(c, registration(c, 5)), 0); /* as Apache Kafka */
}

static void a_running_broker_before_0_6_0_is_told_from_apache_kafka(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_broker_heartbeat_request heartbeat;
    struct rw_describe_cluster_response description;
    rw_broker_heartbeat_request_init(&heartbeat);
    rw_describe_cluster_response_init(&description);
    struct rw_broker_registration_request kafka = registration(c, 4);
    for (int32_t i = 0; i < kafka.n_features; i++)
        kafka.features[i].max_supported_version++;
    assert_int_equal(register_with(c, kafka), 0);
    upgrade(c, 1);
    assert_false(rw_heartbeat_is_too_old(broker(c, 4), &heartbeat));
    assert_false(rw_description_is_too_old(broker(c, 4), &description));
    assert_true(rw_heartbeat_is_too_old(broker(c, 1), &heartbeat));
    assert_true(rw_description_is_too_old(broker(c, 1), &description));
    heartbeat.drained_id = description.http_port = 0;
    assert_false(rw_heartbeat_is_too_old(broker(c, 1), &heartbeat));
    assert_false(rw_description_is_too_old(broker(c, 1), &description));
}

static void a_snapshot_has_it_in_a_record_that_apache_kafka_takes(void **test_state)
{
    struct cluster *c = *test_state;
    struct rig copy;
    commit(c, rw_meta_add_level(&c->rig.list, RW_LEVEL_LATEST));
    rig_init(&copy);
    assert_int_equal(rw_meta_snapshot(&c->rig.meta, &copy.list), RW_OK);
    assert_int_equal(rig_commit(&copy), RW_OK);
    assert_int_equal(rw_meta_level(&copy.meta), RW_LEVEL_LATEST);
    for (size_t i = 0; i < copy.meta.n_features; i++)
        assert_string_not_equal(copy.meta.features[i].name, RW_OWN_FEATURE);
    rig_deinit(&copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(three_brokers, the_level_waits_for_every_broker_and_voter),
        WITH(three_brokers, an_operator_raises_it_and_cannot_lower_it),
        WITH(three_brokers, it_keeps_older_programs_out_and_lets_apache_kafka_in),
        WITH(three_brokers, a_broker_before_0_6_0_cannot_register_at_any_level),
        WITH(three_brokers, a_running_broker_before_0_6_0_is_told_from_apache_kafka),
        WITH(three_brokers, a_snapshot_has_it_in_a_record_that_apache_kafka_takes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
