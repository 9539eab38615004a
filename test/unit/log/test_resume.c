/* Resume points: an open from one must find what a scan of everything finds, and read little. */
#include "log_test.h"

#include "log/state/damage.h"
#include "log/recovery/recovery.h"
#include "log/write/txn.h"
#include "sim/disk.h"

enum { SEEDS = 60, STEPS = 300, PRODUCERS = 3, VALUE_BYTES = 200 };

static void open_log(struct log_test *t, bool resumes)
{
    const struct rw_log_open_args args = {.is_replica = true, .resumes = resumes};
    assert_int_equal(rw_log_open(&t->env, t->dir, &t->config, &args, &t->log), RW_OK);
    assert_int_equal(rw_log_flush(t->log, NULL), RW_OK);
}

static void begin(struct log_test *t, uint64_t seed)
{
    log_test_init_sim(t, seed, false);
    t->config.segment_bytes = 16 << 10;
    t->config.index_interval_bytes = 512;
    t->config.flush_messages = 1;
    open_log(t, true);
}

/* As the broker does. True: a point was stored. */
static bool keep_point(struct rw_log *log)
{
    if (rw_resume_is_due(log))
        rw_resume_note(log);
    return rw_resume_is_ready(log) && rw_resume_store(log) == RW_OK;
}

static void store_point_at_end(struct log_test *t)
{
    assert_int_equal(rw_log_flush(t->log, NULL), RW_OK);
    assert_true(keep_point(t->log));
}

static void append_in_transaction(struct log_test *t, int64_t producer_id)
{
    const struct rw_append_args args = {.as_leader = true, .internal = true, .now_ms = 1};
    struct rw_append_info info;
    struct rw_buf b = {0};
    log_test_producer_batch(&b, producer_id, 0, (int32_t)rw_log_end(t->log), 1, VALUE_BYTES);
    rw_store_be16(b.p + RW_BATCH_CRC_FROM, RW_ATTR_TRANSACTIONAL);
    rw_store_be32(b.p + RW_BATCH_CRC_FROM - 4, rw_batch_crc(b.p, b.n));
    assert_int_equal(rw_log_append(t->log, b.p, b.n, &args, &info), RW_OK);
    rw_buf_deinit(&b);
}

/* All that a client could tell two logs apart by. */
static void describe(struct log_test *t, struct rw_buf *out)
{
    struct rw_log *log = t->log;
    int64_t records;
    assert_int_equal(log_test_read_all(t, 0, &records), rw_log_end(log));
    rw_buf_printf(out, "end %lld, open %lld, hole %d\n", (long long)rw_log_end(log),
                  (long long)rw_log_first_txn(log), rw_log_is_damaged(log));
    for (size_t i = 0; i < log->state.segments_n; i++) {
        const struct rw_segment *s = log->state.segments[i];
        rw_buf_printf(out, "newest %lld\n", (long long)s->max_timestamp);
        for (size_t k = 0; k < s->aborted.n; k++)
            rw_buf_printf(out, "aborted %lld-%lld\n", (long long)s->aborted.at[k].first_offset,
                          (long long)s->aborted.at[k].last_offset);
    }
    for (int64_t id = 0; id < PRODUCERS; id++) {
        const struct rw_producer *p = rw_producers_find(&log->write.producers, id);
        if (p && p->batches_n)
            rw_buf_printf(out, "producer at %lld\n",
                          (long long)p->batches[p->batches_n - 1].last_offset);
    }
    for (int64_t ts = 0; ts < (int64_t)10 * STEPS; ts += 97) {
        struct rw_log_position found;
        assert_int_equal(rw_log_find_time(log, ts, INT64_MAX, &found), RW_OK);
        rw_buf_printf(out, "%lld ", (long long)found.offset);
    }
}

/* The log stays open, from its point. True: that has spared it some reading. */
static bool crash_and_compare(struct log_test *t, uint64_t seed)
{
    struct rw_buf whole = {0}, resumed = {0};
    struct rw_sim_disk *copy = rw_sim_disk_new(seed, &(struct rw_sim_disk_options){0});
    log_test_close(t, false);
    if (seed % 2)
        rw_sim_disk_restart(t->disk, seed);
    rw_sim_disk_restore(copy, t->disk);
    open_log(t, false);
    describe(t, &whole);
    log_test_close(t, false);
    rw_sim_disk_restore(t->disk, copy);
    open_log(t, true);
    describe(t, &resumed);
    assert_string_equal(rw_buf_cstr(&resumed), rw_buf_cstr(&whole));
    rw_buf_deinit(&whole);
    rw_buf_deinit(&resumed);
    rw_sim_disk_free(copy);
    return t->log->write.resume.has_file;
}

static void an_open_from_a_point_equals_a_whole_scan(void **state)
{
    int resumed = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct log_test t;
        begin(&t, seed);
        for (int64_t step = 0; step < STEPS; step++) {
            const uint64_t dice = rw_rand_u64(t.env.rand), what = dice % 100, n = dice >> 32;
            const struct rw_txn_marker abort = {.producer_id = (int64_t)(n % PRODUCERS)};
            if (what < 30)
                log_test_append(&t, 1, 9 * step + (int64_t)(n % 200), VALUE_BYTES);
            else if (what < 55)
                append_in_transaction(&t, abort.producer_id);
            else if (what < 65)
                assert_int_equal(rw_log_append_marker(t.log, &abort, 0, 1), RW_OK);
            else if (what < 78)
                assert_int_equal(rw_log_flush(t.log, NULL), RW_OK);
            else if (what < 95)
                (void)keep_point(t.log);
            else if (what < 97 && rw_log_end(t.log) > 8)
                assert_int_equal(rw_log_truncate(t.log, rw_log_end(t.log) - (int64_t)(n % 8)),
                                 RW_OK);
            else
                resumed += crash_and_compare(&t, n);
        }
        log_test_deinit(&t);
    }
    assert_true(resumed > SEEDS);
}

static struct rw_path first_segment(const struct log_test *t)
{
    struct rw_path path;
    assert_int_equal(rw_path_of(&path, t->dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    return path;
}

static void what_lies_below_the_point_is_not_read(void **state)
{
    struct log_test t;
    struct rw_append_info info;
    (void)state;
    begin(&t, 1);
    for (int32_t sequence = 0; sequence < 100; sequence++)
        assert_int_equal(log_test_produce(&t, 7, 0, sequence, 1, &info), RW_OK);
    store_point_at_end(&t);
    log_test_append(&t, 1, 1000, VALUE_BYTES);
    log_test_close(&t, false);
    assert_int_equal(rw_sim_disk_rot(t.disk, first_segment(&t).s, RW_BATCH_HEADER_SIZE + 2, 1),
                     RW_OK);
    open_log(&t, true);
    assert_false(rw_log_is_damaged(t.log));
    assert_int_equal(rw_log_end(t.log), 101);
    assert_int_equal(log_test_produce(&t, 7, 0, 100 - RW_PRODUCER_BATCHES, 1, &info), RW_OK);
    assert_int_equal(rw_log_end(t.log), 101); /* it was known for a repeat */
    assert_int_equal(rw_log_truncate(t.log, 100), RW_OK);
    assert_false(rw_log_is_damaged(t.log));
    log_test_deinit(&t);
}

static void a_point_waits_for_the_sync_and_goes_with_its_batches(void **state)
{
    struct log_test t;
    struct rw_path path;
    uint64_t size;
    (void)state;
    begin(&t, 1);
    assert_int_equal(rw_path_join(&path, t.dir, RW_RESUME_NAME, NULL), RW_OK);
    for (int i = 0; i < 10; i++)
        log_test_append(&t, 1, 1000, VALUE_BYTES);
    assert_false(keep_point(t.log));
    store_point_at_end(&t);
    assert_int_equal(rw_log_truncate(t.log, 9), RW_OK);
    assert_int_equal(t.env.vfs->ops->path_size(t.env.vfs, path.s, &size), RW_E_NOT_FOUND);
    log_test_deinit(&t);
}

static void a_point_in_other_batches_is_not_believed(void **state)
{
    struct log_test t;
    (void)state;
    begin(&t, 1);
    for (int i = 0; i < 10; i++)
        log_test_append(&t, 1, 1000, VALUE_BYTES);
    store_point_at_end(&t);
    t.log->write.resume.has_file = false; /* as for a program that does not know it */
    assert_int_equal(rw_log_truncate(t.log, 5), RW_OK);
    for (int i = 0; i < 5; i++)
        log_test_append(&t, 1, 2000, VALUE_BYTES);
    log_test_close(&t, false);
    open_log(&t, true);
    assert_false(t.log->write.resume.has_file);
    log_test_deinit(&t);
}

/* The only entry that survives is that of a later batch, which does not. */
static void the_entries_that_a_power_cut_took_below_the_point_are_written_again(void **state)
{
    enum { KEPT = 10 };
    struct log_test t;
    struct rw_path segment, index;
    (void)state;
    begin(&t, 1);
    for (int i = 0; i < KEPT; i++)
        log_test_append(&t, 1, 1000, VALUE_BYTES);
    store_point_at_end(&t);
    const uint64_t size = rw_log_active(t.log)->size;
    log_test_append(&t, 1, 1000, VALUE_BYTES);
    assert_int_equal(rw_batch_index_write(t.log, rw_log_active(t.log)), RW_OK);
    log_test_close(&t, false);
    assert_int_equal(rw_path_of(&segment, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    assert_int_equal(rw_path_of(&index, t.dir, 0, RW_SUFFIX_BATCHINDEX, NULL), RW_OK);
    rw_sim_disk_shorten(t.disk, segment.s, size);
    for (uint64_t slot = 0; slot < KEPT; slot++)
        assert_int_equal(rw_sim_disk_rot(t.disk, index.s, slot * RW_ENTRY_BYTES, 1), RW_OK);
    open_log(&t, true);
    assert_int_equal(rw_log_end(t.log), KEPT);
    assert_int_equal(rw_log_active(t.log)->batches.n, KEPT);
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_open_from_a_point_equals_a_whole_scan),
        cmocka_unit_test(what_lies_below_the_point_is_not_read),
        cmocka_unit_test(a_point_waits_for_the_sync_and_goes_with_its_batches),
        cmocka_unit_test(a_point_in_other_batches_is_not_believed),
        cmocka_unit_test(the_entries_that_a_power_cut_took_below_the_point_are_written_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
