/* For the handlers of DescribeCluster. */
#pragma once

#include "broker/connection/request.h"

/* Adds the troubles that the request asks for, as far as its user may see them, and ends it. */
void rw_api_answer_with_troubles(struct rw_request *req);
/* The same for the report of this node, or for those of the controllers. (report.c) */
void rw_api_answer_with_report(struct rw_request *req);
