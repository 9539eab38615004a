/* What Apache Kafka left in the metadata log: what is applied, what is kept for it, and what
 * follows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>
#include "meta/kafka_only_records.h"
#include "meta/replay.h"
#include "meta/takeover.h"
#include "rig.h"

enum { ME = 1 };

/* Replays what is in the list, as from the log. */
static int replay(struct rig *r)
{
    int rc = RW_OK;
    for (size_t i = 0; i < r->list.n && rc == RW_OK; i++) {
        struct rw_buf bytes;
        rw_buf_init(&bytes);
        assert_int_equal(rw_meta_record_encode(&r->list.items[i], &bytes), RW_OK);
        rc = rw_meta_replay(&r->meta, rw_slice(bytes.p, bytes.n), &r->arena, NULL);
        rw_buf_deinit(&bytes);
    }
    r->list.n = 0;
    return rc;
}

static void add_broker(struct rig *r, int32_t id, int64_t epoch, bool fenced)
{
    struct rw_register_broker_record *b = rw_meta_add(&r->list, RW_REGISTER_BROKER_RECORD);
    b->broker_id = id;
    b->broker_epoch = epoch;
    b->incarnation_id.b[0] = (uint8_t)(id + epoch);
    b->fenced = fenced;
}

static void add_topic(struct rig *r, const char *name, uint8_t id)
{
    struct rw_topic_record *t = rw_meta_add(&r->list, RW_TOPIC_RECORD);
    t->name = rw_str(name);
    t->topic_id.b[0] = id;
}

static void add_partition(struct rig *r, uint8_t topic, int32_t replica, int32_t leader)
{
    struct rw_partition_record *p = rw_meta_add(&r->list, RW_PARTITION_RECORD);
    int32_t *replicas = rw_arena_array(&r->arena, 1, sizeof(*replicas));
    *replicas = replica;
    p->partition_id = 0;
    p->topic_id.b[0] = topic;
    p->replicas = p->isr = replicas;
    p->n_replicas = p->n_isr = 1;
    p->leader = leader;
    p->leader_epoch = 5;
}

static const struct rw_meta_partition *partition(const struct rig *r, const char *topic)
{
    return &rw_meta_topic(&r->meta, rw_str(topic))->partitions[0];
}

/* The bytes of a record that has no schema here. */
static int replay_raw(struct rig *r, uint8_t type, uint8_t version, const char *fields, size_t n)
{
    uint8_t bytes[64] = {1, type, version};
    memcpy(bytes + 3, fields, n);
    return rw_meta_replay(&r->meta, rw_slice(bytes, n + 3), &r->arena, NULL);
}

/* Stopped, Kafka leaves no leader; killed, itself. Both lead to us, and only what has to change is
 * written. */
static void leads_what_has_no_leader(void **state)
{
    struct rig *r = *state;
    add_broker(r, ME, 7, true);
    add_topic(r, "stopped", 1);
    add_partition(r, 1, ME, -1);
    add_topic(r, "killed", 2);
    add_partition(r, 2, ME, ME);
    assert_int_equal(replay(r), RW_OK);
    assert_true(rw_meta_is_kafkas(&r->meta, ME));
    assert_int_equal(rw_takeover_check(&r->meta, ME, NULL), RW_OK);
    assert_int_equal(rw_decide_take_over(&r->meta, ME, &r->list), RW_OK);
    assert_int_equal(r->list.n, 1);
    /* As a version without clusters registered after a crash. */
    struct rw_register_broker_record *old = rw_meta_add(&r->list, RW_REGISTER_BROKER_RECORD);
    old->broker_id = ME;
    old->broker_epoch = 8;
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(partition(r, "stopped")->leader, ME);
    assert_int_equal(partition(r, "stopped")->isr[0], ME);
    assert_true(partition(r, "stopped")->leader_epoch > 5);
    assert_int_equal(partition(r, "killed")->leader_epoch, 6);
    assert_false(rw_meta_is_kafkas(&r->meta, ME));
    assert_int_equal(rw_decide_take_over(&r->meta, ME, &r->list), RW_OK);
    assert_int_equal(r->list.n, 0);
}

/* Kafka 4 stops with its replicas eligible, not in sync. Who leads is in sync, and must not be
 * both. */
static void eligible_replicas_are_forgotten_with_the_new_leader(void **state)
{
    struct rig *r = *state;
    int32_t me = ME;
    add_broker(r, ME, 7, true);
    for (uint8_t id = 1; id <= 2; id++) {
        add_topic(r, id == 1 ? "eligible" : "plain", id);
        add_partition(r, id, ME, ME);
    }
    assert_int_equal(replay(r), RW_OK);
    for (uint8_t id = 1; id <= 2; id++) {
        struct rw_partition_change_record *c = rw_meta_add(&r->list, RW_PARTITION_CHANGE_RECORD);
        c->topic_id.b[0] = id;
        c->partition_id = 0;
        c->leader = -1;
        if (id == 1) {
            c->eligible_leader_replicas = &me;
            c->n_eligible_leader_replicas = 1;
        }
    }
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(rw_decide_take_over(&r->meta, ME, &r->list), RW_OK);
    assert_int_equal(r->list.n, 2);
    for (size_t i = 0; i < 2; i++) {
        const struct rw_partition_change_record *c = r->list.items[i].m;
        bool was_eligible = c->topic_id.b[0] == 1;
        assert_int_equal(c->n_eligible_leader_replicas, was_eligible ? 0 : -1);
        assert_int_equal(c->n_last_known_elr, was_eligible ? 0 : -1);
    }
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(partition(r, "eligible")->n_eligible, 0);
}

/* Kafka writes every new leader itself: its registrations elect nobody. */
static void registrations_of_kafka_change_no_epoch(void **state)
{
    struct rig *r = *state;
    add_broker(r, ME, 7, true);
    add_topic(r, "t", 1);
    add_partition(r, 1, ME, ME);
    add_broker(r, ME, 9, true);
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(partition(r, "t")->leader_epoch, 5);
}

static void other_brokers(void **state)
{
    struct rig *r = *state;
    struct rw_err err;
    add_broker(r, 2, 7, true);
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(rw_takeover_check(&r->meta, ME, &err), RW_E_INVAL);
    assert_non_null(strstr(err.text, "controller"));
    add_broker(r, ME, 8, true);
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(rw_takeover_check(&r->meta, ME, &err), RW_OK); /* fenced, and holds nothing */

    struct rw_broker_registration_change_record *c =
        rw_meta_add(&r->list, RW_BROKER_REGISTRATION_CHANGE_RECORD);
    c->broker_id = 2;
    c->broker_epoch = 7;
    c->fenced = -1;
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(rw_takeover_check(&r->meta, ME, &err), RW_E_INVAL);
    assert_non_null(strstr(err.text, "broker 2 is at work"));
    add_topic(r, "t", 1);
    add_partition(r, 1, 2, -1);
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(rw_takeover_check(&r->meta, ME, &err), RW_E_INVAL);
    assert_non_null(strstr(err.text, "1 of its 1 partitions have replicas on other brokers"));
}

static void fenced_brokers_without_replicas_are_forgotten(void **state)
{
    struct rig *r = *state;
    add_broker(r, ME, 7, true);
    add_broker(r, 2, 8, true);
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(rw_decide_take_over(&r->meta, ME, &r->list), RW_OK);
    assert_int_equal(replay(r), RW_OK);
    assert_null(rw_meta_broker(&r->meta, 2));
    assert_non_null(rw_meta_broker(&r->meta, ME));
}

/* What is between begin and end counts with the end, and not at all without. */
static void transactions(void **state)
{
    struct rig *r = *state;
    (void)rw_meta_add(&r->list, RW_BEGIN_TRANSACTION_RECORD);
    add_topic(r, "a", 1);
    assert_int_equal(replay(r), RW_OK);
    assert_null(rw_meta_topic(&r->meta, RW_STR_LIT("a")));
    (void)rw_meta_add(&r->list, RW_END_TRANSACTION_RECORD);
    (void)rw_meta_add(&r->list, RW_BEGIN_TRANSACTION_RECORD);
    add_topic(r, "b", 2);
    (void)rw_meta_add(&r->list, RW_ABORT_TRANSACTION_RECORD);
    (void)rw_meta_add(&r->list, RW_BEGIN_TRANSACTION_RECORD);
    add_topic(r, "c", 3);
    assert_int_equal(replay(r), RW_OK);
    assert_non_null(rw_meta_topic(&r->meta, RW_STR_LIT("a")));
    assert_null(rw_meta_topic(&r->meta, RW_STR_LIT("b")));
    /* Nobody will end the last one: what we write must not be taken for a part of it. */
    assert_int_equal(rw_decide_take_over(&r->meta, ME, &r->list), RW_OK);
    add_topic(r, "d", 4);
    assert_int_equal(replay(r), RW_OK);
    assert_null(rw_meta_topic(&r->meta, RW_STR_LIT("c")));
    assert_non_null(rw_meta_topic(&r->meta, RW_STR_LIT("d")));
}

static void add_acl(struct rig *r, int16_t type, uint8_t id)
{
    if (type == RW_ACCESS_CONTROL_ENTRY_RECORD) {
        struct rw_access_control_entry_record *a = rw_meta_add(&r->list, type);
        a->id.b[0] = id;
        a->resource_name = a->principal = a->host = RW_STR_LIT("x");
    } else {
        struct rw_remove_access_control_entry_record *a = rw_meta_add(&r->list, type);
        a->id.b[0] = id;
    }
}

static void add_level(struct rig *r, const char *name, int16_t level)
{
    struct rw_feature_level_record *f = rw_meta_add(&r->list, RW_FEATURE_LEVEL_RECORD);
    f->name = rw_str(name);
    f->feature_level = level;
}

/* Once through a snapshot: the same is in the new image. */
static void through_a_snapshot(struct rig *r)
{
    struct rw_meta other;
    r->list.n = 0;
    assert_int_equal(rw_meta_snapshot(&r->meta, &r->list), RW_OK);
    other = r->meta;
    rw_meta_init(&r->meta);
    assert_int_equal(replay(r), RW_OK);
    rw_meta_deinit(&other);
}

static void what_is_not_served_is_kept(void **state)
{
    struct rig *r = *state;
    add_level(r, "metadata.version", 20);
    add_level(r, "metadata.version", 21);
    add_level(r, "group.version", 1);
    add_acl(r, RW_ACCESS_CONTROL_ENTRY_RECORD, 1);
    add_acl(r, RW_ACCESS_CONTROL_ENTRY_RECORD, 2);
    add_acl(r, RW_REMOVE_ACCESS_CONTROL_ENTRY_RECORD, 1);
    struct rw_user_scram_credential_record *u =
        rw_meta_add(&r->list, RW_USER_SCRAM_CREDENTIAL_RECORD);
    u->name = RW_STR_LIT("ann");
    u->mechanism = 1;
    struct rw_config_record *c = rw_meta_add(&r->list, RW_CONFIG_RECORD);
    c->resource_type = 16; /* client metrics */
    c->resource_name = c->name = c->value = RW_STR_LIT("m");
    assert_int_equal(replay(r), RW_OK);
    assert_int_equal(replay_raw(r, 77, 0, "later", 5), RW_OK);
    assert_int_equal(replay_raw(r, 20, 0, "", 1), RW_OK); /* NoOp */
    for (int i = 0; i < 2; i++) {
        struct rw_meta_unserved s = rw_meta_unserved(&r->meta);
        assert_int_equal(r->meta.n_kept, 2);
        assert_int_equal(s.acls, 1);
        assert_int_equal(s.users, 1);
        assert_int_equal(s.unknown, 1);
        assert_int_equal(rw_meta_feature(&r->meta, "metadata.version"), 21);
        through_a_snapshot(r);
    }
}

static void a_later_version_of_what_matters_is_named(void **state)
{
    struct rig *r = *state;
    assert_int_equal(replay_raw(r, RW_PARTITION_RECORD, 9, "", 0), RW_E_UNSUPPORTED);
    assert_int_equal(r->meta.foreign.type, RW_PARTITION_RECORD);
    assert_int_equal(r->meta.foreign.version, 9);
    r->meta.is_shared = true;
    assert_int_equal(replay_raw(r, 77, 0, "later", 5), RW_E_UNSUPPORTED);
    struct rw_err err;
    assert_int_equal(rw_meta_replay_explain(&r->meta, RW_E_UNSUPPORTED, &err), RW_E_UNSUPPORTED);
    assert_non_null(strstr(err.text, "type 77"));
    assert_int_equal(replay_raw(r, RW_USER_SCRAM_CREDENTIAL_RECORD, 0, "\x09x", 2), RW_E_SHORT);
}

/* Kafka must find a topic before its deletion; we find the deletion alone. */
static void deletions_in_a_snapshot(void **state)
{
    struct rig *r = *state;
    struct rw_uuid id = {{4}};
    add_topic(r, "t", 4);
    struct rw_remove_topic_record *gone = rw_meta_add(&r->list, RW_REMOVE_TOPIC_RECORD);
    gone->topic_id = id;
    assert_int_equal(replay(r), RW_OK);
    through_a_snapshot(r);
    assert_true(rw_meta_was_removed(&r->meta, id));
    assert_int_equal(r->meta.by_id.n, 0);
    assert_int_equal(rw_meta_snapshot(&r->meta, &r->list), RW_OK);
    assert_int_equal(r->list.n, 2);
    assert_int_equal(r->list.items[0].type, RW_TOPIC_RECORD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(leads_what_has_no_leader, rig_new, rig_free),
        cmocka_unit_test_setup_teardown(eligible_replicas_are_forgotten_with_the_new_leader,
                                        rig_new, rig_free),
        cmocka_unit_test_setup_teardown(registrations_of_kafka_change_no_epoch, rig_new, rig_free),
        cmocka_unit_test_setup_teardown(other_brokers, rig_new, rig_free),
        cmocka_unit_test_setup_teardown(fenced_brokers_without_replicas_are_forgotten, rig_new,
                                        rig_free),
        cmocka_unit_test_setup_teardown(transactions, rig_new, rig_free),
        cmocka_unit_test_setup_teardown(what_is_not_served_is_kept, rig_new, rig_free),
        cmocka_unit_test_setup_teardown(a_later_version_of_what_matters_is_named, rig_new,
                                        rig_free),
        cmocka_unit_test_setup_teardown(deletions_in_a_snapshot, rig_new, rig_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
