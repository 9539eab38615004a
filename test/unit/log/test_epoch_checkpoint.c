/* Opens a replica whose epoch checkpoint is outdated or cannot be used. */
#include "replica_test.h"

#include "log/checkpoint.h"
#include "log/damage.h"
#include "log/state.h"

/* The checkpoint then lacks the epoch of the last batch. */
static void crash_with_a_full_disk(struct replica *r)
{
    fill(r, RECORDS);
    copy_batch(r, end_of(r), epoch_of(BATCHES));
    copy_batch(r, end_of(r) + RECORDS, epoch_of(BATCHES + 1));
    rw_sim_disk_set_capacity(r->t.disk, 1);
    assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
    log_test_close(&r->t, false);
    rw_sim_disk_set_capacity(r->t.disk, 0);
}

static void an_outdated_checkpoint_is_not_taken_for_corruption(void **state)
{
    (void)state;
    struct replica r;
    crash_with_a_full_disk(&r);
    open_replica(&r, false, end_of(&r));
    assert_false(rw_log_is_suspect(r.t.log));
    log_test_deinit(&r.t);
}

static void a_flipped_bit_in_the_checkpoint_changes_no_batch(void **state)
{
    (void)state;
    enum { CHECKPOINT_BYTES = sizeof("0\n5\n1 0\n2 4\n3 8\n4 12\n5 16\n") - 1 };
    struct replica r;
    struct rw_path path;
    for (int i = 0; i < 8 * CHECKPOINT_BYTES; i++) {
        crash_with_a_full_disk(&r);
        assert_int_equal(rw_path_join(&path, r.t.dir, RW_EPOCHS_NAME, NULL), RW_OK);
        assert_int_equal(
            rw_sim_disk_rot(r.t.disk, path.s, (uint64_t)i / 8, (uint8_t)(1 << (i % 8))), RW_OK);
        open_replica(&r, false, end_of(&r));
        assert_int_equal(read_batches(&r), BATCHES + 2);
        log_test_deinit(&r.t);
    }
}

/* The first crash came after the checkpoint was written at last, but before the manifest was. */
static void open_with_a_checkpoint_ahead_of_the_manifest(struct replica *r, bool is_full)
{
    static const char text[] = "0\n6\n1 0\n2 4\n3 8\n4 12\n5 16\n6 20\n";
    struct rw_path path;
    crash_with_a_full_disk(r);
    assert_int_equal(rw_path_join(&path, r->t.dir, RW_EPOCHS_NAME, NULL), RW_OK);
    assert_int_equal(rw_file_replace(&r->t.env, path.s, text, sizeof(text) - 1, true), RW_OK);
    rw_sim_disk_set_capacity(r->t.disk, is_full);
    open_replica(r, false, end_of(r));
    rw_sim_disk_set_capacity(r->t.disk, 0);
    assert_false(rw_log_is_suspect(r->t.log));
}

static void confirmed_epochs_are_not_doubted_after_a_second_crash(void **state)
{
    (void)state;
    struct replica r;
    for (int is_full = 0; is_full < 2; is_full++) {
        open_with_a_checkpoint_ahead_of_the_manifest(&r, is_full);
        log_test_power_cut(&r.t, 1);
        open_replica(&r, false, end_of(&r));
        assert_false(rw_log_is_suspect(r.t.log));
        log_test_deinit(&r.t);
    }
}

static void confirmed_epochs_correct_a_batch_after_a_second_crash(void **state)
{
    (void)state;
    struct replica r;
    open_with_a_checkpoint_ahead_of_the_manifest(&r, false);
    log_test_power_cut(&r.t, 1);
    flip(&r, 1, EPOCH_AT + 3, 4);
    open_replica(&r, false, end_of(&r));
    assert_false(rw_log_is_suspect(r.t.log));
    assert_int_equal(read_batches(&r), BATCHES + 2);
    log_test_deinit(&r.t);
}

/* Under a lazy flush policy, the epochs above the recovery point are read from the batches. */
static void a_replica_that_has_only_a_gap_left_is_copied_again(void **state)
{
    (void)state;
    struct replica r;
    for (int64_t end = 0; end <= RECORDS + 1; end++) {
        fill(&r, RECORDS);
        assert_int_equal(rw_log_truncate(r.t.log, end), RW_OK);
        log_test_power_cut(&r.t, 1);
        r.t.config.flush_messages = 1000;
        open_replica(&r, false, 0);
        assert_int_equal(rw_log_end(r.t.log), end);
        assert_int_equal(rw_log_has_lost_epochs(r.t.log), end > 0 && end < RECORDS);
        log_test_deinit(&r.t);
    }
}

/* The checkpoint lacks the epoch of the last two batches, which were acknowledged. */
static void append_under_a_lazy_policy(struct replica *r)
{
    fill(r, RECORDS);
    r->t.config.flush_messages = 1000;
    rw_log_configure(r->t.log, &r->t.config);
    assert_int_equal(rw_log_sync_manifest(r->t.log), RW_OK);
    copy_batch(r, end_of(r), epoch_of(BATCHES));
    copy_batch(r, end_of(r) + RECORDS, epoch_of(BATCHES + 1));
}

static void a_durable_policy_keeps_what_a_lazy_one_has_acknowledged(void **state)
{
    (void)state;
    struct replica r;
    for (int is_running = 0; is_running <= 1; is_running++) {
        append_under_a_lazy_policy(&r);
        r.t.config.flush_messages = 1;
        if (is_running) {
            rw_log_configure(r.t.log, &r.t.config);
            assert_int_equal(rw_log_sync_manifest(r.t.log), RW_OK);
        }
        for (int kills = 0; kills < 2; kills++) {
            log_test_close(&r.t, false);
            open_replica(&r, false, end_of(&r));
            assert_int_equal(read_batches(&r), BATCHES + 2);
            assert_false(rw_log_is_suspect(r.t.log));
        }
        log_test_deinit(&r.t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outdated_checkpoint_is_not_taken_for_corruption),
        cmocka_unit_test(a_flipped_bit_in_the_checkpoint_changes_no_batch),
        cmocka_unit_test(confirmed_epochs_are_not_doubted_after_a_second_crash),
        cmocka_unit_test(confirmed_epochs_correct_a_batch_after_a_second_crash),
        cmocka_unit_test(a_replica_that_has_only_a_gap_left_is_copied_again),
        cmocka_unit_test(a_durable_policy_keeps_what_a_lazy_one_has_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
