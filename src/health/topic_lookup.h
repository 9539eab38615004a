/* Finds the topics of the facts by name. */
#pragma once

#include "base/lookup.h"
#include "health/facts.h"

static inline struct rw_lookup_key rw_health_topic_key(const void *topics, size_t i)
{
    return (struct rw_lookup_key){.name = rw_str(((const struct rw_health_topic *)topics)[i].name)};
}

/* NULL: there is none. `l` is all zero before the first call, and needs rw_lookup_deinit(). */
static inline struct rw_health_topic *rw_health_find_topic(const struct rw_health_facts *f,
                                                           struct rw_lookup *l, struct rw_str name)
{
    const struct rw_lookup_items all = {f->topics, (size_t)f->n_topics, rw_health_topic_key};
    rw_lookup_extend(l, all);
    const size_t i = rw_lookup_find(l, all, (struct rw_lookup_key){.name = name});
    return i < all.n ? &f->topics[i] : NULL;
}
