/* Under default policies no line is lost while the destinations work, no destination stops the
 * program for ever, and every loss is reported. */
#include "program.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "rollway/log.h"

enum { MANY = 60000, THREADS = 4, WAIT_MS = 60000 };

#define CALLBACK "appender.c.type = callback\nappender.c.callback = function\n"
#define FULL_DISK                                                                                  \
    "appender.full.type = file\nappender.full.path = /dev/full\n"                                  \
    "appender.full.breaker.failures = 1\n"

static pthread_mutex_t programs_lock = PTHREAD_MUTEX_INITIALIZER;
static _Atomic int calls;

/* MANY lines are more than twice what the buffers hold. */
static void start(const char *more)
{
    char settings[1024];
    snprintf(settings, sizeof(settings),
             "ring.bytes = 256KiB\njournal.bytes = 1MiB\nlevel.rollway = off\n"
             "appender.f.type = file\nappender.f.path = %s\n%s",
             app_log, more);
    const struct rollway_logger_options options = {.size = sizeof(options), .settings = settings};
    calls = 0;
    if (rollway_logger_start(&options) != 0)
        fail_msg("start: %s", rollway_logger_error());
}

static void start_with(rollway_callback function, const char *more)
{
    assert_int_equal(rollway_logger_add_callback("function", function, NULL), 0);
    start(more);
}

static void *flood(void *unused)
{
    for (int i = 0; i < MANY; i++)
        rollway_info("flood", "i", i, "text", "so that it takes some room");
    return unused;
}

static void in_threads(void *(*function)(void *))
{
    pthread_t threads[THREADS];
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, function, NULL), 0);
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
}

static int be_slow(void *arg, const struct rollway_event *event)
{
    (void)arg, (void)event;
    if (++calls % 1000 == 0)
        usleep(5000);
    return 0;
}

static void calls_wait_for_a_slow_destination(void **state)
{
    (void)state;
    start_with(be_slow, CALLBACK);
    flood(NULL);
    assert_int_equal(rollway_logger_close(WAIT_MS), 0);
    assert_int_equal(calls, MANY);
    assert_int_equal(count("app.log", "msg=flood"), MANY);
}

static void *count_lines_in_pipe(void *arg)
{
    char text[4096];
    for (ssize_t n; (n = read(*(const int *)arg, text, sizeof(text))) > 0;)
        while (n-- > 0)
            if (text[n] == '\n')
                calls++;
    return NULL;
}

static void a_pipe_gets_every_line(void **state)
{
    (void)state;
    char settings[100];
    int ends[2];
    pthread_t reader;
    assert_int_equal(pipe(ends), 0);
    assert_true(snprintf(settings, sizeof(settings),
                         "appender.p.type = file\nappender.p.path = /dev/fd/%d\n", ends[1]) > 0);
    start(settings);
    assert_int_equal(pthread_create(&reader, NULL, count_lines_in_pipe, ends), 0);
    flood(NULL);
    assert_int_equal(rollway_logger_close(WAIT_MS), 0);
    assert_int_equal(close(ends[1]), 0);
    assert_int_equal(pthread_join(reader, NULL), 0);
    assert_int_equal(close(ends[0]), 0);
    assert_int_equal(calls, MANY);
}

static void threads_that_share_a_ring_wait_for_each_other(void **state)
{
    (void)state;
    start("ring.bytes = 512KiB\nmemory.bytes = 1MiB\n");
    in_threads(flood);
    assert_int_equal(rollway_logger_close(WAIT_MS), 0);
    assert_int_equal(count("app.log", "msg=flood"), THREADS * MANY);
}

static int take_programs_lock(void *arg, const struct rollway_event *event)
{
    (void)arg, (void)event;
    pthread_mutex_lock(&programs_lock);
    calls++;
    pthread_mutex_unlock(&programs_lock);
    return 0;
}

static void a_hung_destination_loses_only_its_own_lines(void **state)
{
    (void)state;
    struct rollway_logger_appender_stats hung = {.size = sizeof(hung)};
    start_with(take_programs_lock, CALLBACK "appender.c.breaker.timeout = 100ms\n");
    pthread_mutex_lock(&programs_lock);
    flood(NULL);
    const int rc = rollway_logger_get_appender_stats(1, &hung);
    pthread_mutex_unlock(&programs_lock);
    assert_int_equal(rc, 0);
    assert_int_equal(hung.breaker, ROLLWAY_BREAKER_OPEN);
    assert_int_equal(rollway_logger_flush(WAIT_MS), ROLLWAY_E_IO);
    assert_non_null(strstr(rollway_logger_error(), "lines were lost"));
    assert_int_equal(rollway_logger_flush(WAIT_MS), 0);
    assert_int_equal(rollway_logger_close(WAIT_MS), MANY - calls);
    assert_int_equal(count("app.log", "msg=flood"), MANY);
}

static size_t format_under_lock(void *arg, const struct rollway_event *event, char *out,
                                size_t size)
{
    (void)take_programs_lock(arg, event);
    if (size)
        out[0] = '\n';
    return 1;
}

/* The collector cannot drop what a formatter is reading. */
static void calls_give_up_when_the_collector_is_stuck(void **state)
{
    (void)state;
    assert_int_equal(rollway_logger_add_formatter("locking", format_under_lock, NULL), 0);
    start("appender.f.format = locking\nappender.f.breaker.timeout = 1s\n");
    pthread_mutex_lock(&programs_lock);
    flood(NULL);
    pthread_mutex_unlock(&programs_lock);
    assert_int_equal(rollway_logger_flush(WAIT_MS), ROLLWAY_E_IO);
    const size_t written = count("app.log", "\n");
    flood(NULL);
    assert_int_equal(rollway_logger_close(WAIT_MS), MANY - written);
    assert_int_equal(count("app.log", "\n"), written + MANY);
}

static void a_full_disk_is_reported(void **state)
{
    (void)state;
    start(FULL_DISK);
    rollway_info("waits");
    while (!strstr(rollway_logger_error(), "appender full cannot write"))
        assert_int_equal(rollway_logger_flush(10), ROLLWAY_E_TIMEOUT);
    flood(NULL);
    assert_int_equal(rollway_logger_flush(0), ROLLWAY_E_IO);
    while (count("app.log", "msg=flood") < MANY)
        assert_int_not_equal(rollway_logger_flush(10), 0);
    assert_int_equal(rollway_logger_close(200), MANY + 1);
}

static void a_child_hears_what_its_writer_has_lost(void **state)
{
    (void)state;
#ifdef __SANITIZE_THREAD__
    skip(); /* it does not know threads that are started in a child of a process with threads */
#endif
    int status;
    start(FULL_DISK);
    const pid_t child = fork();
    if (child == 0) {
        flood(NULL);
        _exit(rollway_logger_flush(0) != ROLLWAY_E_IO);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static int flood_and_flush(void *arg, const struct rollway_event *event)
{
    (void)event;
    if (calls++ > 0)
        return 0;
    flood(arg);
    return rollway_logger_flush(-1) != ROLLWAY_E_TIMEOUT;
}

static void a_callback_does_not_wait_for_itself(void **state)
{
    (void)state;
    static const char *const settings[] = {CALLBACK, CALLBACK "mode = sync\n"};
    for (int i = 0; i < 2; i++) {
        start_with(flood_and_flush, settings[i]);
        rollway_info("first");
        assert_int_equal(rollway_logger_flush(WAIT_MS), ROLLWAY_E_IO);
        const int64_t lost = rollway_logger_close(WAIT_MS);
        assert_int_equal(lost + calls, 1 + MANY);
    }
}

static void *write_errors(void *unused)
{
    static const char strings[] = "\0\0001\0\0a finished line\0\0l";
    for (int i = 0; i < 2000; i++) {
        rollway_write_packed(&rollway_default_logger, ROLLWAY_ERROR, strings, sizeof(strings));
        rollway_info("between");
    }
    return unused;
}

static void calls_and_appenders_take_turns_to_write(void **state)
{
    (void)state;
    start("write.level = error\n");
    in_threads(write_errors);
    assert_int_equal(rollway_logger_close(WAIT_MS), 0);
    assert_int_equal(count("app.log", "a finished line\n"), THREADS * 2000);
    assert_int_equal(count("app.log", "time="), THREADS * 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(calls_wait_for_a_slow_destination),
        TEST(a_pipe_gets_every_line),
        TEST(threads_that_share_a_ring_wait_for_each_other),
        TEST(a_hung_destination_loses_only_its_own_lines),
        TEST(calls_give_up_when_the_collector_is_stuck),
        TEST(a_full_disk_is_reported),
        TEST(a_child_hears_what_its_writer_has_lost),
        TEST(a_callback_does_not_wait_for_itself),
        TEST(calls_and_appenders_take_turns_to_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
