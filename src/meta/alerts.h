/* Where alert rules are kept, and which brokers know them. */
#pragma once

#include "meta/image.h"

#define RW_ALERTS_TOPIC "__rollway_alerts"
/* Brokers that evaluate rules register this feature. No controller looks at it, so a cluster
 * without rules stays free to go back to an older release. */
#define RW_ALERTS_FEATURE "rollway.alerts"

/* b may be NULL. */
static inline bool rw_meta_knows_alerts(const struct rw_meta_broker *b)
{
    return b && rw_meta_highest_level(b, RW_ALERTS_FEATURE) > 0;
}
