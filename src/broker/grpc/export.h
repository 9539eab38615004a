/* Translates between a stream of HTTP/2 that carries OTLP and a request of HTTP/1. No I/O. */
#pragma once

#include "broker/rpc/otlp.h"

/* Whether this :path, which may have a query, is one of OTLP/HTTP. */
bool rw_grpc_is_otlp_path(struct rw_str path);
/* Adds a header to rw_rpc_export.head, beginning with :path. nghttp2 has rejected line breaks. */
void rw_grpc_export_header(struct rw_buf *head, bool is_grpc, struct rw_str name,
                           struct rw_str value);
int rw_grpc_export_http_status(enum rw_rpc_status status);
/* Writes the body of an OTLP/HTTP error, and returns its type. */
const char *rw_grpc_export_error(struct rw_buf *out, bool is_protobuf, const char *why);
