/* A record between its form in a batch and the message Record of common.proto. Pure. */
#pragma once

#include "batch/batch.h"
#include "broker/rpc/pb.h"

/* Zero-initialise once; free `headers` at the end. */
struct rw_rpc_record {
    struct rw_record record; /* views of the message; its offset and its own headers are unset */
    struct rw_record_header *headers;
    size_t n_headers, cap_headers;
};

/* RW_E_INVAL, RW_E_NOMEM. RW_E_UNSUPPORTED: it was read, but has JSON in place of bytes. */
RW_MUST int rw_rpc_record_read(struct rw_slice message, struct rw_rpc_record *r);
/* The reverse: adds its key, value, time and headers to a message that is open. */
void rw_rpc_record_put_contents(struct rw_buf *out, const struct rw_rpc_record *r);
/* As the field of that number, which is below 16. */
void rw_rpc_record_write(struct rw_buf *out, unsigned number, int32_t partition,
                         const struct rw_record *r);

/* Which records of a batch are wanted, and how far they have got. */
struct rw_rpc_run {
    int32_t partition;
    int64_t next, stop; /* offsets; `next` moves on */
    size_t until;       /* it ends when `out` has so many bytes */
    int64_t most, written, written_end;
};

/* The same for the next records of an open batch. Returns as rw_records_next(): 0 when it has no
 * more. */
int rw_rpc_records_write(struct rw_buf *out, unsigned number, struct rw_records *records,
                         struct rw_rpc_run *run);
