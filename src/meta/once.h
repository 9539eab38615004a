/*
 * All partitions of a request are judged by the same image, so each may be planned only once: a
 * second record would rest on what the first has changed.
 */
#pragma once

#include "base/map.h"
#include "meta/image.h"

static inline bool rw_is_same_partition(const void *item, const void *key)
{
    return item == key;
}

/* `seen` begins as an empty map. RW_E_EXISTS: it was named before. RW_E_NOMEM. */
static inline int rw_name_once(struct rw_map *seen, const struct rw_meta_topic *t, int32_t index)
{
    const uint64_t hash = rw_hash(t->id.b, sizeof(t->id.b)) ^ rw_hash(&index, sizeof(index));
    struct rw_meta_partition *p = &t->partitions[index];
    return rw_map_get(seen, hash, rw_is_same_partition, p) ? RW_E_EXISTS
                                                           : rw_map_put(seen, hash, p);
}

#define RW_NAMED_TWICE "the request names this partition twice"
