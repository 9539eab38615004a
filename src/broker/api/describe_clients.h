/* For the handler of DescribeCluster. */
#pragma once

#include "broker/connection/request.h"

/* Adds this broker's clients to the response, and ends the request. */
void rw_api_answer_with_clients(struct rw_request *req);
