/* Tells the operator when a shipper loses or duplicates logs, which many shippers do silently. Each
 * kind of warning is logged at most once in ten seconds. On any front shard. */
#pragma once

#include "broker/http/handler.h"

/* The request, or some of its entries, were not stored. route NULL: the call's own. */
void rw_http_warn_rejected(struct rw_http_call *call, const char *route, int status,
                           const char *why);
/* A body was stored. Warns from the third time that one address sends it to one topic. */
void rw_http_warn_if_resent(struct rw_http_call *call, struct rw_str topic, uint32_t body_crc);
