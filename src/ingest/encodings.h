/* How the body of a request may be compressed. */
#pragma once

#include "base/buf.h"
#include "base/code.h"

/* What Content-Encoding says, else what the body looks like: a packed file that is posted without
 * the header must not be stored as lines. "none": plain. */
const char *rw_ingest_encoding_of(const char *header, struct rw_slice body);
bool rw_ingest_knows_encoding(const char *name);
/* Whether a decompressed body is protobuf. Neither sign is enough alone: senders mislabel text, and
 * logs such as those of FIX have control characters. */
bool rw_ingest_is_protobuf(const char *content_type, struct rw_str body);
/* What the body says that it unpacks to, at least; 0: it does not say. gzip says it at its end, so
 * there it may be any number if the body is cut off. */
uint64_t rw_ingest_announced_size(const char *name, struct rw_slice body);
/* Into an empty buffer. RW_E_CORRUPT, RW_E_TOO_BIG, RW_E_NOMEM, RW_E_UNSUPPORTED. */
RW_MUST int rw_ingest_decompress(const char *name, struct rw_slice body, size_t max,
                                 struct rw_buf *out);
