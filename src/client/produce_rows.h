/* Finds the row of each batch in a Produce response. */
#pragma once

#include "wire/messages.h"

/* Where the last row was found. Zero-initialise it for each response. */
struct rw_produce_cursor {
    int32_t topic, partition;
};

/* By the topic's name, or by its id if `name` is null. NULL: there is none. Rows mostly come in the
 * order of the request, so each search starts where the last one ended. */
const struct rw_produce_response_partition *rw_produce_find_row(const struct rw_produce_response *m,
                                                                struct rw_produce_cursor *at,
                                                                struct rw_str name,
                                                                struct rw_uuid id,
                                                                int32_t partition);
