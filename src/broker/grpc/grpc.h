/* The two doors onto broker/rpc, for the service. Both are on the HTTP port. */
#pragma once

#include "broker/http/handler.h"

/* The methods as JSON. (json_route.c) */
extern const struct rw_http_route rw_grpc_json_routes[];
/* A connection that speaks HTTP/2; call->body has its first bytes. (socket.c) */
void rw_grpc_connection(struct rw_http_call *call);
