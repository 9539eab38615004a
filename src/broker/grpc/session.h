/* One HTTP/2 connection, without its socket: bytes go in, calls are made, bytes come out. Requests
 * other than gRPC and OTLP are relayed (relay.h). */
#pragma once

#include "broker/rpc/door.h"

enum { RW_GRPC_STREAMS_MAX = 256 };

/* Zero-initialise and set the first group. */
struct rw_grpc_session {
    struct rw_rpc_hub *hub;
    struct rw_rpc_flush flush; /* is run when there may be something to send */
    /* Checks who sends `head`, and admits or fails the call, now or later. What it returns goes to
     * log_out() before the call is closed. */
    void *(*log_in)(struct rw_grpc_session *s, struct rw_rpc_call *call);
    void (*log_out)(void *login);
    struct rw_net_peer peer;
    /* For ingestion; all may be NULL if no method has that guard. */
    struct rw_http *server;
    const struct rw_rpc_method *otlp_http;
    void (*warn_rejected)(struct rw_grpc_session *s, const char *route, int status,
                          const char *why);
    /* For requests that are relayed; as rw_http_tunnel_open(). */
    struct rw_http_tunnel *(*open_tunnel)(struct rw_grpc_session *s, void (*changed)(void *arg),
                                          void *arg);

    struct rw_buf out;
    struct rw_http_request head; /* what HTTP's rules of access look at, of the last request */
    int n_streams;
    /* Bytes of answers: all, those before the last ping, and before the last that was answered. */
    uint64_t sent, pinged, taken;

    /* session.c's and relay.c's. */
    struct nghttp2_session *h2;
    struct rw_link streams;
    struct rw_grpc_head {
        const struct rw_rpc_method *method;
        size_t bytes;
        int64_t timeout_us; /* -1: malformed */
        bool is_post, is_grpc, is_gzip, is_packed, is_too_long;
        bool is_protobuf;
        char encoding[32];
    } grpc;
    struct rw_buf export_head; /* see struct rw_rpc_export */
    struct rw_grpc_relay_head {
        struct rw_buf method, path, lines, cookies;
        bool has_authority, has_length;
    } relay_head;
    size_t out_max;
};

/* RW_E_NOMEM; deinit in any case. */
RW_MUST int rw_grpc_session_init(struct rw_grpc_session *s);
/* Cancels its calls. */
void rw_grpc_session_deinit(struct rw_grpc_session *s);

/* With an error, from either, the connection must be closed. */
RW_MUST int rw_grpc_session_receive(struct rw_grpc_session *s, struct rw_slice bytes);
/* Adds to s->out what there is to send, until it has about so many bytes. */
RW_MUST int rw_grpc_session_send(struct rw_grpc_session *s, size_t bytes);

/* False: the peer asks for more than it reads. */
bool rw_grpc_session_wants_input(const struct rw_grpc_session *s);
/* Nothing but s->out is left to do. */
bool rw_grpc_session_is_over(const struct rw_grpc_session *s);
/* No new calls; the session is over when the others are. */
void rw_grpc_session_go_away(struct rw_grpc_session *s);
void rw_grpc_session_ping(struct rw_grpc_session *s);
