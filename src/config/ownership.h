/* Whether this cluster may change the objects that its topic ids lead to
 * (docs/internals/design/tiering.md). */
#pragma once

#include "base/units.h"
#include "config/by_name.h"

#define RW_RESTORED_KEY      "rollway.cold.restored.ms"
#define RW_TAKEN_OVER_KEY    "rollway.cold.taken.over.ms"
#define RW_RESTORED_ENDS_KEY "rollway.cold.restored.ends"

struct rw_ownership {
    int64_t restored_ms, taken_over_ms; /* 0: never */
};

static inline int64_t rw_config_number(const struct rw_config *c, const char *name)
{
    int64_t number;
    return rw_units_parse_int(rw_str(rw_config_text(c, name)), &number) ? number : 0;
}

static inline struct rw_ownership rw_config_ownership(const struct rw_config *c)
{
    return (struct rw_ownership){rw_config_number(c, RW_RESTORED_KEY),
                                 rw_config_number(c, RW_TAKEN_OVER_KEY)};
}

/* It has the topic ids of a cluster that may still live, and only reads the bucket. */
static inline bool rw_ownership_is_copy(struct rw_ownership own)
{
    return own.restored_ms > own.taken_over_ms;
}
