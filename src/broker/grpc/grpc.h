/* The doors onto broker/rpc, for the service. All are on the HTTP port. */
#pragma once

#include "broker/http/handler.h"

/* The methods over HTTP/1.1, as gRPC or as JSON. (http1_route.c) */
extern const struct rw_http_route rw_grpc_routes[];
/* The handler for JSON. (json_route.c) */
void rw_grpc_call_by_json(struct rw_http_call *http);
/* A connection that speaks HTTP/2; call->body has its first bytes. (socket.c) */
void rw_grpc_connection(struct rw_http_call *call);
