/* Committed offsets of named readers. */
#include "lib_test.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

static struct rollway_log *open_with_five(const struct fixture *f)
{
    struct rollway_log *log = open_with(
        f, (struct rollway_log_options){.durability = ROLLWAY_DURABLE_OS, .buffer_bytes = 4096});
    for (int i = 0; i < 5; i++)
        put(log, "record");
    return log;
}

/* The offset, or the error. */
static int64_t committed(struct rollway_log *log, const char *reader)
{
    int64_t offset;
    const int rc = rollway_log_committed(log, reader, &offset);
    return rc ? rc : offset;
}

static void any_handle_commits_in_both_directions(void **state)
{
    static const int64_t offsets[] = {5, 0, 1, 2, 2, 4, 3, 1};
    struct rollway_log *log = open_with_five(*state);
    struct rollway_log *reader = open_with(*state, (struct rollway_log_options){.read_only = 1});
    assert_int_equal(rollway_log_flush(log), 0);
    for (size_t i = 0; i < sizeof(offsets) / sizeof(*offsets); i++) {
        assert_int_equal(rollway_log_commit(i % 2 ? log : reader, "a", offsets[i]), 0);
        assert_int_equal(committed(i % 2 ? reader : log, "a"), offsets[i]);
    }
    assert_int_equal(rollway_log_commit(reader, "a", 6), ROLLWAY_E_RANGE);
    assert_int_equal(rollway_log_commit(reader, "a", -1), ROLLWAY_E_RANGE);
    assert_int_equal(rollway_log_commit(reader, "a/b", 1), ROLLWAY_E_INVAL);
    assert_int_equal(rollway_log_commit(reader, "", 1), ROLLWAY_E_INVAL);
    assert_int_equal(rollway_log_commit(reader, NULL, 1), ROLLWAY_E_INVAL);
    assert_int_equal(rollway_log_forget(reader, "a"), 0);
    assert_int_equal(committed(log, "a"), ROLLWAY_E_NOT_FOUND);
    assert_int_equal(rollway_log_close(reader), 0);
    assert_int_equal(rollway_log_close(log), 0);
}

static void offsets_that_are_assigned_again_are_not_skipped(void **state)
{
    const pid_t child = fork();
    if (!child) /* its records are lost with its buffer */
        _exit(rollway_log_commit(open_with_five(*state), "crashed", 5));
    assert_int_equal(waitpid(child, NULL, 0), child);
    struct rollway_log *log = open_with_five(*state);
    assert_int_equal(rollway_log_commit(log, "truncated", 4), 0);
    assert_int_equal(rollway_log_truncate(log, 2), 0);
    put(log, "other");
    assert_int_equal(rollway_log_commit(log, "truncated", 3), ROLLWAY_E_FENCED);
    assert_int_equal(committed(log, "crashed"), 0);
    assert_int_equal(committed(log, "truncated"), 2);
    assert_int_equal(rollway_log_commit(log, "truncated", 3), 0);
    assert_int_equal(rollway_log_close(log), 0);
}

static void corrupt_slot(const struct fixture *f, off_t at)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/reader-a.offset", f->dir);
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "\1", 1, at), 1);
    close(fd);
}

static void a_torn_commit_leaves_the_previous_one(void **state)
{
    struct rollway_log *log = open_with_five(*state);
    for (int64_t offset = 1; offset <= 3; offset++)
        assert_int_equal(rollway_log_commit(log, "a", offset), 0);
    corrupt_slot(*state, 0);
    assert_int_equal(committed(log, "a"), 2);
    corrupt_slot(*state, 4096);
    assert_int_equal(rollway_log_close(log), 0);
    log = open_with_five(*state);
    assert_int_equal(committed(log, "a"), ROLLWAY_E_CORRUPT);
    assert_int_equal(rollway_log_commit(log, "a", 1), 0);
    assert_int_equal(committed(log, "a"), 1);
    assert_int_equal(rollway_log_close(log), 0);
}

static void run_script(const struct fixture *f, const char *script)
{
    char command[512];
    snprintf(command, sizeof(command), "d=%s; %s", f->dir, script);
    assert_int_equal(system(command), 0);
}

static void assert_replacement_fences(const struct fixture *f, const char *before,
                                      const char *replace, int64_t offset_afterwards)
{
    struct rollway_log *log = open_with_five(f);
    assert_int_equal(rollway_log_commit(log, "a", 2), 0);
    assert_int_equal(rollway_log_close(log), 0);
    run_script(f, before);
    struct rollway_log *reader = open_with(f, (struct rollway_log_options){.read_only = 1});
    assert_int_equal(committed(reader, "a"), 2);
    run_script(f, replace);
    log = open_with_five(f);
    assert_int_equal(rollway_log_flush(log), 0);
    assert_int_equal(rollway_log_commit(reader, "a", 4), ROLLWAY_E_FENCED);
    assert_non_null(strstr(rollway_log_error(reader), "replaced"));
    assert_int_equal(committed(reader, "a"), ROLLWAY_E_FENCED);
    assert_int_equal(committed(log, "a"), offset_afterwards);
    assert_int_equal(rollway_log_close(reader), 0);
    assert_int_equal(rollway_log_close(log), 0);
}

static void a_recreated_log_fences_its_readers(void **state)
{
    assert_replacement_fences(*state, "true", "rm -r $d", ROLLWAY_E_NOT_FOUND);
    assert_replacement_fences(*state, "true", "rm $d/*", ROLLWAY_E_NOT_FOUND);
    assert_replacement_fences(*state, "rm $d/log-id", "rm -r $d", ROLLWAY_E_NOT_FOUND);
}

static void a_copy_keeps_the_offsets_and_fences_the_readers_of_the_original(void **state)
{
    assert_replacement_fences(*state, "cp -a $d $d.copy", "rm -r $d && mv $d.copy $d", 2);
}

static void a_log_that_gets_its_identity_later_stays_the_same(void **state)
{
    assert_int_equal(rollway_log_close(open_with_five(*state)), 0);
    run_script(*state, "rm $d/log-id");
    struct rollway_log *reader = open_with(*state, (struct rollway_log_options){.read_only = 1});
    assert_int_equal(rollway_log_close(open_with_five(*state)), 0);
    assert_int_equal(rollway_log_commit(reader, "a", 7), 0);
    assert_int_equal(rollway_log_close(reader), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(any_handle_commits_in_both_directions),
        T(offsets_that_are_assigned_again_are_not_skipped),
        T(a_torn_commit_leaves_the_previous_one),
        T(a_recreated_log_fences_its_readers),
        T(a_copy_keeps_the_offsets_and_fences_the_readers_of_the_original),
        T(a_log_that_gets_its_identity_later_stays_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
