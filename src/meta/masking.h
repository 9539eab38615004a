/* The settings of masks. See also guards.h. */
#pragma once

#include "base/slice.h"

#define RW_MASK_FIELDS_KEY   "rollway.mask.fields"
#define RW_MASK_PATTERNS_KEY "rollway.mask.patterns"
/* A broker that obeys masks registers it. A level of the cluster would close the way back to the
 * release before for those who use none. */
#define RW_MASK_FEATURE "rollway.masks"

static inline bool rw_key_is_mask(struct rw_str key)
{
    return rw_str_is(key, RW_MASK_FIELDS_KEY) || rw_str_is(key, RW_MASK_PATTERNS_KEY);
}
