/* The system's database of time zones. */
#pragma once

#include "env/env.h"
#include "line/zone.h"

struct rw_zone_files rw_search_zone_files(const struct rw_env *env);
