/* What a backup concludes from comparing the cluster with the previous generation. Pure. */
#pragma once

#include "backup/record_reader.h"

/* ---- one partition of a topic that has kept its id ---- */

struct rw_partition_facts {
    const struct rw_backup_log *old; /* in the previous backup; or NULL */
    bool has_pieces;                 /* that backup is a generation */
    bool is_compacted, accepts_loss;
    int64_t first, end; /* the first offset to save, and the high watermark */
    /* The batch at or after rw_seam_offset(), or NULL; and its rw_seam_of(). */
    const struct rw_batch *found;
    uint32_t found_seam;
};

/*
 * The "seam" is the last record of the old copy.
 *
 *   the partition               decision     pieces                         reported
 *   has no old pieces           NEW          all is fetched
 *   continues from the seam     APPEND       the old ones, and new records
 *   is compacted, and changed   REFETCH      all is fetched, cut as before
 *     through a restore         RESTORED     the same                       in the manifest
 *   ends below the seam         KEEP_OLD     the old ones alone             until it is accepted
 *     accepted, or no pieces    TRUNCATED    all is fetched                 once, as a loss
 *   has another record there    DIVERGED     all is fetched                 once, as a loss
 */
enum rw_pieces_decision {
    RW_PIECES_NEW,
    RW_PIECES_APPEND,
    RW_PIECES_REFETCH,
    RW_PIECES_RESTORED,
    RW_PIECES_KEEP_OLD,
    RW_PIECES_TRUNCATED,
    RW_PIECES_DIVERGED
};

/* The offset to read before deciding. -1: none. */
int64_t rw_seam_offset(const struct rw_partition_facts *p);
enum rw_pieces_decision rw_decide_pieces(const struct rw_partition_facts *p);
/* The lowest offset that will be read if nothing is lost or corrupt. */
int64_t rw_first_offset_to_read(const struct rw_partition_facts *p);

/* ---- a cluster in which no topic has kept its id ---- */

struct rw_sample_facts {
    int64_t saved_end, end;
    bool is_unreadable; /* the backup is corrupt, which must not prevent a new one */
    /* The last committed record of the old copy, and the cluster's record at its offset. */
    struct rw_record_sample saved, found;
};

/*
 *   the partition in the cluster          likeness   the backup
 *   has the saved record                  SAME       continues
 *   ends earlier, or has another there    DIFFERS    is rejected; --accept-loss marks the loss
 *   has none there, as after retention    UNKNOWN    continues, and marks a loss
 */
enum rw_loss_decision { RW_LOSS_NONE, RW_LOSS_MARK, RW_LOSS_REJECT };

enum rw_likeness rw_decide_likeness(const struct rw_sample_facts *s);
enum rw_loss_decision rw_decide_loss(enum rw_likeness worst, bool accepts_loss);
