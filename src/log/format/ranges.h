/* A small set of offset ranges. Plain data. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { RW_RANGES_MAX = 60 };

struct rw_range {
    int64_t from, below;
};

/* Ascending, and none touches another. When there would be too many, the two nearest become one,
 * so the set may have more offsets than were added, but never fewer. */
struct rw_ranges {
    uint32_t n;
    struct rw_range at[RW_RANGES_MAX + 1];
};

/* Both ignore an empty range. True: the set has changed. */
bool rw_ranges_add(struct rw_ranges *set, struct rw_range range);
bool rw_ranges_remove(struct rw_ranges *set, struct rw_range range);

/* The first that ends above the offset. NULL: there is none. */
const struct rw_range *rw_ranges_from(const struct rw_ranges *set, int64_t offset);
bool rw_ranges_overlap(const struct rw_ranges *set, struct rw_range range);
bool rw_ranges_contain(const struct rw_ranges *set, struct rw_range range);

/* Where the last one ends; 0: the set is empty. */
static inline int64_t rw_ranges_end(const struct rw_ranges *set)
{
    return set->n ? set->at[set->n - 1].below : 0;
}
