/*
 * Proof that the logger wrote a file whose name anybody could have chosen, such as app-202611.log
 * or app.log.2026-11-23. Retention deletes such a file only if it has a tag.
 *
 * A tag is the extended attribute user.rollway.log, with the value "MS NAME". MS is the time of
 * rotation, or 0 for a log that was not rotated. NAME is the file's name without a compression
 * suffix, so a tag is not valid on a renamed file or a copy with another name.
 */
#pragma once

#include "os/append_file.h"

RW_MUST int rw_lg_tag_write(const struct rw_os_append *file, const char *name, int64_t rotated_ms);
/* Whether the file `name` has a tag for the first `n` bytes of its name. */
bool rw_lg_tag_read(const struct rw_os_folder *folder, const char *name, size_t n,
                    int64_t *ret_rotated_ms);
