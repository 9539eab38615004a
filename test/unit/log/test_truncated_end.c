/* A replica that recovery truncates must know whether that was a loss. */
#include "corrupt_log.h"

#include "log/state/damage.h"

enum { LAST = END - RECORDS, BEFORE_LAST = LAST - RECORDS, VALUE_AT = 70 };

static const struct rw_log_open_args REPLICA = {.is_replica = true, .recovery_point = SECOND_BASE};

/* A second crash must not erase the flag, although the corrupt bytes are gone. */
static void assert_loss(struct log_test *t, int64_t end)
{
    open_log(t, REPLICA);
    assert_int_equal(rw_log_end(t->log), end);
    assert_true(rw_log_was_short(t->log));
    assert_int_equal(rw_log_missing_below(t->log), END);
    log_test_close(t, false);
    open_log(t, REPLICA);
    assert_true(rw_log_was_short(t->log));
    log_test_deinit(t);
}

static void any_flipped_bit_under_the_crc_of_the_last_batch_is_a_loss(void **state)
{
    (void)state;
    struct log_test t;
    for (uint64_t bit = 8 * (uint64_t)RW_BATCH_CRC_FROM; bit < 8 * (uint64_t)VALUE_AT; bit++) {
        const uint8_t mask = (uint8_t)(1 << bit % 8);
        fill(&t, END);
        flip(&t, LAST, bit / 8, mask);
        assert_loss(&t, LAST);
    }
}

static void a_corrupt_header_is_no_loss(void **state)
{
    (void)state;
    const uint64_t fields[] = {OFFSET_AT, LENGTH_AT, LENGTH_AT - 2, MAGIC_AT};
    struct log_test t;
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        fill(&t, END);
        flip(&t, BEFORE_LAST, fields[i], 4);
        open_log(&t, REPLICA);
        assert_int_equal(log_test_read_all(&t, 0, NULL), END);
        assert_false(rw_log_was_short(t.log));
        log_test_deinit(&t);
    }
}

static void an_unsynced_batch_of_a_new_epoch_is_no_loss(void **state)
{
    (void)state;
    struct log_test t;
    fill(&t, END);
    open_log(&t, REPLICA);
    assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
    assert_int_equal(produce(&t, 7, END, (struct rw_append_args){.leader_epoch = 3}), RW_OK);
    log_test_close(&t, false);
    open_log(&t, REPLICA);
    assert_int_equal(rw_log_end(t.log), END + RECORDS);
    assert_false(rw_log_was_short(t.log));
    log_test_deinit(&t);
}

static void an_interrupted_write_is_no_loss(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_path path;
    for (uint64_t missing = 1, batch = 2; missing < batch; missing++) {
        fill(&t, LAST);
        open_log(&t, REPLICA);
        assert_int_equal(produce(&t, 7, LAST, (struct rw_append_args){0}), RW_OK);
        log_test_close(&t, false);
        batch = (uint64_t)t.config.segment_bytes / PER_SEGMENT;
        assert_int_equal(rw_path_of(&path, t.dir, SECOND_BASE, RW_SUFFIX_LOG, NULL), RW_OK);
        rw_sim_disk_shorten(t.disk, path.s, PER_SEGMENT * batch - missing);
        open_log(&t, REPLICA);
        assert_int_equal(rw_log_end(t.log), LAST);
        assert_false(rw_log_was_short(t.log));
        log_test_deinit(&t);
    }
}

static void a_power_cut_alone_is_no_loss(void **state)
{
    (void)state;
    struct log_test t;
    int truncated = 0;
    for (uint64_t seed = 0; seed < 500; seed++) {
        log_test_init_sim(&t, seed, false);
        t.config.flush_messages = 1;
        open_log(&t, (struct rw_log_open_args){.is_replica = true});
        for (int i = 0; i < 12; i++) {
            log_test_append(&t, RECORDS, 1000, (size_t)(1 + seed));
            if (i == 1)
                assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        }
        log_test_close(&t, false);
        rw_sim_disk_restart(t.disk, seed);
        open_log(&t, (struct rw_log_open_args){.is_replica = true});
        truncated += rw_log_cut_bytes(t.log) > 0;
        assert_false(rw_log_was_short(t.log));
        log_test_deinit(&t);
    }
    assert_true(truncated > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_corrupt_header_is_no_loss),
        cmocka_unit_test(any_flipped_bit_under_the_crc_of_the_last_batch_is_a_loss),
        cmocka_unit_test(an_unsynced_batch_of_a_new_epoch_is_no_loss),
        cmocka_unit_test(an_interrupted_write_is_no_loss),
        cmocka_unit_test(a_power_cut_alone_is_no_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
