/* The tail of a log answers as its file would, without reading it, and stays within its pool. */
#include "log/read/tail.h"
#include "log_test.h"
#include "sim/disk.h"
#include "sim/rand.h"

static uint64_t count_reads(const struct log_test *t)
{
    struct rw_sim_disk_stats stats;
    rw_sim_disk_stats(t->disk, &stats);
    return stats.ops[RW_SIM_OP_READ];
}

static struct rw_log_range read_from(const struct log_test *t, int64_t offset)
{
    struct rw_log_range range;
    assert_int_equal(rw_log_read(t->log, offset, INT64_MAX, 1 << 20, true, &range), RW_OK);
    return range;
}

/* True: the new batch was read from memory. */
static bool append_and_follow(struct log_test *t, size_t value_size)
{
    struct rw_log_range range = read_from(t, log_test_append(t, 1, 1000, value_size));
    const bool is_in_memory = range.bytes != NULL;
    rw_log_range_release(&range);
    return is_in_memory;
}

static bool compare_reads(const struct log_test *with, const struct log_test *without,
                          int64_t offset, int64_t below, size_t max, bool min_one)
{
    static uint8_t stored[1 << 16];
    struct rw_log_range a, b;
    size_t n;
    assert_int_equal(rw_log_read(with->log, offset, below, max, min_one, &a), RW_OK);
    assert_int_equal(rw_log_read(without->log, offset, below, max, min_one, &b), RW_OK);
    const bool is_in_memory = a.bytes != NULL;
    assert_int_equal(a.n, b.n);
    /* Behind a batch that exceeds the limit, the file is not asked where the next one ends. */
    assert_true(a.more == b.more || (b.more && b.n > max && below < INT64_MAX));
    if (is_in_memory) {
        assert_int_equal(a.at, b.at);
        assert_int_equal(a.first_offset, b.first_offset);
        assert_int_equal(rw_file_read_at(b.file, b.at, stored, b.n, &n), RW_OK);
        assert_memory_equal(a.bytes, stored, a.n);
    }
    rw_log_range_release(&a);
    rw_log_range_release(&b);
    return is_in_memory;
}

static void change_log(struct log_test *t, uint64_t choice)
{
    const int64_t end = rw_log_end(t->log);
    if (choice % 97 == 0)
        assert_int_equal(rw_log_truncate(t->log, end - (end - rw_log_start(t->log)) % 7), RW_OK);
    else if (choice % 401 == 1)
        assert_int_equal(rw_log_reset(t->log, end - end % 3), RW_OK);
    else
        log_test_append(t, 1 + (int)(choice % 3), 1000, choice % 89 ? choice % 300 : 20000);
}

static void reads_are_the_same_through_appends_rolls_and_cuts(void **state)
{
    struct rw_log_pool pool = {.bytes_max = 1 << 20};
    struct log_test logs[2];
    struct rw_sim_rand rand;
    int from_memory = 0;
    (void)state;
    rw_sim_rand_init(&rand, 5);
    for (int i = 0; i < 2; i++) {
        log_test_init_sim(&logs[i], 1, false);
        logs[i].config.segment_bytes = 100000;
        assert_int_equal(log_test_open(&logs[i], true, 0), RW_OK);
    }
    rw_log_use_pool(logs[0].log, &pool);
    for (int step = 0; step < 3000; step++) {
        const uint64_t choice = rw_sim_rand_below(&rand, 1000000);
        change_log(&logs[0], choice);
        change_log(&logs[1], choice);
        const int64_t offset = rw_log_end(logs[0].log) - (int64_t)rw_sim_rand_below(&rand, 20),
                      below = step % 2 ? INT64_MAX : offset + (int64_t)rw_sim_rand_below(&rand, 20);
        if (offset >= rw_log_start(logs[0].log))
            from_memory += compare_reads(&logs[0], &logs[1], offset, below,
                                         rw_sim_rand_below(&rand, 3000), step % 3 > 0);
    }
    assert_true(from_memory > 1000);
    log_test_deinit(&logs[0]);
    log_test_deinit(&logs[1]);
    assert_int_equal(pool.bytes, 0);
}

static void who_follows_the_writer_reads_no_file(void **state)
{
    struct rw_log_pool pool = {.bytes_max = 1 << 20};
    struct log_test t;
    (void)state;
    log_test_open_sim(&t, 1);
    rw_log_use_pool(t.log, &pool);
    log_test_append(&t, 1, 1000, 200);
    assert_int_equal(pool.bytes, 0); /* nobody reads */
    assert_false(append_and_follow(&t, 200));
    const uint64_t reads = count_reads(&t);
    for (int i = 0; i < 2000; i++)
        assert_true(append_and_follow(&t, 200));
    assert_int_equal(count_reads(&t), reads);
    assert_false(append_and_follow(&t, 40000));
    assert_int_equal(pool.bytes, 0);
    log_test_deinit(&t);
}

static void memory_is_bounded_and_comes_back(void **state)
{
    struct rw_log_pool pool = {.bytes_max = 6000};
    struct log_test a, b;
    (void)state;
    log_test_open_sim(&a, 1);
    log_test_open_sim(&b, 2);
    rw_log_use_pool(a.log, &pool);
    rw_log_use_pool(b.log, &pool);
    assert_false(append_and_follow(&a, 10) || append_and_follow(&b, 10));
    assert_true(append_and_follow(&a, 10));
    assert_false(append_and_follow(&b, 10));
    struct rw_log_range held = read_from(&a, 1);
    assert_true(rw_log_age_tail(a.log));
    assert_false(rw_log_age_tail(a.log));
    log_test_close(&a, true);
    struct rw_batch batch;
    assert_int_equal(rw_batch_check(held.bytes, held.n, &batch), RW_OK);
    rw_log_range_release(&held);
    assert_int_equal(pool.bytes, 0);
    assert_true(append_and_follow(&b, 10));
    log_test_deinit(&a);
    log_test_deinit(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_are_the_same_through_appends_rolls_and_cuts),
        cmocka_unit_test(who_follows_the_writer_reads_no_file),
        cmocka_unit_test(memory_is_bounded_and_comes_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
