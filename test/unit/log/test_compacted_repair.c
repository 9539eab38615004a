/* Repairing a compacted replica, where gaps leave the extent of corruption in doubt. */
#include "replica_test.h"

static void a_compacted_log_is_not_patched_with_an_outdated_batch_of_the_same_size(void **state)
{
    (void)state;
    struct replica r;
    struct rw_scrub s = {0};
    struct rw_buf given = {0};
    fill(&r, 10);
    flip(&r, 1, PRODUCER_ID_AT, 0);
    assert_int_equal(rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20), RW_E_CORRUPT);
    assert_int_equal(offer(&r, &s, &given, 4), RW_E_RANGE);
    rw_buf_clear(&given);
    assert_int_equal(offer(&r, &s, &given, 10), RW_OK); /* it has the CRC of the damaged one */
    rw_buf_clear(&given);
    flip(&r, 1, 16, 0); /* now the header tells nothing */
    flip(&r, 1, CRC_AT, 0);
    flip(&r, 1, PRODUCER_ID_AT, 0);
    assert_int_equal(offer(&r, &s, &given, 4), RW_E_SHORT);
    assert_int_equal(offer(&r, &s, &given, 10), RW_E_RANGE);
    rw_buf_clear(&given);
    assert_int_equal(offer(&r, &s, &given, 10), RW_E_SHORT);
    assert_int_equal(offer(&r, &s, &given, 20), RW_OK);
    assert_int_equal(read_batches(&r), BATCHES);
    rw_buf_deinit(&given);
    rw_scrub_deinit(&s);
    log_test_deinit(&r.t);
}

/* The other replica may have lost the batches that follow. */
static void a_batch_with_a_corrupt_crc_is_identified_by_its_contents(void **state)
{
    (void)state;
    struct replica r;
    struct rw_scrub s = {0};
    struct rw_buf given = {0};
    fill(&r, 10);
    flip(&r, 1, CRC_AT, 0);
    assert_int_equal(rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20), RW_E_CORRUPT);
    assert_int_equal(offer(&r, &s, &given, 4), RW_E_RANGE);
    rw_buf_clear(&given);
    assert_int_equal(offer(&r, &s, &given, 10), RW_OK);
    assert_int_equal(read_batches(&r), BATCHES);
    rw_buf_deinit(&given);
    rw_scrub_deinit(&s);
    log_test_deinit(&r.t);
}

static void a_patch_goes_beyond_an_intact_batch_whose_offsets_the_next_one_claims(void **state)
{
    (void)state;
    struct replica r;
    struct rw_scrub s = {0};
    struct rw_buf given = {0};
    fill(&r, 5);
    flip(&r, 4, LENGTH_AT - 1, 2); /* its offset, 20, becomes 16 */
    int rc = 1;
    while (rc == 1)
        rc = rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20);
    assert_int_equal(rc, RW_E_CORRUPT);
    assert_int_equal(s.damage_bytes, 2 * r.batch_bytes);
    assert_int_equal(offer(&r, &s, &given, 15), RW_E_SHORT);
    assert_int_equal(offer(&r, &s, &given, 20), RW_OK);
    assert_int_equal(read_batches(&r), BATCHES);
    rw_buf_deinit(&given);
    rw_scrub_deinit(&s);
    log_test_deinit(&r.t);
}

/* A replica that has compacted less would respond with a batch from the gap. */
static void a_batch_with_a_corrupt_offset_after_a_gap_is_requested_by_its_true_offset(void **state)
{
    (void)state;
    struct replica r;
    struct rw_scrub s = {0};
    fill(&r, 10);
    flip(&r, 1, LENGTH_AT - 1, 7);
    assert_int_equal(rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20), RW_E_CORRUPT);
    assert_int_equal(s.offset, RECORDS);
    assert_int_equal(rw_scrub_claimed_offset(r.t.log, &s), r.stride);
    rw_scrub_deinit(&s);
    log_test_deinit(&r.t);
}

/* With a stride of 4, the last batch but one then claims to end where the last one does. */
static void flip_claimed_end(struct replica *r, bool with_count)
{
    flip(r, BATCHES - 2, LAST_OFFSET_DELTA_AT + 3, 2);
    if (with_count)
        flip(r, BATCHES - 2, RW_BATCH_HEADER_SIZE - 1, 2);
}

static void open_with_two_corrupt_batches(struct replica *r, bool with_count)
{
    fill(r, 4);
    log_test_close(&r->t, false);
    flip_claimed_end(r, with_count);
    flip(r, BATCHES - 1, LENGTH_AT - 1, 6);
    open_replica(r, false, end_of(r));
}

static void the_synced_mark_does_not_confirm_a_batch_that_another_follows(void **state)
{
    (void)state;
    struct replica r;
    open_with_two_corrupt_batches(&r, false);
    assert_int_equal(rw_log_end(r.t.log), (BATCHES - 3) * r.stride + RECORDS);
    log_test_deinit(&r.t);
}

static void repairing_one_batch_does_not_hide_the_loss_of_the_next(void **state)
{
    (void)state;
    struct replica r;
    struct rw_scrub s = {0};
    int rc;
    open_with_two_corrupt_batches(&r, true);
    assert_int_equal(rw_log_end(r.t.log), end_of(&r));
    flip_claimed_end(&r, true);
    while ((rc = rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20)) == 1)
        continue;
    assert_int_equal(rc, RW_E_CORRUPT);
    assert_int_equal(s.damage_below, end_of(&r));
    rw_scrub_deinit(&s);
    log_test_deinit(&r.t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_compacted_log_is_not_patched_with_an_outdated_batch_of_the_same_size),
        cmocka_unit_test(a_batch_with_a_corrupt_crc_is_identified_by_its_contents),
        cmocka_unit_test(a_patch_goes_beyond_an_intact_batch_whose_offsets_the_next_one_claims),
        cmocka_unit_test(a_batch_with_a_corrupt_offset_after_a_gap_is_requested_by_its_true_offset),
        cmocka_unit_test(the_synced_mark_does_not_confirm_a_batch_that_another_follows),
        cmocka_unit_test(repairing_one_batch_does_not_hide_the_loss_of_the_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
