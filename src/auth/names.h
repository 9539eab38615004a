/* Names in lists of ACLs, users and quotas. */
#pragma once

#include "base/slice.h"

/* By their bytes; null comes first. */
static inline int rw_str_compare(struct rw_str a, struct rw_str b)
{
    const int32_t n = a.n < b.n ? a.n : b.n;
    const int order = n > 0 ? memcmp(a.p, b.p, (size_t)n) : 0;
    return order ? order : (a.n > b.n) - (a.n < b.n);
}

/* A copy at *at, which is moved past it. Null stays null. */
static inline struct rw_str rw_str_move(struct rw_str s, char **at)
{
    const struct rw_str copy = {s.n < 0 ? NULL : *at, s.n};
    if (s.n > 0) {
        memcpy(*at, s.p, (size_t)s.n);
        *at += s.n;
    }
    return copy;
}
