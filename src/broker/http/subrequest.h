/*
 * Runs an ingestion handler for a request that came on a stream of HTTP/2, so that all transports
 * share one implementation. The caller has authenticated the client and waited for its quota.
 */
#pragma once

#include "broker/http/handler.h"

/* It and what it points to must stay valid until done(). */
struct rw_http_subrequest {
    struct rw_http *server;
    struct rw_shard *shard;
    struct rw_net_peer peer;
    struct rw_principal principal;
    struct rw_str head; /* as HTTP/1.0 writes it, without Content-Length */
    struct rw_slice body;
    size_t body_max;
    /* Called once, perhaps from inside the start. `type` is static. From status 400 on, the body is
     * the reason as plain text, and has not been logged. */
    void (*done)(struct rw_http_subrequest *sub, int status, const char *type,
                 struct rw_slice body);

    struct rw_http_call *call; /* NULL unless the handler is running */
};

struct rw_http *rw_http_server_of(struct rw_http_call *call);
/* One of the routes must fit the path. */
void rw_http_subrequest_start(struct rw_http_subrequest *sub, const struct rw_http_route *routes);
/* NULL: the call came by HTTP/1. */
const struct rw_http_subrequest *rw_http_subrequest_of(struct rw_http_call *call);
/* The body of an OTLP/HTTP error in protobuf. (answer.c) */
void rw_http_put_rpc_status(struct rw_buf *out, const char *text);
