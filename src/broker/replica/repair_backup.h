/* A restore offers a backup to a damaged replica, and repeats that until there is a result. */
#pragma once

#include "base/slice.h"
#include "serde/key_judge.h"

struct rw_masks;
struct rw_partition;

struct rw_backup_offer {
    int64_t id;               /* the same in all offers of one restore */
    int64_t offset;           /* that was wanted; -1: none was */
    struct rw_slice batches;  /* from there on; empty: the backup has none */
    struct rw_masks *masks;   /* of the topic; may be NULL */
    struct rw_key_judge keys; /* for them; it must last as long as the partition */
};

struct rw_offer_answer {
    int64_t damaged_offsets;
    int64_t wanted; /* -1: nothing at present */
    char why[440];  /* the result if damage stays, else empty */
};

/* The log is open. */
struct rw_offer_answer rw_repair_offer(struct rw_partition *p, const struct rw_backup_offer *offer);
