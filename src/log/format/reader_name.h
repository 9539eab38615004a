/* The file names of an embedded log's committed offsets, for the library and for backups. */
#pragma once

#include <stdbool.h>
#include <string.h>

#define RW_READER_PREFIX "reader-"
#define RW_READER_SUFFIX ".offset"
/* A reader that `rollway log ship` runs has two more files. */
#define RW_READER_SENT_SUFFIX     ".sent"
#define RW_READER_PROGRESS_SUFFIX ".ship"

enum { RW_READER_BYTES_MAX = 48 }; /* so that the file name fits into a backup's manifest */

/* The length of the longest prefix of `text` that has only characters of a reader's name. */
static inline size_t rw_reader_span(const char *text)
{
    return strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
}

/* What follows "reader-NAME" and `ending` in `name`; NULL if it does not begin with that. */
static inline const char *rw_reader_skip_file_name(const char *name, const char *ending)
{
    const size_t prefix = strlen(RW_READER_PREFIX), suffix = strlen(ending);
    if (strncmp(name, RW_READER_PREFIX, prefix) != 0)
        return NULL;
    for (size_t n = rw_reader_span(name + prefix); n > 0; n--)
        if (n <= RW_READER_BYTES_MAX && strncmp(name + prefix + n, ending, suffix) == 0)
            return name + prefix + n + suffix;
    return NULL;
}

static inline bool rw_reader_has_file_name(const char *name, const char *ending)
{
    const char *rest = rw_reader_skip_file_name(name, ending);
    return rest && !*rest;
}

/* Of a committed offset. */
static inline bool rw_reader_is_file_name(const char *name)
{
    return rw_reader_has_file_name(name, RW_READER_SUFFIX);
}

/* With a shipper's progress, a restored log shows that it was shipped under its former id. */
static inline bool rw_reader_is_backed_up(const char *name)
{
    return rw_reader_is_file_name(name) || rw_reader_has_file_name(name, RW_READER_PROGRESS_SUFFIX);
}
