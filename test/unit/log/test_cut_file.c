/* What recovery cuts off is kept in N.log.cut. */
#include "indexed_log.h"

#include "log/state/cut_file.h"

enum { SYNCED = 1 /* batches */, WRITTEN = PER_SEGMENT + 2 };

static const char cut_name[] = "/t-0/00000000000000000002.log.cut";

/* The first unsynced batch is corrupt, and a second segment follows. Gives all unsynced bytes. */
static void crash_with_torn_batch(struct replica *r, struct rw_buf *ret_unsynced)
{
    *r = (struct replica){.stride = RECORDS};
    log_test_init_sim(&r->t, 1, false);
    open_alone(r, false, 0);
    for (int i = 0; i < WRITTEN; i++) {
        copy_batch(r, i * r->stride, epoch_of(i));
        if (i < SYNCED)
            assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
    }
    log_test_close(&r->t, false);
    assert_int_equal(r->t.env.vfs->ops->sync_dir(r->t.env.vfs, r->t.dir), RW_OK);
    for (int i = 0; i < WRITTEN; i += PER_SEGMENT)
        rw_sim_disk_write_back(r->t.disk, segment_of(r, i).s);
    flip(r, SYNCED, PRODUCER_ID_AT, 0);
    for (int i = 0; i < WRITTEN; i += PER_SEGMENT)
        assert_int_equal(rw_file_load(&r->t.env, segment_of(r, i).s, ret_unsynced), RW_OK);
    rw_buf_consume(ret_unsynced, SYNCED * r->batch_bytes);
}

static void the_cut_file_has_the_torn_batch_and_all_after_it(void **state)
{
    (void)state;
    struct replica r;
    struct rw_buf unsynced = {0}, cut = {0};
    crash_with_torn_batch(&r, &unsynced);
    for (int opens = 0; opens < 2; opens++) {
        open_alone(&r, false, 0);
        assert_int_equal(rw_log_end(r.t.log), SYNCED * RECORDS);
        assert_int_equal(rw_log_cut_bytes(r.t.log), opens ? 0 : unsynced.n);
        log_test_power_cut(&r.t, 1);
        rw_buf_clear(&cut);
        assert_int_equal(rw_file_load(&r.t.env, cut_name, &cut), RW_OK);
        assert_int_equal(cut.n, unsynced.n);
        assert_memory_equal(cut.p, unsynced.p, cut.n);
    }
    rw_buf_deinit(&unsynced);
    rw_buf_deinit(&cut);
    log_test_deinit(&r.t);
}

static bool contains(const struct rw_buf *bytes, const uint8_t *part, size_t n)
{
    for (size_t at = 0; at + n <= bytes->n; at++)
        if (memcmp(bytes->p + at, part, n) == 0)
            return true;
    return false;
}

static void a_power_cut_in_recovery_loses_no_cut_byte(void **state)
{
    (void)state;
    const struct rw_log_open_args args = {.resumes = true};
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        struct replica r;
        struct rw_buf unsynced = {0}, cut = {0};
        crash_with_torn_batch(&r, &unsynced);
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 8});
        was_cut = rw_log_open(&r.t.env, r.t.dir, &r.t.config, &args, &r.t.log) != RW_OK;
        log_test_power_cut(&r.t, i);
        open_alone(&r, false, 0);
        assert_int_equal(rw_log_end(r.t.log), SYNCED * RECORDS);
        assert_int_equal(rw_file_load(&r.t.env, cut_name, &cut), RW_OK);
        for (size_t at = 0; at < unsynced.n; at += r.batch_bytes)
            assert_true(contains(&cut, unsynced.p + at, r.batch_bytes));
        rw_buf_deinit(&unsynced);
        rw_buf_deinit(&cut);
        log_test_deinit(&r.t);
    }
}

static void the_cut_file_stays_until_its_bytes_are_restored_or_given_up(void **state)
{
    (void)state;
    for (int is_given_up = 0; is_given_up < 2; is_given_up++) {
        struct replica r;
        struct rw_buf unsynced = {0};
        crash_with_torn_batch(&r, &unsynced);
        open_alone(&r, false, 0);
        for (int i = SYNCED; i < WRITTEN; i++) {
            assert_int_equal(rw_log_remove_restored_cut(r.t.log), RW_OK);
            assert_true(exists(&r, cut_name));
            copy_batch(&r, i * r.stride, epoch_of(i));
        }
        assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
        assert_true(!is_given_up || rw_log_give_up_cuts(r.t.log));
        assert_int_equal(
            is_given_up ? rw_log_flush(r.t.log, NULL) : rw_log_remove_restored_cut(r.t.log), RW_OK);
        assert_false(exists(&r, cut_name));
        rw_buf_deinit(&unsynced);
        log_test_deinit(&r.t);
    }
}

static void zeros_are_not_kept(void **state)
{
    (void)state;
    static const uint8_t zeros[1000];
    struct replica r;
    log_test_open_sim(&r.t, 1);
    copy_batch(&r, 0, 0);
    log_test_close(&r.t, false);
    struct rw_file *f = log_test_open_file(&r.t, "00000000000000000000.log");
    assert_int_equal(rw_file_write_at(f, r.batch_bytes, zeros, sizeof(zeros)), RW_OK);
    rw_file_close(f);
    open_alone(&r, false, 0);
    assert_int_equal(rw_log_bytes(r.t.log), r.batch_bytes);
    assert_false(exists(&r, cut_name));
    log_test_deinit(&r.t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_cut_file_has_the_torn_batch_and_all_after_it),
        cmocka_unit_test(a_power_cut_in_recovery_loses_no_cut_byte),
        cmocka_unit_test(the_cut_file_stays_until_its_bytes_are_restored_or_given_up),
        cmocka_unit_test(zeros_are_not_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
