#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "base/order.h"
#include "part/sync_policy.h"

enum { SECOND_US = 1000000, WRITE_BYTES_MAX = 256 << 10, METADATA_BYTES = 8 << 10 };

struct disk {
    int64_t latency_us, bytes_per_s, writes_per_s;
    int64_t log_latencies; /* device writes in sequence, for a file that grows */
};

static const struct disk fast = {50, 2000000000, 500000, 1};
static const struct disk byte_capped = {1000, 125000000, 16000, 3};
static const struct disk iops_capped = {1000, 500000000, 500, 3};

/* Of each round. */
struct load {
    int64_t logs, bytes_each;
};

static const struct load lone = {1, 40000}, busy = {12, 80000};

static int64_t round_us(const struct disk *d, enum rw_sync_target target, struct load load)
{
    const bool is_log = target == RW_SYNC_LOG;
    const int64_t bytes =
        load.logs * (load.bytes_each + (is_log ? METADATA_BYTES : load.bytes_each));
    const int64_t writes = bytes / WRITE_BYTES_MAX + (is_log ? 2 * load.logs : 1);
    return d->latency_us * (is_log ? d->log_latencies : 1) +
           rw_max(bytes * SECOND_US / d->bytes_per_s, writes * SECOND_US / d->writes_per_s);
}

/* Runs the load, with durations that vary by a quarter. Returns the journal's share of the time. */
static int64_t journal_percent(struct rw_sync_policy *p, const struct disk *d, struct load load,
                               int64_t seconds)
{
    int64_t all_us = 0, journal_us = 0;
    for (int64_t i = 0; all_us < seconds * SECOND_US; i++) {
        const enum rw_sync_target target =
            rw_sync_choose(p->preferred, load.bytes_each, load.logs == 1);
        const int64_t took_us = round_us(d, target, load) * (75 + i * 37 % 51) / 100;
        rw_sync_policy_note(p, target,
                            (struct rw_sync_round){load.logs * load.bytes_each, took_us});
        all_us += took_us;
        journal_us += target == RW_SYNC_JOURNAL ? took_us : 0;
    }
    return 100 * journal_us / all_us;
}

static int64_t percent_from_start(const struct disk *d, struct load load)
{
    struct rw_sync_policy p = rw_sync_policy_new();
    return journal_percent(&p, d, load, 60);
}

static void a_fast_disk_is_written_once(void **state)
{
    (void)state;
    assert_in_range(percent_from_start(&fast, lone), 0, 1);
    assert_in_range(percent_from_start(&fast, busy), 0, 1);
}

static void a_byte_capped_disk_uses_the_journal_until_it_is_busy(void **state)
{
    (void)state;
    assert_in_range(percent_from_start(&byte_capped, lone), 98, 100);
    assert_in_range(percent_from_start(&byte_capped, busy), 0, 1);
}

static void saving_one_of_two_latencies_is_enough(void **state)
{
    (void)state;
    const struct disk xfs = {4000, 125000000, 16000, 2};
    assert_in_range(percent_from_start(&xfs, (struct load){1, 128000}), 97, 100);
}

static void an_iops_capped_disk_uses_the_journal_also_when_busy(void **state)
{
    (void)state;
    assert_in_range(percent_from_start(&iops_capped, lone), 98, 100);
    assert_in_range(percent_from_start(&iops_capped, busy), 97, 100);
}

static void a_change_of_load_is_followed_within_a_second(void **state)
{
    (void)state;
    struct rw_sync_policy p = rw_sync_policy_new();
    for (int i = 0; i < 5; i++) {
        assert_in_range(journal_percent(&p, &byte_capped, lone, 10), 90, 100);
        assert_in_range(journal_percent(&p, &byte_capped, busy, 10), 0, 10);
    }
}

static void a_change_of_the_disk_is_followed(void **state)
{
    (void)state;
    struct rw_sync_policy p = rw_sync_policy_new();
    assert_in_range(journal_percent(&p, &fast, busy, 600), 0, 1);
    assert_in_range(journal_percent(&p, &iops_capped, busy, 600), 99, 100);
    assert_in_range(journal_percent(&p, &fast, busy, 10), 0, 10);
}

static void a_new_journal_is_not_judged_by_its_first_rounds(void **state)
{
    (void)state;
    struct rw_sync_policy p = rw_sync_policy_new();
    while (p.preferred == RW_SYNC_LOG)
        rw_sync_policy_note(&p, RW_SYNC_LOG, (struct rw_sync_round){40000, 9000});
    for (int i = 0; i < 100; i++)
        rw_sync_policy_note(&p, RW_SYNC_JOURNAL,
                            (struct rw_sync_round){40000, i < 6 ? 14000 : 5000});
    assert_int_equal(p.preferred, RW_SYNC_JOURNAL);
}

static void one_stall_is_soon_forgotten(void **state)
{
    (void)state;
    struct rw_sync_policy p = rw_sync_policy_new();
    assert_in_range(journal_percent(&p, &byte_capped, busy, 60), 0, 1);
    rw_sync_policy_note(&p, RW_SYNC_LOG,
                        (struct rw_sync_round){1000000, INT64_C(3600) * SECOND_US});
    assert_in_range(journal_percent(&p, &byte_capped, busy, 60), 0, 5);
}

static void small_and_large_backlogs_ignore_the_preference(void **state)
{
    (void)state;
    for (enum rw_sync_target preferred = 0; preferred < RW_SYNC_TARGETS; preferred++) {
        assert_int_equal(rw_sync_choose(preferred, 1000, true), RW_SYNC_LOG);
        assert_int_equal(rw_sync_choose(preferred, 1000, false), RW_SYNC_JOURNAL);
        assert_int_equal(rw_sync_choose(preferred, 1000000, false), RW_SYNC_LOG);
    }
}

static void a_large_append_counts_at_once_and_not_for_long(void **state)
{
    (void)state;
    int64_t backlog = rw_sync_backlog(0, 1000000, 1000000);
    assert_int_equal(backlog, 1000000);
    for (int i = 0; i < 20; i++)
        backlog = rw_sync_backlog(backlog, 100, 100);
    assert_int_equal(rw_sync_choose(RW_SYNC_LOG, backlog, false), RW_SYNC_JOURNAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fast_disk_is_written_once),
        cmocka_unit_test(a_byte_capped_disk_uses_the_journal_until_it_is_busy),
        cmocka_unit_test(saving_one_of_two_latencies_is_enough),
        cmocka_unit_test(an_iops_capped_disk_uses_the_journal_also_when_busy),
        cmocka_unit_test(a_change_of_load_is_followed_within_a_second),
        cmocka_unit_test(a_change_of_the_disk_is_followed),
        cmocka_unit_test(a_new_journal_is_not_judged_by_its_first_rounds),
        cmocka_unit_test(one_stall_is_soon_forgotten),
        cmocka_unit_test(small_and_large_backlogs_ignore_the_preference),
        cmocka_unit_test(a_large_append_counts_at_once_and_not_for_long),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
