/* A regular expression that only lists texts, (a|b\.c|d), as Grafana writes a variable's values.
 * Thousands of them are too many for PCRE2, and quickly searched when sorted. Pure. */
#pragma once

#include "base/slice.h"

struct rw_choices {
    size_t n, bytes;
    struct rw_str texts[];
};

/* One allocation, for rw_free(). NULL: the pattern is more than such a list, or no memory. */
struct rw_choices *rw_choices_new(struct rw_str pattern);
bool rw_choices_have(const struct rw_choices *c, struct rw_str text);
