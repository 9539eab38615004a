/* Producers stay known when the segments with their batches are left to a bucket. */
#include "log/retention/tiered.h"
#include "log_test.h"

#include "log/format/checkpoint.h"

enum { PRODUCER = 7, BATCHES = 3 };
#define SNAPSHOT "00000000000000000003.snapshot"

/* A sealed segment with three batches of one record, and an empty one. */
static void begin(struct log_test *t)
{
    struct rw_append_info info;
    log_test_open_sim(t, 1);
    for (int i = 0; i < BATCHES; i++)
        assert_int_equal(log_test_produce(t, PRODUCER, 0, i, 1, &info), RW_OK);
    assert_int_equal(rw_log_roll(t->log), RW_OK);
    assert_int_equal(rw_log_flush(t->log, NULL), RW_OK);
}

static void lose_snapshot(struct log_test *t)
{
    assert_int_equal(rw_file_remove_in(&t->env, t->dir, SNAPSHOT), RW_OK);
}

static void damage_snapshot(struct log_test *t)
{
    char path[160];
    log_test_file(t, SNAPSHOT, path, sizeof(path));
    assert_int_equal(rw_file_replace(&t->env, path, "torn", 4, true), RW_OK);
}

static void keep_snapshot(struct log_test *t)
{
    (void)t;
}

static void (*const fates[])(struct log_test *) = {keep_snapshot, lose_snapshot, damage_snapshot};

static int drop(struct log_test *t, int64_t now_ms)
{
    const struct rw_log_drop all = {.below = BATCHES, .age_max_ms = -1, .bytes_max = 0};
    int dropped = 0;
    assert_int_equal(rw_log_drop(t->log, now_ms, &all, &dropped), RW_OK);
    return dropped;
}

static void prune(struct log_test *t)
{
    rw_log_sync_first_snapshot(t->log);
    rw_log_unlink_deleted(t->log, INT64_MAX);
}

static void assert_retries_are_known(struct log_test *t, int n)
{
    struct rw_append_info info;
    const int64_t end = rw_log_end(t->log);
    for (int i = 0; i < n; i++) {
        assert_int_equal(log_test_produce(t, PRODUCER, 0, i, 1, &info), RW_OK);
        assert_int_equal(info.first_offset, i);
    }
    assert_int_equal(rw_log_end(t->log), end);
}

static void a_restart_after_a_drop_knows_every_retry(void **state)
{
    struct log_test t;
    struct rw_append_info info;
    (void)state;
    for (size_t i = 0; i < 2 * sizeof(fates) / sizeof(fates[0]); i++) {
        const bool clean = i % 2;
        begin(&t);
        fates[i / 2](&t);
        assert_int_equal(drop(&t, 0), 1);
        prune(&t);
        log_test_close(&t, clean);
        assert_int_equal(log_test_open(&t, clean, 0), RW_OK);
        assert_retries_are_known(&t, BATCHES);
        /* Also below a later snapshot, which has only the last batch. */
        assert_int_equal(log_test_produce(&t, PRODUCER, 0, BATCHES, 1, &info), RW_OK);
        log_test_close(&t, true);
        assert_int_equal(log_test_open(&t, true, BATCHES + 1), RW_OK);
        assert_retries_are_known(&t, BATCHES + 1);
        log_test_deinit(&t);
    }
}

static void a_replica_that_begins_behind_the_batches_knows_every_retry(void **state)
{
    struct log_test leader, replica;
    (void)state;
    for (size_t i = 0; i < sizeof(fates) / sizeof(fates[0]); i++) {
        struct rw_buf snapshot = {0};
        int64_t offset;
        begin(&leader);
        assert_int_equal(drop(&leader, 0), 1);
        fates[i](&leader);
        assert_int_equal(rw_log_find_beginning(leader.log, BATCHES, &snapshot, &offset), RW_OK);
        assert_int_equal(offset, BATCHES);
        log_test_deinit(&leader);
        log_test_open_sim(&replica, 2);
        assert_int_equal(rw_log_begin_at(replica.log, offset, rw_slice(snapshot.p, snapshot.n)),
                         RW_OK);
        assert_retries_are_known(&replica, BATCHES);
        rw_buf_deinit(&snapshot);
        log_test_deinit(&replica);
    }
}

static void a_full_disk_keeps_the_batches_while_they_may_be_repeated(void **state)
{
    struct log_test t;
    (void)state;
    begin(&t);
    lose_snapshot(&t);
    log_test_fill_disk(&t, 0);
    assert_int_equal(drop(&t, 0), 0);
    assert_int_equal(drop(&t, INT64_MAX / 2), 1);
    log_test_deinit(&t);
}

static void a_crash_in_a_drop_finds_the_snapshot_of_the_drop_before(void **state)
{
    const struct rw_log_drop next = {.below = BATCHES + 1, .age_max_ms = -1, .bytes_max = 0};
    struct log_test t;
    int dropped = 0;
    (void)state;
    begin(&t);
    assert_int_equal(drop(&t, 0), 1);
    prune(&t);
    log_test_append(&t, 1, 1000, 10);
    assert_int_equal(rw_log_drop(t.log, 0, &next, &dropped), RW_OK);
    assert_int_equal(dropped, 1);
    log_test_close(&t, false);
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    assert_int_equal(rw_log_start(t.log), BATCHES);
    assert_retries_are_known(&t, BATCHES);
    log_test_deinit(&t);
}

static void an_emptied_log_claims_no_outdated_epoch_after_a_crash(void **state)
{
    const struct rw_log_open_args args = {.is_replica = true, .recovery_point = 2};
    const struct rw_log_drop all = {.below = 4, .age_max_ms = -1, .bytes_max = 0};
    struct log_test t;
    int dropped = 0;
    (void)state;
    log_test_init_sim(&t, 1, false);
    t.config.flush_messages = 1;
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config,
                                 &(struct rw_log_open_args){.is_replica = true}, &t.log),
                     RW_OK);
    assert_int_equal(log_test_try_append(&t, 0), RW_OK);
    assert_int_equal(rw_log_flush(t.log, NULL), RW_OK);
    assert_int_equal(log_test_try_append(&t, 4), RW_OK);
    assert_int_equal(rw_log_drop(t.log, 0, &all, &dropped), RW_OK);
    prune(&t);
    log_test_close(&t, false);
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
    assert_int_equal(rw_log_start(t.log), 4);
    assert_int_equal(rw_log_latest_epoch(t.log), -1);
    log_test_deinit(&t);
}

/* On a full disk it cannot read them, and it resigns only when enough replicas are in sync. */
static void a_log_that_awaits_producers_lets_a_replica_begin_without_a_snapshot(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_append_info info;
    struct rw_buf snapshot = {0};
    int64_t offset = -1;
    log_test_open_sim(&t, 1);
    assert_int_equal(log_test_produce(&t, 7, 0, 0, 2, &info), RW_OK);
    assert_int_equal(rw_log_roll(t.log), RW_OK);
    rw_log_await_producers(t.log, true);
    assert_int_equal(rw_log_find_beginning(t.log, 2, &snapshot, &offset), RW_OK);
    assert_int_equal(offset, 2);
    assert_int_equal(snapshot.n, 0);
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restart_after_a_drop_knows_every_retry),
        cmocka_unit_test(a_replica_that_begins_behind_the_batches_knows_every_retry),
        cmocka_unit_test(a_full_disk_keeps_the_batches_while_they_may_be_repeated),
        cmocka_unit_test(a_crash_in_a_drop_finds_the_snapshot_of_the_drop_before),
        cmocka_unit_test(an_emptied_log_claims_no_outdated_epoch_after_a_crash),
        cmocka_unit_test(a_log_that_awaits_producers_lets_a_replica_begin_without_a_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
