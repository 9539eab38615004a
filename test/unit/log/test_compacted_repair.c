/* Repairing a compacted replica, where other replicas may have other batches in its gaps. */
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
    assert_int_equal(offer(&r, &s, &given, 4), RW_E_RANGE);
    assert_int_equal(offer(&r, &s, &given, 10), RW_OK);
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
    flip(&r, 1, PRODUCER_ID_AT, 0);
    assert_int_equal(rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20), RW_E_CORRUPT);
    assert_int_equal(s.offset, r.stride);
    assert_int_equal(s.damage_below, r.stride + RECORDS);
    rw_scrub_deinit(&s);
    log_test_deinit(&r.t);
}

static void repairing_one_batch_does_not_hide_the_loss_of_the_next(void **state)
{
    (void)state;
    struct replica r;
    struct rw_scrub s = {0};
    struct rw_buf given = {0};
    fill(&r, 4);
    flip(&r, 1, LAST_OFFSET_DELTA_AT + 3, 2); /* it claims to end where the next one does */
    flip(&r, 2, PRODUCER_ID_AT, 0);
    for (int batch = 1; batch <= 2; batch++) {
        assert_int_equal(rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20), RW_E_CORRUPT);
        assert_int_equal(s.offset, batch * r.stride);
        assert_int_equal(s.damage_below, 2 * r.stride + RECORDS);
        assert_int_equal(offer(&r, &s, &given, batch * r.stride), RW_OK);
    }
    assert_int_equal(read_batches(&r), BATCHES);
    rw_buf_deinit(&given);
    rw_scrub_deinit(&s);
    log_test_deinit(&r.t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_compacted_log_is_not_patched_with_an_outdated_batch_of_the_same_size),
        cmocka_unit_test(a_batch_with_a_corrupt_offset_after_a_gap_is_requested_by_its_true_offset),
        cmocka_unit_test(repairing_one_batch_does_not_hide_the_loss_of_the_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
