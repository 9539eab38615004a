/* logrotate's steps, played at each moment of a write that meets the move of the log. The linker
 * routes three calls of the sink through this file (meson.build). */
#include "sink_test.h"

#include <time.h>
#include "os/append_file.h"

/* Shell commands by moment. The log has the line 1, and 2 and 3 are written. */
struct rotation {
    const char *before_write, *after_write, *before_undo, *during_wait;
    const char *wanted; /* the rotated file, a bar, the new log */
};

static struct rotation to_play;
static unsigned pauses;

static void play(const char **command)
{
    if (*command)
        sink_shell(dir, *command);
    *command = NULL;
}

__typeof__(rw_os_append_position) __real_rw_os_append_position, __wrap_rw_os_append_position;
__typeof__(rw_os_append_cut) __real_rw_os_append_cut, __wrap_rw_os_append_cut;
__typeof__(nanosleep) __wrap_nanosleep;

int __wrap_rw_os_append_position(const struct rw_os_append *f, uint64_t *ret_position)
{
    play(&to_play.after_write);
    return __real_rw_os_append_position(f, ret_position);
}

int __wrap_rw_os_append_cut(struct rw_os_append *f, uint64_t size)
{
    play(&to_play.before_undo);
    return __real_rw_os_append_cut(f, size);
}

int __wrap_nanosleep(const struct timespec *duration, struct timespec *left)
{
    (void)duration, (void)left;
    pauses++;
    play(&to_play.during_wait);
    return 0;
}

static void check(struct rotation rotation)
{
    char path[128];
    struct rw_lg_sink *s = rw_lg_sink_file();
    const struct rw_lg_chunk chunk = {.p = "2\n3\n", .n = 4, .lines = 2};
    struct rw_lg_mark mark;
    struct rw_err err;
    size_t n;
    snprintf(path, sizeof(path), "%s/app.log", sink_dir(dir));
    sink_set(s, "path", path);
    assert_int_equal(s->ops->open(s, &err), RW_OK);
    assert_int_equal(sink_write(s, "1\n"), RW_OK);
    assert_true(s->ops->mark(s, chunk.n, &mark));
    to_play = rotation;
    pauses = 0;
    play(&to_play.before_write);
    int rc = s->ops->write(s, &chunk, &n);
    assert_true(!to_play.before_undo && !to_play.during_wait);
    assert_true(rotation.during_wait || !pauses);
    assert_int_equal(rc == RW_E_FENCED ? sink_write(s, chunk.p + n) : rc, RW_OK);
    assert_string_equal(
        sink_shell(dir, "{ zcat -f $(find -name 'app.log.1*'); echo '|'; cat app.log; } | xargs"),
        rotation.wanted);
    s->ops->free(s);
    sink_remove(dir);
}

#define CHECK(...) check((struct rotation){__VA_ARGS__})
#define MOVE       "mv app.log app.log.1; "
#define MOVE_ASIDE "mv app.log app.log.tmp; "

static void test_compress(void **state)
{
    (void)state;
    CHECK(.before_write = MOVE "gzip app.log.1", .wanted = "1 | 2 3");
    CHECK(.after_write = MOVE "true", .wanted = "1 | 2 3");
    CHECK(.after_write = MOVE "gzip app.log.1", .wanted = "1 2 3 |");
    CHECK(.after_write = MOVE "true", .before_undo = "gzip app.log.1", .wanted = "1 2 3 |");
    CHECK(.after_write = "mkdir old; mv app.log old/app.log.1; gzip old/*", .wanted = "1 2 3 |");
}

static void test_compression_in_progress(void **state)
{
    (void)state;
    CHECK(.after_write = MOVE "touch app.log.1.gz", .during_wait = "gzip -f app.log.1",
          .wanted = "1 2 3 |");
    CHECK(.after_write = MOVE "true", .before_undo = "touch app.log.1.gz; cp app.log.1 read",
          .during_wait = "gzip <read >app.log.1.gz; rm app.log.1", .wanted = "1 2 3 |");
    CHECK(.before_write = MOVE "gzip -k app.log.1", .during_wait = "rm app.log.1",
          .wanted = "1 | 2 3");
}

static void test_compression_that_fails_or_hangs(void **state)
{
    (void)state;
    CHECK(.after_write = MOVE "gzip -k app.log.1", .during_wait = "rm *.gz", .wanted = "1 | 2 3");
    CHECK(.after_write = MOVE "touch app.log.1.gz", .during_wait = "true", .wanted = "1 | 2 3");
}

static void test_renamecopy(void **state)
{
    (void)state;
    CHECK(.after_write = MOVE_ASIDE "cp *.tmp app.log.1; rm *.tmp", .wanted = "1 2 3 |");
    CHECK(.after_write = MOVE_ASIDE "touch app.log.1",
          .during_wait = "cp *.tmp app.log.1; rm *.tmp; gzip app.log.1", .wanted = "1 2 3 |");
    CHECK(.after_write = MOVE_ASIDE "head -2 *.tmp >app.log.1; rm *.tmp", .wanted = "1 2 | 3");
}

static void test_only_lines_seen_in_the_copy_count(void **state)
{
    (void)state;
    CHECK(.after_write = "rm app.log; printf '1\\nx\\n3\\n' >app.log.1", .wanted = "1 x 3 | 2 3");
    CHECK(.before_write =
              "seq 3 | gzip >app.log.2.gz; touch -d yesterday *.gz; " MOVE "gzip app.log.1",
          .wanted = "1 | 2 3");
    /* A copy that can not be found: exactly that write is repeated. */
    CHECK(.after_write = "mkdir -p a/b; cp app.log a/b/app.log.1; rm app.log",
          .wanted = "1 2 3 | 2 3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_compress), cmocka_unit_test(test_compression_in_progress),
        cmocka_unit_test(test_compression_that_fails_or_hangs), cmocka_unit_test(test_renamecopy),
        cmocka_unit_test(test_only_lines_seen_in_the_copy_count)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
