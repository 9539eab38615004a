/* A tar archive (POSIX ustar) of texts, made in memory. */
#pragma once

#include "base/buf.h"

/* name: less than 100 bytes. Whatever a URL in the text has as its user, password or query is
 * replaced: a setting that is no secret by its type may have one there. */
void rw_archive_add(struct rw_buf *tar, const char *name, struct rw_slice text, int64_t time_s);
void rw_archive_end(struct rw_buf *tar);
