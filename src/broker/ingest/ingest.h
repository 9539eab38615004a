/* What the service needs of ingestion. */
#pragma once

#include "broker/http/handler.h"

extern const struct rw_http_route rw_ingest_routes[];
extern const struct rw_http_route rw_elasticsearch_routes[];

/* For a running call of rw_ingest_routes that nobody waits for: it retries only for a few seconds.
 */
void rw_ingest_hurry(struct rw_http_call *call);

void rw_elasticsearch_version(struct rw_http_call *call);

/* Elastic's client libraries refuse every answer without it. */
#define RW_ELASTIC_HEADER "X-Elastic-Product: Elasticsearch\r\n"

/* On the first front shard. Does nothing unless rollway.syslog.listen is set. */
RW_MUST int rw_syslog_listen(struct rw_shard *front, struct rw_err *ret_err);
/* On each, beginning with the first. Stores what was received, then calls closed(arg), perhaps at
 * once. */
void rw_syslog_close(struct rw_shard *front, void (*closed)(void *arg), void *arg);
/* After the loops have ended. all may be NULL. */
void rw_syslog_free(struct rw_syslog *all);
