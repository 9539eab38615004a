/* A corrupt range must end where the corruption does, because give-up discards all of it. */
#include "log_test.h"

#include "base/bytes.h"
#include "log/format/checkpoint.h"
#include "log/state/damage.h"
#include "log/format/path.h"
#include "log/recovery/recovery.h"
#include "sim/disk.h"

enum { RECORDS = 3, SYNCED = 2 * RECORDS, LOST = 8, NO_SLOT = -1 };
enum { OFFSET_AT = 7, EPOCH_AT = 15, MAGIC_AT = 16, VALUE_AT = 70 };
enum fault { FLIPPED_VALUE, TRUNCATED_BATCH, MISSING_BATCH, FAULTS };

static void open_log(struct log_test *t, int64_t synced)
{
    struct rw_log_open_args args = {.resumes = true, .synced = synced};
    assert_int_equal(rw_log_open(&t->env, t->dir, &t->config, &args, &t->log), RW_OK);
}

static void assert_only_damage(const struct log_test *t, int64_t from, int64_t below)
{
    struct rw_ranges damage;
    rw_log_damage(t->log, &damage);
    assert_int_equal(damage.n, 1);
    assert_int_equal(damage.at[0].from, from);
    assert_int_equal(damage.at[0].below, below);
}

/* The first segment has three batches: an intact one, one with the fault, and one that is missing.
 * The second segment has one batch. Only the first two batches are synced, or all four. */
static void recover(struct log_test *t, enum fault fault, bool syncs_all, int bad_slot)
{
    struct rw_path path;
    log_test_init_sim(t, 1, false);
    t->config.flush_messages = 1;
    open_log(t, 0);
    log_test_append(t, RECORDS, 1000, 20);
    const uint64_t size = (uint64_t)rw_log_bytes(t->log);
    log_test_append(t, RECORDS, 1000, 20);
    assert_int_equal(rw_log_flush_now(t->log, NULL), RW_OK);
    log_test_append(t, RECORDS, 1000, 20);
    assert_int_equal(rw_log_roll(t->log), RW_OK);
    log_test_append(t, RECORDS, 1000, 20);
    if (syncs_all)
        assert_int_equal(rw_log_flush_now(t->log, NULL), RW_OK);
    log_test_close(t, false);
    assert_int_equal(rw_path_of(&path, t->dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    const uint64_t kept[FAULTS] = {size, VALUE_AT, 0};
    rw_sim_disk_shorten(t->disk, path.s, size + kept[fault]);
    if (fault == FLIPPED_VALUE)
        assert_int_equal(rw_sim_disk_rot(t->disk, path.s, size + VALUE_AT, 4), RW_OK);
    assert_int_equal(rw_path_join(&path, t->dir, RW_MANIFEST_NAME, NULL), RW_OK);
    if (bad_slot != NO_SLOT)
        assert_int_equal(
            rw_sim_disk_rot(t->disk, path.s, (uint64_t)bad_slot * RW_MANIFEST_SLOT_BYTES, 4),
            RW_OK);
    open_log(t, SYNCED);
}

static void assert_extent(bool syncs_all, int bad_slot, int corrupt_below, int end)
{
    struct log_test t;
    for (enum fault fault = 0; fault < FAULTS; fault++) {
        recover(&t, fault, syncs_all, bad_slot);
        assert_int_equal(rw_log_end(t.log), end);
        assert_only_damage(&t, RECORDS, corrupt_below);
        log_test_deinit(&t);
    }
}

static void unsynced_offsets_after_corruption_are_left_to_the_journal(void **state)
{
    (void)state;
    assert_extent(false, NO_SLOT, SYNCED, SYNCED);
}

static void so_are_those_after_a_lost_segment_that_was_synced_last(void **state)
{
    (void)state;
    for (int has_entries = 0; has_entries < 2; has_entries++) {
        struct log_test t;
        struct rw_path path;
        log_test_init_sim(&t, 1, false);
        t.config.flush_messages = 1;
        open_log(&t, 0);
        for (int base = 0; base < 4 * RECORDS; base += RECORDS) {
            assert_int_equal(rw_log_roll(t.log), RW_OK);
            log_test_append(&t, RECORDS, 1000, 20);
            if (base < SYNCED)
                assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        }
        log_test_close(&t, false);
        for (int base = RECORDS; base <= SYNCED; base += RECORDS) {
            assert_int_equal(rw_path_of(&path, t.dir, base, RW_SUFFIX_LOG, NULL), RW_OK);
            rw_sim_disk_lose(t.disk, path.s);
        }
        if (!has_entries)
            log_test_remove_batch_indexes(&t);
        open_log(&t, SYNCED);
        assert_int_equal(rw_log_end(t.log), SYNCED);
        log_test_deinit(&t);
    }
}

static void a_synced_segment_after_corruption_is_kept(void **state)
{
    (void)state;
    for (int slot = NO_SLOT; slot < 2; slot++)
        assert_extent(true, slot, 3 * RECORDS, 4 * RECORDS);
}

/* The position of the first batch that a scan of these bytes believes. */
static uint64_t first_intact(const struct rw_buf *bytes, int64_t end, bool is_contiguous)
{
    struct log_test t;
    struct rw_file *file;
    struct rw_scan scan;
    const uint8_t *body;
    bool skipped = false;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(rw_file_replace(&t.env, "/segment", bytes->p, bytes->n, false), RW_OK);
    assert_int_equal(rw_vfs_open(t.env.vfs, "/segment", RW_OPEN_WRITE, &file), RW_OK);
    rw_scan_init(&scan, file, 0, bytes->n, NULL, bytes->n);
    rw_scan_expect(&scan, 0, end, is_contiguous);
    assert_int_equal(rw_scan_next_intact(&scan, &body, &skipped), 1);
    assert_int_equal(skipped, scan.at > 0);
    const uint64_t at = scan.at;
    rw_scan_deinit(&scan);
    rw_file_close(file);
    log_test_deinit(&t);
    return at;
}

/* This needs no coincidence of eight bytes: sequence 0 and the record count read as that offset. */
static void the_next_offset_inside_a_corrupt_batch_does_not_hide_the_next_batch(void **state)
{
    (void)state;
    enum { SEQUENCE_AT = 53 };
    struct rw_buf bytes = {0}, second = {0};
    log_test_producer_batch(&bytes, 7, 0, 0, RECORDS, 20);
    log_test_producer_batch(&second, 7, 0, RECORDS, RECORDS, 20);
    assert_int_equal(rw_load_be64(bytes.p + SEQUENCE_AT), RECORDS);
    bytes.p[SEQUENCE_AT + MAGIC_AT] = RW_BATCH_MAGIC;
    rw_batch_set_base_offset(second.p, RECORDS);
    rw_buf_add(&bytes, second.p, second.n);
    assert_int_equal(first_intact(&bytes, INT64_MAX, true), bytes.n - second.n);
    rw_buf_deinit(&bytes);
    rw_buf_deinit(&second);
}

/* With the flip, the first batch ends where the next segment begins, as after a compaction. */
static void a_flipped_offset_does_not_hide_the_truncation_of_a_compacted_segment(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_path path;
    for (int i = 0; i < 4; i++) {
        const bool is_flipped = i % 2, lost_batch_is_newer = i / 2;
        log_test_init_sim(&t, 1, false);
        t.config.cleanup_compact = true;
        open_log(&t, 0);
        log_test_append(&t, RECORDS, 1000, 20);
        const uint64_t size = (uint64_t)rw_log_bytes(t.log);
        log_test_append(&t, LOST, lost_batch_is_newer ? 2000 : 500, 20);
        assert_int_equal(rw_log_roll(t.log), RW_OK);
        log_test_append(&t, RECORDS, 3000, 20);
        const struct rw_log_open_args args = {
            .resumes = true, .is_replica = true, .recovery_point = rw_log_end(t.log)};
        log_test_close(&t, true);
        assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
        rw_sim_disk_shorten(t.disk, path.s, size);
        if (is_flipped)
            assert_int_equal(rw_sim_disk_rot(t.disk, path.s, OFFSET_AT, LOST), RW_OK);
        assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
        assert_only_damage(&t, RECORDS, RECORDS + LOST);
        log_test_deinit(&t);
    }
}

static void a_flipped_offset_does_not_hide_the_loss_of_the_last_segment(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_path path;
    log_test_init_sim(&t, 1, false);
    t.config.cleanup_compact = true;
    open_log(&t, 0);
    log_test_append(&t, RECORDS, 1000, 20);
    assert_int_equal(rw_log_roll(t.log), RW_OK);
    log_test_append(&t, LOST, 2000, 20);
    log_test_close(&t, true);
    assert_int_equal(rw_path_of(&path, t.dir, RECORDS, RW_SUFFIX_LOG, NULL), RW_OK);
    rw_sim_disk_lose(t.disk, path.s);
    assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    assert_int_equal(rw_sim_disk_rot(t.disk, path.s, OFFSET_AT, LOST), RW_OK);
    const struct rw_log_open_args args = {
        .resumes = true, .is_replica = true, .clean = true, .recovery_point = RECORDS + LOST};
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
    assert_int_equal(rw_log_end(t.log), RECORDS);
    assert_true(rw_log_was_short(t.log));
    log_test_deinit(&t);
}

static void nor_does_any_corrupt_header_in_a_segment_that_is_cut(void **state)
{
    (void)state;
    for (uint64_t byte = 0; byte < RW_BATCH_HEADER_SIZE; byte++) {
        struct log_test t;
        struct rw_path path;
        log_test_init_sim(&t, 1, false);
        open_log(&t, 0);
        log_test_append(&t, RECORDS, 1000, 20);
        assert_int_equal(rw_log_roll(t.log), RW_OK);
        log_test_append(&t, LOST, 2000, 20);
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        log_test_close(&t, false);
        assert_int_equal(rw_path_of(&path, t.dir, RECORDS, RW_SUFFIX_LOG, NULL), RW_OK);
        rw_sim_disk_lose(t.disk, path.s);
        assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
        rw_sim_disk_shorten(t.disk, path.s, RW_BATCH_HEADER_SIZE + 1);
        assert_int_equal(rw_sim_disk_rot(t.disk, path.s, byte, 8), RW_OK);
        open_log(&t, 0);
        assert_int_equal(rw_log_end(t.log), RECORDS + LOST);
        assert_true(rw_log_has_damage_in(t.log, (struct rw_range){RECORDS, RECORDS + LOST}));
        log_test_deinit(&t);
    }
}

static void append_in_epoch(struct log_test *t, int epoch)
{
    struct rw_buf batch = {0};
    struct rw_append_info info;
    const struct rw_append_args args = {.as_leader = true, .leader_epoch = epoch, .now_ms = 1000};
    log_test_producer_batch(&batch, 7, 0, (int)rw_log_end(t->log), RECORDS, 20);
    assert_int_equal(rw_log_append(t->log, batch.p, batch.n, &args, &info), RW_OK);
    rw_buf_deinit(&batch);
}

/* The second batch is unsynced, so the checkpoint lacks its epoch. */
static void a_corrupt_header_before_an_unsynced_epoch_is_restored(void **state)
{
    (void)state;
    const uint64_t flipped[] = {EPOCH_AT, OFFSET_AT};
    const struct rw_log_open_args args = {
        .resumes = true, .is_replica = true, .committed = RECORDS};
    struct log_test t;
    struct rw_path path;
    for (size_t i = 0; i < sizeof(flipped) / sizeof(*flipped); i++) {
        log_test_init_sim(&t, 1, false);
        t.config.flush_messages = 1;
        open_log(&t, 0);
        append_in_epoch(&t, 0);
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        append_in_epoch(&t, 1);
        log_test_close(&t, false);
        assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
        assert_int_equal(rw_sim_disk_rot(t.disk, path.s, flipped[i], 0x20), RW_OK);
        assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
        assert_int_equal(log_test_read_all(&t, 0, NULL), 2 * RECORDS);
        assert_int_equal(rw_log_latest_epoch(t.log), 1);
        assert_false(rw_log_must_be_copied(t.log));
        log_test_deinit(&t);
    }
}

/* The snapshot has only the producer's last batch. A second flip stands for the repair. */
static void a_retry_of_a_corrupt_batch_below_the_snapshot_waits_for_the_repair(void **state)
{
    (void)state;
    enum { BATCHES = 3, DELTA_AT = 26, PRODUCER_ID_AT = 50 };
    const uint64_t flipped[] = {VALUE_AT, DELTA_AT, PRODUCER_ID_AT};
    const struct rw_log_open_args args = {.resumes = true,
                                          .is_replica = true,
                                          .clean = true,
                                          .recovery_point = (int64_t)BATCHES * RECORDS};
    struct log_test t;
    struct rw_path path;
    struct rw_append_info info;
    for (size_t i = 0; i < 2 * sizeof(flipped) / sizeof(*flipped); i++) {
        const int retried = i % 2 ? RECORDS : 0;
        log_test_init_sim(&t, 1, false);
        open_log(&t, 0);
        for (int batch = 0; batch < BATCHES; batch++)
            assert_int_equal(log_test_produce(&t, 7, 0, batch * RECORDS, RECORDS, &info), RW_OK);
        const uint64_t at = (uint64_t)rw_log_bytes(t.log) / BATCHES * (i % 2) + flipped[i / 2];
        assert_int_equal(rw_log_roll(t.log), RW_OK);
        log_test_close(&t, true);
        assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
        assert_int_equal(rw_sim_disk_rot(t.disk, path.s, at, 4), RW_OK);
        assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
        assert_int_equal(log_test_produce(&t, 7, 0, retried, RECORDS, &info), RW_E_TIMEOUT);
        assert_true(rw_log_is_damaged(t.log));
        assert_int_equal(log_test_produce(&t, 7, 0, 100, RECORDS, &info), RW_E_SEQUENCE);
        assert_int_equal(rw_sim_disk_rot(t.disk, path.s, at, 4), RW_OK);
        /* The log is not searched again until the repair has finished. */
        assert_int_equal(log_test_produce(&t, 7, 0, retried, RECORDS, &info), RW_E_TIMEOUT);
        rw_log_forget_damage(t.log, (struct rw_range){0, INT64_MAX});
        assert_int_equal(log_test_produce(&t, 7, 0, retried, RECORDS, &info), RW_OK);
        assert_true(info.duplicate && info.first_offset == retried);
        log_test_deinit(&t);
    }
}

static void a_replica_knows_the_epoch_of_a_lost_batch(void **state)
{
    (void)state;
    const struct rw_log_open_args args = {
        .resumes = true, .is_replica = true, .committed = SYNCED, .synced = SYNCED};
    struct log_test t;
    struct rw_path path;
    log_test_init_sim(&t, 1, false);
    open_log(&t, 0);
    append_in_epoch(&t, 0);
    const uint64_t size = (uint64_t)rw_log_bytes(t.log);
    append_in_epoch(&t, 1);
    assert_int_equal(rw_log_roll(t.log), RW_OK);
    assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
    log_test_close(&t, false);
    assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    rw_sim_disk_shorten(t.disk, path.s, size);
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
    assert_int_equal(rw_log_end(t.log), SYNCED);
    assert_int_equal(rw_log_latest_epoch(t.log), 1);
    assert_only_damage(&t, RECORDS, SYNCED);
    assert_false(rw_log_must_be_copied(t.log));
    log_test_deinit(&t);
}

static void a_corrupt_offset_delta_casts_no_doubt_on_the_batch_before(void **state)
{
    (void)state;
    enum { DELTA_AT = 26 };
    const int64_t offsets[] = {18, 20, 24, 25};
    struct rw_buf bytes = {0}, batch = {0};
    log_test_producer_batch(&batch, 7, 0, 0, 1, 20);
    for (size_t i = 0; i < sizeof(offsets) / sizeof(*offsets); i++) {
        rw_batch_set_base_offset(batch.p, offsets[i]);
        rw_buf_add(&bytes, batch.p, batch.n);
    }
    bytes.p[batch.n + DELTA_AT] = 4;
    assert_int_equal(first_intact(&bytes, 26, false), 0);
    rw_buf_deinit(&bytes);
    rw_buf_deinit(&batch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unsynced_offsets_after_corruption_are_left_to_the_journal),
        cmocka_unit_test(so_are_those_after_a_lost_segment_that_was_synced_last),
        cmocka_unit_test(a_synced_segment_after_corruption_is_kept),
        cmocka_unit_test(the_next_offset_inside_a_corrupt_batch_does_not_hide_the_next_batch),
        cmocka_unit_test(a_flipped_offset_does_not_hide_the_truncation_of_a_compacted_segment),
        cmocka_unit_test(a_flipped_offset_does_not_hide_the_loss_of_the_last_segment),
        cmocka_unit_test(nor_does_any_corrupt_header_in_a_segment_that_is_cut),
        cmocka_unit_test(a_corrupt_header_before_an_unsynced_epoch_is_restored),
        cmocka_unit_test(a_retry_of_a_corrupt_batch_below_the_snapshot_waits_for_the_repair),
        cmocka_unit_test(a_replica_knows_the_epoch_of_a_lost_batch),
        cmocka_unit_test(a_corrupt_offset_delta_casts_no_doubt_on_the_batch_before),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
