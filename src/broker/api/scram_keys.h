/* The stored keys of all SCRAM users, for a backup (wire/backup.h). */
#pragma once

#include "broker/api/api.h"

/* False: no memory. */
bool rw_api_describe_scram_keys(struct rw_request *req,
                                struct rw_describe_configs_response_resource *out);
