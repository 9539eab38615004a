/* What the name of a deleted topic keeps, in the image and in its snapshots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>
#include "cluster.h"
#include "meta/deleted.h"
#include "meta/masking.h"
#include "wire/settings.h"

static void delete_topic(struct cluster *c, const char *name)
{
    struct rw_remove_topic_record *r = rw_meta_add(&c->rig.list, RW_REMOVE_TOPIC_RECORD);
    r->topic_id = rw_meta_topic(&c->rig.meta, rw_str(name))->id;
    commit(c, RW_OK);
}

static void mask(struct cluster *c)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, RW_STR_LIT("t"), topic(c)->id};
    commit(c, rw_meta_add_config(&c->rig.list, &of, RW_STR_LIT(RW_MASK_FIELDS_KEY),
                                 RW_STR_LIT("password")));
}

static void epochs_begin_above_those_of_every_namesake(void **test_state)
{
    struct cluster *c = *test_state, copy;
    crash(c, 1);
    const int32_t last = topic(c)->partitions[0].leader_epoch;
    assert_true(last > 0);
    delete_topic(c, "t");
    cluster_init(&copy);
    commit(&copy, rw_meta_snapshot(&c->rig.meta, &copy.rig.list));
    assert_int_equal(copy.rig.meta.n_deleted, 1);
    copy.rig.policy.new_id = c->rig.policy.new_id;
    copy.rig.policy.arg = &c->rig;
    for (int32_t round = 1; round <= 2; round++) {
        assert_int_equal(rig_create(&copy.rig, "t", 2, 1), 0);
        assert_int_equal(topic(&copy)->partitions[1].leader_epoch, last + round);
        delete_topic(&copy, "t");
    }
    assert_int_equal(rig_create(&copy.rig, "u", 1, 1), 0);
    assert_int_equal(rw_meta_topic(&copy.rig.meta, RW_STR_LIT("u"))->partitions[0].leader_epoch, 0);
    cluster_deinit(&copy);
}

static void a_name_that_had_masks_outlasts_all_others(void **test_state)
{
    struct cluster *c = *test_state, copy;
    char name[16];
    mask(c);
    delete_topic(c, "t");
    for (int i = 0; i <= RW_DELETED_KEPT; i++) {
        (void)snprintf(name, sizeof(name), "n%d", i);
        assert_int_equal(rig_create(&c->rig, name, 1, 1), 0);
        delete_topic(c, name);
    }
    cluster_init(&copy);
    commit(&copy, rw_meta_snapshot(&c->rig.meta, &copy.rig.list));
    assert_true(rw_meta_deleted(&copy.rig.meta, RW_STR_LIT("t"))->had_masks);
    assert_null(rw_meta_deleted(&copy.rig.meta, RW_STR_LIT("n0")));
    assert_false(rw_meta_deleted(&copy.rig.meta, RW_STR_LIT("n1"))->had_masks);
    cluster_deinit(&copy);

    assert_int_equal(rig_create(&c->rig, "t", 1, 1), 0);
    delete_topic(c, "t");
    assert_false(rw_meta_deleted(&c->rig.meta, RW_STR_LIT("t"))->had_masks);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(epochs_begin_above_those_of_every_namesake, three_brokers,
                                        end_cluster),
        cmocka_unit_test_setup_teardown(a_name_that_had_masks_outlasts_all_others, three_brokers,
                                        end_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
