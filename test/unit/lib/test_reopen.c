/* Opening beside a writer, or after a kill, reads only the end of a large segment. */
#include "lib_test.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "batch/batch.h"

enum { BATCHES = 320, VALUE_BYTES = 100000, READ_MAX = 4 << 20, PRODUCERS = 4 };

static long long bytes_read(void)
{
    const char *count = strstr(read_file("/proc/self", "io"), "rchar: ");
    assert_non_null(count);
    return strtoll(count + strlen("rchar: "), NULL, 10);
}

static struct rollway_log *open_cheaply(const struct fixture *f, struct rollway_log_options o)
{
    const long long before = bytes_read();
    struct rollway_log *log = open_with(f, o);
    assert_in_range(bytes_read() - before, 0, READ_MAX);
    return log;
}

/* Batch i has offset i. Producer 0 sends only the first, and the timestamps peak early. */
static int append_batch(struct rollway_log *log, int i, int64_t *ret_offset)
{
    static const char value[VALUE_BYTES];
    struct rw_builder b;
    struct rw_slice batch;
    rw_builder_init(&b);
    rw_builder_reset(&b, 0);
    b.producer_id = i == 0 ? 0 : 1 + (i - 1) % PRODUCERS;
    b.producer_epoch = 0;
    b.base_sequence = i == 0 ? 0 : (i - 1) / PRODUCERS;
    const struct rw_record record = {.timestamp = i == 9 ? 2000 : 1000,
                                     .value = rw_slice(value, sizeof(value))};
    int rc = rw_builder_add(&b, &record, NULL, 0);
    if (!rc)
        rc = rw_builder_finish(&b, &batch);
    if (!rc)
        rc = rollway_log_append_batch(log, b.finished->p, batch.n, ret_offset);
    rw_builder_deinit(&b);
    return rc;
}

static void write_and_die(const struct fixture *f, int durability, bool flushes)
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        struct rollway_log *log = open_with(
            f, (struct rollway_log_options){.durability = durability, .flush_records = 8});
        for (int i = 0; i < BATCHES; i++)
            if (append_batch(log, i, NULL))
                _exit(1);
        if (!flushes || rollway_log_flush(log) == 0)
            raise(SIGKILL);
        _exit(1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

static void check_reopening(const struct fixture *f)
{
    static const int retried[] = {0, BATCHES - 5 * PRODUCERS, BATCHES - 1, BATCHES};
    int64_t offset;
    for (int is_read_only = 1; is_read_only >= 0; is_read_only--) {
        struct rollway_log *log =
            open_cheaply(f, (struct rollway_log_options){.read_only = is_read_only});
        assert_int_equal(rollway_log_end_offset(log), BATCHES);
        assert_int_equal(rollway_log_find_time(log, 1001, &offset), 0);
        assert_int_equal(offset, 9);
        assert_int_equal(count_from(log, 0), BATCHES);
        for (size_t i = 0; !is_read_only && i < sizeof(retried) / sizeof(*retried); i++) {
            assert_int_equal(append_batch(log, retried[i], &offset), 0);
            assert_int_equal(offset, retried[i]);
        }
        assert_int_equal(rollway_log_close(log), 0);
    }
    assert_int_equal(remove_folder(f->dir), 0);
}

static void synced_batches_are_not_read_and_their_producers_are_known(void **state)
{
    write_and_die(*state, ROLLWAY_DURABLE_EACH, false);
    check_reopening(*state);
    write_and_die(*state, ROLLWAY_DURABLE_COUNT, false);
    check_reopening(*state);
    write_and_die(*state, ROLLWAY_DURABLE_OS, true);
    check_reopening(*state);
}

static void flip_byte(const struct fixture *f, off_t at)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/%020d.log", f->dir, 0);
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "!", 1, at), 1);
    close(fd);
}

static void unsynced_batches_are_all_checked(void **state)
{
    write_and_die(*state, ROLLWAY_DURABLE_OS, false);
    flip_byte(*state, 20 * VALUE_BYTES + VALUE_BYTES / 2);
    struct rollway_log *log = open_with(*state, (struct rollway_log_options){0});
    assert_int_equal(rollway_log_end_offset(log), 20);
    assert_int_equal(rollway_log_close(log), 0);
}

/* The batch index alone is larger than what the reader may read. */
static void a_reader_opens_cheaply_beside_a_writer_that_never_syncs(void **state)
{
    enum { RECORDS = 150000 };
    struct rollway_log *writer =
        open_with(*state, (struct rollway_log_options){.durability = ROLLWAY_DURABLE_OS});
    for (int i = 1; i <= RECORDS; i++)
        assert_int_equal(
            rollway_log_append(writer, &(struct rollway_record){.timestamp_ms = i}, 1, NULL), 0);
    struct rollway_log *reader = open_cheaply(*state, (struct rollway_log_options){.read_only = 1});
    assert_int_equal(rollway_log_end_offset(reader), RECORDS);
    assert_int_equal(rollway_log_close(reader), 0);
    assert_int_equal(rollway_log_close(writer), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(synced_batches_are_not_read_and_their_producers_are_known),
        T(unsynced_batches_are_all_checked),
        T(a_reader_opens_cheaply_beside_a_writer_that_never_syncs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
