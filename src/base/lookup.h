/*
 * Finds the items of an array by their keys, in place of a linear search. The array stays the
 * caller's. It may grow and move, but its items must keep their places and keys.
 *
 * A lookup only speeds the search up: items that it has not indexed, as for lack of memory, are
 * compared one by one. So nothing here can fail.
 */
#pragma once

#include "base/map.h"

struct rw_lookup_key {
    struct rw_str name;
    int32_t number; /* such as a partition; 0 where the name is enough */
};

struct rw_lookup_items {
    const void *array;
    size_t n;
    struct rw_lookup_key (*key_at)(const void *array, size_t i);
};

/* All zero is a lookup that has indexed nothing. */
struct rw_lookup {
    struct rw_map places;
    size_t n_indexed;
};

void rw_lookup_deinit(struct rw_lookup *l);
/* Indexes the items that were appended since the last call. */
void rw_lookup_extend(struct rw_lookup *l, struct rw_lookup_items items);
/* The place of the first item with that key, or items.n. Threads may call it concurrently. */
size_t rw_lookup_find(const struct rw_lookup *l, struct rw_lookup_items items,
                      struct rw_lookup_key key);
