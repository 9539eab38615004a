/* What gRPC adds to HTTP/2: messages behind a prefix, and the values of its headers. Pure. */
#pragma once

#include "base/buf.h"
#include "base/code.h"

/* Zero-initialise; free `body` at the end. */
struct rw_grpc_framer {
    uint8_t prefix[5]; /* 1 if it is compressed, and its length */
    size_t n_prefix;
    struct rw_buf body;
    bool keeps_compressed; /* the method decompresses, so any codec passes */
};

/*
 * Takes bytes off *rest. RW_OK: f->body is a whole message, decompressed, and the caller empties
 * it. RW_E_SHORT: *rest is used up. RW_E_TOO_BIG: as soon as the length is known. RW_E_UNSUPPORTED:
 * compressed, but not `is_gzip`. RW_E_CORRUPT, RW_E_NOMEM.
 */
RW_MUST int rw_grpc_unframe(struct rw_grpc_framer *f, struct rw_slice *rest, size_t bytes_max,
                            bool is_gzip);

/* Why a call fails after RW_E_UNSUPPORTED or RW_E_CORRUPT, and if its input ends after RW_E_SHORT.
 */
#define RW_GRPC_BAD_MESSAGE "a message has a bad prefix, or is not compressed as grpc-encoding says"
#define RW_GRPC_CUT_MESSAGE "the request ends inside a message"

/* grpc-timeout, such as "500m". At least 1; 0: it is malformed. */
int64_t rw_grpc_timeout_us(struct rw_str text);
