/* Which topics hold logs, by their names and settings. */
#pragma once

#include "config/config.h"

/* False: its records need not be looked at to tell that. `named`: by the query. */
bool rw_topic_may_be_searched(const char *topic, const struct rw_topic_config *config, bool named);
/* By the metadata alone: searches take all of it without being asked to. */
bool rw_topic_holds_logs(const struct rw_meta_topic *t, const struct rw_topic_config *config);
