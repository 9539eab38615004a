/* Decompression in pieces, for a reader that must not hold a whole batch. */
#pragma once

#include "batch/batch.h"

/* The most that one holds by itself: a block of snappy, or the window of zstd. */
enum { RW_UNPACKER_BITS = 25, RW_UNPACKER_BYTES = 1 << RW_UNPACKER_BITS };

struct rw_unpacker;

/* Keeps a view of `in`. NULL: no memory. */
struct rw_unpacker *rw_unpacker_new(enum rw_codec codec, struct rw_slice in);
void rw_unpacker_free(struct rw_unpacker *u); /* NULL is fine */
/* Appends until `out` has n bytes, or the input has ended. RW_E_CORRUPT, RW_E_NOMEM;
 * RW_E_TOO_BIG: it would have to hold more. */
RW_MUST int rw_unpacker_fill(struct rw_unpacker *u, size_t n, struct rw_buf *out);
