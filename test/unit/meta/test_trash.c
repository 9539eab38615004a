/* The trash in the image and in snapshots, and when topics leave it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "meta/trash.h"
#include "rig.h"

enum { DELETED_MS = 5000, DELAY_MS = 1000 };

static int fixed_delay(void *arg, const struct rw_meta_topic *t, int64_t *ret_ms)
{
    (void)arg;
    (void)t;
    *ret_ms = DELAY_MS;
    return RW_OK;
}

static void register_broker(struct rig *r, int32_t id, bool has_trash)
{
    static struct rw_register_broker_record_feature feature;
    struct rw_register_broker_record *b = rw_meta_add(&r->list, RW_REGISTER_BROKER_RECORD);
    feature = (struct rw_register_broker_record_feature){RW_STR_LIT(RW_TRASH_FEATURE), 0, 1};
    b->broker_id = id;
    b->fenced = false;
    b->features = &feature;
    b->n_features = has_trash;
    assert_int_equal(rig_commit(r), RW_OK);
}

static struct rig *begin(void **state)
{
    struct rig *r = *state;
    r->policy.deletion_delay_ms = fixed_delay;
    r->policy.wall_ms = DELETED_MS;
    register_broker(r, 1, true);
    return r;
}

static struct rw_uuid create_and_delete(struct rig *r, const char *name)
{
    struct rw_str text = rw_str(name);
    struct rw_delete_topics_response out;
    assert_int_equal(rig_create(r, name, 2, 1), 0);
    const struct rw_uuid id = rw_meta_topic(&r->meta, text)->id;
    const struct rw_delete_topics_request in = {.n_topic_names = 1, .topic_names = &text};
    rw_delete_topics_response_init(&out);
    assert_int_equal(rw_decide_delete_topics(&r->meta, &r->policy, &in, &out, &r->list), RW_OK);
    assert_int_equal(rig_commit(r), RW_OK);
    return id;
}

static int64_t expire(struct rig *r, int64_t now_ms, int64_t age_ms)
{
    int64_t wait_ms = 0;
    assert_int_equal(rw_decide_trash_expiry(&r->meta, now_ms, age_ms, &r->list, &wait_ms), RW_OK);
    assert_int_equal(rig_commit(r), RW_OK);
    return wait_ms;
}

static void a_snapshot_keeps_namesakes_apart(void **state)
{
    struct rig *r = begin(state), copy;
    const struct rw_uuid first = create_and_delete(r, "t"), second = create_and_delete(r, "t");
    assert_int_equal(rig_create(r, "t", 1, 1), 0);
    rig_init(&copy);
    assert_int_equal(rw_meta_snapshot(&r->meta, &copy.list), RW_OK);
    assert_int_equal(rig_commit(&copy), RW_OK);
    assert_int_equal(copy.meta.n_partitions, 1);
    assert_int_equal(rw_meta_trashed(&copy.meta, first)->n_partitions, 2);
    assert_int_equal(rw_meta_trashed(&copy.meta, second)->trash.erase_ms, DELETED_MS + DELAY_MS);
    assert_false(rw_meta_was_removed(&copy.meta, first));
    rig_deinit(&copy);
}

static void a_topic_is_due_by_either_clock(void **state)
{
    struct rig *r = begin(state);
    const struct rw_uuid id = create_and_delete(r, "t");
    assert_int_equal(expire(r, DELETED_MS + DELAY_MS - 1, 0), 1);
    assert_int_equal(expire(r, DELETED_MS + DELAY_MS, 0), INT64_MAX);
    assert_true(rw_meta_was_removed(&r->meta, id));
    create_and_delete(r, "t");
    assert_int_equal(expire(r, 0, DELAY_MS - 2), 2);
    assert_int_equal(expire(r, 0, DELAY_MS), INT64_MAX);
    assert_int_equal(r->meta.trash.n, 0);
}

static void the_oldest_goes_beyond_the_limit(void **state)
{
    struct rig *r = begin(state);
    const struct rw_uuid oldest = create_and_delete(r, "t");
    r->policy.wall_ms++;
    for (int i = 0; i < RW_TRASH_TOPICS_MAX; i++)
        create_and_delete(r, "t");
    expire(r, DELETED_MS, 0);
    assert_int_equal(r->meta.trash.n, RW_TRASH_TOPICS_MAX);
    assert_true(rw_meta_was_removed(&r->meta, oldest));
}

static void a_broker_without_a_trash_ends_it(void **state)
{
    struct rig *r = begin(state);
    const struct rw_uuid before = create_and_delete(r, "t");
    register_broker(r, 2, false);
    assert_true(rw_meta_was_removed(&r->meta, before));
    assert_true(rw_meta_was_removed(&r->meta, create_and_delete(r, "t")));
    assert_int_equal(r->meta.trash.n, 0);
}

static void an_undeleted_topic_has_a_later_epoch_than_its_namesakes(void **state)
{
    struct rig *r = begin(state);
    const struct rw_undelete_topic_request in = {RW_STR_LIT("t"), create_and_delete(r, "t"),
                                                 .new_name = RW_STR_NULL};
    struct rw_undelete_topic_response out;
    const int32_t later =
        rw_meta_trashed(&r->meta, create_and_delete(r, "t"))->partitions->leader_epoch;
    rw_undelete_topic_response_init(&out);
    assert_int_equal(rw_decide_undelete(&r->meta, &r->policy, &in, &out, &r->list), RW_OK);
    assert_int_equal(rig_commit(r), RW_OK);
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&r->meta, in.topic_id);
    assert_int_equal(t->partitions[1].leader, 1);
    assert_int_equal(t->partitions[1].leader_epoch, later + 1);
    assert_int_equal(t->undeleted.epoch, later + 1);
    assert_true(r->meta.has_undeleted);
}

#define T(name) cmocka_unit_test_setup_teardown(name, rig_new, rig_free)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_snapshot_keeps_namesakes_apart), T(a_topic_is_due_by_either_clock),
        T(the_oldest_goes_beyond_the_limit), T(a_broker_without_a_trash_ends_it),
        T(an_undeleted_topic_has_a_later_epoch_than_its_namesakes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
