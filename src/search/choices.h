/* A regular expression that only lists texts, (a|b\.c|d), as Grafana writes a variable's values.
 * Thousands of them are too many for PCRE2, and quickly searched when sorted. So are the values
 * of a subquery. Pure. */
#pragma once

#include "base/slice.h"
#include "search/pack.h"

struct rw_choices {
    size_t n, bytes;
    struct rw_str texts[];
};

/* One allocation, for rw_free(). NULL: the pattern is more than such a list, or no memory. */
struct rw_choices *rw_choices_new(struct rw_str pattern);
/* Texts from rw_pack_text(), whose bytes have to outlive the result. NULL: no memory. */
struct rw_choices *rw_choices_of_packed(struct rw_unpack texts);
size_t rw_choices_count(struct rw_unpack texts);
bool rw_choices_have(const struct rw_choices *c, struct rw_str text);
