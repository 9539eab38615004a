/*
 * Attributes traffic to clients, for the shard's usage table (metrics/usage.h). Bytes are counted
 * on the broker where the client sent or received them, so requests between nodes do not count.
 */
#pragma once

#include "broker/connection/request.h"
#include "broker/metrics/usage.h"

/* ---- Kafka's protocol; for admit.c ---- */

/* Sets conn->usage if the connection is an authenticated client's. Called for ApiVersions, which
 * names the software, and for each request while conn->usage is not set. */
void rw_attribute_connection(struct rw_request *req);
/* These count the records in a finished response. */
rw_handler rw_attribute_fetch, rw_attribute_share_fetch;

/* ---- HTTP, gRPC and syslog, whose callers have no client id; attribution_callers.c ---- */

/* `protocol` is listed as the software. `quota` is RW_QUOTA_PRODUCE or RW_QUOTA_FETCH. */
void rw_attribute_bytes(struct rw_shard *s, const struct rw_principal *who, const char *protocol,
                        enum rw_quota_key quota, struct rw_str topic, size_t bytes);
/* Does nothing if pause_ms is 0. */
void rw_attribute_pause(struct rw_shard *s, const struct rw_principal *who, const char *protocol,
                        enum rw_quota_key quota, int32_t pause_ms);
