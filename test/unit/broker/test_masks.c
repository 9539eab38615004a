/* For how long a shard keeps compiled masks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "broker/metadata/view.h"
#include "broker/route/masks.h"
#include "broker/route/route.h"
#include "meta/masking.h"

static struct rw_masks *masks_of(struct rw_shard *s, uint8_t id, const char *fields)
{
    char name[] = "t";
    struct rw_pair setting = {rw_str(RW_MASK_FIELDS_KEY), rw_str(fields)};
    const struct rw_meta_topic t = {
        .name = name, .id = {{id}}, .configs = &setting, .n_configs = 1};
    struct rw_masks *masks = NULL;
    assert_int_equal(rw_topic_masks(s, &t, &masks), RW_OK);
    assert_non_null(masks);
    return masks;
}

static void ignore_stop(struct rw_shard *s)
{
    (void)s;
}

/* Those of topic 1. The first are held meanwhile, so that new ones cannot get their address. */
static bool are_kept_after(enum rw_meta_change_kind kind, uint8_t id)
{
    struct rw_view view = {0};
    struct rw_shard s = {.view = &view};
    struct rw_meta_change change = {.kind = kind, .topic_id = {{id}}};
    assert_int_equal(rw_routes_start(&s), RW_OK);
    rw_masks_release(masks_of(&s, 2, "token"));
    struct rw_masks *before = masks_of(&s, 1, "password");
    rw_masks_metadata_changed(&s, &(struct rw_meta_delta){.changes = &change, .n = 1});
    struct rw_masks *after = masks_of(&s, 1, "password");
    const bool are_kept = before == after;
    rw_masks_release(before);
    rw_masks_release(after);
    rw_routes_stop(&s, ignore_stop);
    return are_kept;
}

static void masks_go_with_their_topic_or_its_settings(void **state)
{
    (void)state;
    assert_false(are_kept_after(RW_META_TOPIC_REMOVED, 1));
    assert_false(are_kept_after(RW_META_TOPIC_CONFIGURED, 1));
}

static void other_changes_cost_no_compilation(void **state)
{
    (void)state;
    assert_true(are_kept_after(RW_META_TOPIC_REMOVED, 2));
    assert_true(are_kept_after(RW_META_PARTITION_CHANGED, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(masks_go_with_their_topic_or_its_settings),
        cmocka_unit_test(other_changes_cost_no_compilation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
