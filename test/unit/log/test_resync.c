/* Where recovery continues after several corrupt batches in a row. */
#include "corrupt_log.h"

#include "log/format/checkpoint.h"
#include "log/state/damage.h"
#include "log/recovery/recovery.h"

/* Keeping the third batch would make the producer's retry of the second look like a duplicate. */
static void corruption_does_not_hide_an_unsynced_batch_that_was_lost(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_path path;
    struct rw_buf bytes = {0};
    create(&t);
    const size_t size = (size_t)t.config.segment_bytes / PER_SEGMENT;
    assert_true(2 * size < 512);
    t.config.segment_bytes *= 2;
    rw_log_configure(t.log, &t.config);
    append_up_to(&t, RECORDS);
    assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
    for (int offset = RECORDS; offset < END; offset += RECORDS)
        assert_int_equal(produce(&t, 7, offset, (struct rw_append_args){0}), RW_OK);
    log_test_close(&t, false);
    assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    assert_int_equal(rw_file_load(&t.env, path.s, &bytes), RW_OK);
    memset(bytes.p + size, 0, size);
    assert_int_equal(rw_file_replace(&t.env, path.s, bytes.p, bytes.n, true), RW_OK);
    flip(&t, 0, RW_BATCH_HEADER_SIZE, 1);
    open_log(&t, (struct rw_log_open_args){.committed = RECORDS});
    assert_int_equal(rw_log_end(t.log), RECORDS);
    rw_buf_deinit(&bytes);
    log_test_deinit(&t);
}

static void a_corrupt_length_and_offset_do_not_cost_the_last_intact_batch(void **state)
{
    (void)state;
    for (unsigned bit = 0; bit < 8; bit++) {
        struct log_test t;
        fill(&t, SECOND_BASE);
        flip(&t, 0, LENGTH_AT, (uint8_t)(1U << bit));
        flip(&t, RECORDS, OFFSET_AT, RECORDS);
        flip(&t, RECORDS, RW_BATCH_HEADER_SIZE, 1);
        open_log(&t, (struct rw_log_open_args){.synced = END});
        assert_false(
            rw_log_has_damage_in(t.log, (struct rw_range){SECOND_BASE - RECORDS, SECOND_BASE}));
        log_test_deinit(&t);
    }
}

static void a_corrupt_offset_casts_no_doubt_on_the_expected_one_after_it(void **state)
{
    (void)state;
    struct log_test t;
    fill(&t, SECOND_BASE);
    flip(&t, 0, LAST_OFFSET_DELTA_AT - 1, 1);
    flip(&t, RECORDS, OFFSET_AT, 0x80);
    open_log(&t, (struct rw_log_open_args){.synced = SECOND_BASE - RECORDS});
    assert_int_equal(rw_log_end(t.log), SECOND_BASE);
    log_test_deinit(&t);
}

static void a_corrupt_offset_after_corruption_does_not_extend_a_compacted_log(void **state)
{
    (void)state;
    for (unsigned variant = 0; variant < 4; variant++) {
        struct log_test t;
        const struct rw_log_open_args args = {
            .is_replica = variant & 1U, .clean = variant & 2U, .recovery_point = END};
        create(&t);
        t.config.cleanup_compact = true;
        t.config.index_interval_bytes = INT32_MAX; /* an entry would lead past the corruption */
        rw_log_configure(t.log, &t.config);
        append_up_to(&t, END);
        log_test_close(&t, true);
        flip(&t, END - 2 * RECORDS, MAGIC_AT, 1);
        flip(&t, END - RECORDS, OFFSET_AT, 0x40);
        open_log(&t, args);
        assert_int_equal(log_test_read_all(&t, 0, NULL), END);
        assert_int_equal(rw_log_end(t.log), END);
        assert_false(rw_log_is_damaged(t.log));
        log_test_deinit(&t);
    }
}

static void headers_lead_past_two_corrupt_batches_without_entries(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_path index;
    create(&t);
    t.config.segment_bytes *= 2;
    rw_log_configure(t.log, &t.config);
    append_up_to(&t, END);
    log_test_close(&t, true);
    t.config.segment_bytes /= 2; /* flip() derives the size of a batch from it */
    assert_int_equal(rw_path_of(&index, t.dir, 0, RW_SUFFIX_BATCHINDEX, NULL), RW_OK);
    for (uint64_t slot = 0; slot < PER_SEGMENT; slot++)
        assert_int_equal(rw_sim_disk_rot(t.disk, index.s, slot * RW_ENTRY_BYTES, 1), RW_OK);
    flip(&t, 0, RW_BATCH_HEADER_SIZE, 1);
    flip(&t, RECORDS, RW_BATCH_HEADER_SIZE, 1);
    open_log(&t, (struct rw_log_open_args){.synced = END});
    assert_true(rw_log_has_damage_in(t.log, (struct rw_range){0, RECORDS}));
    assert_false(rw_log_has_damage_in(t.log, (struct rw_range){SECOND_BASE - RECORDS, END}));
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(corruption_does_not_hide_an_unsynced_batch_that_was_lost),
        cmocka_unit_test(a_corrupt_length_and_offset_do_not_cost_the_last_intact_batch),
        cmocka_unit_test(a_corrupt_offset_casts_no_doubt_on_the_expected_one_after_it),
        cmocka_unit_test(a_corrupt_offset_after_corruption_does_not_extend_a_compacted_log),
        cmocka_unit_test(headers_lead_past_two_corrupt_batches_without_entries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
