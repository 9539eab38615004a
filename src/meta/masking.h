/* Which topics have masks, and which brokers may be in a cluster with such topics. */
#pragma once

#include "meta/image.h"
#include "wire/messages.h"

#define RW_MASK_FIELDS_KEY   "rollway.mask.fields"
#define RW_MASK_PATTERNS_KEY "rollway.mask.patterns"
/* A broker that obeys masks registers it. A level of the cluster would close the way back to the
 * release before for those who use none. */
#define RW_MASK_FEATURE "rollway.masks"

static inline bool rw_key_is_mask(struct rw_str key)
{
    return rw_str_is(key, RW_MASK_FIELDS_KEY) || rw_str_is(key, RW_MASK_PATTERNS_KEY);
}

/* Of a topic's own settings. */
bool rw_settings_have_masks(const struct rw_pair *own, size_t n_own);
bool rw_meta_has_masks(const struct rw_meta *meta);
/* Such a broker is not let in. (decide_registration.c) */
bool rw_meta_would_ignore_masks(const struct rw_meta *meta,
                                const struct rw_broker_registration_request *in);
/* Words that say why a topic's settings may not change so now, in the arena; null: they may. `old`
 * may be NULL. */
struct rw_str rw_masking_change_problem(const struct rw_meta *meta, const struct rw_pair *old,
                                        size_t n_old, const struct rw_pair *own, size_t n_own,
                                        struct rw_arena *arena);
