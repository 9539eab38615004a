/* Brokers that `rollway cluster drain` has emptied get no new partitions. They are named in a
 * setting for all brokers, as "4,5". */
#pragma once

#include "base/units.h"

#define RW_DRAINED_KEY "rollway.drained.brokers"

/* Walks the list: start with *at = 0. What is no number is passed over. */
static inline bool rw_drained_next(struct rw_str list, int32_t *at, int64_t *ret_id)
{
    while (*at < list.n) {
        struct rw_str word = {list.p + *at, 0};
        while (*at + word.n < list.n && word.p[word.n] != ',')
            word.n++;
        *at += word.n + 1;
        if (rw_units_parse_int(word, ret_id))
            return true;
    }
    return false;
}

static inline bool rw_drained_has(struct rw_str list, int32_t id)
{
    int64_t named;
    for (int32_t at = 0; rw_drained_next(list, &at, &named);)
        if (named == id)
            return true;
    return false;
}
