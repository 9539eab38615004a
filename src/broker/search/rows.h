/* Rows that outlive the callback which handed them out. */
#pragma once

#include "base/arena.h"
#include "search/result.h"

/* Copies them with their bytes. NULL: the arena is full. */
struct rw_search_row *rw_rows_copy(struct rw_arena *arena, const struct rw_search_row *rows,
                                   size_t n);
