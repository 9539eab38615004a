/* Compaction against a model: random histories, a fault at every step, and the known traps. */
#include "compact_model.h"

#include "log/recovery/recovery.h"

#define MAP_OF_TEN_KEYS 288

static struct view compact_and_check(struct model *m)
{
    assert_int_equal(model_compact(m), RW_OK);
    return model_check(m, m->log);
}

static void reopen(struct model *m, bool clean)
{
    assert_int_equal(rw_log_close(m->log, clean), RW_OK);
    m->log = model_open(m, (struct rw_log_open_args){.clean = clean});
}

static void random_histories_match_the_model(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct model *m = model_new(seed);
        struct rw_log *reader = model_open(m, (struct rw_log_open_args){.read_only = true});
        m->between_steps = model_write_something;
        m->args.map_bytes = seed % 2 ? MAP_OF_TEN_KEYS : 4096;
        m->config.producer_expiry_ms = seed % 3 ? INT32_MAX : RETENTION_MS;
        for (int round = 0; round < 20; round++) {
            for (int i = model_random(m, 40); i > 0; i--)
                model_write_something(m);
            model_wait(m, model_random(m, RETENTION_MS));
            m->args.no_merge = model_random(m, 5) == 0;
            compact_and_check(m);
            assert_int_equal(rw_log_refresh(reader, 0), RW_OK);
            assert_int_equal(rw_log_end(reader), rw_log_end(m->log));
            model_check(m, reader);
            if (model_random(m, 4) == 0)
                reopen(m, model_random(m, 2));
        }
        assert_true(rw_log_clean_offset(m->log) > 100);
        assert_int_equal(rw_log_close(reader, false), RW_OK);
        model_free(m);
    }
}

/* With an odd seed, the next pass also removes tombstones and markers. */
static struct model *model_before_a_pass(uint64_t seed)
{
    struct model *m = model_new(seed);
    for (int i = 0; i < 60; i++) {
        model_write_something(m);
        if (i == 35 && seed % 2)
            assert_int_equal(model_compact(m), RW_OK);
    }
    for (int producer = 0; producer < PRODUCERS; producer++)
        model_end_txn(m, producer, producer % 2);
    model_wait(m, RETENTION_MS);
    assert_int_equal(rw_log_flush(m->log, NULL), RW_OK);
    return m;
}

static void check_after_crash(struct model *m, uint64_t seed)
{
    const int64_t end = rw_log_end(m->log);
    (void)rw_log_close(m->log, false);
    m->log = NULL;
    if (seed % 3)
        rw_sim_disk_restart(m->sim.disk, seed);
    else
        rw_sim_disk_revive(m->sim.disk);
    struct rw_log *reader = model_open(m, (struct rw_log_open_args){.read_only = true});
    model_check(m, reader);
    assert_int_equal(rw_log_close(reader, false), RW_OK);
    m->log = model_open(m, (struct rw_log_open_args){.recovery_point = seed % 2 ? end : 0});
    assert_int_equal(rw_log_end(m->log), end);
    model_check(m, m->log);
    for (int producer = 0; producer < PRODUCERS; producer++)
        model_write(m, producer, "a");
    compact_and_check(m);
}

static void a_crash_at_every_step_loses_nothing(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        uint64_t step = 0;
        for (bool crashed = true; crashed;) {
            struct model *m = model_before_a_pass(seed);
            rw_sim_disk_arm(m->sim.disk, &(struct rw_sim_faults){.cut_at = ++step});
            crashed = model_compact(m) != RW_OK;
            if (crashed)
                check_after_crash(m, seed / 2 + step);
            model_free(m);
        }
        assert_true(step > 30);
    }
}

static int refuse_leftover(void *arg, const char *name)
{
    (void)arg;
    return rw_name_ends(name, RW_SUFFIX_CLEANED) || rw_name_ends(name, RW_SUFFIX_SWAP);
}

static void a_full_disk_and_read_errors_leave_the_log_online(void **state)
{
    int failures[2] = {0};
    (void)state;
    for (uint64_t i = 0; i < 2 * 40; i++) {
        struct model *m = model_before_a_pass(1);
        const uint64_t kind = i % 2, nth = i / 2 + 1;
        rw_sim_disk_arm(m->sim.disk, &(struct rw_sim_faults){.full_at = kind == 0 ? nth : 0,
                                                             .read_at = kind == 1 ? nth : 0});
        failures[kind] += model_compact(m) != RW_OK;
        rw_sim_disk_arm(m->sim.disk, &(struct rw_sim_faults){0});
        assert_int_equal(m->sim.env.vfs->ops->list(m->sim.env.vfs, "/t-0", refuse_leftover, NULL),
                         0);
        model_check(m, m->log);
        reopen(m, true);
        compact_and_check(m);
        model_free(m);
    }
    assert_true(failures[0] && failures[1]);
}

/* ---- single cases ---- */

/* A replica that has another record at offset 1 finds that out only by where epoch 0 ends. */
static void an_epoch_begins_where_it_did_when_it_is_read_from_the_batches(void **state)
{
    struct model *m = *state;
    int32_t epoch;
    int64_t end;
    m->args.keeps_epochs = true;
    model_write(m, PLAIN, "a");
    m->leader_epoch = 1;
    model_write(m, PLAIN, "b");
    model_write(m, PLAIN, "b");
    model_roll(m);
    assert_int_equal(compact_and_check(m).records, 2);
    reopen(m, false);
    rw_log_epoch_end(m->log, 0, &epoch, &end);
    assert_int_equal(end, 1);
    assert_int_equal(model_check(m, m->log).empty_batches, 1);
}

static void a_tombstone_goes_after_its_horizon_without_new_records(void **state)
{
    struct model *m = *state;
    struct rw_log_position newest;
    model_write(m, PLAIN, "ab");
    model_write(m, PLAIN, "A");
    model_roll(m);
    model_wait(m, 5 * RETENTION_MS); /* its age does not count */
    assert_int_equal(compact_and_check(m).tombstones, 1);
    reopen(m, true);
    assert_int_equal(model_backlog(m).next_ms, model_now(m) + RETENTION_MS);
    model_wait(m, RETENTION_MS - 1);
    assert_int_equal(compact_and_check(m).tombstones, 1);
    model_wait(m, RETENTION_MS);
    assert_true(model_backlog(m).is_due);
    const struct view view = compact_and_check(m);
    assert_true(view.records == 1 && view.empty_batches == 1);
    assert_int_equal(model_backlog(m).next_ms, INT64_MAX);
    assert_int_equal(rw_log_max_time(m->log, INT64_MAX, &newest), RW_OK);
    assert_int_equal(newest.offset, 1);
}

static void a_horizon_that_was_copied_from_the_leader_begins_anew(void **state)
{
    struct model *leader = *state, *follower = model_new(1);
    struct rw_log_range range;
    struct rw_append_info info;
    uint8_t copied[2048];
    size_t n;
    for (struct model *m = leader; m; m = m == leader ? follower : NULL) {
        model_write(m, PLAIN, "ab");
        model_roll(m);
    }
    model_write(leader, PLAIN, "A");
    model_roll(leader);
    assert_int_equal(compact_and_check(leader).tombstones, 1);
    assert_int_equal(rw_log_read(leader->log, 2, INT64_MAX, sizeof(copied), true, &range), RW_OK);
    assert_int_equal(rw_file_read_at(range.file, range.at, copied, range.n, &n), RW_OK);
    rw_log_range_release(&range);
    assert_int_equal(rw_log_append(follower->log, copied, n, &(struct rw_append_args){0}, &info),
                     RW_OK);
    follower->written[2] = leader->written[2];
    model_roll(follower);
    model_wait(follower, 5 * RETENTION_MS);
    assert_int_equal(compact_and_check(follower).tombstones, 1);
    assert_int_equal(model_backlog(follower).next_ms, model_now(follower) + RETENTION_MS);
    model_wait(follower, RETENTION_MS);
    assert_int_equal(compact_and_check(follower).tombstones, 0);
    model_free(follower);
}

static void markers_outlive_their_data_and_then_go(void **state)
{
    struct model *m = *state;
    m->args.no_merge = true;
    model_write(m, 0, "ab");
    model_end_txn(m, 0, false);
    model_write(m, 0, "c");
    model_roll(m);
    model_end_txn(m, 0, true);
    model_write(m, PLAIN, "d");
    model_roll(m);
    const struct view view = compact_and_check(m);
    assert_true(view.records == 2 && view.markers == 2);
    model_wait(m, RETENTION_MS);
    assert_int_equal(compact_and_check(m).markers, 1);
    reopen(m, false);
    model_check(m, m->log);
}

static void a_producer_is_known_when_all_its_records_are_gone(void **state)
{
    struct model *m = *state;
    model_write(m, 0, "ab");
    model_end_txn(m, 0, true);
    model_write(m, PLAIN, "ab");
    model_roll(m);
    assert_int_equal(compact_and_check(m).empty_batches, 1);
    reopen(m, false);
    assert_int_equal(rw_producers_find(&m->log->write.producers, 0)->batches[0].last_sequence, 1);
    model_wait(m, m->config.producer_expiry_ms + 1);
    assert_int_equal(compact_and_check(m).empty_batches, 0);
}

static void ratio_and_lags_decide_when_a_pass_is_due(void **state)
{
    struct model *m = *state;
    model_write(m, PLAIN, "abcdefghijklmnop");
    assert_false(model_backlog(m).is_due);
    model_roll(m);
    m->config.min_compaction_lag_ms = 500;
    assert_int_equal(model_backlog(m).below, 0);
    model_wait(m, 500);
    assert_true(model_backlog(m).is_due);
    compact_and_check(m);
    m->config.max_compaction_lag_ms = 2000;
    model_write(m, PLAIN, "a");
    model_roll(m);
    model_write(m, PLAIN, "a");
    reopen(m, true);
    model_wait(m, 1000);
    assert_false(model_backlog(m).is_due || model_backlog(m).must_roll);
    model_wait(m, 1000);
    assert_true(model_backlog(m).is_due && model_backlog(m).must_roll);
}

static void dead_stretches_are_read_once_and_unchanged_segments_not_written(void **state)
{
    struct model *m = *state;
    m->config.segment_bytes = 100000;
    rw_log_configure(m->log, &m->config);
    for (int i = 0; i < 3000; i++)
        model_write(m, PLAIN, i % 500 == 250 ? (char[]){(char)('b' + i / 500), 0} : "a");
    model_roll(m);
    const uint64_t bytes = rw_log_bytes(m->log);
    assert_int_equal(compact_and_check(m).records, 7);
    assert_in_range(m->stats.bytes_read, bytes, bytes + bytes / 20);
    assert_int_equal(rw_log_segments(m->log), 2);
    compact_and_check(m);
    assert_int_equal(m->stats.bytes_written, 0);
}

static void a_damaged_record_replaces_nothing(void **state)
{
    struct model *m = *state;
    model_write(m, PLAIN, "a");
    model_write(m, PLAIN, "a");
    model_roll(m);
    const uint64_t bytes = rw_log_bytes(m->log);
    assert_int_equal(rw_sim_disk_rot(m->sim.disk, "/t-0/00000000000000000000.log", bytes - 8, 1),
                     0);
    assert_int_equal(model_compact(m), RW_E_CORRUPT);
    assert_true(rw_log_bytes(m->log) == bytes && rw_log_state(m->log) == RW_OK);
}

static void gaps_stay_legal_when_the_policy_changes_back(void **state)
{
    struct model *m = *state;
    model_write(m, PLAIN, "a");
    model_write(m, PLAIN, "a");
    model_roll(m);
    m->config.cleanup_compact = true;
    reopen(m, true);
    compact_and_check(m);
    m->config.cleanup_compact = false;
    reopen(m, false);
    assert_int_equal(model_check(m, m->log).records, 1);
}

static void a_reader_between_two_segments_misses_nothing_when_they_merge(void **state)
{
    struct model *m = *state;
    uint64_t size;
    int64_t next;
    bool last;
    model_write(m, PLAIN, "a");
    model_roll(m);
    model_write(m, PLAIN, "b");
    model_roll(m);
    struct rw_segment *first = rw_log_hold(m->log, 0, NULL, &size, &next, &last);
    compact_and_check(m);
    struct rw_segment *second = rw_log_hold(m->log, 0, first, &size, &next, &last);
    assert_true(second->base == 0 && next == 2);
    rw_segment_unref(first);
    rw_segment_unref(second);
}

static void segments_too_far_apart_are_not_merged(void **state)
{
    struct model *m = *state;
    struct rw_buf batch = {0};
    struct rw_append_info info;
    struct rw_compaction *c;
    int rc;
    log_test_batch(&batch, 1, model_now(m), 10);
    for (int64_t i = 0; i < 3; i++) {
        rw_batch_set_base_offset(batch.p, i << 32);
        assert_int_equal(
            rw_log_append(m->log, batch.p, batch.n, &(struct rw_append_args){0}, &info), 0);
    }
    model_roll(m);
    m->args.below = rw_log_end(m->log);
    for (int pass = 0; pass < 3; pass++) {
        assert_int_equal(rw_compaction_begin(m->log, &m->args, &c), RW_OK);
        while ((rc = rw_compaction_step(c, UINT64_MAX)) == RW_COMPACTION_INSTALL)
            rw_compaction_install(c);
        assert_int_equal(rc, RW_OK);
        rw_compaction_end(c);
    }
    assert_int_equal(rw_log_segments(m->log), 4);
    assert_int_equal(rw_log_bytes(m->log), 2 * RW_BATCH_HEADER_SIZE + batch.n);
    rw_buf_deinit(&batch);
}

static int make_model(void **state)
{
    *state = model_new(1);
    return 0;
}

static int free_model(void **state)
{
    model_free(*state);
    return 0;
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, make_model, free_model)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_histories_match_the_model),
        cmocka_unit_test(a_crash_at_every_step_loses_nothing),
        cmocka_unit_test(a_full_disk_and_read_errors_leave_the_log_online),
        CASE(an_epoch_begins_where_it_did_when_it_is_read_from_the_batches),
        CASE(a_tombstone_goes_after_its_horizon_without_new_records),
        CASE(a_horizon_that_was_copied_from_the_leader_begins_anew),
        CASE(markers_outlive_their_data_and_then_go),
        CASE(a_producer_is_known_when_all_its_records_are_gone),
        CASE(ratio_and_lags_decide_when_a_pass_is_due),
        CASE(dead_stretches_are_read_once_and_unchanged_segments_not_written),
        CASE(a_damaged_record_replaces_nothing),
        CASE(gaps_stay_legal_when_the_policy_changes_back),
        CASE(a_reader_between_two_segments_misses_nothing_when_they_merge),
        CASE(segments_too_far_apart_are_not_merged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
