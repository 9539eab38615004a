/* The disk space that trimming and automatic retention free. */
#include "lib_test.h"

#include <time.h>
#include <unistd.h>
#include <utime.h>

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

static void an_idle_log_expires_unless_the_program_calls_retain_itself(void **state)
{
    struct rollway_log *log = open_with(
        *state, (struct rollway_log_options){.retention_ms = 1, .retention_check_ms = -1});
    put(log, "kept");
    usleep(30000);
    assert_int_equal(rollway_log_close(log), 0);
    log = open_with(*state, (struct rollway_log_options){0});
    assert_int_equal(count_from(log, 0), 1);
    assert_int_equal(rollway_log_close(log), 0);
    log = open_with(*state, (struct rollway_log_options){.retention_ms = 1});
    wait_for_size(log, 0);
    assert_int_equal(put(log, "expires"), 1);
    wait_for_size(log, 0);
    assert_int_equal(rollway_log_close(log), 0);
}

enum { HOUR_MS = 3600 * 1000 };

static void put_at(struct rollway_log *log, int64_t hours_from_now)
{
    const struct rollway_record record = {.timestamp_ms =
                                              time(NULL) * 1000 + hours_from_now * HOUR_MS};
    assert_int_equal(rollway_log_append(log, &record, 1, NULL), 0);
}

static void age_segment(const struct fixture *f, int base, int hours)
{
    char path[200];
    const time_t then = time(NULL) - hours * 3600L;
    snprintf(path, sizeof(path), "%s/%020d.log", f->dir, base);
    assert_int_equal(utime(path, &(struct utimbuf){then, then}), 0);
}

static void a_future_timestamp_counts_from_the_last_write(void **state)
{
    struct rollway_log *log =
        open_with(*state, (struct rollway_log_options){.retention_ms = 4L * HOUR_MS,
                                                       .retention_check_ms = -1});
    put_at(log, 1000); /* it begins the first segment, which the next record ends */
    put_at(log, -10);
    put_at(log, 0);
    put_at(log, 1000); /* it ends no segment */
    assert_int_equal(rollway_log_retain(log, NULL), 0);
    assert_int_equal(rollway_log_start_offset(log), 0);
    age_segment(*state, 0, 5);
    assert_int_equal(rollway_log_retain(log, NULL), 0);
    assert_int_equal(rollway_log_start_offset(log), 2);
    age_segment(*state, 2, 5);
    assert_int_equal(rollway_log_retain(log, NULL), 0);
    assert_int_equal(rollway_log_start_offset(log), 4);
    put_at(log, 0);
    age_segment(*state, 4, 5); /* a wrong clock does not delete a record that is dated */
    assert_int_equal(rollway_log_retain(log, NULL), 0);
    assert_int_equal(rollway_log_start_offset(log), 4);
    assert_int_equal(rollway_log_close(log), 0);
}

static void expect_start_after_retention(struct rollway_log *log, int64_t start)
{
    assert_int_equal(rollway_log_retain(log, NULL), 0);
    assert_int_equal(rollway_log_start_offset(log), start);
}

static void only_what_all_readers_have_committed_is_deleted(void **state)
{
    const struct fixture *f = *state;
    char path[200];
    struct rollway_log *log = open_with(
        f, (struct rollway_log_options){.retention_committed = 1, .retention_check_ms = -1});
    for (int i = 0; i < 5; i++)
        put(log, "x");
    expect_start_after_retention(log, 0);
    assert_int_equal(rollway_log_commit(log, "slow", 1), 0);
    assert_int_equal(rollway_log_commit(log, "fast", 3), 0);
    expect_start_after_retention(log, 1);
    assert_int_equal(rollway_log_forget(log, "slow"), 0);
    expect_start_after_retention(log, 3);
    snprintf(path, sizeof(path), "%s/reader-corrupt.offset", f->dir);
    FILE *file = fopen(path, "w");
    assert_true(file && fprintf(file, "%5000s", "") > 0 && fclose(file) == 0);
    assert_int_equal(rollway_log_commit(log, "fast", 5), 0);
    assert_int_equal(rollway_log_retain(log, NULL), ROLLWAY_E_CORRUPT);
    assert_int_equal(rollway_log_start_offset(log), 3);
    assert_int_equal(rollway_log_close(log), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(trimming_frees_the_active_segment),
        T(the_size_limit_does_not_wait_for_the_interval),
        T(an_idle_log_expires_unless_the_program_calls_retain_itself),
        T(a_future_timestamp_counts_from_the_last_write),
        T(only_what_all_readers_have_committed_is_deleted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
