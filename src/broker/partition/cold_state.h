/* What a partition knows of its records in a bucket, beside its rows (cold.h). */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include "log/format/manifest.h"

struct rw_cold_rows;
struct rw_cold_seed;
struct rw_tier;

/* Its shard's. All zero: it has nothing to do with a bucket. */
struct rw_partition_cold {
    struct rw_tier *tier;          /* broker/cold/ */
    int64_t floor, off_seen;       /* as in struct rw_cold_file */
    struct rw_offloaded offloaded; /* from the log's recovery, or from void rows */
    int64_t copied_below;          /* segments below it may go: the bucket is known to have them */
    int64_t taken_over_ms;         /* rollway.cold.taken.over.ms */
    int64_t restored_end;          /* its entry of rollway.cold.restored.ends */
    int32_t restored_epoch;        /* or what that setting has for all partitions */
    uint32_t edition;              /* grows when rows change other than at their end */
    int64_t led_since;             /* the metadata offset at which it learned of its leader epoch */
    int64_t awaited_void;          /* a leader lacks the records below, and others may have them */
    /* What a follower has told its leader. Tiering may be enabled later in the same epoch. */
    int32_t seedable_from; /* in the leader epoch before it, an empty log takes no seed */
    int64_t fetch_offset;  /* of the last fetch with a log that was not empty */
    int32_t fetch_epoch;
    bool is_copy;        /* its cluster was restored from a backup, and has not taken over */
    bool has_no_sources; /* as this replica has found when it led */
    bool has_resumed;    /* the same: the bucket has nothing behind its end */
    bool has_sought;     /* it has tried to find the rows that it lacks, in this term */
    bool is_kept;        /* it has a file of rows, or is to get one */
    bool is_unsaved;     /* that file is behind */
    /* Of the job that has the files. */
    struct {
        struct rw_cold_seed *seed; /* with which a cut begins the log anew */
        struct rw_cold_rows *rows; /* as a recovery has read them */
        int64_t start, floor, off_seen;
        int code;
        bool reads_file;   /* a recovery, until the partition has taken up what it found */
        bool is_untiered;  /* an open */
        bool removes_file; /* a cut */
        bool has_cold;     /* a deletion of old segments */
    } work;
};
