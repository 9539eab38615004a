/* The first step of opening a log: reads the directory and the files beside the segments. */
#pragma once

#include "log/recovery/recovery.h"
#include "log/format/verdict.h"

struct rw_log_listing {
    struct rw_log *log;
    int64_t *bases;   /* of the segments, ascending */
    int64_t *swaps;   /* of the results of an interrupted compaction */
    int64_t *indexed; /* the bases of the batch indexes, ascending */
    size_t bases_n, bases_cap, swaps_n, swaps_cap, indexed_n, indexed_cap;
    int64_t min_cleaned;
    bool has_old_labels, has_own_files, has_lock_file, has_sync_point, has_index_swaps;
};

/* listing.c. Also removes temporary files and completes an interrupted compaction, unless the log
 * is read-only. The caller deinitializes the listing, also after a failure. */
RW_MUST int rw_log_listing_load(struct rw_log_listing *listing, struct rw_log *log);
RW_MUST int rw_log_listing_add(struct rw_log_listing *listing, int64_t base);
void rw_log_listing_deinit(struct rw_log_listing *listing);
/* Durably removes all batch indexes. */
RW_MUST int rw_log_listing_drop_entries(struct rw_log_listing *listing);
/* missing.c. Lists an empty segment in the place of each lost one whose batch index remains, and
 * removes the other batch indexes that have no segment. */
RW_MUST int rw_log_revive_segments(struct rw_log_listing *listing, int64_t start);

/* Loads the manifest and the epoch checkpoint into the log. It follows the listing, because a
 * writer in another process changes the manifest before it deletes a segment. */
RW_MUST int rw_log_gather_evidence(const struct rw_log_listing *listing,
                                   const struct rw_log_open_args *args,
                                   struct rw_log_evidence *evidence);
