/* Cursors: truncations, files that idle handles keep, and reads through the record index. */
#include "lib_test.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

enum { VALUE_BYTES_MAX = 300 };

static const struct rollway_log_options lazy = {.durability = ROLLWAY_DURABLE_OS};
static const struct rollway_log_options read_only = {.read_only = 1};

static void put_many(struct rollway_log *log, int n, const char *text)
{
    while (n-- > 0)
        put(log, text);
}

static struct rollway_cursor *cursor_at(struct rollway_log *log, int64_t offset)
{
    struct rollway_cursor *c = NULL;
    assert_int_equal(rollway_cursor_new(log, offset, &c), 0);
    return c;
}

static int next_code(struct rollway_cursor *c)
{
    struct rollway_record r;
    return rollway_cursor_next(c, &r);
}

static void expect_next(struct rollway_cursor *c, int64_t offset, const char *text)
{
    struct rollway_record r;
    assert_int_equal(rollway_cursor_next(c, &r), 1);
    assert_int_equal(r.offset, offset);
    assert_int_equal(r.value_size, strlen(text));
    assert_memory_equal(r.value, text, r.value_size);
}

static void a_cursor_can_begin_among_buffered_records(void **state)
{
    struct rollway_log *log = open_with(
        *state, (struct rollway_log_options){.durability = lazy.durability, .buffer_bytes = 4096});
    put_many(log, 5, "text");
    assert_int_equal(count_from(log, 3), 2);
    assert_int_equal(rollway_log_close(log), 0);
}

/* ---- truncations ---- */

static void check_truncations(struct rollway_log *writer, struct rollway_log *log)
{
    put_many(writer, 10, "old");
    struct rollway_cursor *below = cursor_at(log, 4), *at = cursor_at(log, 5);
    struct rollway_cursor *above = cursor_at(log, 6), *waiting = cursor_at(log, 10);
    assert_int_equal(rollway_log_truncate(writer, 5), 0);
    assert_int_equal(rollway_cursor_wait(waiting, -1), ROLLWAY_E_RANGE);
    put_many(writer, 10, "new");
    assert_int_equal(rollway_log_truncate(writer, 12), 0); /* must not hide the first */
    expect_next(below, 4, "old");
    expect_next(below, 5, "new");
    expect_next(at, 5, "new");
    assert_int_equal(next_code(waiting), ROLLWAY_E_FENCED);
    assert_int_equal(next_code(above), ROLLWAY_E_FENCED);
    assert_non_null(strstr(rollway_log_error(log), "truncated to offset 5"));
    assert_int_equal(rollway_cursor_seek(above, 99), ROLLWAY_E_RANGE);
    assert_int_equal(next_code(above), ROLLWAY_E_FENCED);
    assert_int_equal(rollway_cursor_seek(above, 6), 0);
    expect_next(above, 6, "new");
    /* A cursor is not affected by what happened before it was placed. */
    assert_int_equal(rollway_log_truncate(writer, 1), 0);
    put_many(writer, 10, "newer");
    assert_int_equal(rollway_cursor_seek(at, 8), 0);
    expect_next(at, 8, "newer");
    rollway_cursor_free(below);
    rollway_cursor_free(at);
    rollway_cursor_free(above);
    rollway_cursor_free(waiting);
}

static void a_truncation_stops_the_cursors_that_it_has_passed(void **state)
{
    struct rollway_log *writer = open_with(*state, lazy);
    check_truncations(writer, writer);
    assert_int_equal(rollway_log_close(writer), 0);
}

static void so_does_a_truncation_by_another_handle(void **state)
{
    struct rollway_log *writer = open_with(*state, lazy), *reader = open_with(*state, read_only);
    check_truncations(writer, reader);
    assert_int_equal(rollway_log_close(reader), 0);
    assert_int_equal(rollway_log_close(writer), 0);
}

/* The segment ends up with the same bytes, so only the list of truncations can tell. */
static void equal_records_do_not_hide_a_truncation(void **state)
{
    const struct rollway_record same = {.timestamp_ms = 1, .value = "x", .value_size = 1};
    struct rollway_log *writer = open_with(*state, lazy), *reader = open_with(*state, read_only);
    assert_int_equal(rollway_log_append(writer, &same, 1, NULL), 0);
    struct rollway_cursor *c = cursor_at(reader, 0);
    expect_next(c, 0, "x");
    assert_int_equal(rollway_log_truncate(writer, 0), 0);
    assert_int_equal(rollway_log_append(writer, &same, 1, NULL), 0);
    assert_int_equal(next_code(c), ROLLWAY_E_FENCED);
    rollway_cursor_free(c);
    assert_int_equal(rollway_log_close(reader), 0);
    assert_int_equal(rollway_log_close(writer), 0);
}

static void the_next_writer_reports_a_truncation_that_was_interrupted(void **state)
{
    const struct fixture *f = *state;
    char path[128];
    struct rollway_log *writer = open_with(f, lazy);
    put_many(writer, 10, "old");
    assert_int_equal(rollway_log_truncate(writer, 5), 0);
    put_many(writer, 5, "new");
    assert_int_equal(rollway_log_close(writer), 0);
    snprintf(path, sizeof(path), "%s/.truncated-to", f->dir);
    assert_int_equal(truncate(path, 8), 0);
    struct rollway_log *reader = open_with(f, read_only);
    struct rollway_cursor *c = cursor_at(reader, 7);
    writer = open_with(f, lazy);
    assert_int_equal(next_code(c), ROLLWAY_E_FENCED);
    rollway_cursor_free(c);
    assert_int_equal(rollway_log_close(reader), 0);
    assert_int_equal(rollway_log_close(writer), 0);
}

static void write_log(const struct fixture *f, int n, const char *text, int64_t start)
{
    struct rollway_log *writer = open_with(f, lazy);
    put_many(writer, n, text);
    assert_int_equal(rollway_log_trim(writer, start), 0);
    assert_int_equal(rollway_log_close(writer), 0);
}

static void a_replaced_directory_stops_every_cursor(void **state)
{
    const struct fixture *f = *state;
    char path[128];
    snprintf(path, sizeof(path), "%s/.truncated-to", f->dir);
    for (int is_of_earlier_release = 0; is_of_earlier_release < 2; is_of_earlier_release++) {
        write_log(f, 5, "old", 2);
        if (is_of_earlier_release)
            assert_int_equal(unlink(path), 0);
        struct rollway_log *reader = open_with(f, read_only);
        struct rollway_cursor *inside = cursor_at(reader, 3), *end = cursor_at(reader, 5);
        assert_int_equal(remove_folder(f->dir), 0);
        write_log(f, 10, "new", 0);
        assert_int_equal(next_code(inside), ROLLWAY_E_FENCED);
        assert_int_equal(next_code(end), ROLLWAY_E_FENCED);
        assert_int_equal(count_from(reader, 0), 10);
        rollway_cursor_free(inside);
        rollway_cursor_free(end);
        assert_int_equal(rollway_log_close(reader), 0);
        assert_int_equal(remove_folder(f->dir), 0);
    }
}

/* ---- files ---- */

static int open_segment_files(const struct fixture *f)
{
    char prefix[128], target[256];
    int count = 0;
    const size_t n = (size_t)snprintf(prefix, sizeof(prefix), "%s/0", f->dir);
    DIR *fds = opendir("/proc/self/fd");
    assert_non_null(fds);
    for (const struct dirent *e; (e = readdir(fds));)
        count += readlinkat(dirfd(fds), e->d_name, target, sizeof(target)) > (ssize_t)n &&
                 memcmp(target, prefix, n) == 0;
    closedir(fds);
    return count;
}

static void a_read_only_handle_keeps_no_segment_open_between_calls(void **state)
{
    struct rollway_verify_result verified;
    int64_t offset;
    struct rollway_log *writer = open_with(
        *state, (struct rollway_log_options){.durability = lazy.durability, .segment_bytes = 1024});
    put_many(writer, 50, "text");
    assert_int_equal(rollway_log_close(writer), 0);
    struct rollway_log *reader =
        open_with(*state, (struct rollway_log_options){.read_only = 1, .map_segments = 1});
    assert_int_equal(open_segment_files(*state), 0);
    struct rollway_cursor *c = cursor_at(reader, 0);
    for (int i = 0; i < 50; i++) {
        expect_next(c, i, "text");
        assert_int_equal(open_segment_files(*state), 0);
    }
    assert_int_equal(rollway_log_find_time(reader, 0, &offset), 0);
    assert_int_equal(open_segment_files(*state), 0);
    assert_int_equal(rollway_log_find_intact(reader, 0, &offset), 0);
    assert_int_equal(open_segment_files(*state), 0);
    assert_int_equal(rollway_log_verify(reader, &verified), 0);
    assert_int_equal(open_segment_files(*state), 0);
    write_log(*state, 1, "later", 0);
    assert_int_equal(rollway_cursor_wait(c, 0), 1);
    assert_int_equal(open_segment_files(*state), 0);
    expect_next(c, 50, "later");
    assert_null(strstr(read_file("/proc/self", "maps"), ((struct fixture *)*state)->dir));
    rollway_cursor_free(c);
    assert_int_equal(rollway_log_close(reader), 0);
}

/* ---- random reads ---- */

/* Everything about a record follows from its offset. */
static struct rollway_record record_at(int64_t offset)
{
    static const struct rollway_header header = {"name", 4, "value", 5};
    static const char text[] = "the quick brown fox jumps over the lazy dog";
    static const char filler[VALUE_BYTES_MAX];
    return (struct rollway_record){.timestamp_ms = 1 + offset * (offset % 97 == 0 ? INT32_MAX : 3),
                                   .key = offset % 3 ? text + offset % 31 : NULL,
                                   .key_size = offset % 3 ? 9 : 0,
                                   .value = filler,
                                   .value_size = (size_t)(offset * 7 % VALUE_BYTES_MAX),
                                   .headers = &header,
                                   .headers_count = offset % 11 == 0};
}

static void append_batches(struct rollway_log *log, int batches)
{
    static const size_t counts[] = {1, 1, 500, 3, 37, 1, 130};
    struct rollway_record records[500];
    for (int i = 0; i < batches; i++) {
        for (size_t j = 0; j < counts[i % 7]; j++)
            records[j] = record_at(rollway_log_end_offset(log) + (int64_t)j);
        assert_int_equal(rollway_log_append(log, records, counts[i % 7], NULL), 0);
    }
}

static bool is_record_at(const struct rollway_record *r, int64_t offset)
{
    const struct rollway_record want = record_at(offset);
    return r->offset == offset && r->timestamp_ms == want.timestamp_ms &&
           r->key_size == want.key_size && !r->key == !want.key &&
           (!r->key || memcmp(r->key, want.key, r->key_size) == 0) &&
           r->value_size == want.value_size && memcmp(r->value, want.value, r->value_size) == 0 &&
           r->headers_count == want.headers_count &&
           (!r->headers_count || memcmp(r->headers[0].value, "value", 5) == 0);
}

static void read_at_random(struct rollway_log *log)
{
    struct rollway_record r = {0};
    const int64_t end = rollway_log_end_offset(log);
    struct rollway_cursor *c = cursor_at(log, 0);
    for (int64_t i = 0; i < 2 * end; i++) {
        const int64_t first = i * 7919 % end, n = i == 0 ? end : 1 + i % 5 / 4 * (i % 700);
        assert_int_equal(rollway_cursor_seek(c, first), 0);
        for (int64_t offset = first; offset < first + n && offset < end; offset++) {
            assert_int_equal(rollway_cursor_next(c, &r), 1);
            assert_true(is_record_at(&r, offset));
        }
    }
    rollway_cursor_free(c);
}

static struct rollway_log *open_segmented(const struct fixture *f, int is_mapped)
{
    return open_with(f, (struct rollway_log_options){.durability = lazy.durability,
                                                     .segment_bytes = 300000,
                                                     .segment_ms = INT64_MAX,
                                                     .map_segments = is_mapped});
}

static void random_reads_return_what_was_appended(void **state)
{
    for (int is_mapped = 0; is_mapped < 2; is_mapped++) {
        struct rollway_log *log = open_segmented(*state, is_mapped);
        append_batches(log, 21);
        read_at_random(log);
        assert_int_equal(rollway_log_close(log), 0);
    }
    struct rollway_log *reader = open_with(*state, read_only);
    read_at_random(reader);
    assert_int_equal(rollway_log_close(reader), 0);
}

static void a_record_that_was_read_before_is_checked_again(void **state)
{
    const struct fixture *f = *state;
    char path[128];
    snprintf(path, sizeof(path), "%s/%020d.log", f->dir, 0);
    for (int is_mapped = 0; is_mapped < 2; is_mapped++) {
        struct rollway_log *log = open_segmented(f, is_mapped);
        append_batches(log, 3);
        struct rollway_cursor *c = cursor_at(log, 500);
        assert_int_equal(next_code(c), 1);
        const int fd = open(path, O_WRONLY | O_CLOEXEC);
        assert_int_equal(pwrite(fd, "!", 1, (off_t)rollway_log_size(log) - 20), 1);
        close(fd);
        assert_int_equal(rollway_cursor_seek(c, 501), 0);
        assert_int_equal(next_code(c), ROLLWAY_E_CORRUPT);
        /* Its batch is corrupt now, so only the record index can have returned it. */
        assert_int_equal(rollway_cursor_seek(c, 500), 0);
        assert_int_equal(next_code(c), 1);
        rollway_cursor_free(c);
        assert_int_equal(rollway_log_close(log), 0);
        assert_int_equal(remove_folder(f->dir), 0);
    }
}

static void deleted_segments_are_unmapped(void **state)
{
    const struct fixture *f = *state;
    struct rollway_log *log = open_segmented(f, 1);
    append_batches(log, 35);
    read_at_random(log);
    assert_non_null(strstr(read_file("/proc/self", "maps"), "00000000000000000000.log"));
    struct rollway_cursor *c = cursor_at(log, 100);
    assert_int_equal(rollway_log_trim(log, rollway_log_end_offset(log) - 1), 0);
    assert_null(strstr(read_file("/proc/self", "maps"), "00000000000000000000.log"));
    assert_int_equal(next_code(c), ROLLWAY_E_RANGE);
    assert_int_equal(rollway_log_compact(log, NULL, NULL), 0);
    assert_null(strstr(read_file("/proc/self", "maps"), f->dir));
    rollway_cursor_free(c);
    assert_int_equal(rollway_log_close(log), 0);
}

struct racer {
    struct rollway_log *log;
    atomic_bool must_stop;
    atomic_int records, wrong;
};

static void *read_until_stopped(void *arg)
{
    struct racer *racer = arg;
    struct rollway_cursor *c = NULL;
    struct rollway_record r = {0};
    racer->wrong += rollway_cursor_new(racer->log, 0, &c) != 0;
    for (int64_t offset = 0; !racer->must_stop; offset = (offset + 97) % 502) {
        int rc = rollway_cursor_seek(c, offset);
        if (!rc)
            rc = rollway_cursor_next(c, &r);
        racer->records += rc == 1;
        racer->wrong += rc == 1 ? !is_record_at(&r, offset)
                                : rc != 0 && rc != ROLLWAY_E_RANGE && rc != ROLLWAY_E_FENCED;
    }
    rollway_cursor_free(c);
    return NULL;
}

static void a_truncation_beside_mapped_reads_raises_no_signal(void **state)
{
    pthread_t thread;
    struct racer racer = {.log = open_segmented(*state, 1)};
    assert_int_equal(pthread_create(&thread, NULL, read_until_stopped, &racer), 0);
    for (int i = 0; i < 30; i++) {
        append_batches(racer.log, 3);
        for (const int before = racer.records; racer.records < before + 10 && !racer.wrong;)
            sched_yield();
        assert_int_equal(rollway_log_truncate(racer.log, 0), 0);
    }
    racer.must_stop = true;
    pthread_join(thread, NULL);
    assert_int_equal(racer.wrong, 0);
    assert_int_equal(rollway_log_close(racer.log), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_cursor_can_begin_among_buffered_records),
        T(a_truncation_stops_the_cursors_that_it_has_passed),
        T(so_does_a_truncation_by_another_handle),
        T(equal_records_do_not_hide_a_truncation),
        T(the_next_writer_reports_a_truncation_that_was_interrupted),
        T(a_replaced_directory_stops_every_cursor),
        T(a_read_only_handle_keeps_no_segment_open_between_calls),
        T(random_reads_return_what_was_appended),
        T(a_record_that_was_read_before_is_checked_again),
        T(deleted_segments_are_unmapped),
        T(a_truncation_beside_mapped_reads_raises_no_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
