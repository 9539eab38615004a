/* What a request to an ingestion route asks for, by parameters and headers. */
#pragma once

#include "broker/http/handler.h"
#include "ingest/batches.h"

/* False: it asks for what can not be done, and the call has ended. */
bool rw_ingest_read_options(struct rw_http_call *call, struct rw_ingest_options *ret_options,
                            struct rw_str *ret_message_fields);
