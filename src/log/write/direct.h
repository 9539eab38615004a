/*
 * A replica's append past the page cache (docs/internals/design/replication.md). Such a
 * write waits for the disk, so the append has three steps, of which a job does the second:
 *
 *   begin    checks the batches and copies them into aligned memory
 *   write    puts them behind the end of the active segment, where no reader looks
 *   commit   makes them part of the log; or undo, in a job, cuts them off again
 *
 * From begin until the end of commit or undo, the log refuses to append and to roll (RW_E_AGAIN),
 * and must not be cut or closed. A crash in between leaves an append that was not synced.
 */
#pragma once

#include "log/read/tail.h"

/* Starts as zeros but for the pool, and may serve one append after the other. */
struct rw_log_direct {
    struct rw_log_pool *pool;
    uint8_t *memory;
    size_t capacity;
    /* Of the append under way. */
    struct rw_log *log;
    uint8_t *bytes; /* as far behind an aligned address as `at` is behind an aligned position */
    size_t n;
    uint64_t at;
    int64_t now_ms;
};

/* [W] False: they need rw_log_append(), because they are not intact, have a break or need a new
 * segment, or because the pool is used up. */
bool rw_log_direct_begin(struct rw_log_direct *d, struct rw_log *log, const uint8_t *bytes,
                         size_t n, int64_t now_ms);
/* Any thread. Codes as rw_log_append(); after an error the append is undone. */
RW_MUST int rw_log_direct_write(struct rw_log_direct *d);
/* [W] They still need rw_log_flush(). After an error the append has to be undone. */
RW_MUST int rw_log_direct_commit(struct rw_log_direct *d);
/* Any thread. If it fails, the log is offline. */
void rw_log_direct_undo(struct rw_log_direct *d);
/* Gives the memory back. */
void rw_log_direct_deinit(struct rw_log_direct *d);

/* [W] In place of a direct write of n bytes: lets the ordinary one reuse the pages of what was
 * synced last. */
void rw_log_give_up_pages(struct rw_log *log, size_t n);
