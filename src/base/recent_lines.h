/*
 * The last lines of a node's own log, for `rollway cluster report`. That goes to strangers, so
 * whatever may quote a secret or a record is left out here, and never leaves the node.
 * Not thread-safe.
 */
#pragma once

#include "base/diag.h"

enum { RW_RECENT_BYTES = 256 * 1024 /* at least so much is kept, and at most twice that */ };

/* All zero is none. */
struct rw_recent_lines {
    struct rw_buf older, newer;
};

void rw_recent_lines_deinit(struct rw_recent_lines *r);
void rw_recent_lines_add(struct rw_recent_lines *r, int64_t now_ms,
                         const struct rw_diag_line *line);
/* Appends them in logfmt, the oldest first. */
void rw_recent_lines_print(const struct rw_recent_lines *r, struct rw_buf *out);
