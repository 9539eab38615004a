/*
 * Lines whose pieces are not joined. A cut may split the name or the value of a secret, so masks
 * and ignore_fields reject every piece. The last piece looks like a whole line, so the streams that
 * owe one are remembered, also from request to request.
 */
#pragma once

#include "base/slice.h"

enum { RW_INGEST_CUTS_MAX = 256 };

/* Whether the text is the end of a JSON object without its beginning: a last piece that shows what
 * it is, even if another node got the others. */
bool rw_ingest_is_json_tail(struct rw_str text);

/* By stream, the oldest first; it gives way when there are too many. A request works on a copy. */
struct rw_ingest_cuts {
    size_t n;
    struct rw_ingest_cuts_entry {
        uint64_t stream;
        bool is_changed, is_over;
    } at[RW_INGEST_CUTS_MAX];
};

/* False: the stream's last line was whole, or is not known. */
bool rw_ingest_cuts_take(struct rw_ingest_cuts *cuts, uint64_t stream);
void rw_ingest_cuts_put(struct rw_ingest_cuts *cuts, uint64_t stream);
/* NULL: no memory. For rw_free(). */
struct rw_ingest_cuts *rw_ingest_cuts_copy(const struct rw_ingest_cuts *cuts);
/* Takes over what has changed in the copy. */
void rw_ingest_cuts_merge(struct rw_ingest_cuts *cuts, const struct rw_ingest_cuts *copy);
