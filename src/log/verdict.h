/*
 * Decides what recovery may believe. evidence.c reads a log's directory, the functions here judge
 * what it found, and recover.c applies the result. Pure.
 *
 * Missing or corrupt evidence means "unknown". It never justifies removing records, and a replica
 * does not present what is unknown as fact.
 *
 *   manifest                   epoch checkpoint                leader epochs
 *   has a checksum             matches                         VERIFIED
 *   has a checksum             has one more entry              VERIFIED, if both slots are intact
 *   says that there is none    missing                         VERIFIED, if both slots are intact
 *   has a checksum             anything else                   UNKNOWN
 *   has an outdated checksum   does not match it               UNKNOWN
 *   corrupt                    any                             UNKNOWN
 *   missing, in a replica      missing or corrupt              UNKNOWN
 *   missing, in a replica      readable                        UNKNOWN, unless it may be Kafka's
 *   otherwise                  any                             UNCHECKED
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

#include "log/manifest.h"

/* The manifest's epochs_crc until the checkpoint is first written: the CRC of no bytes. */
#define RW_NO_EPOCHS_FILE_CRC 0

enum rw_file_state { RW_FILE_MISSING, RW_FILE_CORRUPT, RW_FILE_READABLE };

struct rw_log_evidence {
    /* From the caller; see struct rw_log_open_args. */
    bool read_only, is_served, is_replica, is_synced_always, is_compacted, is_untiered;
    int64_t start, synced, committed;

    int64_t sync_point;            /* see sync_point.h; 0: there is no valid one */
    int64_t first_base, last_base; /* of the segments; -1: there are none */
    bool is_empty;                 /* examined only without a readable manifest */
    bool is_contiguous, has_own_files, has_old_labels, has_lock_file;

    enum rw_file_state manifest_state;
    const struct rw_manifest *manifest; /* with the facts from old labels */
    bool has_bad_slot;                  /* so a readable manifest may be the older version */
    bool was_synced_always;             /* according to a readable manifest */

    enum rw_file_state epochs_state;
    int64_t epochs_crc;
    int64_t previous_epochs_crc; /* without the last entry; RW_NO_EPOCHS_CRC: none would remain */
    int64_t first_epoch_start;   /* INT64_MAX: there is no entry */
};

enum rw_epochs_verdict {
    RW_EPOCHS_VERIFIED,  /* the checkpoint overrules the batches */
    RW_EPOCHS_UNCHECKED, /* no current checksum; a readable checkpoint is used as it is */
    RW_EPOCHS_UNKNOWN    /* they are read from the batches, and need confirmation (headers.c) */
};

struct rw_recovery_verdict {
    int64_t synced; /* no intact batch below this offset is removed */
    enum rw_epochs_verdict epochs;
    int64_t first, sealed_below, epochs_crc; /* new values for the manifest */
    bool must_confirm_epochs; /* those read from batches, by the checkpoint or its checksum */
    bool may_checkpoint_lag;  /* a full disk removes the manifest, and leaves the old checkpoint */
    bool must_confirm_end;    /* nothing is left to tell a final gap from a corrupt base offset */
    bool must_bound_end;      /* the lost segment at sealed_below limits the offsets before it */
    bool must_have_all_segments;
    bool must_confirm_gaps; /* nothing is left to tell a gap between segments from lost records */
    bool journal_has_unsealed; /* it has all acknowledged records of segments after sealed_below */
    bool is_start_unknown;
    bool is_manifest_lost; /* of a broker's log; the operator is told */
    bool is_standalone;    /* a log of the library: no journal or replica can restore what is cut */
};

struct rw_recovery_verdict rw_verdict_of_log(const struct rw_log_evidence *evidence);

/* Of a batch whose header can be decoded but whose CRC is wrong. */
struct rw_batch_evidence {
    int64_t claimed_end;  /* by its last offset delta */
    int64_t known_end;    /* a batch is known to end there */
    int64_t next_offset;  /* in the header that its length leads to; -1: there is none */
    int64_t synced;       /* the synced mark */
    bool count_agrees;    /* its record count gives the same end */
    bool is_last;         /* its length leads to the end of the file */
    bool is_next_intact;  /* the next batch has a correct CRC */
    bool may_be_unsynced; /* a crash can have interrupted its write */
};

/* True: other evidence confirms its size and offsets, so it stays as one corrupt batch. False: its
 * header counts for nothing, and it is handled like any bytes that cannot be decoded. */
bool rw_verdict_keeps_batch(const struct rw_batch_evidence *evidence);

/* Of bad bytes that an intact batch follows. */
struct rw_stretch_evidence {
    int64_t offset; /* that was expected there */
    int64_t synced; /* the synced mark */
    bool is_standalone;
    bool may_be_torn; /* a sector may not have been written (torn.c) */
};

/* True: they are corruption, and the log continues after them. False: the log ends before them. */
bool rw_verdict_keeps_stretch(const struct rw_stretch_evidence *evidence);

/* Of the batch above the synced mark at which recovery truncates a log. */
struct rw_truncation_evidence {
    bool is_epoch_denied; /* it is intact, but the epoch checkpoint lacks its epoch */
    int32_t epoch;        /* that one */
    int64_t epochs_below; /* see struct rw_log_open_args */
    bool may_be_torn;     /* a sector may not have been written (torn.c) */
};

/* True: a crash alone does not explain it, so it and later batches may have been acknowledged. */
bool rw_verdict_is_loss(const struct rw_truncation_evidence *evidence);
