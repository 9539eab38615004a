/* For callers that do not need service_name, because deriving it may parse the line. */
#pragma once

#include "search/record.h"

/* Like rw_search_record_labels(), but the value of service_name may be null. */
struct rw_search_fields rw_search_record_header_labels(struct rw_search_record *r);
