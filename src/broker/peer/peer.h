/*
 * Kafka requests to one other node, over one connection that is made when a call needs it. Calls
 * are pipelined and answered in their order, so one that waits holds up those behind it. When a
 * call times out or the connection fails, all its calls fail; but see is_independent. An answer
 * that keeps arriving may take longer than the time-out, and a dead connection ends sooner. A call
 * that failed may have been carried out all the same.
 *
 * Everything happens on the shard that made the peer.
 */
#pragma once

#include "base/buf.h"
#include "broker/peer/request.h"
#include "broker/shard.h"

enum { RW_PEER_ANSWER_BYTES = 128 << 20 };

struct rw_peer;

/* The body is encoded before rw_peer_call() returns. The response's strings and records point into
 * its frame, which is in the arena too and may be written to.
 *
 * RW_E_REFUSED: nobody listens; RW_E_DNS; RW_E_CLOSED (also when TLS or the login has failed, which
 * is logged); RW_E_TIMEOUT; RW_E_CORRUPT: no answer to this request; RW_E_NOMEM, RW_E_LIMIT;
 * RW_E_INVAL, RW_E_UNSUPPORTED: it cannot be encoded. */
struct rw_peer_request {
    struct rw_node_request base;
    struct rw_buf *frame; /* not NULL: the frame goes here instead, and the memory is used again */
    size_t answer_bytes;  /* a larger answer is RW_E_TOO_BIG; 0: RW_PEER_ANSWER_BYTES */
    /* For callers that share a peer without knowing of each other. Its time-out ends it alone, and
     * the others on the connection go on waiting. Calls that come meanwhile get a new connection.
     */
    bool is_independent;

    /* peer.c's. */
    int32_t correlation_id;
    struct rw_peer *peer;
    struct rw_link link;
    struct rw_timer deadline;
};

/* purpose becomes part of the client id, which the other side logs. NULL: no memory. */
struct rw_peer *rw_peer_new(struct rw_shard *s, const char *purpose);
/* The same with the TLS and the login of a controller's listener, in place of the brokers'. */
struct rw_peer *rw_peer_new_to_controller(struct rw_shard *s, const char *purpose);
/* done() of open calls is not called. Allowed inside done(). p may be NULL. */
void rw_peer_free(struct rw_peer *p);

/* Before its first call: the other broker counts it among its clients, not its peers. */
#define RW_CALLS_CLIENT_ID "rollway-rpc"
void rw_peer_act_as_client(struct rw_peer *p);

/* Cheap when nothing changes; otherwise like rw_peer_reset(). Copies host. */
void rw_peer_aim(struct rw_peer *p, const char *host, uint16_t port);
void rw_peer_call(struct rw_peer *p, struct rw_peer_request *c);
/* Drops the connection: its calls end with RW_E_CLOSED. */
void rw_peer_reset(struct rw_peer *p);
