/* The headers that tell a gRPC client how its call has ended. The server needs them for the
 * requests that it rejects before broker/grpc sees them. Pure. */
#pragma once

#include "base/buf.h"

bool rw_http_is_grpc_type(struct rw_str content_type);
/* The value of grpc-message. */
void rw_grpc_put_message(struct rw_buf *out, const char *text);
/* The lines grpc-status and, unless the status is 0, grpc-message, as HTTP/1.1 writes them. */
void rw_http_put_grpc_status(struct rw_buf *out, int grpc_status, const char *why);
/* gRPC's status for a request that is rejected with this HTTP status. */
int rw_http_grpc_status_of(int http_status);
