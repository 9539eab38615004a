/*
 * Encodes the JSON in a produce request by its schemas, in jobs, so that the request then has only
 * bytes. A record that does not fit fails the whole request, but only after this broker's copy of
 * the registry has caught up once.
 */
#pragma once

#include "broker/rpc/call.h"

struct rw_rpc_encoding;

/* The request and its topic must outlive the encoding. NULL: the call has ended. */
struct rw_rpc_encoding *rw_rpc_encoding_new(struct rw_rpc_call *call,
                                            struct rw_rpc_message *request, const char *topic);
/* False: the call is woken to ask again, or has ended. True: the request's bytes were replaced. */
bool rw_rpc_encoding_ends(struct rw_rpc_encoding *e);
/* Takes NULL too. */
void rw_rpc_encoding_free(struct rw_rpc_encoding *e);
