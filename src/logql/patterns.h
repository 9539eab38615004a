/*
 * Finds the patterns that log lines follow, such as "user <_> logged in after <_>". They are
 * learned from a sample; then any line can be assigned to one. The filter |> with a pattern's text
 * passes every line that is assigned to it.
 */
#pragma once

#include "logql/logql.h"

enum { RW_PATTERNS_MAX = 500 };       /* lines that fit none of so many are not learned */
enum { RW_PATTERN_BYTES_MAX = 2000 }; /* the rest of a line is one <_> */

struct rw_pattern;

/* Zero-initialise and set the arena. */
struct rw_patterns {
    struct rw_query_stage stage;
    struct rw_arena *arena;
    uint64_t shapes[RW_PATTERNS_MAX];
    struct rw_pattern *at[RW_PATTERNS_MAX];
    size_t n;
};

/* False: no memory. */
bool rw_patterns_learn(struct rw_patterns *all, struct rw_str line);
/* The index of the first pattern that fits; all->n: none does. */
size_t rw_patterns_find(const struct rw_patterns *all, struct rw_str line);
void rw_patterns_put_text(const struct rw_patterns *all, size_t index, struct rw_buf *out);
/* Makes `q` group its lines by that index times RW_SEARCH_LEVELS plus their level, in decimal.
 * `all` must lie in its arena. */
void rw_patterns_group_by(struct rw_patterns *all, struct rw_query *q);
/* Such a query from the text of its origin. NULL: no memory, or it is no such text. */
struct rw_query *rw_patterns_query_again(struct rw_str packed);
