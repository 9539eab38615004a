/*
 * Paths with %p, which give each process a log of its own, and the logs of processes that have
 * ended. A process lives if its id exists or marks the log's folder (os/folder.h): the id of a
 * process in another container says nothing here. A name that fits the path proves nothing, so each
 * process tags the log that it creates (tag.h).
 */
#pragma once

#include "base/slice.h"
#include "logger/sink/rotate.h"

/* %p is the id, %% a percent sign. RW_E_INVAL: another letter. RW_E_TOO_BIG. */
RW_MUST int rw_lg_pid_expand(struct rw_str pattern, uint32_t pid, char *out, size_t size);
/* Removes what ended processes wrote last, or rotated, before this time. `own` is the log of this
 * process, at the path `pattern`. Only %p in the log's name and in that of its folder counts. */
void rw_lg_pid_logs_expire(const struct rw_lg_log *own, const char *pattern, int64_t before_ms);
