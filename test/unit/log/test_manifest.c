/* The manifest, its sets of ranges, and the marker files of older releases that it replaces. */
#include "log_test.h"

#include "base/bytes.h"
#include "base/crc32c.h"
#include "log/state/damage.h"
#include "log/recovery/recovery.h"
#include "sim/disk.h"

enum { OFFSETS = 48, ROUNDS = 4000 };

static void ranges_are_the_offsets_that_were_added_and_not_removed(void **state)
{
    (void)state;
    struct rw_ranges set = {0};
    bool model[OFFSETS] = {0};
    uint32_t dice = 1;
    for (int i = 0; i < ROUNDS; i++) {
        dice = dice * 1664525U + 1013904223U;
        const int64_t from = (dice >> 8U) % (OFFSETS - 8);
        const struct rw_range range = {from, from + (dice >> 20U) % 8};
        const bool adds = dice >> 31U;
        bool changes = false;
        for (int64_t o = range.from; o < range.below; o++) {
            changes |= model[o] != adds;
            model[o] = adds;
        }
        assert_int_equal(adds ? rw_ranges_add(&set, range) : rw_ranges_remove(&set, range),
                         changes);
        for (int64_t o = 0; o < OFFSETS; o++)
            assert_int_equal(rw_ranges_contain(&set, (struct rw_range){o, o + 1}), model[o]);
        for (uint32_t r = 1; r < set.n; r++)
            assert_true(set.at[r - 1].below < set.at[r].from);
    }
}

static void too_many_ranges_lose_no_offset(void **state)
{
    (void)state;
    struct rw_ranges set = {0};
    for (int64_t i = 1; i < 500; i++)
        assert_true(rw_ranges_add(&set, (struct rw_range){i * i, i * i + 1}));
    assert_int_equal(set.n, RW_RANGES_MAX);
    for (int64_t i = 1; i < 500; i++)
        assert_true(rw_ranges_contain(&set, (struct rw_range){i * i, i * i + 1}));
}

static void a_slot_has_the_documented_bytes(void **state)
{
    (void)state;
    const int64_t numbers[] = {9, 1, INT64_MAX, -1, 4, 5, 6, 10, 20, 30, 40};
    const struct rw_manifest m = {.first = 1,
                                  .indexed_from = INT64_MAX - 2,
                                  .agreed_epoch = 4,
                                  .kafka_cleaned = 5,
                                  .replay_from = 6,
                                  .deleted_below = 7,
                                  .old = {.sealed_below = 8, .epochs_crc = 3},
                                  .dropped_below = INT64_MAX - 9,
                                  .gaps = {1, {{10, 20}}},
                                  .damage = {1, {{30, 40}}},
                                  .must_be_copied = true};
    uint8_t slot[RW_MANIFEST_SLOT_BYTES];
    uint8_t expected[4096] = {0, 0, 0, 0, 1, 2, 1, 1};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
        rw_store_be64(expected + 8 + 8 * i, (uint64_t)numbers[i]);
    expected[sizeof(expected) - 17] = 9;
    expected[sizeof(expected) - 65] = 2;
    rw_store_be64(expected + sizeof(expected) - 16, INT64_MAX);
    expected[sizeof(expected) - 1] = 7;
    rw_store_be32(expected, rw_crc32c(0, expected + 4, sizeof(expected) - 4));
    rw_manifest_encode(&m, 9, slot);
    assert_memory_equal(slot, expected, sizeof(expected));
}

static void a_torn_slot_leaves_the_other(void **state)
{
    (void)state;
    uint8_t file[RW_MANIFEST_BYTES];
    struct rw_manifest m;
    uint64_t sequence = 0;
    rw_manifest_init(&m);
    for (m.first = 6; m.first <= 7; m.first++)
        rw_manifest_encode(&m, (uint64_t)m.first, file + m.first % 2 * RW_MANIFEST_SLOT_BYTES);
    assert_true(rw_manifest_decode(file, sizeof(file), &m, &sequence));
    assert_int_equal(m.first, 7);
    file[sizeof(file) - 1] ^= 1U;
    assert_true(rw_manifest_decode(file, sizeof(file), &m, &sequence));
    assert_int_equal(m.first, 6);
    assert_int_equal(sequence, 6);
    assert_false(rw_manifest_decode(file, RW_MANIFEST_SLOT_BYTES - 1, &m, &sequence));
}

static const char *const old_labels[] = {"00000000000000000000.rollway-whole",
                                         "00000000000000000007.rollway-agreed", ".rollway-hole"};
enum { OLD_LABELS = sizeof(old_labels) / sizeof(*old_labels) };

static int open_replica(struct log_test *t)
{
    const struct rw_log_open_args args = {.recovery_point = 4, .is_replica = true};
    return rw_log_open(&t->env, t->dir, &t->config, &args, &t->log);
}

/* Its first segment is gone, which only a label tells. */
static void make_log_of_older_release(struct log_test *t)
{
    struct rw_vfs *vfs = NULL;
    char path[160];
    log_test_init_sim(t, 1, false);
    t->config.segment_bytes = 150;
    assert_int_equal(log_test_open(t, false, 0), RW_OK);
    log_test_append(t, 2, 1000, 20);
    log_test_append(t, 2, 1000, 20);
    log_test_close(t, true);
    vfs = t->env.vfs;
    for (size_t i = 0; i < OLD_LABELS; i++) {
        struct rw_file *f = NULL;
        log_test_file(t, old_labels[i], path, sizeof(path));
        assert_int_equal(rw_vfs_open(vfs, path, RW_OPEN_WRITE | RW_OPEN_CREATE, &f), RW_OK);
        rw_file_close(f);
    }
    log_test_file(t, "00000000000000000000.log", path, sizeof(path));
    rw_sim_disk_lose(t->disk, path);
    assert_int_equal(vfs->ops->sync_dir(vfs, t->dir), RW_OK);
}

static void old_labels_are_converted_wherever_the_power_fails(void **state)
{
    (void)state;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        struct log_test t;
        struct rw_ranges damage;
        struct rw_stat st;
        char path[160];
        make_log_of_older_release(&t);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 8});
        (void)open_replica(&t); /* it fails with the power */
        was_cut = rw_sim_disk_is_cut(t.disk);
        log_test_power_cut(&t, i);
        assert_int_equal(open_replica(&t), RW_OK);
        rw_log_damage(t.log, &damage);
        assert_true(rw_ranges_contain(&damage, (struct rw_range){0, 2}));
        assert_int_equal(rw_log_agreed_epoch(t.log), 7);
        assert_true(rw_log_must_be_copied(t.log));
        for (size_t n = 0; n < OLD_LABELS; n++) {
            log_test_file(&t, old_labels[n], path, sizeof(path));
            assert_int_equal(t.env.vfs->ops->stat(t.env.vfs, path, &st), RW_E_NOT_FOUND);
        }
        log_test_deinit(&t);
    }
}

enum { SEGMENTS = 5 };

static void open_after_crash(struct log_test *t, bool is_replica)
{
    const struct rw_log_open_args args = {.resumes = true, .is_replica = is_replica};
    assert_int_equal(rw_log_open(&t->env, t->dir, &t->config, &args, &t->log), RW_OK);
}

/* Segments of which no checkpoint knows. Returns the end. */
static int64_t write_segments(struct log_test *t, bool is_compacted, bool is_replica)
{
    log_test_init_sim(t, 1, false);
    t->config.segment_bytes = 150;
    t->config.flush_messages = 1;
    t->config.cleanup_compact = is_compacted;
    open_after_crash(t, is_replica);
    while (t->log->state.segments_n < SEGMENTS)
        assert_int_equal(log_test_try_append(t, 1), RW_OK);
    return rw_log_end(t->log);
}

static void lose(struct log_test *t, const char *name)
{
    char path[160];
    log_test_file(t, name, path, sizeof(path));
    rw_sim_disk_lose(t->disk, path);
}

static void a_missing_segment_is_no_torn_end(void **state)
{
    (void)state;
    for (unsigned way = 0; way < 16 * (SEGMENTS - 1); way++) {
        const bool is_compacted = way & 1U, is_replica = way & 2U, loses_manifest = way & 4U;
        struct log_test t;
        struct rw_ranges damage;
        char name[40];
        const int64_t end = write_segments(&t, is_compacted, is_replica);
        const int64_t lost = t.log->state.segments[way / 16]->base;
        assert_int_equal(rw_log_flush(t.log, NULL), RW_OK);
        log_test_close(&t, false);
        (void)snprintf(name, sizeof(name), "%020lld.log", (long long)lost);
        lose(&t, name);
        (void)snprintf(name, sizeof(name), "%020lld.batchindex", (long long)lost);
        if (way & 8U)
            lose(&t, name);
        if (loses_manifest)
            lose(&t, ".rollway-manifest");
        open_after_crash(&t, is_replica);
        rw_log_damage(t.log, &damage);
        assert_int_equal(rw_log_end(t.log), end);
        assert_true(rw_ranges_contain(&damage, (struct rw_range){lost, lost + 1}));
        log_test_deinit(&t);
    }
}

static void a_power_cut_after_rolls_leaves_neither_gap_nor_damage(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 200; seed++) {
        struct log_test t;
        struct rw_ranges damage;
        int64_t records = 0;
        (void)write_segments(&t, seed % 2, false);
        if (seed % 4 > 1) { /* what was sealed before is written again */
            assert_int_equal(rw_log_flush(t.log, NULL), RW_OK);
            assert_int_equal(rw_log_truncate(t.log, t.log->state.segments[1]->base), RW_OK);
            while (t.log->state.segments_n < SEGMENTS)
                assert_int_equal(log_test_try_append(&t, 2), RW_OK);
        }
        log_test_power_cut(&t, seed);
        open_after_crash(&t, false);
        rw_log_damage(t.log, &damage);
        assert_int_equal(damage.n, 0);
        (void)log_test_read_all(&t, 0, &records);
        assert_int_equal(records, rw_log_end(t.log));
        log_test_deinit(&t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranges_are_the_offsets_that_were_added_and_not_removed),
        cmocka_unit_test(too_many_ranges_lose_no_offset),
        cmocka_unit_test(a_slot_has_the_documented_bytes),
        cmocka_unit_test(a_torn_slot_leaves_the_other),
        cmocka_unit_test(old_labels_are_converted_wherever_the_power_fails),
        cmocka_unit_test(a_missing_segment_is_no_torn_end),
        cmocka_unit_test(a_power_cut_after_rolls_leaves_neither_gap_nor_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
