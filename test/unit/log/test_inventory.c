/* What a data directory says of its logs, and the verdicts on them. */
#include "log_test.h"

#include "base/assert.h"
#include "log/datadir/inventory.h"
#include "sim/disk.h"

static void store_start(struct log_test *t, int64_t start)
{
    struct rw_offset_table lines = {0};
    assert_int_equal(rw_offset_table_add(&lines, "t", 0, start), RW_OK);
    assert_int_equal(rw_offset_table_store(&t->env, "/data", RW_CHECKPOINT_LOG_START, &lines),
                     RW_OK);
    rw_offset_table_deinit(&lines);
}

static int64_t start_in(struct rw_inventory *inv)
{
    struct rw_log_facts facts = {0};
    assert_int_equal(rw_inventory_look_up(inv, "t-0", &facts), RW_OK);
    return facts.start;
}

static void a_file_is_read_again_only_when_it_was_replaced(void **state)
{
    (void)state;
    struct log_test t;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(t.env.vfs->ops->mkdir(t.env.vfs, "/data"), RW_OK);
    struct rw_inventory inv = {.env = &t.env, .dir = "/data"};
    assert_int_equal(start_in(&inv), -1);
    store_start(&t, 5);
    assert_int_equal(start_in(&inv), 5);
    rw_inventory_deinit(&inv);
    assert_int_equal(start_in(&inv), -1); /* another read would have brought it back */
    store_start(&t, 6);
    assert_int_equal(start_in(&inv), 6);
    rw_sim_disk_lose(t.disk, "/data/" RW_START_NAME);
    assert_int_equal(start_in(&inv), 6);
    assert_int_equal(inv.items[RW_ITEM_STARTS].state, RW_ITEM_ABSENT);
    assert_false(rw_inventory_lacks_starts(&inv));
    rw_inventory_deinit(&inv);
    log_test_deinit(&t);
}

static const struct {
    struct rw_log_facts facts;
    struct rw_log_found found;
    enum rw_log_verdict_kind kind;
} cases[] = {
    {{.recovery_point = 5}, {.end = 5}, RW_LOG_IS_WHOLE},
    {{.recovery_point = 5}, {.end = 4}, RW_LOG_IS_SHORT},
    {{.recovery_point = 5}, {.end = 5, .has_bad_tail = true}, RW_LOG_IS_TORN},
    {{.recovery_point = 5}, {.end = 4, .has_bad_tail = true}, RW_LOG_IS_DAMAGED},
    {{.recovery_point = 5}, {.end = 9, .has_bad_batches = true}, RW_LOG_IS_DAMAGED},
    {{.journal_end = 5}, {.end = 4, .has_bad_tail = true}, RW_LOG_IS_SHORT},
    {{.closed_end = 5}, {.end = 4}, RW_LOG_IS_SHORT},
    {{.closed_end = 5}, {.end = 6}, RW_LOG_IS_WHOLE},
    {{.summary_end = 5}, {.end = 4}, RW_LOG_IS_WHOLE},
    {{.recovery_point = -1, .high_watermark = 5}, {.end = 4}, RW_LOG_IS_WHOLE},
    {{.recovery_point = -1, .high_watermark = 5, .is_stopped = true}, {.end = 4}, RW_LOG_IS_SHORT},
    {{.recovery_point = 0}, {.is_absent = true}, RW_LOG_IS_WHOLE},
    {{.high_watermark = 5}, {.is_absent = true}, RW_LOG_IS_MISSING},
    {{.high_watermark = 5}, {.is_absent = true, .may_have_namesake = true}, RW_LOG_IS_UNKNOWN},
    {{.summary_end = 5}, {.is_absent = true, .may_have_namesake = true}, RW_LOG_IS_MISSING},
    {{.recovery_point = 5, .are_summaries_whole = true}, {.is_absent = true}, RW_LOG_IS_WHOLE},
    {{.summary_end = 5}, {.is_absent = true, .claim = RW_CLAIM_NOT_HERE}, RW_LOG_IS_WHOLE},
    {{.recovery_point = 5}, {.is_absent = true, .claim = RW_CLAIM_UNREADABLE}, RW_LOG_IS_MISSING},
    {{.recovery_point = 5}, {.is_absent = true, .claim = RW_CLAIM_NO_METADATA}, RW_LOG_IS_UNKNOWN},
    {{.recovery_point = 5, .is_stopped = true},
     {.is_absent = true, .claim = RW_CLAIM_NO_METADATA},
     RW_LOG_IS_MISSING},
};

static void each_rule_gives_its_verdict(void **state)
{
    (void)state;
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        const struct rw_log_verdict verdict = rw_log_judge(&cases[i].facts, &cases[i].found);
        if (verdict.kind != cases[i].kind)
            fail_msg("case %zu: %s", i, verdict.reason);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_read_again_only_when_it_was_replaced),
        cmocka_unit_test(each_rule_gives_its_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
