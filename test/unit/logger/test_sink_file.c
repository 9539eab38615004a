/* The file appender against real files: rotation, several processes, kills, and what others do to
 * the file. */
#include "sink_test.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include "base/crc32c.h"
#include "logger/sink/file.h"
#include "logger/sink/tag.h"
#include "os/attribute.h"

static const struct rw_lg_keep no_limit;

static struct rw_lg_sink *sink_new(const char *folder, const char *name)
{
    struct rw_lg_sink *s = rw_lg_sink_file();
    char path[256];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    sink_set(s, "path", path);
    return s;
}

static void sink_open(struct rw_lg_sink *s)
{
    struct rw_err err = {0};
    if (s->ops->open(s, &err))
        fail_msg("%s", err.text);
}

static void test_settings(void **state)
{
    (void)state;
    static const char *const bad[][2] = {{"rotate.size", "many"},
                                         {"rotate.interval", "-1s"},
                                         {"rotate.zone", "CET"},
                                         {"rotate.name", "%F"},
                                         {"mode", "9"},
                                         {"mode", "0400"},
                                         {"sync", "often"},
                                         {"share", "yes"},
                                         {"path", "%x"},
                                         {"path", ""},
                                         {"rotate.compress", "lz4"},
                                         {"rotate.count", "1.5"},
                                         {"owner", "no-such-user"},
                                         {"owner", "a:b:c"}};
    struct rw_lg_sink *s = rw_lg_sink_file();
    struct rw_err err;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        assert_int_equal(s->ops->set(s, rw_str(bad[i][0]), rw_str(bad[i][1]), &err), RW_E_INVAL);
    assert_int_equal(s->ops->set(s, rw_str("colour"), rw_str("red"), &err), RW_E_NOT_FOUND);
    assert_int_equal(s->ops->check_settings(s, &err), RW_E_INVAL);
    s->ops->free(s);
}

static void test_mode_and_pid(void **state)
{
    (void)state;
    char want[64];
    struct rw_lg_sink *s = sink_new(dir, "sub/app-%p.log");
    sink_open(s);
    assert_int_equal(sink_write(s, "one\n"), RW_OK);
    snprintf(want, sizeof(want), "sub/app-%d.log", (int)getpid());
    assert_string_equal(sink_shell(dir, "ls sub/*"), want);
    assert_string_equal(sink_shell(dir, "stat -c %a sub/*; cat sub/*"), "640\none");
    s->ops->free(s);
}

/* The shell finds it in $ENDED. */
static uint32_t unused_pid(void)
{
    char text[16];
    pid_t pid = 4000000;
    while (kill(pid, 0) == 0 || errno != ESRCH)
        pid--;
    snprintf(text, sizeof(text), "%d", (int)pid);
    assert_int_equal(setenv("ENDED", text, 1), 0);
    return (uint32_t)pid;
}

static void needs_attributes(void)
{
    struct rw_os_folder folder;
    char name[RW_OS_NAME];
    assert_int_equal(rw_os_folder_of(dir, &folder, name), RW_OK);
    const bool has = rw_os_has_attributes(folder.fd);
    rw_os_folder_close(&folder);
    if (!has)
        skip();
}

/* Makes it the log of a process. The shell expands the name. */
static void tag_log(const char *name)
{
    char command[128];
    struct rw_os_append file;
    needs_attributes();
    snprintf(command, sizeof(command), "realpath %s", name);
    const char *path = sink_shell(dir, command);
    assert_int_equal(rw_os_append_open(path, 0, &file), RW_OK);
    assert_int_equal(rw_lg_tag_write(&file, strrchr(path, '/') + 1, 0), RW_OK);
    rw_os_append_close(&file);
}

/* What is there after a start with this path, without the new log. */
static const char *left_by_age(const char *path)
{
    struct rw_lg_sink *s = sink_new(dir, path);
    sink_set(s, "rotate.age", "1d");
    sink_open(s);
    s->ops->free(s);
    return sink_shell(
        dir, "rm -r a-$PPID a-$PPID.log; find * | sed s/$ENDED/E/ | LC_ALL=C sort | xargs");
}

static void test_age_of_ended_processes(void **state)
{
    (void)state;
    unused_pid();
    sink_shell(dir, "touch a-$ENDED.log a-$ENDED.log.20200101T000000.000Z.gz");
    tag_log("a-$ENDED.log");
    assert_string_equal(left_by_age("a-%p.log"), "a-E.log");
    sink_shell(dir, "touch -d 2020-01-01 a-$ENDED.log a-0$ENDED.log a-1.log a-20200101.log "
                    "a-$ENDED.log.22000101T000000.000Z a-$ENDED.log.bak b-$ENDED.log");
    tag_log("a-1.log");
    assert_string_equal(left_by_age("a-%p.log"),
                        "a-0E.log a-1.log a-20200101.log "
                        "a-E.log.22000101T000000.000Z a-E.log.bak b-E.log");
}

static void test_age_of_ended_processes_with_folders(void **state)
{
    (void)state;
    unused_pid();
    sink_shell(dir, "mkdir a-1 a-$ENDED; touch -d 2020-01-01 a-1/log a-$ENDED/log a-$ENDED/logo *");
    tag_log("a-1/log");
    tag_log("a-$ENDED/log");
    assert_string_equal(left_by_age("a-%p/log"), "a-1 a-1/log a-E a-E/logo");
    sink_shell(dir, "mv a-$ENDED/logo a-$ENDED/log; touch -d 2020-01-01 *");
    tag_log("a-$ENDED/log");
    assert_string_equal(left_by_age("a-%p/log"), "a-1 a-1/log");
}

static void test_age_spares_a_process_of_another_namespace(void **state)
{
    (void)state;
    struct rw_os_folder folder;
    struct rw_lg_sink *s = sink_new(dir, "a-%p.log");
    sink_open(s);
    assert_int_equal(rw_os_folder_open(&((struct rw_lg_file *)s)->log.folder, ".", &folder), RW_OK);
    assert_true(rw_os_folder_is_marked(&folder, (uint32_t)getpid()));
    s->ops->free(s);
    rw_os_folder_mark(&folder, unused_pid());
    sink_shell(dir, "touch -d 2020-01-01 a-$ENDED.log");
    tag_log("a-$ENDED.log");
    assert_string_equal(left_by_age("a-%p.log"), "a-E.log");
    rw_os_folder_close(&folder);
    assert_string_equal(left_by_age("a-%p.log"), "");
}

static void test_age_spares_unrelated_files(void **state)
{
    (void)state;
    needs_attributes();
    unused_pid();
    const pid_t child = fork();
    if (child == 0) {
        sink_open(sink_new(dir, "a-%p.log"));
        _exit(0);
    }
    assert_int_equal(waitpid(child, NULL, 0), child);
    sink_shell(dir, "cp -a a-*.log a-$ENDED.log; mkdir a-$ENDED; "
                    "touch -d 2020-01-01 * a-$ENDED.log.20200101T000000.000Z");
    assert_string_equal(left_by_age("a-%p.log"), "a-E a-E.log a-E.log.20200101T000000.000Z");
    sink_shell(dir, "rm *.log*; touch -d 2020-01-01 a-$ENDED.log");
    assert_string_equal(left_by_age("a-%p.log"), "a-E a-E.log");
    assert_string_equal(left_by_age("a-%p/log"), "a-E a-E.log");
}

static void test_local_midnight(void **state)
{
    (void)state;
    needs_attributes();
    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    tzset();
    sink_shell(dir, "echo old > app.log; touch -d '2020-03-29 00:30' app.log");
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    struct rw_lg_file *f = (struct rw_lg_file *)s;
    sink_set(s, "rotate.interval", "1d");
    sink_set(s, "rotate.zone", "local");
    sink_set(s, "rotate.name", "date");
    sink_open(s);
    const int64_t start = 1585436400000, end = start + 23 * 3600000; /* summer time begins */
    assert_int_equal(rw_lg_file_period(f, start - 1), f->period - 1);
    assert_int_equal(rw_lg_file_period(f, start), f->period);
    assert_int_equal(rw_lg_file_period(f, end - 1), f->period);
    assert_int_equal(rw_lg_file_period(f, end), f->period + 1);
    assert_int_equal(sink_write(s, "new\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "grep . *"), "app.log:new\napp.log.2020-03-29:old");
    s->ops->free(s);
    unsetenv("TZ");
    tzset();
}

static void test_dated_names(void **state)
{
    (void)state;
    needs_attributes();
    sink_shell(dir, "touch a.1969-01-01 a.1970-01-01.gz a.20200101T000000.000Z");
    struct rw_lg_sink *s = sink_new(dir, "a");
    sink_set(s, "rotate.interval", "36500d"); /* which began in 1970 */
    sink_set(s, "rotate.name", "date");
    sink_set(s, "rotate.size", "3");
    sink_set(s, "rotate.count", "2");
    sink_set(s, "rotate.compress", "gzip");
    sink_open(s);
    for (char line[] = "a\n"; line[0] <= 'l'; line[0]++) {
        assert_int_equal(sink_write(s, line), RW_OK);
        s->ops->finish(s);
    }
    assert_string_equal(
        sink_shell(dir, "LC_ALL=C ls | xargs; zcat *.1?.gz"),
        "a a.1969-01-01 a.1970-01-01.10.gz a.1970-01-01.11.gz a.1970-01-01.gz\nj\nk");
    s->ops->free(s);
}

static void test_create_dirs(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new(dir, "a/b/c/app.log");
    sink_set(s, "create.dirs", "true");
    sink_open(s);
    sink_shell(dir, "rm -r a");
    assert_int_equal(sink_write(s, "one\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat a/b/c/app.log"), "one");
    s->ops->free(s);
}

static void test_size_and_count(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_set(s, "rotate.size", "10");
    sink_set(s, "rotate.count", "3");
    sink_open(s);
    for (int i = 0; i < 6; i++) {
        char line[16];
        snprintf(line, sizeof(line), "line-%d\n", i);
        assert_int_equal(sink_write(s, line), RW_OK);
    }
    rw_lg_tidy_end(&((struct rw_lg_file *)s)->tidy, false);
    assert_string_equal(sink_shell(dir, "cat app.log.* app.log"), "line-2\nline-3\nline-4\nline-5");
    s->ops->free(s);
}

static void compressed(const char *how, const char *unpack)
{
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_set(s, "rotate.size", "10");
    sink_set(s, "rotate.compress", how);
    /* Left behind by a process that was killed: without its original, and half of one that
     * comes. */
    sink_shell(dir, "echo x > app.log.20200101T000000.000Z.gz.tmp; echo x > "
                    "app.log.20200101T000000.000Z.zst.tmp");
    sink_open(s);
    for (int i = 0; i < 3; i++)
        assert_int_equal(sink_write(s, i == 0   ? "first\n"
                                       : i == 1 ? "second\n"
                                                : "third\n"),
                         RW_OK);
    rw_lg_tidy_end(&((struct rw_lg_file *)s)->tidy, false);
    s->ops->tick(s, (int64_t)time(NULL) * 1000 + 61000);
    rw_lg_tidy_end(&((struct rw_lg_file *)s)->tidy, false);
    assert_string_equal(sink_shell(dir, unpack), "first\nsecond\nthird");
    assert_string_equal(sink_shell(dir, "ls | wc -l; ls | grep -c tmp"), "3\n0");
    s->ops->free(s);
}

static void test_gzip(void **state)
{
    (void)state;
    compressed("gzip", "for f in app.log.*; do zcat $f; done; cat app.log");
}

static void test_zstd(void **state)
{
    (void)state;
    compressed("zstd", "for f in app.log.*; do zstd -dcq $f; done; cat app.log");
}

static void test_interval(void **state)
{
    (void)state;
    sink_shell(dir, "echo yesterday > app.log; touch -d '25 hours ago' app.log");
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_set(s, "rotate.interval", "1d");
    sink_open(s);
    assert_int_equal(sink_write(s, "today\n"), RW_OK);
    assert_int_equal(sink_write(s, "too\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat app.log; ls app.log.* | wc -l; cat app.log.*"),
                        "today\ntoo\n1\nyesterday");
    s->ops->free(s);
}

static void test_others_move_cut_remove(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new(dir, "d/app.log");
    sink_open(s);
    assert_int_equal(sink_write(s, "1\n"), RW_OK);
    sink_shell(dir, "mv d/app.log d/app.log.1");
    s->ops->tick(s, 1);
    assert_int_equal(sink_write(s, "2\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat d/app.log.1 d/app.log"), "1\n2");
    sink_shell(dir, "cp d/app.log d/copy; truncate -s 0 d/app.log");
    assert_int_equal(sink_write(s, "3\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat d/copy d/app.log; stat -c %s d/app.log"), "2\n3\n2");
    sink_shell(dir, "rm -r d");
    s->ops->tick(s, 1);
    assert_int_equal(sink_write(s, "4\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat d/app.log"), "4");
    /* The folder above is gone too: an error, until it is back. */
    char away[80];
    snprintf(away, sizeof(away), "%s.away", dir);
    assert_int_equal(rename(dir, away), 0);
    s->ops->tick(s, 1);
    assert_int_equal(sink_write(s, "5\n"), RW_E_NOT_FOUND);
    assert_int_equal(rename(away, dir), 0);
    assert_int_equal(sink_write(s, "5\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat d/app.log"), "4\n5");
    s->ops->free(s);
}

/* Between the look at the name and the write: the moved file is without the line, for it may be
 * compressed already. */
static void test_moved_below_a_write(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    struct rw_lg_chunk chunk = {.p = "2\n", .n = 2, .lines = 1};
    struct rw_lg_mark mark;
    size_t n;
    sink_open(s);
    assert_int_equal(sink_write(s, "1\n"), RW_OK);
    assert_true(s->ops->mark(s, 2, &mark));
    sink_shell(dir, "mv app.log app.log.1");
    assert_int_equal(s->ops->write(s, &chunk, &n), RW_E_FENCED);
    assert_int_equal(n, 0);
    assert_int_equal(sink_write(s, "2\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat app.log.1; echo; cat app.log"), "1\n\n2");
    s->ops->free(s);
}

/* copytruncate: what comes between the copy and the cut. */
static void test_cut_after_a_copy(void **state)
{
    (void)state;
    static const struct {
        const char *copy, *after, *wanted;
    } cases[] = {
        {"cp app.log app.log.1", "true", "2\n3"},
        {"cp app.log app-20261123.log", "true", "2\n3"},
        {"mkdir old; cp app.log old/app.log-20261123", "true", "2\n3"},
        {"cp app.log app.log.1", "gzip app.log.1", "2\n3"},
        {"printf 'other\\n' > app.log.1", "true", "3"}, /* no copy: somebody wants an empty file */
        {"cp app.log app-errors.log", "true", "3"},
        {"true", "true", "3"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        sink_remove(dir); /* each case has a new one */
        sink_dir(dir);
        struct rw_lg_sink *s = sink_new(dir, "app.log");
        sink_open(s);
        assert_int_equal(sink_write(s, "0\n1\n"), RW_OK);
        usleep(20000); /* a file is not copied in the moment of its birth */
        sink_shell(dir, cases[i].copy);
        assert_int_equal(sink_write(s, "2\n"), RW_OK);
        sink_shell(dir, "truncate -s 0 app.log");
        sink_shell(dir, cases[i].after);
        assert_int_equal(sink_write(s, "3\n"), RW_OK);
        assert_string_equal(sink_shell(dir, "cat app.log"), cases[i].wanted);
        s->ops->free(s);
    }
}

/* Writes 1 to 4 with a copy after 2 and the truncation after 3, while somebody follows the log.
 * `after` runs before the sink notices the truncation. */
static void check_copytruncate(const char *after, bool reopen, const char *wanted)
{
    sink_shell(dir, "echo 0 > app.log; cat app.log");
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_open(s);
    assert_int_equal(sink_write(s, "1\n"), RW_OK);
    assert_int_equal(sink_write(s, "2\n"), RW_OK);
    sink_shell(dir, "cp app.log app.log.1");
    assert_int_equal(sink_write(s, "3\n"), RW_OK);
    sink_shell(dir, "truncate -s 0 app.log");
    sink_shell(dir, after);
    if (reopen)
        s->ops->reopen(s);
    assert_int_equal(sink_write(s, "4\n"), RW_OK);
    const char *got = sink_shell(dir, "cat app.log");
    s->ops->free(s);
    assert_string_equal(got, wanted);
}

static void test_copy_beside_another_log_of_the_same_name(void **state)
{
    (void)state;
    check_copytruncate("gzip app.log.1; mkdir ../b; seq 5 8 | gzip > ../b/app.log.1.gz", false,
                       "3\n4");
}

static void test_copy_renamed_by_the_next_rotation(void **state)
{
    (void)state;
    check_copytruncate("mv app.log.1 app.log.2; gzip app.log.2; : > app.log.1", false, "3\n4");
}

static void test_older_copy_of_a_fitting_size(void **state)
{
    (void)state;
    check_copytruncate("gzip app.log.1; echo x > app.log.2", false, "3\n4");
}

static void test_copy_that_ends_with_lines_of_another_writer(void **state)
{
    (void)state;
    check_copytruncate("(echo 3; echo other) >> app.log.1; echo > app.log.2", false, "4");
}

static void test_copy_that_ends_within_a_line(void **state)
{
    (void)state;
    check_copytruncate("printf 3 >> app.log.1; gzip app.log.1", false, "3\n4");
}

static void test_unreadable_compression_loses_nothing(void **state)
{
    (void)state;
    check_copytruncate("zstd -q --rm app.log.1", false, "1\n2\n3\n4");
}

static void test_reopen_after_copytruncate(void **state)
{
    (void)state;
    check_copytruncate("true", true, "3\n4");
}

static void test_symbolic_link(void **state)
{
    (void)state;
    sink_shell(dir, "mkdir etc disk; ln -s ../disk/app.log etc/app.log");
    struct rw_lg_sink *s = sink_new(dir, "etc/app.log");
    sink_set(s, "rotate.size", "3");
    sink_open(s); /* it leads nowhere yet */
    assert_int_equal(sink_write(s, "1\n"), RW_OK);
    assert_int_equal(sink_write(s, "2\n"), RW_OK);
    assert_string_equal(
        sink_shell(dir,
                   "ls etc; ls disk | wc -l; cat disk/app.log; test -L etc/app.log && echo link"),
        "app.log\n2\n2\nlink");
    sink_shell(dir, "ln -sf ../disk/next.log etc/app.log");
    s->ops->tick(s, 1);
    assert_int_equal(sink_write(s, "3\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat disk/next.log"), "3");
    s->ops->free(s);
}

/* New files are as the one before, or as is set. */
static void test_access(void **state)
{
    (void)state;
    const char *was = geteuid() ? "600" : "600 65534:65534",
               *look = geteuid() ? "stat -c %a app.log*" : "stat -c '%a %u:%g' app.log*";
    sink_shell(dir, "echo 0 > app.log; chmod 600 app.log; chown 65534:65534 app.log");
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_set(s, "rotate.size", "3");
    sink_set(s, "rotate.compress", "gzip");
    sink_open(s);
    assert_int_equal(sink_write(s, "1\n"), RW_OK);
    rw_lg_tidy_end(&((struct rw_lg_file *)s)->tidy, false);
    char wanted[64];
    snprintf(wanted, sizeof(wanted), "%s\n%s", was, was);
    assert_string_equal(sink_shell(dir, look), wanted);
    assert_string_equal(sink_shell(dir, "ls app.log.*.gz | wc -l"), "1");
    s->ops->free(s);

    s = sink_new(dir, "other.log");
    char owner[32];
    snprintf(owner, sizeof(owner), "%u:%u", geteuid(), getegid());
    sink_set(s, "mode", "0660");
    sink_set(s, "owner", owner);
    sink_open(s);
    snprintf(wanted, sizeof(wanted), "660 %s", owner);
    assert_string_equal(sink_shell(dir, "stat -c '%a %u:%g' other.log"), wanted);
    s->ops->free(s);
}

/* No thread has had time to tidy up. What one is compressing just now does not count: it notices by
 * itself. */
static void test_count_at_every_moment(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_set(s, "rotate.size", "3");
    sink_set(s, "rotate.count", "2");
    sink_set(s, "rotate.compress", "gzip");
    sink_open(s);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(sink_write(s, "1\n"), RW_OK);
        assert_true(
            atoi(sink_shell(
                dir, "ls | grep ^app.log. | grep -v tmp$ | cut -d . -f 3-4 | sort -u | wc -l")) <=
            2);
    }
    s->ops->free(s);
}

static void test_full(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new("/dev", "full");
    sink_open(s);
    struct rw_lg_mark mark;
    assert_false(s->ops->mark(s, 2, &mark));
    assert_int_equal(sink_write(s, "1\n"), RW_E_FULL);
    s->ops->free(s);
}

/* A limit on the size of files stands for the full disk: part of the chunk goes out. */
static void test_partial_write(void **state)
{
    (void)state;
    pid_t pid = fork();
    if (pid == 0) {
        struct rw_lg_sink *s = sink_new(dir, "app.log");
        struct rw_err err;
        signal(SIGXFSZ, SIG_IGN);
        struct rlimit limit = {10, 10};
        size_t n;
        struct rw_lg_chunk chunk = {.p = "aaa\nbbb\nccc\n", .n = 12, .lines = 3};
        bool fine = s->ops->open(s, &err) == RW_OK && setrlimit(RLIMIT_FSIZE, &limit) == 0 &&
                    s->ops->write(s, &chunk, &n) == RW_E_FULL && n == 8;
        s->ops->free(s);
        _exit(fine ? 0 : 1);
    }
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
    assert_string_equal(sink_shell(dir, "cat app.log; stat -c %s app.log"), "aaa\nbbb\n8");
}

static void test_settled(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_open(s);
    struct rw_lg_mark mark;
    assert_int_equal(sink_write(s, "before\n"), RW_OK);
    assert_true(s->ops->mark(s, 8, &mark));
    assert_int_equal(mark.offset, 7);
    uint32_t hash = rw_crc32c(0, "one\ntwo\n", 8);
    assert_false(s->ops->settled(s, &mark, 8, hash)); /* nothing of it went out */
    sink_shell(dir, "printf 'one\\ntw' >> app.log");
    assert_false(s->ops->settled(s, &mark, 8, hash)); /* a part: it is taken away */
    assert_string_equal(sink_shell(dir, "cat app.log"), "before");
    sink_shell(dir, "printf 'one\\ntwo\\nthree\\n' >> app.log");
    assert_true(s->ops->settled(s, &mark, 8, hash));
    assert_false(s->ops->settled(s, &mark, 8, hash + 1));
    assert_int_equal(
        rw_lg_rotate(&((struct rw_lg_file *)s)->log, &no_limit, 15, 1700000000000, NULL), RW_OK);
    s->ops->reopen(s);
    assert_true(s->ops->settled(s, &mark, 8, hash)); /* in the rotated file */
    assert_string_equal(sink_shell(dir, "ls app.log.*"), "app.log.20231114T221320.000Z");
    s->ops->free(s);
}

/* Unlike somebody else's unfinished line, that of a killed writer comes again. */
static void test_torn_line_in_a_shared_log_at_the_start(void **state)
{
    (void)state;
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_shell(dir, "printf 'one\\ntw' > app.log");
    s->ops->named(s, "app", "file");
    sink_set(s, "share", "true");
    sink_open(s);
    const struct rw_os_append *file = &((struct rw_lg_file *)s)->file;
    assert_false(s->ops->settled(s, &(struct rw_lg_mark){file->device, file->inode, 4}, 4, 0));
    assert_int_equal(sink_write(s, "two\n"), RW_OK);
    assert_string_equal(sink_shell(dir, "cat app.log"), "one\ntwo");
    s->ops->free(s);
}

static void test_clock_back(void **state)
{
    (void)state;
    char path[128];
    struct rw_lg_log log;
    snprintf(path, sizeof(path), "%s/app.log", dir);
    assert_int_equal(rw_os_folder_of(path, &log.folder, log.name), RW_OK);
    sink_shell(dir, "echo 1 > app.log");
    assert_int_equal(rw_lg_rotate(&log, &no_limit, 2, 1700000000000, NULL), RW_OK);
    sink_shell(dir, "echo 2 > app.log");
    assert_int_equal(rw_lg_rotate(&log, &no_limit, 2, 1600000000000, NULL), RW_OK);
    assert_string_equal(sink_shell(dir, "cat app.log.*"), "1\n2");
    rw_os_folder_close(&log.folder);
}

static void writer(int who, int lines, bool endless)
{
    struct rw_lg_sink *s = sink_new(dir, "app.log");
    sink_set(s, "share", "true");
    sink_set(s, "rotate.size", "4096");
    sink_open(s);
    for (int i = 0; i < lines || endless; i++) {
        char text[64];
        snprintf(text, sizeof(text), "%d %06d abcdefghijklmnopqrstuvwxyz\n", who, i);
        while (sink_write(s, text))
            ;
    }
    s->ops->free(s);
    _exit(0);
}

static void test_two_processes(void **state)
{
    (void)state;
    pid_t pids[3];
    for (int i = 0; i < 3; i++) {
        pids[i] = fork();
        if (pids[i] == 0)
            writer(i, 1000, false);
    }
    for (int i = 0; i < 3; i++) {
        int status;
        assert_int_equal(waitpid(pids[i], &status, 0), pids[i]);
        assert_int_equal(status, 0);
    }
    /* Each once, none torn, and each process's in its order. */
    assert_string_equal(sink_shell(dir, "cat app.log* | grep -Ec '^[0-2] [0-9]{6} [a-z]{26}$'; cat "
                                        "app.log* | wc -l; cat app.log* | sort -u | wc -l"),
                        "3000\n3000\n3000");
    assert_string_equal(
        sink_shell(
            dir,
            "for w in 0 1 2; do cat app.log.* app.log | grep \"^$w\" | sort -c && echo ok; done"),
        "ok\nok\nok");
    assert_true(atoi(sink_shell(dir, "ls | wc -l")) > 20);
}

/* Killed at any moment, of rotations too: the lines of each run are there from the first on without
 * a gap. */
static void test_kill(void **state)
{
    (void)state;
    for (int round = 0; round < 20; round++) {
        pid_t pid = fork();
        if (pid == 0)
            writer(10 + round, 0, true);
        char started[64];
        snprintf(started, sizeof(started), "grep -l '^%d 000001' app.log*", 10 + round);
        for (int i = 0; i < 5000 && !*sink_shell(dir, started); i++)
            usleep(1000);
        usleep((useconds_t)(round * 517));
        kill(pid, SIGKILL);
        assert_int_equal(waitpid(pid, NULL, 0), pid);
    }
    const char *holes =
        "cat app.log.* app.log | awk '{ if ($2 + 0 != n[$1]) bad++; n[$1] = $2 + 1 } "
        "!/^[0-9]+ [0-9]+ abcdefghijklmnopqrstuvwxyz$/ { bad++ } END { print bad + 0, (NR > 20) }'";
    assert_string_equal(sink_shell(dir, holes), "0 1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(test_settings),
                                       TEST(test_mode_and_pid),
                                       TEST(test_age_spares_unrelated_files),
                                       TEST(test_local_midnight),
                                       TEST(test_dated_names),
                                       TEST(test_create_dirs),
                                       TEST(test_size_and_count),
                                       TEST(test_age_of_ended_processes),
                                       TEST(test_age_of_ended_processes_with_folders),
                                       TEST(test_age_spares_a_process_of_another_namespace),
                                       TEST(test_gzip),
                                       TEST(test_zstd),
                                       TEST(test_interval),
                                       TEST(test_others_move_cut_remove),
                                       TEST(test_moved_below_a_write),
                                       TEST(test_cut_after_a_copy),
                                       TEST(test_copy_beside_another_log_of_the_same_name),
                                       TEST(test_copy_renamed_by_the_next_rotation),
                                       TEST(test_older_copy_of_a_fitting_size),
                                       TEST(test_copy_that_ends_with_lines_of_another_writer),
                                       TEST(test_copy_that_ends_within_a_line),
                                       TEST(test_unreadable_compression_loses_nothing),
                                       TEST(test_reopen_after_copytruncate),
                                       TEST(test_symbolic_link),
                                       TEST(test_access),
                                       TEST(test_count_at_every_moment),
                                       TEST(test_full),
                                       TEST(test_partial_write),
                                       TEST(test_settled),
                                       TEST(test_torn_line_in_a_shared_log_at_the_start),
                                       TEST(test_clock_back),
                                       TEST(test_two_processes),
                                       TEST(test_kill)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
