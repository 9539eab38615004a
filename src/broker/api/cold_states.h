/* For `rollway cold restore`, which has no keys to the bucket: the states in it, and one's bytes.
 */
#pragma once

#include "broker/connection/request.h"

/* Completes the answer to a DescribeCluster request that asks for them. */
void rw_api_answer_with_cold_states(struct rw_request *req);
