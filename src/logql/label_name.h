/* How parsers turn keys into label names. Pure. */
#pragma once

#include "line/text.h"

enum { RW_LOGQL_NAME_BYTES_MAX = 512 };

/* Appends a non-empty key to the prefix in `name`, as prefix_key, with "_" for illegal characters.
 * Needs room for 1 + key.n more bytes. Returns the whole name. */
static inline struct rw_str rw_logql_extend_name(char *name, int32_t prefix_bytes,
                                                 struct rw_str key)
{
    char *to = name + prefix_bytes;
    if (prefix_bytes || rw_text_is_digit(key.p[0]))
        *to++ = '_';
    for (int32_t i = 0; i < key.n; i++)
        *to++ = (char)(rw_text_is_word(key.p[i]) ? key.p[i] : '_');
    return rw_text_between(name, to);
}
