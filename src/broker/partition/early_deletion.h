/* Topics with rollway.pressure.retention.ms give up old segments when this node's disk fills. */
#pragma once

#include "broker/partition/partitions.h"
#include "log/datadir/shortfall.h"

/* Shard 0's; all zero at first. */
struct rw_early_deletion {
    bool is_running; /* the set of partitions must stay */
    struct rw_disk_shortfall shortfall;
    int rounds_for_copies;  /* that have waited for them, in a row */
    int64_t bytes, last_us; /* deleted since health began to report it, and when last */
};

/* The age below which its records stay whatever the disk lacks. -1: it gives up nothing. */
int64_t rw_partition_pressure_retention_ms(const struct rw_partition *p);
/* The disk is so full that it is to keep nothing that the bucket could have. */
bool rw_partition_is_short_of_room(const struct rw_partition *p);
/* After each measurement of the disk. */
void rw_early_deletion_consider(struct rw_shard *zero);
