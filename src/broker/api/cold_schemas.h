/* For `rollway cold restore`, which has no keys to the bucket: the newest schemas of a life. */
#pragma once

#include "broker/connection/request.h"

/* False: the SchemaRegistry request asks for something else. */
bool rw_api_answer_with_cold_schemas(struct rw_request *req);
