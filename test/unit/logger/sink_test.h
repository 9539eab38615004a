/* A sink and a folder of its own, for the tests of sinks. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "logger/sink/sink.h"
#include "files.h"

#define SINK_TOP "/tmp/rollway-sink-XXXXXX"

static inline void sink_set(struct rw_lg_sink *s, const char *key, const char *value)
{
    struct rw_err err = {0};
    if (s->ops->set(s, rw_str(key), rw_str(value), &err))
        fail_msg("%s=%s: %s", key, value, err.text);
}

static inline int sink_write(struct rw_lg_sink *s, const char *text)
{
    struct rw_lg_chunk chunk = {.p = text, .n = strlen(text), .lines = 1};
    struct rw_lg_mark mark;
    size_t n;
    int rc;
    do {
        if (s->ops->mark)
            (void)s->ops->mark(s, chunk.n, &mark);
        rc = s->ops->write(s, &chunk, &n);
    } while (rc == RW_E_FENCED);
    return rc;
}

/* Two levels deep: a file sink looks for copies of its log in the folders beside its own. */
static inline char *sink_dir(char *ret)
{
    strcpy(ret, SINK_TOP);
    assert_non_null(mkdtemp(ret));
    assert_int_equal(mkdir(strcat(ret, "/logs"), 0700), 0);
    return ret;
}

/* What a command of the shell prints, without its last line end; %s is the folder. */
static inline const char *sink_shell(const char *folder, const char *command)
{
    static char out[4096];
    char line[1024];
    snprintf(line, sizeof(line), "cd %s && { %s; } 2>/dev/null", folder, command);
    FILE *f = popen(line, "r");
    assert_non_null(f);
    size_t n = fread(out, 1, sizeof(out) - 1, f);
    pclose(f);
    while (n && out[n - 1] == '\n')
        n--;
    out[n] = 0;
    return out;
}

static inline void sink_remove(const char *folder)
{
    char top[] = SINK_TOP;
    memcpy(top, folder, strlen(top));
    assert_int_equal(remove_folder(top), 0);
}

static char dir[64];

static inline int sink_setup(void **state)
{
    (void)state;
    return !sink_dir(dir);
}

static inline int sink_teardown(void **state)
{
    (void)state;
    sink_remove(dir);
    return 0;
}

/* It has a new folder `dir`. */
#define TEST(f) cmocka_unit_test_setup_teardown(f, sink_setup, sink_teardown)
