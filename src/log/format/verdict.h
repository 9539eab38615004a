/*
 * Decides what recovery may believe. Pure. evidence.c reads a log's directory and walk.c its
 * batches, the functions here judge what they found, and recover.c and walk.c apply the result.
 *
 * The synced mark is the highest of the last synced entry, the recovery point, the resume point,
 * the recorded corruption and, if every acknowledgement was durable, the stored high watermark.
 * Every log uses this table. It never asks why bytes are invalid.
 *
 *   entry   batch                            below the mark         at or above it
 *   valid   equal, with a correct CRC        KEEP                   KEEP
 *   valid   only its header differs          the same, after scan.c has restored the header
 *   valid   intact, but with another CRC     REWRITTEN              REWRITTEN
 *   valid   anything else, or missing        CORRUPT                END
 *   none    follows from its predecessor     INDEX                  INDEX
 *   none    a break in old data, or one      INDEX                  INDEX
 *           that the checkpoint confirms
 *   none    another break that ascends       ADOPT                  END
 *   none    anything else                    SEARCH                 END
 *
 * Offsets between the log start offset and the first segment were either deleted or lost:
 *
 *   manifest                   epoch checkpoint                the offsets are lost
 *   readable                   any                             from the manifest's first offset
 *   missing or corrupt         has entries                     from its first entry
 *   corrupt                    has none                        unknown, so reported as lost
 *   missing, in a replica      has none                        the same
 *   missing, otherwise         has none                        unknown, so a warning is logged
 */
#pragma once

#include "log/format/manifest.h"

enum rw_file_state { RW_FILE_MISSING, RW_FILE_CORRUPT, RW_FILE_READABLE };

struct rw_log_evidence {
    /* From the caller; see struct rw_log_open_args. */
    bool is_served, is_replica, is_compacted, is_untiered;
    int64_t start, synced, committed;

    int64_t first_base, last_base; /* of the segments; -1: there are none */
    bool is_empty;                 /* examined only without a readable manifest */
    bool has_own_files, has_old_labels, has_lock_file;

    enum rw_file_state manifest_state;
    const struct rw_manifest *manifest; /* with the facts from old labels */
    bool was_synced_always;             /* according to a readable manifest */

    int64_t epochs_crc;        /* of the epoch checkpoint; RW_NO_EPOCHS_CRC: it cannot be read */
    int64_t first_epoch_start; /* INT64_MAX: it has no entry */
};

struct rw_recovery_verdict {
    int64_t synced; /* no intact batch below this offset is removed */
    int64_t first;  /* the new value for the manifest */
    /* Another program or an earlier release has written the log last, and ignored its entries. */
    bool are_entries_outdated;
    bool is_checkpoint_verified, is_checkpoint_refuted; /* by an earlier release's manifest */
    bool must_confirm_gaps; /* nothing is left to tell a gap between segments from lost records */
    bool is_start_unknown;
    bool is_manifest_lost; /* of a broker's log; the operator is told */
    bool is_standalone;    /* a log of the library: no journal or replica can restore what is cut */
};

struct rw_recovery_verdict rw_verdict_of_log(const struct rw_log_evidence *evidence);

struct rw_batch_evidence {
    bool has_entry;
    bool is_below_mark;  /* by its entry, or else by the end of the batch before it */
    bool is_intact;      /* it equals its entry or else ascends, and has a correct CRC */
    bool is_other_batch; /* it is intact by itself, but not the entry's */
    /* Of an intact batch without an entry: */
    bool is_break, ends_below_mark;
    bool is_old;           /* its segment is still to be adopted */
    bool is_in_checkpoint; /* it follows no gap, and the epoch checkpoint has its epoch */
};

enum rw_batch_verdict {
    RW_BATCH_KEEP,
    RW_BATCH_INDEX,     /* keep it, and write its entry */
    RW_BATCH_ADOPT,     /* the same, and report that nothing confirms its header */
    RW_BATCH_REWRITTEN, /* by another program: the entries are dropped from here on */
    RW_BATCH_CORRUPT,   /* its offsets are never reused; go on at the next entry */
    RW_BATCH_SEARCH,    /* corrupt up to the next entry; without one, search the bytes */
    RW_BATCH_END        /* the log ends here */
};

enum rw_batch_verdict rw_verdict_of_batch(const struct rw_batch_evidence *evidence);
