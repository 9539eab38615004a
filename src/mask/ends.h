/* Where a secret's value ends in the text that programs print, for masks and for ignore_fields. */
#pragma once

#include "line/text.h"

#define RW_QUOTES  "\"'`"
#define RW_OPENERS "([{"
#define RW_CLOSERS ")]}"
#define RW_BLANKS  " \t"
#define RW_SPACE   " \t\r\n"

enum { RW_MEMBER_NAME_BYTES_MAX = 128 };

/* Stars show that something is gone, so where the end is unclear a mask takes more. A removal
 * leaves no trace, and spares what may be another field. ends.c lists the differences. */
enum rw_hiding { RW_MASKED, RW_REMOVED };

struct rw_printed_member {
    struct rw_str name;
    const char *value; /* where it begins */
    char sign;
    bool is_pair; /* name=value, with nothing between */
};

/* Masks call this for most bytes of a value, so a literal set becomes a few comparisons. */
static inline __attribute__((always_inline)) bool rw_is_at(const char *p, const char *end,
                                                           const char *set)
{
    if (p >= end || !__builtin_constant_p(strlen(set)))
        return p < end && rw_text_is_among(*p, set);
#pragma GCC unroll 16
    for (size_t i = 0; i < strlen(set); i++)
        if (*p == set[i])
            return true;
    return false;
}

static inline __attribute__((always_inline)) const char *rw_skip(const char *p, const char *end,
                                                                 const char *set)
{
    while (rw_is_at(p, end, set))
        p++;
    return p;
}

static inline bool rw_is_of_name(char c)
{
    return rw_text_is_word(c) || c == '-' || c == '.' || (uint8_t)c >= 0x80;
}

/* Of a quote at p, which has a backslash if it stands within a string; 0: there is none. */
int rw_quote_length(const char *p, const char *end);
/* A name and its sign. False: something else begins at p. */
bool rw_read_printed_member(const char *p, const char *end, struct rw_printed_member *ret_member);
/* Whether a member with this sign begins at p, and so ends the value before it. */
bool rw_is_next_member(const char *p, const char *end, char sign, enum rw_hiding how);

/* These return `end` for what is never closed. */
const char *rw_end_of_name(const char *p, const char *end);
/* The closing quote of the string that opens at p. */
const char *rw_end_of_string(const char *p, const char *end, enum rw_hiding how);
/* Behind the bracket that closes the one at p. */
const char *rw_end_of_brackets(const char *p, const char *end, enum rw_hiding how);
/* Behind the value that follows `sign`. A mask keeps the quotes of a string, and so asks for its
 * end instead. */
const char *rw_end_of_value(const char *value, const char *end, char sign, bool is_in_brackets,
                            enum rw_hiding how);
