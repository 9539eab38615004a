/* What a replica notices of damage that no CRC of Kafka's formats covers, and what it must not take
 * for damage. */
#include "replica_test.h"

#include <stdio.h>

#include "log/state/damage.h"
#include "log/format/checkpoint.h"
#include "log/datadir/dir.h"
#include "log/format/manifest.h"
#include "log/format/path.h"
#include "log/repair/reopen.h"
#include "log/repair/scrub.h"
#include "log/repair/splice.h"
#include "sim/disk.h"

static void a_wrong_epoch_is_corrected(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 2 * BATCHES * 8; i++) {
        const bool clean = i % 2;
        const int batch = i / 2 % BATCHES, bit = i / 2 / BATCHES;
        fill(&r, RECORDS);
        log_test_close(&r.t, clean);
        flip(&r, batch, EPOCH_AT + (bit == 7 ? 0 : 3), bit);
        open_replica(&r, clean, clean ? end_of(&r) : 0);
        assert_int_equal(read_batches(&r), BATCHES);
        assert_int_equal(rw_log_latest_epoch(r.t.log), epoch_of(BATCHES - 1));
        log_test_deinit(&r.t);
    }
}

static void a_wrong_epoch_is_corrected_though_the_checkpoint_found_no_space(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, RECORDS);
    log_test_close(&r.t, true);
    flip(&r, 1, EPOCH_AT + 3, 4);
    open_replica(&r, true, end_of(&r));
    copy_batch(&r, end_of(&r), epoch_of(BATCHES));
    copy_batch(&r, end_of(&r) + RECORDS, epoch_of(BATCHES + 1));
    rw_sim_disk_set_capacity(r.t.disk, 1);
    assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
    rw_sim_disk_set_capacity(r.t.disk, 0);
    assert_int_equal(read_batches(&r), BATCHES + 2);
    log_test_deinit(&r.t);
}

static void a_wrong_epoch_is_corrected_at_the_first_read_after_a_full_disk(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, RECORDS);
    copy_batch(&r, end_of(&r), epoch_of(BATCHES));
    copy_batch(&r, end_of(&r) + RECORDS, epoch_of(BATCHES + 1));
    rw_sim_disk_set_capacity(r.t.disk, 1);
    assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
    log_test_close(&r.t, false);
    rw_sim_disk_set_capacity(r.t.disk, 0);
    flip(&r, 1, EPOCH_AT + 3, 4);
    open_replica(&r, false, end_of(&r));
    assert_int_equal(read_batches(&r), BATCHES + 2);
    log_test_deinit(&r.t);
}

static void a_wrong_epoch_is_corrected_after_a_crash_has_undone_a_trim(void **state)
{
    (void)state;
    struct replica r;
    for (int batch = 1; batch < BATCHES; batch++) {
        fill(&r, RECORDS);
        assert_int_equal(rw_log_trim(r.t.log, RECORDS), RW_OK);
        copy_batch(&r, end_of(&r), epoch_of(BATCHES));
        assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
        log_test_close(&r.t, false);
        flip(&r, batch, EPOCH_AT + 3, 4);
        open_replica(&r, false, end_of(&r));
        assert_int_equal(read_batches(&r), BATCHES + 1);
        log_test_deinit(&r.t);
    }
}

static void a_wrong_epoch_does_not_get_into_the_cache_after_a_crash(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < BATCHES * BATCHES * 2; i++) {
        const int batch = i % BATCHES, recovery_point = i / BATCHES * 2;
        fill(&r, 4);
        log_test_close(&r.t, false);
        flip(&r, batch, EPOCH_AT + 3, 4);
        open_replica(&r, false, recovery_point);
        assert_int_equal(rw_log_latest_epoch(r.t.log), epoch_of(BATCHES - 1));
        log_test_deinit(&r.t);
    }
}

static void a_wrong_offset_is_corrected(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 4 * BATCHES * 5; i++) {
        const bool clean = i % 2, has_gaps = i / 2 % 2;
        const int batch = i / 4 % BATCHES, bit = 3 + i / 4 / BATCHES;
        fill(&r, has_gaps ? 4 : RECORDS);
        log_test_close(&r.t, clean);
        flip(&r, batch, 7, bit);
        open_replica(&r, clean, clean ? end_of(&r) : 0);
        assert_int_equal(rw_log_end(r.t.log), end_of(&r));
        assert_int_equal(read_batches(&r), BATCHES);
        log_test_deinit(&r.t);
    }
}

static void a_damaged_last_batch_does_not_move_the_end(void **state)
{
    (void)state;
    struct replica r;
    for (int clean = 0; clean < 2; clean++) {
        fill(&r, RECORDS);
        log_test_close(&r.t, clean);
        flip(&r, BATCHES - 1, LAST_OFFSET_DELTA_AT + 2, 0);
        open_replica(&r, clean, end_of(&r));
        assert_int_equal(rw_log_end(r.t.log), end_of(&r) - RECORDS);
        log_test_deinit(&r.t);
    }
}

static void producers_are_not_read_from_a_damaged_batch_in_silence(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, RECORDS);
    log_test_close(&r.t, true);
    flip(&r, PER_SEGMENT, PRODUCER_ID_AT, 7);
    open_replica(&r, true, end_of(&r));
    assert_false(rw_log_is_damaged(r.t.log));
    assert_int_equal(rw_log_truncate(r.t.log, (PER_SEGMENT + 2) * r.stride), RW_OK);
    assert_true(rw_log_is_damaged(r.t.log));
    log_test_deinit(&r.t);
}

static void a_damaged_timestamp_makes_no_segment_old(void **state)
{
    (void)state;
    for (int corrupt = 1; corrupt <= PER_SEGMENT; corrupt++) {
        struct replica r;
        struct rw_path index;
        int deleted = 0;

        fill(&r, RECORDS);
        log_test_close(&r.t, true);
        assert_int_equal(rw_path_of(&index, r.t.dir, 0, RW_SUFFIX_TIMEINDEX, NULL), RW_OK);
        rw_sim_disk_lose(r.t.disk, index.s);
        for (int batch = 0; batch < corrupt; batch++)
            flip(&r, batch, MAX_TIMESTAMP_AT + 6, 1);
        r.t.config.retention_ms = 100;
        open_replica(&r, true, end_of(&r));
        rw_log_check_times(r.t.log, 2000);
        assert_int_equal(rw_log_retain(r.t.log, 2000, end_of(&r), &deleted), RW_OK);
        assert_int_equal(deleted, 0);
        log_test_deinit(&r.t);
    }
}

static void damage_that_an_open_passes_over_is_a_hole(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, RECORDS);
    log_test_close(&r.t, false);
    flip(&r, BATCHES - PER_SEGMENT, LAST_OFFSET_DELTA_AT, 6);
    open_replica(&r, false, end_of(&r) - RECORDS);
    assert_true(rw_log_is_damaged(r.t.log));
    log_test_deinit(&r.t);
}

static void a_hole_that_was_noted_outlasts_a_power_cut(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, 4);
    assert_int_equal(rw_log_demand_copy(r.t.log), RW_OK);
    log_test_power_cut(&r.t, 1);
    open_replica(&r, false, end_of(&r));
    assert_true(rw_log_must_be_copied(r.t.log));
    log_test_deinit(&r.t);
}

static void a_segment_that_is_removed_or_cut_between_batches_is_missed(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 4 * (BATCHES - PER_SEGMENT); i++) {
        const bool clean = i % 2, has_gaps = i / 2 % 2;
        const int batch = i / 4;
        fill(&r, has_gaps ? 4 : RECORDS);
        log_test_close(&r.t, clean);
        if (batch % PER_SEGMENT == 0)
            rw_sim_disk_lose(r.t.disk, segment_of(&r, batch).s);
        else
            rw_sim_disk_shorten(r.t.disk, segment_of(&r, batch).s,
                                (uint64_t)(batch % PER_SEGMENT) * r.batch_bytes);
        for (int opens = 0; opens < 2; opens++) {
            open_replica(&r, clean, end_of(&r));
            assert_true(rw_log_is_damaged(r.t.log));
            assert_int_equal(rw_log_start(r.t.log), 0);
            assert_int_equal(read_batches(&r), batch);
            log_test_close(&r.t, clean);
        }
        log_test_deinit(&r.t);
    }
}

static void assert_whole_after_a_power_cut(struct replica *r)
{
    assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
    const int64_t end = rw_log_end(r->t.log);
    log_test_power_cut(&r->t, 1);
    open_replica(r, false, end);
    assert_false(rw_log_is_damaged(r->t.log));
    assert_int_equal(rw_log_end(r->t.log), end);
    log_test_deinit(&r->t);
}

static void what_a_replica_removes_itself_is_not_missed(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, 4); /* its start is not stored */
    assert_int_equal(rw_log_trim(r.t.log, 24), RW_OK);
    rw_log_unlink_deleted(r.t.log, INT64_MAX);
    assert_whole_after_a_power_cut(&r);

    fill(&r, 4); /* a cut inside of a gap */
    assert_int_equal(rw_log_truncate(r.t.log, 19), RW_OK);
    assert_whole_after_a_power_cut(&r);

    fill(&r, RECORDS); /* and inside of a batch */
    assert_int_equal(rw_log_truncate(r.t.log, 7), RW_OK);
    assert_whole_after_a_power_cut(&r);

    fill(&r, 4);
    assert_int_equal(rw_log_reset(r.t.log, 100), RW_OK);
    assert_whole_after_a_power_cut(&r);

    fill(&r, 4); /* a gap that no segment can span */
    copy_batch(&r, INT64_C(1) << 33, 9);
    assert_whole_after_a_power_cut(&r);

    fill(&r, RECORDS); /* by a program that is no broker */
    log_test_close(&r.t, true);
    assert_int_equal(log_test_open(&r.t, true, end_of(&r)), RW_OK);
    assert_int_equal(rw_log_trim(r.t.log, 12), RW_OK);
    rw_log_unlink_deleted(r.t.log, INT64_MAX);
    assert_whole_after_a_power_cut(&r);
}

enum gap_maker { A_CUT, A_LONG_JUMP, KAFKA, KAFKA_AS_ONLY_REPLICA, GAP_MAKERS };

/* The last two segments do not adjoin. */
static void fill_with_a_gap(struct replica *r, enum gap_maker maker)
{
    fill(r, 4);
    if (maker == A_CUT)
        assert_int_equal(rw_log_truncate(r->t.log, end_of(r) - 3), RW_OK);
    for (int i = 0; i < PER_SEGMENT; i++)
        copy_batch(r, (maker == A_LONG_JUMP ? INT64_C(1) << 33 : 100) + INT64_C(4) * i, 9);
    assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
    if (maker < KAFKA)
        return;
    const int64_t end = rw_log_end(r->t.log);
    log_test_close(&r->t, true);
    char manifest[128];
    log_test_file(&r->t, RW_MANIFEST_NAME, manifest, sizeof(manifest));
    rw_sim_disk_lose(r->t.disk, manifest);
    log_test_remove_batch_indexes(&r->t);
    rw_sim_disk_shorten(r->t.disk, segment_of(r, BATCHES - 1).s, 2 * r->batch_bytes);
    if (maker == KAFKA) {
        open_replica(r, true, end);
    } else {
        const struct rw_log_open_args alone = {
            .clean = true, .recovery_point = end, .resumes = true};
        assert_int_equal(rw_log_open(&r->t.env, r->t.dir, &r->t.config, &alone, &r->t.log), RW_OK);
        rw_log_become_replica(r->t.log);
    }
    assert_int_equal(rw_log_store_damage(r->t.log), RW_OK); /* syncs the new manifest's name */
}

static void a_segment_below_a_gap_is_missed_too(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < GAP_MAKERS * BATCHES; i++) {
        const int batch = i / GAP_MAKERS;
        const bool is_damaged = batch < BATCHES - 1;
        fill_with_a_gap(&r, (enum gap_maker)(i % GAP_MAKERS));
        const int64_t end = rw_log_end(r.t.log);
        log_test_power_cut(&r.t, 1);
        if (batch % PER_SEGMENT == 0)
            rw_sim_disk_lose(r.t.disk, segment_of(&r, batch).s);
        else if (is_damaged)
            rw_sim_disk_shorten(r.t.disk, segment_of(&r, batch).s,
                                (uint64_t)(batch % PER_SEGMENT) * r.batch_bytes);
        open_replica(&r, false, end);
        assert_int_equal(rw_log_is_damaged(r.t.log), is_damaged);
        assert_int_equal(rw_log_start(r.t.log), 0);
        log_test_deinit(&r.t);
    }
    for (enum gap_maker maker = 0; maker < GAP_MAKERS; maker++) {
        fill_with_a_gap(&r, maker);
        assert_int_equal(rw_log_trim(r.t.log, 12), RW_OK);
        rw_log_unlink_deleted(r.t.log, INT64_MAX);
        assert_whole_after_a_power_cut(&r);
    }
}

static void assert_verifies(struct replica *r)
{
    struct rw_log_verify v = {0};
    uint64_t trailing = 0;
    assert_int_equal(rw_log_verify(r->t.log, &v), RW_OK);
    assert_int_equal(v.bad_batches, 0);
    assert_int_equal(rw_log_trailing_bytes(r->t.log, &trailing), RW_OK);
    assert_int_equal(trailing, 0);
}

/* The second segment is left with batch 3 and so many bytes of batch 4. */
static void lose_end_of_segment(struct replica *r, int64_t stride, size_t rest)
{
    fill(r, stride);
    log_test_close(&r->t, false);
    rw_sim_disk_shorten(r->t.disk, segment_of(r, 3).s, r->batch_bytes + rest);
    open_replica(r, false, 6 * stride - (stride - RECORDS));
}

static void a_truncation_into_lost_records_keeps_them_as_damage(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        struct replica r;
        struct rw_scrub s = {0};
        struct rw_log_range range;
        lose_end_of_segment(&r, i % 2 ? 4 : RECORDS, i / 2 ? 70 : 0);
        const int64_t end = 4 * r.stride + RECORDS;
        assert_int_equal(rw_log_truncate(r.t.log, end), RW_OK);
        copy_batch(&r, end, 9);
        assert_int_equal(rw_log_read(r.t.log, end, INT64_MAX, 1024, true, &range), RW_OK);
        assert_int_equal(range.first_offset, end);
        rw_log_range_release(&range);
        rw_scrub_seek(r.t.log, &s, 3 * r.stride);
        assert_int_equal(rw_scrub_step(r.t.log, &s, end, 1 << 20), RW_E_CORRUPT);
        assert_int_equal(s.damage_below, end);
        rw_scrub_deinit(&s);
        log_test_deinit(&r.t);
    }
}

static void a_truncation_removes_an_unreadable_tail_above_it(void **state)
{
    (void)state;
    struct replica r;
    lose_end_of_segment(&r, RECORDS, 70);
    assert_int_equal(rw_log_truncate(r.t.log, 4 * r.stride), RW_OK);
    assert_verifies(&r);
    log_test_deinit(&r.t);
}

/* With its offset raised, the first batch would seem to follow a gap and to end the log. */
static void a_truncation_makes_no_wrong_offset_plausible(void **state)
{
    (void)state;
    struct replica r = {.stride = RECORDS};
    log_test_init_sim(&r.t, 1, false);
    r.t.config.cleanup_compact = true;
    open_replica(&r, false, 0);
    for (int i = 0; i < PER_SEGMENT; i++)
        copy_batch(&r, i * r.stride, epoch_of(i));
    assert_int_equal(rw_log_truncate(r.t.log, 2 * r.stride), RW_OK);
    log_test_close(&r.t, true);
    flip(&r, 0, 7, 1);
    flip(&r, 1, 7, 1);
    open_replica(&r, true, 2 * r.stride);
    assert_int_equal(read_batches(&r), 2);
    log_test_deinit(&r.t);
}

/* Only old data can have such bytes, because entries fix the positions. */
static void insert_zeros_after(struct replica *r, int batch)
{
    static const uint8_t zeros[100];
    const struct rw_path path = segment_of(r, batch);
    const struct rw_slice old = rw_sim_disk_written(r->t.disk, path.s);
    const size_t at = (size_t)(batch % PER_SEGMENT + 1) * r->batch_bytes;
    struct rw_buf bytes = {0};
    rw_buf_add(&bytes, old.p, at);
    rw_buf_add(&bytes, zeros, sizeof(zeros));
    rw_buf_add(&bytes, old.p + at, PER_SEGMENT * r->batch_bytes - at);
    assert_int_equal(rw_file_replace(&r->t.env, path.s, bytes.p, bytes.n, true), RW_OK);
    rw_buf_deinit(&bytes);
    log_test_remove_batch_indexes(&r->t);
    assert_int_equal(rw_file_remove_in(&r->t.env, r->t.dir, RW_MANIFEST_NAME), RW_OK);
}

static void splice_in(struct replica *r, const struct rw_scrub *s, const struct rw_buf *batches)
{
    struct rw_splice *splice = NULL;
    assert_int_equal(rw_splice_begin(r->t.log, s, &splice), RW_OK);
    assert_int_equal(rw_splice_add(r->t.log, splice, rw_slice(batches->p, batches->n)), RW_OK);
    assert_int_equal(rw_splice_finish(r->t.log, splice), RW_OK);
    assert_int_equal(rw_log_mend(&r->t.log, splice), RW_OK);
    rw_splice_free(splice);
}

/* A crash has left zeros behind a corrupt batch, inside of a segment or at its end. */
static void a_repair_leaves_no_stray_bytes(void **state)
{
    (void)state;
    for (int batch = 1; batch < PER_SEGMENT; batch++) {
        struct replica r;
        struct rw_scrub s = {0};
        struct rw_buf given = {0};
        fill(&r, RECORDS);
        copy_batch(&r, 100, 9); /* a gap, as in a compacted log */
        log_test_close(&r.t, true);
        insert_zeros_after(&r, batch);
        flip(&r, batch, PRODUCER_ID_AT, 0);
        open_replica(&r, true, 100 + RECORDS);
        assert_int_equal(rw_scrub_step(r.t.log, &s, end_of(&r), 1 << 20), RW_E_CORRUPT);
        if (offer(&r, &s, &given, batch * r.stride) != RW_OK)
            splice_in(&r, &s, &given);
        assert_verifies(&r);
        rw_buf_deinit(&given);
        rw_scrub_deinit(&s);
        log_test_deinit(&r.t);
    }
}

static void a_corrupt_last_offset_hides_no_batch_of_a_log_with_gaps(void **state)
{
    (void)state;
    struct replica r;
    struct rw_log_range range;
    fill(&r, RECORDS);
    copy_batch(&r, 100, 9);                   /* a gap, as in a compacted log */
    flip(&r, 0, LAST_OFFSET_DELTA_AT + 3, 1); /* it claims the offsets of the second batch */
    for (int64_t offset = r.stride; offset < r.stride + RECORDS; offset++) {
        assert_int_equal(rw_log_read(r.t.log, offset, INT64_MAX, 1, true, &range), RW_OK);
        assert_int_equal(range.first_offset, r.stride);
        rw_log_range_release(&range);
    }
    log_test_deinit(&r.t);
}

static void a_truncation_leaves_no_stray_bytes(void **state)
{
    (void)state;
    for (int batch = 1; batch < PER_SEGMENT; batch++) {
        struct replica r;
        fill(&r, RECORDS);
        log_test_close(&r.t, true);
        insert_zeros_after(&r, batch - 1);
        open_replica(&r, true, end_of(&r));
        assert_int_equal(rw_log_truncate(r.t.log, batch * r.stride), RW_OK);
        assert_int_equal(rw_log_bytes(r.t.log), (size_t)batch * r.batch_bytes);
        assert_int_equal(read_batches(&r), batch);
        assert_verifies(&r);
        log_test_deinit(&r.t);
    }
}

static void a_gap_that_was_cut_off_excuses_no_later_loss(void **state)
{
    (void)state;
    for (int has_entries = 0; has_entries < 2; has_entries++) {
        struct replica r;
        struct rw_path path;
        fill(&r, 4);
        assert_int_equal(rw_log_truncate(r.t.log, 24), RW_OK); /* nothing lies from 22 to 24 */
        log_test_close(&r.t, true);
        open_replica(&r, true, 24); /* records that gap in the manifest */
        assert_int_equal(rw_log_truncate(r.t.log, 22), RW_OK);
        for (int64_t offset = 22; offset <= 24; offset += RECORDS) {
            assert_int_equal(rw_log_roll(r.t.log), RW_OK);
            copy_batch(&r, offset, 9);
        }
        log_test_close(&r.t, true);
        assert_int_equal(rw_path_of(&path, r.t.dir, 22, RW_SUFFIX_LOG, NULL), RW_OK);
        rw_sim_disk_lose(r.t.disk, path.s);
        if (!has_entries)
            log_test_remove_batch_indexes(&r.t);
        open_replica(&r, true, 26);
        assert_true(rw_log_is_damaged(r.t.log));
        log_test_deinit(&r.t);
    }
}

static void an_agreement_is_stored_by_a_flush_that_has_nothing_else_to_do(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, RECORDS);
    rw_log_agree(r.t.log, 9);
    assert_int_equal(rw_log_agreed_epoch(r.t.log), -1);
    assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
    log_test_power_cut(&r.t, 1);
    open_replica(&r, false, end_of(&r));
    rw_log_agree(r.t.log, 8);
    assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
    assert_int_equal(rw_log_agreed_epoch(r.t.log), 9);
    log_test_deinit(&r.t);
}

static void a_gap_that_was_copied_is_no_wrong_offset(void **state)
{
    (void)state;
    struct replica r;
    for (int is_damaged = 0; is_damaged < 2; is_damaged++) {
        fill(&r, 4);
        log_test_power_cut(&r.t, 1);
        if (is_damaged)
            flip(&r, BATCHES - 1, 7, 0);
        open_replica(&r, false, 0);
        assert_int_equal(rw_log_end(r.t.log), end_of(&r));
        assert_int_equal(read_batches(&r), BATCHES);
        log_test_deinit(&r.t);
    }
}

static struct rw_path manifest_of(const struct replica *r)
{
    struct rw_path path;
    assert_int_equal(rw_path_join(&path, r->t.dir, RW_MANIFEST_NAME, NULL), RW_OK);
    return path;
}

/* One batch, and then a batch behind a gap. */
static void copy_a_gap(struct replica *r)
{
    log_test_init_sim(&r->t, 1, false);
    r->stride = 10;
    r->t.config.cleanup_compact = true;
    open_replica(r, false, 0);
    copy_batch(r, 0, epoch_of(0));
    assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
    copy_batch(r, r->stride, epoch_of(1));
    assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
    assert_int_equal(rw_log_dropped_below(r->t.log), r->stride + RECORDS);
}

static void a_wrong_bit_in_the_manifest_turns_no_gap_into_damage(void **state)
{
    (void)state;
    for (size_t slot = 0; slot < 2; slot++) {
        struct replica r;
        copy_a_gap(&r);
        log_test_close(&r.t, false);
        assert_int_equal(
            rw_sim_disk_rot(r.t.disk, manifest_of(&r).s, slot * RW_MANIFEST_SLOT_BYTES + 1000, 1),
            RW_OK);
        open_replica(&r, false, r.stride + RECORDS);
        assert_false(rw_log_is_damaged(r.t.log));
        assert_int_equal(read_batches(&r), 2);
        assert_int_equal(rw_log_dropped_below(r.t.log), r.stride + RECORDS);
        log_test_deinit(&r.t);
    }
}

static void a_clean_stop_vouches_for_nothing_without_recovery_points(void **state)
{
    (void)state;
    const struct rw_log_dir_identity id = {.node_id = 1, .cluster_id = "c"};
    struct rw_log_dir *d;
    struct log_test t;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(rw_log_dir_open(&t.env, "/data", &id, &d, NULL), RW_OK);
    assert_int_equal(rw_log_dir_write_collected(d, RW_CHECKPOINT_RECOVERY_POINT, NULL, 0,
                                                rw_log_dir_generation(d)),
                     RW_OK);
    rw_log_dir_set_broker_epoch(d, 7);
    for (int is_lost = 0; is_lost < 2; is_lost++) {
        rw_log_dir_close(d, true);
        if (is_lost)
            rw_sim_disk_lose(t.disk, "/data/recovery-point-offset-checkpoint");
        assert_int_equal(rw_log_dir_open(&t.env, "/data", &id, &d, NULL), RW_OK);
        assert_int_equal(rw_log_dir_broker_epoch(d), is_lost ? -1 : 7);
    }
    rw_log_dir_close(d, false);
    log_test_deinit(&t);
}

/* After 'quorum recover' a partition's epoch may be older than that of its records. */
static void epochs_that_go_back_are_not_cut(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, RECORDS);
    copy_batch(&r, end_of(&r), 2);
    assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
    for (int crashes = 0; crashes < 2; crashes++) {
        log_test_power_cut(&r.t, 1);
        open_replica(&r, false, 0);
        assert_int_equal(rw_log_end(r.t.log), end_of(&r) + RECORDS);
        assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
    }
    log_test_deinit(&r.t);
}

static void a_damaged_epoch_checkpoint_is_made_again(void **state)
{
    (void)state;
    struct replica r;
    char path[128];
    for (uint64_t at = 0; at < 24; at++) {
        fill(&r, RECORDS);
        log_test_close(&r.t, true);
        log_test_file(&r.t, RW_EPOCHS_NAME, path, sizeof(path));
        assert_int_equal(rw_sim_disk_rot(r.t.disk, path, at, 1), RW_OK);
        open_replica(&r, true, end_of(&r));
        for (int batch = 0; batch + 2 < BATCHES; batch += 2) {
            int32_t epoch;
            int64_t end;
            rw_log_epoch_end(r.t.log, epoch_of(batch), &epoch, &end);
            assert_int_equal(epoch, epoch_of(batch));
            assert_int_equal(end, (batch + 2) * RECORDS);
        }
        assert_int_equal(read_batches(&r), BATCHES);
        assert_false(rw_log_is_damaged(r.t.log));
        log_test_deinit(&r.t);
    }
}

static void a_damaged_checkpoint_is_not_believed_by_the_open_after_next(void **state)
{
    (void)state;
    struct replica r;
    char path[128];
    fill(&r, RECORDS);
    const int32_t latest = rw_log_latest_epoch(r.t.log);
    log_test_close(&r.t, true);
    log_test_file(&r.t, RW_EPOCHS_NAME, path, sizeof(path));
    assert_int_equal(rw_file_replace(&r.t.env, path, "0\n1\n99 0\n", 9, true), RW_OK);
    rw_sim_disk_set_capacity(r.t.disk, 1); /* otherwise the first open replaces it */
    for (int i = 0; i < 2; i++) {
        open_replica(&r, false, end_of(&r));
        assert_int_equal(rw_log_latest_epoch(r.t.log), latest);
        log_test_close(&r.t, false);
    }
    log_test_deinit(&r.t);
}

static void a_wrong_epoch_is_corrected_without_the_checkpoint_too(void **state)
{
    (void)state;
    struct replica r;
    char path[128];
    for (int i = 0; i < 4 * (BATCHES + 1) * 3; i++) {
        const bool clean = i % 2, is_cut = i / 2 % 2;
        const int batch = i / 4 % (BATCHES + 1), bit = i / 4 / (BATCHES + 1);
        fill(&r, RECORDS);
        log_test_close(&r.t, clean);
        log_test_file(&r.t, RW_EPOCHS_NAME, path, sizeof(path));
        if (is_cut)
            rw_sim_disk_shorten(r.t.disk, path, 7);
        else
            rw_sim_disk_lose(r.t.disk, path);
        if (batch < BATCHES)
            flip(&r, batch, EPOCH_AT + 3, bit);
        open_replica(&r, clean, clean ? end_of(&r) : 0);
        assert_int_equal(read_batches(&r), BATCHES);
        assert_int_equal(rw_log_latest_epoch(r.t.log), epoch_of(BATCHES - 1));
        log_test_deinit(&r.t);
    }
}

/* Whichever operation finds the disk full. */
static void a_full_disk_leaves_no_log_without_its_promise(void **state)
{
    (void)state;
    struct replica r;
    for (uint64_t i = 0; i < (uint64_t)2 * 20; i++) {
        const struct rw_sim_faults full = {.full_at = 1 + i / 2};
        fill(&r, 4);
        if (i % 2) {
            assert_int_equal(rw_log_destroy(r.t.log), RW_OK);
            rw_sim_disk_arm(r.t.disk, &full);
            const struct rw_log_open_args args = {.is_replica = true};
            if (rw_log_open(&r.t.env, r.t.dir, &r.t.config, &args, &r.t.log))
                open_replica(&r, false, 0);
        } else {
            rw_sim_disk_arm(r.t.disk, &full);
            if (rw_log_reset(r.t.log, 0) && !rw_log_state(r.t.log))
                assert_int_equal(rw_log_reset(r.t.log, 0), RW_OK);
        }
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){0});
        for (int batch = 0; batch < BATCHES && !rw_log_state(r.t.log); batch++)
            copy_batch(&r, batch * r.stride, epoch_of(batch));
        if (!rw_log_state(r.t.log)) {
            log_test_close(&r.t, true);
            rw_sim_disk_lose(r.t.disk, segment_of(&r, PER_SEGMENT).s);
            open_replica(&r, true, end_of(&r));
            assert_true(rw_log_is_damaged(r.t.log));
        }
        log_test_deinit(&r.t);
    }
}

static void a_damaged_checkpoint_gives_no_wrong_number(void **state)
{
    (void)state;
    const struct rw_log_dir_identity id = {.node_id = 1, .cluster_id = "c"};
    const struct rw_checkpoint_entry entry = {"logs", 0, 42};
    struct rw_log_dir *d;
    struct log_test t;
    char path[128];
    for (uint64_t bit = 0; bit < UINT64_C(8) * 30; bit++) {
        log_test_init_sim(&t, 1, false);
        assert_int_equal(rw_log_dir_open(&t.env, "/data", &id, &d, NULL), RW_OK);
        for (enum rw_checkpoint which = 0; which <= RW_CHECKPOINT_HIGH_WATERMARK; which++) {
            assert_int_equal(
                rw_log_dir_write_collected(d, which, &entry, 1, rw_log_dir_generation(d)), RW_OK);
            (void)snprintf(path, sizeof(path), "/data/%s", rw_checkpoint_name(which));
            assert_int_equal(rw_sim_disk_rot(t.disk, path, bit / 8, (uint8_t)(1 << bit % 8)),
                             RW_OK);
        }
        rw_log_dir_close(d, false);
        assert_int_equal(rw_log_dir_open(&t.env, "/data", &id, &d, NULL), RW_OK);
        const int64_t mark = rw_log_dir_checkpoint(d, RW_CHECKPOINT_HIGH_WATERMARK, "logs", 0);
        assert_true(mark == -1 || mark == 42);
        assert_int_equal(rw_log_dir_checkpoint(d, RW_CHECKPOINT_LOG_START, "logs", 0), 42);
        rw_log_dir_close(d, false);
        log_test_deinit(&t);
    }
}

static void nor_one_whose_checksum_line_is_damaged_too(void **state)
{
    (void)state;
    const struct rw_log_dir_identity id = {.node_id = 1, .cluster_id = "c"};
    const struct rw_checkpoint_entry entry = {"logs", 0, 42};
    const char *const path = "/data/replication-offset-checkpoint";
    const uint64_t line_at = strlen("0\n2\nlogs 0 42\n");
    struct rw_log_dir *d;
    struct log_test t;
    for (uint64_t at = 0; at < strlen("#checksum"); at++) {
        log_test_init_sim(&t, 1, false);
        assert_int_equal(rw_log_dir_open(&t.env, "/data", &id, &d, NULL), RW_OK);
        assert_int_equal(rw_log_dir_write_collected(d, RW_CHECKPOINT_HIGH_WATERMARK, &entry, 1,
                                                    rw_log_dir_generation(d)),
                         RW_OK);
        rw_log_dir_close(d, false);
        assert_int_equal(rw_sim_disk_rot(t.disk, path, line_at - 2, 1), RW_OK);
        assert_int_equal(rw_sim_disk_rot(t.disk, path, line_at + at, 1), RW_OK);
        assert_int_equal(rw_log_dir_open(&t.env, "/data", &id, &d, NULL), RW_OK);
        assert_int_equal(rw_log_dir_checkpoint(d, RW_CHECKPOINT_HIGH_WATERMARK, "logs", 0), -1);
        rw_log_dir_close(d, false);
        log_test_deinit(&t);
    }
}

/* It has the epoch of the next batch, so the epochs still ascend. */
static void a_wrong_epoch_is_corrected_in_the_batch_that_held_the_log_start(void **state)
{
    (void)state;
    struct replica r;
    fill(&r, RECORDS);
    assert_int_equal(rw_log_trim(r.t.log, RECORDS + 1), RW_OK);
    copy_batch(&r, end_of(&r), epoch_of(BATCHES));
    assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
    log_test_close(&r.t, false);
    flip(&r, 1, EPOCH_AT + 3, 0);
    flip(&r, 1, EPOCH_AT + 3, 1);
    open_replica(&r, false, end_of(&r));
    assert_int_equal(read_batches(&r), BATCHES + 1);
    log_test_deinit(&r.t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wrong_epoch_is_corrected),
        cmocka_unit_test(a_wrong_epoch_is_corrected_though_the_checkpoint_found_no_space),
        cmocka_unit_test(a_wrong_epoch_is_corrected_at_the_first_read_after_a_full_disk),
        cmocka_unit_test(a_wrong_epoch_is_corrected_after_a_crash_has_undone_a_trim),
        cmocka_unit_test(a_wrong_epoch_does_not_get_into_the_cache_after_a_crash),
        cmocka_unit_test(a_wrong_offset_is_corrected),
        cmocka_unit_test(a_damaged_last_batch_does_not_move_the_end),
        cmocka_unit_test(producers_are_not_read_from_a_damaged_batch_in_silence),
        cmocka_unit_test(a_damaged_timestamp_makes_no_segment_old),
        cmocka_unit_test(damage_that_an_open_passes_over_is_a_hole),
        cmocka_unit_test(a_hole_that_was_noted_outlasts_a_power_cut),
        cmocka_unit_test(a_segment_that_is_removed_or_cut_between_batches_is_missed),
        cmocka_unit_test(what_a_replica_removes_itself_is_not_missed),
        cmocka_unit_test(a_segment_below_a_gap_is_missed_too),
        cmocka_unit_test(a_truncation_into_lost_records_keeps_them_as_damage),
        cmocka_unit_test(a_truncation_removes_an_unreadable_tail_above_it),
        cmocka_unit_test(a_truncation_makes_no_wrong_offset_plausible),
        cmocka_unit_test(a_repair_leaves_no_stray_bytes),
        cmocka_unit_test(a_corrupt_last_offset_hides_no_batch_of_a_log_with_gaps),
        cmocka_unit_test(a_truncation_leaves_no_stray_bytes),
        cmocka_unit_test(a_gap_that_was_cut_off_excuses_no_later_loss),
        cmocka_unit_test(an_agreement_is_stored_by_a_flush_that_has_nothing_else_to_do),
        cmocka_unit_test(a_gap_that_was_copied_is_no_wrong_offset),
        cmocka_unit_test(a_wrong_bit_in_the_manifest_turns_no_gap_into_damage),
        cmocka_unit_test(a_clean_stop_vouches_for_nothing_without_recovery_points),
        cmocka_unit_test(epochs_that_go_back_are_not_cut),
        cmocka_unit_test(a_damaged_epoch_checkpoint_is_made_again),
        cmocka_unit_test(a_damaged_checkpoint_is_not_believed_by_the_open_after_next),
        cmocka_unit_test(a_wrong_epoch_is_corrected_without_the_checkpoint_too),
        cmocka_unit_test(a_full_disk_leaves_no_log_without_its_promise),
        cmocka_unit_test(a_damaged_checkpoint_gives_no_wrong_number),
        cmocka_unit_test(nor_one_whose_checksum_line_is_damaged_too),
        cmocka_unit_test(a_wrong_epoch_is_corrected_in_the_batch_that_held_the_log_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
