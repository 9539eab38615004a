/*
 * Kafka requests from inside the broker. They go to the same handlers as a client's, on a
 * connection without a socket, and their answers are handed back as structs. Unlike a client's
 * they may end in any order.
 */
#pragma once

#include "broker/connection/conn.h"

/* In the caller's memory. Handlers take it for a client of the first listener, with all rights. */
void rw_inner_open(struct rw_conn *c, struct rw_shard *s, const struct rw_net_peer *peer);
/* All its requests must be freed. Ends what lives as long as a connection: sessions of queues. */
void rw_inner_close(struct rw_conn *c);

/* Set `in`, then run it. NULL: no memory. */
struct rw_request *rw_inner_new(struct rw_conn *c, int16_t api_key, int16_t version,
                                struct rw_str client_id);
/* Makes `in` a copy that went through the codec, so that the handler can trust it as it trusts a
 * client's. RW_E_NOMEM; any other code: the protocol cannot say this. */
RW_MUST int rw_inner_copy_in(struct rw_request *req, const void *in);
/* answered() comes at once or later, and must not free the request. With req->close_after there is
 * no answer: memory ran out. */
void rw_inner_run(struct rw_request *req, void (*answered)(void *arg), void *arg);
/* Before answered(): nobody waits for it any more. */
void rw_inner_cancel(struct rw_request *req);
/* Before it has run, or after answered() has returned. */
void rw_inner_free(struct rw_request *req);
