/* Real files and folders for unit tests. Include it after cmocka. */
#pragma once

#include <errno.h>
#include <ftw.h>
#include <stdio.h>

/* Makes or replaces the file `name` of the folder. */
static inline void write_file(const char *folder, const char *name, const char *text)
{
    char path[512];
    assert_true(snprintf(path, sizeof(path), "%s/%s", folder, name) < (int)sizeof(path));
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

/* Its first megabyte, until the next call. Empty: there is no such file. */
static inline const char *read_file(const char *folder, const char *name)
{
    static char text[1 << 20];
    char path[512];
    assert_true(snprintf(path, sizeof(path), "%s/%s", folder, name) < (int)sizeof(path));
    FILE *f = fopen(path, "re");
    text[f ? fread(text, 1, sizeof(text) - 1, f) : 0] = 0;
    if (f)
        fclose(f);
    return text;
}

static inline int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path) != 0 && errno != ENOENT;
}

/* With all that is in it. Returns 0 when it is gone, as a teardown of cmocka does. */
static inline int remove_folder(const char *path)
{
    return nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}
