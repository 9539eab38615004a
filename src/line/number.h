/* Numbers as they are written in JSON, compared digit by digit: ids of 64 bits are no doubles.
 * Pure. */
#pragma once

#include "base/slice.h"

/* < 0, 0, > 0. Both are numbers as rw_json_is_number() knows them. */
int rw_line_number_compare(struct rw_str a, struct rw_str b);
