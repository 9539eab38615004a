/* The disk space that trimming and automatic retention free. */
#include "lib_test.h"

#include <unistd.h>

enum { MIB = 1 << 20 };

static int64_t put_large(struct rollway_log *log)
{
    static const char value[MIB / 4];
    const struct rollway_record record = {.value = value, .value_size = sizeof(value)};
    int64_t offset;
    assert_int_equal(rollway_log_append(log, &record, 1, &offset), 0);
    return offset;
}

static void wait_for_size(struct rollway_log *log, int bytes_max)
{
    for (int i = 0; i < 60000 && rollway_log_size(log) > (uint64_t)bytes_max; i++)
        usleep(1000);
    assert_true(rollway_log_size(log) <= (uint64_t)bytes_max);
}

static void trimming_frees_the_active_segment(void **state)
{
    struct rollway_log *log = open_with(*state, (struct rollway_log_options){0});
    assert_int_equal(rollway_log_trim(log, put(log, "not worth a roll") + 1), 0);
    assert_true(rollway_log_size(log) > 0);
    for (int i = 0; i < 12; i++) { /* the log is never empty */
        const int64_t last = put_large(log);
        assert_int_equal(rollway_log_trim(log, last), 0);
        assert_int_equal(count_from(log, last), 1);
        assert_true(rollway_log_size(log) / MIB < 2);
    }
    for (int i = 0; i < 4; i++)
        put_large(log);
    assert_int_equal(rollway_log_trim(log, 17), 0);
    assert_int_equal(rollway_log_size(log), 0);
    assert_int_equal(rollway_log_close(log), 0);
    log = open_with(*state, (struct rollway_log_options){0});
    assert_int_equal(put(log, "next"), 17);
    assert_int_equal(rollway_log_close(log), 0);
}

static void the_size_limit_does_not_wait_for_the_interval(void **state)
{
    struct rollway_log *log =
        open_with(*state, (struct rollway_log_options){.retention_bytes = MIB,
                                                       .retention_check_ms = 3600000});
    for (int i = 0; i < 16; i++)
        put_large(log);
    wait_for_size(log, 2 * MIB);
    assert_int_equal(count_from(log, 12), 4);
    assert_int_equal(rollway_log_close(log), 0);
}

static void an_idle_log_expires_only_with_the_option(void **state)
{
    const struct fixture *f = *state;
    /* The struct of 0.5.0 ends before the new options. */
    struct rollway_log_options o = {.size = offsetof(struct rollway_log_options, lock_timeout_ms),
                                    .retention_ms = 1,
                                    .retention_check_ms = 5};
    struct rollway_log *log;
    assert_int_equal(rollway_log_open(f->dir, &o, &log), 0);
    put(log, "kept");
    usleep(30000);
    assert_int_equal(count_from(log, 0), 1);
    assert_int_equal(rollway_log_close(log), 0);
    o.size = sizeof(o);
    log = open_with(f, o);
    wait_for_size(log, 0);
    assert_int_equal(put(log, "expires"), 1);
    wait_for_size(log, 0);
    assert_int_equal(rollway_log_close(log), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(trimming_frees_the_active_segment),
        T(the_size_limit_does_not_wait_for_the_interval),
        T(an_idle_log_expires_only_with_the_option),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
