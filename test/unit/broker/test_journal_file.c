/* Journal files on the simulated disk: what was synced in one is in its log after a power cut. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "broker/partition/journal_file.h"
#include "sim/env.h"

enum { LOGS = 2, ROUNDS = 14, ROUNDS_BETWEEN_DRAINS = 5 };

static const struct rw_uuid topic_id = {{1}};
static const char *const journal_path = "/data/rollway-journal-0000000000000007";

struct world {
    struct rw_sim_env sim;
    struct rw_journal_file journal;
    struct rw_log *logs[LOGS];
    int64_t acked[LOGS];
    int32_t epoch;
};

static void open_logs(struct world *w)
{
    static const char *const dirs[LOGS] = {"/data/t-0", "/data/t-1"};
    const struct rw_log_open_args args = {.topic_id = topic_id};
    struct rw_log_config config;
    rw_log_config_init(&config);
    config.segment_bytes = 1024;
    config.cleanup_compact = true;
    config.flush_messages = 1;
    for (int i = 0; i < LOGS; i++)
        assert_int_equal(rw_log_open(&w->sim.env, dirs[i], &config, &args, &w->logs[i]), RW_OK);
}

static void close_files(struct world *w)
{
    rw_journal_file_close(&w->journal);
    for (int i = 0; i < LOGS; i++)
        (void)rw_log_close(w->logs[i], false);
}

static void world_init(struct world *w)
{
    *w = (struct world){.journal = {.env = &w->sim.env, .dir = "/data", .id = 7}};
    rw_sim_env_init(&w->sim, 11, NULL);
    assert_int_equal(w->sim.env.vfs->ops->mkdir(w->sim.env.vfs, "/data"), RW_OK);
    assert_int_equal(w->sim.env.vfs->ops->sync_dir(w->sim.env.vfs, "/"), RW_OK);
    open_logs(w);
}

static void world_deinit(struct world *w)
{
    close_files(w);
    rw_sim_env_deinit(&w->sim);
}

static int append_record(struct world *w, struct rw_log *log)
{
    static const uint8_t value[400];
    const struct rw_record record = {.key = {value, 1},
                                     .value = {value, (size_t)rw_log_end(log) % 3 * 200}};
    const struct rw_append_args args = {.leader_epoch = w->epoch, .as_leader = true};
    struct rw_append_info info;
    struct rw_builder builder;
    struct rw_slice batch;
    uint8_t bytes[512];
    rw_builder_init(&builder);
    assert_int_equal(rw_builder_add(&builder, &record, NULL, 0), RW_OK);
    assert_int_equal(rw_builder_finish(&builder, &batch), RW_OK);
    memcpy(bytes, batch.p, batch.n);
    rw_builder_deinit(&builder);
    return rw_log_append(log, bytes, batch.n, &args, &info);
}

static bool write_round(struct world *w)
{
    int64_t ends[LOGS];
    for (int i = 0; i < LOGS; i++)
        if (append_record(w, w->logs[i]) ||
            rw_journal_file_add(&w->journal, w->logs[i], i, w->acked[i], &ends[i]))
            return false;
    if (rw_journal_file_sync(&w->journal))
        return false;
    memcpy(w->acked, ends, sizeof(ends));
    return true;
}

static bool drain_journal(struct world *w)
{
    for (int i = 0; i < LOGS; i++)
        if (rw_log_flush_now(w->logs[i], NULL))
            return false;
    return rw_journal_file_recycle(&w->journal) == RW_OK;
}

static void restore_logs(struct world *w)
{
    struct rw_journal_recovery *r;
    assert_int_equal(rw_journal_recovery_load(&w->sim.env, "/data", 1, &r), RW_OK);
    for (int i = 0; i < LOGS; i++)
        assert_int_equal(rw_journal_recovery_restore(r, w->logs[i], i), RW_OK);
    rw_journal_recovery_free(r);
}

static void a_power_cut_at_any_step_loses_nothing_acknowledged(void **state)
{
    int needed_journal = 0, round = 0;
    (void)state;
    for (uint64_t seed = 0; round <= ROUNDS; seed++) {
        struct world w;
        world_init(&w);
        rw_sim_disk_arm(w.sim.disk, &(struct rw_sim_faults){.cut_at = 1 + seed / 4});
        for (round = 1; round <= ROUNDS; round++)
            if (!write_round(&w) || (round % ROUNDS_BETWEEN_DRAINS == 0 && !drain_journal(&w)))
                break;
        assert_true(round > ROUNDS || rw_sim_disk_is_cut(w.sim.disk));
        close_files(&w);
        rw_sim_disk_restart(w.sim.disk, seed);
        open_logs(&w);
        needed_journal += rw_log_end(w.logs[0]) < w.acked[0];
        restore_logs(&w);
        for (int i = 0; i < LOGS; i++) {
            struct rw_log_verify found = {0};
            assert_in_range(rw_log_end(w.logs[i]), w.acked[i], w.acked[i] + 1);
            assert_int_equal(rw_log_verify(w.logs[i], &found), RW_OK);
            assert_int_equal(found.records, rw_log_end(w.logs[i]));
        }
        world_deinit(&w);
    }
    assert_true(needed_journal > 10);
}

static void a_log_that_went_on_without_the_journal_is_left_alone(void **state)
{
    struct world w;
    (void)state;
    world_init(&w);
    assert_true(write_round(&w) && write_round(&w));
    for (int i = 0; i < LOGS; i++)
        assert_int_equal(rw_log_truncate(w.logs[i], 0), RW_OK);
    w.epoch++;
    assert_int_equal(append_record(&w, w.logs[0]), RW_OK);
    restore_logs(&w);
    assert_int_equal(rw_log_end(w.logs[0]), 1);
    assert_int_equal(rw_log_end(w.logs[1]), 2);
    world_deinit(&w);
}

static void an_unsynced_epoch_that_flipped_to_the_previous_one_is_restored(void **state)
{
    enum { EPOCH_LOW_BYTE = 15 };
    struct world w;
    (void)state;
    world_init(&w);
    assert_true(write_round(&w) && drain_journal(&w));
    const uint64_t at = rw_log_bytes(w.logs[0]) + EPOCH_LOW_BYTE;
    w.epoch = 1;
    assert_true(write_round(&w));
    close_files(&w);
    assert_int_equal(rw_sim_disk_rot(w.sim.disk, "/data/t-0/00000000000000000000.log", at, 1),
                     RW_OK);
    open_logs(&w);
    assert_int_equal(rw_log_end(w.logs[0]), 2);
    assert_int_equal(rw_log_latest_epoch(w.logs[0]), 1);
    restore_logs(&w);
    assert_int_equal(rw_log_end(w.logs[0]), 2);
    assert_int_equal(rw_log_latest_epoch(w.logs[0]), 1);
    world_deinit(&w);
}

static void batches_behind_damage_at_the_end_of_a_segment_come_back(void **state)
{
    struct rw_journal_recovery *r;
    struct rw_log_config config;
    struct rw_log_range range;
    struct world w;
    int64_t next_base = 0;
    (void)state;
    world_init(&w);
    assert_true(write_round(&w) && write_round(&w) && drain_journal(&w));
    while (rw_log_segments(w.logs[0]) == 1)
        assert_true(write_round(&w));
    (void)rw_log_segment_file(w.logs[0], 1, &next_base);
    close_files(&w);
    rw_sim_disk_shorten(w.sim.disk, "/data/t-0/00000000000000000000.log", 100);
    rw_log_config_init(&config);
    const struct rw_log_open_args args = {.topic_id = topic_id, .resumes = true, .synced = 2};
    w.logs[1] = NULL;
    assert_int_equal(rw_log_open(&w.sim.env, "/data/t-0", &config, &args, &w.logs[0]), RW_OK);
    assert_int_equal(rw_journal_recovery_load(&w.sim.env, "/data", 1, &r), RW_OK);
    assert_int_equal(rw_journal_recovery_fill(r, &w.logs[0], 0), RW_OK);
    assert_int_equal(rw_journal_recovery_restore(r, w.logs[0], 0), RW_OK);
    assert_true(next_base > 2);
    for (int64_t offset = 0; offset <= next_base; offset++) {
        const int rc = rw_log_read(w.logs[0], offset, INT64_MAX, 1, true, &range);
        assert_int_equal(rc, offset == 1 ? RW_E_CORRUPT : RW_OK);
        if (rc == RW_OK)
            rw_log_range_release(&range);
    }
    rw_journal_recovery_free(r);
    world_deinit(&w);
}

static bool has_entries(struct world *w, int32_t partition)
{
    struct rw_journal_recovery *r;
    assert_int_equal(rw_journal_recovery_load(&w->sim.env, "/data", 1, &r), RW_OK);
    const bool has = rw_journal_recovery_claim(r, topic_id, partition);
    rw_journal_recovery_free(r);
    return has;
}

static void a_recycled_file_has_no_entries_but_those_that_were_collected_stay(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct world w;
        world_init(&w);
        struct rw_journal_file saved = {.env = &w.sim.env, .dir = "/data", .id = 99};
        assert_true(write_round(&w) && write_round(&w));
        assert_int_equal(rw_journal_file_collect(&saved, topic_id, 1), RW_OK);
        assert_int_equal(rw_journal_file_recycle(&w.journal), RW_OK);
        close_files(&w);
        rw_sim_disk_restart(w.sim.disk, seed);
        assert_false(has_entries(&w, 0));
        open_logs(&w);
        restore_logs(&w);
        assert_int_equal(rw_log_end(w.logs[1]), 2);
        world_deinit(&w);
    }
}

static void files_stay_until_every_claim_is_released(void **state)
{
    struct rw_journal_recovery *r;
    struct rw_stat st;
    struct world w;
    (void)state;
    world_init(&w);
    struct rw_vfs *vfs = w.sim.env.vfs;
    assert_true(write_round(&w));
    assert_int_equal(rw_journal_recovery_load(&w.sim.env, "/data", 1, &r), RW_OK);
    assert_true(rw_journal_recovery_claim(r, topic_id, 1));
    assert_false(rw_journal_recovery_claim(r, topic_id, LOGS));
    assert_false(rw_journal_recovery_claim(r, (struct rw_uuid){{2}}, 1));
    rw_journal_recovery_release(r);
    assert_int_equal(vfs->ops->stat(vfs, journal_path, &st), RW_OK);
    rw_journal_recovery_release(r);
    assert_int_equal(vfs->ops->stat(vfs, journal_path, &st), RW_E_NOT_FOUND);
    rw_journal_recovery_free(r);
    world_deinit(&w);
}

static void a_partition_is_in_the_files_until_they_are_gone(void **state)
{
    struct rw_journal_recovery *r;
    struct world w;
    (void)state;
    world_init(&w);
    assert_true(write_round(&w) && write_round(&w));
    assert_int_equal(rw_journal_recovery_load(&w.sim.env, "/data", 1, &r), RW_OK);
    rw_sim_disk_arm(w.sim.disk, &(struct rw_sim_faults){.sync_at = 1});
    rw_journal_recovery_release(r);
    for (int i = 0; i <= LOGS; i++)
        assert_int_equal(rw_journal_recovery_has(r, topic_id, i), i < LOGS);
    rw_journal_recovery_retry(r);
    assert_false(rw_journal_recovery_has(r, topic_id, 0));
    rw_journal_recovery_free(r);
    world_deinit(&w);
}

static void a_removal_that_has_failed_can_be_tried_again(void **state)
{
    struct rw_journal_recovery *r;
    struct world w;
    (void)state;
    world_init(&w);
    assert_true(write_round(&w));
    assert_int_equal(rw_journal_recovery_load(&w.sim.env, "/data", 1, &r), RW_OK);
    rw_journal_recovery_retry(r);
    assert_false(rw_journal_recovery_is_finished(r));
    rw_sim_disk_arm(w.sim.disk, &(struct rw_sim_faults){.sync_at = 1});
    rw_journal_recovery_release(r);
    assert_false(rw_journal_recovery_is_finished(r));
    rw_journal_recovery_retry(r);
    assert_true(rw_journal_recovery_is_finished(r));
    rw_journal_recovery_free(r);
    world_deinit(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_power_cut_at_any_step_loses_nothing_acknowledged),
        cmocka_unit_test(a_log_that_went_on_without_the_journal_is_left_alone),
        cmocka_unit_test(an_unsynced_epoch_that_flipped_to_the_previous_one_is_restored),
        cmocka_unit_test(batches_behind_damage_at_the_end_of_a_segment_come_back),
        cmocka_unit_test(a_recycled_file_has_no_entries_but_those_that_were_collected_stay),
        cmocka_unit_test(files_stay_until_every_claim_is_released),
        cmocka_unit_test(a_partition_is_in_the_files_until_they_are_gone),
        cmocka_unit_test(a_removal_that_has_failed_can_be_tried_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
