/* Logs that an earlier release or another program has written, with no regard for entries. */
#include "indexed_log.h"

#include "base/crc32c.h"
#include "log/format/epochs.h"
#include "log/format/manifest.h"

/* Returns it as it was. An earlier release writes zeros in place of indexed_from. */
static int64_t replace_indexed_from(struct replica *r, int64_t indexed_from)
{
    uint8_t slots[RW_MANIFEST_BYTES];
    struct rw_buf bytes = {0};
    struct rw_manifest m;
    struct rw_path path;
    uint64_t sequence = 0;
    assert_int_equal(rw_path_join(&path, r->t.dir, RW_MANIFEST_NAME, NULL), RW_OK);
    assert_int_equal(rw_file_load(&r->t.env, path.s, &bytes), RW_OK);
    assert_int_equal(rw_manifest_decode(bytes.p, bytes.n, &m, &sequence), 2);
    const int64_t before = m.indexed_from;
    m.indexed_from = indexed_from;
    rw_manifest_encode(&m, sequence, slots);
    rw_manifest_encode(&m, sequence, slots + RW_MANIFEST_SLOT_BYTES);
    assert_int_equal(rw_file_replace(&r->t.env, path.s, slots, sizeof(slots), true), RW_OK);
    rw_buf_deinit(&bytes);
    return before;
}

static void fill_as_earlier_release(struct replica *r, int64_t stride)
{
    fill(r, stride);
    log_test_close(&r->t, true);
    log_test_remove_batch_indexes(&r->t);
    assert_int_equal(replace_indexed_from(r, INT64_MAX), 0);
}

static void assert_adopted_silently(struct replica *r)
{
    assert_false(rw_log_has_adopted(r->t.log) || rw_log_was_short(r->t.log));
    log_test_close(&r->t, true);
    assert_indexes_match(r);
    assert_int_equal(replace_indexed_from(r, 0), 0);
}

static void old_data_is_adopted_by_the_first_read_or_by_the_scrubber(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 8; i++) {
        const bool clean = i % 2, reads = i / 2 % 2;
        fill_as_earlier_release(&r, i / 4 ? GAPS : RECORDS);
        open_replica(&r, clean, end_of(&r));
        assert_false(exists(&r, index_of(&r, 0).s)); /* the open does not wait for it */
        if (reads)
            assert_whole(&r);
        else
            assert_scrub_finds_nothing(&r);
        assert_adopted_silently(&r);
        flip(&r, 1, EPOCH_AT + 3, 1);
        open_replica(&r, true, end_of(&r));
        assert_whole(&r);
        log_test_deinit(&r.t);
    }
}

static void old_breaks_above_the_mark_are_kept(void **state)
{
    (void)state;
    struct replica r;
    fill_as_earlier_release(&r, GAPS);
    open_replica(&r, false, 0);
    assert_whole(&r);
    assert_adopted_silently(&r);
    log_test_deinit(&r.t);
}

static void a_corrupt_batch_of_old_data_costs_no_other(void **state)
{
    (void)state;
    const size_t fields[] = {
        LENGTH_AT - 2, LENGTH_AT + 3, CRC_AT - 1, CRC_AT, LAST_OFFSET_DELTA_AT + 3, PRODUCER_ID_AT};
    struct replica r;
    struct rw_log_range range;
    for (size_t i = 0; i < sizeof(fields) / sizeof(*fields) * 2 * BATCHES; i++) {
        const int corrupt = (int)(i / 2 % BATCHES);
        const bool clean = i % 2;
        fill_as_earlier_release(&r, RECORDS);
        flip(&r, corrupt, fields[i / 2 / BATCHES], 2);
        open_alone(&r, clean, end_of(&r));
        assert_int_equal(rw_log_end(r.t.log), end_of(&r));
        for (int batch = 0; batch < BATCHES; batch++) {
            const int rc = rw_log_read(r.t.log, batch * r.stride, INT64_MAX, 1, true, &range);
            assert_int_equal(rc, batch == corrupt ? RW_E_CORRUPT : RW_OK);
            if (rc == RW_OK)
                rw_log_range_release(&range);
        }
        log_test_deinit(&r.t);
    }
}

/* This release no longer writes that field. */
static void store_checksum_of_checkpoint(struct replica *r)
{
    enum { EPOCHS_CRC_AT = 32 };
    struct rw_buf text = {0}, slots = {0};
    assert_int_equal(rw_file_load(&r->t.env, "/t-0/" RW_EPOCHS_NAME, &text), RW_OK);
    assert_int_equal(rw_file_load(&r->t.env, "/t-0/" RW_MANIFEST_NAME, &slots), RW_OK);
    for (uint8_t *slot = slots.p; slot < slots.p + slots.n; slot += RW_MANIFEST_SLOT_BYTES) {
        rw_store_be64(slot + EPOCHS_CRC_AT, rw_crc32c(0, text.p, text.n));
        rw_store_be32(slot, rw_crc32c(0, slot + 4, RW_MANIFEST_SLOT_BYTES - 4));
    }
    assert_int_equal(rw_file_replace(&r->t.env, "/t-0/" RW_MANIFEST_NAME, slots.p, slots.n, true),
                     RW_OK);
    rw_buf_deinit(&text);
    rw_buf_deinit(&slots);
}

static void a_checkpoint_that_the_old_manifest_verifies_corrects_an_epoch(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 2 * BATCHES; i++) {
        fill_as_earlier_release(&r, RECORDS);
        store_checksum_of_checkpoint(&r);
        flip(&r, i / 2, EPOCH_AT + 3, 4);
        open_replica(&r, i % 2, end_of(&r));
        assert_whole(&r);
        assert_adopted_silently(&r);
        log_test_deinit(&r.t);
    }
}

static void a_power_cut_in_an_adoption_costs_nothing(void **state)
{
    (void)state;
    struct replica r;
    for (int is_checkpointed = 0; is_checkpointed < 2; is_checkpointed++) {
        bool was_cut = true;
        for (uint64_t i = 0; was_cut; i++) {
            struct rw_scrub s = {0};
            fill_as_earlier_release(&r, GAPS);
            const struct rw_log_open_args args = {
                .is_replica = true, .recovery_point = is_checkpointed ? end_of(&r) : 0};
            rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 16});
            int rc = rw_log_open(&r.t.env, r.t.dir, &r.t.config, &args, &r.t.log);
            if (!rc)
                rc = scrub_to_damage(&r, &s);
            rw_scrub_deinit(&s);
            was_cut = rw_sim_disk_is_cut(r.t.disk);
            assert_true(rc == 0 || was_cut);
            log_test_power_cut(&r.t, i);
            open_replica(&r, false, args.recovery_point);
            assert_whole(&r);
            assert_adopted_silently(&r);
            log_test_deinit(&r.t);
        }
    }
}

/* Replaces the batches of the closed log from this one on, as a follower does that has diverged.
 * The new ones are all in that batch's segment, and have epoch 9. */
static void truncate_and_continue(struct replica *r, int batch, int n, size_t value_size)
{
    struct rw_buf bytes = {0}, b = {0};
    for (int later = batch + PER_SEGMENT; later / PER_SEGMENT < SEGMENTS; later += PER_SEGMENT)
        rw_sim_disk_lose(r->t.disk, segment_of(r, later).s);
    const struct rw_path path = segment_of(r, batch);
    assert_int_equal(rw_file_load(&r->t.env, path.s, &bytes), RW_OK);
    bytes.n = (size_t)(batch % PER_SEGMENT) * r->batch_bytes;
    log_test_batch(&b, RECORDS, 1001, value_size);
    rw_batch_set_leader_epoch(b.p, 9);
    for (int i = 0; i < n; i++) {
        rw_batch_set_base_offset(b.p, (batch + i) * r->stride);
        rw_buf_add(&bytes, b.p, b.n);
    }
    assert_int_equal(rw_file_replace(&r->t.env, path.s, bytes.p, bytes.n, true), RW_OK);
    rw_buf_deinit(&bytes);
    rw_buf_deinit(&b);
}

static void assert_continued(struct replica *r, int batch, int n)
{
    int64_t records = 0;
    assert_int_equal(rw_log_end(r->t.log), (batch + n) * RECORDS);
    assert_int_equal(log_test_read_all(&r->t, 0, &records), (batch + n) * RECORDS);
    assert_int_equal(records, (batch + n) * RECORDS);
    assert_int_equal(rw_log_latest_epoch(r->t.log), n ? 9 : epoch_of(batch - 1));
    assert_scrub_finds_nothing(r);
}

static void entries_are_dropped_after_an_earlier_release_has_written_the_manifest(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 2 * (BATCHES - 1); i++) {
        const int batch = 1 + i / 2, n = i % 2;
        fill(&r, RECORDS);
        log_test_close(&r.t, true);
        truncate_and_continue(&r, batch, n, 20);
        assert_int_equal(replace_indexed_from(&r, INT64_MAX), 0);
        assert_int_equal(rw_file_remove_in(&r.t.env, r.t.dir, RW_EPOCHS_NAME), RW_OK);
        open_replica(&r, true, (batch + n) * r.stride);
        assert_continued(&r, batch, n);
        assert_adopted_silently(&r);
        log_test_deinit(&r.t);
    }
}

/* Apache Kafka changes neither the manifest nor the batch indexes. */
static void a_segment_that_another_program_has_truncated_and_continued_is_adopted(void **state)
{
    (void)state;
    const size_t value_sizes[] = {5, 20, 50};
    struct replica r;
    for (int i = 0; i < 2 * 2 * 3 * BATCHES; i++) {
        const bool clean = i % 2;
        const int n = i / 2 % 2 ? 1 : 5, batch = i / 12;
        fill(&r, RECORDS);
        log_test_close(&r.t, true);
        truncate_and_continue(&r, batch, n, value_sizes[i / 4 % 3]);
        open_alone(&r, clean, (batch + n) * r.stride);
        assert_continued(&r, batch, n);
        log_test_close(&r.t, true);
        assert_indexes_match(&r);
        log_test_deinit(&r.t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_data_is_adopted_by_the_first_read_or_by_the_scrubber),
        cmocka_unit_test(old_breaks_above_the_mark_are_kept),
        cmocka_unit_test(a_corrupt_batch_of_old_data_costs_no_other),
        cmocka_unit_test(a_checkpoint_that_the_old_manifest_verifies_corrects_an_epoch),
        cmocka_unit_test(a_power_cut_in_an_adoption_costs_nothing),
        cmocka_unit_test(entries_are_dropped_after_an_earlier_release_has_written_the_manifest),
        cmocka_unit_test(a_segment_that_another_program_has_truncated_and_continued_is_adopted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
