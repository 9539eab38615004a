/* A read that fails during recovery is no evidence about the log, so it must cost no record. */
#include "corrupt_log.h"

#include "base/assert.h"

enum { BATCHES = END / RECORDS, RECORD_AT = RW_BATCH_HEADER_SIZE };

struct corruption {
    int64_t offset;
    uint64_t at;      /* in the batch at that offset */
    uint64_t next_at; /* in the batch after it; 0: that one is intact */
    bool is_compacted;
    struct rw_log_open_args args;
};

static void prepare(struct log_test *t, const struct corruption *c)
{
    create(t);
    t->config.cleanup_compact = c->is_compacted;
    rw_log_configure(t->log, &t->config);
    append_up_to(t, END);
    assert_int_equal(rw_log_flush_now(t->log, NULL), RW_OK);
    log_test_close(t, c->args.clean);
    flip(t, c->offset, c->at, 1);
    if (c->next_at && c->offset + RECORDS < END)
        flip(t, c->offset + RECORDS, c->next_at, 1);
}

static uint64_t count_reads(const struct log_test *t)
{
    struct rw_sim_disk_stats stats;
    rw_sim_disk_stats(t->disk, &stats);
    return stats.ops[RW_SIM_OP_READ];
}

/* One bit for each batch. */
static unsigned find_readable(const struct log_test *t)
{
    unsigned readable = 0;
    for (int64_t batch = 0; batch < BATCHES; batch++) {
        struct rw_log_range range;
        if (batch * RECORDS >= rw_log_end(t->log) ||
            rw_log_read(t->log, batch * RECORDS, INT64_MAX, 1, true, &range) != RW_OK)
            continue;
        rw_log_range_release(&range);
        readable |= 1U << batch;
    }
    return readable;
}

static void fail_each_read(const struct corruption *c)
{
    struct log_test t;
    prepare(&t, c);
    const uint64_t before = count_reads(&t);
    open_log(&t, c->args);
    const uint64_t reads = count_reads(&t) - before;
    const unsigned expected = find_readable(&t);
    log_test_deinit(&t);
    assert_true(reads > 0);
    for (uint64_t n = 1; n <= reads; n++) {
        prepare(&t, c);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.read_at = n});
        const int rc = rw_log_open(&t.env, t.dir, &t.config, &c->args, &t.log);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){0});
        if (rc)
            open_log(&t, c->args);
        assert_int_equal(expected & ~find_readable(&t), 0);
        log_test_deinit(&t);
    }
}

static void fail_each_read_in_each_log(uint64_t at, uint64_t next_at)
{
    const struct rw_log_open_args starts[] = {{0},
                                              {.synced = SECOND_BASE + 1},
                                              {.synced = SECOND_BASE + RECORDS},
                                              {.synced = END},
                                              {.clean = true, .recovery_point = END}};
    for (size_t start = 0; start < RW_COUNT(starts); start++)
        for (int64_t offset = 0; offset < END; offset += RECORDS)
            for (int kind = 0; kind < 4; kind++) {
                struct corruption c = {offset, at, next_at, kind & 1, starts[start]};
                c.args.resumes = true;
                c.args.is_replica = kind & 2;
                fail_each_read(&c);
            }
}

static void a_read_error_costs_no_batch_near_a_corrupt_one(void **state)
{
    (void)state;
    const uint64_t fields[] = {OFFSET_AT, LENGTH_AT, EPOCH_AT, MAGIC_AT, LAST_OFFSET_DELTA_AT,
                               RECORD_AT};
    for (size_t i = 0; i < RW_COUNT(fields); i++)
        fail_each_read_in_each_log(fields[i], 0);
}

static void a_read_error_costs_no_batch_near_two_corrupt_ones(void **state)
{
    (void)state;
    fail_each_read_in_each_log(RECORD_AT, OFFSET_AT);
    fail_each_read_in_each_log(RECORD_AT, EPOCH_AT);
    fail_each_read_in_each_log(LENGTH_AT, RECORD_AT);
    fail_each_read_in_each_log(EPOCH_AT, RECORD_AT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_error_costs_no_batch_near_a_corrupt_one),
        cmocka_unit_test(a_read_error_costs_no_batch_near_two_corrupt_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
