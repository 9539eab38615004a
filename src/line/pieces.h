/* Container runtimes and the journal cut long lines, mostly at 16 KiB, and wrap each piece. Pure.
 */
#pragma once

#include "base/buf.h"
#include "line/wrapper.h"

/* The next line of its stream goes on with it. */
bool rw_line_is_piece(const struct rw_line_record *r, const struct rw_line_wrapping *w);
/* Appends `line`, of which `w` is the wrapping, with `earlier` before the program's text. */
void rw_line_put_joined(struct rw_str line, const struct rw_line_wrapping *w, struct rw_str earlier,
                        struct rw_buf *out);
