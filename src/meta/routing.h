/* The setting that routes a topic's log lines (ingest/router.h). See also guards.h. */
#pragma once

#include "meta/restoring.h"

#define RW_ROUTES_KEY     "rollway.routes"
#define RW_ROUTES_FEATURE "rollway.routes"
/* Ends a search that follows. A client can go on from its position. */
#define RW_ROUTES_CHANGED "routes have changed; start the search again"

/* Null or empty: it has none. */
static inline struct rw_str rw_topic_routes(const struct rw_meta_topic *t)
{
    return rw_topic_own_value(t, RW_STR_LIT(RW_ROUTES_KEY));
}
