/* The library as a program uses it: calls, policies, levels, fork, close and start again, kill and
 * rescue. */
#include "program.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "logger/process.h"

enum { THREADS = 4, EACH = 20000 };

static void start(const char *more)
{
    char settings[1024];
    snprintf(
        settings, sizeof(settings),
        "appender.f.type=file\nappender.f.path=%s\nrings.dir=%s\nappender.f.overflow=block\n%s",
        app_log, dir, more);
    struct rollway_logger_options o = {.size = sizeof(o), .name = "test", .settings = settings};
    int rc = rollway_logger_start(&o);
    if (rc)
        fail_msg("start: %d %s", rc, rollway_logger_error());
}

static void stop(void)
{
    assert_int_equal(rollway_logger_close(60000), 0);
}

static void has(const char *what)
{
    if (!count("app.log", what))
        fail_msg("no <%s> in:\n%s", what, read_file(dir, "app.log"));
}

static void every_kind_of_value(void **state)
{
    (void)state;
    start("");
    errno = ENOENT;
    char name[] = "gopher";
    rollway_info("kinds", "i", -5, "u", 5u, "l", 5000000000ll, "d", 1.5, "t", "two words", "none",
                 (char *)NULL, "n", name, "part", ROLLWAY_TEXT("abcdef", 3), "bytes",
                 ROLLWAY_BYTES("\x01\xff", 2), "c", (char)'x', "b", (_Bool)1);
    rollway_error("failed", "path", "/x", ROLLWAY_ERRNO);
    rollway_warnf("%s is %d %% of %.2f, %5s|%-5s|%.*s", "it", 90, 2.5, "ab", "cd", 2, "efgh");
    assert_int_equal(errno, ENOENT);
    stop();
    has("msg=kinds i=-5 u=5 l=5000000000 d=1.5 t=\"two words\" none=null n=gopher part=abc "
        "bytes=01ff c=x b=true\n");
    has("level=error msg=failed path=/x error=\"No such file or directory\" errno=2\n");
    has("msg=\"it is 90 % of 2.50,    ab|cd   |ef\"\n");
}

static void *flood(void *arg)
{
    int t = (int)(intptr_t)arg;
    for (int i = 0; i < EACH; i++)
        rollway_info("flood", "t", t, "i", i);
    return NULL;
}

/* Each line of each thread once, in its order. */
static void check_flood(int threads, int each)
{
    FILE *f = fopen(app_log, "re");
    int next[THREADS] = {0};
    assert_non_null(f);
    for (char line[1024]; fgets(line, sizeof(line), f);) {
        int t, i;
        const char *fields = strstr(line, " t=");
        if (!fields)
            continue;
        assert_int_equal(sscanf(fields, " t=%d i=%d", &t, &i), 2);
        assert_int_equal(i, next[t]);
        next[t]++;
    }
    for (int t = 0; t < threads; t++)
        assert_int_equal(next[t], each);
    fclose(f);
}

static void nothing_is_lost_when_calls_may_wait(void **state)
{
    (void)state;
    start("overflow=block\nring.bytes=256KiB\n");
    pthread_t threads[THREADS];
    for (intptr_t t = 0; t < THREADS; t++)
        assert_int_equal(pthread_create(&threads[t], NULL, flood, (void *)t), 0);
    for (int t = 0; t < THREADS; t++)
        pthread_join(threads[t], NULL);
    assert_int_equal(rollway_logger_flush(20000), 0);
    check_flood(THREADS, EACH);
    struct rollway_logger_stats s = {.size = sizeof(s)};
    rollway_logger_get_stats(&s);
    assert_int_equal(s.accepted, THREADS * EACH);
    assert_int_equal(s.written, THREADS * EACH);
    stop();
}

/* The collector is locked out, so that the ring is not empty until the burst is over. */
static void burst(int *next, int calls, bool with_text)
{
    pthread_mutex_lock(&rw_lg_process.lock);
    for (const int end = *next + calls; *next < end; ++*next)
        if (with_text)
            rollway_info("burst", "t", 0, "i", *next, "path", "/api/v2/orders/8812/confirm");
        else
            rollway_info("burst", "t", 0, "i", *next);
    pthread_mutex_unlock(&rw_lg_process.lock);
    assert_int_equal(rollway_logger_flush(60000), 0);
}

static void only_a_long_burst_takes_more_pages(void **state)
{
    (void)state;
    for (int with_text = 0; with_text < 2; with_text++) {
        int lines = 0;
        unlink(app_log);
        start("ring.bytes=256KiB\n");
        while (lines < 4000)
            burst(&lines, 37, with_text);
        const struct rw_lg_ring *r = rw_lg_self.ring;
        assert_int_equal(r->there, rw_lg_ring_step(r));
        burst(&lines, 2000, with_text);
        assert_true(r->there > rw_lg_ring_step(r));
        while (lines < 12000)
            burst(&lines, 37, with_text);
        stop();
        check_flood(1, lines);
    }
}

/* The collector is locked out: one ring is all the room there is. */
static void dropped_by_policy(const char *policy, bool oldest)
{
    char more[128];
    snprintf(more, sizeof(more), "ring.bytes=256KiB\noverflow=%s\nlevel.rollway=off\n", policy);
    start(more);
    assert_int_equal(rollway_logger_flush(60000), 0);
    pthread_mutex_lock(&rw_lg_process.lock);
    for (int i = 0; i < EACH; i++)
        rollway_info("d", "i", i, "t", 0);
    pthread_mutex_unlock(&rw_lg_process.lock);
    struct rollway_logger_stats s = {.size = sizeof(s)};
    assert_int_equal(rollway_logger_flush(60000), RW_E_IO);
    rollway_logger_get_stats(&s);
    size_t lines = count("app.log", "msg=d ");
    assert_true(s.dropped[ROLLWAY_INFO] > 0);
    assert_int_equal(lines + s.dropped[ROLLWAY_INFO], EACH);
    assert_int_equal(count("app.log", " i=19999 ") > 0, oldest);
    assert_int_equal(rollway_logger_close(60000), s.dropped[ROLLWAY_INFO]);
}

static void the_newest_is_dropped(void **state)
{
    (void)state;
    dropped_by_policy("drop", false);
}

static void the_oldest_is_dropped(void **state)
{
    (void)state;
    dropped_by_policy("drop_oldest", true);
}

static void levels_and_switches(void **state)
{
    (void)state;
    start("level=warn\nlevel.net=debug\n");
    struct rollway_logger *net = rollway_logger_get("net.http");
    assert_ptr_equal(net, rollway_logger_get("net.http"));
    for (int i = 0; i < 2; i++) {
        rollway_info("below");
        rollway_to(net, ROLLWAY_DEBUG, "named");
        rollway_to(net, ROLLWAY_TRACE, "too low");
        assert_true(
            rollway_logger_switch("*test_engine.c", "levels_and_switches", i == 0 ? 1 : -1) > 0);
    }
    assert_int_equal(rollway_logger_set_level("", ROLLWAY_INFO), 0);
    rollway_info("now");
    stop();
    assert_int_equal(count("app.log", "msg=below"), 1); /* switched on */
    assert_int_equal(count("app.log", "logger=net.http msg=named"), 2);
    assert_int_equal(count("app.log", "msg=\"too low\""), 1);
    assert_int_equal(count("app.log", "msg=now"), 1);
}

static void limits_of_a_call_site(void **state)
{
    (void)state;
    start("");
    for (int i = 0; i < 100; i++) {
        rollway_every(60000, ROLLWAY_INFO, "often");
        rollway_sample(10, ROLLWAY_INFO, "sampled");
    }
    stop();
    assert_int_equal(count("app.log", "msg=often"), 1);
    assert_int_equal(count("app.log", "msg=sampled sample=10"), 10);
}

static void context_is_the_threads_own(void **state)
{
    (void)state;
    start("");
    assert_int_equal(rollway_context_set("request", "r 1"), 0);
    rollway_info("with", "a", 1);
    rollway_context_clear();
    rollway_info("without", "a", 1);
    rollway_to(rollway_logger_get("bare"), ROLLWAY_ERROR, "nothing but its head");
    assert_int_equal(rollway_context_set("", "x"), -2);
    stop();
    has("level=error logger=bare msg=\"nothing but its head\"\n");
    has("msg=with request=\"r 1\" a=1\n");
    has("msg=without a=1\n");
}

static void *log_once(void *arg)
{
    rollway_info("short", "i", (int)(intptr_t)arg);
    return NULL;
}

static void threads_that_come_and_go_share_rings(void **state)
{
    (void)state;
    start("overflow=block\n");
    for (intptr_t i = 0; i < 2000; i++) {
        pthread_t t;
        assert_int_equal(pthread_create(&t, NULL, log_once, (void *)i), 0);
        pthread_join(t, NULL);
    }
    struct rollway_logger_stats s = {.size = sizeof(s)};
    rollway_logger_get_stats(&s);
    assert_true(s.rings <= 2);
    stop();
    assert_int_equal(count("app.log", "msg=short"), 2000);
}

static _Atomic int handled; /* signals that come together are one */

static void on_signal(int number)
{
    handled++;
    rollway_warn("signal", "number", number);
}

static void signal_handlers_may_log(void **state)
{
    (void)state;
    start("overflow=block\nring.bytes=256KiB\n");
    signal(SIGPROF, on_signal);
    pthread_t self = pthread_self(), t;
    assert_int_equal(pthread_create(&t, NULL, flood, NULL), 0);
    for (int i = 0; i < 300; i++) {
        pthread_kill(i % 2 ? t : self, SIGPROF);
        rollway_info("between");
        usleep(100);
    }
    pthread_join(t, NULL);
    signal(SIGPROF, SIG_DFL);
    struct rollway_logger_stats s = {.size = sizeof(s)};
    rollway_logger_get_stats(&s);
    stop();
    assert_int_equal(count("app.log", "msg=between"), 300);
    assert_int_equal(count("app.log", "msg=signal number=27") + s.dropped[ROLLWAY_WARN], handled);
    assert_true(handled > 0);
}

static void a_child_has_a_logger_of_its_own(void **state)
{
    (void)state;
#ifdef __SANITIZE_THREAD__
    skip(); /* it does not know threads that are started in a child of a process with threads */
#endif
    start("");
    for (int i = 0; i < 50; i++)
        rollway_info("parent", "i", i);
    pid_t child = fork();
    if (child == 0) {
        rollway_info("child");
        _exit(rollway_logger_close(60000) == 0 ? 0 : 1);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    rollway_info("after");
    stop();
    assert_int_equal(count("app.log", "msg=parent"), 50);
    assert_int_equal(count("app.log", "msg=child"), 1);
    assert_int_equal(count("app.log", "msg=after"), 1);
}

static void closed_and_started_again(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        start("");
        rollway_info("round", "i", i);
        stop();
        rollway_info("between rounds");
    }
    assert_int_equal(rollway_logger_close(100), 0);
    assert_int_equal(count("app.log", "msg=round"), 3);
    assert_int_equal(count("app.log", "between"), 0);
}

static void each_call_is_written_in_sync_mode(void **state)
{
    (void)state;
    start("mode=sync\n");
    rollway_info("first");
    has("msg=first");
    rollway_infof("second %d", 2);
    has("msg=\"second 2\"");
    stop();
}

/* Killed at any moment: what was counted after its call had returned is there once. */
static void a_killed_process_loses_nothing(void **state)
{
    (void)state;
#ifdef __SANITIZE_THREAD__
    skip(); /* as above */
#endif
    void *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(page != MAP_FAILED);
    _Atomic int *done = page;
    for (int round = 0; round < 8; round++) {
        assert_true(remove_folder(dir) == 0 && mkdir(dir, 0700) == 0);
        *done = 0;
        pid_t child = fork();
        if (child == 0) {
            start("overflow=block\nappender.f.flush.interval=2ms\n");
            for (int i = 0;; i++) {
                rollway_info("k", "t", 0, "i", i, "text", "some text");
                *done = i + 1;
            }
        }
        while (*done < 1000 + round * 7777)
            usleep(100);
        kill(child, SIGKILL);
        assert_int_equal(waitpid(child, NULL, 0), child);
        start("");
        assert_int_equal(rollway_logger_flush(20000), 0);
        stop();
        int lines = (int)count("app.log", "msg=k ");
        /* The call that was under way may be there, too. */
        assert_in_range(lines, *done, *done + 1);
        check_flood(1, lines);
    }
    munmap(page, 4096);
}

static void settings_that_are_wrong_are_named(void **state)
{
    (void)state;
    static const struct {
        const char *settings, *words;
    } cases[] = {
        {"level=loud", "settings, line 1: level: must be trace"},
        {"\n\nlevle=info", "settings, line 3: levle: no such setting"},
        {"appender.f.type=fiel", "appender.f.type: there is no type fiel"},
        {"appender.f.path=x", "appender.f.type is missing"},
        {"appender.f.type=file\nappender.f.paht=x",
         "appender.f.paht: no such setting of a file appender"},
        {"overflow=blokc", "overflow: must be drop"},
        {"ring.bytes=12", "ring.bytes: must be a size"},
        {"level=loud # not a comment", "line 1: level: a comment has a line of its own"},
        {"appender.f.type=file", "appender.f.path: a file appender needs one"},
        {"appender.f.type=file\nappender.f.path=x\nappender.f.mode=999", "appender.f.mode: octal"},
        {"appender.f.type=console\nappender.f.format=%q", "appender.f: pattern"},
        {"appender.f.type=broker\nappender.f.topic=t\nappender.f.brokers=127.0.0.1:99999",
         "appender.f.brokers: \"127.0.0.1:99999\" is not a broker address"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct rollway_logger_options o = {
            .size = sizeof(o), .name = "test", .settings = cases[i].settings};
        assert_int_equal(rollway_logger_start(&o), -2);
        if (!strstr(rollway_logger_error(), cases[i].words))
            fail_msg("<%s> is said: %s", cases[i].settings, rollway_logger_error());
    }
    struct rollway_logger_options o = {.size = sizeof(o), .file = "/nonexistent/x.conf"};
    assert_int_equal(rollway_logger_start(&o), -8);
}

/* Longer than what numbers are padded to; and what printf itself refuses. */
static void formats_that_others_cut(void **state)
{
    (void)state;
    static char text[60001], line[70000];
    size_t n = 0;
    memset(text, 'x', sizeof(text) - 1);
    struct rollway_logger_options o = {
        .size = sizeof(o),
        .name = "test",
        .settings = "rings.dir = none\nlevel.rollway = off\nappender.m.type = memory\n"
                    "appender.m.format = %m%n\n"};
    assert_int_equal(rollway_logger_start(&o), 0);
    rollway_infof("%.*s", 60000, text);
    rollway_logger_flush(60000);
    rollway_logger_memory("m", line, sizeof(line), &n);
    assert_int_equal(n, 60001);
    rollway_infof("%ls", L"\u4e2d"); /* not in the C locale */
    rollway_logger_flush(60000);
    rollway_logger_memory("m", line, sizeof(line), &n);
    assert_int_equal(n, 60001 + 4);
    assert_memory_equal(line + 60001, "%ls\n", 4);
    rollway_logger_close(100);
}

static void options_without_a_size(void **state)
{
    (void)state;
    assert_true(rollway_logger_start(&(struct rollway_logger_options){.name = "x"}) < 0);
    assert_non_null(strstr(rollway_logger_error(), "options.size is not set"));
    assert_int_equal(rollway_logger_start(NULL), 0);
    rollway_logger_close(100);
}

/* As people write them. */
static void settings_with_blanks_and_capitals(void **state)
{
    (void)state;
    struct rollway_logger_options o = {
        .size = sizeof(o), .name = "test", .settings = "rings.dir = none \r\nlevel =  WARN\t \n"};
    assert_int_equal(rollway_logger_start(&o), 0);
    assert_int_equal(rollway_default_logger.level, ROLLWAY_WARN);
    rollway_logger_close(100);
}

static void settings_are_read_again(void **state)
{
    (void)state;
    char file[96], text[512];
    snprintf(file, sizeof(file), "%s/logger.conf", dir);
    for (int round = 0; round < 2; round++) {
        snprintf(text, sizeof(text),
                 "rings.dir=%s\nlevel=%s\nappender.f.type=file\nappender.f.path=%s\nappender.f."
                 "format=%s\n",
                 dir, round ? "debug" : "info", app_log, round ? "json" : "logfmt");
        write_file(dir, "logger.conf", text);
        struct rollway_logger_options o = {.size = sizeof(o), .name = "test", .file = file};
        assert_int_equal(round ? rollway_logger_reload() : rollway_logger_start(&o), 0);
        rollway_debug("low", "round", round);
        rollway_info("high", "round", round);
    }
    write_file(dir, "logger.conf", "level=loud\n");
    assert_int_equal(rollway_logger_reload(), -2);
    rollway_info("still");
    stop();
    assert_int_equal(count("app.log", "low"), 1);
    assert_int_equal(count("app.log", "msg=high round=0"), 1);
    assert_int_equal(count("app.log", "\"message\":\"high\",\"round\":1"), 1);
    assert_int_equal(count("app.log", "\"message\":\"still\""), 1);
}

/* While it is away, the journal is written over more than once. */
static void an_appender_goes_and_comes_back(void **state)
{
    (void)state;
    char file[96], text[512], second[96];
    snprintf(file, sizeof(file), "%s/logger.conf", dir);
    snprintf(second, sizeof(second), "%s/second.log", dir);
    for (int round = 0; round < 3; round++) {
        snprintf(text, sizeof(text),
                 "rings.dir=%s\njournal.bytes=1MiB\noverflow=block\nappender.f.type=file\nappender."
                 "f.path=%s\nappender.f.overflow=block\n%s%s\n",
                 dir, app_log, round == 1 ? "#" : "appender.g.type=file\nappender.g.path=", second);
        write_file(dir, "logger.conf", text);
        struct rollway_logger_options o = {.size = sizeof(o), .name = "test", .file = file};
        assert_int_equal(round ? rollway_logger_reload() : rollway_logger_start(&o), 0);
        for (int i = 0; i < (round == 1 ? 100000 : 10); i++)
            rollway_info("line", "round", round, "i", i);
        assert_int_equal(rollway_logger_flush(60000),
                         0); /* what is still in a ring, a new appender gets too */
    }
    stop();
    assert_int_equal(count("app.log", "msg=line"), 100020);
    assert_int_equal(count("second.log", "round=0"), 10);
    assert_int_equal(count("second.log", "round=1"), 0);
    assert_int_equal(count("second.log", "round=2"), 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_kind_of_value),
        TEST(nothing_is_lost_when_calls_may_wait),
        TEST(only_a_long_burst_takes_more_pages),
        TEST(the_newest_is_dropped),
        TEST(the_oldest_is_dropped),
        TEST(levels_and_switches),
        TEST(limits_of_a_call_site),
        TEST(context_is_the_threads_own),
        TEST(threads_that_come_and_go_share_rings),
        TEST(signal_handlers_may_log),
        TEST(a_child_has_a_logger_of_its_own),
        TEST(closed_and_started_again),
        TEST(each_call_is_written_in_sync_mode),
        TEST(a_killed_process_loses_nothing),
        TEST(settings_that_are_wrong_are_named),
        TEST(options_without_a_size),
        TEST(settings_with_blanks_and_capitals),
        TEST(formats_that_others_cut),
        TEST(settings_are_read_again),
        TEST(an_appender_goes_and_comes_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
