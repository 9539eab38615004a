/* See ranges.h. */
#include "log/format/ranges.h"

#include <string.h>
#include "base/order.h"

static uint32_t first_ending_above(const struct rw_ranges *set, int64_t offset)
{
    uint32_t i = 0;
    while (i < set->n && set->at[i].below <= offset)
        i++;
    return i;
}

const struct rw_range *rw_ranges_from(const struct rw_ranges *set, int64_t offset)
{
    const uint32_t i = first_ending_above(set, offset);
    return i < set->n ? &set->at[i] : NULL;
}

bool rw_ranges_overlap(const struct rw_ranges *set, struct rw_range range)
{
    const struct rw_range *found = rw_ranges_from(set, range.from);
    return found && found->from < range.below && range.from < range.below;
}

bool rw_ranges_contain(const struct rw_ranges *set, struct rw_range range)
{
    const struct rw_range *found = rw_ranges_from(set, range.from);
    return found && found->from <= range.from && found->below >= range.below;
}

/* The ranges [first, end) make way for n others. */
static void replace(struct rw_ranges *set, uint32_t first, uint32_t end, const struct rw_range *by,
                    uint32_t n)
{
    memmove(set->at + first + n, set->at + end, (set->n - end) * sizeof(*by));
    memcpy(set->at + first, by, n * sizeof(*by));
    set->n = set->n - (end - first) + n;
}

static void keep_within_limit(struct rw_ranges *set)
{
    uint32_t best = 1;
    if (set->n <= RW_RANGES_MAX)
        return;
    for (uint32_t i = 2; i < set->n; i++)
        if (set->at[i].from - set->at[i - 1].below < set->at[best].from - set->at[best - 1].below)
            best = i;
    const struct rw_range both = {set->at[best - 1].from, set->at[best].below};
    replace(set, best - 1, best + 1, &both, 1);
}

bool rw_ranges_add(struct rw_ranges *set, struct rw_range range)
{
    if (range.from >= range.below || rw_ranges_contain(set, range))
        return false;
    const uint32_t first = first_ending_above(set, range.from - 1);
    uint32_t end = first;
    for (; end < set->n && set->at[end].from <= range.below; end++)
        range = (struct rw_range){rw_min(range.from, set->at[end].from),
                                  rw_max(range.below, set->at[end].below)};
    replace(set, first, end, &range, 1);
    keep_within_limit(set);
    return true;
}

bool rw_ranges_remove(struct rw_ranges *set, struct rw_range range)
{
    if (!rw_ranges_overlap(set, range))
        return false;
    const uint32_t first = first_ending_above(set, range.from);
    uint32_t end = first, n = 0;
    struct rw_range left[2];
    while (end < set->n && set->at[end].from < range.below)
        end++;
    if (set->at[first].from < range.from)
        left[n++] = (struct rw_range){set->at[first].from, range.from};
    if (set->at[end - 1].below > range.below)
        left[n++] = (struct rw_range){range.below, set->at[end - 1].below};
    replace(set, first, end, left, n);
    keep_within_limit(set);
    return true;
}
