/* What only the page cache has after a failed sync. */
#include "log_test.h"

#include "log/repair/write_again.h"
#include "log/format/path.h"
#include "log/format/checkpoint.h"
#include "log/state/damage.h"
#include "log/repair/scrub.h"
#include "sim/disk.h"

enum { SEEDS = 20, BATCHES = 6, RECORDS = 2 * BATCHES };

/* Only the first batch is synced. */
static void fail_a_sync(struct log_test *t, uint64_t seed)
{
    log_test_open_sim(t, seed);
    log_test_append(t, 2, 1000, 100);
    assert_int_equal(rw_log_flush(t->log, NULL), RW_OK);
    for (int i = 1; i < BATCHES; i++)
        log_test_append(t, 2, 1000, 300);
    rw_sim_disk_arm(t->disk, &(struct rw_sim_faults){.sync_at = 1, .repeats = 1});
    assert_int_equal(rw_log_flush(t->log, NULL), RW_E_IO);
}

static void it_reaches_the_disk_when_that_works_again(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct log_test t;
        int64_t records = 0;
        fail_a_sync(&t, seed);
        assert_int_equal(rw_log_write_again(t.log), RW_E_IO);
        assert_int_equal(rw_log_write_again(t.log), RW_OK);
        assert_int_equal(rw_log_durable(t.log), 2);
        log_test_power_cut(&t, seed);
        assert_int_equal(log_test_open(&t, false, 2), RW_OK);
        assert_int_equal(log_test_read_all(&t, 0, &records), RECORDS);
        assert_int_equal(records, RECORDS);
        log_test_deinit(&t);
    }
}

static void a_file_that_was_cut_is_told(void **state)
{
    (void)state;
    struct log_test t;
    fail_a_sync(&t, 1);
    struct rw_file *f = log_test_open_file(&t, "00000000000000000000.log");
    assert_int_equal(f->ops->truncate(f, 10), RW_OK);
    rw_file_close(f);
    rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){0});
    assert_int_equal(rw_log_write_again(t.log), RW_E_CORRUPT);
    log_test_power_cut(&t, 1);
    log_test_deinit(&t);
}

static void a_repair_whose_sync_failed_is_written_again_before_it_counts(void **state)
{
    (void)state;
    const struct rw_log_open_args args = {.resumes = true, .recovery_point = RECORDS};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct log_test t;
        struct rw_path path;
        struct rw_buf intact = {0};
        struct rw_scrub scrub = {0};
        log_test_init_sim(&t, seed, true);
        assert_int_equal(log_test_open(&t, false, 0), RW_OK);
        for (int i = 0; i < BATCHES; i++)
            log_test_append(&t, 2, 1000, 300);
        assert_int_equal(rw_log_roll(t.log), RW_OK);
        log_test_close(&t, true);
        assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
        assert_int_equal(rw_file_load(&t.env, path.s, &intact), RW_OK);
        assert_int_equal(rw_sim_disk_rot(t.disk, path.s, 100, 1), RW_OK);
        assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
        assert_int_equal(rw_scrub_step(t.log, &scrub, RECORDS, intact.n), RW_E_CORRUPT);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.sync_at = 1});
        assert_int_not_equal(rw_scrub_patch(t.log, &scrub, rw_slice(intact.p, intact.n)), RW_OK);
        rw_scrub_deinit(&scrub);
        (void)rw_log_close(t.log, false); /* it reports the same failure */
        for (int cuts = 0; cuts < 2; cuts++) {
            assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
            rw_scrub_seek(t.log, &scrub, 0);
            assert_int_equal(rw_scrub_step(t.log, &scrub, RECORDS, intact.n), 0);
            assert_false(rw_log_is_damaged(t.log));
            rw_scrub_deinit(&scrub);
            log_test_power_cut(&t, seed);
        }
        rw_buf_deinit(&intact);
        log_test_deinit(&t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_reaches_the_disk_when_that_works_again),
        cmocka_unit_test(a_file_that_was_cut_is_told),
        cmocka_unit_test(a_repair_whose_sync_failed_is_written_again_before_it_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
