/* Hashes of where an appender writes, by which a start recognizes the rings left for its log. */
#pragma once

#include "logger/config.h"

/* 0: nothing that would tell two logs apart. */
uint32_t rw_lg_destination_hash(const struct rw_lg_config_appender *a);
/* Whether this or an earlier release, started in `folder`, gives `hash` to one of the appenders. */
bool rw_lg_has_destination(const struct rw_lg_config *c, const char *folder, uint32_t hash);
