/*
 * Whether the records that a partition has are the beginning of the saved ones. Both are shown in
 * the order of their offsets. Compaction may have gone further on either side, so there a record
 * that only one side has counts for nothing once a later one has its key:
 *
 *   offset       0     1     2    | 3          the partition ends at 3
 *   cluster      a=1   b=1   c=1  |
 *   saved                    c=1  | a=2        a will be replaced, but b was deleted: it is stale
 */
#pragma once

#include "base/map.h"
#include "batch/batch.h"

/* From the best to the worst. */
enum rw_match {
    RW_MATCH_SAME,
    RW_MATCH_UNKNOWN, /* no offset has a record on both sides */
    RW_MATCH_STALE,   /* the cluster has a key that the source has deleted since */
    RW_MATCH_LACKING, /* the cluster has left an offset empty at which the source has a record */
    RW_MATCH_OTHER
};

enum rw_compared {
    RW_IN_BOTH,
    RW_IN_BOTH_BUT_DIFFERENT,
    RW_ONLY_IN_CLUSTER,
    RW_ONLY_SAVED,
    RW_YET_TO_BE_WRITTEN
};

/* Set the first, and zero the rest. */
struct rw_matching {
    bool is_compacted;
    bool has_common, has_other, has_hole;
    struct rw_map stale, lacking; /* hashes of keys */
};

void rw_matching_see(struct rw_matching *c, const struct rw_record *record, enum rw_compared where);
/* Records that are yet to be written may still change the result. */
bool rw_matching_is_open(const struct rw_matching *c);
/* Frees it. */
enum rw_match rw_matching_end(struct rw_matching *c);
