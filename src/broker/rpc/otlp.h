/* What the HTTP/2 transport and the methods with the guard RW_HTTP_INGEST tell each other. */
#pragma once

#include "broker/rpc/methods.h"

/* The transport makes it call->state. The message is passed on as it was sent, still compressed. */
struct rw_rpc_export {
    struct rw_http *server;
    const char *head;       /* request line and headers as in HTTP/1.0, without the empty line */
    const char *encoding;   /* of a gRPC message that is compressed; else NULL */
    const char *reply_type; /* set by the method if it succeeds */
};

/* OTLP/HTTP over HTTP/2. Its message is the body of the request. */
extern const struct rw_rpc_method rw_rpc_otlp_http;
