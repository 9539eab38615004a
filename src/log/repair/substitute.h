/* Batches without records, which cover lost offsets so that consumers move past them. */
#pragma once

#include "base/buf.h"
#include "env/vfs.h"
#include "log/format/ranges.h"

struct rw_log;
struct rw_segment;

/* [R] Adds one to `out` for each leader epoch. RW_E_NOMEM. */
RW_MUST int rw_substitute_empty(struct rw_log *log, struct rw_range offsets, struct rw_buf *out);
/* [W] The same, and the abort markers that the segment had there. Without its marker, consumers
 * would also skip a producer's later transactions. */
RW_MUST int rw_substitute_lost(struct rw_log *log, const struct rw_segment *s,
                               struct rw_range offsets, struct rw_buf *out);
/* Appends these bytes of the segment to its N.log.removed, durably. */
RW_MUST int rw_save_removed(struct rw_log *log, const struct rw_segment *s, uint64_t from,
                            uint64_t to);
