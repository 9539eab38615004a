/*
 * Compaction of one log. A pass runs in bounded steps beside the writer and the readers, so that
 * the caller decides on threads, pace and cancellation. [W], [R]: log.h.
 *
 *     rw_compaction_begin(log, &args, &c);
 *     while ((rc = rw_compaction_step(c, bytes)) > 0)
 *         if (rc == RW_COMPACTION_INSTALL)
 *             rw_compaction_install(c);
 *     rw_compaction_end(c);
 *
 * During a pass retention deletes no segment, and the log must not be truncated or closed.
 */
#pragma once

#include "log/log.h"

struct rw_compaction;

struct rw_compaction_backlog {
    int64_t below;                     /* a pass would compact the segments below this offset */
    uint64_t clean_bytes, dirty_bytes; /* of those segments */
    double dirty_ratio;
    bool is_due;
    bool must_roll;  /* the active segment is older than max.compaction.lag.ms */
    int64_t next_ms; /* without appends, nothing is to be done before; INT64_MAX: never */
};

/* [W] `stable`: the last stable offset. */
void rw_compaction_backlog(struct rw_log *log, int64_t stable, int64_t now_ms,
                           struct rw_compaction_backlog *ret_backlog);
/* [W] Keys are unique below this offset. */
int64_t rw_log_clean_offset(const struct rw_log *log);

struct rw_compaction_args {
    int64_t below; /* from the backlog */
    /* So many offsets at the end of the log are missing on some replica. Tombstones and markers
     * among them stay whatever their age: that replica may have what they delete or end. */
    int64_t unseen;
    /* By how much the clock may be wrong: that takes no tombstone and no producer away early. */
    int64_t clock_ahead_ms, clock_behind_ms;
    bool keeps_epochs; /* there are other replicas: each leader epoch still begins where it did */
    bool keeps_keyless;
    size_t map_bytes;
    double map_load_factor;
    size_t io_bytes; /* size of reads and of writes */
    bool no_merge;   /* needs the least free space: each segment is replaced on its own */
};

struct rw_compaction_stats {
    uint64_t bytes_read, bytes_written;
    int64_t bytes_freed; /* a delete horizon can make a batch grow */
    uint64_t keyless_records;
    int64_t map_bytes; /* that the table of keys takes */
    int64_t offset;    /* after a failure: near which it was reading */
    bool map_was_full; /* another pass has to continue */
};

enum { RW_COMPACTION_MORE = 1, RW_COMPACTION_INSTALL = 2 };

/* [W] One pass at a time per log. */
RW_MUST int rw_compaction_begin(struct rw_log *log, const struct rw_compaction_args *args,
                                struct rw_compaction **ret_compaction);
/* [R] Reads and writes about `bytes`. RW_OK or an error: the pass is over, and its temporary files
 * are gone. The log stays online unless the disk failed in the middle of a swap. */
RW_MUST int rw_compaction_step(struct rw_compaction *c, uint64_t bytes);
/* [W] Shows readers the segment that the last step finished. No I/O. */
void rw_compaction_install(struct rw_compaction *c);
/* Between steps. The next one cleans up and returns RW_E_CANCELED. */
void rw_compaction_cancel(struct rw_compaction *c);
const struct rw_compaction_stats *rw_compaction_stats(const struct rw_compaction *c);
/* [W] After the last step. */
void rw_compaction_end(struct rw_compaction *c);
