/* Tests that use the logger as a program does: each has a new folder, and reads files there. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include "files.h"
#include "rollway/logger.h"

static char dir[64], app_log[96]; /* the folder, and the path of its app.log */

static inline int make_dir(void **state)
{
    (void)state;
    strcpy(dir, "/tmp/rw_logger_XXXXXX");
    if (!mkdtemp(dir) || setenv("XDG_STATE_HOME", dir, 1) != 0)
        return 1;
    snprintf(app_log, sizeof(app_log), "%s/app.log", dir);
    return 0;
}

/* A test that failed in the middle leaves a logger that runs. */
static inline int remove_dir(void **state)
{
    (void)state;
    (void)rollway_logger_close(0);
    return remove_folder(dir);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_dir, remove_dir)

/* In lines of the file, each read by itself: sanitizers go over the whole text at each search in
 * it. */
static inline size_t count(const char *name, const char *what)
{
    char file[128], *line = NULL;
    snprintf(file, sizeof(file), "%s/%s", dir, name);
    FILE *f = fopen(file, "re");
    size_t n = 0, cap = 0;
    while (f && getline(&line, &cap, f) >= 0)
        for (const char *p = line; (p = strstr(p, what)); p += strlen(what))
            n++;
    free(line);
    if (f)
        fclose(f);
    return n;
}
