/*
 * The one moment at which a backup takes all transactions, although it copies log after log
 * (docs/internals/design/backup.md).
 *
 * 1. Where every log ends is noted, internal ones first. Nothing below is ever left out.
 * 2. The transaction coordinators' logs are read. The moment follows their latest time stamp.
 * 3. Each log is cut before the first batch that shows what the coordinators did after it.
 */
#pragma once

#include "base/map.h"
#include "batch/batch.h"
#include "client/error.h"
#include "log/log.h"

typedef void rw_pause_fn(int64_t ns);

/* Zero-initialise. */
struct rw_moment {
    int64_t ms;
    int64_t former_ms; /* of the moment that was fixed before; or 0 */
    bool is_fixed;
    /* moment.c's. */
    int64_t latest_ms;
    struct rw_map logs, transactions;
    struct rw_map open; /* those of `transactions` that are unfinished, by producer id */
};

void rw_moment_deinit(struct rw_moment *m);
bool rw_moment_is_coordinators(const char *name);
/* Whether all its batches have the broker's timestamps. */
bool rw_moment_has_own_times(const char *name);
/* For all logs but the coordinators'. */
void rw_moment_note_end(struct rw_moment *m, const char *name, int64_t end);
/* The noted end, or the next offset to apply of a coordinator's log. 0: there is none yet. */
int64_t rw_moment_end_of(const struct rw_moment *m, const char *name);
/* Applies the next batch of a coordinator's log. 1: it follows the moment, so stop reading. */
RW_MUST int rw_moment_apply(struct rw_moment *m, const char *name, const struct rw_batch *b,
                            struct rw_slice bytes, struct rw_client_err *err);
/* read_all() applies what is new in each coordinator's log. Done again, after the ends were
 * noted again, it fixes a later moment. */
RW_MUST int rw_moment_fix(struct rw_moment *m, int (*read_all)(void *arg), void *arg,
                          rw_pause_fn *pause, struct rw_client_err *err);
/* The next producer from *at on, which begins at 0, whose transaction was decided to commit and may
 * lack markers. -1: there is no more. */
int64_t rw_moment_next_committing(const struct rw_moment *m, size_t *at);
/* Where the backup of that log ends. */
RW_MUST int rw_moment_cut(const struct rw_moment *m, const char *name, struct rw_log *log,
                          int64_t *ret_end);

/* The same for a log that is read batch by batch. */
struct rw_cut {
    const struct rw_moment *moment;
    char name[300]; /* as in a transaction's list */
    bool ends_at_floor;
    bool has_own_times;  /* every batch is a coordinator's */
    int64_t floor;       /* where the log ended before the moment */
    int64_t stranger;    /* since the last marker: the first batch of a late transaction; or -1 */
    struct rw_map ended; /* decided transactions whose marker was passed */
};

void rw_cut_init(struct rw_cut *c, const struct rw_moment *m, const char *name);
void rw_cut_deinit(struct rw_cut *c);
/* True: it is too late, and so is all from `stranger` on. */
bool rw_cut_see(struct rw_cut *c, const struct rw_batch *b);
/* Whether a transaction of this log was decided before that time, and is not complete. */
bool rw_cut_awaits_marker(const struct rw_cut *c, int64_t before_ms);
