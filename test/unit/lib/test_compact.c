/* rollway_log_compact(), alone and beside appenders, cursors and read-only handles. */
#include "lib_test.h"

#include <pthread.h>
#include <stdatomic.h>
#include "base/mem.h"

static const struct rollway_log_options small = {.durability = ROLLWAY_DURABLE_OS,
                                                 .segment_bytes = 64 << 10};

static int put_key(struct rollway_log *log, int key)
{
    const struct rollway_record r = {
        .key = &key, .key_size = sizeof(key), .value = "v", .value_size = 1};
    return rollway_log_append(log, &r, 1, NULL);
}

static void more_keys_than_memory_take_more_passes(void **state)
{
    struct rollway_log *log = open_with(*state, small);
    struct rollway_compact_options options = {.memory_bytes = 200000};
    int64_t freed;
    for (int i = 0; i < 20000; i++)
        assert_int_equal(put_key(log, i % 10000), 0);
    put(log, "no key");
    const uint64_t before = rollway_log_size(log);
    assert_int_equal(rollway_log_compact(log, &options, &freed), ROLLWAY_E_INVAL);
    options.size = sizeof(options);
    assert_int_equal(rollway_log_compact(log, &options, &freed), 0);
    assert_int_equal(freed, before - rollway_log_size(log));
    assert_int_equal(rollway_log_close(log), 0);

    log = open_with(*state, small);
    assert_int_equal(count_from(log, 0), 10001);
    assert_int_equal(count_from(log, 10000), 10001);
    assert_int_equal(rollway_log_truncate(log, 15000), ROLLWAY_E_RANGE);
    assert_int_equal(put(log, "next"), 20001);
    assert_int_equal(rollway_log_truncate(log, 20001), 0);
    assert_int_equal(rollway_log_close(log), 0);
}

struct compactor {
    struct rollway_log *log;
    atomic_int passes, error;
    atomic_bool stop;
};

static void *compact_until_stopped(void *arg)
{
    struct compactor *c = arg;
    for (; !c->stop && !c->error; c->passes++)
        c->error = rollway_log_compact(c->log, NULL, NULL);
    return NULL;
}

/* Keys from 1 on are written once, so each must be there. */
static void expect_keys(struct rollway_log *log, int last)
{
    struct rollway_cursor *cursor;
    struct rollway_record r;
    int rc, key, seen = 0;
    assert_int_equal(rollway_cursor_new(log, 0, &cursor), 0);
    while ((rc = rollway_cursor_next(cursor, &r)) == 1) {
        memcpy(&key, r.key, sizeof(key));
        if (key)
            assert_int_equal(key, ++seen);
    }
    assert_int_equal(rc, 0);
    assert_int_equal(seen, last);
    rollway_cursor_free(cursor);
}

static void readers_beside_compaction_miss_nothing(void **state)
{
    const struct rollway_log_options read_only = {.read_only = 1};
    struct compactor c = {.log = open_with(*state, small)};
    struct rollway_log *follower = open_with(*state, read_only);
    struct rollway_verify_result verified;
    pthread_t thread;
    assert_int_equal(rollway_log_compact(follower, NULL, NULL), ROLLWAY_E_PERM);
    assert_int_equal(pthread_create(&thread, NULL, compact_until_stopped, &c), 0);
    for (int key = 1; (key < 200 || c.passes < 30) && !c.error; key++) {
        assert_true(put_key(c.log, key) == 0 && put_key(c.log, 0) == 0);
        struct rollway_log *fresh = open_with(*state, read_only);
        expect_keys(fresh, key);
        expect_keys(follower, key);
        expect_keys(c.log, key);
        assert_int_equal(rollway_log_verify(fresh, &verified), 0);
        assert_int_equal(verified.bad_batches + verified.bad_index_entries, 0);
        assert_int_equal(rollway_log_close(fresh), 0);
    }
    c.stop = true;
    pthread_join(thread, NULL);
    assert_int_equal(c.error, 0);
    assert_int_equal(rollway_log_close(follower), 0);
    assert_int_equal(rollway_log_close(c.log), 0);
}

static void any_allocation_may_fail(void **state)
{
    struct rollway_log *log = open_with(*state, small);
    bool failed = true;
    for (int nth = 1; failed; nth++) {
        assert_true(put_key(log, nth) == 0 && put_key(log, 0) == 0);
        rw_mem_fail_at((uint64_t)nth, 0);
        const int rc = rollway_log_compact(log, NULL, NULL);
        failed = rw_mem_count() >= (uint64_t)nth;
        rw_mem_fail_at(0, 0);
        assert_true(rc == 0 || rc == ROLLWAY_E_NOMEM);
        expect_keys(log, nth);
        assert_int_equal(rollway_log_compact(log, NULL, NULL), 0);
        assert_int_equal(count_from(log, 0), nth + 1);
    }
    assert_int_equal(rollway_log_close(log), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(more_keys_than_memory_take_more_passes),
        T(readers_beside_compaction_miss_nothing),
        T(any_allocation_may_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
