/* Finding the level of a record. Pure. */
#pragma once

#include "search/record.h"

/* What a field of this name means by this value, which may be a number. */
enum rw_search_level rw_search_level_of_field(struct rw_str name, struct rw_str value);
