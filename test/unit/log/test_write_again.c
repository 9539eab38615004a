/* What only the page cache has after a failed sync. */
#include "log_test.h"

#include "log/write_again.h"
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
    assert_int_equal(rw_log_write_again(t.log), RW_E_CORRUPT);
    log_test_power_cut(&t, 1);
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_reaches_the_disk_when_that_works_again),
        cmocka_unit_test(a_file_that_was_cut_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
