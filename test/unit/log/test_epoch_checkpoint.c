/* Opens a replica whose epoch checkpoint is outdated or cannot be used. */
#include "replica_test.h"

#include "log/format/checkpoint.h"
#include "log/state/damage.h"
#include "log/recovery/recovery.h"

static void assert_trusted(const struct replica *r)
{
    assert_false(rw_log_must_be_copied(r->t.log) || rw_log_was_short(r->t.log));
    assert_int_equal(rw_log_latest_epoch(r->t.log), epoch_of(BATCHES + 1));
}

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
    assert_trusted(&r);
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
        assert_trusted(&r);
        log_test_deinit(&r.t);
    }
}

static void a_replica_that_has_only_a_gap_left_needs_its_checkpoint(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 2 * (RECORDS + 2); i++) {
        const int64_t end = i / 2;
        const bool has_checkpoint = i % 2;
        fill(&r, RECORDS);
        assert_int_equal(rw_log_truncate(r.t.log, end), RW_OK);
        log_test_power_cut(&r.t, 1);
        if (!has_checkpoint)
            assert_int_equal(rw_file_remove_in(&r.t.env, r.t.dir, RW_EPOCHS_NAME), RW_OK);
        open_replica(&r, false, 0);
        assert_int_equal(rw_log_end(r.t.log), end);
        assert_int_equal(rw_log_has_lost_epochs(r.t.log),
                         !has_checkpoint && end > 0 && end < RECORDS);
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
            assert_trusted(&r);
        }
        log_test_deinit(&r.t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outdated_checkpoint_is_not_taken_for_corruption),
        cmocka_unit_test(a_flipped_bit_in_the_checkpoint_changes_no_batch),
        cmocka_unit_test(a_replica_that_has_only_a_gap_left_needs_its_checkpoint),
        cmocka_unit_test(a_durable_policy_keeps_what_a_lazy_one_has_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
