/* The file names of an embedded log's committed offsets, for the library and for backups. */
#pragma once

#include <stdbool.h>
#include <string.h>

#define RW_READER_PREFIX "reader-"
#define RW_READER_SUFFIX ".offset"

enum { RW_READER_BYTES_MAX = 48 }; /* so that the file name fits into a backup's manifest */

/* The length of the longest prefix of `text` that has only characters of a reader's name. */
static inline size_t rw_reader_span(const char *text)
{
    return strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
}

/* What follows "reader-NAME.offset" in `name`; NULL if it does not begin with that. */
static inline const char *rw_reader_skip_file_name(const char *name)
{
    const size_t prefix = strlen(RW_READER_PREFIX), suffix = strlen(RW_READER_SUFFIX);
    if (strncmp(name, RW_READER_PREFIX, prefix) != 0)
        return NULL;
    for (size_t n = rw_reader_span(name + prefix); n > 0; n--)
        if (n <= RW_READER_BYTES_MAX && strncmp(name + prefix + n, RW_READER_SUFFIX, suffix) == 0)
            return name + prefix + n + suffix;
    return NULL;
}

static inline bool rw_reader_is_file_name(const char *name)
{
    const char *rest = rw_reader_skip_file_name(name);
    return rest && !*rest;
}
