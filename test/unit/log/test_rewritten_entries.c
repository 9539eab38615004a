/* A batch index stays true when its segment is rolled, truncated, repaired or compacted. */
#include "indexed_log.h"

#include "log/compact/compact.h"
#include "log/repair/reopen.h"
#include "log/repair/splice.h"

static void a_power_cut_in_a_truncation_leaves_no_outdated_entry(void **state)
{
    (void)state;
    enum { KEPT = PER_SEGMENT + 1 };
    struct replica r;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        fill(&r, RECORDS);
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 16});
        was_cut = rw_log_truncate(r.t.log, KEPT * r.stride) != RW_OK;
        log_test_power_cut(&r.t, i);
        open_alone(&r, false, 0);
        assert_in_range(read_batches(&r), KEPT, was_cut ? BATCHES : KEPT);
        assert_scrub_finds_nothing(&r);
        log_test_close(&r.t, true);
        assert_indexes_match(&r);
        log_test_deinit(&r.t);
    }
}

/* Without their entries, recovery cuts the breaks. The entries must not come back later. */
static void nor_does_a_kill_in_a_truncation_before_a_power_cut(void **state)
{
    (void)state;
    struct replica r;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        fill(&r, GAPS);
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 16});
        was_cut = rw_log_truncate(r.t.log, (PER_SEGMENT - 1) * r.stride + RECORDS) != RW_OK;
        (void)rw_log_close(r.t.log, false);
        rw_sim_disk_revive(r.t.disk);
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){0});
        open_alone(&r, false, 0);
        log_test_power_cut(&r.t, i);
        open_alone(&r, false, 0);
        assert_in_range(read_batches(&r), PER_SEGMENT, BATCHES);
        assert_scrub_finds_nothing(&r);
        log_test_deinit(&r.t);
    }
}

/* The new segment's batch index is created first, and stays. */
static void a_roll_that_has_failed_leaves_no_closing_entry(void **state)
{
    (void)state;
    struct replica r = {.stride = RECORDS};
    int failures = 0;
    for (uint64_t i = 0; i < 40; i++) {
        log_test_open_sim(&r.t, 1);
        copy_batch(&r, 0, epoch_of(0));
        if (i % 2)
            assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.full_at = 1 + i / 4});
        failures += rw_log_roll(r.t.log) == RW_E_FULL;
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){0});
        copy_batch(&r, RECORDS, epoch_of(1));
        const bool clean = i / 2 % 2;
        log_test_close(&r.t, clean);
        assert_int_equal(log_test_open(&r.t, clean, 0), RW_OK);
        assert_int_equal(read_batches(&r), 2);
        log_test_deinit(&r.t);
    }
    assert_true(failures > 0);
}

static void a_lost_segment_is_patched_only_with_the_batches_of_its_entries(void **state)
{
    (void)state;
    struct replica r;
    for (int first = 0; first < BATCHES - PER_SEGMENT; first += PER_SEGMENT) {
        struct rw_scrub s = {0};
        struct rw_buf given = {0};
        fill(&r, GAPS);
        log_test_close(&r.t, true);
        rw_sim_disk_lose(r.t.disk, segment_of(&r, first).s);
        open_replica(&r, true, end_of(&r));
        assert_epochs(&r);
        for (int batch = first; batch < first + PER_SEGMENT; batch++) {
            assert_int_equal(scrub_to_damage(&r, &s), RW_E_CORRUPT);
            assert_int_equal(s.offset, batch * r.stride);
            for (int is_other_epoch = 0; is_other_epoch < 2; is_other_epoch++) {
                log_test_batch(&given, RECORDS, is_other_epoch ? 1000 : 999, 20);
                rw_batch_set_base_offset(given.p, s.offset);
                rw_batch_set_leader_epoch(given.p, epoch_of(batch) + is_other_epoch);
                assert_int_equal(rw_scrub_patch(r.t.log, &s, rw_slice(given.p, given.n)),
                                 RW_E_RANGE);
                rw_buf_clear(&given);
            }
            assert_int_equal(offer(&r, &s, &given, s.offset), RW_OK);
            rw_buf_clear(&given);
        }
        assert_int_equal(scrub_to_damage(&r, &s), 0);
        assert_whole(&r);
        assert_indexes_match(&r);
        rw_scrub_deinit(&s);
        rw_buf_deinit(&given);
        log_test_deinit(&r.t);
    }
}

/* The other replica has compressed the batch differently, so the later positions change. */
static int splice_larger_batch(struct replica *r, int batch)
{
    struct rw_scrub s = {0};
    struct rw_splice *splice = NULL;
    struct rw_buf b = {0};
    log_test_batch(&b, RECORDS, 1000, 50);
    rw_batch_set_base_offset(b.p, batch * r->stride);
    rw_batch_set_leader_epoch(b.p, epoch_of(batch));
    int rc = scrub_to_damage(r, &s);
    if (rc == RW_E_CORRUPT && (rc = rw_splice_begin(r->t.log, &s, &splice)) == RW_OK &&
        (rc = rw_splice_add(r->t.log, splice, rw_slice(b.p, b.n))) == RW_OK &&
        (rc = rw_splice_finish(r->t.log, splice)) == RW_OK)
        rc = rw_log_mend(&r->t.log, splice);
    rw_splice_free(splice);
    rw_scrub_deinit(&s);
    rw_buf_deinit(&b);
    return rc;
}

static void a_power_cut_in_a_splice_leaves_a_matching_index(void **state)
{
    (void)state;
    struct replica r;
    for (int variant = 0; variant < 2 * (BATCHES - 1); variant++) {
        const int batch = variant / 2;
        bool was_cut = true;
        for (uint64_t i = 0; was_cut; i++) {
            fill(&r, variant % 2 ? GAPS : RECORDS);
            flip(&r, batch, PRODUCER_ID_AT, 0);
            rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 8});
            const int rc = splice_larger_batch(&r, batch);
            was_cut = rw_sim_disk_is_cut(r.t.disk);
            assert_true(rc == RW_OK || was_cut);
            log_test_power_cut(&r.t, i);
            open_replica(&r, false, end_of(&r));
            assert_int_equal(splice_larger_batch(&r, batch), RW_OK);
            assert_scrub_finds_nothing(&r);
            assert_whole(&r);
            assert_false(rw_log_was_short(r.t.log));
            log_test_close(&r.t, true);
            assert_indexes_match(&r);
            log_test_deinit(&r.t);
        }
    }
}

static int compact(struct replica *r)
{
    const struct rw_compaction_args args = {.below =
                                                (BATCHES - PER_SEGMENT - 1) * r->stride + RECORDS,
                                            .keeps_epochs = true,
                                            .map_bytes = 4096,
                                            .map_load_factor = 0.9};
    struct rw_compaction *c;
    int rc = rw_compaction_begin(r->t.log, &args, &c);
    if (rc)
        return rc;
    while ((rc = rw_compaction_step(c, 1 << 20)) > 0)
        if (rc == RW_COMPACTION_INSTALL)
            rw_compaction_install(c);
    rw_compaction_end(c);
    return rc;
}

/* All records have one key. Large segments are merged. */
static void a_power_cut_in_a_compaction_leaves_a_matching_index(void **state)
{
    (void)state;
    struct replica r;
    for (int merges = 0; merges < 2; merges++) {
        bool was_cut = true;
        for (uint64_t i = 0; was_cut; i++) {
            int64_t records = 0;
            fill(&r, GAPS);
            r.t.config.segment_bytes *= merges ? 10 : 1;
            rw_log_configure(r.t.log, &r.t.config);
            rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 16});
            const int rc = compact(&r);
            was_cut = rw_sim_disk_is_cut(r.t.disk);
            assert_true(rc == RW_OK || was_cut);
            log_test_power_cut(&r.t, i);
            open_replica(&r, false, end_of(&r));
            assert_indexes_match(&r);
            assert_scrub_finds_nothing(&r);
            assert_epochs(&r);
            assert_false(rw_log_was_short(r.t.log));
            assert_int_equal(log_test_read_all(&r.t, 0, &records), end_of(&r));
            assert_in_range(records, PER_SEGMENT * RECORDS + 1,
                            was_cut ? BATCHES * RECORDS : PER_SEGMENT * RECORDS + 1);
            log_test_deinit(&r.t);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_power_cut_in_a_truncation_leaves_no_outdated_entry),
        cmocka_unit_test(nor_does_a_kill_in_a_truncation_before_a_power_cut),
        cmocka_unit_test(a_roll_that_has_failed_leaves_no_closing_entry),
        cmocka_unit_test(a_lost_segment_is_patched_only_with_the_batches_of_its_entries),
        cmocka_unit_test(a_power_cut_in_a_splice_leaves_a_matching_index),
        cmocka_unit_test(a_power_cut_in_a_compaction_leaves_a_matching_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
