/* The writer's lock across waits and forks, and the signal mask of the library's threads. */
#include "lib_test.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

static void expect_success_of(pid_t child)
{
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void wait_for_hangup(const int ends[2])
{
    char byte;
    close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 0);
    close(ends[0]);
}

static void a_second_writer_times_out_or_gets_its_turn(void **state)
{
    const struct fixture *f = *state;
    struct rollway_log_options o = {.size = sizeof(o), .lock_timeout_ms = 20};
    struct rollway_log *log = open_with(f, o), *second;
    int tried[2];
    assert_int_equal(rollway_log_open(f->dir, &o, &second), ROLLWAY_E_LOCKED);
    assert_non_null(strstr(rollway_log_error(NULL), "this process"));
    assert_int_equal(pipe(tried), 0);
    const pid_t child = fork();
    if (!child) {
        if (rollway_log_open(f->dir, &o, &second) != ROLLWAY_E_LOCKED ||
            !strstr(rollway_log_error(NULL), "another process"))
            _exit(1);
        close(tried[1]);
        o.lock_timeout_ms = -1;
        _exit(rollway_log_open(f->dir, &o, &second) || rollway_log_end_offset(second) != 1);
    }
    wait_for_hangup(tried);
    put(log, "first");
    assert_int_equal(rollway_log_close(log), 0);
    expect_success_of(child);
}

static void a_worker_does_not_keep_the_lock_of_a_dead_writer(void **state)
{
    const struct fixture *f = *state;
    struct rollway_log *log;
    int done[2];
    assert_int_equal(pipe(done), 0);
    const pid_t writer = fork();
    if (!writer) {
        const int rc = rollway_log_open(f->dir, NULL, &log);
        if (!fork())
            wait_for_hangup(done);
        _exit(rc != 0);
    }
    expect_success_of(writer);
    log = open_with(f, (struct rollway_log_options){.lock_timeout_ms = 30000});
    wait_for_hangup(done);
    assert_int_equal(rollway_log_close(log), 0);
}

/* Forks from a writer that then exits. Returns the result of an append by the orphan. */
static int append_as_daemon(const struct fixture *f, bool parent_appends)
{
    const struct rollway_record record = {.value = "x", .value_size = 1};
    int result[2], rc;
    assert_int_equal(pipe(result), 0);
    const pid_t parent = fork();
    if (!parent) {
        struct rollway_log *log, *second;
        const pid_t self = getpid();
        if (rollway_log_open(f->dir, NULL, &log) || rollway_log_append(log, &record, 1, NULL))
            _exit(1);
        if (fork())
            _exit(parent_appends && rollway_log_append(log, &record, 1, NULL));
        while (getppid() == self)
            usleep(1000);
        rc = rollway_log_append(log, &record, 1, NULL);
        if (!rc && rollway_log_open(f->dir, NULL, &second) != ROLLWAY_E_LOCKED)
            _exit(1);
        if (!rc)
            rc = rollway_log_close(log);
        _exit(write(result[1], &rc, sizeof(rc)) < 0);
    }
    close(result[1]);
    expect_success_of(parent);
    assert_int_equal(read(result[0], &rc, sizeof(rc)), sizeof(rc));
    close(result[0]);
    return rc;
}

static void a_daemon_continues_only_with_an_unchanged_log(void **state)
{
    assert_int_equal(append_as_daemon(*state, false), 0);
    assert_int_equal(append_as_daemon(*state, true), ROLLWAY_E_LOCKED);
    struct rollway_log *log = open_with(*state, (struct rollway_log_options){0});
    assert_int_equal(count_from(log, 0), 4);
    assert_int_equal(rollway_log_close(log), 0);
}

static void the_threads_receive_no_signal(void **state)
{
    struct rollway_log *log =
        open_with(*state, (struct rollway_log_options){.durability = ROLLWAY_DURABLE_INTERVAL,
                                                       .retention_ms = 1000,
                                                       .retention_check_ms = 1000});
    sigset_t set, before;
    int received;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    pthread_sigmask(SIG_BLOCK, &set, &before);
    assert_false(sigismember(&before, SIGUSR1));
    kill(getpid(), SIGUSR1);
    assert_int_equal(rollway_log_close(log), 0);
    assert_int_equal(sigwait(&set, &received), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_second_writer_times_out_or_gets_its_turn),
        T(a_worker_does_not_keep_the_lock_of_a_dead_writer),
        T(a_daemon_continues_only_with_an_unchanged_log),
        T(the_threads_receive_no_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
