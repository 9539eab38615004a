/*
 * The one moment at which a backup takes all transactions, although it copies log after log
 * (docs/decisions/0104-backup-at-one-moment.md).
 *
 * 1. Where every log ends is noted, internal ones first. Nothing below is ever left out.
 * 2. The transaction coordinators' logs are read. The moment follows their latest time stamp.
 * 3. Each log is cut before the first batch that shows what the coordinators did after it.
 */
#pragma once

#include "base/map.h"
#include "cli/log/replica.h"

/* Zero-initialise. */
struct rw_moment {
    int64_t ms;
    bool is_fixed;
    /* moment.c's. */
    int64_t latest_ms;
    struct rw_map logs, transactions;
    struct rw_map open; /* those of `transactions` that are unfinished, by producer id */
};

void rw_moment_deinit(struct rw_moment *m);
bool rw_moment_is_coordinators(const char *name);
/* For all logs but the coordinators'. */
RW_MUST int rw_moment_note_end(struct rw_moment *m, const char *name, int64_t end);
/* Goes on in a coordinator's log where the last call has stopped. */
RW_MUST int rw_moment_read(struct rw_moment *m, const char *name, struct rw_replica_reader *r,
                           struct rw_client_err *err);
/* read_all() calls rw_moment_read() for each coordinator's log. */
RW_MUST int rw_moment_fix(struct rw_moment *m, int (*read_all)(void *arg), void *arg,
                          struct rw_client_err *err);
/* All of these steps for a data directory. */
RW_MUST int rw_moment_fix_in(struct rw_moment *m, struct rw_log_home *home, const char *data_dir,
                             struct rw_client_err *err);
/* The next producer from *at on, which begins at 0, whose transaction was decided to commit and may
 * lack markers. -1: there is no more. */
int64_t rw_moment_next_committing(const struct rw_moment *m, size_t *at);
/* Where the backup of that log ends. */
RW_MUST int rw_moment_cut(const struct rw_moment *m, const char *name, struct rw_log *log,
                          int64_t *ret_end);
