/* Which topics keep records in a bucket, and when a cluster may have such topics. */
#pragma once

#include "meta/decide.h"

/* A topic's `untiered_at`, as if it were one of its keys. Our snapshots have it; under Apache
 * Kafka's controllers, a broker stores it before it removes objects. */
#define RW_UNTIERED_AT_KEY "rollway.cold.untiered.at"

/* Of a topic's own settings. */
bool rw_settings_are_tiered(const struct rw_pair *own, size_t n_own);

/* Words that say why no topic may become tiered now; NULL: one may. */
const char *rw_tiering_obstacle(const struct rw_meta *meta, const struct rw_meta_policy *policy);
/* The same for a topic whose own settings are to change. `old` may be NULL. */
const char *rw_tiering_change_problem(const struct rw_meta *meta,
                                      const struct rw_meta_policy *policy,
                                      const struct rw_pair *old, size_t n_old,
                                      const struct rw_pair *own, size_t n_own);
