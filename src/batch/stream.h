/* Decompression in pieces, for a reader that must not hold a whole batch. Not for snappy, which
 * can not shrink anything to less than a twentieth. */
#pragma once

#include "batch/batch.h"

struct rw_unpacker;

/* Keeps a view of `in`. NULL: no memory. */
struct rw_unpacker *rw_unpacker_new(enum rw_codec codec, struct rw_slice in);
void rw_unpacker_free(struct rw_unpacker *u); /* NULL is fine */
/* Appends until `out` has n bytes, or the input has ended. RW_E_CORRUPT, RW_E_NOMEM. */
RW_MUST int rw_unpacker_fill(struct rw_unpacker *u, size_t n, struct rw_buf *out);
