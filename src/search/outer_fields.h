/* For callers that can often do without the fields in a line's message, which cost most to find. */
#pragma once

#include "search/record.h"

/* The first of rw_search_record_fields(): labels, metadata, and the fields of the line itself.
 * Valid until the record is asked for something else. */
struct rw_search_fields rw_search_record_outer_fields(struct rw_search_record *r);
