/* Damaged metadata logs: how they are examined, combined with another copy, and replaced. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>
#include "metalog/metalog.h"
#include "metalog/stored_log.h"
#include "log/format/checkpoint.h"
#include "log/format/entry.h"
#include "sim/env.h"
#include "wire/messages.h"

#define FOLDER  "/data/" RW_METALOG_NAME
#define SEGMENT FOLDER "/00000000000000000000.log"

/* A batch for each character, which is its epoch, or '.' for one that is lost. */
static struct rw_remains log_of(const char *epochs)
{
    struct rw_remains r = {0};
    for (int64_t i = 0; epochs[i]; i++) {
        const struct rw_batch b = {.base_offset = i, .leader_epoch = epochs[i] - '0'};
        const uint8_t bytes[RW_BATCH_HEADER_SIZE] = {0};
        if (epochs[i] != '.')
            assert_int_equal(rw_remains_add(&r, bytes, &b), RW_OK);
    }
    return r;
}

static void check_fill(const char *own, struct rw_raft_mark synced, const char *other,
                       const char *wanted)
{
    struct rw_remains mine = log_of(own);
    struct rw_remains theirs = log_of(other);
    char found[16] = {0};
    rw_remains_witness(&mine, synced);
    assert_int_equal(rw_remains_fill(&mine, &theirs), RW_OK);
    memset(found, '.', (size_t)rw_remains_reach(&mine).end);
    for (size_t i = 0; i < mine.n; i++)
        found[mine.rows[i].base] = (char)('0' + mine.rows[i].mark.epoch);
    assert_string_equal(found, wanted);
    assert_int_equal(rw_remains_are_whole(&mine), !strchr(wanted, '.'));
    rw_remains_deinit(&mine);
    rw_remains_deinit(&theirs);
}

static void gaps_are_filled_only_from_the_same_history(void **state)
{
    const struct rw_raft_mark none = {0};
    (void)state;
    check_fill("1.13", none, "1112", "1113");
    check_fill("1.33", none, ".1.3", "1133");
    check_fill("1.33", none, "1222", "1.33");
    check_fill("1.33", none, "1111", "1.33");
    check_fill("11..", (struct rw_raft_mark){4, 2}, "11222", "1122");
    check_fill("11..", (struct rw_raft_mark){4, 2}, "11333", "11..");
    check_fill("11..", (struct rw_raft_mark){4, -1}, "11111", "11..");
}

static bool supersedes(const char *other, struct rw_raft_mark own_synced)
{
    struct rw_remains mine = log_of("1.2");
    struct rw_remains theirs = log_of(other);
    rw_remains_witness(&mine, own_synced);
    const bool does = rw_remains_supersede(&theirs, &mine);
    rw_remains_deinit(&mine);
    rw_remains_deinit(&theirs);
    return does;
}

static void only_a_whole_log_that_is_as_new_takes_the_place(void **state)
{
    const struct rw_raft_mark synced = {4, 2};
    (void)state;
    assert_true(supersedes("13", synced));
    assert_true(supersedes("1122", synced));
    assert_false(supersedes("112", synced));
    assert_false(supersedes("11111", synced));
    assert_false(supersedes("1.333", synced));
    assert_true(supersedes("111", (struct rw_raft_mark){3, 1})); /* the last epoch is corrupt */
}

/* ---- on a disk ---- */

enum { BATCHES = 3 };

static const struct rw_quorum_state all_synced = {.synced = {BATCHES, 0}};

static void make_log(struct rw_sim_env *sim)
{
    struct rw_producer_ids_record ids = {0};
    struct rw_meta_record record = {.type = RW_PRODUCER_IDS_RECORD, .m = &ids};
    const struct rw_meta_records list = {.items = &record, .n = 1};
    struct rw_buf batches = {0};
    struct rw_metalog m;
    rw_sim_env_init(sim, 11, NULL);
    assert_int_equal(sim->env.vfs->ops->mkdir(sim->env.vfs, "/data"), RW_OK);
    assert_int_equal(sim->env.vfs->ops->sync_dir(sim->env.vfs, "/"), RW_OK);
    assert_int_equal(
        rw_metalog_open(&m, &sim->env, "/data", (struct rw_log_open_args){0}, &batches), RW_OK);
    for (int i = 0; i < BATCHES; i++)
        assert_int_equal(rw_metalog_append(&m, &list, 1 + i), RW_OK);
    assert_int_equal(rw_metalog_close(&m), RW_OK);
    rw_buf_deinit(&batches);
}

/* As an earlier release has written it: nothing restores a header. */
static void make_old_log(struct rw_sim_env *sim)
{
    make_log(sim);
    rw_sim_disk_lose(sim->disk, FOLDER "/00000000000000000000.batchindex");
}

static struct rw_remains examine(struct rw_sim_env *sim, const struct rw_quorum_state *state,
                                 bool corrects)
{
    const struct rw_examination how = {.state = state, .corrects = corrects};
    struct rw_remains r = {0};
    assert_int_equal(rw_stored_log_examine(&sim->env, "/data", how, &r), RW_OK);
    return r;
}

static void check_wrong_bit(struct rw_sim_env *sim, const struct rw_remains *good, int64_t batch)
{
    struct rw_remains damaged = examine(sim, &all_synced, false);
    struct rw_remains torn = examine(sim, &(struct rw_quorum_state){.synced = {batch, 0}}, false);
    struct rw_remains corrected = examine(sim, &all_synced, true);
    struct rw_gap gap;
    assert_true(rw_remains_find_gap(&damaged, 0, &gap));
    assert_true(gap.from == batch && gap.below == batch + 1 && damaged.n == BATCHES - 1);
    assert_true(rw_remains_are_whole(&torn) && rw_remains_last(&torn).end == batch);
    assert_true(corrected.corrected == 1 && corrected.batches.n == good->batches.n);
    assert_memory_equal(corrected.batches.p, good->batches.p, good->batches.n);
    rw_remains_deinit(&damaged);
    rw_remains_deinit(&torn);
    rw_remains_deinit(&corrected);
}

static void check_restored(struct rw_sim_env *sim, const struct rw_remains *good)
{
    struct rw_remains found = examine(sim, &all_synced, false);
    assert_true(rw_remains_are_whole(&found) && found.batches.n == good->batches.n);
    assert_memory_equal(found.batches.p, good->batches.p, good->batches.n);
    rw_remains_deinit(&found);
}

static void flip_each_bit(struct rw_sim_env *sim, bool has_entries)
{
    struct rw_remains good = examine(sim, &all_synced, false);
    const size_t size = good.rows[0].size;
    for (size_t bit = 0; bit < good.batches.n * 8; bit++) {
        const size_t at = bit / 8;
        const uint8_t mask = (uint8_t)(1U << bit % 8);
        assert_int_equal(rw_sim_disk_rot(sim->disk, SEGMENT, at, mask), RW_OK);
        if (has_entries && at % size < RW_BATCH_CRC_FROM)
            check_restored(sim, &good);
        else if (at % size < 12 || at % size >= 16) /* only an entry covers the epoch */
            check_wrong_bit(sim, &good, (int64_t)(at / size));
        assert_int_equal(rw_sim_disk_rot(sim->disk, SEGMENT, at, mask), RW_OK);
    }
    rw_remains_deinit(&good);
    rw_sim_env_deinit(sim);
}

static void each_wrong_bit_is_restored_or_damage_or_a_torn_end(void **state)
{
    struct rw_sim_env sim;
    (void)state;
    make_log(&sim);
    flip_each_bit(&sim, true);
    make_old_log(&sim);
    flip_each_bit(&sim, false);
}

static void a_wrong_offset_behind_damage_hides_no_other_batch(void **state)
{
    struct rw_sim_env sim;
    (void)state;
    make_old_log(&sim);
    struct rw_remains good = examine(&sim, &all_synced, false);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, RW_BATCH_HEADER_SIZE, 1), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, good.rows[1].at + 7, 0x40), RW_OK);
    struct rw_remains damaged = examine(&sim, &all_synced, false);
    assert_true(damaged.n == 1 && damaged.rows[0].base == 2);
    rw_remains_deinit(&damaged);
    rw_remains_deinit(&good);
    rw_sim_env_deinit(&sim);
}

static void a_wrong_offset_that_ends_at_the_mark_replaces_no_batch(void **state)
{
    struct rw_sim_env sim;
    (void)state;
    make_log(&sim);
    struct rw_remains good = examine(&sim, &all_synced, false);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, RW_BATCH_HEADER_SIZE, 1), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, good.rows[1].at + 7, 3), RW_OK);
    struct rw_remains damaged = examine(&sim, &all_synced, false);
    assert_true(damaged.n == 2 && damaged.rows[0].base == 1);
    assert_memory_equal(damaged.batches.p, good.batches.p + good.rows[1].at, damaged.batches.n);
    /* Two wrong offsets in old data can confirm each other. A contiguous copy overrules them. */
    memcpy(damaged.batches.p + damaged.rows[1].at, good.batches.p + good.rows[1].at,
           good.rows[1].size);
    assert_int_equal(rw_remains_fill(&damaged, &good), RW_OK);
    assert_memory_equal(damaged.batches.p, good.batches.p, good.batches.n);
    rw_remains_deinit(&damaged);
    rw_remains_deinit(&good);
    rw_sim_env_deinit(&sim);
}

static void only_the_last_batch_of_old_data_is_confirmed_by_the_mark(void **state)
{
    struct rw_sim_env sim;
    (void)state;
    make_old_log(&sim);
    struct rw_remains good = examine(&sim, &all_synced, false);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, RW_BATCH_HEADER_SIZE, 1), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, good.rows[1].at + 7, 3), RW_OK);
    struct rw_remains damaged = examine(&sim, &all_synced, false);
    assert_true(damaged.n == 1 && damaged.rows[0].base == 2);
    assert_memory_equal(damaged.batches.p, good.batches.p + good.rows[2].at, good.rows[2].size);
    rw_remains_deinit(&damaged);
    rw_remains_deinit(&good);
    rw_sim_env_deinit(&sim);
}

static void an_intact_batch_is_found_before_the_next_valid_entry(void **state)
{
    struct rw_sim_env sim;
    (void)state;
    make_log(&sim);
    for (uint64_t at = 0; at < 2 * (uint64_t)RW_ENTRY_BYTES; at += RW_ENTRY_BYTES)
        assert_int_equal(
            rw_sim_disk_rot(sim.disk, FOLDER "/00000000000000000000.batchindex", at, 1), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, RW_BATCH_HEADER_SIZE, 1), RW_OK);
    struct rw_remains damaged = examine(&sim, &all_synced, false);
    assert_true(damaged.n == 2 && damaged.rows[0].base == 1);
    rw_remains_deinit(&damaged);
    rw_sim_env_deinit(&sim);
}

static void an_intact_batch_is_found_between_a_corrupt_last_offset_and_base_offset(void **state)
{
    enum { LAST_OFFSET_DELTA_AT = 24 };
    struct rw_sim_env sim;
    (void)state;
    make_log(&sim);
    struct rw_remains good = examine(&sim, &all_synced, false);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, LAST_OFFSET_DELTA_AT, 1), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, good.rows[2].at + 7, 0x40), RW_OK);
    struct rw_remains damaged = examine(&sim, &all_synced, false);
    assert_true(damaged.n == 2 && damaged.rows[0].base == 1);
    rw_remains_deinit(&damaged);
    rw_remains_deinit(&good);
    rw_sim_env_deinit(&sim);
}

static void a_corrupt_last_epoch_without_a_state_does_not_prevent_the_repair(void **state)
{
    struct rw_sim_env sim;
    (void)state;
    make_old_log(&sim);
    struct rw_remains good = examine(&sim, &all_synced, false);
    struct rw_remains newer = {.snapshot = {10, 3}};
    struct rw_remains shorter = {.snapshot = {BATCHES - 1, 3}};
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, RW_BATCH_HEADER_SIZE, 1), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, good.rows[2].at + 15, 8), RW_OK);
    struct rw_remains own = examine(&sim, &(struct rw_quorum_state){.is_damaged = true}, false);
    assert_int_equal(rw_remains_fill(&own, &newer), RW_OK);
    assert_false(rw_remains_are_whole(&own));
    assert_true(rw_remains_supersede(&newer, &own));
    assert_false(rw_remains_supersede(&shorter, &own));
    assert_int_equal(rw_remains_reach(&own).epoch, -1); /* so the old files are kept */
    rw_remains_deinit(&own);
    rw_remains_deinit(&good);
    rw_sim_env_deinit(&sim);
}

static void no_wrong_bit_of_the_state_gives_a_wrong_value(void **state)
{
    const struct rw_quorum_state written = {.leader_id = -1, .leader_epoch = 7, .committed = 2};
    struct rw_quorum_state found;
    struct rw_sim_env sim;
    (void)state;
    make_log(&sim);
    assert_int_equal(rw_quorum_state_write(&sim.env, FOLDER, &written), RW_OK);
    assert_int_equal(rw_quorum_state_mark(&sim.env, FOLDER, (struct rw_raft_mark){3, 7}, true), 0);
    assert_int_equal(rw_quorum_state_read(&sim.env, FOLDER, 1, &found), RW_OK);
    assert_true(found.has_synced && found.synced.end == 3 && found.synced.epoch == 7);
    const size_t bytes = rw_sim_disk_written(sim.disk, FOLDER "/quorum-state").n;
    for (size_t bit = 0; bit < bytes * 8; bit++) {
        const uint8_t mask = (uint8_t)(1U << bit % 8);
        assert_int_equal(rw_sim_disk_rot(sim.disk, FOLDER "/quorum-state", bit / 8, mask), RW_OK);
        assert_int_equal(rw_quorum_state_read(&sim.env, FOLDER, 1, &found), RW_OK);
        assert_false(found.has_synced);
        assert_true(found.is_damaged || (found.leader_epoch == 7 && found.committed == 2));
        assert_int_equal(rw_sim_disk_rot(sim.disk, FOLDER "/quorum-state", bit / 8, mask), RW_OK);
    }
    rw_sim_env_deinit(&sim);
}

static void a_power_cut_leaves_the_damaged_log_or_the_whole_one(void **state)
{
    bool is_cut = true;
    (void)state;
    for (unsigned at = 1; is_cut; at++) {
        struct rw_sim_env sim;
        make_log(&sim);
        struct rw_remains good = examine(&sim, &all_synced, false);
        assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, 70, 1), RW_OK);
        rw_sim_disk_arm(sim.disk, &(struct rw_sim_faults){.cut_at = at});
        const int rc = rw_stored_log_replace(&sim.env, "/data", &good, all_synced, at % 2);
        is_cut = rw_sim_disk_is_cut(sim.disk);
        rw_sim_disk_restart(sim.disk, at);
        assert_int_equal(rw_stored_log_settle(&sim.env, "/data"), RW_OK);
        struct rw_remains found = examine(&sim, &all_synced, false);
        assert_true(found.n == BATCHES || (rc != RW_OK && found.n == BATCHES - 1));
        rw_remains_deinit(&found);
        rw_remains_deinit(&good);
        rw_sim_env_deinit(&sim);
    }
}

static void a_repair_does_not_keep_a_corrupt_epoch(void **state)
{
    enum { EPOCH_AT = 15 };
    struct rw_sim_env sim;
    (void)state;
    make_old_log(&sim);
    struct rw_remains good = examine(&sim, &all_synced, false);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, EPOCH_AT, 1), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, good.rows[1].at + 6, 1), RW_OK);
    struct rw_remains damaged = examine(&sim, &all_synced, false);
    assert_int_equal(damaged.corrected_epochs, 1);
    assert_int_equal(rw_remains_fill(&damaged, &good), RW_OK);
    assert_true(rw_remains_are_whole(&damaged));
    assert_memory_equal(damaged.batches.p, good.batches.p, good.batches.n);
    rw_remains_deinit(&damaged);
    rw_remains_deinit(&good);
    rw_sim_env_deinit(&sim);
}

static void a_repaired_log_still_knows_where_its_epochs_end(void **state)
{
    enum { EPOCH_AT = 15 };
    const struct rw_quorum_state synced = {.synced = {BATCHES, 1}};
    struct rw_sim_env sim;
    (void)state;
    make_old_log(&sim);
    struct rw_remains behind = examine(&sim, &all_synced, false);
    behind.n--;
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, behind.rows[2].at + EPOCH_AT, 1), RW_OK);
    struct rw_remains good = examine(&sim, &synced, false);
    assert_int_equal(rw_stored_log_replace(&sim.env, "/data", &good, synced, false), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, SEGMENT, good.rows[1].at + 70, 1), RW_OK);
    struct rw_remains damaged = examine(&sim, &synced, false);
    assert_false(rw_remains_are_whole(&damaged));
    assert_int_equal(rw_remains_fill(&damaged, &behind), RW_OK);
    assert_true(rw_remains_are_whole(&damaged));
    rw_remains_deinit(&damaged);
    rw_remains_deinit(&good);
    rw_remains_deinit(&behind);
    rw_sim_env_deinit(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gaps_are_filled_only_from_the_same_history),
        cmocka_unit_test(only_a_whole_log_that_is_as_new_takes_the_place),
        cmocka_unit_test(each_wrong_bit_is_restored_or_damage_or_a_torn_end),
        cmocka_unit_test(a_wrong_offset_behind_damage_hides_no_other_batch),
        cmocka_unit_test(a_wrong_offset_that_ends_at_the_mark_replaces_no_batch),
        cmocka_unit_test(only_the_last_batch_of_old_data_is_confirmed_by_the_mark),
        cmocka_unit_test(an_intact_batch_is_found_before_the_next_valid_entry),
        cmocka_unit_test(an_intact_batch_is_found_between_a_corrupt_last_offset_and_base_offset),
        cmocka_unit_test(a_corrupt_last_epoch_without_a_state_does_not_prevent_the_repair),
        cmocka_unit_test(no_wrong_bit_of_the_state_gives_a_wrong_value),
        cmocka_unit_test(a_power_cut_leaves_the_damaged_log_or_the_whole_one),
        cmocka_unit_test(a_repair_does_not_keep_a_corrupt_epoch),
        cmocka_unit_test(a_repaired_log_still_knows_where_its_epochs_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
