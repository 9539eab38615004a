/*
 * Moments around fork() that chance seldom hits. The linker routes some calls of the library
 * through this file (meson.build), which kills, blocks or stops the clock there. While the clock
 * stands still no time limit of the library passes, so what depends on one never ends.
 */
#include "sink_test.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <rollway/logger.h>
#include "logger/collector.h"
#include "os/append_file.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { LIMIT_S = 100, NOBODY = 65534 };
#define MS 1000000ll

static _Atomic enum { NEVER, BEFORE_PUBLISH, AFTER_PUBLISH } dies;
static _Atomic int64_t clock_stops_ns = INT64_MAX;
static _Atomic bool child_stops, writes_hang, hangs_after_write, write_hangs,
    collector_has_read_clock;

__typeof__(rw_lg_collector_publish) __real_rw_lg_collector_publish, __wrap_rw_lg_collector_publish;
__typeof__(rw_os_append_write) __real_rw_os_append_write, __wrap_rw_os_append_write;
__typeof__(rw_os_mono_ns) __real_rw_os_mono_ns, __wrap_rw_os_mono_ns;
__typeof__(rw_os_pause) __wrap_rw_os_pause;

void __wrap_rw_lg_collector_publish(struct rw_lg_collector *c, uint32_t size)
{
    if (dies && child_stops) /* or it might take over first */
        waitid(P_ALL, 0, &(siginfo_t){0}, WSTOPPED | WNOWAIT);
    if (dies != BEFORE_PUBLISH)
        __real_rw_lg_collector_publish(c, size);
    if (dies)
        raise(SIGKILL);
}

int __wrap_rw_os_append_write(struct rw_os_append *f, const char *p, size_t n, size_t *ret_n)
{
    while ((write_hangs = writes_hang))
        usleep(1000);
    int rc = __real_rw_os_append_write(f, p, n, ret_n);
    while ((write_hangs = hangs_after_write))
        usleep(1000);
    return rc;
}

int64_t __wrap_rw_os_mono_ns(void)
{
    int64_t now = __real_rw_os_mono_ns(), stop = clock_stops_ns;
    if (now >= stop && gettid() != getpid())
        collector_has_read_clock = true;
    return now < stop ? now : stop;
}

/* A pause between two looks is no time limit: it ends while the clock stands still. */
void __wrap_rw_os_pause(int64_t ns)
{
    usleep((useconds_t)(ns / 1000));
}

static void stop_clock_in(int64_t ns)
{
    clock_stops_ns = rw_os_mono_ns() + ns;
}

static bool in_new_child(void)
{
    if (fork() != 0)
        return false;
    alarm(LIMIT_S);
    return true;
}

static bool in_new_program(void)
{
    const struct rollway_logger_options options = {
        .size = sizeof(options),
        .settings = "rings.dir = .\nappender.f.type = file\nappender.f.path = log\n"
                    "appender.f.format = %m\n"};
    if (!in_new_child())
        return false;
    if (chdir(dir) != 0 || rollway_logger_start(&options) != 0)
        abort();
    return true;
}

static void close_and_exit(void)
{
    _exit(rollway_logger_close(-1) != 0);
}

static void wait_for_all(void)
{
    for (int status; wait(&status) > 0;)
        assert_true(status == 0 || status == SIGKILL);
}

static void start_again(void)
{
    int status;
    if (in_new_program())
        close_and_exit();
    assert_true(wait(&status) > 0 && status == 0);
}

static void expect_lines(const char *wanted)
{
    assert_string_equal(sink_shell(dir, "xargs <log"), wanted);
    sink_remove(dir);
}

/* ---- the writer is killed while it takes a line from its child ---- */

enum fate { GOES_ON, GOES_ON_WITHOUT_ROOT, KILLED, KILLED_AFTER_NEXT_START, FATES };

static void log_as_child(enum fate fate)
{
    dies = NEVER;
    if (fate == GOES_ON_WITHOUT_ROOT && getuid() == 0 && setuid(NOBODY) != 0)
        abort();
    rollway_info("one");
    if (fate >= KILLED)
        raise(SIGSTOP);
    close_and_exit();
}

static void kill_during_handover(int moment, enum fate fate)
{
    int status;
    sink_dir(dir);
    if (in_new_program()) {
        if (rollway_logger_flush(-1) != 0)
            abort();
        dies = moment;
        child_stops = fate >= KILLED;
        stop_clock_in(1000 * MS); /* the child must not lose patience first */
        if (in_new_child())
            log_as_child(fate);
        pause();
    }
    if (fate >= KILLED) {
        assert_true(wait(&status) > 0 && status == SIGKILL);
        pid_t child = waitpid(-1, &status, WUNTRACED);
        assert_true(child > 0 && WIFSTOPPED(status));
        if (fate == KILLED_AFTER_NEXT_START)
            start_again();
        kill(child, SIGKILL);
    }
    wait_for_all();
    start_again();
    expect_lines("one");
}

static void a_line_in_handover_is_written_once(void **state)
{
    (void)state;
    for (enum fate fate = 0; fate < FATES; fate++) {
        kill_during_handover(BEFORE_PUBLISH, fate);
        kill_during_handover(AFTER_PUBLISH, fate);
    }
}

/* ---- daemons ---- */

/* Returns in the grandchild, when the program has ended, reaped or not. */
static void fork_twice(void)
{
    const uint32_t program = rw_os_process_id();
    if (!in_new_child())
        _exit(wait(NULL) < 0);
    if (!in_new_child())
        _exit(0);
    while (rw_os_process_exists(program) && !rw_os_process_is_zombie(program))
        usleep(1000);
}

static void a_daemon_writes_its_last_words_before_its_parent_is_reaped(void **state)
{
    int ended[2];
    char byte;
    (void)state;
    sink_dir(dir);
    assert_int_equal(pipe(ended), 0);
    if (in_new_program()) {
        fork_twice();
        stop_clock_in(0);
        rollway_fatal("last");
        raise(SIGKILL);
    }
    close(ended[1]);
    assert_int_equal(read(ended[0], &byte, 1), 0);
    close(ended[0]);
    wait_for_all();
    expect_lines("last");
}

static void wait_for_lines_in(int log, const char *wanted)
{
    for (char text[64] = ""; strcmp(text, wanted) != 0; usleep(1000))
        if (pread(log, text, sizeof(text) - 1, 0) < 0)
            abort();
}

static void wait_for_lines(const char *wanted)
{
    int log = open("log", O_RDONLY);
    wait_for_lines_in(log, wanted);
    close(log);
}

static void a_daemon_that_never_logs_writes_for_its_children(void **state)
{
    (void)state;
    sink_dir(dir);
    if (in_new_program()) {
        fork_twice();
        stop_clock_in(0);
        if (in_new_child()) {
            writes_hang = true; /* as if it called exec before it could write */
            rollway_info("job");
            _exit(0);
        }
        wait_for_lines("job\n");
        _exit(0);
    }
    wait_for_all();
    expect_lines("job");
}

/* Returns in the child, when its parent has closed the logger or become a program without one. */
static void be_left_by_parent(bool by_exec)
{
    int left[2], child_lives[2];
    char byte;
    if (pipe2(left, O_CLOEXEC) != 0 || pipe(child_lives) != 0)
        abort();
    if (in_new_child()) {
        close(left[1]);
        (void)!read(left[0], &byte, 1);
        return;
    }
    close(child_lives[1]);
    dup2(child_lives[0], STDIN_FILENO);
    if (by_exec)
        execlp("cat", "cat", (char *)NULL);
    rollway_logger_close(-1);
    close(left[1]);
    _exit(read(STDIN_FILENO, &byte, 1) != 0);
}

static void *let_a_second_pass(void *unused)
{
    while (!collector_has_read_clock)
        usleep(1000);
    clock_stops_ns += 1000 * MS;
    return unused;
}

static void a_child_notices_that_its_living_parent_writes_no_more(void **state)
{
    (void)state;
    for (int by_exec = 0; by_exec < 2; by_exec++) {
        sink_dir(dir);
        if (in_new_program()) {
            be_left_by_parent(by_exec);
            stop_clock_in(0);
            pthread_create(&(pthread_t){0}, NULL, let_a_second_pass, NULL);
            rollway_info("one");
            wait_for_lines("one\n");
            _exit(0);
        }
        wait_for_all();
        expect_lines("one");
    }
}

static void fork_does_not_wait_for_a_destination_that_hangs(void **state)
{
    (void)state;
    sink_dir(dir);
    if (in_new_program()) {
        writes_hang = true;
        rollway_info("one");
        while (!write_hangs)
            usleep(1000);
        usleep(300000);
        stop_clock_in(0);
        if (in_new_child())
            _exit(0);
        clock_stops_ns = INT64_MAX;
        writes_hang = false;
        close_and_exit();
    }
    wait_for_all();
    expect_lines("one");
}

/* ---- the writer ends with lines of children that can not open its rings ---- */

enum confinement { OTHER_USER, OTHER_ROOT, OTHER_ROOT_AND_USER, CONFINEMENTS };

static void confine(enum confinement how)
{
    if (how != OTHER_USER &&
        ((mkdir("jail", 0755) != 0 && errno != EEXIST) || chroot("jail") != 0 || chdir("/") != 0))
        abort();
    if (how != OTHER_ROOT && setuid(NOBODY) != 0)
        abort();
}

static void log_around_the_parents_end(enum confinement how, pid_t parent)
{
    writes_hang = hangs_after_write = false;
    confine(how);
    rollway_info("one");
    while (getppid() == parent)
        usleep(1000);
    rollway_info("two");
    close_and_exit();
}

static void end_in_a_write(enum confinement how, _Atomic bool *hangs, int children)
{
    const pid_t parent = getpid();
    *hangs = true;
    for (int i = 0; i < children; i++)
        if (in_new_child())
            log_around_the_parents_end(how, parent);
    for (struct rollway_logger_stats s = {.size = sizeof(s)};
         !write_hangs || s.accepted < (uint64_t)children; usleep(1000))
        rollway_logger_get_stats(&s);
    _exit(0);
}

static void a_confined_daemon_writes_what_its_parent_took(void **state)
{
    (void)state;
    if (getuid() != 0)
        skip();
    for (enum confinement how = 0; how < CONFINEMENTS; how++)
        for (int variant = 0; variant < 4; variant++) {
            int children = variant & 1 ? 3 : 1;
            const char *lines = children == 1 ? "one two" : "one one one two two two";
            sink_dir(dir);
            if (in_new_program())
                end_in_a_write(how, variant & 2 ? &hangs_after_write : &writes_hang, children);
            wait_for_all();
            assert_string_equal(sink_shell(dir, children == 1 ? "xargs <log" : "sort log | xargs"),
                                lines);
            start_again();
            assert_string_equal(sink_shell(dir, "sort log | xargs"), lines);
            assert_string_equal(sink_shell(dir, "ls -A | grep -vx jail | xargs"), "log");
            sink_remove(dir);
        }
}

/* The daemon is stopped while another instance starts: one with the same log takes the line, one
 * with another log leaves it to the daemon. */
static void a_start_before_the_daemons_turn_repeats_and_hides_nothing(void **state)
{
    (void)state;
    if (getuid() != 0)
        skip();
    for (int has_other_log = 0; has_other_log < 2; has_other_log++) {
        int status;
        sink_dir(dir);
        if (in_new_program()) {
            writes_hang = true;
            if (in_new_child()) {
                writes_hang = false;
                confine(OTHER_USER);
                rollway_info("one");
                raise(SIGSTOP);
                close_and_exit();
            }
            waitid(P_ALL, 0, &(siginfo_t){0}, WSTOPPED | WNOWAIT);
            while (!write_hangs)
                usleep(1000);
            _exit(0);
        }
        assert_true(wait(&status) > 0 && status == 0);
        pid_t daemon_id = waitpid(-1, &status, WUNTRACED);
        assert_true(daemon_id > 0 && WIFSTOPPED(status));
        setenv("ROLLWAY_LOG", has_other_log ? "appender.f.path = other" : "", 1);
        start_again();
        unsetenv("ROLLWAY_LOG");
        kill(daemon_id, SIGCONT);
        wait_for_all();
        expect_lines("one");
    }
}

/* ---- the writer lives, and can not open the rings of its children ---- */

enum { SEVERAL_LOOKS_US = 600000 };

/* Forks. In the child it returns true after its first line, if any, once the parent has written to
 * *ret_go. */
static bool in_waiting_child(const char *first_line, int *ret_go)
{
    int go[2];
    char byte;
    if (pipe(go) != 0)
        abort();
    *ret_go = go[1];
    if (!in_new_child())
        return false;
    stop_clock_in(0); /* it waits for its writer as long as that takes */
    if (first_line)
        rollway_infof("%s", first_line);
    return read(go[0], &byte, 1) == 1;
}

static void children_of_a_writer_that_confines_itself_are_heard(void **state)
{
    (void)state;
    if (getuid() != 0)
        skip();
    for (int variant = 0; variant < 4; variant++) {
        bool logs_before = variant & 1;
        sink_dir(dir);
        if (in_new_program()) {
            int log = open("log", O_RDONLY), go;
            if (in_waiting_child(logs_before ? "one" : NULL, &go)) {
                rollway_info("two");
                _exit(0);
            }
            wait_for_lines_in(log, logs_before ? "one\n" : "");
            confine(variant & 2 ? OTHER_ROOT : OTHER_USER);
            usleep(logs_before ? SEVERAL_LOOKS_US : 0);
            (void)!write(go, "", 1);
            wait_for_lines_in(log, logs_before ? "one\ntwo\n" : "two\n");
            _exit(0);
        }
        wait_for_all();
        start_again();
        expect_lines(logs_before ? "one two" : "two");
    }
}

/* Returns the limit from before. */
static rlim_t limit_descriptors(rlim_t most)
{
    struct rlimit before;
    if (getrlimit(RLIMIT_NOFILE, &before) != 0 ||
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){most, before.rlim_max}) != 0)
        abort();
    return before.rlim_cur;
}

static void a_writer_without_descriptors_keeps_its_children(void **state)
{
    (void)state;
    sink_dir(dir);
    if (in_new_program()) {
        int go;
        if (in_waiting_child("one", &go)) {
            rollway_info("two");
            _exit(0);
        }
        wait_for_lines("one\n");
        rlim_t before = limit_descriptors(0);
        usleep(SEVERAL_LOOKS_US);
        limit_descriptors(before);
        (void)!write(go, "", 1);
        wait_for_lines("one\ntwo\n");
        _exit(0);
    }
    wait_for_all();
    expect_lines("one two");
}

/* Its child logs for the first time meanwhile, and must not take the log for itself. */
static void a_writer_without_descriptors_finds_a_child_later(void **state)
{
    (void)state;
    sink_dir(dir);
    if (in_new_program()) {
        int go;
        if (in_waiting_child(NULL, &go)) {
            writes_hang = true;
            rollway_info("one");
            close_and_exit();
        }
        rlim_t before = limit_descriptors(0);
        (void)!write(go, "", 1);
        usleep(SEVERAL_LOOKS_US);
        limit_descriptors(before);
        wait(NULL);
        _exit(0);
    }
    wait_for_all();
    expect_lines("one");
}

/* ---- who writes ---- */

/* As under systemd's Type=forking: the starter ends when the workers are there. */
static void outlive_starter(bool daemon_logs)
{
    sink_dir(dir);
    if (in_new_program()) {
        const pid_t starter = getpid();
        int go;
        if (!in_new_child()) {
            wait_for_lines(daemon_logs ? "daemon\nworker\n" : "worker\n");
            _exit(0);
        }
        setsid();
        if (daemon_logs) {
            rollway_info("daemon");
            wait_for_lines("daemon\n");
        }
        if (in_waiting_child("worker", &go)) {
            writes_hang = true; /* as if it had no right to the next log */
            rollway_info("later");
            close_and_exit();
        }
        while (getppid() == starter)
            usleep(1000);
        usleep(SEVERAL_LOOKS_US);
        (void)!write(go, "", 1);
        int status;
        if (wait(&status) < 0 || status != 0)
            abort();
        close_and_exit();
    }
    wait_for_all();
    start_again();
    expect_lines(daemon_logs ? "daemon worker later" : "worker later");
}

static void workers_go_on_with_the_daemon_when_its_starter_ends(void **state)
{
    (void)state;
    outlive_starter(true);
    outlive_starter(false);
}

static bool may_unshare(void)
{
    int status;
    if (in_new_child())
        _exit(unshare(CLONE_NEWPID) != 0);
    return wait(&status) > 0 && status == 0;
}

static void a_child_in_another_pid_namespace_keeps_its_writer(void **state)
{
    (void)state;
    if (!may_unshare())
        skip();
    sink_dir(dir);
    if (in_new_program()) {
        int status;
        if (unshare(CLONE_NEWPID) != 0)
            abort();
        if (in_new_child()) {
            stop_clock_in(0); /* a slow writer is not taken for dead */
            writes_hang = true;
            rollway_info("one");
            usleep(SEVERAL_LOOKS_US);
            rollway_info("two");
            _exit(rollway_logger_flush(20000) != 0);
        }
        _exit(wait(&status) < 0 || status != 0);
    }
    wait_for_all();
    expect_lines("one two");
}

/* ---- a thread whose end the library does not see ---- */

static pthread_key_t last_key;

static void log_in_last_round(void *value)
{
    static int rounds;
    if (++rounds < PTHREAD_DESTRUCTOR_ITERATIONS)
        pthread_setspecific(last_key, value);
    else
        rollway_info("last");
}

static void *set_last_key(void *value)
{
    pthread_setspecific(last_key, value);
    return NULL;
}

static void close_survives_a_ring_whose_thread_has_no_memory_left(void **state)
{
    enum { STACK = 1 << 20 };
    (void)state;
    sink_dir(dir);
    if (in_new_program()) {
        pthread_attr_t attr;
        pthread_t thread;
        void *stack = mmap(NULL, STACK, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        rollway_info("first"); /* the library's key is made first, so its turn is over */
        pthread_key_create(&last_key, log_in_last_round);
        pthread_attr_init(&attr);
        pthread_attr_setstack(&attr, stack, STACK);
        if (pthread_create(&thread, &attr, set_last_key, dir) || pthread_join(thread, NULL) ||
            mprotect(stack, STACK, PROT_NONE))
            abort();
        close_and_exit();
    }
    wait_for_all();
    expect_lines("first last");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_in_handover_is_written_once),
        cmocka_unit_test(a_daemon_writes_its_last_words_before_its_parent_is_reaped),
        cmocka_unit_test(a_daemon_that_never_logs_writes_for_its_children),
        cmocka_unit_test(a_child_notices_that_its_living_parent_writes_no_more),
        cmocka_unit_test(fork_does_not_wait_for_a_destination_that_hangs),
        cmocka_unit_test(a_confined_daemon_writes_what_its_parent_took),
        cmocka_unit_test(a_start_before_the_daemons_turn_repeats_and_hides_nothing),
        cmocka_unit_test(children_of_a_writer_that_confines_itself_are_heard),
        cmocka_unit_test(a_writer_without_descriptors_keeps_its_children),
        cmocka_unit_test(a_writer_without_descriptors_finds_a_child_later),
        cmocka_unit_test(workers_go_on_with_the_daemon_when_its_starter_ends),
        cmocka_unit_test(a_child_in_another_pid_namespace_keeps_its_writer),
        cmocka_unit_test(close_survives_a_ring_whose_thread_has_no_memory_left)};
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
