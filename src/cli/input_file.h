/* Reads a whole file that an operand names. */
#pragma once

#include "base/buf.h"

/* "-" is standard input. Returns 0 or an errno; with EFBIG, `out` has more than max_bytes. */
int rw_cli_read_file(const char *path, size_t max_bytes, struct rw_buf *out);
