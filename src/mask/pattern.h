/* Regular expressions (PCRE2, UTF-8) whose work is paid from a credit, so that none runs away. */
#pragma once

#include "base/code.h"
#include "base/slice.h"

/* Constant once it is compiled. */
struct rw_pattern {
    void *fast, *counting; /* PCRE2's code; the second reports each step */
};

/* One thread's. Zero-initialise. */
struct rw_pattern_runner {
    int64_t credit; /* about a nanosecond's work each */
    size_t position;
    void *found, *context, *stack;
};

/* is_linear: its work is known to grow no faster than the text, and is not counted. RW_E_INVAL,
 * RW_E_NOMEM. */
RW_MUST int rw_pattern_compile(struct rw_pattern *p, struct rw_str text, bool is_linear,
                               struct rw_err *ret_err);
void rw_pattern_deinit(struct rw_pattern *p);
/* The first match that is not empty, from `from` on. The text must be valid UTF-8. 1: found; 0:
 * there is none; RW_E_LIMIT: the credit has run out; RW_E_NOMEM. */
RW_MUST int rw_pattern_find(const struct rw_pattern *p, struct rw_pattern_runner *r,
                            struct rw_str text, int32_t from, struct rw_str *ret_match);
void rw_pattern_runner_deinit(struct rw_pattern_runner *r);
