/* Further operations of a read-only log beside its writer. One thread at a time may call these
 * and rw_log_refresh(). */
#pragma once

#include "log/log.h"

struct rw_refresh_args {
    int64_t start;       /* as for rw_log_refresh() */
    int64_t synced;      /* the recovery point in the writer's checkpoint */
    bool has_same_files; /* no name in the directory has changed since the last refresh began */
    bool must_reopen;    /* the caller knows of a truncation or a replacement */
    /* It is the same log, whose start never moves back. Its files may end before the start while a
     * truncation rewrites the batch that contains it. */
    bool keeps_start;
};

/* rw_log_refresh() for a caller that serves records. If the last synced batches are corrupt, the
 * log ends after them, and reading them fails with RW_E_CORRUPT. */
RW_MUST int rw_log_follow(struct rw_log *log, const struct rw_refresh_args *args);
/* Keeps the oldest segments open, within this many descriptors, so that they stay readable until
 * the next refresh even if the writer deletes them. */
void rw_log_pin_segments(struct rw_log *log, int64_t descriptors);
/* Closes every file that is not being read, so that the writer's deletions free their space. */
void rw_log_close_files(struct rw_log *log);
/* A file was deleted or replaced while it was closed, so a refresh is due. */
bool rw_log_is_stale(const struct rw_log *log);
/* Raises *mark to the end of what the writer has synced of the active segment. */
RW_MUST int rw_log_raise_to_synced(struct rw_log *log, int64_t *mark);

/* The records below were synced before the log was opened, and no writer has
 * truncated them since. */
int64_t rw_log_marked_end(struct rw_log *log);
