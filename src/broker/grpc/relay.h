/* A stream of HTTP/2 that is no call: its request goes to the HTTP/1.1 server through a tunnel
 * (http/tunnel.h), and the response comes back. */
#pragma once

#include "broker/grpc/session.h"

struct rw_grpc_relay;

/* For each header of a request. nghttp2 has rejected line breaks, and the headers of HTTP/1.1's
 * connections and framing. */
void rw_grpc_relay_note_header(struct rw_grpc_relay_head *head, struct rw_str name,
                               struct rw_str value);
void rw_grpc_relay_clear_head(struct rw_grpc_relay_head *head);
void rw_grpc_relay_deinit_head(struct rw_grpc_relay_head *head);

/* Sends s->relay_head. NULL: no memory. */
struct rw_grpc_relay *rw_grpc_relay_new(struct rw_grpc_session *s, int32_t id, bool has_body);
/* Gives both windows back when the server has read the bytes. */
void rw_grpc_relay_take_data(struct rw_grpc_relay *r, struct rw_slice data);
void rw_grpc_relay_end_request(struct rw_grpc_relay *r);
/* r may be NULL. */
void rw_grpc_relay_free(struct rw_grpc_relay *r);
