/*
 * Regular expressions: Perl's (PCRE2), in UTF-8; bytes that are no UTF-8 match
 * nothing. A search that has taken too many steps is given up, so that no line holds up what reads
 * millions of them.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include "base/code.h"

struct rw_regex;

enum { RW_REGEX_WHY = 120 };

enum rw_regex_at {
    RW_REGEX_ANYWHERE,
    RW_REGEX_AT_START, /* of the text */
    RW_REGEX_WHOLE     /* from its start to its end; a dot takes line ends too */
};

/* PCRE2 was built without its JIT compiler, or the process may not have executable memory. */
bool rw_regex_lacks_jit(void);
/* n bytes of pattern. RW_E_INVAL: the words say why; RW_E_NOMEM. */
RW_MUST int rw_regex_new(const char *pattern, size_t n, enum rw_regex_at at,
                         struct rw_regex **ret_regex, char ret_why[RW_REGEX_WHY]);
/* From now on, a search is given up soon after *stop is set. NULL: never. */
void rw_regex_watch(struct rw_regex *r, const atomic_bool *stop);
/* For another thread, watching `stop`. It shares the compiled code, so `r` has to outlive it.
 * NULL: no memory. */
struct rw_regex *rw_regex_copy(const struct rw_regex *r, const atomic_bool *stop);
size_t rw_regex_bytes(const struct rw_regex *r);
void rw_regex_free(struct rw_regex *r); /* NULL is fine */
/* 1: matches, and *ret_n says how far the match goes; 0: does not; RW_E_TOO_BIG: it was given
 * up. */
RW_MUST int rw_regex_match(struct rw_regex *r, const void *text, size_t n, size_t *ret_n);
/* Only whether it matches, which can be told of more patterns and longer texts. */
RW_MUST int rw_regex_test(struct rw_regex *r, const void *text, size_t n);
/* As rw_regex_match(), for the first match that starts at `from` or later. */
RW_MUST int rw_regex_find(struct rw_regex *r, const void *text, size_t n, size_t from);
/* After a match: what a group took; 0 is the whole match. Empty when there is no such group. */
void rw_regex_span(const struct rw_regex *r, size_t number, size_t *ret_from, size_t *ret_to);
/* After a match: the name of a named group, and what it took. NULL: there are no more. */
const char *rw_regex_group(const struct rw_regex *r, size_t index, size_t *ret_from,
                           size_t *ret_to);
