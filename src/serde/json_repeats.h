/*
 * PCRE2 compiles (X){m,n} into n copies of X, and limits a compiled pattern to 64 KiB. This
 * rewrites such a repeat into calls of one copy, which match the same strings.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "base/slice.h"

/* RW_E_UNSUPPORTED: the pattern is too long, or depends on what its groups capture or on the order
 * in which they are tried. RW_E_NOMEM. */
RW_MUST int rw_json_repeats_rewrite(struct rw_str pattern, struct rw_buf *out);
