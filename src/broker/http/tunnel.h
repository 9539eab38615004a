/*
 * A connection to the HTTP/1.1 server from inside the broker, for a request that came on a stream
 * of HTTP/2. The server takes it for a socket of the same peer, so every route has the same checks,
 * limits and deadlines by both versions. All calls are for the shard that has opened it.
 */
#pragma once

#include "broker/http/handler.h"

struct rw_http_tunnel;

struct rw_http_tunnel_state {
    bool has_read_all; /* the server, of what was written */
    bool is_closed;    /* by the server */
};

/* `outer` is the call of the HTTP/2 connection. changed() is called from the loop, until the tunnel
 * is closed. NULL: no memory. */
struct rw_http_tunnel *rw_http_tunnel_open(struct rw_http_call *outer, void (*changed)(void *arg),
                                           void *arg);
/* Takes all of it, so the caller must bound what the server has not read. RW_E_NOMEM. */
RW_MUST int rw_http_tunnel_write(struct rw_http_tunnel *t, const struct rw_iov *iov, size_t n_iov);
/* Adds the next piece of the response, if there is one, to `out`. */
struct rw_http_tunnel_state rw_http_tunnel_read(struct rw_http_tunnel *t, struct rw_buf *out);
/* All that was read has been passed on. Only then the server counts it as sent, so that its
 * deadlines apply to a slow peer. */
void rw_http_tunnel_confirm(struct rw_http_tunnel *t);
/* The server sees a hang-up. t may be NULL. */
void rw_http_tunnel_close(struct rw_http_tunnel *t);
