/* For alter_configs.c: changes of the settings of TLS and SASL. */
#pragma once

#include "broker/api/api.h"

/* refusal: null when the request may go on; else it lies in the request's arena. */
typedef void rw_stores_judged(struct rw_request *req, struct rw_str refusal);

/* Calls then(), at once or later. Without memory the request ends instead. */
void rw_api_judge_stores(struct rw_request *req,
                         const struct rw_incremental_alter_configs_request *in,
                         rw_stores_judged *then);
