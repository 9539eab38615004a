/*
 * Adds their JSON to the records that a reader has fetched, in jobs. A schema that this broker does
 * not know waits for one catching up; a record that still does not decode gets the reason.
 */
#pragma once

#include "broker/registry/schemas.h"
#include "broker/rpc/reader.h"

/* Zero-initialise. */
struct rw_rpc_decoding {
    struct rw_buf out; /* the records as field 1 */
    int64_t undecoded; /* how many of them have a reason */

    /* decoding.c's. */
    struct rw_rpc_call *call;
    const struct rw_broker *broker;
    struct rw_slice rest;
    size_t until, held;
    bool is_away, has_waited, must_wait;
    struct rw_buf json;
    struct rw_job job;
    struct rw_schemas_wait wait;
};

/* `page` is of rw_rpc_reader_fill(), and must stay. No record is added to `until` bytes. */
void rw_rpc_decoding_begin(struct rw_rpc_decoding *d, struct rw_rpc_call *call,
                           const struct rw_buf *page, size_t until);
/* False: the call is woken to ask again, or has ended. True: `out` is ready, and the cursors are
 * back at the records for which it had no room. */
bool rw_rpc_decoding_ends(struct rw_rpc_decoding *d, struct rw_rpc_reader *reader);
void rw_rpc_decoding_deinit(struct rw_rpc_decoding *d);
