/* The syncs of a new log: how many there are, and that they suffice. */
#include "log_test.h"

#include "log/recovery/recovery.h"
#include "log/state/damage.h"
#include "log/recovery/recovery.h"
#include "sim/disk.h"

static const struct rw_log_open_args replica = {
    .is_replica = true, .resumes = true, .topic_id = {{7}}};

struct fixture {
    struct log_test t;
    struct rw_dir_syncs syncs;
    enum rw_sim_op interrupted; /* before the first such operation, another log is created */
    int other_code;             /* RW_E_IO: that log's sync of the parent fails */
};

static void init(struct fixture *f, uint64_t seed)
{
    *f = (struct fixture){0};
    log_test_init_sim(&f->t, seed, false);
    f->t.config.flush_messages = 1;
}

static int create(struct fixture *f, const char *dir, struct rw_log **ret_log)
{
    struct rw_log_open_args args = replica;
    args.parent_syncs = &f->syncs;
    return rw_log_open(&f->t.env, dir, &f->t.config, &args, ret_log);
}

static int append_durably(struct log_test *t, int32_t epoch)
{
    const int rc = log_test_try_append(t, epoch);
    return rc ? rc : rw_log_flush_now(t->log, NULL);
}

static uint64_t count_syncs(const struct log_test *t)
{
    struct rw_sim_disk_stats stats;
    rw_sim_disk_stats(t->disk, &stats);
    return stats.ops[RW_SIM_OP_SYNC] + stats.ops[RW_SIM_OP_SYNC_DIR];
}

static void cut_power_and_recover(struct log_test *t, uint64_t seed)
{
    log_test_power_cut(t, seed);
    assert_int_equal(rw_log_open(&t->env, t->dir, &t->config, &replica, &t->log), RW_OK);
    assert_false(rw_log_is_damaged(t->log) || rw_log_must_be_copied(t->log) ||
                 rw_log_was_short(t->log));
}

static uint64_t count_extra_syncs(int32_t epoch)
{
    struct fixture f;
    init(&f, 1);
    assert_int_equal(create(&f, f.t.dir, &f.t.log), RW_OK);
    assert_int_equal(append_durably(&f.t, epoch), RW_OK);
    const uint64_t syncs = count_syncs(&f.t);
    log_test_deinit(&f.t);
    return syncs - 1;
}

static void syncs_besides_that_of_the_first_record(void **state)
{
    (void)state;
    assert_int_equal(count_extra_syncs(0), 4);
    assert_int_equal(count_extra_syncs(3), 5);
}

static void create_other(void *arg, enum rw_sim_op op, const char *path)
{
    struct fixture *f = arg;
    struct rw_log *other = NULL;
    (void)path;
    if (op != f->interrupted)
        return;
    rw_sim_disk_watch(f->t.disk, NULL, NULL);
    rw_sim_disk_arm(f->t.disk, &(struct rw_sim_faults){.sync_at = f->other_code ? 4 : 0});
    assert_int_equal(create(f, "/other-0", &other), f->other_code);
    assert_int_equal(rw_log_close(other, false), RW_OK);
}

static uint64_t count_syncs_of_two(enum rw_sim_op interrupted, int other_code, uint64_t seed)
{
    struct fixture f;
    init(&f, seed);
    f.interrupted = interrupted;
    f.other_code = other_code;
    rw_sim_disk_watch(f.t.disk, create_other, &f);
    assert_int_equal(create(&f, f.t.dir, &f.t.log), RW_OK);
    const uint64_t syncs = count_syncs(&f.t);
    assert_int_equal(append_durably(&f.t, 0), RW_OK);
    cut_power_and_recover(&f.t, seed);
    assert_int_equal(rw_log_end(f.t.log), 2);
    log_test_deinit(&f.t);
    return syncs;
}

static void only_a_successful_sync_after_the_mkdir_is_shared(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 10; seed++) {
        assert_int_equal(count_syncs_of_two(RW_SIM_OP_SYNC, RW_OK, seed), 7);
        assert_int_equal(count_syncs_of_two(RW_SIM_OP_SYNC, RW_E_IO, seed), 8);
        assert_int_equal(count_syncs_of_two(RW_SIM_OP_MKDIR, RW_OK, seed), 8);
    }
}

/* Returns whether the first batch was acknowledged before the power failed. */
static bool cut_power_at(uint64_t step, int32_t epoch, uint64_t seed)
{
    struct fixture f;
    init(&f, seed);
    rw_sim_disk_arm(f.t.disk, &(struct rw_sim_faults){.cut_at = step});
    const bool is_acknowledged = !create(&f, f.t.dir, &f.t.log) && !append_durably(&f.t, epoch);
    cut_power_and_recover(&f.t, seed);
    const int64_t end = rw_log_end(f.t.log);
    assert_true(end == 2 || (end == 0 && !is_acknowledged));
    assert_int_equal(rw_log_latest_epoch(f.t.log), end ? epoch : -1);

    assert_int_equal(append_durably(&f.t, 5), RW_OK);
    cut_power_and_recover(&f.t, seed);
    assert_int_equal(rw_log_end(f.t.log), end + 2);
    assert_int_equal(rw_log_latest_epoch(f.t.log), 5);
    log_test_deinit(&f.t);
    return is_acknowledged;
}

static void power_cut_at_every_step(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 60; seed++)
        for (uint64_t step = 1; !cut_power_at(step, seed % 2 ? 3 : 0, seed); step++)
            assert_true(step < 100);
}

static void refuse_manifest_and_epochs(void *disk, enum rw_sim_op op, const char *path)
{
    if (op == RW_SIM_OP_WRITE && (strstr(path, RW_MANIFEST_NAME) || strstr(path, RW_EPOCHS_NAME)))
        rw_sim_disk_arm(disk, &(struct rw_sim_faults){.full_at = 1});
}

/* The second attempt finds the directory that the first one made. */
static void a_creation_that_is_retried_on_a_full_disk_leaves_an_intact_log(void **state)
{
    (void)state;
    struct fixture f;
    init(&f, 1);
    f.t.config.cleanup_compact = true;
    rw_sim_disk_watch(f.t.disk, refuse_manifest_and_epochs, f.t.disk);
    assert_int_equal(create(&f, f.t.dir, &f.t.log), RW_E_FULL);
    if (create(&f, f.t.dir, &f.t.log) == RW_E_FULL) {
        rw_sim_disk_watch(f.t.disk, NULL, NULL);
        assert_int_equal(create(&f, f.t.dir, &f.t.log), RW_OK);
    }
    assert_int_equal(append_durably(&f.t, 0), RW_OK);
    rw_sim_disk_watch(f.t.disk, NULL, NULL);
    cut_power_and_recover(&f.t, 1);
    assert_int_equal(rw_log_end(f.t.log), 2);
    log_test_deinit(&f.t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(syncs_besides_that_of_the_first_record),
        cmocka_unit_test(only_a_successful_sync_after_the_mkdir_is_shared),
        cmocka_unit_test(power_cut_at_every_step),
        cmocka_unit_test(a_creation_that_is_retried_on_a_full_disk_leaves_an_intact_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
