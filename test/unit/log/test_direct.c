/* Appends past the page cache: on real files, and with a fault at every step. */
#include "base/assert.h"
#include "base/huge.h"
#include "base/mem.h"
#include "log/write/direct.h"
#include "log_test.h"
#include "sim/disk.h"

static const size_t sizes[] = {100, 9000, 3000, 4096, 20000, 10, 12288, 5000};
static struct rw_log_pool pool = {.bytes_max = 1 << 20};

static void make_batch(struct rw_buf *batch, int64_t offset, size_t size)
{
    rw_buf_init(batch);
    const size_t records = 1 + size / 30000; /* log_test_batch() makes no large values */
    log_test_batch(batch, (int)records, 1000, size / records);
    rw_batch_set_base_offset(batch->p, offset);
    rw_batch_set_leader_epoch(batch->p, 0);
}

static bool begin(struct rw_log_direct *d, struct log_test *t, size_t size)
{
    struct rw_buf batch;
    make_batch(&batch, rw_log_end(t->log), size);
    const bool has_begun = rw_log_direct_begin(d, t->log, batch.p, batch.n, 1000);
    rw_buf_deinit(&batch);
    return has_begun;
}

static int append_and_sync(struct log_test *t, size_t size)
{
    struct rw_log_direct d = {.pool = &pool};
    assert_true(begin(&d, t, size));
    int rc = rw_log_direct_write(&d);
    if (rc == RW_OK)
        assert_int_equal(rw_log_direct_commit(&d), RW_OK);
    rw_log_direct_deinit(&d);
    return rc ? rc : rw_log_flush_now(t->log, NULL);
}

static void check_log(struct log_test *t, int64_t least, int64_t most)
{
    struct rw_log_verify found = {0};
    uint64_t trailing;
    assert_in_range(rw_log_end(t->log), least, most);
    assert_int_equal(rw_log_verify(t->log, &found), RW_OK);
    assert_int_equal(found.records, rw_log_end(t->log));
    assert_int_equal(found.bad_batches, 0);
    assert_int_equal(rw_log_trailing_bytes(t->log, &trailing), RW_OK);
    assert_int_equal(trailing, 0);
}

static void real_files_get_the_same_bytes_between_other_appends(void **state)
{
    struct log_test t;
    (void)state;
    log_test_init(&t);
    assert_int_equal(log_test_open(&t, true, 0), RW_OK);
    for (size_t i = 0; i < RW_COUNT(sizes); i++) {
        assert_int_equal(append_and_sync(&t, sizes[i]), RW_OK);
        for (size_t k = 0; k < i; k++) { /* enough for zeros ahead, in the end */
            log_test_append(&t, 1, 1000, 10);
            assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        }
    }
    const int64_t end = rw_log_end(t.log);
    log_test_close(&t, false);
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    check_log(&t, end, end);
    log_test_deinit(&t);
}

static size_t mapped_bytes;

static void *map_counted(size_t n)
{
    mapped_bytes += n;
    return rw_alloc(n);
}

static void unmap_counted(void *p, size_t n)
{
    mapped_bytes -= n;
    rw_free(p);
}

static void large_appends_take_whole_huge_pages_within_the_pool(void **state)
{
    static const struct rw_huge_source source = {map_counted, unmap_counted};
    static const size_t for_pages[] = {300000, 1100000, RW_HUGE_PAGE_BYTES};
    struct rw_log_direct d = {.pool = &(struct rw_log_pool){.bytes_max = 5 << 20}};
    struct log_test t;
    (void)state;
    rw_huge_set_source(&source);
    log_test_init(&t);
    assert_int_equal(log_test_open(&t, true, 0), RW_OK);
    for (size_t pages = 0; pages < RW_COUNT(for_pages); pages++) {
        assert_true(begin(&d, &t, for_pages[pages]));
        assert_int_equal(mapped_bytes, pages * RW_HUGE_PAGE_BYTES);
        assert_int_equal(rw_log_direct_write(&d), RW_OK);
        assert_int_equal(rw_log_direct_commit(&d), RW_OK);
    }
    assert_false(begin(&d, &t, 4 << 20));
    rw_log_direct_deinit(&d);
    assert_int_equal(mapped_bytes, 0);
    assert_int_equal(d.pool->bytes, 0);
    check_log(&t, 118, 118);
    log_test_deinit(&t);
    rw_huge_set_source(NULL);
}

static void a_power_cut_at_any_step_loses_nothing_synced(void **state)
{
    size_t synced = 0;
    (void)state;
    for (uint64_t seed = 0; synced < RW_COUNT(sizes); seed++) {
        struct log_test t;
        log_test_init_sim(&t, seed, seed % 2);
        assert_int_equal(log_test_open(&t, true, 0), RW_OK);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.cut_at = 1 + seed / 6});
        for (synced = 0; synced < RW_COUNT(sizes) && append_and_sync(&t, sizes[synced]) == RW_OK;)
            synced++;
        log_test_power_cut(&t, seed);
        assert_int_equal(log_test_open(&t, false, 0), RW_OK);
        check_log(&t, (int64_t)synced, (int64_t)synced + 1);
        log_test_deinit(&t);
    }
}

static void a_full_disk_leaves_nothing_and_a_failing_one_ends_the_log(void **state)
{
    (void)state;
    for (uint64_t at = 1; at <= 3; at++) { /* before, in and behind the whole blocks */
        struct log_test t;
        log_test_open_sim(&t, at);
        assert_int_equal(append_and_sync(&t, 100), RW_OK);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.full_at = at});
        assert_int_equal(append_and_sync(&t, 20000), RW_E_FULL);
        check_log(&t, 1, 1);
        assert_int_equal(append_and_sync(&t, 100), RW_OK);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.write_at = at});
        assert_int_equal(append_and_sync(&t, 20000), RW_E_IO);
        assert_int_equal(rw_log_close(t.log, false), RW_E_OFFLINE);
        t.log = NULL;
        log_test_deinit(&t);
    }
}

static void what_is_undone_never_comes_back(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct rw_log_direct d = {.pool = &pool};
        struct log_test t;
        int deleted;
        log_test_open_sim(&t, seed);
        assert_int_equal(append_and_sync(&t, 100), RW_OK);
        assert_true(begin(&d, &t, 20000));
        assert_int_equal(log_test_try_append(&t, 0), RW_E_AGAIN);
        assert_int_equal(rw_log_roll(t.log), RW_E_AGAIN);
        assert_int_equal(rw_log_retain(t.log, INT64_MAX / 2, INT64_MAX, &deleted), RW_OK);
        assert_int_equal(deleted, 0);
        assert_int_equal(rw_log_direct_write(&d), RW_OK);
        assert_int_equal(log_test_read_all(&t, 0, &(int64_t){0}), 1);
        rw_log_direct_undo(&d);
        rw_log_direct_deinit(&d);
        assert_int_equal(rw_log_roll(t.log), RW_OK);
        log_test_power_cut(&t, seed);
        assert_int_equal(log_test_open(&t, false, 0), RW_OK);
        check_log(&t, 1, 1);
        log_test_deinit(&t);
    }
}

static void what_does_not_simply_continue_the_segment_is_left_to_the_usual_append(void **state)
{
    struct rw_log_direct d = {.pool = &pool};
    struct rw_buf gap, damaged;
    struct log_test t;
    (void)state;
    log_test_init_sim(&t, 1, false);
    t.config.segment_bytes = 10000;
    assert_int_equal(log_test_open(&t, true, 0), RW_OK);
    assert_false(begin(&(struct rw_log_direct){.pool = &(struct rw_log_pool){0}}, &t, 100));
    assert_int_equal(append_and_sync(&t, 100), RW_OK);
    assert_false(begin(&d, &t, 10000));
    make_batch(&gap, 2, 100);
    make_batch(&damaged, 1, 100);
    damaged.p[damaged.n - 5] ^= 1;
    assert_false(rw_log_direct_begin(&d, t.log, gap.p, gap.n, 1000));
    assert_false(rw_log_direct_begin(&d, t.log, damaged.p, damaged.n, 1000));
    rw_buf_deinit(&gap);
    rw_buf_deinit(&damaged);
    rw_log_direct_deinit(&d);
    assert_int_equal(pool.bytes, 0);
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(real_files_get_the_same_bytes_between_other_appends),
        cmocka_unit_test(large_appends_take_whole_huge_pages_within_the_pool),
        cmocka_unit_test(a_power_cut_at_any_step_loses_nothing_synced),
        cmocka_unit_test(a_full_disk_leaves_nothing_and_a_failing_one_ends_the_log),
        cmocka_unit_test(what_is_undone_never_comes_back),
        cmocka_unit_test(what_does_not_simply_continue_the_segment_is_left_to_the_usual_append),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
